package io.castellan.server.kafka.coordinator;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Corrupts a coordinator log by dropping, mutating or swapping records, as a client with write
 * access to the topic could.
 */
public final class CoordinatorLogCorruptor {
  private static final int MAX_FAULTS = 6;

  private CoordinatorLogCorruptor() {}

  /**
   * Returns a copy of the log with a few random faults.
   *
   * @param log a non-empty log, which is not modified
   */
  public static List<CoordinatorRecord> corrupt(List<CoordinatorRecord> log, Random random) {
    List<CoordinatorRecord> records = new ArrayList<>(log);
    for (int i = random.nextInt(MAX_FAULTS); i >= 0 && !records.isEmpty(); i--) {
      int at = random.nextInt(records.size());
      CoordinatorRecord record = records.get(at);
      byte[] key = record.key().clone();
      byte[] value = record.value() == null ? new byte[4] : record.value().clone();
      switch (random.nextInt(6)) {
        case 0 -> records.remove(at);
        case 1 -> records.add(at, new CoordinatorRecord(key, null));
        case 2 -> records.add(new CoordinatorRecord(key, mutate(value, random)));
        case 3 -> records.add(new CoordinatorRecord(mutate(key, random), value));
        case 4 ->
            records.add(
                new CoordinatorRecord(key, records.get(random.nextInt(records.size())).value()));
        default -> Collections.shuffle(records, random);
      }
    }
    return records;
  }

  private static byte[] mutate(byte[] bytes, Random random) {
    if (random.nextInt(4) == 0) {
      return Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
    }
    for (int i = random.nextInt(3); i >= 0 && bytes.length > 0; i--) {
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
    }
    return bytes;
  }
}
