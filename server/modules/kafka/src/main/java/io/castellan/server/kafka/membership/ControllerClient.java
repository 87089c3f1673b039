package io.castellan.server.kafka.membership;

import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.kafka.controller.ActiveControllerOperations;
import io.castellan.server.kafka.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.controller.ControllerLifecycle;
import io.castellan.server.kafka.controller.ControllerStateMachineRunner;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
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
public final class ControllerClient {
  private final BrokerMembershipConfig membershipConfig;
  private final Lane lane;
  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final RemoteControllerConnection controllerConnection;
  private final AtomicInteger highestControllerEpoch = new AtomicInteger();
  private volatile long brokerEpoch = -1;
  private volatile @Nullable ControllerLifecycle controllerLifecycle;

  /**
   * Creates the client.
   *
   * @param onControllerDown receives the ID of a remote controller whose process is down
   */
  ControllerClient(
      BrokerMembershipConfig membershipConfig,
      InterBrokerClientFactory clientFactory,
      Lane lane,
      MetadataCache metadataCache,
      ZkStores zkStores,
      IntConsumer onControllerDown) {
    this.membershipConfig = membershipConfig;
    this.lane = lane;
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.controllerConnection =
        new RemoteControllerConnection(
            metadataCache::currentImage,
            clientFactory,
            () -> membershipConfig.clientConfig(metadataCache.brokerId()),
            membershipConfig.config().listeners(),
            lane,
            onControllerDown);
  }

  /**
   * Returns this broker's epoch, which is the czxid of its registration, or -1 before it is
   * registered.
   */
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

  /**
   * Runs an action against the local controller.
   *
   * @param action runs on the controller lane; receives null if another broker is the controller or
   *     this one has not loaded the cluster state yet
   */
  public void withController(Consumer<@Nullable ActiveControllerOperations> action) {
    lane.execute(
        () -> {
          ControllerStateMachineRunner driver = driver();
          action.accept(
              driver != null && driver.isActive() ? new ActiveControllerOperations(driver) : null);
        });
  }

  /** Returns the source of producer ID blocks for this broker. */
  public ProducerIdBlockAllocator producerIdBlocks() {
    ProducerIdBlockAllocator zkAllocator = zkStores.ownProducerIdBlocks();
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

  /** Returns the channel through which local leaders submit ISR changes. */
  public IsrChangeSubmitter isrChangeSubmitter() {
    return membershipConfig
            .interBrokerVersion()
            .isAtLeast(AlterPartitionManager.MIN_PROTOCOL_VERSION)
        ? new AlterPartitionManager(this, controllerConnection, lane)
        : zkStores.isrChangeSubmitter();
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
