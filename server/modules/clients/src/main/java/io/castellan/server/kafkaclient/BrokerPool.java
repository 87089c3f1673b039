package io.castellan.server.kafkaclient;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/** A connection to each broker in use, opened by its first call. Thread-safe. */
public final class BrokerPool implements AutoCloseable {
  private final IntFunction<KafkaSender> connect;
  private final Map<Integer, KafkaSender> open = new HashMap<>();

  /** Takes what connects to a broker by its id. */
  public BrokerPool(IntFunction<KafkaSender> connect) {
    this.connect = connect;
  }

  public synchronized <T> CompletableFuture<T> send(int brokerId, KafkaCall<?, T> call) {
    return open.computeIfAbsent(brokerId, connect::apply).send(call);
  }

  /** Closes the connections to all other brokers, which fails their calls. */
  public synchronized void retain(Set<Integer> brokerIds) {
    for (int id : List.copyOf(open.keySet())) {
      if (!brokerIds.contains(id)) {
        requireNonNull(open.remove(id)).close();
      }
    }
  }

  /** Closes all connections. A later call opens a new one. */
  @Override
  public void close() {
    retain(Set.of());
  }
}
