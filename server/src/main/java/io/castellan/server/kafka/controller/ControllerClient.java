package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.partition.IsrRequests;
import io.castellan.server.kafka.txn.ProducerIdBlocks;
import io.castellan.server.lane.Lane;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * This broker's access to the controller: by a direct call while the broker is the controller, and
 * over the network otherwise. Also holds the broker epoch and the controller epoch that fence
 * requests in both directions. Public methods may be called from any thread, the others only on the
 * controller lane.
 */
public final class ControllerClient {
  private final MemberSettings settings;
  private final Lane lane;
  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final ControllerLink controllerLink;
  private final AtomicInteger newestEpoch = new AtomicInteger();
  private volatile long brokerEpoch = -1;
  private volatile @Nullable ControllerTerms terms;

  /** Creates a client that passes the id of a controller whose process died to {@code onGone}. */
  ControllerClient(
      MemberSettings settings,
      BrokerLinks links,
      Lane lane,
      MetadataCache metadataCache,
      ZkStores zkStores,
      IntConsumer onGone) {
    this.settings = settings;
    this.lane = lane;
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.controllerLink =
        new ControllerLink(
            metadataCache::current,
            links,
            () -> settings.link(metadataCache.brokerId()),
            settings.config().listeners(),
            lane,
            onGone);
  }

  /**
   * Returns this broker's epoch, which is the czxid of its registration, or -1 before it is
   * registered.
   */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /**
   * Records the epoch of a controller request.
   *
   * @return the highest controller epoch that this broker has seen or held
   */
  public int onControllerEpoch(int epoch) {
    ControllerTerms own = this.terms;
    int elected = own == null ? 0 : own.lastEpoch();
    return newestEpoch.accumulateAndGet(Math.max(epoch, elected), Math::max);
  }

  /**
   * Runs an action against the local controller.
   *
   * @param action runs on the controller lane; receives null if another broker is the controller or
   *     this one has not loaded the cluster state yet
   */
  public void askController(Consumer<@Nullable ControllerDesk> asker) {
    lane.execute(
        () -> {
          ControllerDriver elected = driver();
          asker.accept(elected != null && elected.isActive() ? new ControllerDesk(elected) : null);
        });
  }

  /** Returns the source of producer ID blocks for this broker. */
  public ProducerIdBlocks producerIdBlocks() {
    ProducerIdBlocks znode = zkStores.ownProducerIdBlocks();
    return settings.protocol().isAtLeast(ControllerProducerIds.SINCE)
        ? new ControllerProducerIds(
            () -> new AllocateProducerIds.Request(brokerId(), brokerEpoch),
            () -> metadataCache.isController() ? null : controllerLink.link(),
            znode,
            lane)
        : znode;
  }

  /** Returns the channel through which local leaders submit ISR changes. */
  public IsrRequests isrRequests() {
    return settings.protocol().isAtLeast(ControllerIsrRequests.SINCE)
        ? new ControllerIsrRequests(this, controllerLink, lane)
        : zkStores.isrRequests();
  }

  /**
   * Returns the active controller's driver, or null if this broker is not the controller. Must be
   * called on the lane.
   */
  @Nullable ControllerDriver driver() {
    lane.assertOwner();
    return terms == null ? null : terms.driver();
  }

  int brokerId() {
    return metadataCache.brokerId();
  }

  ControllerLink link() {
    return controllerLink;
  }

  /** Records that the broker takes part in controller elections from now on. */
  void onJoined(ControllerTerms localController) {
    terms = localController;
  }

  void onRegistered(long epoch) {
    brokerEpoch = epoch;
  }

  /** Resigns if this broker is the controller, and closes the connection to a remote one. */
  void close() {
    if (terms != null) {
      terms.close();
    }
    controllerLink.close();
  }
}
