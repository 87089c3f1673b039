package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.jute.JuteReader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles setWatches (101) and setWatches2 (105), which restore watches after a reconnect and send
 * the events that the client missed.
 *
 * <p>As in Apache ZooKeeper, the watches are restored in request order. Processing stops with a
 * marshalling error at a null path list, or at a null path of a one-time watch. Watches restored
 * before the error stay set.
 */
final class SetWatchesHandler implements ZkReadRequestHandler<SetWatchesHandler.Request> {
  /** The path lists (Jute vectors) of a setWatches request, in wire order. */
  enum Vector {
    DATA,
    EXIST,
    CHILD,
    PERSISTENT,
    PERSISTENT_RECURSIVE
  }

  /**
   * One of the path lists in a setWatches request, such as the data watches. The paths are null if
   * the client sent a null list.
   */
  record Watches(Vector vector, @Nullable List<String> paths) {}

  /** A decoded setWatches or setWatches2 request. */
  record Request(long relativeZxid, List<Watches> watches) {}

  /** The handler of setWatches. */
  static final SetWatchesHandler V1 =
      new SetWatchesHandler("SETW", List.of(Vector.DATA, Vector.EXIST, Vector.CHILD));

  /** The handler of setWatches2. */
  static final SetWatchesHandler V2 = new SetWatchesHandler("STW2", List.of(Vector.values()));

  private final String shortName;
  private final List<Vector> vectors;

  private SetWatchesHandler(String shortName, List<Vector> vectors) {
    this.shortName = shortName;
    this.vectors = vectors;
  }

  @Override
  public Request decode(JuteReader reader) {
    long relativeZxid = reader.readLong("relativeZxid");
    List<Watches> watches = new ArrayList<>(vectors.size());
    for (Vector vector : vectors) {
      watches.add(
          new Watches(
              vector,
              reader.readNullableList(
                  "watches", Integer.BYTES, in -> in.readStringOrMarker("path"))));
    }
    return new Request(relativeZxid, watches);
  }

  @Override
  public String shortName() {
    return shortName;
  }

  @Override
  public ZkResponseBody handle(Request request, ZkServerCnxn client) {
    WatchRestorer restorer = new WatchRestorer(client, request.relativeZxid());
    for (Watches watches : request.watches()) {
      List<String> paths = watches.paths();
      if (paths == null) {
        return ZkResponseBody.error(KeeperError.MARSHALLING_ERROR);
      }
      int firstNull = paths.indexOf(JuteNullStringMarker.MARKER);
      List<String> beforeNull = firstNull < 0 ? paths : paths.subList(0, firstNull);
      switch (watches.vector()) {
        case DATA -> restorer.watchData(beforeNull);
        case EXIST -> restorer.watchExists(beforeNull);
        case CHILD -> restorer.watchChildren(beforeNull);
        case PERSISTENT -> restorer.watchPersistent(paths);
        case PERSISTENT_RECURSIVE -> restorer.watchRecursive(paths);
      }
      if (firstNull >= 0 && V1.vectors.contains(watches.vector())) {
        return ZkResponseBody.error(KeeperError.MARSHALLING_ERROR);
      }
    }
    return ZkResponseBody.EMPTY;
  }
}
