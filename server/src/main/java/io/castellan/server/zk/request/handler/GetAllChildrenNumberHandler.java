package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ReadHandler;
import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.server.zk.tree.TreeImage;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetAllChildrenNumber;

/**
 * Handles getAllChildrenNumber (104), which returns a znode's number of descendants. The data tree
 * maintains that count.
 */
final class GetAllChildrenNumberHandler implements ReadHandler<GetAllChildrenNumber.Request> {
  @Override
  public GetAllChildrenNumber.Request decode(JuteReader reader) {
    return GetAllChildrenNumber.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETACN";
  }

  @Override
  public ResponseBody handle(GetAllChildrenNumber.Request request, ZkClientState client) {
    // For the path "", Apache ZooKeeper also counts the root itself, because "/" is a path below
    // "".
    int rootAdjustment = request.path().isEmpty() ? 1 : 0;
    return ReadHandlers.readZnode(
        client,
        request.path(),
        node -> writer -> writer.writeInt(TreeImage.descendantCount(node) + rootAdjustment));
  }
}
