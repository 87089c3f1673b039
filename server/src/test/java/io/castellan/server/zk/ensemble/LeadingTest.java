package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZooRequestLimits;
import io.castellan.server.lane.Clock;
import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.auth.AuthSchemes;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.peer.TrackedSessions;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PlannerSettings;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.CreateSession;
import io.castellan.zk.protocol.message.Reconfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeadingTest {
  private static final EnsembleTimes TIMES = new EnsembleTimes(200, 10, 5);
  private static final long LEARNER = 7;
  private static final long LATE = 8;
  private static final long CLIENT = 9;
  private static final long FIRST = Zxid.first(1);

  private static final Membership MEMBERS =
      Membership.of(Map.of("server.1", "a:1:2", "server.2", "b:1:2", "server.3", "c:1:2"));

  private CommittedLog committedLog = new CommittedLog(500);

  private Leading leading(long epochLimitMs) {
    return leading(epochLimitMs, new ZnodeTree(new TreeRules(true, false, false)), false);
  }

  private Leading leading(long epochLimitMs, ZnodeTree tree, boolean forceSnapshot) {
    SessionTracker sessions = new SessionTracker(TIMES.tickMs());
    sessions.add(CLIENT, 1000, 0);
    Leading leading =
        new Leading(
            new Standing(3, 0, 0, 0, 0, false),
            new LeadingSettings(TIMES, forceSnapshot, true, false, epochLimitMs, SyncLimits.STOCK),
            new Roster(MEMBERS, MEMBERS, true),
            tree,
            committedLog,
            new TrackedSessions(sessions, Clock.SYSTEM),
            check ->
                new TxnPlanner(
                    new AclRules(true, AuthSchemes.DEFAULT),
                    check,
                    new PlannerSettings(true, true, false, ZooRequestLimits.DEFAULT)),
            0);
    leading.begin(0);
    return leading;
  }

  private static boolean leaves(List<Step> steps) {
    return steps.stream().anyMatch(Step.Leave.class::isInstance);
  }

  /** The timeout is {@code leader.maxTimeToWaitForEpoch}, capped at {@code initLimit}. */
  @ParameterizedTest
  @CsvSource({"500, 500", "-1, 2000", "9000, 2000"})
  void stepsDownWhenQuorumDoesNotAckEpochInTime(long epochLimitMs, long limitMs) {
    Leading leading = leading(epochLimitMs);

    assertEquals(List.of(), leading.onTick(limitMs));
    assertTrue(leaves(leading.onTick(limitMs + 1)));
  }

  /**
   * Otherwise a leader with a large state to send to its only follower could never be established.
   */
  @Test
  void doesNotTimeOutWhileFollowerSyncMakesProgress() {
    Leading leading = leading(-1);
    leading.onMessage(LEARNER, new PeerMessage.Introduction(2, false, 0, 0), 0, 0);
    leading.onMessage(LEARNER, new PeerMessage.EpochPromise(0, 0), 0, 0);
    for (long nowMs = 1500; nowMs < 30_000; nowMs += 1500) {
      leading.onMoved(LEARNER, nowMs);
      assertTrue(!leaves(leading.onTick(nowMs + 1499)));
    }
    assertTrue(leaves(leading.onTick(40_000)));
  }

  private static List<Step> hear(Leading leading, long connection, PeerMessage message) {
    return leading.onMessage(connection, message, 0, 0);
  }

  private static WriteRequest session(long id) {
    return new WriteRequest(
        id, 0, OpCode.CREATE_SESSION, new CreateSession.Request(1000), List.of());
  }

  /**
   * Returns a leader with one synced follower and one uncommitted proposal, which creates session
   * 7.
   */
  private Leading established(ZnodeTree tree, boolean forceSnapshot) {
    Leading leading = leading(-1, tree, forceSnapshot);
    hear(leading, LEARNER, new PeerMessage.Introduction(2, false, 0, 0));
    hear(leading, LEARNER, new PeerMessage.EpochPromise(0, 0));
    hear(leading, LEARNER, new PeerMessage.Ack(FIRST));
    tree.beginEpoch(FIRST);
    leading.onRequest(session(7), 0);
    return leading;
  }

  private static List<Step> commit(Leading leading, long zxid) {
    List<Step> steps = new ArrayList<>(leading.onForced(zxid));
    steps.addAll(hear(leading, LEARNER, new PeerMessage.Ack(zxid)));
    return steps;
  }

  /** Applying a commit may wait for the disk after the other learners have already received it. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void syncIncludesCommitsNotYetAppliedToTree(boolean forceSnapshot) {
    ZnodeTree tree = new ZnodeTree(new TreeRules(true, false, false));
    Leading leading = established(tree, forceSnapshot);
    commit(leading, FIRST + 1);
    assertEquals(FIRST, tree.lastZxid());

    hear(leading, LATE, new PeerMessage.Introduction(1, false, 0, 0));
    List<PeerMessage> told = new ArrayList<>();
    for (Step step : hear(leading, LATE, new PeerMessage.EpochPromise(0, 0))) {
      told.add(((Step.Send) step).message());
    }
    assertEquals(4, told.size());
    assertEquals(FIRST + 1, ((PeerMessage.Proposal) told.get(1)).zxid());
    assertEquals(new PeerMessage.Commit(FIRST + 1), told.get(2));
  }

  /** The tree catches up shortly, so the learner only has to reconnect. */
  @Test
  void dropsLearnerWhenUnappliedCommitsAreNotInCommittedLog() {
    committedLog = new CommittedLog(0);
    Leading leading = established(new ZnodeTree(new TreeRules(true, false, false)), false);
    commit(leading, FIRST + 1);
    hear(leading, LATE, new PeerMessage.Introduction(1, false, 0, 0));
    List<Step> steps = hear(leading, LATE, new PeerMessage.EpochPromise(0, 0));
    assertEquals(1, steps.size());
    assertEquals(LATE, ((Step.Drop) steps.get(0)).connection());
  }

  /** A follower's client may write as soon as the follower has applied its createSession. */
  @Test
  void appliesEarlierCommitsBeforePersistingNewConfig() {
    Leading leading = established(new ZnodeTree(new TreeRules(true, false, false)), false);
    Reconfig.Request without = new Reconfig.Request(null, "1", null, -1);
    leading.onRequest(new WriteRequest(CLIENT, 1, OpCode.RECONFIG, without, List.of()), 0);
    List<Step> steps = commit(leading, FIRST + 2);

    List<Class<?>> kinds = new ArrayList<>();
    steps.forEach(step -> kinds.add(step.getClass()));
    assertEquals(
        List.of(
            Step.Send.class,
            Step.Commit.class,
            Step.Activate.class,
            Step.Send.class,
            Step.Commit.class),
        kinds);
  }

  /**
   * A voter that accepted a later epoch during a partition could never follow in the current one.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void stepsDownForLookingVoterWithHigherAcceptedEpoch(boolean looked) {
    Leading leading = established(new ZnodeTree(new TreeRules(true, false, false)), false);
    leading.compareHistories(id -> 0, (id, sinceMs) -> looked && id == 1);
    assertEquals(looked, leaves(hear(leading, LATE, new PeerMessage.Introduction(1, false, 5, 0))));
  }

  /** The next epoch would overflow and be persisted as a negative number on every server. */
  @Test
  void dropsLearnerWithImplausibleAcceptedEpoch() {
    Leading leading = leading(-1);
    for (long epoch : new long[] {Integer.MAX_VALUE, 1 << 30}) {
      List<Step> steps = hear(leading, LATE, new PeerMessage.Introduction(1, false, epoch, 0));
      assertEquals(
          List.of(
              new Step.Drop(
                  LATE,
                  "the learner's acceptedEpoch "
                      + epoch
                      + " is implausibly high (expected: <= "
                      + (1 << 20)
                      + ")")),
          steps);
    }
    assertEquals(0, leading.epoch());
  }
}
