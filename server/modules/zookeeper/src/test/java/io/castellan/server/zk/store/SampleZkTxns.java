package io.castellan.server.zk.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.txn.CheckVersionTxn;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.ArrayList;
import java.util.List;

/**
 * A short sequence of ZooKeeper transactions that includes every transaction type. The fuzz tests
 * use it as seed input.
 */
public final class SampleZkTxns {
  static final DataTreeOptions RULES = new DataTreeOptions(true, true, false);

  private final ZnodeTree tree = new ZnodeTree(RULES);
  private final List<LoggedTxn> txns = new ArrayList<>();

  private SampleZkTxns() {}

  /**
   * Returns a sample transaction history that starts at zxid 1. Its first transaction creates a
   * session and its last one closes that session.
   */
  public static List<LoggedTxn> history() {
    byte[] data = "count=9,bytes=99".getBytes(UTF_8);
    List<Acl> acl = List.of(new Acl(31, new Id("digest", "user:hash")));
    return new SampleZkTxns()
        .add(OpCode.CREATE_SESSION, new CreateSessionTxn(4000))
        .add(OpCode.CREATE, new CreateTxn("/a", data, Acl.OPEN, false, 1))
        .add(OpCode.CREATE2, new CreateTxn("/a/e", null, acl, true, 1))
        .add(OpCode.CREATE_CONTAINER, new CreateContainerTxn("/c", null, acl, 2))
        .add(OpCode.CREATE_TTL, new CreateTtlTxn("/c/t", data, acl, 1, 1000))
        .add(OpCode.CREATE, new CreateTxn("/zookeeper/quota/a", null, acl, false, 1))
        .add(
            OpCode.CREATE,
            new CreateTxn("/zookeeper/quota/a/zookeeper_limits", data, acl, false, 1))
        .add(
            OpCode.CREATE, new CreateTxn("/zookeeper/quota/a/zookeeper_stats", data, acl, false, 2))
        .add(OpCode.SET_ACL, new SetAclTxn("/a", acl, 1))
        .add(OpCode.ERROR, new ErrorTxn(-101))
        .add(
            OpCode.MULTI,
            new MultiTxn(
                List.of(
                    new MultiTxn.Part(OpCode.CHECK.code(), new CheckVersionTxn("/a", 0)),
                    new MultiTxn.Part(OpCode.SET_DATA.code(), new SetDataTxn("/a", null, 1)),
                    new MultiTxn.Part(
                        OpCode.CREATE.code(), new CreateTxn("/a/b", data, acl, false, 2)),
                    new MultiTxn.Part(OpCode.DELETE.code(), new DeleteTxn("/a/b")))))
        .add(OpCode.CLOSE_SESSION, new CloseSessionTxn(List.of("/a/e")))
        .txns;
  }

  private SampleZkTxns add(OpCode type, Txn txn) {
    TxnHeader header = new TxnHeader(7, txns.size(), txns.size() + 1, 1000, type.code());
    tree.apply(new LoggedTxn(header, txn, null));
    txns.add(new LoggedTxn(header, txn, new TxnDigest(TxnDigest.VERSION, tree.image().digest())));
    return this;
  }
}
