package io.castellan.server.amqp.frontend;

import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.MessageMemory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A connection's share of the memory for large publishes. A body is read only once there is room
 * for all of it, because many half-received ones could fill the heap and none would finish.
 */
final class PublishMemory implements AutoCloseable {
  /** A client that sends less than so many bytes in that time lets those who wait go first. */
  private static final long SLOW_MS = 1000;

  private static final int SLOW_BYTES = 64 * 1024;

  private final MemoryPool pool;
  private final Executor loop;
  private final Runnable onGranted;

  /** The leases of bodies that have arrived, and are not stored yet. */
  private final Deque<Lease> storing = new ArrayDeque<>(0);

  private @Nullable Lease arriving;
  private long storingBytes;
  private long recentBytes;
  private long progressMs;

  PublishMemory(MemoryPool pool, Executor loop, Runnable onGranted) {
    this.pool = pool;
    this.loop = loop;
    this.onGranted = onGranted;
  }

  boolean isStoring() {
    return storingBytes > 0;
  }

  boolean isWaiting() {
    return arriving != null && !arriving.isGranted();
  }

  /** Follows a read from the socket, after which bodies of the announced size are unfinished. */
  void onRead(int bytes, long announcedBytes) {
    recentBytes += bytes;
    if (announcedBytes < MessageMemory.LARGE_BYTES) {
      giveWay();
    } else if (arriving == null) {
      arriving = pool.lease(announcedBytes);
      arriving.then(loop, onGranted);
      recentBytes = SLOW_BYTES;
    }
  }

  void onBody(int size) {
    if (size >= MessageMemory.LARGE_BYTES && arriving != null) {
      storing.add(arriving);
      storingBytes += arriving.bytes();
      arriving = null;
    }
  }

  /** Returns the leases beyond what the connection still has to store. */
  void trim(long inFlightBytes) {
    while (storingBytes > inFlightBytes && !storing.isEmpty()) {
      storingBytes -= storing.element().bytes();
      storing.remove().close();
    }
  }

  void tick(long nowMs) {
    if (isWaiting() || recentBytes >= SLOW_BYTES) {
      recentBytes = 0;
      progressMs = nowMs;
    } else if (arriving != null && nowMs - progressMs >= SLOW_MS && pool.isContended()) {
      giveWay(); // The state budget bounds what it has sent. Its next bytes ask again.
    }
  }

  /** Returns the lease of the body that is arriving. */
  void giveWay() {
    if (arriving != null) {
      arriving.close();
      arriving = null;
    }
  }

  @Override
  public void close() {
    giveWay();
    trim(0);
  }
}
