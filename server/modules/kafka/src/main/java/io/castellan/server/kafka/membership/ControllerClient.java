package io.castellan.server.kafka.membership;

import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends this broker's requests to the controller, wherever it runs. Thread-safe. */
public interface ControllerClient {
  /** Returns the epoch of this broker's registration (KIP-380), or -1 before it is registered. */
  long brokerEpoch();

  /**
   * Runs an action against the local controller.
   *
   * @param action runs on the controller lane; receives null if another node is the controller or
   *     this one has not loaded the cluster state yet
   */
  void withController(Consumer<@Nullable ActiveController> action);

  /** Returns the source of producer ID blocks for this broker. */
  ProducerIdBlockAllocator producerIdBlocks();

  /** Returns the channel through which local leaders submit ISR changes. */
  IsrChangeSubmitter isrChangeSubmitter();
}
