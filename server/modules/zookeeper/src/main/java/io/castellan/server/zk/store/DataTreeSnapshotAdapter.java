package io.castellan.server.zk.store;

import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Adapts an immutable tree image for writing as a snapshot. */
record DataTreeSnapshotAdapter(ZkSnapshotContents image) implements ZkDatabaseSnapshot {
  @Override
  public long zxid() {
    return image.zxid();
  }

  @Override
  public Map<Long, Integer> sessions() {
    return image.sessions();
  }

  @Override
  public void forEachNode(Visitor visitor) {
    image
        .tree()
        .forEach((path, node) -> visitor.node(path, node.data(), node.acl(), node.statPersisted()));
  }

  @Override
  public void forEachAcl(Consumer<List<Acl>> visitor) {
    image.tree().forEachNode(node -> visitor.accept(node.acl()));
  }

  @Override
  public @Nullable TxnDigest digest() {
    return image.tree().options().digestEnabled()
        ? new TxnDigest(TxnDigest.VERSION, image.tree().digest())
        : null;
  }
}
