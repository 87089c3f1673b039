package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Tells whether a cluster is the one that the last backup read. Its id does not, because a cluster
 * that has lost its disks is formatted with the old one. Topic ids do, unless only the brokers'
 * disks are lost. Then the records do.
 *
 * <p>A backup of the empty cluster would be the newest, so a restore would take it, and a prune
 * would remove the good ones.
 */
final class ClusterIdentity {
  private static final int MAX_WITNESSES = 20;

  /** So many partitions are compared first, which spares a sound cluster the rest. */
  private static final int SAMPLE = 5;

  private final BackupManifest last;
  private final Map<String, StoredTopic> topics;

  ClusterIdentity(BackupManifest last, List<String> forgotten) {
    this.last = last;
    topics = new TreeMap<>(last.topics());
    last.extras().deletedTopics().forEach(topics::remove);
    forgotten.forEach(topics::remove);
  }

  /** Returns the origins of some topics that a backup does not have, the internal ones first. */
  static List<String> witnesses(Map<String, TopicSpec> present, Predicate<String> chosen) {
    return present.keySet().stream()
        .filter(chosen.negate())
        .sorted(Comparator.comparing(name -> !TopicChoice.isInternal(name)))
        .limit(MAX_WITNESSES)
        .map(name -> requireNonNull(present.get(name)).origin())
        .toList();
  }

  /** Returns whether an application's topic that a backup lacks is known to be later than it. */
  static boolean isNew(String name, BackupManifest backup) {
    return !TopicChoice.isInternal(name)
        && backup.witnesses().size() < MAX_WITNESSES
        && backup.witnesses().stream().map(TopicSpec::nameOf).noneMatch(name::equals);
  }

  /**
   * Returns whether the cluster has none of the topics that it had.
   *
   * @param acls is asked only if the topics do not tell
   */
  boolean isRebuilt(Map<String, TopicSpec> present, Supplier<List<AclCreation>> acls) {
    List<String> origins = new ArrayList<>(last.witnesses());
    topics.values().forEach(topic -> origins.add(topic.spec().origin()));
    for (String origin : origins) {
      TopicSpec topic = present.get(TopicSpec.nameOf(origin));
      if (topic != null && topic.hasOrigin(origin)) {
        return false;
      }
    }
    // A cluster's only topic that is there again has more likely been recreated.
    if (origins.stream().anyMatch(origin -> !present.containsKey(TopicSpec.nameOf(origin)))
        || origins.size() > 1) {
      return true;
    }
    List<AclCreation> earlier = last.extras().acls();
    return !earlier.isEmpty() && Collections.disjoint(earlier, Set.copyOf(acls.get()));
  }

  /**
   * Returns whether the topics are still there, but no partition has its records. That is left when
   * ZooKeeper or the controllers outlive the brokers' disks. One topic may merely be truncated.
   *
   * @param source reads the present topics
   */
  boolean isEmptied(Map<String, TopicSpec> present, BatchSource source) throws IOException {
    Map<String, StoredTopic> same = new HashMap<>(topics);
    same.entrySet()
        .removeIf(each -> {
          TopicSpec topic = present.get(each.getKey());
          return topic == null || !topic.hasOrigin(each.getValue().spec().origin());
        });
    Map<PartitionId, StoredLog> logs = BackupManifest.logsOf(same);
    logs.values().removeIf(log -> log.end() == 0);
    if (logs.keySet().stream().map(PartitionId::topic).distinct().count() < 2) {
      return false;
    }
    for (int limit : List.of(SAMPLE, logs.size())) {
      Map<PartitionId, Long> ends = new HashMap<>();
      logs.entrySet().stream()
          .limit(limit)
          .forEach(each -> ends.put(each.getKey(), each.getValue().end()));
      Map<PartitionId, SourceLog> found = source.open(ends, (id, failure) -> {});
      for (PartitionId id : ends.keySet()) {
        SourceLog log = found.get(id);
        if (log == null || tailOf(requireNonNull(logs.get(id))).conflict(log) == null) {
          return false;
        }
      }
    }
    return true;
  }

  private static CopyTail tailOf(StoredLog log) {
    return new CopyTail(log.end(), log.fingerprint(), false);
  }

  /**
   * Returns whether a finished restore has brought the last backup's records back.
   *
   * @param present the cluster's topics, with their configs
   * @param source reads those topics
   */
  boolean isRestored(Map<String, TopicSpec> present, BatchSource source) throws IOException {
    Map<PartitionId, StoredLog> logs = BackupManifest.logsOf(topics);
    logs.values().removeIf(log -> log.start() == log.end());
    Map<PartitionId, Long> ends = new HashMap<>();
    for (var each : logs.entrySet()) {
      TopicSpec topic = present.get(each.getKey().topic());
      if (topic == null || topic.copyOf() != null) {
        return false;
      }
      ends.put(each.getKey(), each.getValue().end());
    }
    Map<PartitionId, SourceLog> found = source.open(ends, (id, failure) -> {});
    boolean hasProof = false;
    for (var each : logs.entrySet()) {
      CopyTail tail = tailOf(each.getValue());
      SourceLog log = found.get(each.getKey());
      if (log == null || tail.conflict(log) != null) {
        return false;
      }
      hasProof |= tail.isComparable(log);
    }
    return hasProof;
  }

  Set<String> topics() {
    return topics.keySet();
  }

  Difference difference() {
    return Kind.BACKUP.of(
        Integer.toString(last.number()),
        last.title()
            + " has topics, records or ACLs, of which the cluster has none now, as if it had lost its data. A backup of it would displace the good ones. Restore the cluster first, or back it up to another location.");
  }
}
