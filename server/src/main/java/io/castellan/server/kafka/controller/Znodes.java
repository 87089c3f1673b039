package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.znodes.ZnodeFormatException;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkResult;
import io.castellan.server.zkclient.ZkWrite;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetData;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's ZooKeeper operations, each retried on connection loss. Owned by the controller lane,
 * where the callbacks run.
 */
final class Znodes {
  private static final Logger log = LoggerFactory.getLogger(Znodes.class);

  /** The maximum number of operations that one iteration keeps in flight. */
  private static final int WINDOW = 512;

  /** The number of znodes per multi-read request. */
  private static final int READ_TOGETHER = 200;

  /**
   * Limits concurrent multi-reads, because a session's responses are ordered and other requests
   * would wait behind thousands of znodes.
   */
  private static final int MOST_READS = 4;

  private final ZkClient zk;
  private final ZnodeAccess access;
  private boolean closed;

  /** Cleared once the server turns out not to support multi-read. */
  private boolean readsTogether = true;

  Znodes(ZkClient zk, ZnodeAccess access) {
    this.zk = zk;
    this.access = access;
  }

  /** Stops retrying. */
  void close() {
    closed = true;
  }

  long sessionId() {
    return zk.sessionId();
  }

  void createChroot(Consumer<KeeperError> done) {
    zk.createChroot(
        access.of("/"),
        error -> {
          if (error == KeeperError.CONNECTION_LOSS && !closed) {
            createChroot(done);
          } else {
            done.accept(error);
          }
        });
  }

  void create(
      String path,
      byte @Nullable [] data,
      CreateMode mode,
      Consumer<ZkResult<Create.Response>> done) {
    repeat(again -> zk.create(path, data, access.of(path), mode, again), done);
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
        ignored -> createAll(paths.subList(1, paths.size()), done));
  }

  void exists(String path, boolean watch, Consumer<ZkResult<Exists.Response>> done) {
    repeat(again -> zk.exists(path, watch, again), done);
  }

  void read(String path, boolean watch, Consumer<ZkResult<GetData.Response>> done) {
    repeat(again -> zk.getData(path, watch, again), done);
  }

  /**
   * Reads many znodes without watches.
   *
   * @param pathOf returns an item's path
   * @param action receives each result
   * @param done runs after the last result
   */
  <T> void readAll(
      Collection<T> all,
      Function<T, String> pathOf,
      BiConsumer<T, ZkResult<GetData.Response>> each,
      Runnable done) {
    List<T> list = List.copyOf(all);
    List<List<T>> parts = new ArrayList<>();
    for (int from = 0; from < list.size(); from += READ_TOGETHER) {
      parts.add(list.subList(from, Math.min(list.size(), from + READ_TOGETHER)));
    }
    new Walk<>(
            parts.iterator(),
            MOST_READS,
            (part, next) -> readTogether(part, pathOf, each, next),
            done)
        .start();
  }

  private <T> void readTogether(
      List<T> part,
      Function<T, String> pathOf,
      BiConsumer<T, ZkResult<GetData.Response>> each,
      Runnable done) {
    if (part.size() == 1 || !readsTogether) {
      readApart(part, pathOf, each, done);
      return;
    }
    zk.getData(
        part.stream().map(pathOf).toList(),
        results -> {
          if (results.isOk()) {
            for (int i = 0; i < part.size(); i++) {
              T one = part.get(i);
              handOn(results.get().get(i), result -> each.accept(one, result));
            }
            done.run();
          } else {
            // A server before 3.6 closes the connection on a multi-read, which also fails other
            // requests in flight.
            readsTogether &= results.error() != KeeperError.UNIMPLEMENTED;
            readApart(part, pathOf, each, done);
          }
        });
  }

  private <T> void readApart(
      List<T> part,
      Function<T, String> pathOf,
      BiConsumer<T, ZkResult<GetData.Response>> each,
      Runnable done) {
    forEach(
        part,
        (one, next) ->
            read(
                pathOf.apply(one),
                false,
                result -> {
                  each.accept(one, result);
                  next.run();
                }),
        done);
  }

  void write(String path, byte[] data, int version, Consumer<ZkResult<SetData.Response>> done) {
    repeat(again -> zk.setData(path, data, version, again), done);
  }

  /** Writes a znode unconditionally, creating it if it is missing. */
  void put(String path, byte[] data, Consumer<KeeperError> done) {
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
                  put(path, data, done); // It was created concurrently.
                } else {
                  done.accept(created.error());
                }
              });
        });
  }

  void children(String path, boolean watch, Consumer<ZkResult<GetChildren.Response>> done) {
    repeat(again -> zk.getChildren(path, watch, again), done);
  }

  void delete(String path, Consumer<KeeperError> done) {
    delete(path, -1, done);
  }

  void delete(String path, int version, Consumer<KeeperError> done) {
    this.<Delete.Response>repeat(
        again -> zk.delete(path, version, again), result -> done.accept(result.error()));
  }

  void multi(List<ZkWrite> writes, Consumer<ZkResult<Multi.Response>> done) {
    repeat(again -> zk.multi(writes, again), done);
  }

  ZkWrite creation(String path, byte @Nullable [] data, CreateMode mode) {
    return new ZkWrite.CreateNode(path, data, access.of(path), mode);
  }

  /**
   * Runs an asynchronous action for each item, with a bounded number in flight.
   *
   * @param action must run its second argument exactly once, when it is finished
   * @param done runs when all have finished
   */
  <T> void forEach(Iterable<T> all, BiConsumer<T, Runnable> each, Runnable done) {
    new Walk<>(all.iterator(), WINDOW, each, done).start();
  }

  /**
   * Runs asynchronous steps concurrently, because sequential round trips dominate the cost on a
   * busy machine.
   *
   * @param action the steps, each of which must run its argument exactly once, when it is finished
   * @param done runs when all have finished
   */
  static void together(List<Consumer<Runnable>> each, Runnable done) {
    new Walk<>(each.iterator(), WINDOW, Consumer::accept, done).start();
  }

  private <T> void repeat(Consumer<Consumer<ZkResult<T>>> operation, Consumer<ZkResult<T>> done) {
    operation.accept(
        result -> {
          if (result.error() == KeeperError.CONNECTION_LOSS && !closed) {
            repeat(operation, done);
          } else {
            handOn(result, done);
          }
        });
  }

  /**
   * Invokes a callback and logs a parse error instead of propagating it. Znodes may hold arbitrary
   * external data, which must not stop the lane.
   */
  private static <T> void handOn(ZkResult<T> result, Consumer<ZkResult<T>> done) {
    try {
      done.accept(result);
    } catch (ZnodeFormatException e) {
      log.error("Ignoring a znode that cannot be parsed: {}", e.getMessage());
    }
  }

  /** An asynchronous iteration with a bounded number of items in flight. */
  private static final class Walk<T> {
    private final Iterator<T> rest;
    private final int window;
    private final BiConsumer<T, Runnable> each;
    private final Runnable done;
    private int underWay;
    private boolean starting;

    Walk(Iterator<T> rest, int window, BiConsumer<T, Runnable> each, Runnable done) {
      this.rest = rest;
      this.window = window;
      this.each = each;
      this.done = done;
    }

    void start() {
      starting = true;
      while (underWay < window && rest.hasNext()) {
        underWay++;
        each.accept(rest.next(), this::oneDone);
      }
      starting = false;
      if (underWay == 0 && !rest.hasNext()) {
        done.run();
      }
    }

    private void oneDone() {
      underWay--;
      if (!starting) {
        start();
      }
    }
  }
}
