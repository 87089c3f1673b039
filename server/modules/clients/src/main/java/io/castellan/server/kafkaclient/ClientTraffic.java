package io.castellan.server.kafkaclient;

import java.util.concurrent.atomic.LongAdder;

/** Counts the requests and responses of some {@link BrokerClient}s. Thread-safe. */
public final class ClientTraffic {
  private final LongAdder requests = new LongAdder();
  private final LongAdder responses = new LongAdder();
  private final LongAdder sentBytes = new LongAdder();
  private final LongAdder receivedBytes = new LongAdder();

  void onRequest(long bytes) {
    requests.increment();
    sentBytes.add(bytes);
  }

  void onResponse(long bytes) {
    responses.increment();
    receivedBytes.add(bytes);
  }

  public long requests() {
    return requests.sum();
  }

  public long responses() {
    return responses.sum();
  }

  public long sentBytes() {
    return sentBytes.sum();
  }

  public long receivedBytes() {
    return receivedBytes.sum();
  }
}
