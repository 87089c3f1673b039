package io.castellan.server.kafka.network;

import io.castellan.server.lane.BatchedCounter;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Limits the number and total size of Produce requests waiting to be written, across all
 * connections ({@code queued.max.requests}, {@code queued.max.request.bytes}). Thread-safe.
 *
 * <p>In Apache Kafka these configs bound the request queue, which Castellan does not have. Here
 * only Produce requests that wait for the disk can pile up. Each one is counted until its buffer is
 * released.
 *
 * <p>While a limit is reached, reading pauses on each connection that sends another Produce
 * request. Requests already read are still served, and consumers and followers are not delayed.
 * Each connection can exceed the limits by at most one socket read.
 */
public final class ProduceMemoryLimiter {
  private final int maxRequests;
  private final long maxBytes;
  private final BatchedCounter requests;
  private final BatchedCounter bytes;
  private final ConcurrentLinkedQueue<Runnable> waiters = new ConcurrentLinkedQueue<>();

  // The requests and bytes that were queued when a disk stalled; the limits ignore them.
  private volatile long exemptRequests;
  private volatile long exemptBytes;

  /**
   * Creates a limiter for queued Produce requests.
   *
   * @param maxBytes the limit on their total size; 0 or less for no limit
   */
  public ProduceMemoryLimiter(int maxRequests, long maxBytes) {
    this.maxRequests = maxRequests;
    this.maxBytes = maxBytes <= 0 ? Long.MAX_VALUE : maxBytes;
    this.requests = BatchedCounter.forLimit(maxRequests);
    this.bytes = BatchedCounter.forLimit(this.maxBytes);
  }

  /** Returns a limiter that never pauses reading. */
  public static ProduceMemoryLimiter unbounded() {
    return new ProduceMemoryLimiter(Integer.MAX_VALUE, 0);
  }

  /**
   * Adds a Produce request to the count and total size of queued requests, until {@link #release}
   * is called.
   *
   * @return whether the request limit or the byte limit has now been reached
   */
  boolean acquire(int requestBytes) {
    requests.add(1);
    bytes.add(requestBytes);
    return isExhausted();
  }

  /**
   * Removes a Produce request from the count and total size of queued requests, once its buffer has
   * been released.
   */
  void release(int requestBytes) {
    requests.add(-1);
    bytes.add(-requestBytes);
    if (!waiters.isEmpty()) {
      runWaiters();
    }
  }

  /**
   * Runs a task, on any thread, as soon as the number and the total size of queued Produce requests
   * are below their limits.
   */
  void whenAvailable(Runnable task) {
    waiters.add(task);
    // Check the limits again. If the last Produce request was released just before this task was
    // added, nothing else would run the task.
    runWaiters();
  }

  /** Declares the metrics of the queue that {@code queued.max.requests} limits. */
  public void declareMetrics(MetricRegistry registry) {
    registry.gauge(
        new MBeanNamePrefix("kafka.network", "RequestChannel")
            .metric("RequestQueueSize", "Produce requests that wait to be written"),
        () -> (int) requests.sum());
    MBeanNamePrefix socketServer = new MBeanNamePrefix("kafka.network", "SocketServer");
    registry.gauge(
        socketServer.metric(
            "MemoryPoolUsed", "Bytes of the Produce requests that wait to be written"),
        bytes::sum);
    registry.gauge(
        socketServer.metric(
            "MemoryPoolAvailable", "Bytes of Produce requests that can still be queued"),
        () -> Math.max(0, maxBytes - bytes.sum()));
  }

  /**
   * Exempts the currently queued Produce requests from the queue limits for as long as a stalled
   * disk blocks any lane. Otherwise the stuck requests would use up the limits and pause producers
   * that write to healthy disks. Memory stays bounded: a stalled lane accepts no further requests,
   * and at most twice the byte limit is exempt.
   */
  public void onStalledLanesChanged(int stalledLanes) {
    long queuedBytes = bytes.sum();
    exemptRequests = stalledLanes == 0 ? 0 : requests.sum();
    exemptBytes = stalledLanes == 0 ? 0 : queuedBytes / 2 > maxBytes ? 2 * maxBytes : queuedBytes;
    runWaiters();
  }

  private void runWaiters() {
    Runnable next;
    while (!isExhausted() && (next = waiters.poll()) != null) {
      next.run();
    }
  }

  private boolean isExhausted() {
    return requests.estimate() - exemptRequests >= maxRequests
        || bytes.estimate() - exemptBytes >= maxBytes;
  }
}
