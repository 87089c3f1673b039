package io.castellan.server.ops.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.LegacySetBuilder;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.config.HostPort;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.testing.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Reads logs with the gaps of compaction and with all three formats, from a scripted broker. */
class RangeReaderTest {
  private static final PartitionId ID = new PartitionId("t", 0);

  /** The entries by their last offset. */
  private final NavigableMap<Long, ByteBuf> log = new TreeMap<>();

  private final NavigableSet<Long> offsets = new TreeSet<>();

  private int fetchVersion = 12;
  private int leaderEpoch;

  /** If not negative, the second fetch meets a new leader, in whose log epoch 0 ends here. */
  private long epochEnd = -1;

  @Test
  void uncleanElectionIsNoticedAlthoughTheLogHasGrownAgain() throws Exception {
    for (long offset = 0; offset < 10; offset++) {
      ByteBuf batch = Unpooled.buffer();
      new RecordBatchBuilder(batch)
          .baseOffset(offset)
          .leaderEpoch(0)
          .append(0, null, new byte[] {'0'})
          .finish();
      log.put(offset, batch);
    }
    epochEnd = 10;
    assertEquals(10, read(0, 10, 60_000).size());
    epochEnd = 1;
    var failure = assertThrows(OperationException.class, () -> read(0, 10, 60_000));
    assertTrue(failure.getMessage().contains("t-0 has lost records"), failure::getMessage);
    fetchVersion = 11; // It has no field for the epoch.
    assertEquals(10, read(0, 10, 60_000).size());
  }

  @Test
  void anyRangeHasExactlyItsRecords() throws Exception {
    for (int seed = 0; seed < Seeds.count(100); seed++) {
      Random random = new Random(seed);
      fill(random);
      long end = 1 + random.nextLong(log.lastKey() + 1);
      long start = random.nextLong(end);
      assertEquals(
          List.copyOf(offsets.subSet(start, end)), read(start, end, 60_000), "seed " + seed);
    }
  }

  @Test
  void damagedBatchIsNotSkipped() throws Exception {
    fill(new Random(1));
    ByteBuf entry = log.lastEntry().getValue();
    entry.setByte(entry.writerIndex() - 1, ~entry.getByte(entry.writerIndex() - 1));
    var failure = assertThrows(OperationException.class, () -> read(0, log.lastKey() + 1, 60_000));
    assertTrue(
        failure.getMessage().contains("to " + log.lastKey() + " of t-0"), failure::getMessage);
  }

  @Test
  void endThatNeverComesIsAFailure() {
    var failure = assertThrows(OperationException.class, () -> read(0, 1, 10));
    assertEquals(
        "Gave up at offset 0 of t-0. Its leader returns no records.", failure.getMessage());
  }

  private void fill(Random random) throws Exception {
    log.clear();
    offsets.clear();
    for (long base = 0; base < 100; base = log.lastKey() + 1 + random.nextInt(4)) {
      ByteBuf bytes = Unpooled.buffer();
      var batch = new RecordBatchBuilder(bytes).baseOffset(base);
      if (random.nextInt(5) == 0) {
        batch.finishEmpty(0);
      } else {
        for (int delta = random.nextInt(2); delta < 6; delta += 1 + random.nextInt(3)) {
          batch
              .lastOffsetDelta(delta - 1)
              .append(0, null, Long.toString(base + delta).getBytes(UTF_8));
          offsets.add(base + delta);
        }
        batch.lastOffsetDelta(6).finish();
        int magic = random.nextInt(3);
        bytes =
            magic == 2
                ? bytes
                : legacy(bytes, magic, random.nextBoolean() ? Compression.GZIP : Compression.NONE);
      }
      for (Records entries = new Records().wrap(bytes); entries.next(); ) {
        log.put(entries.lastOffset(), bytes.slice(entries.index(), entries.sizeInBytes()));
      }
    }
  }

  private static ByteBuf legacy(ByteBuf batch, int magic, Compression codec) throws Exception {
    ByteBuf bytes = Unpooled.buffer();
    var set = new LegacySetBuilder(bytes, magic, codec, TimestampType.CREATE_TIME, -1);
    Records entry = new Records().wrap(batch);
    entry.next();
    try (var records = new EntryReader(1000)) {
      for (records.open(entry); records.next(); ) {
        set.append(records.record());
      }
    }
    set.finish();
    return bytes;
  }

  private List<Long> read(long start, long end, long timeoutMs) throws Exception {
    List<Long> found = new ArrayList<>();
    try (var cluster =
        new ClusterClient(
            () -> List.of(new HostPort("scripted", 1)), (address, id) -> new Broker())) {
      new RangeReader(
              new TopicTracker(cluster, List.of("t"), timeoutMs, notice -> {}),
              new ReadRange(Map.of(ID, start), Map.of(ID, end), false, true))
          .read((id, record) ->
              found.add(Long.valueOf(requireNonNull(record.value()).toString(UTF_8))));
    }
    return found;
  }

  private final class Broker implements KafkaSender {
    @Override
    public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
      return CompletableFuture.completedFuture(respond(call));
    }

    private <R extends Record, T> T respond(KafkaCall<R, T> call) {
      Object response =
          call.request().apply(fetchVersion) instanceof Fetch.Request fetch
              ? fetch(fetch.topics().get(0).partitions().get(0))
              : call.responseType() == ListOffsets.Response.class ? logStart() : metadata();
      return call.convert().apply(call.responseType().cast(response));
    }

    /** The response ends in the middle of an entry. */
    private Fetch.Response fetch(Fetch.Request.Partition asked) {
      long offset = asked.fetchOffset();
      leaderEpoch = epochEnd >= 0 && offset > 0 ? 1 : 0;
      ErrorCode error =
          asked.currentLeaderEpoch() == leaderEpoch
              ? ErrorCode.NONE
              : ErrorCode.FENCED_LEADER_EPOCH;
      boolean diverges = asked.lastFetchedEpoch() == 0 && offset > epochEnd;
      ByteBuf rest = Unpooled.copiedBuffer(log.tailMap(offset).values().toArray(ByteBuf[]::new));
      var data =
          new Fetch.Response.PartitionData(
              0,
              error.code(),
              -1,
              -1,
              0,
              new Fetch.Response.EpochEndOffset(diverges ? 0 : -1, diverges ? epochEnd : -1),
              new Fetch.Response.LeaderIdAndEpoch(-1, -1),
              new Fetch.Response.SnapshotId(-1, -1),
              null,
              -1,
              RecordsPayload.of(rest.slice(0, Math.min(300, rest.readableBytes()))));
      return new Fetch.Response(
          0,
          (short) 0,
          0,
          List.of(new Fetch.Response.FetchableTopicResponse("t", Uuid.ZERO, List.of(data))),
          List.of());
    }

    private ListOffsets.Response logStart() {
      var start = new ListOffsets.Response.PartitionResponse(0, (short) 0, List.of(), -1, 0, 0);
      return new ListOffsets.Response(
          0, List.of(new ListOffsets.Response.TopicResponse("t", List.of(start))));
    }

    private Metadata.Response metadata() {
      var partition =
          new Metadata.Response.Partition(
              (short) 0, 0, 1, leaderEpoch, List.of(1), List.of(1), List.of());
      var topic =
          new Metadata.Response.Topic((short) 0, "t", Uuid.ZERO, false, List.of(partition), 0);
      return new Metadata.Response(
          0,
          List.of(new Metadata.Response.Broker(1, "scripted", 1, null)),
          null,
          1,
          List.of(topic),
          0,
          (short) 0);
    }

    @Override
    public void close() {}
  }
}
