package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.membership.AlterPartitionManager;
import io.castellan.server.kafka.membership.BrokerClientSender;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.kafka.zk.controller.ActiveZkController;
import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.zk.controller.ControllerLifecycle;
import io.castellan.server.kafka.zk.controller.ControllerStateMachineRunner;
import io.castellan.server.lane.Lane;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends this broker's requests to the controller: by a direct call if this broker is the
 * controller, and over the network otherwise. It also holds the broker epoch and the highest known
 * controller epoch, which are used to reject stale requests. Public methods may be called from any
 * thread, the others only on the controller lane.
 */
public final class ZkControllerClient implements ControllerClient {
  /**
   * The inter-broker protocol version from which leaders use AlterPartition instead of writing to
   * ZooKeeper.
   */
  private static final String FIRST_WITH_ALTER_PARTITION = "2.7-IV2";

  private final BrokerMembershipConfig membershipConfig;
  private final Lane lane;
  private final MetadataCache metadataCache;
  private final ZkMetadataStore store;
  private final RemoteControllerConnection controllerConnection;
  private final AtomicInteger highestControllerEpoch = new AtomicInteger();
  private volatile long brokerEpoch = -1;
  private volatile @Nullable ControllerLifecycle controllerLifecycle;

  /**
   * Creates the client.
   *
   * @param onControllerDown receives the ID of a remote controller whose process is down
   */
  ZkControllerClient(
      BrokerMembershipConfig membershipConfig,
      InterBrokerClientFactory clientFactory,
      PeerNetwork peers,
      Lane lane,
      MetadataCache metadataCache,
      ZkMetadataStore store,
      IntConsumer onControllerDown) {
    this.membershipConfig = membershipConfig;
    this.lane = lane;
    this.metadataCache = metadataCache;
    this.store = store;
    this.controllerConnection =
        new RemoteControllerConnection(
            metadataCache::currentImage,
            clientFactory,
            () -> membershipConfig.clientConfig(metadataCache.brokerId()),
            membershipConfig.config().listeners(),
            peers,
            lane,
            onControllerDown);
  }

  /** Returns the czxid of this broker's registration, or -1. */
  @Override
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /**
   * Records the controller epoch of a request received from a controller.
   *
   * @return the highest controller epoch known to this broker, including any epoch in which it was
   *     the controller itself
   */
  public int onControllerEpoch(int epoch) {
    ControllerLifecycle lifecycle = this.controllerLifecycle;
    int ownEpoch = lifecycle == null ? 0 : lifecycle.lastEpoch();
    return highestControllerEpoch.accumulateAndGet(Math.max(epoch, ownEpoch), Math::max);
  }

  @Override
  public void withController(Consumer<@Nullable ActiveController> action) {
    lane.execute(() -> {
      ControllerStateMachineRunner driver = driver();
      action.accept(
          driver != null && driver.isActive()
              ? new ActiveZkController(driver, store::producerIdBlocks, metadataCache::image)
              : null);
    });
  }

  @Override
  public ProducerIdBlockAllocator producerIdBlocks() {
    ProducerIdBlockAllocator zkAllocator = store.ownProducerIdBlocks();
    return membershipConfig
            .interBrokerVersion()
            .isAtLeast(RpcProducerIdAllocator.MIN_PROTOCOL_VERSION)
        ? new RpcProducerIdAllocator(
            () -> new AllocateProducerIds.Request(brokerId(), brokerEpoch),
            () -> metadataCache.isController() ? null : controllerConnection.client(),
            zkAllocator,
            lane)
        : zkAllocator;
  }

  /** Apache Kafka's controller does not check that an ISR change comes from the leader. */
  @Override
  public void ifSafeToClaim(Runnable action) {
    if (membershipConfig.interBrokerVersion().isAtLeast(FIRST_WITH_ALTER_PARTITION)) {
      lane.execute(() -> store.ifCastellan(metadataCache.image().controllerId(), action));
    }
  }

  @Override
  public IsrChangeSubmitter isrChangeSubmitter() {
    return membershipConfig.interBrokerVersion().isAtLeast(FIRST_WITH_ALTER_PARTITION)
        ? new AlterPartitionManager(
            this, this::brokerId, new BrokerClientSender(controllerConnection::client, lane), lane)
        : store.isrChangeSubmitter();
  }

  /**
   * Returns the runner of the controller's state machine, or null if this broker is not the
   * controller. Must be called on the controller lane.
   */
  @Nullable ControllerStateMachineRunner driver() {
    lane.assertOwner();
    return controllerLifecycle == null ? null : controllerLifecycle.driver();
  }

  int brokerId() {
    return metadataCache.brokerId();
  }

  RemoteControllerConnection connection() {
    return controllerConnection;
  }

  /** Records that the broker takes part in controller elections from now on. */
  void onJoined(ControllerLifecycle localController) {
    controllerLifecycle = localController;
  }

  void onRegistered(long epoch) {
    brokerEpoch = epoch;
  }

  /** Resigns if this broker is the controller, and closes the connection to a remote one. */
  void close() {
    if (controllerLifecycle != null) {
      controllerLifecycle.close();
    }
    controllerConnection.close();
  }
}
