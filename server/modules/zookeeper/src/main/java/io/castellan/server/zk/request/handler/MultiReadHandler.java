package io.castellan.server.zk.request.handler;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.ErrorResult;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.MultiRead;
import io.castellan.zk.protocol.message.MultiReadOp;
import io.castellan.zk.protocol.message.MultiResult;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles multiRead (22), a batch of getData and getChildren operations that succeed or fail
 * independently. Their watch flags are ignored, as in Apache ZooKeeper.
 */
final class MultiReadHandler implements ZkReadRequestHandler<MultiRead.Request> {
  private static final Logger log = LoggerFactory.getLogger(MultiReadHandler.class);

  /** The size in bytes of one multiRead result's header plus its error code or length field. */
  private static final int RESULT_BYTES = 13;

  @Override
  public MultiRead.Request decode(JuteReader reader) {
    return MultiRead.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "MLTR";
  }

  @Override
  public ZkResponseBody handle(MultiRead.Request request, ZkServerCnxn client) {
    List<MultiReadOp> ops = request.ops();
    if (ops.size() > client.limits().maxMultiOps()) {
      return reject(client, ZkRequestLimits.MULTI_OPS, client.limits().maxMultiOps(), ops);
    }
    List<Lookup> lookups = new ArrayList<>(ops.size());
    IdentityHashMap<Znode, Long> childListBytes = new IdentityHashMap<>();
    long responseBytes = 0;
    for (MultiReadOp op : ops) {
      if (JuteNullStringMarker.is(pathOf(op))) {
        return new Results(KeeperError.MARSHALLING_ERROR, lookups);
      }
      Lookup lookup = lookUp(op, client);
      responseBytes += lookup.bytes(childListBytes);
      if (responseBytes > client.limits().maxMultiReadBytes()) {
        return reject(
            client, ZkRequestLimits.MULTI_READ_BYTES, client.limits().maxMultiReadBytes(), ops);
      }
      lookups.add(lookup);
    }
    lookups.forEach(lookup -> lookup.count(client));
    return new Results(KeeperError.OK, lookups);
  }

  private static ZkResponseBody reject(
      ZkServerCnxn client, String property, int limit, List<MultiReadOp> ops) {
    log.warn(
        "Rejected a multiRead that exceeds a limit; split it or raise -D{} limit={} operations={}"
            + " session=0x{} client={}",
        property,
        limit,
        ops.size(),
        client.sessionIdHex(),
        client.remoteAddress());
    return ZkResponseBody.error(KeeperError.BAD_ARGUMENTS);
  }

  private static String pathOf(MultiReadOp op) {
    return op instanceof GetData.Request get ? get.path() : ((GetChildren.Request) op).path();
  }

  private static Lookup lookUp(MultiReadOp op, ZkServerCnxn client) {
    Znode node = client.image().find(pathOf(op));
    if (node == null) {
      return new Lookup(op, null, KeeperError.NO_NODE);
    }
    return client.canRead(node)
        ? new Lookup(op, node, KeeperError.OK)
        : new Lookup(op, null, KeeperError.NO_AUTH);
  }

  /** The outcome of looking up one operation of a multiRead: either the znode or an error. */
  private record Lookup(MultiReadOp op, @Nullable Znode node, KeeperError error) {
    long bytes(IdentityHashMap<Znode, Long> childListBytes) {
      if (node == null) {
        return RESULT_BYTES;
      }
      return RESULT_BYTES
          + (op instanceof GetData.Request
              ? node.dataBytes() + Stat.BYTES
              : childListBytes.computeIfAbsent(node, parent -> parent.children().nameListBytes()));
    }

    void count(ZkServerCnxn client) {
      if (node != null) {
        client.countRead(pathOf(op), op instanceof GetData.Request ? node.dataBytes() : 0);
      }
    }

    MultiResult result() {
      if (node == null) {
        return new ErrorResult(error.code());
      }
      return op instanceof GetData.Request
          ? new GetData.Response(node.data(), node.stat())
          : new GetChildren.Response(node.children().names());
    }
  }

  /**
   * The multiRead response. While it is queued it holds only references to znodes; each result
   * record is built when the response is serialized. As in Apache ZooKeeper, an error response
   * still contains the results of the operations before the error.
   */
  private record Results(KeeperError error, List<Lookup> lookups) implements ZkResponseBody {
    @Override
    public void write(JuteWriter writer) {
      MultiResult.writeAll(
          new AbstractList<>() {
            @Override
            public MultiResult get(int index) {
              return lookups.get(index).result();
            }

            @Override
            public int size() {
              return lookups.size();
            }
          },
          writer);
    }
  }
}
