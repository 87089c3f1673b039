package io.castellan.server.kafka.handler;

import java.util.concurrent.atomic.LongAdder;

/** Broker-wide produce and fetch counters, summed over all topics. Thread-safe. */
public final class BrokerTopicStats {
  private final LongAdder produces = new LongAdder();
  private final LongAdder fetches = new LongAdder();
  private final LongAdder messagesIn = new LongAdder();
  private final LongAdder bytesIn = new LongAdder();
  private final LongAdder bytesRejected = new LongAdder();
  private final LongAdder failedProduces = new LongAdder();
  private final LongAdder bytesOut = new LongAdder();
  private final LongAdder failedFetches = new LongAdder();
  private final LongAdder bytesToFollowers = new LongAdder();

  /**
   * Adds the number of partitions in a produce request to the produce request counter, whether or
   * not the appends succeed.
   */
  public void onProduce(int partitions) {
    produces.add(partitions);
  }

  /**
   * Adds the number of partitions in a consumer's or follower's fetch request to the fetch request
   * counter.
   */
  public void onFetch(int partitions) {
    fetches.add(partitions);
  }

  /** Counts records appended to one partition. */
  public void onProduced(long messages, int bytes) {
    messagesIn.add(messages);
    bytesIn.add(bytes);
  }

  /** Counts a failed append to one partition. */
  public void onProduceFailed(int bytes) {
    failedProduces.increment();
    bytesRejected.add(bytes);
  }

  /** Counts bytes sent to a consumer. */
  public void onFetched(long bytes) {
    bytesOut.add(bytes);
  }

  /** Counts bytes sent to a follower. */
  public void onReplicated(long bytes) {
    bytesToFollowers.add(bytes);
  }

  /** Counts a partition whose fetch failed. */
  public void onFetchFailed() {
    failedFetches.increment();
  }

  /** Returns the total produce requests, counted per partition as in Apache Kafka. */
  public long produces() {
    return produces.sum();
  }

  /** Returns the total fetch requests, counted per partition as in Apache Kafka. */
  public long fetches() {
    return fetches.sum();
  }

  public long messagesIn() {
    return messagesIn.sum();
  }

  public long bytesIn() {
    return bytesIn.sum();
  }

  public long bytesRejected() {
    return bytesRejected.sum();
  }

  public long failedProduces() {
    return failedProduces.sum();
  }

  public long bytesOut() {
    return bytesOut.sum();
  }

  public long bytesToFollowers() {
    return bytesToFollowers.sum();
  }

  public long failedFetches() {
    return failedFetches.sum();
  }
}
