package io.castellan.server.zk.tree;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parsed data of a {@code zookeeper_limits} or {@code zookeeper_stats} znode, like Apache
 * ZooKeeper's {@code StatsTrack}. The text is {@code count=3,bytes=12}, optionally followed by hard
 * limits such as {@code =;byteHardLimit=20;countHardLimit=4}. The lone {@code =} makes releases
 * before 3.7 ignore the hard limits (ZOOKEEPER-3301). A missing value is -1.
 *
 * @param amounts the values by name
 */
record QuotaZnodeData(SortedMap<String, Long> amounts) {
  private static final String COUNT = "count";
  private static final String BYTES = "bytes";
  private static final long NONE = -1;

  /**
   * The maximum number of bytes parsed from a quota znode. It bounds the cost of writes, because
   * every write under a quota parses that znode. Valid quota data needs less than half of this
   * size.
   */
  private static final int MAX_BYTES = 512;

  private static final Pattern SEPARATORS = Pattern.compile("[,;]+");

  /**
   * Parses a quota znode's data. Operators may edit it by hand, so an invalid number is treated as
   * missing.
   */
  static QuotaZnodeData parse(byte @Nullable [] data) {
    TreeMap<String, Long> amounts = new TreeMap<>();
    if (data != null && data.length > 0) {
      for (String part :
          SEPARATORS.split(
              new String(data, 0, Math.min(data.length, MAX_BYTES), StandardCharsets.UTF_8), -1)) {
        String[] pair = part.split("=", 3);
        if (!pair[0].isEmpty()) {
          amounts.put(pair[0], pair.length < 2 ? NONE : parseAmount(pair[1]));
        }
      }
    }
    return new QuotaZnodeData(Collections.unmodifiableSortedMap(amounts));
  }

  private static long parseAmount(String digits) {
    try {
      return Long.parseLong(digits);
    } catch (NumberFormatException notANumber) {
      return NONE;
    }
  }

  static QuotaZnodeData of(long count, long bytes) {
    return new QuotaZnodeData(new TreeMap<>(Map.of(COUNT, count, BYTES, bytes)));
  }

  long count() {
    return amount(COUNT);
  }

  long bytes() {
    return amount(BYTES);
  }

  long countHardLimit() {
    return amount("countHardLimit");
  }

  long byteHardLimit() {
    return amount("byteHardLimit");
  }

  private long amount(String name) {
    return amounts.getOrDefault(name, NONE);
  }

  /**
   * Returns a copy of this quota usage with the given amounts added to its znode count and its byte
   * count.
   */
  QuotaZnodeData plus(long countDelta, long bytesDelta) {
    TreeMap<String, Long> after = new TreeMap<>(amounts);
    after.put(COUNT, count() + countDelta);
    after.put(BYTES, bytes() + bytesDelta);
    return new QuotaZnodeData(after);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append(COUNT).append('=').append(count());
    text.append(',').append(BYTES).append('=').append(bytes());
    String separator = "=;";
    for (Map.Entry<String, Long> amount : amounts.entrySet()) {
      if (!amount.getKey().equals(COUNT) && !amount.getKey().equals(BYTES)) {
        text.append(separator).append(amount.getKey()).append('=').append(amount.getValue());
        separator = ";";
      }
    }
    return text.toString();
  }
}
