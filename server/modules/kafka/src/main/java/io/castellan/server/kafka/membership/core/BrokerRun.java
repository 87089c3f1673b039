package io.castellan.server.kafka.membership.core;

import java.util.Map;
import java.util.TreeMap;

/**
 * A run of a broker, as the metadata and each of its log directories record it.
 *
 * @param number the broker epoch in KRaft mode, or else a count of starts and clean stops
 * @param directories by id
 */
public record BrokerRun(long number, Map<String, Entry> directories) {
  public static final BrokerRun NONE = new BrokerRun(-1, Map.of());
  private static final String VERSION = "version=1\n";

  /**
   * One directory of a run.
   *
   * @param number the run's, unless the directory was offline
   * @param digest of its logs at the clean stop, or empty if that is unknown
   * @param waitedForDisk whether it was empty in the place of a disk with an unreplicated
   *     partition, so that the broker created no such partitions in it
   * @param lackedInSyncLog whether the broker lacked the log of a replicated partition that counted
   *     it as in sync
   */
  public record Entry(long number, String digest, boolean waitedForDisk, boolean lackedInSyncLog) {
    public Entry(long number) {
      this(number, "", false, false);
    }
  }

  /**
   * Reads what {@link #fields} wrote. Earlier releases store {@link Entry#waitedForDisk} as {@code
   * stand-in} and {@link Entry#lackedInSyncLog} as {@code awaited}, so those keys stay.
   */
  public static BrokerRun of(Map<String, String> fields) {
    Map<String, Entry> directories = new TreeMap<>();
    for (String key : fields.keySet()) {
      if (key.endsWith(".number")) {
        String id = key.substring(0, key.lastIndexOf('.'));
        directories.put(
            id,
            new Entry(
                Long.parseLong(fields.get(key)),
                fields.getOrDefault(id + ".digest", ""),
                Boolean.parseBoolean(fields.get(id + ".stand-in")),
                Boolean.parseBoolean(fields.get(id + ".awaited"))));
      }
    }
    return new BrokerRun(Long.parseLong(fields.getOrDefault("number", "-1")), directories);
  }

  /** Reads a {@link #text}, and returns {@link #NONE} for anything else. */
  public static BrokerRun parse(String text) {
    Map<String, String> fields = new TreeMap<>();
    text.lines()
        .map(line -> line.split("=", 2))
        .forEach(pair -> fields.put(pair[0], pair[pair.length - 1]));
    try {
      return text.startsWith(VERSION) ? of(fields) : NONE;
    } catch (NumberFormatException e) {
      return NONE;
    }
  }

  public String text() {
    StringBuilder text = new StringBuilder(VERSION);
    fields().forEach((key, value) -> text.append(key + "=" + value + "\n"));
    return text.toString();
  }

  public Map<String, String> fields() {
    Map<String, String> fields = new TreeMap<>(Map.of("number", Long.toString(number)));
    directories.forEach((id, entry) -> {
      fields.put(id + ".number", Long.toString(entry.number));
      fields.put(id + ".digest", entry.digest);
      fields.put(id + ".stand-in", Boolean.toString(entry.waitedForDisk));
      fields.put(id + ".awaited", Boolean.toString(entry.lackedInSyncLog));
    });
    return fields;
  }

  /** Returns a directory's entry, whose number is -1 if the run did not have it. */
  public Entry entry(String id) {
    return directories.getOrDefault(id, new Entry(-1));
  }
}
