package io.castellan.server.kafka.kraft.controller;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.PartitionChangeRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.controller.core.PartitionLeaderElection;
import io.castellan.server.kafka.controller.core.StalledControllerOperation;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.ReplicaDetails;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Works out the next state of one partition from the brokers' state and a requested change, and the
 * record that leads to it. The rules are those of {@link PartitionLeaderElection}. What is added
 * here is how KRaft records them: with eligible leader replicas the ISR of an offline partition is
 * empty, and the leader epoch stays when only the ISR changes.
 */
final class PartitionChange {
  private static final int NO_LEADER_CHANGE = -2;
  private static final byte NO_RECOVERY_CHANGE = -1;

  private final MetadataImage image;
  private final ElectionConfig config;
  private final TopicImage topic;
  private final PartitionImage before;
  private ReplicaAssignment assignment;
  private List<Integer> isr;
  private boolean recovering;
  private Map<Integer, Uuid> moved = Map.of();
  private final Set<Integer> suspects = new HashSet<>();
  private @Nullable ElectionType election;

  PartitionChange(
      MetadataImage image, ElectionConfig config, TopicImage topic, PartitionImage before) {
    this.image = image;
    this.config = config;
    this.topic = topic;
    this.before = before;
    this.assignment = before.assignment();
    this.isr = before.isr();
    this.recovering = before.details().recovering();
  }

  PartitionChange isr(List<Integer> members, boolean isRecovering) {
    isr = members;
    recovering = isRecovering;
    return this;
  }

  PartitionChange assignment(ReplicaAssignment replicas) {
    assignment = replicas;
    return this;
  }

  PartitionChange directory(int broker, Uuid directory) {
    moved = Map.of(broker, directory);
    return this;
  }

  /** Names the brokers whose logs may have lost records. */
  PartitionChange suspects(Set<Integer> brokers) {
    suspects.addAll(brokers);
    return this;
  }

  PartitionChange election(ElectionType type) {
    election = type;
    return this;
  }

  /** Returns whether a replica may lead and be in the ISR. */
  boolean isOnline(int replica) {
    RegisterBrokerRecord broker = image.brokers().get(replica);
    return broker != null
        && Registrations.isActive(broker)
        && DirectoryIds.isOnline(broker, directoryOf(replica));
  }

  /**
   * Returns the offline replicas that could lead or, if there is a leader, those that a
   * reassignment needs.
   */
  StalledControllerOperation.Cause waitingFor() {
    boolean hasLeader = before.leader() != PartitionImage.NO_LEADER;
    Set<Integer> needed = new TreeSet<>(hasLeader ? assignment.targetReplicas() : isr);
    if (!hasLeader) {
      needed.addAll(before.details().eligible());
      needed.addAll(before.details().lastKnownEligible());
    }
    needed.removeIf(this::isOnline);
    return new StalledControllerOperation.Cause(
        hasLeader
            ? StalledControllerOperation.Kind.REASSIGNMENT
            : StalledControllerOperation.Kind.NO_LEADER,
        needed);
  }

  private Uuid directoryOf(int replica) {
    Uuid directory = moved.get(replica);
    if (directory != null) {
      return directory;
    }
    return before.replicas().contains(replica)
        ? DirectoryIds.of(before, replica)
        : DirectoryIds.forNewReplica(image.brokers().get(replica));
  }

  /** Adds the record of the change to a list, unless nothing changes. Returns whether it did. */
  boolean addTo(List<MetadataRecord> records) {
    // A broker reports the lost directory for a replica that is damaged.
    before.replicas().stream()
        .filter(id -> directoryOf(id).equals(DirectoryIds.LOST))
        .forEach(suspects::add);
    ReplicaAssignment replicas =
        isReassigned() ? ReplicaAssignment.of(assignment.targetReplicas()) : assignment;
    PartitionState next = elect(replicas.replicas());
    ReplicaDetails details = before.details();
    // A record that names a leader raises the leader epoch, even if the leader is the same. That is
    // also needed when a replica is removed, and in older metadata versions when the ISR shrinks.
    boolean newEpoch =
        next.leader() != before.leader()
            || !replicas.replicas().containsAll(before.replicas())
            || (image.version().bumpsEpochOnIsrShrink() && !next.isr().containsAll(before.isr()));
    PartitionChangeRecord record =
        new PartitionChangeRecord(
            before.partition(),
            topic.id(),
            ifChanged(before.isr(), next.isr()),
            newEpoch ? next.leader() : NO_LEADER_CHANGE,
            ifChanged(before.replicas(), replicas.replicas()),
            ifChanged(details.removing(), replicas.removing()),
            ifChanged(details.adding(), replicas.adding()),
            next.recovering() == details.recovering()
                ? NO_RECOVERY_CHANGE
                : (byte) (next.recovering() ? 1 : 0),
            image.version().hasDirectories()
                ? ifChanged(
                    DirectoryIds.of(before),
                    replicas.replicas().stream().map(this::directoryOf).toList())
                : null,
            ifChanged(details.eligible(), next.eligible()),
            ifChanged(
                details.lastKnownEligible(), next.isr().isEmpty() ? lastLeader() : List.of()));
    return !record.equals(
            new PartitionChangeRecord(
                before.partition(),
                topic.id(),
                null,
                NO_LEADER_CHANGE,
                null,
                null,
                null,
                NO_RECOVERY_CHANGE,
                null,
                null,
                null))
        && records.add(record);
  }

  private static <T> @Nullable List<T> ifChanged(List<T> before, List<T> after) {
    return before.equals(after) ? null : after;
  }

  /**
   * Returns whether the new replicas are in sync, and dropping the old ones leaves no fewer that
   * are.
   */
  private boolean isReassigned() {
    if (!assignment.isBeingReassigned()) {
      return false;
    }
    List<Integer> target = assignment.targetReplicas();
    List<Integer> kept = isr.stream().filter(id -> target.contains(id) && isOnline(id)).toList();
    return !kept.isEmpty()
        && kept.containsAll(assignment.adding())
        && kept.size() >= Math.min(target.size(), isr.size() - assignment.adding().size());
  }

  private PartitionState elect(List<Integer> replicas) {
    PartitionLeaderElection rules =
        new PartitionLeaderElection(replicas, this::isOnline, id -> true, 0);
    PartitionState current =
        new PartitionState(
            0, before.leader(), 0, before.isr(), recovering, before.details().eligible());
    PartitionState state = current.withIsr(isr.stream().filter(replicas::contains).toList());
    // Candidates are tried from the safest on: the ISR, the eligible replicas or the last leader,
    // and any online replica only if an unclean election is allowed.
    PartitionState next =
        rules.removeOfflineReplicas(
            rules.excludeDataLossSuspects(state.withEligible(List.of()), suspects), false);
    int minIsr = config.minIsr(image.cluster(), topic.name());
    if (next.leader() == PartitionImage.NO_LEADER && (image.hasElr() || next.isr().isEmpty())) {
      next =
          electOutsideIsr(
              next,
              rules.eligibleLeaderReplicas(current, next.withIsr(List.of()), minIsr, suspects));
    }
    if (next.leader() == PartitionImage.NO_LEADER
        && (election == ElectionType.UNCLEAN
            || config.allowsUnclean(image.cluster(), topic.name()))) {
      next = rules.removeOfflineReplicas(next, true);
    }
    if (election == ElectionType.PREFERRED) {
      next = rules.electPreferred(next);
    }
    return next.withEligible(
        image.hasElr() || next.isr().isEmpty()
            ? rules.eligibleLeaderReplicas(current, next, minIsr, suspects)
            : List.of());
  }

  /**
   * Elects an eligible leader replica, which has every committed record although it has left the
   * ISR (KIP-966). While any exists, the partition waits for it. If none is left, the last leader
   * is the best guess. It may have lost records, so it starts as recovering (KIP-704).
   */
  private PartitionState electOutsideIsr(PartitionState offline, List<Integer> eligible) {
    for (int candidate : eligible.isEmpty() ? lastLeader() : eligible) {
      if (isOnline(candidate) && assignment.replicas().contains(candidate)) {
        return new PartitionState(0, candidate, 0, List.of(candidate), eligible.isEmpty());
      }
    }
    return offline.withIsr(List.of());
  }

  private List<Integer> lastLeader() {
    if (before.leader() != PartitionImage.NO_LEADER) {
      return List.of(before.leader());
    }
    return before.isr().isEmpty()
        ? before.details().lastKnownEligible()
        : List.of(before.isr().get(0));
  }
}
