package io.castellan.compat.bench;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;

/**
 * Generates order events as JSON, each exactly {@link BenchmarkLoadGenerator#RECORD_SIZE} bytes of
 * ASCII. Like real events, they mix repeated keys and values with random ids and numbers, so they
 * compress to between a half and a fifth of their size, depending on the codec.
 */
final class JsonRecordGenerator {
  private static final List<String> STATUSES =
      List.of("created", "paid", "packed", "shipped", "delivered", "returned");
  private static final List<String> COUNTRIES =
      List.of("US", "DE", "FR", "GB", "JP", "BR", "IN", "CA");
  private static final List<String> WORDS =
      List.of(
          ("black blue cable case charger compact cotton desk glass green keyboard lamp large "
                  + "leather medium monitor mug notebook portable red shirt small speaker steel "
                  + "table travel white wireless wooden wool")
              .split(" ", -1));

  /** Enough space for one more item and the fields after the items. */
  private static final int RESERVED_BYTES = 160;

  private final Random random = new Random(1);

  private JsonRecordGenerator() {}

  /** Returns the given number of distinct records, which are the same on every call. */
  static List<String> generate(int count) {
    JsonRecordGenerator generator = new JsonRecordGenerator();
    List<String> records = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      records.add(generator.next());
    }
    return records;
  }

  private String next() {
    StringBuilder json = new StringBuilder();
    json.append(
        String.format(
            Locale.ROOT,
            "{\"eventId\":\"%s\",\"type\":\"order.updated\",\"time\":\"%s\",\"status\":\"%s\","
                + "\"customer\":{\"id\":%d,\"country\":\"%s\",\"email\":\"%s%d@example.com\"},"
                + "\"traceId\":\"%016x\",\"items\":[%s",
            new UUID(random.nextLong(), random.nextLong()),
            Instant.ofEpochMilli(1_700_000_000_000L + random.nextInt(86_400_000)),
            pick(STATUSES),
            random.nextInt(10_000_000),
            pick(COUNTRIES),
            pick(WORDS),
            random.nextInt(10_000),
            random.nextLong(),
            item()));
    while (json.length() < BenchmarkLoadGenerator.RECORD_SIZE - RESERVED_BYTES) {
      json.append(',').append(item());
    }
    json.append("],\"note\":\"");
    while (json.length() < BenchmarkLoadGenerator.RECORD_SIZE) {
      json.append(pick(WORDS)).append(' ');
    }
    json.setLength(BenchmarkLoadGenerator.RECORD_SIZE - 2);
    return json.append("\"}").toString();
  }

  private String item() {
    return String.format(
        Locale.ROOT,
        "{\"sku\":\"SKU-%06d\",\"name\":\"%s %s\",\"quantity\":%d,\"unitPrice\":%.2f,\"currency\":\"EUR\",\"inStock\":%b}",
        random.nextInt(1_000_000),
        pick(WORDS),
        pick(WORDS),
        1 + random.nextInt(9),
        random.nextInt(50_000) / 100.0,
        random.nextInt(10) > 0);
  }

  private String pick(List<String> values) {
    return values.get(random.nextInt(values.size()));
  }
}
