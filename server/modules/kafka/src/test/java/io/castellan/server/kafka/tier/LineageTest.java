package io.castellan.server.kafka.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogPrefix;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log has the offsets 0 to 3 in epoch 1, 4 to 7 in epoch 3, and is local from 8 to 11. */
class LineageTest {
  private static final RemotePartition PARTITION = new RemotePartition("topic", new Uuid(1, 1), 0);

  private final PartitionLogFixture test;
  private RemoteSegments segments = RemoteSegments.EMPTY;

  LineageTest(@TempDir Path root) throws IOException {
    test = PartitionLogFixture.tiered(root, PartitionLogRecovery.CheckpointState.NONE);
    test.log.restartAfter(
        new LogPrefix(8, epochs(1, 0, 3, 4), ProducerStateSnapshotFile.empty()), 0, 0);
    test.append(PartitionLogFixture.batch(0, "8", "9", "10", "11"), 3);
  }

  @AfterEach
  void close() {
    test.close();
  }

  @Test
  void joinsOverlappingUploadsOfSeveralLeaders() {
    upload(5, 1, 0, 3, 4);
    upload(9, 3, 5);

    assertEquals(List.of("0-6", "6-10"), spans());
    assertEquals(10, lineage().firstPendingOffset());
    assertEquals(-1, lineage().firstMissingOffset());
  }

  @Test
  void usesOnlyThePartOfASegmentFromBeforeAnUncleanElection() {
    upload(9, 1, 0);
    upload(11, 2, 4);
    assertEquals(List.of("0-4"), spans());
    assertEquals(4, lineage().firstMissingOffset());
    assertEquals(8, lineage().firstPendingOffset());

    upload(7, 3, 4);
    assertEquals(List.of("0-4", "4-8"), spans());
  }

  @Test
  void localRecordsAwaitUploadIfTheirOnlySegmentDiverges() {
    upload(9, 3, 8);
    upload(20, 3, 10);

    assertEquals(10, lineage().firstPendingOffset());
  }

  @Test
  void doesNotCountAnUploadThatFollowsAGapOrIsUnfinished() {
    upload(3, 1, 0);
    upload(7, 3, 6);
    upload(11, 3, 10);
    add(RemoteSegment.State.COPY_STARTED, 9, epochs(3, 4));

    assertEquals(List.of("0-4", "6-8"), spans());
    assertEquals(4, lineage().firstMissingOffset());
    assertEquals(8, lineage().firstPendingOffset());
  }

  @Test
  void findsTheSegmentsBeforeItsFirstKnownEpoch() {
    test.log.restartAfter(new LogPrefix(8, epochs(3, 7), ProducerStateSnapshotFile.empty()), 0, 0);
    upload(3, 1, 0);
    upload(7, 3, 4);

    assertEquals(List.of("0-4", "4-7", "7-8"), spans());
  }

  @Test
  void truncationIntoTheRemotePartKeepsTheLogStart() {
    test.log.truncateTo(5, 0);

    assertEquals(0, test.log.logStartOffset());
    assertEquals(0, test.log.logEndOffset());
  }

  @Test
  void leaderResumesOnlyAfterAHistoryThatHasAllItsRecords() {
    upload(30, 1, 0);
    assertNull(LogResumer.successor(lineage()), "a branch that an unclean election has left");

    upload(20, 3, 10, 5, 15);
    assertEquals(20, Objects.requireNonNull(LogResumer.successor(lineage())).endOffset());
    assertFalse(
        LogResumer.isPrefix(lineage(), epochs(1, 0, 3, 4, 5, 15)), "8 and 9 are only local");

    upload(9, 3, 4);
    assertTrue(LogResumer.isPrefix(lineage(), epochs(1, 0, 3, 4, 5, 15)));
    assertFalse(LogResumer.isPrefix(lineage(), epochs(1, 0, 3, 4, 5, 11)));
  }

  private void upload(long endOffset, int... epochsAndOffsets) {
    add(RemoteSegment.State.COPY_FINISHED, endOffset, epochs(epochsAndOffsets));
  }

  private void add(
      RemoteSegment.State state, long endOffset, List<LeaderEpochFileCache.Entry> epochs) {
    Uuid id = new Uuid(2, segments.all().size());
    segments =
        segments.with(
            new RemoteSegment(
                PARTITION,
                id,
                epochs.get(0).startOffset(),
                endOffset,
                0,
                0,
                0,
                epochs,
                1,
                null,
                state,
                true));
  }

  private static List<LeaderEpochFileCache.Entry> epochs(int... epochsAndOffsets) {
    return IntStream.range(0, epochsAndOffsets.length / 2)
        .mapToObj(i ->
            new LeaderEpochFileCache.Entry(epochsAndOffsets[2 * i], epochsAndOffsets[2 * i + 1]))
        .toList();
  }

  private Lineage lineage() {
    return new Lineage(test.log.view(), segments);
  }

  private List<String> spans() {
    return lineage().spans().stream().map(span -> span.from() + "-" + span.until()).toList();
  }
}
