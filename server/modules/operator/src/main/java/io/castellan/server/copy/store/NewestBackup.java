package io.castellan.server.copy.store;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The newest manifest, with the topics that it lacks because its run was killed.
 *
 * <p>Of two backups that finish at once, at least one sees the other's manifest after its own, and
 * writes a further one with both. If it is killed before that, its marker stays, and so do all
 * manifests since its parent. Every reader of the newest backup then does the merge for it.
 *
 * @param oldestNumber that of the oldest manifest which it has used
 */
public record NewestBackup(BackupManifest manifest, int oldestNumber) {
  /** Takes the newest readable manifest, and its key. */
  public static NewestBackup of(BackupStore store, String key, BackupManifest newest)
      throws IOException {
    int horizon =
        store.list(BackupKeys.RUNS).stream()
            .filter(marker -> !newest.endedRuns().contains(marker))
            .mapToInt(BackupKeys::numberOf)
            .min()
            .orElse(newest.number());
    var merged = new NewestBackup(newest, newest.number());
    for (String other : horizon < newest.number() ? store.manifests() : List.<String>of()) {
      if (BackupKeys.numberOf(other) > horizon && other.compareTo(key) < 0) {
        BackupManifest sibling = store.manifest(other, damage -> {});
        merged = sibling == null ? merged : merged.with(sibling);
      }
    }
    return merged;
  }

  private NewestBackup with(BackupManifest other) {
    Set<String> taken = other.readTopics();
    taken.removeIf(name -> !isBehind(name, requireNonNull(other.topics().get(name))));
    if (taken.isEmpty()) {
      return this;
    }
    Map<String, StoredTopic> theirs = other.carriedTopics();
    Map<String, StoredTopic> topics = new TreeMap<>(manifest.topics());
    taken.forEach(name -> topics.put(name, theirs.get(name)));
    return new NewestBackup(
        new BackupManifest(
            manifest.format(),
            manifest.number(),
            manifest.timeMs(),
            manifest.finished(),
            manifest.clusterId(),
            topics,
            Stream.concat(other.indexes().stream(), manifest.indexes().stream())
                .distinct()
                .toList(),
            manifest.extras().withTopicsOf(other.extras(), taken),
            manifest.differences(),
            manifest.accepted(),
            manifest.retired(),
            manifest.endedRuns(),
            manifest.endMs(),
            manifest.witnesses(),
            manifest.unchanged()),
        other.number());
  }

  /** Goes by numbers and offsets, so that a wrong clock cannot bring back an older copy. */
  private boolean isBehind(String name, StoredTopic theirs) {
    StoredTopic own = manifest.topics().get(name);
    if (manifest.retired().contains(name) || (own != null && !own.carried())) {
      return false;
    } else if (own == null || own.since() != theirs.since()) {
      return own == null || own.since() < theirs.since();
    }
    return theirs.logs().entrySet().stream()
        .anyMatch(each -> own.log(each.getKey()).end() < each.getValue().end());
  }
}
