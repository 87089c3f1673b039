package io.castellan.server.ops.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.ops.records.RecordWarnings.Kind;
import io.castellan.server.schemas.Framing;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordWarningsTest {
  private static final long NOW_MS = 1_800_000_000_000L;
  private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

  private @Nullable Long retentionMs = DAY_MS;

  @Test
  void keysMayBeWhereEitherCommonProducerPutsThem() {
    assertEquals(List.of(), check(keys(100, key -> KeyPartitioner.partitionOf(key, 6))));
    assertEquals(List.of(), check(keys(100, key -> ExactKey.crc32Partition(key, 6))));
    assertEquals(
        List.of(Kind.PARTITION), check(keys(100, key -> KeyPartitioner.partitionOf(key, 3))));
    // Too few to tell from chance.
    assertEquals(List.of(Kind.PARTITION), check(keys(2, key -> ExactKey.crc32Partition(key, 6))));
  }

  @Test
  void timestampsAreComparedWithTheRetention() {
    assertEquals(List.of(), check(List.of(at(NOW_MS - DAY_MS / 2), at(NOW_MS + 1_000))));
    assertEquals(List.of(Kind.RETENTION), check(List.of(at(NOW_MS - 2 * DAY_MS), at(0))));
    retentionMs = null;
    assertEquals(List.of(), check(List.of(at(NOW_MS - 2 * DAY_MS))));
    assertEquals(List.of(Kind.RETENTION), check(List.of(at(NOW_MS - 8 * DAY_MS))));
    retentionMs = -1L;
    assertEquals(List.of(), check(List.of(at(0))));
    assertEquals(List.of(Kind.TIME_UNIT), check(List.of(at(NOW_MS / 1_000))));
    assertEquals(List.of(Kind.TIME_UNIT), check(List.of(at(NOW_MS * 1_000))));
  }

  @Test
  void onlyAValueThatNamesNoSchemaIsReported() {
    byte[] text = {'a'};
    var header = new RecordHeader(StoredFields.VALUE_ID, new byte[17]);
    assertEquals(
        List.of(),
        check(
            List.of(
                new OutgoingRecord(1, null, NOW_MS, text, null, List.of()),
                new OutgoingRecord(2, null, NOW_MS, null, Framing.frame(1, text), List.of()),
                new OutgoingRecord(3, null, NOW_MS, null, text, List.of(header)))));
    var plain = new OutgoingRecord(1, null, NOW_MS, null, text, List.of());
    assertEquals(List.of(Kind.VALUE_SCHEMA), check(List.of(plain, plain)));
  }

  private List<Kind> check(List<OutgoingRecord> records) {
    List<Kind> found = new ArrayList<>();
    var warnings =
        new RecordWarnings(
            "t", 6, () -> retentionMs, "t-value"::equals, (kind, text) -> found.add(kind));
    records.forEach(record -> warnings.check(record, NOW_MS));
    warnings.finish();
    return found;
  }

  private static List<OutgoingRecord> keys(int count, ToIntFunction<byte[]> partitioner) {
    return IntStream.range(0, count)
        .mapToObj(i -> ("key-" + i).getBytes(UTF_8))
        .map(
            key -> new OutgoingRecord(1, partitioner.applyAsInt(key), NOW_MS, key, null, List.of()))
        .toList();
  }

  private static OutgoingRecord at(long timestampMs) {
    return new OutgoingRecord(1, null, timestampMs, null, null, List.of());
  }
}
