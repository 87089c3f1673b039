package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The rules for electing a partition's leader and shrinking its ISR, as pure functions.
 *
 * @param replicas the replicas that may lead or be in the ISR, in order of preference
 * @param online whether a replica is online
 * @param notShuttingDown whether a replica's broker is not in controlled shutdown
 * @param controllerEpoch the epoch to put in new states
 */
public record PartitionLeaderElection(
    List<Integer> replicas,
    IntPredicate online,
    IntPredicate notShuttingDown,
    int controllerEpoch) {

  /**
   * Returns the initial state of a partition: all online replicas are in the ISR and the first one
   * leads. Replicas that are shutting down are used only if there are no others.
   *
   * @return null if no replica is online
   */
  public @Nullable PartitionState initialState() {
    List<Integer> isr = preferNotShuttingDown(replicas.stream().filter(online::test).toList());
    return isr.isEmpty() ? null : new PartitionState(controllerEpoch, isr.get(0), 0, isr, false);
  }

  private List<Integer> preferNotShuttingDown(List<Integer> alive) {
    List<Integer> remaining = alive.stream().filter(notShuttingDown::test).toList();
    return remaining.isEmpty() ? alive : remaining;
  }

  /**
   * Returns whether the partition needs neither an election nor an ISR change: all ISR members are
   * online and not shutting down, one of them is the leader, and there are no eligible leader
   * replicas. A new controller checks every partition, and most take this fast path.
   */
  boolean isStable(PartitionState state) {
    List<Integer> isr = state.isr();
    for (int i = 0; i < isr.size(); i++) {
      int id = isr.get(i);
      if (!replicas.contains(id) || !online.test(id) || !notShuttingDown.test(id)) {
        return false;
      }
    }
    return isr.contains(state.leader()) && state.eligible().isEmpty();
  }

  /**
   * Returns the partition state after brokers have joined or left. Replicas that are offline or
   * shutting down are removed from the ISR. The ISR is never left empty, because only ISR members
   * are known to have every acknowledged record. If the leader was removed, the first replica that
   * is still in the ISR becomes leader.
   *
   * <p>If no ISR member is online and unclean election is allowed, the first online replica is
   * elected and marked as recovering (KIP-704). Eligible leader replicas are preferred in that
   * election.
   *
   * @return the same instance if nothing changes
   */
  public PartitionState removeOfflineReplicas(PartitionState state, boolean unclean) {
    List<Integer> alive =
        state.isr().stream().filter(id -> replicas.contains(id) && online.test(id)).toList();
    if (alive.isEmpty()) {
      Integer next = unclean ? uncleanCandidate(state.eligible()) : null;
      return next == null
          ? withLeaderAndIsr(state, PartitionImage.NO_LEADER, state.isr(), state.recovering())
          : withLeaderAndIsr(state, next, List.of(next), true);
    }
    List<Integer> isr = preferNotShuttingDown(alive);
    int leader =
        isr.contains(state.leader())
            ? state.leader()
            : replicas.stream().filter(isr::contains).findFirst().orElse(state.leader());
    return withLeaderAndIsr(state, leader, isr, state.recovering());
  }

  /**
   * Removes the ISR members that may have lost records (KIP-966). If that would empty the ISR, the
   * eligible leader replicas (ELR) become the ISR, because they have every record acknowledged with
   * acks=all. Offline ELR members are included too: the partition then waits for them without
   * losing data, unless an unclean election is run.
   *
   * @param dataLossSuspects the replicas that may have lost records
   * @return the unchanged state if neither the ISR nor the ELR has a replica outside {@code
   *     dataLossSuspects}
   */
  public PartitionState excludeDataLossSuspects(
      PartitionState state, Set<Integer> dataLossSuspects) {
    if (state.isr().stream().noneMatch(dataLossSuspects::contains)) {
      return state;
    }
    List<Integer> safeReplicas = withoutSuspects(state.isr(), dataLossSuspects);
    if (safeReplicas.isEmpty()) {
      safeReplicas = withoutSuspects(state.eligible(), dataLossSuspects);
    }
    return safeReplicas.isEmpty() ? state : state.withIsr(safeReplicas);
  }

  private List<Integer> withoutSuspects(List<Integer> members, Set<Integer> dataLossSuspects) {
    return replicas.stream()
        .filter(id -> members.contains(id) && !dataLossSuspects.contains(id))
        .toList();
  }

  /**
   * Returns the eligible leader replicas (ELR) after a state transition (KIP-966). No acks=all
   * write is acknowledged while the ISR is smaller than {@code min.insync.replicas}. A replica that
   * leaves the ISR during that time therefore still has all acknowledged records.
   *
   * @param dataLossSuspects the replicas that may have lost records
   */
  public List<Integer> eligibleLeaderReplicas(
      PartitionState before, PartitionState next, int minIsr, Set<Integer> dataLossSuspects) {
    return next.recovering() || next.isr().size() >= Math.min(minIsr, replicas.size())
        ? List.of()
        : replicas.stream()
            .filter(id -> before.isr().contains(id) || before.eligible().contains(id))
            .filter(id -> !next.isr().contains(id) && !dataLossSuspects.contains(id))
            .toList();
  }

  /** Makes the preferred replica the leader if it is in the ISR, online and not shutting down. */
  public PartitionState electPreferred(PartitionState state) {
    int preferred = replicas.get(0);
    return state.isr().contains(preferred)
            && online.test(preferred)
            && notShuttingDown.test(preferred)
        ? withLeaderAndIsr(state, preferred, state.isr(), state.recovering())
        : state;
  }

  /**
   * Returns a copy of the new partition state {@code result} whose leader epoch is one higher than
   * that of the current {@code state}.
   */
  PartitionState withNextEpoch(PartitionState state, PartitionState result) {
    return new PartitionState(
        controllerEpoch,
        result.leader(),
        state.leaderEpoch() + 1,
        result.isr(),
        result.recovering(),
        result.eligible());
  }

  private @Nullable Integer uncleanCandidate(List<Integer> eligible) {
    List<Integer> alive = replicas.stream().filter(online::test).toList();
    return alive.stream()
        .filter(eligible::contains)
        .findFirst()
        .or(() -> alive.stream().filter(notShuttingDown::test).findFirst())
        .or(() -> alive.stream().findFirst())
        .orElse(null);
  }

  private PartitionState withLeaderAndIsr(
      PartitionState state, int leader, List<Integer> isr, boolean recovering) {
    return leader == state.leader() && isr.equals(state.isr())
        ? state
        : new PartitionState(controllerEpoch, leader, state.leaderEpoch() + 1, isr, recovering);
  }
}
