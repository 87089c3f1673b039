package io.castellan.server.kafka.replication.core;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A seeded simulation of one partition with three replicas. Messages are delayed, reordered and
 * dropped, and brokers crash and restart with their logs. A leader may keep acting as leader after
 * it has been replaced. The controller elects only from the ISR.
 */
class PartitionReplicationSimulationTest {
  private static final int SEEDS = Seeds.count(1_000);
  private static final int STEPS = 1_500;
  private static final long MAX_LAG_MS = 300;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void losesNoAcknowledgedRecordWithCleanElections(boolean truncatesOnFetch) {
    Coverage coverage = new Coverage();
    for (long seed = 0; seed < SEEDS; seed++) {
      new SimulatedCluster(seed, truncatesOnFetch, coverage).run();
    }
    assertTrue(
        coverage.acknowledged > SEEDS * 10L
            && coverage.truncated > SEEDS
            && coverage.shrunk > SEEDS
            && coverage.expanded > SEEDS
            && coverage.elections > SEEDS,
        coverage::toString);
  }

  @Test
  void replicasConvergeAfterFaultsStop() {
    for (long seed = 0; seed < SEEDS; seed++) {
      SimulatedCluster cluster = new SimulatedCluster(seed, true, new Coverage());
      cluster.run();
      cluster.healAndVerifyConvergence();
    }
  }

  private static final class Coverage {
    private long acknowledged;
    private long truncated;
    private long shrunk;
    private long expanded;
    private long elections;

    @Override
    public String toString() {
      return "acknowledged="
          + acknowledged
          + " truncated="
          + truncated
          + " shrunk="
          + shrunk
          + " expanded="
          + expanded
          + " elections="
          + elections;
    }
  }

  private static final class SimulatedCluster {
    private final long seed;
    private final Random random;
    private final boolean truncatesOnFetch;
    private final Coverage coverage;
    private final List<SimulatedIsrReplica> brokers = new ArrayList<>();
    private final SimulatedIsrController controller = new SimulatedIsrController(List.of(0, 1, 2));
    private final TreeMap<Long, Runnable> events = new TreeMap<>();
    private final List<Long> acknowledged = new ArrayList<>();
    private boolean lossy = true;
    private long nowMs = 1_000_000;
    private long nextValue;

    SimulatedCluster(long seed, boolean truncatesOnFetch, Coverage coverage) {
      this.seed = seed;
      this.random = new Random(seed);
      this.truncatesOnFetch = truncatesOnFetch;
      this.coverage = coverage;
      for (int id = 0; id < 3; id++) {
        brokers.add(new SimulatedIsrReplica(id, MAX_LAG_MS));
      }
      sendLeaderAndIsr();
    }

    void run() {
      for (int step = 0; step < STEPS; step++) {
        injectFault();
        tick();
      }
    }

    void healAndVerifyConvergence() {
      lossy = false;
      for (SimulatedIsrReplica broker : brokers) {
        if (!broker.alive) {
          broker.alive = true;
          controller.onBrokerUp(live());
        }
      }
      for (int i = 0; i < 600; i++) {
        if (controller.state().leader() < 0) {
          controller.onBrokerUp(live());
        }
        sendLeaderAndIsr();
        tick();
      }
      SimulatedIsrReplica leader = brokers.get(controller.state().leader());
      for (SimulatedIsrReplica broker : brokers) {
        assertTrue(
            broker.log.entries().equals(leader.log.entries()) && broker.log.highWatermark() > 0,
            () ->
                "seed "
                    + seed
                    + ": "
                    + broker.id
                    + " did not catch up with the leader, "
                    + controller.state());
      }
      assertTrue(
          controller.state().isr().size() == 3,
          () -> "seed " + seed + ": not all replicas rejoined the ISR");
    }

    private void tick() {
      for (SimulatedIsrReplica broker : brokers) {
        runBroker(broker);
      }
      nowMs += 1 + random.nextInt(10);
      while (!events.isEmpty() && events.firstKey() <= nowMs * 1_000) {
        events.pollFirstEntry().getValue().run();
        assertIsrHasAcknowledgedRecords();
      }
      assertIsrHasAcknowledgedRecords();
    }

    private void injectFault() {
      int roll = random.nextInt(1_000);
      SimulatedIsrReplica broker = brokers.get(random.nextInt(3));
      if (roll < 6 && broker.alive) {
        broker.crash();
        schedule(5 + random.nextInt(60), () -> expireSession(broker));
      } else if (roll < 14 && !broker.alive) {
        broker.alive = true;
        controller.onBrokerUp(live());
        sendLeaderAndIsr();
      } else if (roll < 18) {
        // The broker's ZooKeeper session expires although the broker is still running.
        expireSession(broker);
      } else if (roll < 22 && controller.state().isr().contains(broker.id) && broker.alive) {
        coverage.elections++;
        controller.elect(broker.id);
        sendLeaderAndIsr();
      } else if (roll < 40) {
        sendLeaderAndIsr();
      }
    }

    private void expireSession(SimulatedIsrReplica broker) {
      List<Integer> live = live();
      live.remove(/* element */ (Integer) broker.id);
      coverage.elections++;
      controller.onBrokerDown(broker.id, live);
      sendLeaderAndIsr();
    }

    private void sendLeaderAndIsr() {
      SimulatedIsrController.State state = controller.state();
      for (SimulatedIsrReplica broker : brokers) {
        // A broker ignores a LeaderAndIsr request that was sent before its restart, because the
        // request carries the old broker epoch (KIP-380).
        int incarnation = broker.incarnation;
        send(
            broker,
            () -> {
              if (broker.incarnation == incarnation) {
                broker.onLeaderAndIsr(state, truncatesOnFetch, nowMs);
              }
            });
      }
    }

    private void runBroker(SimulatedIsrReplica broker) {
      if (broker.isLeader()) {
        if (lossy && random.nextInt(3) == 0) {
          broker.log.append(new InMemoryReplicaLog.Entry(broker.leaderEpoch, nextValue++));
        }
        submitIsrChange(broker, broker.tracker.maybeShrinkIsr(broker.log.logEndOffset(), nowMs));
        if (random.nextInt(20) == 0) {
          broker.tracker.onOutcomeUnknown(nowMs);
          submitIsrChange(broker, broker.tracker.pendingChange());
        }
        advanceHighWatermark(broker);
      } else if (broker.alive && broker.stateMachine != null && !broker.fetching) {
        follow(broker, broker.stateMachine);
      }
    }

    private void follow(SimulatedIsrReplica follower, FollowerFetchStateMachine stateMachine) {
      FollowerFetchStateMachine.Step step = stateMachine.next();
      if (step instanceof FollowerFetchStateMachine.Truncate truncation) {
        coverage.truncated++;
        assertTrue(
            truncation.committedRecords() == 0,
            () -> "seed " + seed + ": the follower truncated committed records");
        follower.log.truncate(truncation.offset());
        stateMachine.onTruncated();
        return;
      }
      SimulatedIsrReplica leader = brokers.get(follower.leader < 0 ? follower.id : follower.leader);
      int epoch = follower.leaderEpoch;
      int incarnation = follower.incarnation;
      follower.fetching = true;
      schedule(
          200,
          () ->
              follower.fetching &=
                  follower.incarnation != incarnation || follower.stateMachine != stateMachine);
      send(
          leader,
          () -> {
            if (!leader.isLeader() || leader.leaderEpoch != epoch) {
              return;
            }
            if (step instanceof FollowerFetchStateMachine.FetchEpochEndOffset lookup) {
              LeaderEpochEndOffset response = leader.log.endOffsetForEpoch(lookup.epoch());
              reply(follower, incarnation, stateMachine, () -> stateMachine.onEpochEnd(response));
            } else if (step instanceof FollowerFetchStateMachine.Fetch fetch) {
              serve(leader, follower, incarnation, stateMachine, fetch);
            }
          });
    }

    private void serve(
        SimulatedIsrReplica leader,
        SimulatedIsrReplica follower,
        int incarnation,
        FollowerFetchStateMachine stateMachine,
        FollowerFetchStateMachine.Fetch fetch) {
      if (fetch.lastEpoch() != LeaderEpochEndOffset.UNDEFINED_EPOCH) {
        LeaderEpochEndOffset end = leader.log.endOffsetForEpoch(fetch.lastEpoch());
        if (end.endOffset() == LeaderEpochEndOffset.UNDEFINED_OFFSET
            || end.epoch() < fetch.lastEpoch()
            || end.endOffset() < fetch.offset()) {
          reply(
              follower,
              incarnation,
              stateMachine,
              () ->
                  assertTrue(
                      stateMachine.onDiverging(end),
                      "a diverging epoch must lead to a truncation"));
          return;
        }
      }
      long end = leader.log.logEndOffset();
      if (fetch.offset() > end) {
        reply(follower, incarnation, stateMachine, () -> stateMachine.onOutOfRange(0, end));
        return;
      }
      leader.tracker.onFetch(follower.id, fetch.offset(), 0, -1, end, nowMs);
      submitIsrChange(
          leader, leader.tracker.maybeExpandIsr(follower.id, leader.log.highWatermark()));
      advanceHighWatermark(leader);
      long highWatermark = leader.log.highWatermark();
      int from = (int) fetch.offset();
      List<InMemoryReplicaLog.Entry> records =
          List.copyOf(leader.log.entries().subList(from, (int) Math.min(end, from + 4L)));
      reply(
          follower,
          incarnation,
          stateMachine,
          () -> {
            if (follower.log.logEndOffset() == from) {
              records.forEach(follower.log::append);
              follower.log.highWatermark(highWatermark);
            }
          });
    }

    private void reply(
        SimulatedIsrReplica follower,
        int incarnation,
        FollowerFetchStateMachine stateMachine,
        Runnable response) {
      send(
          follower,
          () -> {
            if (follower.incarnation == incarnation
                && follower.stateMachine == stateMachine
                && follower.fetching) {
              follower.fetching = false;
              response.run();
            }
          });
    }

    private void submitIsrChange(SimulatedIsrReplica leader, @Nullable IsrChange change) {
      if (change == null) {
        return;
      }
      int incarnation = leader.incarnation;
      if (change.isr().size() < leader.tracker.isr().size()) {
        coverage.shrunk++;
      } else {
        coverage.expanded++;
      }
      transmit(() -> {
        boolean written = controller.alterIsr(change, live());
        SimulatedIsrController.State state = controller.state();
        boolean fenced = state.leaderEpoch() != change.leaderEpoch();
        send(
            leader,
            () -> {
              if (leader.incarnation != incarnation) {
                return;
              }
              if (written) {
                leader.tracker.onCommitted(state.leaderEpoch(), state.isr(), state.version());
              } else if (!fenced) {
                leader.tracker.onRejected(change, nowMs);
              }
            });
      });
    }

    private void advanceHighWatermark(SimulatedIsrReplica leader) {
      long before = leader.log.highWatermark();
      long next = leader.tracker.highWatermark(before, leader.log.logEndOffset(), 1, nowMs);
      leader.log.highWatermark(next);
      for (long i = before; i < next; i++) {
        if (i == acknowledged.size()) {
          coverage.acknowledged++;
          acknowledged.add(leader.log.entries().get((int) i).value());
        }
      }
    }

    private void send(SimulatedIsrReplica to, Runnable message) {
      transmit(() -> {
        if (to.alive) {
          message.run();
        }
      });
    }

    private void transmit(Runnable message) {
      if (lossy && random.nextInt(20) == 0) {
        return;
      }
      schedule(lossy ? random.nextInt(40) : 1, message);
    }

    private void schedule(int ms, Runnable event) {
      long at = (nowMs + ms) * 1_000;
      while (events.containsKey(at)) {
        at++;
      }
      events.put(at, event);
    }

    private List<Integer> live() {
      List<Integer> live = new ArrayList<>();
      brokers.stream().filter(broker -> broker.alive).forEach(broker -> live.add(broker.id));
      return live;
    }

    /**
     * Asserts that every ISR member has all acknowledged records. To save time, offsets that passed
     * this check earlier are skipped unless the log has been truncated since.
     */
    private void assertIsrHasAcknowledgedRecords() {
      for (int member : controller.state().isr()) {
        SimulatedIsrReplica replica = brokers.get(member);
        List<InMemoryReplicaLog.Entry> entries = replica.log.entries();
        for (int i = replica.log.firstUnverifiedOffset(); i < acknowledged.size(); i++) {
          boolean present = i < entries.size() && entries.get(i).value() == acknowledged.get(i);
          int offset = i;
          assertTrue(
              present,
              () ->
                  "seed "
                      + seed
                      + ": replica "
                      + member
                      + " is in the ISR but lacks acknowledged offset "
                      + offset);
        }
        replica.log.markVerifiedUpTo(acknowledged.size());
      }
    }
  }
}
