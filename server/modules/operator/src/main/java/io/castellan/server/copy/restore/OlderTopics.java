package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.time;
import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicPhrases;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the rule of a backup's cut when the topics of a restore were read by different backups, as
 * after one with {@code --topic}. Any group may have written to the oldest topic. So the groups get
 * offsets that are no later than that topic.
 */
final class OlderTopics {
  /** Beyond this, repeating the work is more likely a mistake than what the operator wants. */
  private static final long MAX_REPEAT_MS = TimeUnit.DAYS.toMillis(8);

  /** Numbers come first, because a clock may be wrong. Release 0.5 stored none. */
  private static final Comparator<StoredTopic> BY_AGE =
      Comparator.comparingInt(StoredTopic::readIn).thenComparingLong(StoredTopic::timeMs);

  private final BackupStore store;
  private final RestorePoint point;
  private final Set<String> oldest = new TreeSet<>();

  /** The topics whose groups' offsets are later than those. */
  private final Set<String> newer = new TreeSet<>();

  /** The topics with positions whose records are later than those. */
  private final Set<String> ahead = new TreeSet<>();

  private final @Nullable StoredTopic limit;

  /** Takes the names that the restored topics have in the backup. */
  OlderTopics(BackupStore store, RestorePoint point, Set<String> names) {
    this.store = store;
    this.point = point;
    Map<String, StoredTopic> topics = new HashMap<>(point.records().topics());
    topics.keySet().retainAll(names);
    topics.keySet().removeAll(point.records().unchanged());
    // Nothing has been written to a deleted topic that the operator still expects.
    topics.keySet().removeAll(point.records().retired());
    topics.keySet().removeAll(Set.copyOf(point.records().extras().deletedTopics()));
    limit = topics.values().stream().min(BY_AGE).orElse(null);
    for (String name : names) {
      if (topics.containsKey(name) && !isNewer(point.records(), name)) {
        oldest.add(name);
      } else if (isNewer(point.state(), name)) {
        newer.add(name);
      }
      // With --until, the records come from a later backup than the groups.
      if (isNewer(point.records(), name)
          && (newer.contains(name) || requireNonNull(limit).timeMs() < point.untilMs())
          && (TopicChoice.holdsProgress(name)
              || requireNonNull(point.records().topics().get(name)).hasPositions())) {
        ahead.add(name);
      }
    }
  }

  private boolean isNewer(BackupManifest backup, String name) {
    StoredTopic topic = backup.topics().get(name);
    return topic != null && limit != null && BY_AGE.compare(topic, limit) > 0;
  }

  /**
   * Returns the groups to restore, and adds to the plan what the operator must know.
   *
   * @param starts gives a partition's first offset, by its name in the backup
   */
  GroupSnapshot groups(
      ToLongFunction<PartitionId> starts,
      Predicate<Difference> accepts,
      Consumer<Difference> doubts,
      Consumer<String> warnings)
      throws IOException {
    GroupSnapshot latest = point.state().extras().state().groups();
    if (limit == null || (newer.isEmpty() && ahead.isEmpty())) {
      return latest;
    }
    BackupManifest earlier = newer.isEmpty() ? point.state() : lastWithoutNewer();
    Map<String, Map<PartitionId, Long>> then = new HashMap<>();
    if (earlier != null) {
      earlier
          .extras()
          .state()
          .groups()
          .inTopics(name -> isSameTopic(earlier, name))
          .offsets()
          .forEach((group, own) -> then.put(group, GroupSnapshot.byPartition(own)));
    }
    Set<String> moved = new TreeSet<>();
    Set<String> stranded = new TreeSet<>();
    GroupSnapshot rewound =
        latest.map((group, commit) -> {
          long offset = then.getOrDefault(group, Map.of()).getOrDefault(commit.id(), 0L);
          if (!newer.contains(commit.topic()) || offset >= commit.offset()) {
            return commit;
          }
          moved.add(group);
          if (offset < starts.applyAsLong(commit.id())) {
            stranded.add(group);
          }
          return new Commit(commit.topic(), commit.partition(), offset, "");
        });
    String cause = TopicPhrases.are(oldest) + " only as of " + time(limit.timeMs());
    boolean isLongAgo = point.state().timeMs() - limit.timeMs() > MAX_REPEAT_MS;
    if (!ahead.isEmpty() || !stranded.isEmpty() || (!moved.isEmpty() && isLongAgo)) {
      Difference doubt =
          Kind.CUT.of(
              oldest.iterator().next(),
              "%s, but %s got further. A restored application may skip what it wrote there in between. Leave out the older topics with --exclude%s."
                  .formatted(
                      cause,
                      ahead.isEmpty()
                          ? "group " + (stranded.isEmpty() ? moved : stranded).iterator().next()
                          : TopicPhrases.of(ahead),
                      earlier == null ? "" : ", or restore --backup " + earlier.number()));
      doubts.accept(doubt);
      return accepts.test(doubt) ? latest : rewound;
    } else if (!moved.isEmpty()) {
      warnings.accept(
          "%s. So that nothing written there is skipped, %s, such as %s, will repeat the work since then."
              .formatted(cause, count(moved.size(), "group"), moved.iterator().next()));
    }
    return rewound;
  }

  private boolean isSameTopic(BackupManifest earlier, String name) {
    StoredTopic old = earlier.topics().get(name);
    StoredTopic now = point.state().topics().get(name);
    return old != null && now != null && old.since() == now.since();
  }

  /** A prune keeps each topic's last good backup, so there usually is one. */
  private @Nullable BackupManifest lastWithoutNewer() throws IOException {
    for (String key : store.manifests()) {
      BackupManifest other =
          BackupKeys.numberOf(key) < point.state().number()
              ? store.manifest(key, damage -> {})
              : null;
      if (other != null
          && other.finished()
          && newer.stream().noneMatch(name -> isNewer(other, name))) {
        return other;
      }
    }
    return null;
  }
}
