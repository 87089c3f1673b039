package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.storage.StorageException;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that no data is lost when files are deleted while the server is running, or zeroed while it
 * is down.
 */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
@Tag("slow")
class ZkDeletedDataFilesTest {

  @TempDir Path directory;
  @TempDir Path crashCopyDir;

  @Test
  void takesSnapshotWhenTxnLogIsDeleted() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper client = server.client()) {
      create(client, "/before");
      delete("log.");
      create(client, "/unlinked");
      Await.strictly(() -> files("snapshot.").size() > 1);
      create(client, "/after");
      copyFilesToSimulateCrash();
    }
    assertNodes(crashCopyDir, "after", "before", "unlinked");
  }

  @Test
  void takesSnapshotWhenTxnLogFileIsEmptiedWhileServerRuns() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper client = server.client()) {
      create(client, "/before");
      Files.write(files("log.").get(0), new byte[0]);
      create(client, "/behind-the-hole");
      Await.strictly(() -> files("snapshot.").size() > 1);
      create(client, "/after");
    }
    assertEquals(1, files("truncated-log.").size());
    assertNodes(directory, "after", "before", "behind-the-hole");
  }

  @Test
  void takesNewSnapshotWhenAllSnapshotFilesAreDeleted() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper client = server.client()) {
      create(client, "/before");
      Await.strictly(() -> files("unfinished-snapshot").isEmpty());
      delete("snapshot.");
      Await.strictly(() -> !files("snapshot.").isEmpty());
      copyFilesToSimulateCrash();
    }
    assertNodes(crashCopyDir, "before");
  }

  @Test
  void recreatesDataDirectoryDeletedJustBeforeShutdown() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper client = server.client()) {
      create(client, "/before");
      Files.move(directory.resolve("version-2"), crashCopyDir.resolve("removed"));
      create(client, "/after");
    }
    assertNodes(directory, "after", "before");
  }

  @Test
  void quorumPeerRewritesDeletedEpochFiles() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 2, 0)) {
      ensemble.startAll();
      ensemble.awaitLeader();
      for (String name : List.of("acceptedEpoch", "currentEpoch")) {
        Path file = ensemble.dataDir(1).resolve("version-2").resolve(name);
        String epoch = Files.readString(file);
        Files.delete(file);
        Await.strictly(() -> Files.exists(file));
        assertEquals(epoch, Files.readString(file));
      }
    }
  }

  @Test
  void recoversFromTxnLogWhenInitialSnapshotIsZeroed() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        ZooKeeper client = server.client()) {
      create(client, "/before");
    }
    zeroSnapshots();
    assertNodes(directory, "before");
    zeroSnapshots();
    assertNodes(directory, "before");

    zeroSnapshots();
    delete("log.");
    StorageException error =
        assertThrows(StorageException.class, () -> TestZkServer.start(directory, Map.of()));
    assertTrue(
        String.valueOf(error.getMessage()).contains("no valid snapshot among the "),
        error::getMessage);
  }

  private void zeroSnapshots() throws IOException {
    for (Path snapshot : files("snapshot.")) {
      Files.write(snapshot, new byte[(int) Files.size(snapshot)]);
    }
  }

  private static void create(ZooKeeper client, String path) throws Exception {
    client.create(path, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }

  private static void assertNodes(Path dataDir, String... names) throws Exception {
    try (TestZkServer server = TestZkServer.start(dataDir);
        ZooKeeper client = server.client()) {
      assertEquals(
          List.of(names),
          client.getChildren("/", false).stream()
              .filter(name -> !name.equals("zookeeper"))
              .sorted(Comparator.naturalOrder())
              .toList());
    }
  }

  private void copyFilesToSimulateCrash() throws IOException {
    Path target = Files.createDirectory(crashCopyDir.resolve("version-2"));
    for (String prefix : List.of("snapshot.", "log.")) {
      for (Path file : files(prefix)) {
        Files.copy(file, target.resolve(file.getFileName()));
      }
    }
  }

  private void delete(String prefix) throws IOException {
    List<Path> files = files(prefix);
    assertFalse(files.isEmpty());
    for (Path file : files) {
      Files.delete(file);
    }
  }

  private List<Path> files(String prefix) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("version-2"))) {
      return files.filter(file -> String.valueOf(file.getFileName()).startsWith(prefix)).toList();
    }
  }
}
