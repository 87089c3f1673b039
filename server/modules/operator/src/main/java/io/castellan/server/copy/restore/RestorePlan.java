package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.time;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicPhrases;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.RetentionForecast;
import io.castellan.server.copy.core.RetentionForecast.LogContent;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What a restore is asked to bring back, under the names in the target. It needs no cluster. */
final class RestorePlan {
  final RestorePoint point;
  final BackupReader reader;

  /** Whether it restores the cluster, not only some topics. */
  final boolean isWhole;

  /** From the name in the backup to that in the target. */
  final Map<String, String> names;

  final Map<String, TopicSpec> topics = new TreeMap<>();

  /** The reasons not to begin. */
  final List<Difference> doubts = new ArrayList<>();

  /** What the operator should know, although it does not stop the restore. */
  final List<String> warnings = new ArrayList<>();

  private final Map<String, String> overrides;
  private GroupSnapshot groups;

  /** Takes {@code --as}, {@code --topic-config} and {@code --cut}. */
  RestorePlan(
      BackupStore store,
      RestorePoint point,
      TopicChoice choice,
      String as,
      Map<String, String> overrides,
      TimeCut.@Nullable Rule rule,
      Predicate<Difference> accepts)
      throws IOException {
    this.point = point;
    this.overrides = overrides;
    isWhole = choice.isEverything() && as.equals("*");
    names = names(point.records(), choice, as);
    leaveOutDeleted(choice.named());
    reader =
        new BackupReader(
            store,
            point.key(),
            point.records(),
            Map.copyOf(names),
            point.untilMs(),
            rule == TimeCut.Rule.BEST);
    Set<String> named = choice.named();
    names.forEach((name, newName) -> addTopic(name, newName, named.contains(name)));
    names.values().retainAll(topics.keySet());
    doubts.addAll(point.lost());
    checkRecreated(store, named);
    if (isWhole) {
      warnOfUnchosen(choice.filter(TopicChoice::isInternal));
    }
    if (rule == null) {
      checkCuts();
    }
    GroupSnapshot stored =
        new OlderTopics(store, point, names.keySet())
            .groups(
                id ->
                    startOf(new PartitionId(requireNonNull(names.get(id.topic())), id.partition())),
                accepts,
                doubts::add,
                warnings::add);
    groups = inTarget(stored.inTopics(name -> point.earlier(name) != null));
    if (point.isBetweenBackups()) {
      addLaterReaders();
    } else if (point.state().timeMs() > point.untilMs()) {
      warnOfLaterState();
    }
  }

  private static Map<String, String> names(BackupManifest backup, TopicChoice choice, String as)
      throws IOException {
    Map<String, String> names = new TreeMap<>();
    backup.topics().keySet().stream()
        .filter(choice.filter(name -> false))
        .forEach(name -> names.put(name, as.replace("*", name)));
    Set<String> missing = choice.named();
    missing.removeAll(backup.topics().keySet());
    if (!missing.isEmpty() || (names.isEmpty() && !choice.isEverything())) {
      throw new IOException(
          "The backup has no such topic"
              + (missing.isEmpty() ? "" : ": " + String.join(", ", missing)));
    } else if (names.size() > 1 && !as.contains("*")) {
      throw new ConfigException("--as needs a * for several topics, as in 'restored.*'");
    }
    return names;
  }

  /** A restore of the cluster, or of an earlier time, has only the topics that existed then. */
  private void leaveOutDeleted(Set<String> named) throws IOException {
    if (!isWhole && point.untilMs() == Long.MAX_VALUE) {
      return;
    }
    List<String> deleted =
        names.keySet().stream()
            .filter(name -> !named.contains(name) && point.wasDeleted(name))
            .toList();
    deleted.forEach(names::remove);
    if (deleted.isEmpty()) {
      return;
    }
    String text =
        TopicPhrases.are(deleted)
            + " left out, having been deleted before that %s. --topic restores a deleted topic."
                .formatted(point.untilMs() == Long.MAX_VALUE ? "backup" : "time");
    if (names.isEmpty()) {
      doubts.add(
          Kind.BACKUP.of(
              Integer.toString(point.state().number()),
              text
                  + " No other topic is left, so you may want an earlier --backup. castellan backup list shows them."));
    } else {
      warnings.add(text);
    }
  }

  /** A consumer or a deployment may have created a topic again that was deleted by accident. */
  private void checkRecreated(BackupStore store, Set<String> named) throws IOException {
    Set<Integer> kept =
        store.manifests().stream().map(BackupKeys::numberOf).collect(Collectors.toSet());
    Map<Integer, List<String>> byBackup = new TreeMap<>();
    for (String name : names.keySet()) {
      StoredTopic topic = requireNonNull(point.records().topics().get(name));
      if (kept.contains(topic.replaces())) {
        byBackup.computeIfAbsent(topic.replaces(), any -> new ArrayList<>()).add(name);
        boolean isEmpty = topic.logs().values().stream().allMatch(log -> log.end() == 0);
        if (isEmpty && (named.contains(name) || names.size() == 1)) {
          doubts.add(
              Kind.RECORDS.of(
                  name, "Topic " + name + " has had no record since it was created again."));
        }
      }
    }
    byBackup.forEach((number, some) ->
        warnings.add(
            "%s new since a deletion or a restore. --backup %d has the earlier %s."
                .formatted(TopicPhrases.are(some), number, some.size() == 1 ? "one" : "ones")));
  }

  /** The backup knows only some of their names. */
  private void warnOfUnchosen(Predicate<String> chosen) {
    BackupManifest backup = point.records();
    List<String> unchosen =
        backup.witnesses().stream()
            .map(TopicSpec::nameOf)
            .filter(chosen)
            .filter(name -> !backup.topics().containsKey(name))
            .toList();
    if (!unchosen.isEmpty()) {
      warnings.add(
          "The backup lacks what --topic or --exclude left out of it, such as "
              + TopicPhrases.of(unchosen)
              + ".");
    }
  }

  /** Names the partitions whose timestamps do not show where that time is. */
  private void checkCuts() {
    names.forEach((name, newName) -> {
      long dropped = 0;
      for (PartitionId id :
          TopicSpec.partitionsOf(Map.of(newName, requireNonNull(topics.get(newName))))) {
        TimeCut cut = part(id).timeCut();
        dropped += cut.earlierBehind();
        if (cut.doubt() != null) {
          doubts.add(
              Kind.CUT.of(
                  name,
                  "%s %s. Is a clock wrong? --cut first ends the partition there. --cut best ends it where the fewest records are on the wrong side of that time."
                      .formatted(new PartitionId(name, id.partition()), cut.doubt())));
        }
      }
      if (dropped > 0) {
        warnings.add(
            "Topic %s ends without %s that came behind later ones."
                .formatted(name, count(dropped, "earlier record")));
      }
    });
  }

  private long startOf(PartitionId id) {
    RecordSelection.Part part = reader.parts().get(id);
    return part == null ? 0 : part.range().from();
  }

  /** A record shows that its topic or partition existed at its time. */
  private void addTopic(String name, String newName, boolean isNamed) {
    StoredTopic stored = requireNonNull(point.records().topics().get(name));
    TopicSpec later = stored.spec();
    TopicSpec earlier = point.earlier(name);
    boolean hadGrown =
        IntStream.range(earlier == null ? 0 : earlier.partitions(), later.partitions())
            .mapToObj(index -> part(new PartitionId(newName, index)).range())
            .anyMatch(range -> range.from() < range.to());
    if (!isNamed && earlier == null && !hadGrown) {
      warnings.add(
          "Topic %s is left out, because it is new and has no record from before that time. --topic %1$s restores it."
              .formatted(name));
      return;
    }
    TopicSpec then = requireNonNullElse(earlier, later);
    topics.put(
        newName,
        new TopicSpec(
            TopicSpec.RESTORE_MARK + later.origin(),
            hadGrown ? later.partitions() : then.partitions(),
            then.replicas(),
            then.config()));
    if (earlier == null) {
      warnings.add("Topic " + name + " is new, so it gets the later backup's config and ACLs.");
    }
    if (stored.carried() && stored.timeMs() < point.untilMs()) {
      warnings.add(
          "Topic %s was last backed up at %s, and lacks what was written to it afterwards."
              .formatted(name, time(stored.timeMs())));
    }
    warnOfExpiry(newName, requireNonNull(topics.get(newName)));
    for (String key : CopiedConfig.changed(configOf(later), configOf(then))) {
      String value = then.config().getOrDefault(key, "(default)");
      String text =
          "Topic %s gets %s=%s, which became %s between the two backups."
              .formatted(newName, key, value, later.config().getOrDefault(key, "the default"));
      if (key.equals("cleanup.policy") && value.contains("compact") && !later.compacts()) {
        doubts.add(
            Kind.CONFIG.of(
                newName,
                text
                    + " That can delete records which it had then. --topic-config replaces a value."));
      } else {
        warnings.add(text);
      }
    }
  }

  /** Warns if even a topic's newest record has less than half of its retention left. */
  private void warnOfExpiry(String name, TopicSpec topic) {
    long retentionMs = CopiedConfig.retentionMs(configOf(topic));
    long newestMs =
        TopicSpec.partitionsOf(Map.of(name, topic)).stream()
            .mapToLong(id -> part(id).newestTimestamp())
            .max()
            .orElse(-1);
    long leftMs = retentionMs - Math.max(0, Clock.SYSTEM.wallClockMs() - newestMs);
    if (newestMs >= 0 && leftMs > 0 && leftMs < retentionMs / 2) {
      warnings.add(
          "All records of topic %s expire within %s. To keep them, set its retention.ms to -1."
              .formatted(name, duration(leftMs)));
    }
  }

  private Map<String, String> configOf(TopicSpec topic) {
    return CopiedConfig.of(topic.config(), overrides, topic.replicas(), reportedLater -> {});
  }

  RecordSelection.Part part(PartitionId id) {
    return requireNonNull(reader.parts().get(id));
  }

  Map<PartitionId, OffsetRange> ranges(Map<String, TopicSpec> some) {
    return TopicSpec.partitionsOf(some).stream()
        .collect(Collectors.toMap(id -> id, id -> part(id).range()));
  }

  Map<PartitionId, Long> ends(Map<String, TopicSpec> some) {
    return TopicSpec.partitionsOf(some).stream()
        .collect(Collectors.toMap(id -> id, id -> part(id).range().to()));
  }

  void leaveOut(String newName) {
    topics.remove(newName);
    names.values().remove(newName);
  }

  /** Returns what the records lack, by the topics' names in the backup. */
  List<Difference> losses() {
    return reader.differences().stream().filter(each -> names.containsKey(each.subject())).toList();
  }

  GroupSnapshot groups() {
    GroupSnapshot chosen = groups.within(ends(topics));
    return isWhole ? chosen : chosen.withReadersConfigs();
  }

  private GroupSnapshot inTarget(GroupSnapshot stored) {
    return stored
        .map((group, commit) -> {
          String name = names.get(commit.topic());
          return name == null
              ? null
              : new Commit(name, commit.partition(), commit.offset(), commit.metadata());
        })
        .within(ends(topics));
  }

  /**
   * Puts a group at the start of the partitions that it took up between the two backups. Without an
   * offset, its consumers would by default skip all their records.
   */
  private void addLaterReaders() {
    Set<String> old = point.state().extras().state().groups().offsets().keySet();
    Map<String, Map<PartitionId, Long>> known = new HashMap<>();
    groups.offsets().forEach((group, own) -> known.put(group, GroupSnapshot.byPartition(own)));
    GroupSnapshot later = inTarget(point.records().extras().state().groups());
    groups =
        groups.plusOffsets(
            later.map((group, commit) ->
                old.contains(group) && !known.getOrDefault(group, Map.of()).containsKey(commit.id())
                    ? new Commit(
                        commit.topic(), commit.partition(), part(commit.id()).range().from(), "")
                    : null));
    later.offsets().keySet().stream()
        .filter(group -> !old.contains(group))
        .forEach(group ->
            warnings.add(
                "Group "
                    + group
                    + " is newer than the earlier backup, and gets no offsets. Its auto.offset.reset decides where it starts."));
  }

  /**
   * Names what could lose records if it came about between that time and the first backup. Nothing
   * shows that it did, so it is no difference.
   */
  private void warnOfLaterState() {
    groups
        .offsets()
        .forEach((group, commits) -> {
          if (commits.stream()
              .anyMatch(commit -> commit.offset() > part(commit.id()).range().from())) {
            warnings.add(
                "Group "
                    + group
                    + " gets later offsets, and skips what it had not read by that time. Check them before you start its consumers.");
          }
        });
    topics.forEach((name, topic) -> {
      boolean isAlwaysCompacted = name.equals(TopicChoice.SCHEMAS) || name.endsWith("-changelog");
      if (topic.compacts() && !isAlwaysCompacted && !overrides.containsKey("cleanup.policy")) {
        warnings.add(
            "Topic "
                + name
                + " is compacted, which it may not have been at that time. --topic-config replaces its cleanup.policy.");
      }
      if (!TopicChoice.isRepartition(name)
          && ranges(Map.of(name, topic)).values().stream().anyMatch(range -> range.from() > 0)) {
        warnings.add(
            "Topic "
                + name
                + " lacks its first records, which it may still have had at that time.");
      }
    });
  }

  List<EntityQuota> quotas() {
    return isWhole ? point.state().extras().quotas() : List.of();
  }

  List<StoredLogin> users() {
    return isWhole ? point.state().extras().users() : List.of();
  }

  /**
   * Returns those of some topics in which retention may soon delete records.
   *
   * @param segments the target's default limits of a segment
   */
  List<Difference> expiring(Map<String, TopicSpec> some, Map<String, String> segments) {
    long nowMs = Clock.SYSTEM.wallClockMs();
    List<Difference> found = new ArrayList<>();
    some.forEach((name, topic) -> {
      Map<String, String> config = configOf(topic);
      segments.forEach(config::putIfAbsent);
      var forecast = new RetentionForecast(config);
      List<LogContent> logs =
          TopicSpec.partitionsOf(Map.of(name, topic)).stream()
              .map(this::part)
              .map(part ->
                  new LogContent(part.oldestTimestamp(), part.newestTimestamp(), part.size()))
              .toList();
      var oldestMs =
          logs.stream()
              .filter(log -> forecast.deletesByAge(log, nowMs))
              .mapToLong(LogContent::oldestMs)
              .min();
      if (oldestMs.isPresent()) {
        found.add(
            Kind.RETENTION.of(
                name,
                "Topic %s keeps records for %s, and its oldest are from %s. To keep them, add --topic-config retention.ms=-1."
                    .formatted(
                        name,
                        duration(CopiedConfig.retentionMs(config)),
                        time(oldestMs.getAsLong()))));
      }
      if (logs.stream().anyMatch(forecast::deletesBySize)) {
        found.add(
            Kind.RETENTION.of(
                name,
                "Topic %s keeps %s of a partition, and the backup has more. To keep it all, add --topic-config retention.bytes=-1."
                    .formatted(name, bytes(CopiedConfig.retentionBytes(config)))));
      }
    });
    return found;
  }
}
