package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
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
final class RpcProducerIdAllocator implements ProducerIdBlockAllocator {
  /** The inter-broker protocol version from which the controller allocates producer IDs. */
  static final String MIN_PROTOCOL_VERSION = "3.0-IV0";

  private static final Logger log = LoggerFactory.getLogger(RpcProducerIdAllocator.class);
  private static final int TIMEOUT_MS = 1000;

  private final Supplier<AllocateProducerIds.Request> requestFactory;
  private final Supplier<@Nullable BrokerClient> controller;
  private final ProducerIdBlockAllocator zkAllocator;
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
  RpcProducerIdAllocator(
      Supplier<AllocateProducerIds.Request> requestFactory,
      Supplier<@Nullable BrokerClient> controller,
      ProducerIdBlockAllocator zkAllocator,
      Lane lane) {
    this.requestFactory = requestFactory;
    this.controller = controller;
    this.zkAllocator = zkAllocator;
    this.lane = lane;
  }

  @Override
  public void reserve(Consumer<@Nullable ProducerIdBlock> callback) {
    lane.execute(() -> {
      BrokerClient client = controller.get();
      if (client == null) {
        zkAllocator.reserve(callback);
      } else {
        new Allocation(client, callback).begin();
      }
    });
  }

  /** One pending request to the controller for a block of producer IDs. Owned by the lane. */
  private final class Allocation {
    private final BrokerClient client;
    private final Consumer<@Nullable ProducerIdBlock> callback;
    private final ScheduledTaskHandle timeout;
    private boolean done;

    Allocation(BrokerClient client, Consumer<@Nullable ProducerIdBlock> callback) {
      this.client = client;
      this.callback = callback;
      this.timeout = lane.schedule(TIMEOUT_MS, () -> fallBackToZooKeeper("request timed out"));
    }

    void begin() {
      client
          .send(KafkaCall.of(requestFactory.get(), AllocateProducerIds.Response.class))
          .whenCompleteAsync(
              (response, failure) -> {
                if (failure == null) {
                  onResponse(response);
                } else {
                  fallBackToZooKeeper(failure.toString());
                }
              },
              lane);
    }

    private void onResponse(AllocateProducerIds.Response response) {
      if (response.errorCode() != ErrorCode.NONE.code()
          || response.producerIdStart() < 0
          || response.producerIdLen() < 1) {
        fallBackToZooKeeper(ErrorCode.forCode(response.errorCode()).toString());
      } else if (tryComplete()) {
        long first = response.producerIdStart();
        callback.accept(new ProducerIdBlock(first, first + response.producerIdLen() - 1));
      }
    }

    private void fallBackToZooKeeper(String reason) {
      if (tryComplete()) {
        log.debug(
            "Failed to get producer IDs from the controller, allocating from ZooKeeper reason={}",
            reason);
        zkAllocator.reserve(callback);
      }
    }

    /**
     * Marks this producer ID block allocation as complete and cancels its timeout. Returns false if
     * it had already completed.
     */
    private boolean tryComplete() {
      boolean first = !done;
      done = true;
      timeout.cancel();
      return first;
    }
  }
}
