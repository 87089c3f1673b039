package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetAllChildrenNumber;

/**
 * Handles getAllChildrenNumber (104), which returns a znode's number of descendants. The data tree
 * maintains that count.
 */
final class GetAllChildrenNumberHandler
    implements ZkReadRequestHandler<GetAllChildrenNumber.Request> {
  @Override
  public GetAllChildrenNumber.Request decode(JuteReader reader) {
    return GetAllChildrenNumber.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETACN";
  }

  @Override
  public ZkResponseBody handle(GetAllChildrenNumber.Request request, ZkServerCnxn client) {
    // Match a quirk of Apache ZooKeeper: for the empty path, it also counts the root znode "/" as a
    // descendant.
    int rootAdjustment = request.path().isEmpty() ? 1 : 0;
    return AclCheckingZnodeReader.readZnode(
        client,
        request.path(),
        node ->
            writer -> writer.writeInt(ImmutableDataTree.descendantCount(node) + rootAdjustment));
  }
}
