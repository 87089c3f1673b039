package io.castellan.server.copy.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.message.Fetch.Response.AbortedTransaction;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.DownConverter;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafkaclient.CopyAppend;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ChunkBuilderTest {
  /**
   * A log of interleaved transactions and compaction's gaps, and what a consumer should see of it.
   */
  private static final class RandomLog {
    final TreeMap<Long, ByteBuf> byLastOffset = new TreeMap<>();
    final TreeMap<Long, AbortedTransaction> abortsByMarker = new TreeMap<>();
    final TreeSet<Long> visible = new TreeSet<>();
    final Map<Long, List<Long>> open = new HashMap<>();
    long end;

    RandomLog(Random random) {
      for (int i = 0; i < 60; i++) {
        long producer = random.nextInt(4);
        end += random.nextInt(8) == 0 ? random.nextLong(5_000_000_000L) : 0;
        if (open.containsKey(producer) && random.nextBoolean()) {
          endTransaction(producer, random.nextBoolean());
          continue;
        }
        RecordBatchBuilder batch =
            begin(producer).compression(requireNonNull(Compression.ofId(random.nextInt(5))));
        for (int delta = 0; delta < 5; delta += random.nextInt(1, 4)) {
          batch
              .lastOffsetDelta(delta - 1)
              .append(end + delta, null, Long.toString(end + delta).getBytes(UTF_8));
          (producer == 0 ? visible : open.computeIfAbsent(producer, id -> new ArrayList<>()))
              .add(end + delta);
        }
        add(batch.lastOffsetDelta(4).finish());
      }
      List.copyOf(open.keySet()).forEach(producer -> endTransaction(producer, true));
    }

    RecordBatchBuilder begin(long producer) {
      return new RecordBatchBuilder(Unpooled.buffer())
          .baseOffset(end)
          .producer(producer, (short) 1, 0, producer > 0);
    }

    void add(RecordBatch batch) {
      byLastOffset.put(batch.lastOffset(), batch.buffer());
      end = batch.nextOffset();
    }

    void endTransaction(long producer, boolean commits) {
      List<Long> offsets = requireNonNull(open.remove(producer));
      if (commits) {
        visible.addAll(offsets);
      } else {
        abortsByMarker.put(end, new AbortedTransaction(producer, offsets.get(0)));
      }
      add(
          begin(producer)
              .marker(
                  end,
                  new ControlRecord(
                      commits ? ControlRecord.Type.COMMIT : ControlRecord.Type.ABORT, 0))
              .finish());
    }

    Chunk fetch(long from, long to, int maxBytes) throws InvalidRecordException {
      ByteBuf rest =
          Unpooled.copiedBuffer(byLastOffset.tailMap(from).values().toArray(ByteBuf[]::new));
      return ChunkBuilder.build(
          rest.slice(0, Math.min(maxBytes, rest.readableBytes())),
          List.copyOf(abortsByMarker.tailMap(from).values()),
          new OffsetRange(from, to));
    }
  }

  /**
   * Also checks that the batches ascend and are empty only where they must, and that each record
   * has its offset as its value and its timestamp.
   */
  private static List<Long> offsets(Chunk chunk) throws InvalidRecordException {
    List<Long> offsets = new ArrayList<>();
    long next = chunk.from();
    try (EntryReader reader = new EntryReader(1 << 20)) {
      for (Records entries = new Records().wrap(chunk.batches());
          entries.next();
          next = entries.lastOffset() + 1) {
        entries.ensureValid();
        long gap = entries.baseOffset() - next;
        assertTrue(gap >= 0 && gap <= CopyAppend.MAX_GAP);
        assertTrue(
            entries.batch().recordsCount() > 0
                || gap == CopyAppend.MAX_GAP
                || entries.lastOffset() == chunk.to() - 1);
        assertFalse(entries.batch().hasProducerId() || entries.batch().isTransactional());
        for (reader.open(entries); !entries.batch().isControl() && reader.next(); ) {
          Record record = reader.record();
          assertEquals(
              record.offset() + " " + record.offset(),
              record.timestamp() + " " + requireNonNull(record.value()).toString(UTF_8));
          offsets.add(record.offset());
        }
      }
    }
    assertEquals(chunk.to(), next);
    return offsets;
  }

  @Test
  void copyHasTheCommittedRecordsAndTheFingerprintsOfItsSource() throws Exception {
    for (int seed = 0; seed < 50; seed++) {
      Random random = new Random(seed);
      RandomLog log = new RandomLog(random);
      long start = log.byLastOffset.firstKey() - random.nextInt(5);
      long end = log.end - random.nextInt(20);
      List<Long> copied = new ArrayList<>();
      for (long next = start; next < end; ) {
        Chunk chunk = log.fetch(next, end, random.nextInt(800));
        copied.addAll(offsets(chunk));
        if (chunk.to() > next) {
          next = chunk.to();
          long fingerprint = CopyTail.fingerprintOf(chunk.batches(), next - 1);
          assertEquals(
              fingerprint,
              CopyTail.fingerprintOf(log.fetch(next - 1, next, 800).batches(), next - 1),
              "seed " + seed);
          assertTrue(
              fingerprint != CopyTail.UNKNOWN
                  || !(log.visible.contains(next - 1) || log.abortsByMarker.containsKey(next - 1)),
              "seed " + seed);
        }
      }
      assertEquals(List.copyOf(log.visible.subSet(start, end)), copied, "seed " + seed);
    }
  }

  @Test
  void compactionLeavesHolesAndAnAbortDoesNot() throws Exception {
    ByteBuf log = Unpooled.buffer();
    new RecordBatchBuilder(log)
        .producer(1, (short) 0, 0, true)
        .append(0, null, new byte[1])
        .finish();
    new RecordBatchBuilder(log)
        .baseOffset(1)
        .append(0, null, new byte[1])
        .append(0, null, new byte[1])
        .finish();
    new RecordBatchBuilder(log)
        .baseOffset(3)
        .append(0, null, new byte[1])
        .lastOffsetDelta(1)
        .finish();
    new RecordBatchBuilder(log).baseOffset(9).append(0, null, new byte[1]).finish();
    ByteBuf legacy = Unpooled.buffer();
    try (DownConverter converter = new DownConverter(1, 0, 1 << 20)) {
      for (Records entries = new Records().wrap(log); entries.next(); ) {
        converter.convert(entries, legacy);
      }
    }
    List<Long> holes = new ArrayList<>();
    for (ByteBuf fetched : List.of(log, legacy)) {
      for (OffsetRange range :
          List.of(
              new OffsetRange(0, 2),
              new OffsetRange(2, 5),
              new OffsetRange(5, 7),
              new OffsetRange(9, 10))) {
        holes.add(
            ChunkBuilder.build(fetched, List.of(new AbortedTransaction(1, 0)), range).firstHole());
      }
    }
    assertEquals(List.of(-1L, 3L, 5L, -1L, -1L, 4L, 5L, -1L), holes);
  }

  @Test
  void compressedBytesAreKeptAndDamageGetsNoNewChecksum() throws Exception {
    ByteBuf source =
        new RecordBatchBuilder(Unpooled.buffer())
            .compression(Compression.GZIP, 1)
            .producer(5, (short) 0, 0, false)
            .append(0, null, new byte[100_000])
            .finish()
            .buffer();
    OffsetRange all = new OffsetRange(0, 1);
    assertEquals(
        source.slice().skipBytes(RecordBatch.HEADER_SIZE),
        ChunkBuilder.build(source, List.of(), all).batches().skipBytes(RecordBatch.HEADER_SIZE));
    source.setByte(80, ~source.getByte(80));
    assertThrows(InvalidRecordException.class, () -> ChunkBuilder.build(source, List.of(), all));
  }
}
