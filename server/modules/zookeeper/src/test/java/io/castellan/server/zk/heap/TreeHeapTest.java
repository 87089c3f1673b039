package io.castellan.server.zk.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the estimate of a tree's heap, and loading a tree that does not fit. */
class TreeHeapTest {
  private static final byte[] LARGE = new byte[400_000];

  private final ZnodeTree tree = new ZnodeTree(DataTreeOptions.DEFAULT);
  private long zxid;

  @Test
  void changedTreeHasTheSizeOfItsSnapshot() {
    Random random = new Random(1);
    for (int i = 0; i < 20_000; i++) {
      // "Aa" and "BB" have the same hash.
      String path = "/" + random.nextInt(500) + (random.nextBoolean() ? "Aa" : "BB");
      List<Acl> acl = List.of(new Acl(1, new Id("digest", "u:" + random.nextInt(300))));
      byte[] data = new byte[random.nextInt(100)];
      tree.apply(
          logged(
              switch (random.nextInt(4)) {
                case 0 -> new CreateTxn(path, data, acl, random.nextBoolean(), i + 1);
                case 1 -> new SetDataTxn(path, data, i + 1);
                case 2 -> new SetAclTxn(path, acl, i + 1);
                default -> new DeleteTxn(path);
              }));
    }
    ZnodeTree loaded = new ZnodeTree(DataTreeOptions.DEFAULT);
    load(new BoundedTreeLoader(loaded));
    assertEquals(loaded.heapBytes(), tree.heapBytes());
    assertEquals(loaded.image().ephemeralBytes(), tree.image().ephemeralBytes());
  }

  @Test
  void overwrittenDataCountsOnceWhileASnapshotHoldsIt() {
    tree.apply(create("/a"));
    tree.apply(create("/b"));
    AtomicBoolean held = new AtomicBoolean(true);
    tree.holdWhile(held::get);
    for (int version = 1; version < 5; version++) {
      tree.apply(logged(new SetDataTxn("/a", LARGE, version)));
    }
    assertEquals(1, tree.heldBytes() / LARGE.length);
    held.set(false);
    assertEquals(0, tree.heldBytes());
  }

  @Test
  void failedLoadNamesTheHeapForTheSnapshotAndTheLog() {
    for (int i = 0; i < 500; i++) {
      tree.apply(create("/snapshot" + i));
    }
    ZnodeTree target = new ZnodeTree(DataTreeOptions.DEFAULT);
    BoundedTreeLoader loader = new BoundedTreeLoader(target, bytes -> bytes < 10_000_000);
    assertFalse(load(loader));
    for (int i = 0; i < 500; i++) {
      LoggedTxn txn = create("/log" + i);
      tree.apply(txn);
      assertFalse(loader.replay(txn));
    }
    assertTrue(target.heapBytes() < LARGE.length);
    String message =
        String.valueOf(
            assertThrows(HeapTooSmallException.class, () -> loader.check("here")).getMessage());
    assertTrue(message.contains("-Xmx" + StateBudget.heapMibFor(tree.heapBytes()) + "m"), message);

    // Recovery starts again with an older snapshot if this one turns out to be corrupt.
    loader.beginLoad(0);
    assertTrue(loader.endLoad());
    loader.check("here");
  }

  private boolean load(BoundedTreeLoader loader) {
    loader.beginLoad(zxid);
    tree.image()
        .forEach(
            (path, node) -> loader.loadNode(path, node.data(), node.acl(), node.statPersisted()));
    return loader.endLoad();
  }

  private LoggedTxn create(String path) {
    return logged(new CreateTxn(path, LARGE, Acl.OPEN, false, (int) zxid + 1));
  }

  private LoggedTxn logged(Txn txn) {
    return new LoggedTxn(new TxnHeader(1, 0, ++zxid, 0, 0), txn, null);
  }
}
