package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.KnownVersions;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.txn.ProducerIdBlock;
import io.castellan.server.kafka.txn.ProducerIdBlocks;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains producer ID blocks from the controller with AllocateProducerIds, as Apache Kafka does
 * since 3.0. Thread-safe.
 *
 * <p>If the controller is unavailable or does not support the request, the block is taken directly
 * from ZooKeeper, so new producers are not delayed. The controller uses the same znode, so no block
 * is issued twice. A late response only wastes one block of 1,000 IDs.
 */
final class ControllerProducerIds implements ProducerIdBlocks {
  /** The inter-broker protocol version from which the controller allocates producer IDs. */
  static final String SINCE = "3.0-IV0";

  private static final Logger log = LoggerFactory.getLogger(ControllerProducerIds.class);
  private static final int LIMIT_MS = 1000;

  private final Supplier<AllocateProducerIds.Request> identity;
  private final Supplier<@Nullable BrokerLink> controller;
  private final ProducerIdBlocks znode;
  private final Lane lane;

  /**
   * Creates the allocator.
   *
   * @param requestFactory creates a request with this broker's ID and epoch
   * @param controller supplies the controller client, or null if there is no controller or it is
   *     this broker
   * @param zkAllocator allocates blocks directly from ZooKeeper
   * @param lane the lane on which both suppliers are called
   */
  ControllerProducerIds(
      Supplier<AllocateProducerIds.Request> identity,
      Supplier<@Nullable BrokerLink> controller,
      ProducerIdBlocks znode,
      Lane lane) {
    this.identity = identity;
    this.controller = controller;
    this.znode = znode;
    this.lane = lane;
  }

  @Override
  public void reserve(Consumer<@Nullable ProducerIdBlock> callback) {
    lane.execute(
        () -> {
          BrokerLink link = controller.get();
          if (link == null) {
            znode.reserve(callback);
          } else {
            new Ask(link, callback).begin();
          }
        });
  }

  /** One pending block allocation. Owned by the lane. */
  private final class Ask implements Reply<AllocateProducerIds.Response> {
    private final BrokerLink link;
    private final Consumer<@Nullable ProducerIdBlock> callback;
    private final Timer limit;
    private boolean done;

    Ask(BrokerLink link, Consumer<@Nullable ProducerIdBlock> callback) {
      this.link = link;
      this.callback = callback;
      this.limit = lane.schedule(LIMIT_MS, () -> takeFromZnode("request timed out"));
    }

    void begin() {
      KnownVersions.ask(
          link,
          known -> {
            if (known.newest().containsKey(ApiKey.ALLOCATE_PRODUCER_IDS)) {
              lane.execute(this::ask);
            } else {
              onFailure("the controller does not support AllocateProducerIds");
            }
          },
          this::onFailure);
    }

    private void ask() {
      link.send(
          ApiKey.ALLOCATE_PRODUCER_IDS,
          0,
          identity.get(),
          AllocateProducerIds.Response.class,
          this);
    }

    @Override
    public void onAnswer(AllocateProducerIds.Response answer) {
      if (answer.errorCode() != ErrorCode.NONE.code()
          || answer.producerIdStart() < 0
          || answer.producerIdLen() < 1) {
        onFailure(ErrorCode.forCode(answer.errorCode()).toString());
        return;
      }
      long first = answer.producerIdStart();
      ProducerIdBlock block = new ProducerIdBlock(first, first + answer.producerIdLen() - 1);
      lane.execute(
          () -> {
            if (end()) {
              callback.accept(block);
            }
          });
    }

    @Override
    public void onFailure(String reason) {
      lane.execute(() -> takeFromZnode(reason));
    }

    private void takeFromZnode(String reason) {
      if (end()) {
        log.debug(
            "Failed to get producer IDs from the controller, allocating from ZooKeeper reason={}",
            reason);
        znode.reserve(callback);
      }
    }

    /** Marks the allocation as complete and returns true if it was not already. */
    private boolean end() {
      boolean first = !done;
      done = true;
      limit.cancel();
      return first;
    }
  }
}
