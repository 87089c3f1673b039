package io.castellan.server.kafka.zk.controller;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.controller.core.ControllerConfig;
import io.castellan.server.kafka.controller.core.ControllerStateMachine;
import io.castellan.server.kafka.controller.core.FailoverReview;
import io.castellan.server.kafka.controller.core.MinIsrResolver;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a controller each time this broker wins the election and stops it on resignation. Owned by
 * the controller lane, except for {@link #lastEpoch()}.
 */
public final class ControllerLifecycle implements ControllerElector.Listener {
  private static final Logger log = LoggerFactory.getLogger(ControllerLifecycle.class);

  private static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";

  /** How much later than its timeout a session may expire, as after an election in ZooKeeper. */
  private static final int SESSION_SLACK_MS = 10_000;

  private final BrokerMembershipConfig membershipConfig;
  private final KafkaZnodeSchemaVersions format;
  private final RetryingZkClient znodes;
  private final LocalBrokerChannel localBroker;
  private final PartitionReplicationStats stats;
  private final InterBrokerClientFactory clientFactory;
  private final PeerNetwork peers;
  private final Lane lane;
  private final Runnable onFenced;
  private final FailoverReview review;
  private volatile int lastEpoch;
  private @Nullable ControllerStateMachineRunner driver;
  private boolean closed;

  /**
   * Creates the object that starts and stops this broker's controller.
   *
   * @param onFenced runs when a ZooKeeper write shows that another controller has been elected
   * @param handOver leaves the controller's role to another broker
   */
  public ControllerLifecycle(
      BrokerMembershipConfig membershipConfig,
      KafkaZnodeSchemaVersions format,
      RetryingZkClient znodes,
      LocalBrokerChannel localBroker,
      PartitionReplicationStats stats,
      InterBrokerClientFactory clientFactory,
      PeerNetwork peers,
      Lane lane,
      Runnable onFenced,
      Runnable handOver) {
    this.membershipConfig = membershipConfig;
    this.format = format;
    this.znodes = znodes;
    this.localBroker = localBroker;
    this.stats = stats;
    this.clientFactory = clientFactory;
    this.peers = peers;
    this.lane = lane;
    this.onFenced = onFenced;
    long sessionMs = membershipConfig.config().zooKeeper().sessionTimeoutMs();
    this.review = new FailoverReview(sessionMs + SESSION_SLACK_MS, peers, handOver);
  }

  /**
   * Returns the object that runs the controller state machine, or null if this broker is not the
   * controller.
   */
  public @Nullable ControllerStateMachineRunner driver() {
    return driver;
  }

  /** Returns the last controller epoch that this broker won, or 0. */
  public int lastEpoch() {
    return lastEpoch;
  }

  /** Stops the controller and ignores later elections. */
  public void close() {
    closed = true;
    onResigned();
  }

  @Override
  public void onElected(int epoch, int epochVersion) {
    if (closed) {
      return;
    }
    onResigned();
    lastEpoch = epoch;
    ControllerStateMachine controller =
        new ControllerStateMachine(
            new ControllerConfig(
                localBroker.brokerId(),
                epoch,
                format.topicIds(),
                membershipConfig.config().topicCreation().deletable(),
                this::isUncleanElectionEnabled,
                (topic, replicas) -> MinIsrResolver.resolve(localBroker.image(), topic, replicas),
                UuidGenerator::next));
    ControllerStateMachineRunner newDriver =
        new ControllerStateMachineRunner(
            controller,
            znodes,
            fencedWriter(epoch, epochVersion),
            format,
            membershipConfig,
            localBroker,
            stats,
            clientFactory,
            peers,
            review,
            lane);
    driver = newDriver;
    newDriver.start();
  }

  /**
   * Returns the ZooKeeper writer for one controller epoch. A write from an earlier epoch may fail
   * its epoch check after this broker has been re-elected, and that failure must not make the new
   * controller resign.
   */
  FencedZkWriter fencedWriter(int epoch, int epochVersion) {
    return new FencedZkWriter(
        znodes,
        epochVersion,
        () -> {
          if (epoch == lastEpoch) {
            onFenced.run();
          }
        });
  }

  /**
   * Returns whether a topic allows unclean leader election. If the topic has no override, the
   * config of the controller's own broker applies, as in Apache Kafka.
   */
  private boolean isUncleanElectionEnabled(String topic) {
    ClusterImage image = localBroker.image();
    String setting = image.topicConfig(topic).get(UNCLEAN_ELECTION);
    if (setting == null) {
      setting = image.brokerConfig(Integer.toString(localBroker.brokerId())).get(UNCLEAN_ELECTION);
    }
    if (setting == null) {
      setting = image.config(ConfigEntity.ALL_BROKERS).get(UNCLEAN_ELECTION);
    }
    return (setting == null || setting.isBlank())
        ? membershipConfig.config().controller().uncleanElection()
        : Boolean.parseBoolean(setting.strip());
  }

  public void onClusterConfigChanged() {
    if (driver != null) {
      driver.onClusterConfigChanged();
    }
  }

  @Override
  public void onResigned() {
    if (driver != null) {
      driver.resign();
      driver = null;
    }
  }

  @Override
  public void onOtherControllerElected(int otherBrokerId) {
    log.info("Active controller is broker {}", otherBrokerId);
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setController(otherBrokerId);
    localBroker.publishNow(delta);
  }
}
