package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.replica.EpochEnd;
import io.castellan.server.kafka.replica.FollowerSync;
import io.castellan.server.kafka.replica.IsrChange;
import io.castellan.server.kafka.replica.ModelLog;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated broker that replicates partitions and follows the controller's requests. */
final class SimBroker {
  private static final int TICK_MS = 15;
  private static final int ASK_TIMEOUT_MS = 100;
  private static final int RETRY_MS = 20;
  private static final int TRUST_MS = 200;
  private static final int FETCH_TIMEOUT_MS = 40;

  final int id;
  private final SimWorld world;
  private final SimZooKeeper zooKeeper;
  private final Map<Integer, SimBroker> all;
  private final Map<TopicPartition, SimReplica> replicas = new TreeMap<>(SimBroker::compare);
  private final SimWorld.Way toController;
  private long records;
  private int controllerId = -1;
  private int controllerEpoch;

  /** Incremented at every start, so that tasks of an earlier incarnation do not run. */
  private int run;

  private SimZooKeeper.@Nullable Session session;
  long epoch = -1;
  boolean up;

  /**
   * Behaves like Apache Kafka before 3.3: after a rejected ISR change it waits for a new leader
   * epoch, and StopReplica alone does not end its leadership.
   */
  private final boolean old;

  /** Set after a power loss, until a controller has acted on it. */
  private boolean cutShort;

  /** Whether a controller has seen the possible-data-loss flag during this incarnation. */
  private boolean introduced;

  @Nullable SimController controller;

  SimBroker(int id, SimWorld world, SimZooKeeper zooKeeper, Map<Integer, SimBroker> all) {
    this.id = id;
    this.world = world;
    this.zooKeeper = zooKeeper;
    this.all = all;
    this.toController = world.new Way(10);
    this.old = world.chance(40);
  }

  private static int compare(TopicPartition one, TopicPartition other) {
    return one.toString().compareTo(other.toString());
  }

  Map<TopicPartition, SimReplica> replicas() {
    return replicas;
  }

  /** Returns the current incarnation, or -1 while the broker is down. */
  int run() {
    return up ? run : -1;
  }

  void start() {
    if (!up) {
      up = true;
      world.trace("broker " + id + " starts");
      controllerEpoch = 0;
      introduced = false;
      join();
      tick(++run);
    }
  }

  /** Opens a session, registers, and runs for controller. */
  private void join() {
    SimZooKeeper.Session opened = zooKeeper.new Session(this::onEvent);
    session = opened;
    opened.ask(
        () -> zooKeeper.register(id, cutShort && world.mutation != SimMutation.HIDES_LOST_POWER),
        registered -> {
          if (session == opened) {
            epoch = registered;
            stand();
          }
        });
  }

  private void onEvent(Object what) {
    if (what.equals("controller")) {
      endController();
      stand();
    } else if (controller != null) {
      controller.onEvent(what);
    }
  }

  private void stand() {
    SimZooKeeper.Session now = session;
    if (now == null || !up) {
      return;
    }
    long mine = epoch;
    now.ask(
        () -> zooKeeper.elect(id, mine),
        elected -> {
          if (elected > 0 && session == now && up) {
            controller = new SimController(this, elected, zooKeeper, now, world, all);
            controller.start();
          }
        });
  }

  /**
   * Kills the process. ZooKeeper removes its registration after a delay, unless it has registered
   * again by then.
   */
  void crash() {
    if (up) {
      end();
      replicas.values().forEach(replica -> replica.onCrash(world.random));
    }
  }

  /**
   * Returns whether the broker accepts requests, which requires a broker epoch from its
   * registration.
   */
  boolean isListening() {
    return up && epoch >= 0;
  }

  /** Returns whether the broker may have lost records that no controller has accounted for. */
  boolean isCutShort() {
    return cutShort;
  }

  /** Kills the machine, which loses unflushed data. */
  void losePower() {
    if (up) {
      world.trace("broker " + id + " loses power");
      end();
      cutShort = true;
      replicas.values().forEach(replica -> replica.onPowerLoss(world.random));
    }
  }

  private void end() {
    up = false;
    world.trace("broker " + id + " crashes");
    endController();
    long past = epoch;
    SimZooKeeper.Session lost = session;
    session = null;
    epoch = -1;
    if (lost != null) {
      lost.expire();
    }
    world.later(0, 200, () -> zooKeeper.unregister(id, past));
  }

  /** Expires the session of the running broker, which notices only after a delay. */
  void loseSession() {
    SimZooKeeper.Session lost = session;
    if (!up || lost == null) {
      return;
    }
    world.trace("broker " + id + " loses its session");
    lost.expire();
    zooKeeper.unregister(id, epoch);
    world.later(
        1,
        300,
        () -> {
          if (session == lost && up) {
            endController();
            join();
          }
        });
  }

  private void endController() {
    if (controller != null) {
      controller.end();
      controller = null;
    }
  }

  /**
   * Handles a controller request.
   *
   * @return the error code of each partition, or null if the whole request was rejected as stale
   */
  @Nullable Map<TopicPartition, ErrorCode> receive(
      int fromId, int fromEpoch, long forEpoch, Outbox.Word word) {
    if ((fromEpoch < controllerEpoch || forEpoch < epoch)
        && world.mutation != SimMutation.LISTENS_TO_FORMER_CONTROLLERS) {
      return null;
    }
    controllerEpoch = fromEpoch;
    controllerId = fromId;
    if (cutShort && !introduced && forEpoch == epoch) {
      introduced = true;
      world.later(TRUST_MS, TRUST_MS, () -> endDoubts(run));
    }
    if (!(word instanceof Outbox.News)) {
      world.trace("broker " + id + " receives from " + fromId + "@" + fromEpoch + ": " + word);
    }
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    if (word instanceof Outbox.Roles roles) {
      roles.decisions().forEach(one -> errors.put(one.topicPartition(), take(one)));
    } else if (word instanceof Outbox.Stops stops) {
      stops.stops().forEach(one -> errors.put(one.topicPartition(), stop(one)));
    }
    return errors;
  }

  private void endDoubts(int ofRun) {
    SimZooKeeper.Session now = session;
    if (run() == ofRun) {
      cutShort = false;
      long mine = epoch;
      if (now != null) {
        now.ask(
            () -> {
              zooKeeper.trust(id, mine);
              return mine;
            },
            done -> {});
      }
    }
  }

  private ErrorCode take(PartitionDecision decision) {
    SimReplica replica = replicas.get(decision.topicPartition());
    if (replica == null || !replica.topicId.equals(decision.topicId())) {
      // Also replaces the log of an earlier topic with this name that was reassigned while the
      // broker was down.
      replica = new SimReplica(id, decision.topicId());
      replicas.put(decision.topicPartition(), replica);
    }
    if (decision.state().leaderEpoch() <= replica.leaderEpoch) {
      return ErrorCode.STALE_CONTROLLER_EPOCH;
    }
    boolean truncates = world.mutation != SimMutation.DOES_NOT_TRUNCATE;
    replica.take(decision, id, truncates, world.nowMs());
    return ErrorCode.NONE;
  }

  private ErrorCode stop(StopReplica stop) {
    SimReplica replica = replicas.get(stop.topicPartition());
    if (replica != null
        && stop.leaderEpoch() >= 0
        && (stop.leaderEpoch() < replica.leaderEpoch
            || (old && stop.leaderEpoch() == replica.leaderEpoch))) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (replica != null && stop.delete()) {
      replicas.remove(stop.topicPartition());
    } else if (replica != null && !(old && replica.leader == id)) {
      replica.stop();
    }
    return ErrorCode.NONE;
  }

  private void tick(int ofRun) {
    world.later(
        1,
        TICK_MS,
        () -> {
          if (up && run == ofRun) {
            replicas.forEach(this::work);
            tick(ofRun);
          }
        });
  }

  private void work(TopicPartition partition, SimReplica replica) {
    if (world.chance(20)) {
      replica.flush();
    }
    if (replica.leader == id) {
      if (!world.quiet && world.chance(30)) {
        append(partition, replica, SimProducer.withoutNumber(id, ++records));
      }
      ask(partition, replica, replica.replicas.shrinkage(replica.log.logEndOffset(), now()));
      advance(partition, replica);
    } else if (replica.sync != null) {
      follow(partition, replica, replica.sync);
    }
  }

  private long now() {
    return world.nowMs();
  }

  private void append(TopicPartition partition, SimReplica replica, long record) {
    zooKeeper.invariants.onAppend(name(partition, replica), replica.leaderEpoch, id);
    replica.log.append(new ModelLog.Entry(replica.leaderEpoch, record));
  }

  static Object name(TopicPartition partition, SimReplica replica) {
    return replica.topicId + "-" + partition.partition();
  }

  /**
   * Handles an idempotent producer's next record, or a retry of its last one.
   *
   * @return the offset that the high watermark must pass, or -1 if the record was rejected
   */
  long produce(TopicPartition partition, SimReplica replica, long record) {
    if (!up
        || replica.leader != id
        || !replica.equals(replicas.get(partition))
        || replica.replicas.isr().size() < SimReplica.LEAST_IN_SYNC) {
      return -1;
    }
    List<ModelLog.Entry> entries = replica.log.entries();
    int known = entries.size() - 1;
    while (known >= 0 && !SimProducer.isNumbered(entries.get(known).value())) {
      known--;
    }
    long last = known < 0 ? 0 : entries.get(known).value();
    if (record == last && world.mutation != SimMutation.FORGETS_SEQUENCES) {
      return known;
    }
    if (record > last + 1 || record < last) {
      return -1; // A deposed leader lacks the records written since.
    }
    append(partition, replica, record);
    return replica.log.logEndOffset() - 1;
  }

  private void advance(TopicPartition partition, SimReplica replica) {
    long shown = replica.log.highWatermark();
    replica.log.highWatermark(
        replica.replicas.highWatermark(
            shown, replica.log.logEndOffset(), SimReplica.LEAST_IN_SYNC, now()));
    // Any replica of a topic marked for deletion may already be gone.
    boolean doomed = zooKeeper.deleteRequests.contains(partition.topic());
    for (long offset = shown; offset < replica.log.highWatermark() && !doomed; offset++) {
      zooKeeper.invariants.onCommitted(
          name(partition, replica),
          offset,
          replica.log.entries().get((int) offset).value(),
          () -> " on " + id + "@" + replica.leaderEpoch);
    }
  }

  /**
   * Sends an ISR change to the controller and retries until it gets a response or the change is
   * obsolete.
   */
  private void ask(TopicPartition partition, SimReplica replica, @Nullable IsrChange change) {
    if (change == null || !up || !replica.equals(replicas.get(partition))) {
      return;
    }
    SimBroker other = all.get(controllerId);
    SimController there = other == null ? null : other.controller;
    int attempt = ++replica.attempts;
    world.trace(
        "broker "
            + id
            + " requests from controller "
            + controllerId
            + " ISR change "
            + change
            + " with "
            + replica);
    if (there != null && !world.chance(5)) {
      long own = epoch;
      IsrAsk ask =
          new IsrAsk(
              partition,
              id,
              change.isr(),
              change.brokerEpochs(),
              change.leaderEpoch(),
              change.partitionEpoch(),
              false,
              old);
      toController.send(
          () ->
              there.ask(
                  ask, own, verdict -> answered(partition, replica, change, attempt, verdict)));
    }
    if (world.mutation == SimMutation.FORGETS_WHAT_IT_ASKED_FOR) {
      replica.replicas.onRefused(change, now());
    }
    world.later(
        ASK_TIMEOUT_MS,
        ASK_TIMEOUT_MS,
        () -> {
          if (up && attempt == replica.attempts && replica.replicas.isUnderWay(change)) {
            replica.replicas.onLost(now());
            askAgain(partition, replica, change);
          }
        });
  }

  private void askAgain(TopicPartition partition, SimReplica replica, IsrChange change) {
    if (replica.replicas.isUnderWay(change)) {
      ask(partition, replica, change);
    }
  }

  /**
   * Handles the controller's response. Responses to earlier attempts are ignored, because a retry
   * closes the earlier connection.
   */
  private void answered(
      TopicPartition partition,
      SimReplica replica,
      IsrChange change,
      int attempt,
      IsrVerdict verdict) {
    if (world.chance(5)) {
      return; // The response is lost.
    }
    int ofRun = run();
    world.later(
        1,
        10,
        () -> {
          if (run() != ofRun || ofRun < 0 || attempt != replica.attempts) {
            return;
          }
          world.trace("broker " + id + " got " + verdict + " for " + change);
          PartitionStateZnode state = verdict.state();
          if (old && verdict.error() != ErrorCode.NONE) {
            replica.attempts++;
          } else if (verdict.error() == ErrorCode.NONE && state != null && state.leader() == id) {
            replica.replicas.onWritten(state.leaderEpoch(), state.isr(), verdict.partitionEpoch());
          } else if (verdict.error() == ErrorCode.INELIGIBLE_REPLICA
              && !replica.replicas.onRefused(change, now())) {
            // Cancels the timeout. The response is not conclusive, so retry.
            replica.attempts++;
            world.later(RETRY_MS, RETRY_MS, () -> askAgain(partition, replica, change));
          } // Otherwise wait for an update from this or a newer controller.
        });
  }

  private void follow(TopicPartition partition, SimReplica replica, FollowerSync sync) {
    SimBroker leader = all.get(replica.leader);
    if (leader == null || replica.fetchingUntilMs > now()) {
      return;
    }
    FollowerSync.Step step = sync.next();
    if (step instanceof FollowerSync.Fetch fetch) {
      replica.fetchingUntilMs = now() + FETCH_TIMEOUT_MS;
      if (!world.chance(3)) {
        int inEpoch = replica.leaderEpoch;
        long own = epoch;
        world.later(1, 8, () -> leader.serve(partition, replica, sync, fetch, this, inEpoch, own));
      }
      return;
    }
    if (step instanceof FollowerSync.Truncate cut) {
      boolean doomed = zooKeeper.deleteRequests.contains(partition.topic());
      SimInvariants.check(
          cut.committed() == 0 || doomed || zooKeeper.invariants.recordsLost,
          partition + ": " + id + " truncates committed records");
      replica.log.truncate(cut.offset());
    }
    sync.onDone();
  }

  private void serve(
      TopicPartition partition,
      SimReplica to,
      FollowerSync sync,
      FollowerSync.Fetch fetch,
      SimBroker follower,
      int inEpoch,
      long followerEpoch) {
    SimReplica led = replicas.get(partition);
    if (!up
        || led == null
        || led.leader != id
        || led.leaderEpoch != inEpoch
        || !led.topicId.equals(to.topicId)) {
      return;
    }
    long end = led.log.logEndOffset();
    if (fetch.lastEpoch() != EpochEnd.UNDEFINED_EPOCH) {
      EpochEnd there = led.log.endOf(fetch.lastEpoch());
      if (there.endOffset() == EpochEnd.UNDEFINED_OFFSET
          || there.epoch() < fetch.lastEpoch()
          || there.endOffset() < fetch.offset()) {
        follower.fetched(to, sync, () -> sync.onDiverging(there));
        return;
      }
    }
    if (fetch.offset() > end) {
      follower.fetched(to, sync, () -> sync.onOutOfRange(0, end));
      return;
    }
    led.replicas.onFetch(follower.id, fetch.offset(), 0, followerEpoch, end, now());
    ask(partition, led, led.replicas.expansion(follower.id, led.log.highWatermark()));
    List<ModelLog.Entry> more =
        List.copyOf(led.log.entries().subList((int) fetch.offset(), (int) end));
    long highWatermark = led.log.highWatermark();
    follower.fetched(
        to,
        sync,
        () -> {
          if (to.log.logEndOffset() == fetch.offset()) {
            more.forEach(to.log::append);
            to.log.highWatermark(Math.max(to.log.highWatermark(), highWatermark));
          }
        });
  }

  private void fetched(SimReplica replica, FollowerSync sync, Runnable answer) {
    world.later(
        1,
        8,
        () -> {
          if (sync.equals(replica.sync)) {
            replica.fetchingUntilMs = 0;
            answer.run();
          }
        });
  }
}
