package io.castellan.server.kafka.controller.core;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import io.castellan.server.kafka.replication.core.InMemoryReplicaLog;
import io.castellan.server.kafka.replication.core.IsrChange;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated broker that replicates partitions and follows the controller's requests. */
final class SimulatedBroker {
  private static final int TICK_MS = 15;
  private static final int ISR_CHANGE_TIMEOUT_MS = 100;
  private static final int RETRY_MS = 20;
  private static final int DATA_LOSS_FLAG_CLEAR_MS = 200;
  private static final int FETCH_TIMEOUT_MS = 40;

  final int id;
  private final SimulationEventScheduler scheduler;
  private final SimulatedZkMetadataStore zooKeeper;
  private final Map<Integer, SimulatedBroker> brokers;
  private final Map<TopicPartition, SimulatedPartitionReplica> replicas =
      new TreeMap<>(SimulatedBroker::compare);
  private final SimulationEventScheduler.FifoChannel toController;
  private long records;
  private int controllerId = -1;
  private int controllerEpoch;

  /** Incremented at every start, so that tasks of an earlier incarnation do not run. */
  private int incarnation;

  private SimulatedZkMetadataStore.@Nullable Session session;
  long epoch = -1;
  boolean up;

  /**
   * Whether this broker behaves like Apache Kafka before 3.3. Such a broker waits for a new leader
   * epoch after its ISR change is rejected, and remains leader after a StopReplica request.
   */
  private final boolean legacy;

  /**
   * Whether this broker may have lost records in a power failure. Cleared once a controller has
   * acted on the loss.
   */
  private boolean possibleDataLoss;

  /**
   * Whether a controller has seen this broker's possible-data-loss flag since the broker last
   * started.
   */
  private boolean dataLossReported;

  @Nullable SimulatedController controller;

  /**
   * Whether this broker has handed the controller's role over, and so lets the others run first.
   */
  private boolean defers;

  SimulatedBroker(
      int id,
      SimulationEventScheduler scheduler,
      SimulatedZkMetadataStore zooKeeper,
      Map<Integer, SimulatedBroker> brokers) {
    this.id = id;
    this.scheduler = scheduler;
    this.zooKeeper = zooKeeper;
    this.brokers = brokers;
    this.toController = scheduler.new FifoChannel(10);
    this.legacy = scheduler.chance(40);
  }

  private static int compare(TopicPartition first, TopicPartition second) {
    return first.toString().compareTo(second.toString());
  }

  Map<TopicPartition, SimulatedPartitionReplica> replicas() {
    return replicas;
  }

  /**
   * Returns a number that identifies the broker's current run and increases at every start, or -1
   * while the broker is down.
   */
  int incarnation() {
    return up ? incarnation : -1;
  }

  void start() {
    if (!up) {
      up = true;
      scheduler.trace("broker " + id + " starts");
      controllerEpoch = 0;
      dataLossReported = false;
      registerInNewSession();
      tick(++incarnation);
    }
  }

  /** Opens a ZooKeeper session, registers the broker, and enters the controller election. */
  private void registerInNewSession() {
    SimulatedZkMetadataStore.Session opened = zooKeeper.new Session(this::onEvent);
    session = opened;
    opened.call(
        () ->
            zooKeeper.register(
                id,
                possibleDataLoss
                    && scheduler.injectedBug != KafkaSimulationInjectedBug.HIDES_UNCLEAN_SHUTDOWN),
        brokerEpoch -> {
          if (session == opened) {
            epoch = brokerEpoch;
            runForController();
          }
        });
  }

  private void onEvent(Object event) {
    if (event.equals("controller")) {
      stopController();
      if (defers) {
        scheduler.schedule(200, 200, this::runForController);
      } else {
        runForController();
      }
    } else if (controller != null) {
      controller.onEvent(event);
    }
  }

  private void runForController() {
    SimulatedZkMetadataStore.Session currentSession = session;
    if (currentSession == null || !up) {
      return;
    }
    long brokerEpoch = epoch;
    currentSession.call(
        () -> zooKeeper.elect(id, brokerEpoch),
        wonEpoch -> {
          if (wonEpoch > 0 && session == currentSession && up) {
            controller =
                new SimulatedController(
                    this, wonEpoch, zooKeeper, currentSession, scheduler, brokers);
            controller.start();
          }
        });
  }

  /** Deletes the controller znode if the given broker holds it. */
  void evictController(int holder) {
    if (session != null) {
      session.call(
          () -> {
            if (zooKeeper.controller == holder) {
              zooKeeper.deleteControllerZnode();
            }
            return holder;
          },
          done -> {});
    }
  }

  void handOver() {
    defers = true;
    evictController(id);
  }

  /** Cuts the broker off from ZooKeeper until {@link #loseSession}. */
  void cutOffFromZooKeeper() {
    requireNonNull(session).expire();
    long lostEpoch = epoch;
    int timeoutMs = SimulationEventScheduler.LONG_SESSION_MS;
    scheduler.schedule(timeoutMs, timeoutMs, () -> zooKeeper.unregister(id, lostEpoch));
  }

  /** Kills the broker process, whose registration stays for a long session. */
  void crashWithLongSession() {
    cutOffFromZooKeeper();
    epoch = -1;
    crash();
  }

  /**
   * Kills the broker process. ZooKeeper removes the broker's registration after a delay, unless the
   * broker has registered again by then.
   */
  void crash() {
    if (up) {
      stopProcess();
      replicas.values().forEach(replica -> replica.onCrash(scheduler.random));
    }
  }

  /**
   * Returns whether the broker accepts requests, which requires a broker epoch from its
   * registration.
   */
  boolean isListening() {
    return up && epoch >= 0;
  }

  /**
   * Returns whether the broker may have lost records in a power failure, and no controller has
   * acted on that loss yet.
   */
  boolean hasPossibleDataLoss() {
    return possibleDataLoss;
  }

  /** Simulates a power loss of the broker's machine, which loses unflushed data. */
  void losePower() {
    if (up) {
      scheduler.trace("broker " + id + " loses power");
      stopProcess();
      possibleDataLoss = true;
      replicas.values().forEach(replica -> replica.onPowerLoss(scheduler.random));
    }
  }

  private void stopProcess() {
    up = false;
    scheduler.trace("broker " + id + " crashes");
    stopController();
    long previousEpoch = epoch;
    SimulatedZkMetadataStore.Session lost = session;
    session = null;
    epoch = -1;
    if (lost != null) {
      lost.expire();
    }
    scheduler.schedule(0, 200, () -> zooKeeper.unregister(id, previousEpoch));
  }

  /** Expires the session of the running broker, which notices only after a delay. */
  void loseSession() {
    SimulatedZkMetadataStore.Session lost = session;
    if (!up || lost == null) {
      return;
    }
    scheduler.trace("broker " + id + " loses its session");
    lost.expire();
    zooKeeper.unregister(id, epoch);
    scheduler.schedule(
        1,
        300,
        () -> {
          if (session == lost && up) {
            stopController();
            registerInNewSession();
          }
        });
  }

  private void stopController() {
    if (controller != null) {
      controller.stop();
      controller = null;
    }
  }

  /**
   * Handles a controller request.
   *
   * @return the error code of each partition, or null if the whole request was rejected as stale
   */
  @Nullable Map<TopicPartition, ErrorCode> receive(
      int senderId,
      int senderEpoch,
      long brokerEpoch,
      ControllerToBrokerQueue.QueuedRequest request) {
    if ((senderEpoch < controllerEpoch || brokerEpoch < epoch)
        && scheduler.injectedBug != KafkaSimulationInjectedBug.ACCEPTS_STALE_CONTROLLER) {
      return null;
    }
    controllerEpoch = senderEpoch;
    controllerId = senderId;
    if (possibleDataLoss && !dataLossReported && brokerEpoch == epoch) {
      dataLossReported = true;
      int expectedIncarnation = incarnation;
      scheduler.schedule(
          DATA_LOSS_FLAG_CLEAR_MS,
          DATA_LOSS_FLAG_CLEAR_MS,
          () -> clearDataLossFlag(expectedIncarnation));
    }
    if (!(request instanceof ControllerToBrokerQueue.UpdateMetadataBatch)) {
      scheduler.trace(
          "broker " + id + " receives from " + senderId + "@" + senderEpoch + ": " + request);
    }
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    if (request instanceof ControllerToBrokerQueue.LeaderAndIsrBatch leaderAndIsr) {
      leaderAndIsr
          .updates()
          .forEach(entry -> errors.put(entry.topicPartition(), applyLeaderAndIsr(entry)));
    } else if (request instanceof ControllerToBrokerQueue.StopReplicaBatch stops) {
      stops.stops().forEach(entry -> errors.put(entry.topicPartition(), stop(entry)));
    }
    return errors;
  }

  private void clearDataLossFlag(int expectedIncarnation) {
    SimulatedZkMetadataStore.Session currentSession = session;
    if (incarnation() == expectedIncarnation) {
      possibleDataLoss = false;
      long brokerEpoch = epoch;
      if (currentSession != null) {
        currentSession.call(
            () -> {
              zooKeeper.clearDataLossFlag(id, brokerEpoch);
              return brokerEpoch;
            },
            done -> {});
      }
    }
  }

  private ErrorCode applyLeaderAndIsr(LeaderAndIsrUpdate update) {
    SimulatedPartitionReplica replica = replicas.get(update.topicPartition());
    if (replica == null || !replica.topicId.equals(update.topicId())) {
      // If this broker still has the log of an earlier topic with the same name, the new replica
      // replaces it. Such a log remains when a replica was reassigned while the broker was down.
      replica = new SimulatedPartitionReplica(id, update.topicId());
      replicas.put(update.topicPartition(), replica);
    }
    if (update.state().leaderEpoch() <= replica.leaderEpoch) {
      return ErrorCode.STALE_CONTROLLER_EPOCH;
    }
    boolean truncates = scheduler.injectedBug != KafkaSimulationInjectedBug.DOES_NOT_TRUNCATE;
    replica.applyLeaderAndIsr(update, id, truncates, scheduler.nowMs());
    return ErrorCode.NONE;
  }

  private ErrorCode stop(StopReplica stop) {
    SimulatedPartitionReplica replica = replicas.get(stop.topicPartition());
    if (replica != null
        && stop.leaderEpoch() >= 0
        && (stop.leaderEpoch() < replica.leaderEpoch
            || (legacy && stop.leaderEpoch() == replica.leaderEpoch))) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (replica != null && stop.delete()) {
      replicas.remove(stop.topicPartition());
    } else if (replica != null && !(legacy && replica.leader == id)) {
      replica.stop();
    }
    return ErrorCode.NONE;
  }

  private void tick(int expectedIncarnation) {
    scheduler.schedule(
        1,
        TICK_MS,
        () -> {
          if (up && incarnation == expectedIncarnation) {
            replicas.forEach(this::tickReplica);
            tick(expectedIncarnation);
          }
        });
  }

  private void tickReplica(TopicPartition partition, SimulatedPartitionReplica replica) {
    if (scheduler.chance(20)) {
      replica.flush();
    }
    if (replica.leader == id) {
      if (!scheduler.producersStopped && scheduler.chance(30)) {
        append(partition, replica, SimulatedIdempotentProducer.unsequencedRecord(id, ++records));
      }
      requestIsrChange(
          partition, replica, replica.isrTracker.maybeShrinkIsr(replica.log.logEndOffset(), now()));
      advanceHighWatermark(partition, replica);
    } else if (replica.fetchState != null) {
      follow(partition, replica, replica.fetchState);
    }
  }

  private long now() {
    return scheduler.nowMs();
  }

  private void append(TopicPartition partition, SimulatedPartitionReplica replica, long record) {
    zooKeeper.invariants.onAppend(partitionKey(partition, replica), replica.leaderEpoch, id);
    replica.log.append(new InMemoryReplicaLog.Entry(replica.leaderEpoch, record));
  }

  static Object partitionKey(TopicPartition partition, SimulatedPartitionReplica replica) {
    return replica.topicId + "-" + partition.partition();
  }

  /**
   * Handles an idempotent producer's next record, or a retry of its last one.
   *
   * @return the record's offset, or -1 if the record was rejected
   */
  long produce(TopicPartition partition, SimulatedPartitionReplica replica, long record) {
    if (!up
        || replica.leader != id
        || !replica.equals(replicas.get(partition))
        || replica.isrTracker.isr().size() < SimulatedPartitionReplica.MIN_ISR) {
      return -1;
    }
    List<InMemoryReplicaLog.Entry> entries = replica.log.entries();
    int lastSequencedIndex = entries.size() - 1;
    while (lastSequencedIndex >= 0
        && !SimulatedIdempotentProducer.isSequenced(entries.get(lastSequencedIndex).value())) {
      lastSequencedIndex--;
    }
    long last = lastSequencedIndex < 0 ? 0 : entries.get(lastSequencedIndex).value();
    if (record == last && scheduler.injectedBug != KafkaSimulationInjectedBug.IGNORES_SEQUENCES) {
      return lastSequencedIndex;
    }
    if (record > last + 1 || record < last) {
      // Reject the record, because its sequence number is out of order. This can happen if this
      // broker is a former leader that lacks the producer's recent records.
      return -1;
    }
    append(partition, replica, record);
    return replica.log.logEndOffset() - 1;
  }

  private void advanceHighWatermark(TopicPartition partition, SimulatedPartitionReplica replica) {
    long previousHighWatermark = replica.log.highWatermark();
    replica.log.highWatermark(
        replica.isrTracker.highWatermark(
            previousHighWatermark,
            replica.log.logEndOffset(),
            SimulatedPartitionReplica.MIN_ISR,
            now()));
    // Skip the check of committed records for a topic that is marked for deletion, because any of
    // its replicas may already be deleted.
    boolean markedForDeletion = zooKeeper.deleteRequests.contains(partition.topic());
    for (long offset = previousHighWatermark;
        offset < replica.log.highWatermark() && !markedForDeletion;
        offset++) {
      zooKeeper.invariants.onCommitted(
          partitionKey(partition, replica),
          offset,
          replica.log.entries().get((int) offset).value(),
          () -> " on " + id + "@" + replica.leaderEpoch);
    }
  }

  /**
   * Sends an ISR change to the controller and retries until it gets a response or the change is
   * obsolete.
   */
  private void requestIsrChange(
      TopicPartition partition, SimulatedPartitionReplica replica, @Nullable IsrChange change) {
    if (change == null || !up || !replica.equals(replicas.get(partition))) {
      return;
    }
    SimulatedBroker controllerBroker = brokers.get(controllerId);
    SimulatedController activeController =
        controllerBroker == null ? null : controllerBroker.controller;
    int attempt = ++replica.isrChangeAttempts;
    scheduler.trace(
        "broker "
            + id
            + " requests from controller "
            + controllerId
            + " ISR change "
            + change
            + " with "
            + replica);
    if (activeController != null
        && scheduler.links.allows(id, controllerId)
        && !scheduler.chance(5)) {
      long brokerEpoch = epoch;
      IsrChangeRequest request =
          new IsrChangeRequest(
              partition,
              id,
              change.isr(),
              change.brokerEpochs(),
              change.leaderEpoch(),
              change.partitionEpoch(),
              false,
              legacy);
      toController.send(() ->
          activeController.alterPartition(
              request,
              brokerEpoch,
              result -> onIsrChangeResponse(partition, replica, change, attempt, result)));
    }
    if (scheduler.injectedBug == KafkaSimulationInjectedBug.IGNORES_PENDING_ISR) {
      replica.isrTracker.onRejected(change, now());
    }
    scheduler.schedule(
        ISR_CHANGE_TIMEOUT_MS,
        ISR_CHANGE_TIMEOUT_MS,
        () -> {
          if (up && attempt == replica.isrChangeAttempts && replica.isrTracker.isPending(change)) {
            replica.isrTracker.onOutcomeUnknown(now());
            retryIsrChange(partition, replica, change);
          }
        });
  }

  private void retryIsrChange(
      TopicPartition partition, SimulatedPartitionReplica replica, IsrChange change) {
    if (replica.isrTracker.isPending(change)) {
      requestIsrChange(partition, replica, change);
    }
  }

  /**
   * Handles the controller's response to an ISR change request. If the request has since been
   * retried, the response is ignored, because a real retry would have closed the old connection.
   */
  private void onIsrChangeResponse(
      TopicPartition partition,
      SimulatedPartitionReplica replica,
      IsrChange change,
      int attempt,
      IsrChangeResult result) {
    if (scheduler.chance(5)) {
      return; // Simulate the loss of the controller's response.
    }
    int expectedIncarnation = incarnation();
    scheduler.schedule(
        1,
        10,
        () -> {
          if (incarnation() != expectedIncarnation
              || expectedIncarnation < 0
              || attempt != replica.isrChangeAttempts) {
            return;
          }
          scheduler.trace("broker " + id + " got " + result + " for " + change);
          PartitionState state = result.state();
          if (legacy && result.error() != ErrorCode.NONE) {
            replica.isrChangeAttempts++;
          } else if (result.error() == ErrorCode.NONE && state != null && state.leader() == id) {
            replica.isrTracker.onCommitted(
                state.leaderEpoch(), state.isr(), result.partitionEpoch());
          } else if (result.error() == ErrorCode.INELIGIBLE_REPLICA
              && !replica.isrTracker.onRejected(change, now())) {
            // An earlier attempt at this ISR change may have been applied despite this rejection,
            // so retry the request. Incrementing the attempt counter cancels the timeout of the
            // current attempt.
            replica.isrChangeAttempts++;
            scheduler.schedule(
                RETRY_MS, RETRY_MS, () -> retryIsrChange(partition, replica, change));
            // For any other response, the leader does not retry. It waits for the next LeaderAndIsr
            // request from a controller.
          }
        });
  }

  private void follow(
      TopicPartition partition,
      SimulatedPartitionReplica replica,
      FollowerFetchStateMachine fetchState) {
    SimulatedBroker leader = brokers.get(replica.leader);
    if (leader == null || replica.fetchDeadlineMs > now()) {
      return;
    }
    FollowerFetchStateMachine.Step step = fetchState.next();
    if (step instanceof FollowerFetchStateMachine.Fetch fetch) {
      replica.fetchDeadlineMs = now() + FETCH_TIMEOUT_MS;
      if (scheduler.links.allows(id, leader.id) && !scheduler.chance(3)) {
        int leaderEpoch = replica.leaderEpoch;
        long brokerEpoch = epoch;
        scheduler.schedule(
            1,
            8,
            () ->
                leader.serveFetch(
                    partition, replica, fetchState, fetch, this, leaderEpoch, brokerEpoch));
      }
      return;
    }
    if (step instanceof FollowerFetchStateMachine.Truncate truncate) {
      boolean markedForDeletion = zooKeeper.deleteRequests.contains(partition.topic());
      KafkaClusterSimulationInvariants.check(
          truncate.committedRecords() == 0 || markedForDeletion || zooKeeper.invariants.recordsLost,
          partition + ": " + id + " truncates committed records");
      replica.log.truncate(truncate.offset());
    }
    fetchState.onTruncated();
  }

  private void serveFetch(
      TopicPartition partition,
      SimulatedPartitionReplica followerReplica,
      FollowerFetchStateMachine fetchState,
      FollowerFetchStateMachine.Fetch fetch,
      SimulatedBroker follower,
      int leaderEpoch,
      long followerEpoch) {
    SimulatedPartitionReplica leaderReplica = replicas.get(partition);
    if (!up
        || leaderReplica == null
        || leaderReplica.leader != id
        || leaderReplica.leaderEpoch != leaderEpoch
        || !leaderReplica.topicId.equals(followerReplica.topicId)) {
      return;
    }
    long logEndOffset = leaderReplica.log.logEndOffset();
    if (fetch.lastEpoch() != LeaderEpochEndOffset.UNDEFINED_EPOCH) {
      LeaderEpochEndOffset epochEndOffset = leaderReplica.log.endOffsetForEpoch(fetch.lastEpoch());
      if (epochEndOffset.endOffset() == LeaderEpochEndOffset.UNDEFINED_OFFSET
          || epochEndOffset.epoch() < fetch.lastEpoch()
          || epochEndOffset.endOffset() < fetch.offset()) {
        follower.deliverFetchResponse(
            followerReplica, fetchState, () -> fetchState.onDiverging(epochEndOffset));
        return;
      }
    }
    if (fetch.offset() > logEndOffset) {
      follower.deliverFetchResponse(
          followerReplica, fetchState, () -> fetchState.onOutOfRange(0, logEndOffset));
      return;
    }
    leaderReplica.isrTracker.onFetch(
        follower.id, fetch.offset(), 0, followerEpoch, logEndOffset, now());
    requestIsrChange(
        partition,
        leaderReplica,
        leaderReplica.isrTracker.maybeExpandIsr(follower.id, leaderReplica.log.highWatermark()));
    List<InMemoryReplicaLog.Entry> newEntries =
        List.copyOf(leaderReplica.log.entries().subList((int) fetch.offset(), (int) logEndOffset));
    long highWatermark = leaderReplica.log.highWatermark();
    follower.deliverFetchResponse(
        followerReplica,
        fetchState,
        () -> {
          if (followerReplica.log.logEndOffset() == fetch.offset()) {
            newEntries.forEach(followerReplica.log::append);
            followerReplica.log.highWatermark(
                Math.max(followerReplica.log.highWatermark(), highWatermark));
          }
        });
  }

  private void deliverFetchResponse(
      SimulatedPartitionReplica replica, FollowerFetchStateMachine fetchState, Runnable response) {
    scheduler.schedule(
        1,
        8,
        () -> {
          if (fetchState.equals(replica.fetchState)) {
            replica.fetchDeadlineMs = 0;
            response.run();
          }
        });
  }
}
