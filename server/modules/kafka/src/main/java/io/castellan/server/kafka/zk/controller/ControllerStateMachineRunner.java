package io.castellan.server.kafka.zk.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.StalledOperationLogger;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.controller.core.ControllerStateMachine;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.controller.core.FailoverReview;
import io.castellan.server.kafka.controller.core.LeaderAndIsrUpdate;
import io.castellan.server.kafka.controller.core.MetadataWrite;
import io.castellan.server.kafka.controller.core.StoredTopic;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.log.RateLimitedPartitionLogger;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.zk.channel.ChannelStats;
import io.castellan.server.kafka.zk.channel.ControllerChannelManager;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.TopicDeletionMarkerZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.EventType;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the controller state machine from election to resignation: loads its input from ZooKeeper
 * and executes its output. Owned by the controller lane.
 */
public final class ControllerStateMachineRunner
    implements ControllerZkWriter.ResultListener, ControllerChannelManager.ResponseListener {
  private static final Logger log = LoggerFactory.getLogger(ControllerStateMachineRunner.class);
  private static final int INITIAL_REBALANCE_DELAY_MS = 5000;
  private static final int TOO_LARGE_RETRY_MS = 10_000;
  private static final int NO_ROOM_RETRY_MS = 2000;
  private static final int NO_ROOM_LOG_MS = 60_000;

  /** The maximum number of partitions listed in one log line. */
  private static final int MAX_LOGGED_PARTITIONS = 10;

  private final ControllerStateMachine controller;
  private final BrokerMembershipConfig membershipConfig;
  private final RetryingZkClient znodes;
  private final KafkaZnodeSchemaVersions format;
  private final KafkaClusterZnodeReader reader;
  private final ControllerZkWriter writer;
  private final LocalBrokerChannel localBroker;
  private final PartitionReplicationStats stats;
  private final ControllerChannelManager channelManager;
  private final Lane lane;
  private final BrokerAndTopicWatcher brokerAndTopicWatcher;
  private final ControllerAdminZnodeWatcher adminZnodeWatcher;
  private final PendingPartitionWrites waiters = new PendingPartitionWrites();
  private final ElectionMetrics electionMetrics;
  private final RateLimitedPartitionLogger leaderAndIsrErrorLog;
  private final FailoverReview review;

  /**
   * The watch events received during the initial load. They are handled after the load rather than
   * dropped, because a watch fires only once.
   */
  private final Set<WatchEvent> eventsDuringLoad = new LinkedHashSet<>();

  /**
   * The new znode versions from completed partition state writes. They are collected here until
   * they are passed to the controller state machine.
   */
  private Map<TopicPartition, Integer> writtenVersions = new LinkedHashMap<>();

  private boolean started;
  private boolean stopped;
  private long nextNoRoomLogMs = Long.MIN_VALUE;

  private record WatchEvent(EventType type, String path) {}

  /**
   * The brokers, topics and deletion requests that a newly elected controller reads from ZooKeeper.
   */
  private static final class InitialState {
    private Map<Integer, BrokerImage> brokers = Map.of();
    private List<StoredTopic> topics = List.of();
    private Set<String> deletions = Set.of();
  }

  /** Creates the object that runs the controller state machine for one controller epoch. */
  ControllerStateMachineRunner(
      ControllerStateMachine controller,
      RetryingZkClient znodes,
      FencedZkWriter fencedWriter,
      KafkaZnodeSchemaVersions format,
      BrokerMembershipConfig membershipConfig,
      LocalBrokerChannel localBroker,
      PartitionReplicationStats stats,
      InterBrokerClientFactory clientFactory,
      PeerNetwork peers,
      FailoverReview review,
      Lane lane) {
    this.review = review;
    this.controller = controller;
    this.membershipConfig = membershipConfig;
    this.znodes = znodes;
    this.format = format;
    this.reader = new KafkaClusterZnodeReader(znodes);
    this.writer = new ControllerZkWriter(znodes, fencedWriter, format, this);
    this.localBroker = localBroker;
    this.stats = stats;
    this.electionMetrics = new ElectionMetrics(stats);
    this.leaderAndIsrErrorLog =
        new RateLimitedPartitionLogger(
            task -> lane.schedule(RateLimitedPartitionLogger.WINDOW_MS, task));
    this.lane = lane;
    this.channelManager =
        new ControllerChannelManager(
            membershipConfig.channelManagerConfig(localBroker.brokerId(), controller.epoch()),
            clientFactory,
            peers,
            this,
            lane);
    this.brokerAndTopicWatcher =
        new BrokerAndTopicWatcher(
            controller,
            reader,
            () -> localBroker.image().topics(),
            localBroker::publishNow,
            this::execute,
            lane);
    this.adminZnodeWatcher =
        new ControllerAdminZnodeWatcher(
            controller,
            znodes,
            reader,
            this::execute,
            () -> writer.write(List.of(new MetadataWrite.RemoveElectionRequest())));
  }

  /**
   * Loads the cluster state and starts the controller. All reads are issued concurrently, and later
   * changes fire watches.
   */
  void start() {
    InitialState initial = new InitialState();
    RetryingZkClient.runConcurrently(
        List.of(
            next -> FeatureZnodeInitializer.run(znodes, format, next),
            next ->
                reader.brokers(brokers -> {
                  initial.brokers = brokers;
                  next.run();
                }),
            next ->
                reader.childNames(
                    TopicZnode.PARENT,
                    names -> {
                      brokerAndTopicWatcher.readAll(
                          names,
                          topics -> {
                            initial.topics = topics;
                            next.run();
                          });
                    }),
            next ->
                reader.childNames(
                    TopicDeletionMarkerZnode.PARENT,
                    deletions -> {
                      initial.deletions = deletions;
                      next.run();
                    })),
        () -> onLoaded(initial));
  }

  private void onLoaded(InitialState initial) {
    if (stopped) {
      return;
    }
    started = true;
    // Issue these ZooKeeper reads first, so that they overlap with sending the initial state to the
    // brokers, which is slow with many topics.
    brokerAndTopicWatcher.refreshTopics();
    adminZnodeWatcher.start();
    ControllerEventSideEffects output =
        controller.start(initial.brokers, initial.topics, initial.deletions);
    log.info(
        "Controller is ready epoch={} brokers={} topics={}",
        controller.epoch(),
        initial.brokers.keySet(),
        initial.topics.size());
    execute(output);
    eventsDuringLoad.forEach(event -> onEvent(event.type(), event.path()));
    eventsDuringLoad.clear();
    scheduleLeaderRebalance(INITIAL_REBALANCE_DELAY_MS);
    scheduleStallCheck(new StalledOperationLogger());
  }

  private void scheduleStallCheck(StalledOperationLogger stallLogger) {
    var _ =
        lane.schedule(
            StalledOperationLogger.CHECK_MS,
            () -> {
              if (!stopped) {
                stallLogger.report(
                    controller.stalledOperations(),
                    controller.liveBrokers(),
                    lane.clock().monotonicMs());
                scheduleStallCheck(stallLogger);
              }
            });
  }

  /** Stops the controller. The results of operations in flight are ignored. */
  void resign() {
    stopped = true;
    channelManager.close();
    waiters.releaseAll();
  }

  /** Returns whether this controller has loaded the cluster state and has not resigned. */
  public boolean isActive() {
    return started && !stopped;
  }

  public ControllerStateMachine controller() {
    return controller;
  }

  List<ChannelStats> channelStats() {
    return channelManager.stats();
  }

  PendingPartitionWrites waiters() {
    return waiters;
  }

  /** Handles a topic whose znode this broker has just created. */
  public void onTopicCreated(String topic) {
    if (isActive()) {
      brokerAndTopicWatcher.onTopicCreated(topic);
    }
  }

  public void onTopicConfigChanged(String topic) {
    if (isActive()) {
      execute(controller.onTopicConfigChanged(topic));
    }
  }

  /** Handles a change of the broker configs that topics inherit. */
  void onClusterConfigChanged() {
    if (isActive()) {
      execute(controller.onClusterConfigChanged());
    }
  }

  /**
   * Passes a ZooKeeper watch event to the controller's watchers, or queues it if the controller is
   * still loading the cluster state.
   */
  public void onEvent(EventType type, String path) {
    if (isActive()) {
      brokerAndTopicWatcher.onEvent(type, path);
      adminZnodeWatcher.onEvent(path);
    } else if (!stopped) {
      // Defer this watch event until the controller has loaded the cluster state, because that load
      // may have read the znode before it changed.
      eventsDuringLoad.add(new WatchEvent(type, path));
    }
  }

  @Override
  public void onStatesWritten(Map<TopicPartition, Integer> versions) {
    if (writtenVersions.isEmpty()) {
      lane.execute(this::drainWrittenStates);
    }
    writtenVersions.putAll(versions);
  }

  /**
   * Passes the completed partition state writes to the controller state machine in one batch.
   * Passing them one by one would rebuild the topic's whole metadata for each write.
   */
  private void drainWrittenStates() {
    Map<TopicPartition, Integer> versions = writtenVersions;
    writtenVersions = new LinkedHashMap<>();
    electionMetrics.onWritten(versions.keySet(), lane.clock().nanoTime());
    execute(controller.onStatesWritten(versions));
  }

  @Override
  public void onStateConflict(TopicPartition topicPartition) {
    reader.stateIfReadable(
        topicPartition,
        found -> {
          if (found == null) {
            brokerAndTopicWatcher.onStateMissing(topicPartition);
          } else {
            electionMetrics.onConflict(
                topicPartition, found.state().leader(), lane.clock().nanoTime());
            execute(controller.onStateConflict(topicPartition, found));
          }
        },
        () -> execute(controller.onStateUnreadable(topicPartition)));
  }

  @Override
  public void onStatesRefused(List<TopicPartition> partitions, Runnable retry) {
    String topic = partitions.get(0).topic();
    execute(controller.onStateRefused(partitions.get(0)));
    if (lane.clock().monotonicMs() >= nextNoRoomLogMs) {
      nextNoRoomLogMs = lane.clock().monotonicMs() + NO_ROOM_LOG_MS;
      log.error(
          "ZooKeeper has no room for partition states, so their leaders cannot be set; will retry. Raise ZooKeeper's heap or quota, or delete topics whose records are no longer needed topic={}",
          topic);
    }
    var _ =
        lane.schedule(
            NO_ROOM_RETRY_MS,
            () -> {
              if (stopped) {
                return;
              }
              if (controller.isMarkedForDeletion(topic)) {
                // Give up the write, because the deletion waits for it.
                partitions.forEach(partition -> execute(controller.onStateUnreadable(partition)));
              } else {
                retry.run();
              }
            });
  }

  @Override
  public void onTopicWritten(String topic, int version) {
    execute(controller.onTopicWritten(topic, version));
    if (version < 0) {
      brokerAndTopicWatcher.refreshTopic(topic);
    }
  }

  @Override
  public void onTopicTooLarge(String topic) {
    log.error(
        "Cannot write the topic's assignment because it exceeds the maximum znode size"
            + " (jute.maxbuffer), or ZooKeeper has no room. Reassign fewer partitions at a time topic={}",
        topic);
    execute(controller.onTopicTooLarge(topic));
    var _ =
        lane.schedule(
            TOO_LARGE_RETRY_MS,
            () -> {
              if (!stopped) {
                // Read the topic's znode again, which makes the controller retry the assignment
                // changes that are still pending.
                brokerAndTopicWatcher.refreshTopic(topic);
              }
            });
  }

  @Override
  public void onTopicDeleted(String topic) {
    log.info("Deleted topic={}", topic);
    brokerAndTopicWatcher.removeTopicConfig(topic);
    execute(controller.onTopicDeleted(topic));
    // Reread the topic list, because the deleted topic may already have been recreated.
    brokerAndTopicWatcher.refreshTopics();
    brokerAndTopicWatcher.refreshDeletions();
  }

  /**
   * Carries out the ZooKeeper writes, broker requests and metadata changes that the controller
   * state machine returned.
   */
  void execute(ControllerEventSideEffects output) {
    if (stopped) {
      return;
    }
    localBroker.applyAndPublish(output, this);
    channelManager.send(output);
    localBroker.stopReplicas(output, this);
    output
        .blockedDeletions()
        .forEach((topic, brokers) ->
            log.warn(
                "Topic deletion is waiting for offline brokers topic={} offlineBrokers={}",
                topic,
                brokers));
    if (!output.skippedLeaderCandidates().isEmpty()) {
      output.skippedLeaderCandidates().forEach(partition -> stats.onLossPrevented());
      log.warn(
          Fault.REPLICAS_SKIPPED.text() + " count={} partitions={}",
          output.skippedLeaderCandidates().size(),
          output.skippedLeaderCandidates().stream().limit(MAX_LOGGED_PARTITIONS).toList());
    }
    if (!output.rejectedIsrExpansions().isEmpty()) {
      output.rejectedIsrExpansions().forEach(partition -> stats.onLossPrevented());
      log.info(
          "Rejected ISR expansions with a stale broker epoch; the replicas will rejoin the ISR when they have caught up again count={} partitions={}",
          output.rejectedIsrExpansions().size(),
          output.rejectedIsrExpansions().stream().limit(MAX_LOGGED_PARTITIONS).toList());
    }
    electionMetrics.onElectionsStarted(output.newLeaders(), lane.clock().nanoTime());
    writer.write(output.writes());
    waiters.onWritesCompleted(output.completedWrites());
  }

  @Override
  public void onStopReplicaResponse(
      int replica, List<StopReplica> stops, Map<TopicPartition, ErrorCode> errors) {
    for (StopReplica stop : stops) {
      ErrorCode error = errors.getOrDefault(stop.topicPartition(), ErrorCode.NONE);
      if (error != ErrorCode.NONE) {
        log.error(
            "A broker failed to stop or delete a replica (StopReplica); see that broker's log for"
                + " the cause broker={} partition={} delete={} error={}",
            replica,
            stop.topicPartition(),
            stop.delete(),
            error);
      }
      if (stop.delete()) {
        execute(
            controller.onReplicaDeleted(replica, stop.topicPartition(), error == ErrorCode.NONE));
      }
    }
  }

  @Override
  public void onLeaderAndIsrResponse(
      int replica, List<LeaderAndIsrUpdate> updates, Map<TopicPartition, ErrorCode> errors) {
    Map<TopicPartition, Boolean> failed = new HashMap<>();
    for (LeaderAndIsrUpdate update : updates) {
      TopicPartition partition = update.topicPartition();
      ErrorCode error = errors.getOrDefault(partition, ErrorCode.NONE);
      failed.put(partition, error == ErrorCode.KAFKA_STORAGE_ERROR);
      // Do not log STALE_CONTROLLER_EPOCH: here it only means that the broker already had this
      // partition state, which was resent after a controller failover.
      if (error != ErrorCode.NONE && error != ErrorCode.STALE_CONTROLLER_EPOCH) {
        // A storage error is how a replica without its log declines a role. The controller then
        // elects another, and that broker logs the cause.
        leaderAndIsrErrorLog.log(
            log,
            error == ErrorCode.KAFKA_STORAGE_ERROR || update.state().leader() < 0
                ? Level.WARN
                : Level.ERROR,
            "A broker failed to become leader or follower (LeaderAndIsr)",
            partition,
            "broker={} leader={} leaderEpoch={} error={}; see that broker's log for the cause",
            replica,
            update.state().leader(),
            update.state().leaderEpoch(),
            error);
      }
    }
    execute(controller.onLeaderAndIsrResponse(replica, failed));
  }

  @Override
  public void onLivenessChanged(int broker, boolean down) {
    if (down) {
      log.warn(
          "Detected that a broker's process is down; moving its partition leadership to other"
              + " brokers without waiting for its ZooKeeper session to expire broker={}",
          broker);
      execute(review.onDown(controller, this::isActive, broker));
    } else {
      log.info("Broker that was considered down is reachable again broker={}", broker);
      execute(review.onUp(controller, broker));
    }
  }

  /** Schedules the periodic preferred leader election ({@code auto.leader.rebalance.enable}). */
  private void scheduleLeaderRebalance(long delayMs) {
    if (!membershipConfig.config().controller().autoRebalance()) {
      return;
    }
    var _ =
        lane.schedule(
            delayMs,
            () -> {
              if (stopped) {
                return;
              }
              List<TopicPartition> imbalanced =
                  controller
                      .elections()
                      .imbalancedPartitions(
                          membershipConfig.config().controller().imbalancePercentage());
              if (!imbalanced.isEmpty()) {
                log.info(
                    "Starting automatic preferred leader election partitionCount={}",
                    imbalanced.size());
                execute(controller.onElection(ElectionType.PREFERRED, imbalanced));
              }
              scheduleLeaderRebalance(membershipConfig.config().controller().imbalanceCheckMs());
            });
  }
}
