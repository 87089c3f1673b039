package io.castellan.server.kafkaclient;

import java.util.concurrent.CompletableFuture;

/** A connection to one broker, which responds in order. It reconnects for the next call. */
public interface KafkaSender extends AutoCloseable {
  /** Sends a call. Without a response, the cause of its failure is a {@link BrokerException}. */
  <T> CompletableFuture<T> send(KafkaCall<?, T> call);

  @Override
  void close();
}
