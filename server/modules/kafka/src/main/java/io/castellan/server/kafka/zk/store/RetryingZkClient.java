package io.castellan.server.kafka.zk.store;

import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.message.Sync;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the broker's ZooKeeper operations and retries each one after a connection loss. Owned by the
 * controller lane, which also runs the callbacks.
 */
public final class RetryingZkClient {
  private static final Logger log = LoggerFactory.getLogger(RetryingZkClient.class);

  /**
   * The maximum number of ZooKeeper requests in flight when the same operation is run on many
   * znodes.
   */
  private static final int MAX_IN_FLIGHT = 512;

  /** The number of znodes per multi-read request. */
  private static final int MULTI_READ_SIZE = 200;

  /**
   * The maximum number of multi-reads in flight. ZooKeeper responds to a session's requests in
   * order, so without a limit the broker's other requests would wait until thousands of znodes had
   * been read.
   */
  private static final int MAX_MULTI_READS_IN_FLIGHT = 4;

  private final ZkClient zk;
  private final Queue<Consumer<Boolean>> held = new LinkedBlockingQueue<>(MAX_IN_FLIGHT);
  private boolean holding;
  private final BrokerZnodeAclPolicy aclPolicy;
  private boolean closed;
  private boolean warnedOfWatches;

  /**
   * Whether to use multi-read requests. Set to false once the ZooKeeper server turns out not to
   * support them.
   */
  private boolean multiReadSupported = true;

  public RetryingZkClient(ZkClient zk, BrokerZnodeAclPolicy aclPolicy) {
    this.zk = zk;
    this.aclPolicy = aclPolicy;
  }

  /** Disables retries, so that operations that fail with a connection loss are no longer resent. */
  public void close() {
    closed = true;
  }

  public long sessionId() {
    return zk.sessionId();
  }

  public void createChroot(Consumer<KeeperError> done) {
    zk.createChroot(
        aclPolicy.aclFor("/"),
        error -> {
          if (error == KeeperError.CONNECTION_LOSS && !closed) {
            createChroot(done);
          } else {
            done.accept(error);
          }
        });
  }

  public void create(
      String path,
      byte @Nullable [] data,
      CreateMode mode,
      Consumer<ZkOperationResult<Create.Response>> done) {
    retryWrite(callback -> zk.create(path, data, aclPolicy.aclFor(path), mode, callback), done);
  }

  /** Creates the missing persistent znodes in order. Parents must be listed first. */
  void createAll(List<String> paths, Runnable done) {
    if (paths.isEmpty()) {
      done.run();
      return;
    }
    create(
        paths.get(0),
        null,
        CreateMode.PERSISTENT,
        _ -> createAll(paths.subList(1, paths.size()), done));
  }

  /** Waits until reads see everything that the ensemble has committed. */
  public void sync(Runnable done) {
    this.<Sync.Response>retryRead("/", callback -> zk.sync("/", callback), result -> done.run());
  }

  public void exists(
      String path, boolean watch, Consumer<ZkOperationResult<Exists.Response>> done) {
    retryRead(path, callback -> zk.exists(path, watch, callback), done);
  }

  public void read(String path, boolean watch, Consumer<ZkOperationResult<GetData.Response>> done) {
    retryRead(path, callback -> zk.getData(path, watch, callback), done);
  }

  /**
   * Reads many znodes without watches.
   *
   * @param pathOf returns an item's path
   * @param action receives each result
   * @param done runs after the last result
   */
  <T> void readAll(
      Collection<T> items,
      Function<T, String> pathOf,
      BiConsumer<T, ZkOperationResult<GetData.Response>> action,
      Runnable done) {
    List<T> list = List.copyOf(items);
    List<List<T>> batches = new ArrayList<>();
    for (int from = 0; from < list.size(); from += MULTI_READ_SIZE) {
      batches.add(list.subList(from, Math.min(list.size(), from + MULTI_READ_SIZE)));
    }
    new WindowedIteration<>(
            batches.iterator(),
            MAX_MULTI_READS_IN_FLIGHT,
            (batch, next) -> readBatch(batch, pathOf, action, next),
            done)
        .start();
  }

  private <T> void readBatch(
      List<T> batch,
      Function<T, String> pathOf,
      BiConsumer<T, ZkOperationResult<GetData.Response>> action,
      Runnable done) {
    if (batch.size() == 1 || !multiReadSupported) {
      readIndividually(batch, pathOf, action, done);
      return;
    }
    zk.getData(
        batch.stream().map(pathOf).toList(),
        results -> {
          if (results.isOk()) {
            for (int i = 0; i < batch.size(); i++) {
              T item = batch.get(i);
              invokeCallback(results.get().get(i), result -> action.accept(item, result));
            }
            done.run();
          } else {
            // The multi-read failed, so read these znodes one by one. If the error is
            // UNIMPLEMENTED, the server is older than ZooKeeper 3.6, and multi-read must not be
            // tried again. Each attempt would make that server close the connection and fail all
            // requests in flight.
            multiReadSupported &= results.error() != KeeperError.UNIMPLEMENTED;
            readIndividually(batch, pathOf, action, done);
          }
        });
  }

  private <T> void readIndividually(
      List<T> batch,
      Function<T, String> pathOf,
      BiConsumer<T, ZkOperationResult<GetData.Response>> action,
      Runnable done) {
    forEach(
        batch,
        (item, next) ->
            read(
                pathOf.apply(item),
                false,
                result -> {
                  action.accept(item, result);
                  next.run();
                }),
        done);
  }

  public void write(
      String path, byte[] data, int version, Consumer<ZkOperationResult<SetData.Response>> done) {
    retryWrite(callback -> zk.setData(path, data, version, callback), done);
  }

  /** Writes a znode unconditionally, creating it if it is missing. */
  public void put(String path, byte[] data, Consumer<KeeperError> done) {
    write(
        path,
        data,
        -1,
        written -> {
          if (written.error() != KeeperError.NO_NODE) {
            done.accept(written.error());
            return;
          }
          create(
              path,
              data,
              CreateMode.PERSISTENT,
              created -> {
                if (created.error() == KeeperError.NODE_EXISTS) {
                  // Another client created the znode in the meantime.
                  put(path, data, done);
                } else {
                  done.accept(created.error());
                }
              });
        });
  }

  /**
   * Takes back a write whose change notification found no room, so that a refused change does not
   * take effect at the next restart.
   *
   * @param before the previous data; null if the znode did not exist
   */
  void restore(String path, byte @Nullable [] before, Runnable done) {
    Consumer<KeeperError> restored =
        error -> {
          if (error != KeeperError.OK) {
            log.error(
                "Cannot undo a change that ZooKeeper had no room to announce. Make room and set it again path={} error={}",
                path,
                error);
          }
          done.run();
        };
    if (before == null) {
      delete(path, restored);
    } else {
      put(path, before, restored);
    }
  }

  public void children(
      String path, boolean watch, Consumer<ZkOperationResult<GetChildren.Response>> done) {
    retryRead(path, callback -> zk.getChildren(path, watch, callback), done);
  }

  public void delete(String path, Consumer<KeeperError> done) {
    delete(path, -1, done);
  }

  void delete(String path, int version, Consumer<KeeperError> done) {
    this.<Delete.Response>retryWrite(
        callback -> zk.delete(path, version, callback), result -> done.accept(result.error()));
  }

  public void multi(
      List<ZkMultiOperation> writes, Consumer<ZkOperationResult<Multi.Response>> done) {
    retryWrite(callback -> zk.multi(writes, callback), done);
  }

  public ZkMultiOperation createOp(String path, byte @Nullable [] data, CreateMode mode) {
    return new ZkMultiOperation.CreateNode(path, data, aclPolicy.aclFor(path), mode);
  }

  /**
   * Runs an asynchronous action for each item, with a bounded number in flight.
   *
   * @param action must run its second argument exactly once, when it is finished
   * @param done runs when all have finished
   */
  public <T> void forEach(Iterable<T> items, BiConsumer<T, Runnable> action, Runnable done) {
    new WindowedIteration<>(items.iterator(), MAX_IN_FLIGHT, action, done).start();
  }

  /**
   * Runs asynchronous steps concurrently, so that their ZooKeeper round trips overlap.
   *
   * @param steps the steps; each receives a callback, which it must run exactly once when it is
   *     finished
   * @param done runs when all steps have finished
   */
  public static void runConcurrently(List<Consumer<Runnable>> steps, Runnable done) {
    new WindowedIteration<>(steps.iterator(), MAX_IN_FLIGHT, Consumer::accept, done).start();
  }

  /**
   * Also waits until there is room for the watch. Callers take a failed read for a missing znode.
   */
  private <T> void retryRead(
      String path,
      Consumer<Consumer<ZkOperationResult<T>>> read,
      Consumer<ZkOperationResult<T>> done) {
    retryOnConnectionLoss(
        read,
        result -> {
          if (result.error() == KeeperError.QUOTA_EXCEEDED && !closed) {
            if (!warnedOfWatches) {
              warnedOfWatches = true;
              log.warn(
                  "ZooKeeper has no room for the broker's watches, will retry; raise its heap path={}",
                  path);
            }
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, zk.executor())
                .execute(() -> retryRead(path, read, done));
          } else {
            done.accept(result);
          }
        });
  }

  /**
   * Holds writes back until a new session is known to be with the current ZooKeeper, and not with a
   * backup.
   */
  public void holdWrites() {
    holding = true;
  }

  /** Sends the writes that were held; or fails them, and goes on holding. */
  public void releaseWrites(boolean send) {
    holding = !send;
    for (int count = held.size(); count > 0; count--) {
      held.remove().accept(send);
    }
  }

  private <T> void retryWrite(
      Consumer<Consumer<ZkOperationResult<T>>> write, Consumer<ZkOperationResult<T>> done) {
    retryOnConnectionLoss(
        callback -> {
          if (!holding) {
            write.accept(callback);
          } else if (!held.offer(
              send -> {
                if (send) {
                  write.accept(callback);
                } else {
                  callback.accept(new ZkOperationResult<>(KeeperError.SESSION_EXPIRED, null));
                }
              })) {
            zk.executor()
                .execute(
                    () -> callback.accept(new ZkOperationResult<>(KeeperError.THROTTLED_OP, null)));
          }
        },
        done);
  }

  private <T> void retryOnConnectionLoss(
      Consumer<Consumer<ZkOperationResult<T>>> operation, Consumer<ZkOperationResult<T>> done) {
    operation.accept(result -> {
      if (result.error() == KeeperError.CONNECTION_LOSS && !closed) {
        retryOnConnectionLoss(operation, done);
      } else if (result.error() == KeeperError.SYSTEM_ERROR) {
        // Castellan's ZooKeeper reports a full heap so. To the broker it is one more quota.
        invokeCallback(new ZkOperationResult<>(KeeperError.QUOTA_EXCEEDED, result.value()), done);
      } else {
        invokeCallback(result, done);
      }
    });
  }

  /**
   * Invokes a callback and logs a parse error instead of propagating it. Znodes may hold arbitrary
   * external data, which must not stop the lane.
   */
  private static <T> void invokeCallback(
      ZkOperationResult<T> result, Consumer<ZkOperationResult<T>> done) {
    try {
      done.accept(result);
    } catch (MalformedKafkaZnodeException e) {
      log.error("Ignoring a znode that cannot be parsed: {}", e.getMessage());
    }
  }

  /**
   * Runs an asynchronous action for each item of a collection, and limits how many of these actions
   * are in flight at once.
   */
  private static final class WindowedIteration<T> {
    private final Iterator<T> remaining;
    private final int window;
    private final BiConsumer<T, Runnable> action;
    private final Runnable done;
    private int inFlight;
    private boolean starting;

    WindowedIteration(
        Iterator<T> remaining, int window, BiConsumer<T, Runnable> action, Runnable done) {
      this.remaining = remaining;
      this.window = window;
      this.action = action;
      this.done = done;
    }

    void start() {
      starting = true;
      while (inFlight < window && remaining.hasNext()) {
        inFlight++;
        action.accept(remaining.next(), this::onItemDone);
      }
      starting = false;
      if (inFlight == 0 && !remaining.hasNext()) {
        done.run();
      }
    }

    private void onItemDone() {
      inFlight--;
      if (!starting) {
        start();
      }
    }
  }
}
