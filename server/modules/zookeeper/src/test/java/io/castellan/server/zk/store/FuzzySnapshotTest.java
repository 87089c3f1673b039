package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.testing.Seeds;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.jute.OutputArchive;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.TxnLogEntry;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.apache.zookeeper.server.util.SerializeUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Apache ZooKeeper goes on writing to its tree while it takes a snapshot. Such a snapshot, with the
 * log since it began, must load as the tree that the whole log produces.
 */
class FuzzySnapshotTest {
  private static final DataTreeOptions OPTIONS = new DataTreeOptions(true, false, false);
  private static final long SESSION = 7;

  @TempDir Path directory;

  @Test
  void replayRestoresTheTreeWithoutADigestMismatch() throws IOException {
    for (int seed = 0; seed < Seeds.count(200); seed++) {
      BusyTree apache = new BusyTree(seed);
      apache.write(30);
      int start = apache.log.size();
      Path file = directory.resolve("snapshot." + Integer.toHexString(start));
      new FileSnap(directory.toFile()).serialize(apache, Map.of(), file.toFile(), false);
      apache.write(seed % 3);

      ZnodeTree tree = new ZnodeTree(OPTIONS);
      DataTreeLoader loader = new DataTreeLoader(tree);
      ZkSnapshotReader.read(
          new ZkDataDirLayout.ZxidFile(file, start),
          loader,
          TxnLogFixtures.MAX_LENGTH_BYTES,
          System::nanoTime);
      apache.log.stream().skip(start).forEach(loader::replay);
      loader.finish(file);

      assertEquals(describe(apache.model), describe(tree), "seed " + seed);
      assertEquals(0, tree.digestMismatchCount(), "seed " + seed);
    }
  }

  @Test
  void aclThatNoTransactionRestoresIsReported() {
    StatPersisted stat = new StatPersisted(0, 0, 0, 0, 0, 0, 0, 0, 0);
    try (LoggerCapture log = new LoggerCapture(DataTreeLoader.class)) {
      DataTreeLoader loader = new DataTreeLoader(new ZnodeTree(OPTIONS));
      loader.beginLoad(0);
      loader.loadNode("/", null, List.of(new Acl(0, Id.ANYONE)), stat);
      loader.loadNode("/node-1", null, ZnodeTree.UNKNOWN_ACL, stat);
      loader.loadNode("/node-2", null, ZnodeTree.UNKNOWN_ACL, stat);
      loader.endLoad();
      loader.replay(TxnLogFixtures.withoutDigest(1));
      loader.finish(directory);

      assertLinesMatch(List.of(".*denies all access.* path=/node-2 .*"), log.lines());
    }
  }

  private static Map<String, Object> describe(ZnodeTree tree) {
    Map<String, Object> nodes = new TreeMap<>();
    tree.image()
        .forEach((path, node) -> {
          if (!path.startsWith(ImmutableDataTree.ZOOKEEPER)) {
            nodes.put(path, List.of(Arrays.toString(node.data()), node.acl(), node.stat()));
          }
        });
    nodes.put("count", tree.image().count());
    nodes.put("ephemerals", tree.ephemerals().of(SESSION).stream().sorted().toList());
    return nodes;
  }

  /** Apache's tree, which takes random writes after each znode that it serializes. */
  private static final class BusyTree extends DataTree {
    final ZnodeTree model = new ZnodeTree(OPTIONS);
    final List<LoggedTxn> log = new ArrayList<>();
    private final Random random;

    BusyTree(int seed) {
      random = new Random(seed);
    }

    @Override
    public void serializeNodeData(OutputArchive out, String path, DataNode node)
        throws IOException {
      super.serializeNodeData(out, path, node);
      write(random.nextInt(30));
    }

    void write(int attempts) throws IOException {
      for (int i = 0; i < attempts; i++) {
        String path = "/" + random.nextInt(3) + "/x".repeat(random.nextInt(3));
        Znode node = model.image().find(path);
        Znode parent = model.image().find(ImmutableDataTree.parentOf(path));
        byte[] data = {(byte) random.nextInt()};
        List<Acl> acl = List.of(new Acl(1 + random.nextInt(31), Id.ANYONE));
        int choice = random.nextInt(6);
        if (node == null) {
          if (parent != null && !parent.isEphemeral()) {
            apply(OpCode.CREATE, new CreateTxn(path, data, acl, choice < 2, parent.cversion() + 1));
          }
        } else if (choice == 0) {
          apply(OpCode.SET_DATA, new SetDataTxn(path, data, node.version() + 1));
        } else if (choice == 1) {
          apply(OpCode.SET_ACL, new SetAclTxn(path, acl, node.aversion() + 1));
        } else if (choice == 2) {
          apply(
              OpCode.CLOSE_SESSION,
              new CloseSessionTxn(List.copyOf(model.ephemerals().of(SESSION))));
        } else if (node.children().count() == 0) {
          apply(OpCode.DELETE, new DeleteTxn(path));
        }
      }
    }

    private void apply(OpCode op, Txn txn) throws IOException {
      int zxid = log.size() + 1;
      TxnHeader header = new TxnHeader(SESSION, zxid, zxid, 1_700_000_000_000L + zxid, op.code());
      LoggedTxn logged = new LoggedTxn(header, txn, null);
      model.apply(logged);
      ByteBuf bytes = Unpooled.buffer();
      logged.write(new JuteWriter(bytes));
      TxnLogEntry entry = SerializeUtils.deserializeTxn(ByteBufUtil.getBytes(bytes));
      processTxn(entry.getHeader(), entry.getTxn());
      log.add(new LoggedTxn(header, txn, new TxnDigest(TxnDigest.VERSION, getTreeDigest())));
    }
  }
}
