package io.castellan.server.ops.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.failure.OperationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigUnitsTest {
  @ParameterizedTest
  @CsvSource({
    "retention.ms, 7d, 604800000",
    "retention.ms, ' 2 Weeks ', 1209600000",
    "retention.ms, 1h 30m, 5400000",
    "retention.ms, 1.5 s, 1500",
    "retention.ms, -1, -1",
    "log.retention.hours, 7d, 168",
    "segment.bytes, 1 GiB, 1073741824",
    "segment.bytes, 1gb, 1000000000",
    "log.cleaner.io.buffer.size, 0.5MiB, 524288",
    "leader.replication.throttled.rate, 10 MiB/s, 10485760",
    "log.cleaner.io.max.bytes.per.second, 1.7976931348623157E308, 1.7976931348623157E308",
    "cleanup.policy, 7d, 7d",
    "group.max.size, 1 GiB, 1 GiB"
  })
  void valueIsConvertedToTheUnitOfItsKey(String key, String text, String plain) {
    assertEquals(plain, ConfigUnits.toPlain(key, text));
  }

  @ParameterizedTest
  @CsvSource({
    "retention.ms, 1M, The units are",
    "retention.ms, 1 GiB, The units are",
    "retention.ms, 7d 5, The units are",
    "retention.ms, -7d, The units are",
    "retention.ms, '1,5h', The units are",
    "segment.bytes, 1G, The units are",
    "log.retention.hours, 90min, whole number of hours",
    "log.retention.hours, 1min, whole number of hours",
    "segment.bytes, 0.1 KiB, whole number of bytes",
    "segment.bytes, 99999999999 TiB, too large"
  })
  void ambiguousOrInexactValueIsRejected(String key, String text, String reason) {
    String message =
        assertThrows(OperationException.class, () -> ConfigUnits.toPlain(key, text)).getMessage();
    assertTrue(message.startsWith(key) && message.contains(reason), message);
  }

  @ParameterizedTest
  @CsvSource({
    "retention.ms, 604800000, 7 d",
    "retention.ms, 5400000, 90 min",
    "retention.ms, 5400001, ≈ 1 h 30 min",
    "retention.ms, -1, no limit",
    "log.retention.hours, 168, 7 d",
    "flush.ms, 9223372036854775807, no limit",
    "flush.ms, 500,",
    "local.retention.ms, -2,",
    "local.retention.bytes, -1, no limit",
    "segment.bytes, 1073741824, 1 GiB",
    "max.message.bytes, 1048588, ≈ 1.0 MiB",
    "follower.replication.throttled.rate, 2048, 2 KiB/s",
    "num.partitions, 86400000,"
  })
  void numberIsShownWithItsUnit(String key, String value, @Nullable String readable) {
    assertEquals(readable, ConfigUnits.toReadable(key, value));
  }
}
