package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.mirror.GroupCheck.GroupSide;
import io.castellan.server.copy.state.ClusterState;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.Inventory;
import io.castellan.server.copy.state.InventoryComparison;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One look at both clusters of a mirror. It changes nothing. */
final class MirrorSurvey {
  /** The target's topics that have a mark. */
  final Map<String, TopicSpec> copies;

  /** Their sources. */
  final Map<String, TopicSpec> sources = new TreeMap<>();

  /** The ends of their partitions. */
  final Map<PartitionId, Long> ends = new TreeMap<>();

  /** The differences that a promotion cannot remove. */
  final List<Difference> differences = new ArrayList<>();

  /** The source's topics whose last records the target may lack. */
  final Set<String> incomplete = new TreeSet<>();

  boolean hasSource = true;

  /** What a promotion copies. */
  GroupSnapshot groups = GroupSnapshot.NONE;

  List<EntityQuota> quotas = List.of();

  /** The source's SCRAM users that the target lacks. It may have other ways to log in. */
  final Set<String> missingUsers = new TreeSet<>();

  private final Map<Difference, String> topicsOfUnread = new HashMap<>();
  private final ClusterClient source;
  private final ClusterClient target;
  private final MirrorSchemas schemas;
  private final TopicChoice choice;
  private final Map<String, String> overrides;
  private final ClusterTopics present;
  private final ClusterLogs sourceLogs;
  private final ClusterLogs targetLogs;
  private final PartitionFailures failures =
      (id, e) -> differences.add(Kind.RECORDS.of(id.topic(), id + ": " + e.getMessage()));

  /** Takes the configs that the mirror replaces. */
  MirrorSurvey(
      ClusterClient source,
      ClusterClient target,
      MirrorSchemas schemas,
      TopicChoice choice,
      Map<String, String> overrides) {
    this.source = source;
    this.target = target;
    this.schemas = schemas;
    this.choice = choice;
    this.overrides = overrides;
    sourceLogs = new ClusterLogs(source, "source");
    targetLogs = new ClusterLogs(target, "target");
    present = ClusterTopics.describe(target, choice.filter(name -> false));
    copies = new TreeMap<>(present.topics());
    copies.values().removeIf(topic -> topic.copyOf() == null);
  }

  /** Reads the logs and the source. */
  MirrorSurvey run() {
    Map<PartitionId, OffsetRange> logs =
        targetLogs.ranges(TopicSpec.partitionsOf(copies), failures);
    logs.forEach((id, log) -> ends.put(id, log.to()));
    try {
      compareWithSource(logs);
    } catch (ClusterException e) {
      hasSource = false;
      groups = GroupSnapshot.NONE;
      differences.add(
          Kind.UNREAD.of("source", "Cannot compare with the source. " + e.getMessage()));
      ends.forEach((id, end) ->
          differences.add(
              about(
                  id,
                  Kind.UNREAD.of(
                      "source",
                      id + " lacks whatever the source has from offset " + end + " on."))));
    }
    return this;
  }

  private Difference about(PartitionId id, Difference difference) {
    topicsOfUnread.put(difference, id.topic());
    return difference;
  }

  /** Returns the topic of a difference that each of its partitions can have, or null. */
  @Nullable String topicOf(Difference difference) {
    return difference.is(Kind.RECORDS) || difference.is(Kind.KEYS)
        ? difference.subject()
        : topicsOfUnread.get(difference);
  }

  /** Returns the mirrored topics that are not chosen, and lack what the source has now. */
  Set<String> laggingOthers(long patienceMs) throws InterruptedException {
    Map<String, TopicSpec> others =
        ClusterTopics.describe(target, name -> !copies.containsKey(name)).topics();
    others.values().removeIf(topic -> topic.copyOf() == null);
    PartitionFailures unknown = (id, e) -> {};
    Map<PartitionId, Long> wanted =
        sourceLogs.ends(sourceLogs.locate(TopicSpec.partitionsOf(others), unknown), unknown);
    return CopyContext.retryUntil(
        patienceMs,
        () -> {
          Map<PartitionId, Long> now =
              targetLogs.ends(targetLogs.locate(wanted.keySet(), unknown), unknown);
          return wanted.entrySet().stream()
              .filter(end -> now.getOrDefault(end.getKey(), 0L) < end.getValue())
              .map(end -> end.getKey().topic())
              .collect(Collectors.toCollection(TreeSet::new));
        },
        Set::isEmpty);
  }

  /** Reads the quotas, which {@link #run} does only for a whole cluster. */
  void readQuotas() {
    StateReader reader = new StateReader(source, "source");
    quotas = reader.quotas();
    differences.addAll(reader.unread());
  }

  /** Reads the target again, and returns what it lacks of the groups and quotas. */
  List<Difference> compareCopiedState() {
    StateReader reader = new StateReader(target, "target");
    GroupSide now = GroupSide.read(reader, copies.keySet());
    GroupSnapshot wanted = groups.within(ends);
    GroupSnapshot found =
        now.groups().withoutProgress(wanted, (group, commit) -> now.active().contains(group));
    List<Difference> lacking =
        InventoryComparison.compare(
            new ClusterState(wanted, List.of(), quotas, List.of()),
            new ClusterState(
                found, List.of(), quotas.isEmpty() ? quotas : reader.quotas(), List.of()),
            "target");
    lacking.addAll(lacking.isEmpty() ? List.of() : reader.unread());
    return lacking;
  }

  private void compareWithSource(Map<PartitionId, OffsetRange> logs) {
    source.metadata(List.of()); // It fails sooner than the reading of the groups.
    // Before the topics and their ends, which then have all that the groups wrote before.
    StateReader from = new StateReader(source, "source");
    GroupSide all = GroupSide.read(from, copies.keySet());
    Predicate<String> chosen = choice.filter(TopicChoice::isInternal).or(copies::containsKey);
    ClusterTopics found = ClusterTopics.describe(source, chosen);
    Map<String, TopicSpec> originals = originals(found);
    differences.addAll(found.unknownConfigs());
    if (schemas.usesApi()) {
      found.topics().remove(TopicChoice.SCHEMAS);
      differences.addAll(schemas.compare());
    } else if (!chosen.test(TopicChoice.SCHEMAS) && !choice.isEverything()) {
      checkMirroredSchemas();
    }
    checkUncopied(found.topics());
    Map<PartitionId, OffsetRange> wanted = wantedLogs(originals, logs);
    incomplete.remove(TopicChoice.SCHEMAS);

    StateReader to = new StateReader(target, "target");
    from.findHidden(choice);
    GroupSide staying = new GroupSide(all.groups().inTopics(originals::containsKey), all.active());
    groups =
        staying.groups().map((group, commit) -> wanted.containsKey(commit.id()) ? commit : null);
    differences.addAll(GroupCheck.run(staying, GroupSide.read(to, copies.keySet()), ends));
    List<AclCreation> acls = TopicAcls.withoutOtherTopics(from.acls(), copies::containsKey);
    if (choice.isEverything()) {
      readQuotas();
      new StateReader(source, "source").users().forEach(login -> missingUsers.add(login.user()));
      new StateReader(target, "target").users().forEach(login -> missingUsers.remove(login.user()));
    } else {
      groups = groups.withReadersConfigs();
      acls =
          originals.keySet().stream().map(new TopicAcls(acls)::of).flatMap(List::stream).toList();
    }
    differences.addAll(
        InventoryComparison.compare(
            new Inventory(originals, wanted, ClusterState.of(acls)),
            new Inventory(copies, logs, ClusterState.of(acls.isEmpty() ? acls : to.acls())),
            "target"));
    differences.addAll(from.unread());
    // A group of the target matters only if the source has it, and is compared then.
    to.unread().stream().filter(each -> !each.is(Kind.GROUP)).forEach(differences::add);
  }

  /** The chosen topics may need any schema, although the mirror goes on with that topic. */
  private void checkMirroredSchemas() {
    Map<String, TopicSpec> mirrored =
        ClusterTopics.describe(target, TopicChoice.SCHEMAS::equals).topics();
    mirrored.values().removeIf(topic -> topic.copyOf() == null);
    Map<PartitionId, OffsetRange> logs =
        targetLogs.ranges(TopicSpec.partitionsOf(mirrored), failures);
    sourceLogs
        .ranges(logs.keySet(), failures)
        .forEach((id, range) -> {
          if (requireNonNull(logs.get(id)).to() < range.to()) {
            differences.add(Kind.SCHEMAS.of("The target lacks the source's newest schemas."));
          }
        });
  }

  /** Returns the sources of the copies, with the configs that the copies should have. */
  private Map<String, TopicSpec> originals(ClusterTopics found) {
    incomplete.addAll(found.failures().keySet());
    found.failures().forEach((name, failure) -> differences.add(Kind.TOPIC.of(name, failure)));
    Stream.concat(
            copies.keySet().stream(), choice.named().stream().filter(choice.filter(name -> false)))
        .filter(name -> !found.topics().containsKey(name) && !found.failures().containsKey(name))
        .forEach(name ->
            differences.add(
                Kind.TOPIC.of(
                    name, "The source has no topic " + name + " that this user may describe.")));
    Map<String, TopicSpec> originals = new TreeMap<>();
    copies.forEach((name, copy) -> {
      TopicSpec original = found.topics().get(name);
      if (original != null && original.hasOrigin(String.valueOf(copy.copyOf()))) {
        sources.put(name, original);
        originals.put(
            name,
            CopiedConfig.expected(name, original, overrides, copy.replicas(), differences::add));
      } else if (original != null) {
        incomplete.add(name);
        differences.add(
            Kind.TOPIC.of(
                name,
                "Topic %s is a copy of %s, but the source has %s. Delete the target's topic to copy it again."
                    .formatted(name, copy.copyOf(), original.origin())));
      }
    });
    return originals;
  }

  /** Returns the source's ranges of the partitions whose copies do not contradict it. */
  private Map<PartitionId, OffsetRange> wantedLogs(
      Map<String, TopicSpec> originals, Map<PartitionId, OffsetRange> logs) {
    List<PartitionId> ids =
        TopicSpec.partitionsOf(originals).stream().filter(logs::containsKey).toList();
    Map<PartitionId, OffsetRange> ranges = sourceLogs.ranges(ids, failures);
    Map<PartitionId, Long> stable =
        sourceLogs.offsets(ranges.keySet(), TopicCalls.LATEST, true, failures);
    Map<PartitionId, Long> last = new HashMap<>(ends);
    last.entrySet()
        .removeIf(end ->
            !ranges.containsKey(end.getKey())
                || end.getValue() == 0
                || end.getValue() > requireNonNull(ranges.get(end.getKey())).to());
    Set<PartitionId> diverged = diverged(last);
    TopicSpec.partitionsOf(originals).stream()
        .filter(id ->
            !ranges.containsKey(id)
                || diverged.contains(id)
                || requireNonNull(logs.get(id)).to() != requireNonNull(ranges.get(id)).to())
        .forEach(id -> incomplete.add(id.topic()));
    Map<PartitionId, OffsetRange> wanted = new HashMap<>();
    ranges.forEach((id, range) -> {
      OffsetRange copy = requireNonNull(logs.get(id));
      if (diverged.contains(id) || copy.to() > range.to()) {
        differences.add(
            Kind.RECORDS.of(
                id.topic(),
                "%s: the source does not have the copy's record at offset %d, so it was truncated or recreated."
                    .formatted(id, copy.to() - 1)));
        return;
      }
      long from =
          copy.from() > range.from()
              ? firstRetained(id, requireNonNull(originals.get(id.topic())), range, copy)
              : range.from();
      long open = stable.getOrDefault(id, range.to());
      boolean isHeldBack = open < range.to() && copy.to() < range.to();
      if (isHeldBack) {
        differences.add(
            Kind.RECORDS.of(
                id.topic(),
                "%s lacks offsets %d to %d. A transaction is open at offset %d."
                    .formatted(id, copy.to(), range.to() - 1, open)));
      }
      // What the source has deleted meanwhile is missing too.
      wanted.put(
          id,
          new OffsetRange(
              copy.to() == 0 ? from : Math.min(from, copy.to()),
              isHeldBack ? copy.to() : range.to()));
    });
    return wanted;
  }

  /** Retention deletes whole segments, so either cluster may keep expired records for longer. */
  private long firstRetained(PartitionId id, TopicSpec topic, OffsetRange range, OffsetRange copy) {
    if (CopiedConfig.retentionBytes(topic.config()) < Long.MAX_VALUE) {
      return copy.from();
    }
    long expiryMs =
        Math.max(0, Clock.SYSTEM.wallClockMs() - CopiedConfig.retentionMs(topic.config()));
    long first = sourceLogs.offsets(List.of(id), expiryMs, false, failures).getOrDefault(id, -1L);
    return first < 0 ? range.to() : first;
  }

  /** Returns the partitions in which the clusters have different records before these offsets. */
  private Set<PartitionId> diverged(Map<PartitionId, Long> offsets) {
    Map<PartitionId, Long> theirs = targetLogs.fingerprints(offsets, failures);
    Map<PartitionId, Long> own = sourceLogs.fingerprints(offsets, failures);
    theirs.values().removeIf(fingerprint -> fingerprint == CopyTail.UNKNOWN);
    own.entrySet()
        .removeIf(each ->
            each.getValue() == CopyTail.UNKNOWN
                || each.getValue().equals(theirs.getOrDefault(each.getKey(), each.getValue())));
    return own.keySet();
  }

  /**
   * Checks the source's topics that have no copy. One that was promoted earlier has the source's
   * last records, and may have changed in any other way since.
   */
  private void checkUncopied(Map<String, TopicSpec> topics) {
    Map<String, TopicSpec> ordinary = new TreeMap<>();
    Set<String> lacking = new TreeSet<>();
    topics.forEach((name, topic) -> {
      TopicSpec there = present.topics().get(name);
      if (there != null && there.copyOf() == null && there.partitions() >= topic.partitions()) {
        ordinary.put(name, topic);
      } else if (!copies.containsKey(name)) {
        lacking.add(name);
      }
    });
    List<PartitionId> ids = TopicSpec.partitionsOf(ordinary);
    Map<PartitionId, OffsetRange> logs = targetLogs.ranges(ids, failures);
    Map<PartitionId, Long> last = new HashMap<>();
    sourceLogs
        .ranges(logs.keySet(), failures)
        .forEach((id, range) -> {
          if (requireNonNull(logs.get(id)).to() < range.to()) {
            lacking.add(id.topic());
          } else if (range.from() < range.to()) {
            last.put(id, range.to());
          }
        });
    diverged(last).forEach(id -> lacking.add(id.topic()));
    // A registry creates its topic before it has a schema.
    var schemas = new PartitionId(TopicChoice.SCHEMAS, 0);
    if (lacking.contains(schemas.topic())
        && sourceLogs.ranges(List.of(schemas), failures).containsValue(new OffsetRange(0, 0))) {
      lacking.remove(schemas.topic());
    }
    lacking.forEach(name -> differences.add(uncopied(name)));
    incomplete.addAll(lacking);
  }

  private Difference uncopied(String name) {
    if (name.equals(TopicChoice.SCHEMAS)) {
      return Kind.SCHEMAS.of("The target lacks the source's schemas.");
    }
    String text =
        present.topics().containsKey(name)
            ? "The target's topic %s is not a copy, and lacks records or partitions of the source's. If it has never had a record, run the mirror with --use-empty-topics."
            : "The target lacks topic %s. Mirror it, or leave it out with --topic or --exclude.";
    return Kind.TOPIC.of(name, present.failures().getOrDefault(name, text.formatted(name)));
  }
}
