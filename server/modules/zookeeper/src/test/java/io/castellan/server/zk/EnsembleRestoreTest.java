package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.store.ZkDataDirLayout;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The procedures of ZooKeeper's "Snapshot and Restore Guide". */
@Tag("slow")
@RealTimers
class EnsembleRestoreTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir Path directory;

  @Test
  void membersAreRestoredInTurnAfterTheirFilesWereMovedAway() throws Exception {
    try (TestEnsemble ensemble = ensemble("a", 3, 1)) {
      byte[] snapshot = snapshotBeforeAMistake(ensemble);
      assertEquals(List.of("kept", "mistake"), ensemble.znodes(4));
      assertTrue(restore(ensemble, 4, snapshot).get().body().contains("Restore a voting member"));
      for (long id = 1; id <= 4; id++) {
        Files.move(ensemble.dataDir(id).resolve("version-2"), directory.resolve("data" + id));
        Files.move(ensemble.logDir(id).resolve("version-2"), directory.resolve("log" + id));
        assertRestored(restore(ensemble, id, snapshot));
        assertTrue(
            ZkDataDirLayout.of(ensemble.dataDir(id), ensemble.logDir(id)).snapshots().size() > 0);
      }
      assertEquals(1, ensemble.awaitLeader(), "only the first restore needs an election");
      ensemble.create(2, "/new");
      LongStream.rangeClosed(1, 4).forEach(ensemble::stop);
      ensemble.startAll();
      assertEverywhere(ensemble, 4, "kept", "new");
    }
  }

  @Test
  void memberThatWasDownDoesNotUndoTheLeadersRestore() throws Exception {
    try (TestEnsemble ensemble = ensemble("a", 3, 0).with("syncLimit", "10")) {
      byte[] snapshot = snapshotBeforeAMistake(ensemble);
      ensemble.stop(3);
      ensemble.stop(2);
      ensemble.start(2);
      long leader = ensemble.awaitLeader();
      assertRestored(restore(ensemble, leader, snapshot));
      ensemble.stop(1);
      ensemble.stop(2);
      ensemble.start(3);
      ensemble.start(3 - leader);
      ensemble.awaitLeader();
      assertEquals(List.of("kept"), ensemble.znodes(3));
    }
  }

  @Test
  void newEnsembleIsSeededThroughAllMembersAtOnceAndContinuesTheZxids() throws Exception {
    byte[] snapshot;
    try (TestEnsemble old = ensemble("old", 2, 0)) {
      Path files = Files.createDirectory(old.dataDir(1).resolve("version-2"));
      Files.writeString(files.resolve("acceptedEpoch"), "50");
      snapshot = snapshotBeforeAMistake(old);
    }
    try (TestEnsemble ensemble = ensemble("new", 3, 0)) {
      ensemble.startAll();
      ensemble.awaitLeader();
      LongStream.rangeClosed(1, 3)
          .mapToObj(id -> restore(ensemble, id, snapshot))
          .toList()
          .forEach(EnsembleRestoreTest::assertRestored);
      assertEverywhere(ensemble, 3, "kept");
      ensemble.create(1, "/new");
      ZooKeeper client = ensemble.client(1);
      assertTrue(
          client.exists("/new", false).getCzxid() > client.exists("/kept", false).getCzxid());
      client.close();
    }
  }

  /** The stalled log keeps the leader from voting once it has stepped down. */
  @Test
  void restoreThatIsNotElectedFailsAndNeverTakesEffect() throws Exception {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    try (TestEnsemble ensemble = ensemble("a", 2, 0).with("initLimit", "10")) {
      byte[] snapshot = snapshotBeforeAMistake(ensemble);
      long leader = ensemble.awaitLeader();
      try {
        ensemble.stallLog(leader, disk);
        assertEquals(500, restore(ensemble, 3 - leader, snapshot).get().statusCode());
      } finally {
        disk.complete(null);
      }
      assertEverywhere(ensemble, 2, "kept", "mistake");
    }
  }

  /** Server 1 can be elected, but its follower cannot reach it. */
  @Test
  void restoreThatFailsAfterItsElectionSaysThatItCanTakeEffect() throws Exception {
    try (TestEnsemble ensemble =
        ensemble("a", 2, 0).with("initLimit", "10").withQuorumProxy(1, FreePorts.free())) {
      var response = restore(ensemble, 1, snapshotBeforeAMistake(ensemble));
      Path files = ensemble.dataDir(1).resolve("version-2");
      Await.strictly("the install", () -> Files.exists(files.resolve("snapshot.1ffffffff")));
      ensemble.stop(2);
      assertTrue(response.get().body().contains("can still take effect"), response.get().body());
      ensemble.withQuorumProxy(1, ensemble.quorumPort(1)).start(2);
      assertEverywhere(ensemble, 2, "kept");

      try (var saved = Files.newDirectoryStream(files, "discarded-*")) {
        assertRestored(restore(ensemble, 1, Files.readAllBytes(saved.iterator().next())));
      }
      assertEverywhere(ensemble, 2, "kept", "mistake");
    }
  }

  @Test
  void laterRequestsChangeNothingAfterTheSnapshotsSessionHasExpired() throws Exception {
    try (TestEnsemble ensemble =
        ensemble("a", 2, 1).withProperty("znode.container.checkIntervalMs", "100")) {
      ensemble.startAll();
      ensemble.awaitLeader();
      ensemble.create(1, "/kept");
      ZooKeeper owner = ensemble.client(1);
      owner.create("/locks", null, Ids.OPEN_ACL_UNSAFE, CreateMode.CONTAINER);
      owner.create("/locks/a", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      byte[] snapshot = snapshot(ensemble.adminUri(1, "snapshot"));
      owner.delete("/kept", -1);
      owner.close();
      assertRestored(restore(ensemble, 1, snapshot));
      Await.strictly("the expiry", () -> ensemble.znodes(3).equals(List.of("kept")));

      ZooKeeper shell = ensemble.client(3);
      assertRestored(restore(ensemble, 3, snapshot));
      assertRestored(restore(ensemble, 2, snapshot));
      shell.close();
      assertEquals(1, ensemble.awaitLeader());
    }
  }

  /** Among new servers, the lowest id never leads. */
  @ParameterizedTest
  @CsvSource({"2, 2, true", "3, 1, false"})
  void mixedEnsembleIsRestoredWholeUnlessApacheLeads(int servers, int castellan, boolean restored)
      throws Exception {
    try (ZkVolumeSite site = new ZkVolumeSite(directory, servers, id -> id != castellan)) {
      String port = Integer.toString(FreePorts.free());
      URI commands = URI.create("http://127.0.0.1:" + port + "/commands/");
      site.castellanKeys.putAll(
          Map.of(
              "admin.enableServer",
              "true",
              "admin.serverAddress",
              "127.0.0.1",
              "admin.serverPort",
              port));
      site.start();
      site.write("kept");
      Set<String> before = site.verify();
      byte[] snapshot = snapshot(commands.resolve("snapshot"));
      site.write("mistake");
      Set<String> after = site.verify();

      assertEquals(
          restored ? 200 : 500, restore(commands.resolve("restore"), snapshot).get().statusCode());
      site.owed.clear();
      site.start();
      assertEquals(restored ? before : after, site.verify());
    }
  }

  private TestEnsemble ensemble(String name, int voters, int observers) throws IOException {
    return new TestEnsemble(directory.resolve(name), voters, observers)
        .withSeparateLogs()
        .with("admin.serverAddress", "127.0.0.1")
        .with("admin.serverPort", "0")
        .with("admin.rateLimiterIntervalInMS", "0");
  }

  private static byte[] snapshotBeforeAMistake(TestEnsemble ensemble) throws Exception {
    ensemble.startAll();
    ensemble.awaitLeader();
    ensemble.create(1, "/kept");
    byte[] snapshot = snapshot(ensemble.adminUri(1, "snapshot"));
    ensemble.create(1, "/mistake");
    return snapshot;
  }

  private static CompletableFuture<HttpResponse<String>> restore(
      TestEnsemble ensemble, long id, byte[] snapshot) {
    return restore(ensemble.adminUri(id, "restore"), snapshot);
  }

  private static CompletableFuture<HttpResponse<String>> restore(URI uri, byte[] snapshot) {
    return HTTP.sendAsync(
        request(uri).POST(HttpRequest.BodyPublishers.ofByteArray(snapshot)).build(),
        BodyHandlers.ofString());
  }

  private static byte[] snapshot(URI uri) throws Exception {
    return HTTP.send(request(uri).build(), BodyHandlers.ofByteArray()).body();
  }

  private static HttpRequest.Builder request(URI uri) {
    return HttpRequest.newBuilder(uri).header("Authorization", "digest root:secret");
  }

  private static void assertRestored(CompletableFuture<HttpResponse<String>> response) {
    assertTrue(response.join().body().contains("last_zxid"), response.join().body());
  }

  private static void assertEverywhere(TestEnsemble ensemble, int servers, String... znodes)
      throws Exception {
    ensemble.awaitLeader();
    for (long id = 1; id <= servers; id++) {
      assertEquals(List.of(znodes), ensemble.znodes(id));
    }
    assertNull(ensemble.failure.get());
  }
}
