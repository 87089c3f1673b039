package io.castellan.server.zkclient;

import io.castellan.server.metrics.ReadOnlyHistogram;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.ErrorResult;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetAcl;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiRead;
import io.castellan.zk.protocol.message.MultiReadOp;
import io.castellan.zk.protocol.message.MultiResult;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.message.Sync;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous ZooKeeper client. Any thread may submit operations to its session.
 *
 * <p>All callbacks and listener calls run on the given executor, in the order of the server's
 * responses. Paths in requests and responses are relative to the chroot. See {@link
 * ZkOperationResult} for the possible results.
 */
public final class ZkClient implements AutoCloseable {
  private final ZkClientSession session;
  private final Executor executor;
  private final Chroot chroot;

  private ZkClient(ZkClientSession session, Executor executor, Chroot chroot) {
    this.session = session;
    this.executor = executor;
    this.chroot = chroot;
  }

  /**
   * Starts a client, which connects in the background and retries indefinitely.
   *
   * @param executor a serial executor, normally a lane
   * @param listener receives session state changes and watch events
   */
  public static ZkClient start(
      ZkClientConnectionConfig servers,
      ZkClientSettings settings,
      Executor executor,
      ZkSessionEventListener listener) {
    Chroot chroot = new Chroot(settings.chroot());
    ZkClientSession session = new ZkClientSession(servers, settings, chroot, executor, listener);
    session.start();
    return new ZkClient(session, executor, chroot);
  }

  /** Returns the executor of the callbacks. */
  public Executor executor() {
    return executor;
  }

  /**
   * Returns the histogram of operation latencies in microseconds, measured from submission to the
   * server's response.
   */
  public ReadOnlyHistogram latencyMicros() {
    return session.latencyMicros();
  }

  /** Creates a node. The response has its path, including the suffix of a sequential node. */
  public void create(
      String path,
      byte @Nullable [] data,
      List<Acl> acl,
      CreateMode mode,
      Consumer<ZkOperationResult<Create.Response>> callback) {
    create(chroot.absolute(path), data, acl, mode, chroot::readCreateResponse, callback);
  }

  /**
   * Creates the chroot and any missing ancestors. The result is {@code OK} if the chroot exists
   * afterwards.
   */
  public void createChroot(List<Acl> acl, Consumer<KeeperError> callback) {
    createChroot(chroot.prefixes(), acl, callback);
  }

  /**
   * Deletes a node.
   *
   * @param version the expected version, or -1 for any
   */
  public void delete(
      String path, int version, Consumer<ZkOperationResult<Delete.Response>> callback) {
    Delete.Request request = new Delete.Request(chroot.absolute(path), version);
    submit(OpCode.DELETE, request::write, noBody -> new Delete.Response(), null, callback);
  }

  /** Checks whether a node exists, and optionally sets a watch on it or on its creation. */
  public void exists(
      String path, boolean watch, Consumer<ZkOperationResult<Exists.Response>> callback) {
    Exists.Request request = new Exists.Request(chroot.absolute(path), watch);
    submit(
        OpCode.EXISTS,
        request::write,
        Exists.Response::read,
        watch(watch, ZkClientWatchRegistry.Kind.EXISTS, request.path()),
        callback);
  }

  /** Reads a node, and optionally sets a watch if it exists. */
  public void getData(
      String path, boolean watch, Consumer<ZkOperationResult<GetData.Response>> callback) {
    GetData.Request request = new GetData.Request(chroot.absolute(path), watch);
    submit(
        OpCode.GET_DATA,
        request::write,
        GetData.Response::read,
        watch(watch, ZkClientWatchRegistry.Kind.DATA, request.path()),
        callback);
  }

  /**
   * Reads many nodes with one multiRead request, which needs ZooKeeper 3.6 or later. Older servers
   * respond with {@code UNIMPLEMENTED} and close the connection.
   *
   * @param callback receives one result per path, in order
   */
  public void getData(
      List<String> paths,
      Consumer<ZkOperationResult<List<ZkOperationResult<GetData.Response>>>> callback) {
    List<MultiReadOp> reads = new ArrayList<>(paths.size());
    for (String path : paths) {
      reads.add(new GetData.Request(chroot.absolute(path), false));
    }
    MultiRead.Request request = new MultiRead.Request(reads);
    submit(OpCode.MULTI_READ, request::write, ZkClient::readMultiReadResults, null, callback);
  }

  private static List<ZkOperationResult<GetData.Response>> readMultiReadResults(JuteReader reader) {
    List<ZkOperationResult<GetData.Response>> outcomes = new ArrayList<>();
    for (MultiResult result : MultiRead.Response.read(reader).results()) {
      if (result instanceof GetData.Response data) {
        outcomes.add(new ZkOperationResult<>(KeeperError.OK, data));
      } else {
        KeeperError error =
            result instanceof ErrorResult failed ? KeeperError.fromCode(failed.err()) : null;
        outcomes.add(ZkOperationResult.failed(error == null ? KeeperError.SYSTEM_ERROR : error));
      }
    }
    return outcomes;
  }

  /**
   * Sets a node's data.
   *
   * @param version the expected version, or -1 for any
   */
  public void setData(
      String path,
      byte @Nullable [] data,
      int version,
      Consumer<ZkOperationResult<SetData.Response>> callback) {
    SetData.Request request = new SetData.Request(chroot.absolute(path), data, version);
    submit(OpCode.SET_DATA, request::write, SetData.Response::read, null, callback);
  }

  /**
   * Lists a node's children in no particular order, and optionally sets a child watch if the node
   * exists.
   */
  public void getChildren(
      String path, boolean watch, Consumer<ZkOperationResult<GetChildren.Response>> callback) {
    GetChildren.Request request = new GetChildren.Request(chroot.absolute(path), watch);
    submit(
        OpCode.GET_CHILDREN,
        request::write,
        GetChildren.Response::read,
        watch(watch, ZkClientWatchRegistry.Kind.CHILD, request.path()),
        callback);
  }

  /**
   * Lists a node's children without keeping their names, for a list that may be very large.
   *
   * @param visitor receives each name, in no particular order, on the client's event loop
   * @param callback receives the number of children
   */
  public void forEachChild(
      String path, Consumer<String> visitor, Consumer<ZkOperationResult<Integer>> callback) {
    GetChildren.Request request = new GetChildren.Request(chroot.absolute(path), false);
    Function<JuteReader, Integer> readNames =
        reader -> {
          int count = Math.max(0, reader.readInt("children count"));
          for (int i = 0; i < count; i++) {
            visitor.accept(reader.readString("children"));
          }
          return count;
        };
    submit(OpCode.GET_CHILDREN, request::write, readNames, null, callback);
  }

  /** Reads a node's ACL. */
  public void getAcl(String path, Consumer<ZkOperationResult<GetAcl.Response>> callback) {
    GetAcl.Request request = new GetAcl.Request(chroot.absolute(path));
    submit(OpCode.GET_ACL, request::write, GetAcl.Response::read, null, callback);
  }

  /**
   * Sets a node's ACL.
   *
   * @param version the expected ACL version, or -1 for any
   */
  public void setAcl(
      String path,
      List<Acl> acl,
      int version,
      Consumer<ZkOperationResult<SetAcl.Response>> callback) {
    SetAcl.Request request = new SetAcl.Request(chroot.absolute(path), acl, version);
    submit(OpCode.SET_ACL, request::write, SetAcl.Response::read, null, callback);
  }

  /** Applies several writes atomically. */
  public void multi(
      List<ZkMultiOperation> writes, Consumer<ZkOperationResult<Multi.Response>> callback) {
    Multi.Request request = new Multi.Request(writes.stream().map(chroot::toMultiPart).toList());
    submit(OpCode.MULTI, request::write, chroot::readMultiResponse, null, callback);
  }

  /**
   * Replaces the ensemble's servers.
   *
   * @param members the server lines, separated by commas
   * @param version the expected version of the config
   */
  public void reconfig(
      String members, long version, Consumer<ZkOperationResult<Reconfig.Response>> callback) {
    Reconfig.Request request = new Reconfig.Request(null, null, members, version);
    submit(OpCode.RECONFIG, request::write, Reconfig.Response::read, null, callback);
  }

  /** Completes when the connected server has applied everything that the leader had committed. */
  public void sync(String path, Consumer<ZkOperationResult<Sync.Response>> callback) {
    Sync.Request request = new Sync.Request(chroot.absolute(path));
    submit(OpCode.SYNC, request::write, Sync.Response::read, null, callback);
  }

  /** Returns the current session id, or 0 if there is no session. */
  public long sessionId() {
    return session.sessionId();
  }

  /**
   * Closes the session, which deletes its ephemeral nodes, and waits up to a second for the
   * response. Must not be called on the client's event loop.
   *
   * @return whether the server responded; otherwise the session and its ephemeral nodes remain
   *     until it expires
   */
  public boolean closeAndConfirm() {
    return session.close();
  }

  /** Closes the session without waiting for the response. May be called on any thread. */
  public void closeAsync() {
    session.closeAsync();
  }

  /**
   * Stops the client without closing its ZooKeeper session, as if the process had been killed. The
   * session and its ephemeral nodes remain until the session expires.
   */
  public void abandon() {
    session.abandon();
  }

  /**
   * Closes the session as {@link #closeAndConfirm} does, but does not report whether the server
   * confirmed the close.
   */
  @Override
  public void close() {
    closeAndConfirm();
  }

  private void create(
      String absolute,
      byte @Nullable [] data,
      List<Acl> acl,
      CreateMode mode,
      Function<JuteReader, Create.Response> reader,
      Consumer<ZkOperationResult<Create.Response>> callback) {
    Create.Request request = new Create.Request(absolute, data, acl, mode.flags());
    submit(OpCode.CREATE, request::write, reader, null, callback);
  }

  private void createChroot(List<String> prefixes, List<Acl> acl, Consumer<KeeperError> callback) {
    if (prefixes.isEmpty()) {
      executor.execute(() -> callback.accept(KeeperError.OK));
      return;
    }
    create(
        prefixes.get(0),
        null,
        acl,
        CreateMode.PERSISTENT,
        Create.Response::read,
        result -> {
          if (result.isOk() || result.error() == KeeperError.NODE_EXISTS) {
            createChroot(prefixes.subList(1, prefixes.size()), acl, callback);
          } else {
            callback.accept(result.error());
          }
        });
  }

  private static PendingZkRequest.@Nullable Watch watch(
      boolean watch, ZkClientWatchRegistry.Kind kind, String absolutePath) {
    return watch ? new PendingZkRequest.Watch(kind, absolutePath) : null;
  }

  private <T> void submit(
      OpCode type,
      Consumer<JuteWriter> body,
      Function<JuteReader, T> reader,
      PendingZkRequest.@Nullable Watch watch,
      Consumer<ZkOperationResult<T>> callback) {
    session.submit(
        new PendingZkRequest<>(
            type, session.knownGeneration(), body, reader, watch, executor, callback));
  }

  /**
   * Sets whether to reconnect to a server whose zxid is below the last one seen, as when that came
   * from a backup that ran on.
   */
  public void acceptOlderServer(boolean accept) {
    session.acceptsOlderServer = accept;
  }
}
