package io.castellan.server.kafka.txn.core;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Allocates blocks of producer ids. */
public interface ProducerIdBlockSource {

  /**
   * Reserves a block that is unique in the cluster.
   *
   * @param callback receives the durably reserved block, or null if none is available now; runs on
   *     any thread
   */
  void reserve(Consumer<@Nullable ProducerIdBlock> callback);
}
