package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class ZkDataDirectoriesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "'', snapshot.0",
    "gz, snapshot.0.gz",
    "GZ, snapshot.0.gz",
    "snappy, snapshot.0.snappy",
    "lzma, snapshot.0"
  })
  void writesSnapshotWithConfiguredCompressionAndReadsItBack(String method, String name)
      throws IOException {
    startOnce(Map.of("snapshot.compression.method", method));
    assertEquals(List.of(name), snapshots());
    startOnce(Map.of());
    assertEquals(
        List.of(name), snapshots(), "the existing snapshot was loaded, so no new one is written");
  }

  @Test
  void snapshotOmitsDigestAndLastZxidWhenTheyAreDisabled() throws IOException {
    assertEquals(
        ZkSnapshotFormat.ZXID_TAIL_BYTES,
        snapshotBytes("a", Map.of())
            - snapshotBytes("b", Map.of("serializeLastProcessedZxid.enabled", "false")));
    assertEquals(
        ZkSnapshotFormat.ZXID_TAIL_BYTES + ZkSnapshotFormat.DIGEST_TAIL_BYTES,
        snapshotBytes("c", Map.of()) - snapshotBytes("d", Map.of("digest.enabled", "false")));
  }

  @Test
  void recoversFromLogWithoutSnapshotOnlyIfSnapshotTrustEmptyIsSet() throws IOException {
    TxnLogFixtures.write(ZkDataDirLayout.open(directory, directory), 1, 3);
    StorageException error =
        assertThrows(StorageException.class, () -> startOnce(Map.of("digest.enabled", "false")));
    assertTrue(
        String.valueOf(error.getMessage()).contains("zookeeper.snapshot.trust.empty"),
        error.getMessage());
    assertEquals(
        3, startOnce(Map.of("digest.enabled", "false", "snapshot.trust.empty", "true")).lastZxid());
  }

  @Test
  void rejectsMissingDirectoriesWhenAutocreateIsDisabled() {
    StorageException error =
        assertThrows(
            StorageException.class, () -> startOnce(Map.of("datadir.autocreate", "false")));
    assertTrue(
        String.valueOf(error.getMessage()).contains("zookeeper.datadir.autocreate"),
        error.getMessage());
  }

  @Test
  void emptyDataDirIsRejectedWithoutDbAutocreateOrInitializeFile() throws IOException {
    Map<String, String> noAutocreate = Map.of("db.autocreate", "false");
    StorageException error =
        assertThrows(StorageException.class, () -> startOnce(directory, noAutocreate));
    assertTrue(
        String.valueOf(error.getMessage()).contains("a file named initialize in " + directory),
        error.getMessage());
    assertEquals(List.of(), snapshots());

    Path initializeFile = Files.createFile(directory.resolve("initialize"));
    startOnce(directory, noAutocreate);
    assertEquals(List.of("snapshot.0"), snapshots());
    assertFalse(
        Files.exists(initializeFile), "the initialize file is deleted after the first start");
    startOnce(directory, noAutocreate);
  }

  @Test
  void countsDigestMismatchesDuringReplay() {
    startOnce(Map.of());
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    // The fixture writes these transactions with digests that do not match the tree.
    TxnLogFixtures.write(layout, 1, 3);
    assertEquals(3, startOnce(Map.of()).digestMismatchCount());
    assertEquals(0, startOnce(Map.of("digest.enabled", "false")).digestMismatchCount());
  }

  @Test
  void verifiesSnapshotDigestDuringTxnLogReplay() {
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    TxnLogFixtures.writeWithoutDigests(layout, 1, 3);
    ZnodeTree fullTree = startOnce(Map.of("snapshot.trust.empty", "true"));
    long digestOfThree = fullTree.image().digest();
    for (long digestZxid : new long[] {1, 3}) {
      for (long digest : new long[] {digestOfThree, digestOfThree + 1}) {
        ZnodeTree tree = new ZnodeTree(new DataTreeOptions(true, false, false));
        DataTreeLoader loader = new DataTreeLoader(tree);
        loader.beginLoad(0);
        loader.loadNode("/", null, Acl.OPEN, new StatPersisted(0, 0, 0, 0, 0, 0, 0, 0, 0));
        loader.loadDigest(digestZxid, new TxnDigest(TxnDigest.VERSION, digest));
        loader.endLoad();
        assertEquals(0, tree.digestMismatchCount(), "before replay");
        for (long zxid = 1; zxid <= 3; zxid++) {
          loader.replay(TxnLogFixtures.withoutDigest(zxid));
        }
        loader.finish(directory);
        boolean agrees = digestZxid == 3 && digest == digestOfThree;
        assertEquals(agrees ? 0 : 1, tree.digestMismatchCount());
      }
    }
  }

  @Test
  void logsSnapshotLoadProgressEveryFiveSeconds() {
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    RecordingSnapshotAndTxnVisitor tree = TxnLogFixtures.rootOnlyTree(1);
    for (int i = 0; i < 4096; i++) {
      tree.loadNode("/node-" + i, null, Acl.OPEN, new StatPersisted(1, 1, 0, 0, 0, 0, 0, 0, 1));
    }
    ZkSnapshotFileWriter.write(layout, tree, ZkSnapshotConfig.DEFAULT);
    Logger logger = (Logger) LoggerFactory.getLogger(ZkSnapshotReader.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    try {
      AtomicLong nanos = new AtomicLong();
      // The fake clock advances by 3 seconds each time it is read. The snapshot reader reads it
      // once per 1024 znodes.
      long step = TimeUnit.SECONDS.toNanos(3);
      new ZkDataRecovery(layout, ZkRecoveryConfig.DEFAULT, () -> nanos.addAndGet(step))
          .recover(new RecordingSnapshotAndTxnVisitor());
    } finally {
      logger.detachAppender(lines);
    }
    assertEquals(2, lines.list.size());
    assertTrue(lines.list.get(0).getFormattedMessage().contains("nodesLoaded=2048"));
    assertTrue(lines.list.get(1).getFormattedMessage().contains("nodesLoaded=4096"));
  }

  @Test
  void refusesAnEmptyOrOmittedDataLogDirUntilTheLossIsAccepted() throws IOException {
    Map<String, String> right = Map.of("dataLogDir", directory.resolve("log").toString());
    Map<String, String> wrong = Map.of("dataLogDir", directory.resolve("typo").toString());
    startOnce(right);
    TxnLogFixtures.writeWithoutDigests(
        ZkDataDirLayout.of(directory, directory.resolve("log")), 1, 3);

    assertThrows(StorageException.class, () -> startOnce(Map.of()));
    String refusal = assertThrows(StorageException.class, () -> startOnce(wrong)).toString();
    assertEquals(3, startOnce(right).lastZxid());
    Path typo = directory.resolve("typo");
    assertTrue(refusal.contains("castellan accept-loss " + directory + " " + typo), refusal);
    ZkDirectoryReport.of(directory, typo).losses().get(0).accept().run();
    assertEquals(0, startOnce(wrong).lastZxid());
  }

  @Test
  void purgeKeepsTheOnlyReadableSnapshotAndTheNewestDiscardedTrees() throws IOException {
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    for (int zxid = 1; zxid <= 5; zxid++) {
      Path file =
          ZkSnapshotFileWriter.write(
              layout, TxnLogFixtures.rootOnlyTree(zxid), ZkSnapshotConfig.DEFAULT);
      Files.copy(file, layout.nextDiscarded(10 - zxid, ZkSnapshotCompression.NONE));
      if (zxid > 2) {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
      }
    }
    SnapshotAndLogPurger.run(layout, 3);
    assertEquals(2, layout.snapshots().get(0).zxid());
    assertEquals(
        List.of(3L, 4L, 5L),
        layout.discarded().stream().map(ZkDataDirLayout.ZxidFile::zxid).toList());
  }

  private ZnodeTree startOnce(Map<String, String> diskConfig) {
    return startOnce(directory, diskConfig);
  }

  private static ZnodeTree startOnce(Path directory, Map<String, String> diskConfig) {
    Map<String, String> entries = new HashMap<>(diskConfig);
    entries.put("dataDir", directory.toString());
    entries.put("clientPort", "0");
    ZooCfg config = ZooCfg.of(entries, Map.of());
    ZnodeTree tree = new ZnodeTree(new DataTreeOptions(config.disk().digest(), false, false));
    try (ZkDataDirectories directories =
        ZkDataDirectories.open(config.disk(), Clock.SYSTEM, new ZooKeeperMetrics())) {
      directories.recover(tree);
    }
    return tree;
  }

  private long snapshotBytes(String name, Map<String, String> diskConfig) throws IOException {
    startOnce(directory.resolve(name), diskConfig);
    return Files.size(directory.resolve(name).resolve("version-2").resolve("snapshot.0"));
  }

  private List<String> snapshots() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("version-2"))) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith("snapshot."))
          .toList();
    }
  }

  @Test
  void aFullDiskDoesNotKeepAMemberFromSyncing() throws IOException {
    TxnLogFixtures.writeWithoutDigests(ZkDataDirLayout.open(directory, directory), 1, 3);
    var tree =
        new ZkSnapshotContents(
            3, Map.of(), startOnce(Map.of("snapshot.trust.empty", "true")).image());
    FaultyDisk disk = FaultyDisk.over(Files.createDirectory(directory.resolve("full")));
    ZkDataDirLayout layout = ZkDataDirLayout.open(disk.root(), disk.root());
    try (TxnLog txnLog =
        new TxnLog(
            layout,
            new ZkTxnLogConfig(0, 0, true, 1000),
            System::nanoTime,
            new ZooKeeperMetrics().txnLog())) {
      var storage =
          new QuorumPeerStorage(
              layout,
              ZkRecoveryConfig.DEFAULT,
              System::nanoTime,
              image -> {},
              ZkSnapshotConfig.DEFAULT,
              txnLog);
      storage.keepCopy(tree);
      disk.failWhen(SimulatedFileOperation.changes(), FaultyDisk.NO_SPACE);
      storage.keepCopy(tree);
      disk.heal();
      assertEquals(1, layout.discarded().size());
    }
  }
}
