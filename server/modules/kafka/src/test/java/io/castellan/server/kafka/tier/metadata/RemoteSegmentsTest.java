package io.castellan.server.kafka.tier.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.LeaderEpochFileCache.Entry;
import io.castellan.server.kafka.tier.metadata.RemoteSegment.State;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RemoteSegmentsTest {
  private static final RemotePartition PARTITION = new RemotePartition("t", new Uuid(1, 2), 0);

  @Test
  void agreesWithLinearSearchOverOverlappingSegments() {
    Random random = new Random(7);
    TreeSet<RemoteSegment> model =
        new TreeSet<>(
            Comparator.comparingLong(RemoteSegment::startOffset).thenComparing(RemoteSegment::id));
    RemoteSegments segments = RemoteSegments.EMPTY;
    for (int step = 0; step < 600; step++) {
      // Few ids, so that segments are also replaced and removed.
      Random shape = new Random(random.nextInt(80) * 7919L);
      long start = shape.nextInt(200);
      int epoch = shape.nextInt(3);
      List<Entry> epochs =
          List.of(new Entry(epoch, start), new Entry(epoch + 2, start + shape.nextInt(10)));
      State state =
          random.nextBoolean() ? State.COPY_FINISHED : State.forId((byte) random.nextInt(4));
      RemoteSegment segment =
          segment(shape.nextLong(), start + 10 + shape.nextInt(40), step, epochs, state);
      RemoteSegments previous = segments;
      List<RemoteSegment> before = List.copyOf(model);
      model.remove(segment);
      if (state == State.DELETE_FINISHED) {
        segments = segments.without(segment);
      } else {
        model.add(segment);
        segments = segments.with(segment);
      }
      assertEquals(before, previous.all());
      assertEquals(List.copyOf(model), segments.all());

      int wanted = random.nextInt(6);
      long offset = random.nextInt(260);
      RemoteSegment holder = null;
      long highest = -1;
      for (RemoteSegment each : model) {
        for (int i = 0; i < 2 && each.state() == State.COPY_FINISHED; i++) {
          long last = i == 0 ? each.epochs().get(1).startOffset() - 1 : each.endOffset();
          if (each.epochs().get(i).epoch() == wanted) {
            highest = Math.max(highest, last);
            if (each.epochs().get(i).startOffset() <= offset
                && offset <= last
                && (holder == null || each.eventTimeMs() > holder.eventTimeMs())) {
              holder = each;
            }
          }
        }
      }
      assertEquals(holder, segments.find(wanted, offset));
      assertEquals(highest, segments.highestOffset(wanted));
    }
  }

  /** Linear work for each segment would take minutes. */
  @Test
  @Timeout(30)
  void loadsAndSearchesManySegments() {
    int count = 100_000;
    RemoteSegments segments = RemoteSegments.EMPTY;
    for (int n = 0; n < count; n++) {
      List<Entry> epochs = List.of(new Entry(n / 50_000, n * 10L));
      segments = segments.with(segment(n, n * 10L + 9, n, epochs, State.COPY_FINISHED));
    }
    for (int n = 0; n < count; n++) {
      assertEquals(segments.all().get(n), segments.find(n / 50_000, n * 10L + 5));
      assertEquals(499_999, segments.highestOffset(0));
    }
  }

  private static RemoteSegment segment(
      long id, long end, long timeMs, List<Entry> epochs, State state) {
    return new RemoteSegment(
        PARTITION,
        new Uuid(0, id),
        epochs.get(0).startOffset(),
        end,
        1,
        0,
        timeMs,
        epochs,
        1,
        null,
        state,
        true);
  }
}
