package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.TxnLogEntry;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.SnapStream;
import org.apache.zookeeper.server.persistence.TxnLog.TxnIterator;
import org.apache.zookeeper.server.persistence.Util;
import org.apache.zookeeper.server.util.SerializeUtils;
import org.apache.zookeeper.txn.SetDataTxn;
import org.apache.zookeeper.txn.TxnHeader;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that Castellan reads the logs and snapshots that Apache ZooKeeper's classes write, and the
 * reverse.
 */
class ApacheZkFileFormatTest {
  @TempDir Path directory;
  private ZkDataDirLayout layout;

  @BeforeEach
  void makeLayout() {
    layout = ZkDataDirLayout.open(directory.resolve("castellan"), directory.resolve("castellan"));
  }

  @Test
  void writesSameTxnLogBytesAsApacheZooKeeper() throws Exception {
    List<LoggedTxn> txns = LongStream.rangeClosed(1, 30).mapToObj(TxnLogFixtures::create).toList();
    Path apache = Files.createDirectories(directory.resolve("apache"));
    // This default is static, and another test's Apache server may have changed it.
    FileTxnLog.setPreallocSize(64 << 20);
    FileTxnLog apacheLog = new FileTxnLog(apache.toFile());
    for (LoggedTxn txn : txns) {
      TxnLogEntry entry = SerializeUtils.deserializeTxn(bytes(txn));
      Request request = new Request(entry.getHeader(), entry.getTxn(), entry.getDigest());
      apacheLog.append(request);
    }
    apacheLog.commit();
    apacheLog.close();
    try (TxnLog log =
        new TxnLog(
            layout, ZkTxnLogConfig.DEFAULT, System::nanoTime, new ZooKeeperMetrics().txnLog())) {
      txns.forEach(log::append);
      // These transactions fit on one disk page, so Castellan adds no markers for detecting torn
      // writes. Its log can therefore be identical to Apache ZooKeeper's.
      log.fsync();
    }
    assertEquals(-1, Files.mismatch(apache.resolve("log.1"), layout.log(1)));
    assertEquals(67_108_880, Files.size(layout.log(1)));
  }

  @Test
  void apacheReadsCastellanLogAcrossSeveralFiles() throws Exception {
    ZkTxnLogConfig small = new ZkTxnLogConfig(4096, 20_000, true, 1000);
    try (TxnLog log =
        new TxnLog(layout, small, System::nanoTime, new ZooKeeperMetrics().txnLog())) {
      for (long zxid = 1; zxid <= 500; zxid++) {
        log.append(TxnLogFixtures.create(zxid));
        if (zxid % 70 == 0) {
          log.fsync();
        }
      }
    }
    assertTrue(layout.logs().size() > 1);
    List<Long> zxids = new ArrayList<>();
    FileTxnLog apache = new FileTxnLog(layout.logDirectory().toFile());
    try (TxnIterator iterator = apache.read(1)) {
      do {
        byte[] txnBytes =
            Util.marshallTxnEntry(iterator.getHeader(), iterator.getTxn(), iterator.getDigest());
        zxids.add(iterator.getHeader().getZxid());
        assertArrayEquals(bytes(TxnLogFixtures.create(zxids.size())), txnBytes);
      } while (iterator.next());
    }
    assertEquals(LongStream.rangeClosed(1, 500).boxed().toList(), zxids);
  }

  @Test
  void loadingAndRewritingApacheSnapshotGivesIdenticalBytes() throws Exception {
    DataTree tree = apacheTree();
    Map<Long, Integer> sessions = new HashMap<>(Map.of(5L, 30_000));
    Path apache = Files.createDirectories(directory.resolve("apache")).resolve("snapshot.9");
    new FileSnap(directory.resolve("apache").toFile())
        .serialize(tree, sessions, apache.toFile(), false);

    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkSnapshotReader.read(
        new ZkDataDirLayout.ZxidFile(apache, 9),
        sink,
        TxnLogFixtures.MAX_LENGTH_BYTES,
        System::nanoTime);
    assertTrue(sink.complete);
    assertEquals(nodeCount(tree), sink.nodes.size());
    assertEquals(sessions, sink.sessions);

    sink.digest = new TxnDigest(TxnDigest.VERSION, tree.getTreeDigest());
    Path castellan = ZkSnapshotFileWriter.write(layout, sink, ZkSnapshotConfig.DEFAULT);
    assertArrayEquals(Files.readAllBytes(apache), Files.readAllBytes(castellan));
  }

  @ParameterizedTest
  @EnumSource(ZkSnapshotCompression.class)
  void apacheReadsCastellanSnapshot(ZkSnapshotCompression compression) throws Exception {
    RecordingSnapshotAndTxnVisitor sink = apacheSnapshot();
    Path castellan =
        ZkSnapshotFileWriter.write(layout, sink, new ZkSnapshotConfig(true, true, compression));
    DataTree read = new DataTree();
    Map<Long, Integer> sessions = new HashMap<>();
    assertEquals(9, new FileSnap(layout.snapshotDirectory().toFile()).deserialize(read, sessions));
    assertEquals(sink.nodes.size(), nodeCount(read));
    assertEquals(sink.sessions, sessions);
    assertEquals(apacheTree().getTreeDigest(), read.getTreeDigest());

    RecordingSnapshotAndTxnVisitor again = new RecordingSnapshotAndTxnVisitor();
    ZkSnapshotReader.read(
        new ZkDataDirLayout.ZxidFile(castellan, 9),
        again,
        TxnLogFixtures.MAX_LENGTH_BYTES,
        System::nanoTime);
    assertEquals(sink.nodes.size(), again.nodes.size());
  }

  @ParameterizedTest
  @EnumSource(ZkSnapshotCompression.class)
  void readsCompressedApacheSnapshot(ZkSnapshotCompression compression) throws Exception {
    Path apache =
        Files.createDirectories(directory.resolve("apache"))
            .resolve("snapshot.9" + compression.suffix());
    SnapStream.setStreamMode(
        switch (compression) {
          case NONE -> SnapStream.StreamMode.CHECKED;
          case GZ -> SnapStream.StreamMode.GZIP;
          case SNAPPY -> SnapStream.StreamMode.SNAPPY;
        });
    try {
      new FileSnap(directory.resolve("apache").toFile())
          .serialize(apacheTree(), new HashMap<>(), apache.toFile(), false);
    } finally {
      SnapStream.setStreamMode(SnapStream.StreamMode.CHECKED);
    }
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkSnapshotReader.read(
        new ZkDataDirLayout.ZxidFile(apache, 9),
        sink,
        TxnLogFixtures.MAX_LENGTH_BYTES,
        System::nanoTime);
    assertEquals(nodeCount(apacheTree()), sink.nodes.size());
  }

  @Test
  void readsSnapshotsThatLackDigestOrLastZxidTrailer() throws Exception {
    RecordingSnapshotAndTxnVisitor sink = apacheSnapshot();
    for (ZkSnapshotConfig form :
        List.of(
            new ZkSnapshotConfig(false, false, ZkSnapshotCompression.NONE),
            new ZkSnapshotConfig(true, false, ZkSnapshotCompression.NONE))) {
      Path file = ZkSnapshotFileWriter.write(layout, sink, form);
      RecordingSnapshotAndTxnVisitor again = new RecordingSnapshotAndTxnVisitor();
      ZkSnapshotReader.read(
          new ZkDataDirLayout.ZxidFile(file, 9),
          again,
          TxnLogFixtures.MAX_LENGTH_BYTES,
          System::nanoTime);
      assertEquals(sink.nodes.size(), again.nodes.size());
    }
  }

  @Test
  void readsLogEntriesWithoutDigest() {
    LoggedTxn withDigest = TxnLogFixtures.create(1);
    try (TxnLog log =
        new TxnLog(
            layout, ZkTxnLogConfig.DEFAULT, System::nanoTime, new ZooKeeperMetrics().txnLog())) {
      log.append(new LoggedTxn(withDigest.header(), withDigest.txn(), null));
    }
    try (TxnLogFileReader reader =
        new TxnLogFileReader(layout.log(1), TxnLogFixtures.MAX_LENGTH_BYTES)) {
      TxnLogFileReader.Entry entry = java.util.Objects.requireNonNull(reader.next());
      assertFalse(Arrays.equals(bytes(withDigest), ByteBufUtil.getBytes(entry.txnBytes())));
      assertEquals(withDigest.header(), reader.decode(entry).header());
    }
  }

  private RecordingSnapshotAndTxnVisitor apacheSnapshot() throws Exception {
    DataTree tree = apacheTree();
    Path apache = Files.createDirectories(directory.resolve("apache")).resolve("snapshot.9");
    new FileSnap(directory.resolve("apache").toFile())
        .serialize(tree, new HashMap<>(Map.of(5L, 30_000)), apache.toFile(), false);
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkSnapshotReader.read(
        new ZkDataDirLayout.ZxidFile(apache, 9),
        sink,
        TxnLogFixtures.MAX_LENGTH_BYTES,
        System::nanoTime);
    sink.digest = new TxnDigest(TxnDigest.VERSION, tree.getTreeDigest());
    return sink;
  }

  /**
   * Builds an Apache ZooKeeper DataTree. Open ACLs are passed as null, because Apache ZooKeeper
   * would otherwise give them an unnecessary entry in the ACL table.
   */
  private static DataTree apacheTree() throws Exception {
    DataTree tree = new DataTree();
    byte[] data = "data".getBytes(StandardCharsets.UTF_8);
    tree.createNode("/a", data, null, 0, 1, 1, 1000);
    tree.createNode("/a/b", null, ZooDefs.Ids.READ_ACL_UNSAFE, 0, 1, 2, 2000);
    tree.createNode("/a/\u00fc", new byte[0], ZooDefs.Ids.READ_ACL_UNSAFE, 5, 2, 3, 3000);
    tree.createNode("/big", new byte[300_000], null, 0, 1, 4, 4000);
    tree.setData("/a", data, 1, 5, 5000);
    // Apache's DataTree records a digest only in processTxn, so apply the last change as a
    // transaction.
    tree.processTxn(
        new TxnHeader(5, 1, 9, 9000, OpCode.SET_DATA.code()), new SetDataTxn("/a", data, 2));
    return tree;
  }

  /**
   * Returns the number of distinct nodes. Apache ZooKeeper's own count is one higher, because its
   * tree stores the root under two paths.
   */
  private static int nodeCount(DataTree tree) {
    return tree.getNodeCount() - 1;
  }

  private static byte[] bytes(LoggedTxn txn) {
    ByteBuf buf = Unpooled.buffer();
    txn.write(new JuteWriter(buf));
    return ByteBufUtil.getBytes(buf);
  }
}
