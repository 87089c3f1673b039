package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpBodyConsumer;
import io.castellan.server.http.HttpCall;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.heap.HeapTooSmallException;
import io.castellan.server.zk.pipeline.ZkSnapshotPersister;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.jute.JuteException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the data tree with a snapshot uploaded through the AdminServer's {@code restore}
 * command.
 *
 * <p>The request body is streamed to a file in the snapshot directory and loaded into a separate
 * tree, which does not affect clients. A member of an ensemble passes that tree to its quorum peer,
 * which restores all members.
 *
 * <p>On a standalone server, the ensemble lane then closes every connection, waits for outstanding
 * writes, writes the new state as a snapshot and installs it, blocking for as long as that takes.
 * The new state is therefore on disk before any transaction builds on it, and a crash at any point
 * leaves either the old or the new state.
 *
 * <p>The new zxid is the greater of the snapshot's zxid and this server's last zxid plus one. If
 * the zxid went backwards, the old transaction logs would be replayed over the new state.
 *
 * <p>Only one restore runs at a time. Receiving and loading the upload run on the admin lane.
 */
public final class ZkSnapshotRestorer {
  private static final Logger log = LoggerFactory.getLogger(ZkSnapshotRestorer.class);
  private static final long DRAIN_POLL_INTERVAL_MS = 1;

  private final AdminContext context;
  private final ZkDataDirectories directories;
  private final Supplier<ZnodeTree> newTree;
  private boolean inProgress;

  /**
   * The result of a restore.
   *
   * @param zxid the zxid of the new state, or 0 on failure
   * @param error the reason for the failure, or null
   * @param emptyBody whether it failed because the request body was empty
   */
  record RestoreResult(long zxid, @Nullable String error, boolean emptyBody) {
    static RestoreResult failed(String error) {
      return new RestoreResult(0, error, false);
    }
  }

  /**
   * Creates the handler that restores uploaded snapshots.
   *
   * @param newTree creates an empty data tree with this server's configuration
   */
  public ZkSnapshotRestorer(
      AdminContext context, ZkDataDirectories directories, Supplier<ZnodeTree> newTree) {
    this.context = context;
    this.directories = directories;
    this.newTree = newTree;
  }

  /**
   * Returns the writer that creates snapshots for download through the AdminServer. The {@code
   * restore} command accepts these snapshots regardless of the server's snapshot configuration.
   */
  ZkSnapshotPersister writer() {
    return directories::writeSnapshotToSend;
  }

  /** Restores the snapshot in the request body. May be called from any thread. */
  void receive(HttpCall call, Consumer<RestoreResult> onComplete) {
    context
        .background()
        .execute(() -> {
          if (inProgress) {
            onComplete.accept(RestoreResult.failed("Another restore is in progress"));
            return;
          }
          inProgress = true;
          call.receive(new Upload(directories.restoreFile(), result -> finish(result, onComplete)));
        });
  }

  /** Deletes the uploaded file and reports the result. Runs on the admin lane. */
  private void finish(RestoreResult result, Consumer<RestoreResult> onComplete) {
    inProgress = false;
    try {
      Files.deleteIfExists(directories.restoreFile());
    } catch (IOException e) {
      log.warn(
          "Failed to delete the uploaded snapshot file {}: {}",
          directories.restoreFile(),
          e.toString());
    }
    onComplete.accept(result);
  }

  /** Writes the request body to a file and then loads it. */
  private final class Upload implements HttpBodyConsumer {
    private final Path file;
    private final Consumer<RestoreResult> onComplete;
    private @Nullable FileChannel out;
    private @Nullable Exception failure;

    Upload(Path file, Consumer<RestoreResult> onComplete) {
      this.file = file;
      this.onComplete = onComplete;
    }

    @Override
    public void onChunk(ByteBuf chunk, Runnable next) {
      context
          .background()
          .execute(() -> {
            try {
              store(chunk);
            } catch (IOException | StorageException e) {
              failure = e;
              discardFile();
            } finally {
              chunk.release();
            }
            next.run();
          });
    }

    private void store(ByteBuf chunk) throws IOException {
      if (failure != null) {
        // Discard the rest of the request body, so that the client can finish sending and read the
        // response.
        return;
      }
      FileChannel channel = out;
      if (channel == null) {
        directories.ensureDirectories();
        channel =
            FileChannel.open(
                file,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE);
        out = channel;
      }
      while (chunk.isReadable()) {
        chunk.readBytes(channel, chunk.readableBytes());
      }
    }

    /**
     * Deletes the partly uploaded snapshot file immediately, without waiting for the rest of the
     * request body, because the disk may be full.
     */
    private void discardFile() {
      closeFile();
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        log.warn("Failed to delete the uploaded snapshot file {}: {}", file, e.toString());
      }
    }

    @Override
    public void onEnd() {
      context
          .background()
          .execute(() -> {
            closeFile();
            if (failure != null) {
              log.error(
                  "Restore failed because the uploaded snapshot could not be written to disk"
                      + " file={}",
                  file,
                  failure);
              onComplete.accept(
                  RestoreResult.failed(
                      "Failed to store the uploaded snapshot; see the server log"));
            } else if (out == null) {
              onComplete.accept(
                  new RestoreResult(0, "The request body contains no snapshot", true));
            } else {
              load(file, onComplete);
            }
          });
    }

    @Override
    public void onAborted() {
      context
          .background()
          .execute(() -> {
            closeFile();
            log.info("ZooKeeper restore was aborted because the snapshot upload was incomplete");
            onComplete.accept(RestoreResult.failed("The snapshot upload was incomplete"));
          });
    }

    private void closeFile() {
      if (out != null) {
        try {
          out.close();
        } catch (IOException e) {
          failure = failure == null ? e : failure;
        }
      }
    }
  }

  private void load(Path file, Consumer<RestoreResult> onComplete) {
    long startNanos = context.lane().clock().nanoTime();
    ZnodeTree loaded = newTree.get();
    try {
      directories.load(file, loaded);
    } catch (HeapTooSmallException e) {
      log.warn("Restore failed: {}", e.getMessage());
      onComplete.accept(RestoreResult.failed(String.valueOf(e.getMessage())));
      return;
    } catch (JuteException | StorageException e) {
      log.warn("Restore failed because the uploaded snapshot is invalid: {}", e.getMessage());
      onComplete.accept(
          RestoreResult.failed("The snapshot is corrupt or truncated: " + e.getMessage()));
      return;
    }
    if (!context.ensemble().isStandalone()) {
      context
          .lane()
          .execute(() ->
              restoreEnsemble(loaded, outcome -> report(outcome, loaded, startNanos, onComplete)));
      return;
    }
    // Install the restored data tree from a timer, because timers always run on the lane's own
    // thread. An ordinary task could run on an event loop thread, which must not block while the
    // snapshot is written.
    context
        .lane()
        .execute(
            () -> context.lane().schedule(0, () -> installTree(loaded, startNanos, onComplete)));
  }

  /**
   * Closes all connections, waits for outstanding writes, and installs the loaded tree. Blocks the
   * ensemble lane while the snapshot is written.
   */
  private void installTree(ZnodeTree loaded, long startNanos, Consumer<RestoreResult> onComplete) {
    context.clients().abortAll();
    if (context.ensemble().role().outstanding() > 0) {
      context
          .lane()
          .schedule(DRAIN_POLL_INTERVAL_MS, () -> installTree(loaded, startNanos, onComplete));
      return;
    }
    report(replaceTree(loaded), loaded, startNanos, onComplete);
  }

  private void restoreEnsemble(ZnodeTree loaded, Consumer<RestoreResult> onComplete) {
    ZkWritePipeline ensemble = context.ensemble();
    ensemble.restoreEnsemble(
        new ZkSnapshotContents(loaded.lastZxid(), loaded.sessions(), loaded.image()),
        error -> {
          if (error == null) {
            ensemble.afterPendingActions(() -> saveTree(onComplete));
          } else {
            log.warn("Restore failed: {}", error);
            onComplete.accept(RestoreResult.failed(error));
          }
        });
  }

  /** The operator may have moved this member's files away after it had copied the restored tree. */
  private void saveTree(Consumer<RestoreResult> onComplete) {
    context.ensemble().rollLog();
    context
        .snapshots()
        .takeAndNotify(
            context.ensemble().snapshotImage(),
            directories::writeSnapshot,
            (zxid, file) ->
                onComplete.accept(
                    file == null
                        ? RestoreResult.failed("Failed to write the snapshot; see the server log")
                        : new RestoreResult(zxid, null, false)));
  }

  private void report(
      RestoreResult outcome,
      ZnodeTree loaded,
      long startNanos,
      Consumer<RestoreResult> onComplete) {
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(context.lane().clock().nanoTime() - startNanos);
    context
        .background()
        .execute(() -> {
          if (outcome.error() == null) {
            context.metrics().admin().onRestored(elapsedMs);
            log.warn(
                "Restored the data tree from an uploaded snapshot zxid=0x{} znodes={}"
                    + " elapsedMs={}",
                Long.toHexString(outcome.zxid()),
                loaded.image().count(),
                elapsedMs);
          }
          onComplete.accept(outcome);
        });
  }

  private RestoreResult replaceTree(ZnodeTree loaded) {
    long zxid = Math.max(loaded.lastZxid(), context.ensemble().tree().lastZxid() + 1);
    try {
      directories.writeSnapshot(new ZkSnapshotContents(zxid, loaded.sessions(), loaded.image()));
      context.ensemble().restore(loaded, zxid);
      return new RestoreResult(zxid, null, false);
    } catch (StorageException e) {
      log.error(
          "Restore failed because the new snapshot could not be written; the previous data tree is"
              + " unchanged",
          e);
      return RestoreResult.failed("Failed to write the snapshot; see the server log");
    }
  }
}
