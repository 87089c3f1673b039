package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.zk.store.QuorumPeerStorage;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a server whose data directory was replaced with one from another ensemble. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class DataDirFromOtherEnsembleTest {
  @TempDir Path directory;

  /**
   * A server whose data comes from another ensemble with a later epoch must stop. Otherwise it
   * would win the next election and overwrite this ensemble's data.
   */
  @Test
  @Tag("slow")
  @RealTimers
  void serverWithAnotherEnsemblesNewerDataShutsDown() throws Exception {
    createForeignData(3, 1);
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 0).with("initLimit", "15").with("syncLimit", "10")) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      create(ensemble, leader, "/castellan");
      long replacedServer = leader == 1 ? 2 : 1;
      ensemble.stop(replacedServer);
      replaceWithForeignData(ensemble.dataDir(replacedServer));
      ensemble.start(replacedServer);
      Await.strictly("the server with foreign data to fail", () -> ensemble.failure.get() != null);
      String failureMessage = String.valueOf(ensemble.failure.get());
      assertTrue(
          failureMessage.contains("If this data directory belongs to another ensemble"),
          failureMessage);
      ensemble.stop(replacedServer);
      assertEquals(leader, ensemble.awaitLeader());
      try (ZooKeeper client = ensemble.client(leader)) {
        assertNotNull(client.exists("/castellan", false));
        assertNull(client.exists("/theirs-0", false));
      }
    }
  }

  /**
   * The transactions in the other ensemble's data directory have the same zxids as this ensemble's
   * transactions, but different contents.
   */
  @Test
  void serverWithAnotherEnsemblesDataResyncsFromLeaderAfterDigestMismatch() throws Exception {
    createForeignData(1, 4);
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0)) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      for (int i = 0; i < 6; i++) {
        create(ensemble, leader, "/castellan-" + i);
      }
      long replacedServer = leader == 1 ? 2 : 1;
      ensemble.stop(replacedServer);
      replaceWithForeignData(ensemble.dataDir(replacedServer));
      ensemble.start(replacedServer);
      ensemble.awaitLeader();
      create(ensemble, leader, "/later");
      Await.strictly(
          "the server to have the leader's znodes",
          () -> children(ensemble, replacedServer).equals(children(ensemble, leader)));
      assertEquals(8, children(ensemble, replacedServer).size());
      assertEquals(leader, ensemble.awaitLeader());
      assertNull(ensemble.failure.get());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  @Tag("slow")
  @RealTimers
  void emptyMajorityYieldsToTheServerWithTheData(int epochs) throws Exception {
    createForeignData(epochs, 2);
    try (TestEnsemble ensemble = emptyMajority()) {
      ensemble.start(3);
      ensemble.awaitLeader();
      Await.strictly(
          "the data on an empty server", () -> children(ensemble, 1).contains("theirs-0-1"));
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  @Tag("slow")
  @RealTimers
  void emptyMajorityWithSlowDisksYieldsToo() throws Exception {
    createForeignData(1, 2);
    CompletableFuture<Void> disks = new CompletableFuture<>();
    try (TestEnsemble ensemble = emptyMajority()) {
      try {
        ensemble.stallLog(1, disks);
        ensemble.stallLog(2, disks);
        ensemble.start(3);
        Await.strictly("the leader to step down", () -> ensemble.leader() == 0);
        // Sleep so that server 3 asks for the leader again before the others begin to elect.
        TimeUnit.MILLISECONDS.sleep(TestEnsemble.TICK_MS);
      } finally {
        disks.complete(null);
      }
      assertEquals(3, ensemble.awaitLeader());
      assertTrue(children(ensemble, 1).contains("theirs-0-1"));
    }
  }

  /** The majority's few writes lead to TRUNC, and its many to a DIFF and a digest mismatch. */
  @ParameterizedTest
  @ValueSource(ints = {1, 8})
  @Tag("slow")
  @RealTimers
  void treeThatAnEmptyMajorityReplacedIsRestoredAsTheLogSays(int writes) throws Exception {
    createForeignData(1, 4);
    try (TestEnsemble ensemble = emptyMajority();
        LoggerCapture log = new LoggerCapture(QuorumPeerStorage.class)) {
      for (int i = 0; i < writes; i++) {
        create(ensemble, 1, "/new-" + i);
      }
      ensemble.start(3);
      Await.strictly("the majority's data", () -> children(ensemble, 3).contains("new-0"));

      Matcher advice =
          Pattern.compile("the copy as (\\S+) in its dataDir fault=TREE_REPLACED file=(.*)")
              .matcher(log.lines().get(0));
      assertTrue(advice.find());
      byte[] copy = Files.readAllBytes(Path.of(advice.group(2)));
      for (long id = 1; id <= 3; id++) {
        ensemble.stop(id);
        Path dataDir = ensemble.dataDir(id);
        Files.move(dataDir.resolve("version-2"), dataDir.resolve("old"));
        Files.createDirectory(dataDir.resolve("version-2"));
        Files.write(dataDir.resolve(advice.group(1)), copy);
      }
      ensemble.startAll();
      ensemble.awaitLeader();
      assertEquals(
          List.of("theirs-0-0", "theirs-0-1", "theirs-0-2", "theirs-0-3", "zookeeper"),
          children(ensemble, 1));
    }
  }

  /** Returns an ensemble whose servers 1 and 2 have a leader. Server 3 has data, and is stopped. */
  private TestEnsemble emptyMajority() throws Exception {
    TestEnsemble ensemble = new TestEnsemble(directory, 3, 0);
    Files.createDirectories(ensemble.dataDir(3).resolve("version-2"));
    replaceWithForeignData(ensemble.dataDir(3));
    ensemble.start(1);
    ensemble.start(2);
    ensemble.awaitLeader();
    return ensemble;
  }

  private Path foreignDirectory() {
    return directory.resolve("elsewhere");
  }

  /** Runs a second ensemble for the given number of epochs, creating a few znodes in each. */
  private void createForeignData(int epochs, int nodes) throws Exception {
    try (TestEnsemble other = new TestEnsemble(foreignDirectory(), 3, 0)) {
      for (int epoch = 0; epoch < epochs; epoch++) {
        other.startAll();
        other.awaitLeader();
        for (int i = 0; i < nodes; i++) {
          create(other, 3, "/theirs-" + epoch + (nodes > 1 ? "-" + i : ""));
        }
        for (long id = 1; id <= 3; id++) {
          other.stop(id);
        }
      }
    }
  }

  private void replaceWithForeignData(Path data) throws IOException {
    Path versionDir = data.resolve("version-2");
    for (Path file : files(versionDir)) {
      Files.delete(file);
    }
    for (Path file : files(foreignDirectory().resolve("server3").resolve("version-2"))) {
      Files.copy(file, versionDir.resolve(file.getFileName()));
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  private static void create(TestEnsemble ensemble, long id, String path) throws Exception {
    try (ZooKeeper client = ensemble.client(id)) {
      client.create(path, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    } catch (KeeperException.ConnectionLossException e) {
      ensemble.awaitLeader();
      create(ensemble, id, path);
    } catch (KeeperException.NodeExistsException e) {
      return; // An earlier attempt created the znode before its connection was lost.
    }
  }

  /** Returns the root's sorted children, or an empty list while the server is unavailable. */
  private static List<String> children(TestEnsemble ensemble, long id) {
    try (ZooKeeper client = ensemble.client(id)) {
      return client.getChildren("/", false).stream().sorted().toList();
    } catch (KeeperException e) {
      return List.of();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
