package io.castellan.server.zkclient;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One ZooKeeper operation from submission to completion. Owned by the session's event loop. */
final class PendingZkRequest<T> {
  final OpCode type;
  final int generation;
  final Consumer<JuteWriter> body;
  final @Nullable Watch watch;
  private final Function<JuteReader, T> reader;
  private final Consumer<ZkOperationResult<T>> callback;
  private final Executor executor;
  final long submittedNanos = System.nanoTime();
  int xid;

  /** The size of the frame, once it has been written. */
  int bytes;

  /**
   * The watch that a read registers when it succeeds. An exists request also registers its watch
   * when the node is missing.
   */
  record Watch(ZkClientWatchRegistry.Kind kind, String path) {}

  PendingZkRequest(
      OpCode type,
      int generation,
      Consumer<JuteWriter> body,
      Function<JuteReader, T> reader,
      @Nullable Watch watch,
      Executor executor,
      Consumer<ZkOperationResult<T>> callback) {
    this.type = type;
    this.generation = generation;
    this.body = body;
    this.reader = reader;
    this.watch = watch;
    this.executor = executor;
    this.callback = callback;
  }

  /** Decodes the response body. */
  ZkOperationResult<T> read(JuteReader body) {
    return ZkOperationResult.of(reader.apply(body));
  }

  void complete(ZkOperationResult<T> result) {
    executor.execute(() -> callback.accept(result));
  }

  void fail(KeeperError error) {
    complete(ZkOperationResult.failed(error));
  }
}
