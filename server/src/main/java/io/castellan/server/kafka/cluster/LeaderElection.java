package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.znodes.PartitionStateZnode;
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
record LeaderElection(
    List<Integer> replicas, IntPredicate online, IntPredicate staying, int controllerEpoch) {

  /**
   * Returns the initial state of a partition: all online replicas are in the ISR and the first one
   * leads. Replicas that are shutting down are used only if there are no others.
   *
   * @return null if no replica is online
   */
  @Nullable PartitionStateZnode first() {
    List<Integer> isr = stayingIfAny(replicas.stream().filter(online::test).toList());
    return isr.isEmpty()
        ? null
        : new PartitionStateZnode(controllerEpoch, isr.get(0), 0, isr, false);
  }

  private List<Integer> stayingIfAny(List<Integer> alive) {
    List<Integer> remaining = alive.stream().filter(staying::test).toList();
    return remaining.isEmpty() ? alive : remaining;
  }

  /**
   * Returns whether no rule would change the state: all ISR members are online and not shutting
   * down, one of them leads, and there are no eligible leader replicas. This is the fast path for
   * most partitions, all of which a new controller checks.
   */
  boolean isSettled(PartitionStateZnode state) {
    List<Integer> isr = state.isr();
    for (int i = 0; i < isr.size(); i++) {
      int id = isr.get(i);
      if (!replicas.contains(id) || !online.test(id) || !staying.test(id)) {
        return false;
      }
    }
    return isr.contains(state.leader()) && state.eligible().isEmpty();
  }

  /**
   * Returns the state after brokers have joined or left. Replicas that are offline or shutting down
   * leave the ISR unless it would become empty, because only its members have all acknowledged
   * records. A leader outside the ISR is replaced by the first replica in it. If no ISR member is
   * online and unclean election is allowed, the first online replica is elected, eligible leader
   * replicas first, and starts as recovering (KIP-704).
   *
   * @return the same instance if nothing changes
   */
  PartitionStateZnode repair(PartitionStateZnode state, boolean unclean) {
    List<Integer> alive =
        state.isr().stream().filter(id -> replicas.contains(id) && online.test(id)).toList();
    if (alive.isEmpty()) {
      Integer next = unclean ? firstLive(state.eligible()) : null;
      return next == null
          ? changed(state, PartitionImage.NO_LEADER, state.isr(), state.recovering())
          : changed(state, next, List.of(next), true);
    }
    List<Integer> isr = stayingIfAny(alive);
    int leader =
        isr.contains(state.leader())
            ? state.leader()
            : replicas.stream().filter(isr::contains).findFirst().orElse(state.leader());
    return changed(state, leader, isr, state.recovering());
  }

  /**
   * Removes the ISR members that may have lost records (KIP-966). If none is left, the eligible
   * leader replicas take their place, because they have everything acknowledged with acks=all. They
   * need not be online: waiting for them loses nothing, and an unclean election ends the wait.
   *
   * @param dataLossSuspects the replicas that may have lost records
   * @return the same instance if no replica can take their place
   */
  PartitionStateZnode trust(PartitionStateZnode state, Set<Integer> doubted) {
    if (state.isr().stream().noneMatch(doubted::contains)) {
      return state;
    }
    List<Integer> sure = trusted(state.isr(), doubted);
    if (sure.isEmpty()) {
      sure = trusted(state.eligible(), doubted);
    }
    return sure.isEmpty() ? state : state.withIsr(sure);
  }

  private List<Integer> trusted(List<Integer> members, Set<Integer> doubted) {
    return replicas.stream().filter(id -> members.contains(id) && !doubted.contains(id)).toList();
  }

  /**
   * Returns the eligible leader replicas (ELR) after a state transition (KIP-966). While the ISR is
   * below {@code min.insync.replicas}, no acks=all write is acknowledged, so a replica that leaves
   * it then still has all acknowledged records.
   *
   * @param dataLossSuspects the replicas that may have lost records
   */
  List<Integer> eligible(
      PartitionStateZnode before, PartitionStateZnode next, int leastInSync, Set<Integer> doubted) {
    return next.recovering() || next.isr().size() >= Math.min(leastInSync, replicas.size())
        ? List.of()
        : replicas.stream()
            .filter(id -> before.isr().contains(id) || before.eligible().contains(id))
            .filter(id -> !next.isr().contains(id) && !doubted.contains(id))
            .toList();
  }

  /** Makes the preferred replica the leader if it is in the ISR, online and not shutting down. */
  PartitionStateZnode prefer(PartitionStateZnode state) {
    int preferred = replicas.get(0);
    return state.isr().contains(preferred) && online.test(preferred) && staying.test(preferred)
        ? changed(state, preferred, state.isr(), state.recovering())
        : state;
  }

  /** Returns the result with the leader epoch that follows that of the current state. */
  PartitionStateZnode next(PartitionStateZnode state, PartitionStateZnode made) {
    return new PartitionStateZnode(
        controllerEpoch,
        made.leader(),
        state.leaderEpoch() + 1,
        made.isr(),
        made.recovering(),
        made.eligible());
  }

  private @Nullable Integer firstLive(List<Integer> eligible) {
    List<Integer> alive = replicas.stream().filter(online::test).toList();
    return alive.stream()
        .filter(eligible::contains)
        .findFirst()
        .or(() -> alive.stream().filter(staying::test).findFirst())
        .or(() -> alive.stream().findFirst())
        .orElse(null);
  }

  private PartitionStateZnode changed(
      PartitionStateZnode state, int leader, List<Integer> isr, boolean recovering) {
    return leader == state.leader() && isr.equals(state.isr())
        ? state
        : new PartitionStateZnode(
            controllerEpoch, leader, state.leaderEpoch() + 1, isr, recovering);
  }
}
