package io.castellan.server.net;

import io.castellan.server.lane.BatchedCounter;
import io.netty.channel.Channel;
import io.netty.util.internal.PlatformDependent;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the total memory buffered for clients that do not read their responses or do not finish
 * sending their requests. Thread-safe.
 *
 * <p>Backpressure limits the memory of each connection, but not the total. When the total exceeds
 * the limit, the connection that has been stalled longest is closed. Connections whose responses
 * fit into the socket buffer are never tracked.
 *
 * <p>This class is not notified when a connection's buffered data shrinks, so its recorded sizes
 * may be too high. It therefore measures a connection again before closing it.
 */
final class ConnectionBufferBudget {
  static final String PROPERTY = "castellan.connections.max.buffered.bytes";

  /**
   * The process-wide limit on memory for connection buffers. All listeners share it, because they
   * all allocate from the same direct memory.
   */
  static final ConnectionBufferBudget PROCESS =
      new ConnectionBufferBudget(Long.getLong(PROPERTY, PlatformDependent.maxDirectMemory() / 4));

  /**
   * The minimum number of buffered bytes at which a connection starts to count against the budget.
   */
  static final int MIN_BYTES = 32 * 1024;

  private static final Logger log = LoggerFactory.getLogger(ConnectionBufferBudget.class);

  private final long maxBytes;

  /**
   * The open connections that have ever had buffered data. They stay in the set, so that a large
   * request that arrives in several reads updates no shared structure.
   */
  private final Set<Account> accounts = ConcurrentHashMap.newKeySet();

  private final BatchedCounter totalBytes;

  /** The number of closed connections whose decoders have not yet released their buffers. */
  private final AtomicInteger releasing = new AtomicInteger();

  ConnectionBufferBudget(long maxBytes) {
    this.maxBytes = maxBytes;
    this.totalBytes = BatchedCounter.forLimit(maxBytes);
  }

  /**
   * Starts tracking the buffered bytes of one connection.
   *
   * @param backlogBytes measures the bytes that the connection has buffered; called on its event
   *     loop
   */
  Account open(Channel channel, LongSupplier backlogBytes) {
    return new Account(channel, backlogBytes);
  }

  /** Sets the bytes that a connection counts against the budget. Runs on its event loop. */
  private void record(Account account, long bytes) {
    long previous = account.recordedBytes.get();
    if (bytes < previous || previous == 0) {
      account.stalledSinceNanos = System.nanoTime();
    }
    if (bytes > 0 && !account.registered) {
      account.registered = true;
      accounts.add(account);
      account
          .channel
          .closeFuture()
          .addListener(closed -> {
            accounts.remove(account);
            totalBytes.add(-account.recordedBytes.getAndSet(0));
          });
    }
    totalBytes.add(bytes - account.recordedBytes.getAndSet(bytes));
  }

  /**
   * Chooses a connection to close when the buffer memory limit is exceeded. Returns the connection
   * that has been stalled longest, and stops tracking it. Returns null if the limit is not
   * exceeded. Also returns null if only one connection is tracked, because a single response is
   * allowed to exceed the limit.
   */
  private synchronized @Nullable Account takeOldestIfOver() {
    if (totalBytes.sum() <= maxBytes) {
      return null;
    }
    Account oldest = null;
    int buffering = 0;
    for (Account account : accounts) {
      if (account.recordedBytes.get() > 0) {
        buffering++;
        if (oldest == null || account.stalledSinceNanos - oldest.stalledSinceNanos < 0) {
          oldest = account;
        }
      }
    }
    if (oldest == null || buffering < 2) {
      return null;
    }
    totalBytes.add(-oldest.recordedBytes.getAndSet(0));
    return oldest;
  }

  private void enforce() {
    Account oldest;
    while (totalBytes.estimate() > maxBytes && (oldest = takeOldestIfOver()) != null) {
      oldest.evict();
    }
  }

  /**
   * Tracks how much of the buffer memory budget one connection uses. Owned by the connection's
   * event loop.
   */
  final class Account {
    private final Channel channel;
    private final LongSupplier backlogBytes;
    private long measuredBytes;

    /**
     * The buffered bytes that this connection counts against the shared memory budget. Any thread
     * may reset the count when it evicts the connection.
     */
    private final AtomicLong recordedBytes = new AtomicLong();

    /**
     * When this connection started buffering data, or when the amount of buffered data last
     * decreased.
     */
    private volatile long stalledSinceNanos;

    private boolean registered;

    private Account(Channel channel, LongSupplier backlogBytes) {
      this.channel = channel;
      this.backlogBytes = backlogBytes;
    }

    /**
     * Measures the connection's buffered bytes again, and closes stalled connections if the budget
     * is exceeded. Called when the buffered bytes may have changed or the connection has closed.
     */
    void update() {
      long bytes = measure();
      if (bytes != measuredBytes) {
        measuredBytes = bytes;
        record(this, bytes);
        enforce();
      }
    }

    /**
     * Returns whether this connection should pause reading because connections that were closed for
     * exceeding the memory limit have not yet freed their buffers. Those buffers are freed by event
     * loop tasks, which cannot run while the event loop keeps reading.
     */
    boolean shouldYield() {
      return measuredBytes > 0 && releasing.get() > 0;
    }

    private long measure() {
      long bytes = backlogBytes.getAsLong();
      return bytes < MIN_BYTES || !channel.isOpen() ? 0 : bytes;
    }

    /**
     * Closes this connection to free buffer memory, unless the amount of data that it buffers has
     * decreased since the last measurement. May be called on any thread.
     */
    private void evict() {
      if (channel.eventLoop().inEventLoop()) {
        closeUnlessShrunk();
        return;
      }
      try {
        channel
            .eventLoop()
            .execute(() -> {
              closeUnlessShrunk();
              enforce();
            });
      } catch (RejectedExecutionException eventLoopEnded) {
        log.debug("Connection was closed with its event loop peer={}", channel.remoteAddress());
      }
    }

    private void closeUnlessShrunk() {
      long before = measuredBytes;
      measuredBytes = measure();
      if (measuredBytes == 0 || measuredBytes < before) {
        record(this, measuredBytes);
        return;
      }
      log.warn(
          "Closing the longest-stalled connection, because the memory limit for connection buffers"
              + " is reached. Its client is not reading responses or has not finished sending a"
              + " request. Fix the client, or raise -D{} peer={} bufferedBytes={} limitBytes={}",
          PROPERTY,
          channel.remoteAddress(),
          measuredBytes,
          maxBytes);
      releasing.incrementAndGet();
      InboundBackpressureHandler.abort(channel);
      // The closed connection's decoder releases its buffers in channelInactive. Count that memory
      // as released in a new event loop task, which runs after channelInactive.
      channel.eventLoop().execute(releasing::decrementAndGet);
    }
  }
}
