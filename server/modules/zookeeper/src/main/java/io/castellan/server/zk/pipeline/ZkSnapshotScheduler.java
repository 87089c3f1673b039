package io.castellan.server.zk.pipeline;

import io.castellan.server.fault.Fault;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZkSnapshotMetrics;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes snapshots one at a time on the snapshot lane. {@link #take} may be called from any thread.
 */
public final class ZkSnapshotScheduler {
  private static final Logger log = LoggerFactory.getLogger(ZkSnapshotScheduler.class);

  private final Lane lane;
  private final ZkSnapshotPersister writer;
  private final ZkSnapshotMetrics metrics;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile @Nullable SnapshotInfo last;

  /**
   * A completed snapshot.
   *
   * @param zxid the last transaction in it
   * @param finishedAtSeconds when it was completed, in seconds since the Unix epoch
   */
  public record SnapshotInfo(long zxid, long finishedAtSeconds) {}

  public ZkSnapshotScheduler(Lane lane, ZkSnapshotPersister writer, ZkSnapshotMetrics metrics) {
    this.lane = lane;
    this.writer = writer;
    this.metrics = metrics;
  }

  /**
   * Returns whether a snapshot is being written, in which case {@link #take} does not start
   * another.
   */
  boolean isBusy() {
    return busy.get();
  }

  /** Returns the last completed snapshot, or null if there is none. */
  public @Nullable SnapshotInfo last() {
    return last;
  }

  /**
   * Writes a snapshot unless one is already in progress.
   *
   * <p>A failure is logged and not retried: the transaction log has all the data, and the next
   * snapshot may succeed. A disk that stays full soon fails the transaction log too.
   */
  public void take(ZkSnapshotContents image) {
    if (!busy.compareAndSet(false, true)) {
      log.warn(
          "Skipping a snapshot because the previous one is still being written zxid=0x{}",
          hex(image));
      return;
    }
    lane.execute(() -> {
      try {
        write(image, writer);
      } finally {
        busy.set(false);
      }
    });
  }

  /** A callback that is notified when a requested snapshot has been written or has failed. */
  @FunctionalInterface
  public interface Listener {
    /**
     * Called when the snapshot has completed or failed.
     *
     * @param file the snapshot file, or null on failure
     */
    void onWritten(long zxid, @Nullable Path file);
  }

  /**
   * Writes a snapshot as soon as any snapshots in progress have finished.
   *
   * @param persister writes the file
   * @param listener notified on the snapshot lane
   */
  public void takeAndNotify(
      ZkSnapshotContents image, ZkSnapshotPersister persister, Listener listener) {
    lane.execute(() -> listener.onWritten(image.zxid(), write(image, persister)));
  }

  private @Nullable Path write(ZkSnapshotContents image, ZkSnapshotPersister persister) {
    try {
      long startNanos = lane.clock().nanoTime();
      Path file = persister.write(image);
      long tookMs = (lane.clock().nanoTime() - startNanos) / 1_000_000;
      metrics.onSnapshotWritten(tookMs);
      last = new SnapshotInfo(image.zxid(), lane.clock().wallClockMs() / 1000);
      log.info(
          "Snapshot written zxid=0x{} nodes={} ms={}", hex(image), image.tree().count(), tookMs);
      return file;
    } catch (StorageException e) {
      log.error(Fault.SNAPSHOT_FAILED.text() + " zxid=0x{}", hex(image), e);
      return null;
    }
  }

  private static String hex(ZkSnapshotContents image) {
    return Long.toHexString(image.zxid());
  }
}
