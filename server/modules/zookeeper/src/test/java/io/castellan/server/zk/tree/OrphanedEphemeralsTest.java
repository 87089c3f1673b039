package io.castellan.server.zk.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

class OrphanedEphemeralsTest {
  @Test
  void keepsTtlZnodesWhileTtlSupportIsOff() {
    ZnodeTree tree = new ZnodeTree(new DataTreeOptions(false, false, false));
    tree.apply(
        txn(1, OpCode.CREATE_TTL, new CreateTtlTxn("/ttl", new byte[0], Acl.OPEN, 1, 60_000)));
    tree.apply(txn(2, OpCode.CREATE, new CreateTxn("/orphan", new byte[0], Acl.OPEN, true, 2)));

    assertEquals(
        List.of("/orphan"),
        tree.deleteOrphanedEphemerals().stream().map(ZnodeChange::path).toList());
  }

  private static LoggedTxn txn(long zxid, OpCode type, Txn txn) {
    return new LoggedTxn(new TxnHeader(7, 0, zxid, 0, type.code()), txn, null);
  }
}
