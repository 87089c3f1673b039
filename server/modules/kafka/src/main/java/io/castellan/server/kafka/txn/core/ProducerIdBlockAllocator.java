package io.castellan.server.kafka.txn.core;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Allocates blocks of producer ids. */
public interface ProducerIdBlockAllocator {

  /**
   * Reserves a block of producer ids that no other broker will receive.
   *
   * @param callback receives the block once the reservation is durable, or null if no block is
   *     available now; runs on any thread
   */
  void reserve(Consumer<@Nullable ProducerIdBlock> callback);
}
