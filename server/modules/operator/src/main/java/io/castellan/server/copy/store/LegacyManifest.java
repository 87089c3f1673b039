package io.castellan.server.copy.store;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A manifest of format 1, which release 0.4 wrote. It is also the index of the records that it
 * added, and all earlier ones are its other indexes. A topic has one generation.
 */
public record LegacyManifest(
    int number,
    long timeMs,
    boolean finished,
    String clusterId,
    Map<String, Topic> topics,
    List<Range> extents,
    BackupExtras extras,
    List<String> problems) {
  public static final int FORMAT = 1;

  record Range(String topic, int partition, long from, long to, long maxTimestamp, Blob blob) {}

  record Offsets(long start, long end, long fingerprint) {}

  record Topic(TopicSpec spec, int since, Map<Integer, Offsets> logs) {}

  BackupManifest toManifest(List<String> indexes) {
    Map<String, StoredTopic> stored = new TreeMap<>();
    topics.forEach((name, topic) -> {
      var base = new BackupManifest.Base(topic.since, timeMs, 0, 0, false);
      Map<Integer, StoredLog> logs = new TreeMap<>();
      topic.logs.forEach((index, log) ->
          logs.put(index, new StoredLog(log.start, log.end, log.fingerprint, base)));
      stored.put(
          name,
          new StoredTopic(topic.spec, topic.since, timeMs, false, logs, List.of(), 0, 0, false));
    });
    return new BackupManifest(
        FORMAT,
        number,
        timeMs,
        finished,
        clusterId,
        stored,
        indexes,
        extras,
        problems.stream().map(text -> Kind.BACKUP.of(Integer.toString(number), text)).toList(),
        List.of(),
        Set.of(),
        Set.of(),
        0,
        List.of(),
        Set.of());
  }

  BackupIndex toIndex() {
    return new BackupIndex(extents.stream().map(this::toExtent).toList(), null);
  }

  private Extent toExtent(Range range) {
    int generation = requireNonNull(topics.get(range.topic)).since;
    return new Extent(
        range.topic,
        range.partition,
        generation,
        range.from,
        range.to,
        -1,
        range.maxTimestamp,
        range.to - range.from,
        -1,
        range.blob);
  }
}
