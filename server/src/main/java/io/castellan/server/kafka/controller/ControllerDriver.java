package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.Controller;
import io.castellan.server.kafka.cluster.ControllerOutput;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.cluster.ControllerWrite;
import io.castellan.server.kafka.cluster.ElectionType;
import io.castellan.server.kafka.cluster.PartitionDecision;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.cluster.TopicSnapshot;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.log.PartitionLogger;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.peers.Peers;
import io.castellan.server.kafka.znodes.DeleteTopicZnode;
import io.castellan.server.kafka.znodes.TopicZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.EventType;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the controller state machine from election to resignation: loads its input from ZooKeeper
 * and executes its output. Owned by the controller lane.
 */
final class ControllerDriver implements StateWriter.Outcomes, Peers.Outcomes {
  private static final Logger log = LoggerFactory.getLogger(ControllerDriver.class);
  private static final int FIRST_BALANCE_MS = 5000;
  private static final int TOO_LONG_PAUSE_MS = 10_000;

  /** The maximum number of partitions listed in one log line. */
  private static final int MOST_NAMED = 10;

  private final int brokerId;
  private final Controller controller;
  private final MemberSettings settings;
  private final Znodes znodes;
  private final ZnodeFormat format;
  private final ClusterReader reader;
  private final StateWriter writer;
  private final Announcements announcements;
  private final PartitionHost host;
  private final ReplicationCounts counts;
  private final Peers peers;
  private final Lane lane;
  private final ControllerWatches watches;
  private final AdminWatches adminWatches;
  private final SettledWaiters waiters = new SettledWaiters();
  private final ElectedLeaders elected;
  private final PartitionLogger refusals;

  /**
   * Watch events received during the initial load. They are replayed because a watch fires only
   * once.
   */
  private final Set<Fired> early = new LinkedHashSet<>();

  /** The versions of written states that have not been passed to the state machine yet. */
  private Map<TopicPartition, Integer> written = new LinkedHashMap<>();

  private boolean started;
  private boolean ended;

  private record Fired(EventType type, String path) {}

  /** The cluster state loaded after the election. */
  private static final class FirstLook {
    private Map<Integer, BrokerImage> brokers = Map.of();
    private List<TopicSnapshot> topics = List.of();
    private Set<String> deletions = Set.of();
  }

  /**
   * Creates the driver for one controller epoch.
   *
   * @param visibleTopics the topics currently visible to clients, by name
   * @param publishConfigs publishes configs immediately, ahead of pending metadata changes
   */
  ControllerDriver(
      int brokerId,
      Controller controller,
      Znodes znodes,
      FencedWrites fenced,
      ZnodeFormat format,
      MemberSettings settings,
      Announcements announcements,
      PartitionHost host,
      ReplicationCounts counts,
      BrokerLinks links,
      Lane lane,
      Supplier<Map<String, TopicImage>> visibleTopics,
      Consumer<ClusterDelta> publishConfigs) {
    this.brokerId = brokerId;
    this.controller = controller;
    this.settings = settings;
    this.znodes = znodes;
    this.format = format;
    this.reader = new ClusterReader(znodes);
    this.writer = new StateWriter(znodes, fenced, format, this);
    this.announcements = announcements;
    this.host = host;
    this.counts = counts;
    this.elected = new ElectedLeaders(counts);
    this.refusals = new PartitionLogger(task -> lane.schedule(PartitionLogger.WINDOW_MS, task));
    this.lane = lane;
    this.peers = new Peers(settings.peers(brokerId, controller.epoch()), links, this, lane);
    this.watches =
        new ControllerWatches(controller, reader, visibleTopics, publishConfigs, this::perform);
    this.adminWatches =
        new AdminWatches(
            controller,
            znodes,
            reader,
            this::perform,
            () -> writer.write(List.of(new ControllerWrite.DropElections())));
  }

  /**
   * Loads the cluster state and starts the controller. All reads are issued concurrently, and later
   * changes fire watches.
   */
  void start() {
    FirstLook look = new FirstLook();
    Znodes.together(
        List.of(
            next -> FeatureSetup.run(znodes, format, next),
            next ->
                reader.brokers(
                    brokers -> {
                      look.brokers = brokers;
                      next.run();
                    }),
            next ->
                reader.names(
                    TopicZnode.PARENT,
                    names -> {
                      watches.readAll(
                          names,
                          topics -> {
                            look.topics = topics;
                            next.run();
                          });
                    }),
            next ->
                reader.names(
                    DeleteTopicZnode.PARENT,
                    deletions -> {
                      look.deletions = deletions;
                      next.run();
                    })),
        () -> begin(look));
  }

  private void begin(FirstLook look) {
    if (ended) {
      return;
    }
    started = true;
    // Issue these reads first, so that they overlap with the notifications below, which are slow
    // with many topics.
    watches.refreshTopics();
    adminWatches.start();
    ControllerOutput output = controller.start(look.brokers, look.topics, look.deletions);
    log.info(
        "Controller is ready epoch={} brokers={} topics={}",
        controller.epoch(),
        look.brokers.keySet(),
        look.topics.size());
    perform(output);
    early.forEach(event -> onEvent(event.type(), event.path()));
    early.clear();
    balanceIn(FIRST_BALANCE_MS);
    reportStallsLater(new StallReporter());
  }

  private void reportStallsLater(StallReporter reporter) {
    var unused =
        lane.schedule(
            StallReporter.CHECK_MS,
            () -> {
              if (!ended) {
                reporter.report(
                    controller.stalls(), controller.liveBrokers(), lane.clock().monotonicMs());
                reportStallsLater(reporter);
              }
            });
  }

  /** Stops the controller. The results of operations in flight are ignored. */
  void end() {
    ended = true;
    peers.close();
    waiters.end();
  }

  /** Returns whether this controller has loaded the cluster state and has not resigned. */
  boolean isActive() {
    return started && !ended;
  }

  Controller controller() {
    return controller;
  }

  SettledWaiters waiters() {
    return waiters;
  }

  void onTopicConfig(String topic) {
    if (isActive()) {
      perform(controller.onTopicConfig(topic));
    }
  }

  /** Handles a change of the broker configs that topics inherit. */
  void onClusterConfig() {
    if (isActive()) {
      perform(controller.onClusterConfig());
    }
  }

  /** Handles a watch event. */
  void onEvent(EventType type, String path) {
    if (isActive()) {
      watches.onEvent(type, path);
      adminWatches.onEvent(path);
    } else if (!ended) {
      // The initial load may have read this znode before the change.
      early.add(new Fired(type, path));
    }
  }

  @Override
  public void onStatesWritten(Map<TopicPartition, Integer> versions) {
    if (written.isEmpty()) {
      lane.execute(this::takeWritten);
    }
    written.putAll(versions);
  }

  /**
   * Passes the written states to the state machine in one batch, because each call rebuilds the
   * images of whole topics.
   */
  private void takeWritten() {
    Map<TopicPartition, Integer> versions = written;
    written = new LinkedHashMap<>();
    elected.onWritten(versions.keySet(), lane.clock().nanoTime());
    perform(controller.onStatesWritten(versions));
  }

  @Override
  public void onStateConflict(TopicPartition topicPartition) {
    reader.stateIfReadable(
        topicPartition,
        found -> {
          if (found == null) {
            watches.onStateMissing(topicPartition);
          } else {
            elected.onFound(topicPartition, found.state().leader(), lane.clock().nanoTime());
            perform(controller.onStateConflict(topicPartition, found));
          }
        },
        () -> perform(controller.onStateUnreadable(topicPartition)));
  }

  @Override
  public void onTopicWritten(String topic, int version) {
    perform(controller.onTopicWritten(topic, version));
    if (version < 0) {
      watches.refreshTopic(topic);
    }
  }

  @Override
  public void onTopicTooLong(String topic) {
    log.error(
        "Cannot write the topic's assignment because it exceeds the maximum znode size"
            + " (jute.maxbuffer). Reassign fewer partitions at a time topic={}",
        topic);
    perform(controller.onTopicTooLong(topic));
    var unused =
        lane.schedule(
            TOO_LONG_PAUSE_MS,
            () -> {
              if (!ended) {
                watches.refreshTopic(topic); // Retries the changes that are still pending.
              }
            });
  }

  @Override
  public void onTopicDeleted(String topic) {
    log.info("Deleted topic={}", topic);
    watches.forgetConfig(topic);
    perform(controller.onTopicDeleted(topic));
    watches.refreshTopics(); // The topic may have been recreated in the meantime.
    watches.refreshDeletions();
  }

  /** Executes an output of the state machine. */
  void perform(ControllerOutput output) {
    if (ended) {
      return;
    }
    announcements.announce(
        output.decisions().getOrDefault(brokerId, List.of()),
        output.delta(),
        (decisions, errors) -> onRoles(brokerId, decisions, errors));
    peers.tell(output);
    for (StopReplica stop : output.stops()) {
      if (stop.brokerId() == brokerId) {
        stop(stop);
      }
    }
    output
        .heldUp()
        .forEach(
            (topic, brokers) ->
                log.warn(
                    "Topic deletion is waiting for offline brokers topic={} offlineBrokers={}",
                    topic,
                    brokers));
    if (!output.passedOver().isEmpty()) {
      output.passedOver().forEach(partition -> counts.onLossPrevented());
      log.warn(
          "Not electing replicas that may have lost records in an unclean shutdown; other replicas"
              + " are elected or awaited instead. If those never return, run"
              + " kafka-leader-election.sh --election-type unclean count={} partitions={}",
          output.passedOver().size(),
          output.passedOver().stream().limit(MOST_NAMED).toList());
    }
    if (!output.keptOut().isEmpty()) {
      output.keptOut().forEach(partition -> counts.onLossPrevented());
      log.info(
          "Rejected ISR expansion for replicas whose brokers restarted after catching up; they"
              + " rejoin once they catch up again count={} partitions={}",
          output.keptOut().size(),
          output.keptOut().stream().limit(MOST_NAMED).toList());
    }
    elected.onDecided(output.newLeaders(), lane.clock().nanoTime());
    writer.write(output.writes());
    waiters.onSettled(output.settled());
  }

  private void stop(StopReplica stop) {
    host.stopReplica(stop.topicPartition(), stop.leaderEpoch(), stop.delete())
        .thenAccept(
            error ->
                lane.execute(
                    () ->
                        onStopped(brokerId, List.of(stop), Map.of(stop.topicPartition(), error))));
  }

  @Override
  public void onStopped(
      int replica, List<StopReplica> stops, Map<TopicPartition, ErrorCode> errors) {
    for (StopReplica stop : stops) {
      ErrorCode error = errors.getOrDefault(stop.topicPartition(), ErrorCode.NONE);
      if (error != ErrorCode.NONE) {
        log.error(
            "StopReplica failed broker={} partition={} delete={} error={}",
            replica,
            stop.topicPartition(),
            stop.delete(),
            error);
      }
      if (stop.delete()) {
        perform(
            controller.onReplicaDeleted(replica, stop.topicPartition(), error == ErrorCode.NONE));
      }
    }
  }

  @Override
  public void onRoles(
      int replica, List<PartitionDecision> decisions, Map<TopicPartition, ErrorCode> errors) {
    Map<TopicPartition, Boolean> failed = new HashMap<>();
    for (PartitionDecision decision : decisions) {
      TopicPartition partition = decision.topicPartition();
      ErrorCode error = errors.getOrDefault(partition, ErrorCode.NONE);
      failed.put(partition, error == ErrorCode.KAFKA_STORAGE_ERROR);
      // STALE_CONTROLLER_EPOCH only means that a state was resent after a failover.
      if (error != ErrorCode.NONE && error != ErrorCode.STALE_CONTROLLER_EPOCH) {
        // Only a warning without a leader: a replica with an empty disk waits until it can follow
        // one.
        refusals.log(
            log,
            decision.state().leader() < 0 ? Level.WARN : Level.ERROR,
            "LeaderAndIsr failed on a replica",
            partition,
            "broker={} leader={} leaderEpoch={} error={}; see that broker's log for the cause",
            replica,
            decision.state().leader(),
            decision.state().leaderEpoch(),
            error);
      }
    }
    perform(controller.onReplicasAnswered(replica, failed));
  }

  @Override
  public void onPulse(int broker, boolean gone) {
    if (gone) {
      log.warn(
          "Broker process is down, moving its leadership before its ZooKeeper session expires"
              + " broker={}",
          broker);
      perform(controller.onLeaving(broker));
    } else {
      log.info("Broker that was considered down is reachable again broker={}", broker);
      perform(controller.onStaying(broker));
    }
  }

  /** Schedules the periodic preferred leader election ({@code auto.leader.rebalance.enable}). */
  private void balanceIn(long delayMs) {
    if (!settings.config().controller().autoRebalance()) {
      return;
    }
    var unused =
        lane.schedule(
            delayMs,
            () -> {
              if (ended) {
                return;
              }
              List<TopicPartition> unbalanced =
                  controller
                      .elections()
                      .unbalanced(settings.config().controller().imbalancePercentage());
              if (!unbalanced.isEmpty()) {
                log.info(
                    "Starting automatic preferred leader election partitions={}",
                    unbalanced.size());
                perform(controller.onElection(ElectionType.PREFERRED, unbalanced));
              }
              balanceIn(settings.config().controller().imbalanceCheckMs());
            });
  }
}
