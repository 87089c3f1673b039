package io.castellan.server.kafka.replication.core;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides what a broker with a local fault gives up. Each broker decides alone, for itself.
 *
 * <p>A replica that cannot work leaves the ISR, and does not fetch until it works again. Every
 * election chooses from the ISR, so neither the controller nor a balancer has to know why, and none
 * can hand the partition back. The last member of an ISR stays, and serves reads and deletions.
 * Followers go before the leader, so a fault that all replicas have moves no leadership. The
 * exception is a stuck broker, which leaves without knowing whether the others are stuck too.
 *
 * <p>Only availability depends on the timing. The controller changes the ISR as it does for a
 * failed disk, and if all members leave at once, the last one is elected again.
 */
public final class HandoverPlanner {
  /** The interval at which {@link #plan} is due. */
  public static final long TICK_MS = 500;

  /** A shorter fault moves nothing. */
  private static final long GRACE_MS = 2_000;

  /** How long a follower's last fetch may be in flight. It would bring it back into the ISR. */
  private static final long LAST_FETCH_MS = 1_000;

  /** Long enough for one replica to leave, and for the others to learn of it. */
  private static final long TURN_MS = 3_000;

  /** Fencing also stops the partitions that have no other replica, so it waits longer. */
  private static final long FENCE_GRACE_MS = 5_000;

  private static final long WITHDRAWAL_TIMEOUT_MS = 10_000;

  /** How much of its work a replica can do. */
  public enum Fitness {
    WELL,
    /** Some writes fail. That is better than an ISR below its minimum, where all would. */
    IMPAIRED,
    UNABLE
  }

  /** A local replica, with its partition's leader (or -1) and ISR as this broker knows them. */
  public record Replica(
      TopicPartition id, Fitness fitness, int leader, List<Integer> isr, int minIsr) {}

  /**
   * The broker as a whole.
   *
   * @param stuck whether it cannot apply what the controller decides, so that its ISRs are stale
   * @param alone whether no other broker runs
   * @param connected whether it reaches the metadata store
   * @param followsWhileFenced whether it still gets the metadata when it is fenced, as in KRaft
   */
  public record Broker(
      boolean stuck, boolean alone, boolean connected, boolean followsWhileFenced) {}

  /**
   * What holds until the next plan.
   *
   * @param paused the replicas that must not fetch
   * @param withdrawn those of them that the controller is to take out of their ISRs
   * @param fenced whether the controller is to treat the whole broker as down
   */
  public record Plan(Set<TopicPartition> paused, Set<TopicPartition> withdrawn, boolean fenced) {
    public static final Plan NONE = new Plan(Set.of(), Set.of(), false);
  }

  /** A replica that has a fault, or has had one lately. */
  private static final class Watched {
    final FaultHistory history = new FaultHistory(GRACE_MS);
    List<Integer> isr = List.of();
    long turnsSinceMs;
  }

  private final int self;
  private final Map<TopicPartition, Watched> watched = new HashMap<>();
  private final FaultHistory stuck = new FaultHistory(FENCE_GRACE_MS);
  private Plan last = Plan.NONE;
  private long withdrawingSinceMs;

  public HandoverPlanner(int self) {
    this.self = self;
  }

  /** Returns the next plan. Replicas that are well and not paused may be left out. */
  public Plan plan(List<Replica> replicas, Broker broker, long nowMs) {
    watched.values().removeIf(replica -> replica.history.isForgotten(nowMs));
    Set<TopicPartition> paused = new HashSet<>();
    Set<TopicPartition> withdrawn = new HashSet<>();
    for (Replica replica : replicas) {
      long asideMs = timeAside(replica, broker.connected && !broker.stuck, nowMs);
      if (asideMs >= 0) {
        paused.add(replica.id);
      }
      if (asideMs >= LAST_FETCH_MS) {
        withdrawn.add(replica.id);
      }
    }
    if (withdrawn.isEmpty() || !withdrawn.equals(last.withdrawn) || !broker.followsWhileFenced) {
      withdrawingSinceMs = nowMs;
    }
    // An old metadata.version cannot take single replicas offline, and a broker without descriptors
    // may be unable to ask for it. A brief fencing has the same effect.
    boolean isIgnored = nowMs - withdrawingSinceMs >= WITHDRAWAL_TIMEOUT_MS;
    boolean staysOut = stuck.observe(broker.stuck, nowMs) && (last.fenced || !broker.alone);
    last = new Plan(paused, withdrawn, staysOut || isIgnored);
    return last;
  }

  /**
   * Returns for how long an ISR member has been due to leave, 0 if the replica is to stay out, and
   * a negative value if it is to go on.
   */
  private long timeAside(Replica replica, boolean canLeave, long nowMs) {
    Watched state = watched.computeIfAbsent(replica.id, id -> new Watched());
    boolean isLasting = state.history.observe(replica.fitness != Fitness.WELL, nowMs);
    if (!isLasting || !canLeave || !replica.isr.equals(state.isr)) {
      state.isr = replica.isr;
      state.turnsSinceMs = nowMs;
    }
    long others = replica.isr.stream().filter(id -> id != self).count();
    int needed = replica.fitness == Fitness.UNABLE ? 1 : replica.minIsr;
    if (!isLasting || replica.leader < 0 || others < needed) {
      return -1;
    }
    if (!replica.isr.contains(self)) {
      return 0;
    }
    return replica.fitness == Fitness.WELL || !canLeave
        ? -1
        : nowMs - state.turnsSinceMs - turn(replica) * TURN_MS;
  }

  /**
   * Impaired replicas go one by one, because together they could take the ISR below its minimum.
   */
  private long turn(Replica replica) {
    boolean leads = replica.leader == self;
    if (replica.fitness == Fitness.UNABLE) {
      return leads ? 1 : 0;
    }
    return replica.isr.stream().filter(id -> id != replica.leader && (leads || id < self)).count();
  }
}
