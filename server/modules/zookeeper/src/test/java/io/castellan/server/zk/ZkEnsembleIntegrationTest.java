package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.health.StopVerdict;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiOp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an ensemble of Castellan servers over real sockets with the Apache ZooKeeper client. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
@Tag("slow")
class ZkEnsembleIntegrationTest {
  @TempDir Path directory;
  private TestEnsemble ensemble;

  @AfterEach
  void closeAndAssertNoLaneFailed() {
    if (ensemble != null) {
      ensemble.close();
      assertNull(ensemble.failure.get(), "a lane has failed");
    }
  }

  private TestEnsemble createEnsemble(int voters, int observers) throws IOException {
    ensemble = new TestEnsemble(directory, voters, observers);
    return ensemble;
  }

  @Test
  void serverTwoIsElectedWhenThreeServersStartInIdOrder() throws Exception {
    createEnsemble(3, 0);
    ensemble.start(1);
    ensemble.start(2);
    assertEquals(2, ensemble.awaitLeader());
    ensemble.start(3);
    assertEquals(2, ensemble.awaitLeader());
    assertEquals("follower", ensemble.mode(1));
    assertEquals("follower", ensemble.mode(3));
  }

  /**
   * The client port must respond before the election port is bound, because an orchestrator may add
   * a new container's host name to DNS only after a health check on the client port succeeds.
   */
  @Test
  void servesFourLetterWordsWhileRetryingElectionPortBind() throws Exception {
    createEnsemble(2, 0).withProperty("zookeeper.electionPortBindRetry", "0");
    CompletableFuture<Void> started;
    try (ServerSocket taken =
        new ServerSocket(ensemble.electionPort(1), 1, InetAddress.getLoopbackAddress())) {
      started =
          CompletableFuture.runAsync(() -> {
            try {
              ensemble.start(1);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      Await.strictly(
          "a response to srvr",
          () -> ensemble.fourLetterWord(1, "srvr").contains("not currently serving requests"));
      assertFalse(started.isDone());
    }
    started.get(60, TimeUnit.SECONDS);
    ensemble.start(2);
    ensemble.awaitLeader();
  }

  @Test
  void connectsToPeersWhenSomeOfTheirAddressesAreUnreachable() throws Exception {
    createEnsemble(3, 1).withDeadAddresses().startAll();
    ensemble.awaitLeader();
  }

  @Test
  void aVoterCanStopOnlyWhileTheOthersAreInSync() throws Exception {
    String needed = "cannot stop now: the quorum would be lost, with 1 of 3 voters in sync";
    createEnsemble(3, 1).with("tickTime", "2000").start(1);
    assertEquals("cannot stop now: this node is not in a quorum", ensemble.canStop(1).text());
    ensemble.start(2);
    ensemble.start(4);
    long leader = ensemble.awaitLeader();
    long elections = ensemble.metric(leader, "looking_count");
    assertEquals(StopVerdict.SAFE, ensemble.canStop(4));
    Await.eventually(() -> assertEquals(needed, ensemble.canStop(1).text()));

    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ensemble.withQuorumProxy(leader, silent.getLocalPort()).start(3);
      try (var followingButNotSynced = silent.accept()) {
        assertFalse(ensemble.canStop(1).isSafe());
        assertFalse(ensemble.canStop(2).isSafe());
        ensemble.stop(3);
      }
    }

    ensemble.withQuorumProxy(leader, ensemble.quorumPort(leader)).start(3);
    Await.strictly(() -> IntStream.of(1, 2, 3).allMatch(id -> ensemble.canStop(id).isSafe()));
    ensemble.stop(3);
    assertFalse(ensemble.canStop(1).isSafe());
    assertEquals(elections, ensemble.metric(leader, "looking_count"));
  }

  @Test
  void writeThroughOneServerIsVisibleOnAllServers() throws Exception {
    createEnsemble(3, 1).startAll();
    ensemble.awaitLeader();
    for (int id = 1; id <= 4; id++) {
      try (ZooKeeper client = client(id)) {
        client.create("/n" + id, bytes("of " + id), Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
    }
    for (int id = 1; id <= 4; id++) {
      try (ZooKeeper client = client(id)) {
        client.sync("/", (code, path, context) -> {}, null);
        for (int writerId = 1; writerId <= 4; writerId++) {
          assertArrayEquals(bytes("of " + writerId), client.getData("/n" + writerId, false, null));
        }
      }
    }
  }

  @Test
  void sessionsEphemeralsAndWatchesSurviveLeaderFailover() throws Exception {
    createEnsemble(3, 0).startAll();
    long oldLeader = ensemble.awaitLeader();
    try (ZooKeeper client = new ZooKeeper(ensemble.connectString(), 20_000, event -> {})) {
      awaitConnected(client);
      client.create("/mine", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      CountDownLatch watchFired = new CountDownLatch(1);
      client.exists(
          "/later",
          event -> {
            if (event.getType() == EventType.NodeCreated) {
              watchFired.countDown();
            }
          });
      long session = client.getSessionId();
      ensemble.stop(oldLeader);
      assertNotEquals(oldLeader, ensemble.awaitLeader());
      retryOnConnectionLoss(
          () -> client.create("/later", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
      assertEquals(session, client.getSessionId());
      assertNotNull(client.exists("/mine", false));
      assertTrue(watchFired.await(20, TimeUnit.SECONDS));
      ensemble.start(oldLeader);
      ensemble.awaitLeader();
      try (ZooKeeper other = client(oldLeader)) {
        assertNotNull(other.exists("/later", false));
        assertEquals(session, other.exists("/mine", false).getEphemeralOwner());
      }
    }
  }

  /**
   * A session can move unexpectedly: a server that resumes after a pause may process an old connect
   * request and take the session from the server that the client now uses.
   */
  @Test
  void writeAfterSessionMovedClosesConnectionAndAllowsReconnect() throws Exception {
    createEnsemble(3, 0).startAll();
    ensemble.awaitLeader();
    assertDisconnectedAfterSessionMoved(
        OpCode.CREATE, new Create.Request("/a", null, Acl.OPEN, 0)::write);
    MultiOp part = new Create.Request("/b", null, Acl.OPEN, 0);
    assertDisconnectedAfterSessionMoved(
        OpCode.MULTI, new Multi.Request(List.of(new Multi.Part(OpCode.CREATE, part)))::write);
  }

  private void assertDisconnectedAfterSessionMoved(OpCode op, Consumer<JuteWriter> write)
      throws IOException {
    try (RawZkClient client = new RawZkClient(ensemble.port(1));
        RawZkClient movedTo = new RawZkClient(ensemble.port(2));
        RawZkClient reconnected = new RawZkClient(ensemble.port(1))) {
      Connect.Response session = client.connect(0, new byte[16], 10_000);
      movedTo.connect(session.sessionId(), session.password(), 10_000);
      client.send(1, op, write);
      assertEquals(0, client.receiveAll().length, "the connection closes without a response");
      reconnected.connect(session.sessionId(), session.password(), 10_000);
      reconnected.send(1, op, write);
      assertEquals(0, reconnected.receive().header().err());
    }
  }

  /** Simulates a connection dropped by a firewall, where neither side sees it close. */
  @Test
  @RealTimers
  void closesAbandonedConnectionAfterSessionMovesToAnotherServer() throws Exception {
    createEnsemble(2, 0).startAll();
    ensemble.awaitLeader();
    try (RawZkClient abandoned = new RawZkClient(ensemble.port(1));
        RawZkClient current = new RawZkClient(ensemble.port(2))) {
      Connect.Response session = abandoned.connect(0, new byte[16], 3000);
      current.connect(session.sessionId(), session.password(), 3000);
      CompletableFuture<Void> closed = CompletableFuture.runAsync(() -> awaitClose(abandoned));
      Await.strictly(
          "the old connection to close",
          () -> {
            current.send(-2, OpCode.PING, nothing -> {});
            assertEquals(-2, current.receive().header().xid());
            return closed.isDone();
          });
      closed.get();
      current.send(1, OpCode.CREATE, new Create.Request("/alive", null, Acl.OPEN, 0)::write);
      assertEquals(0, current.receive().header().err());
    }
  }

  private static void awaitClose(RawZkClient client) {
    try {
      client.awaitClose();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Requests that are lost with the leader must stop counting as outstanding. Otherwise, after a
   * few leader changes, the server would reach its limit and stop reading from clients.
   */
  @Test
  void followersOutstandingRequestCountReturnsToZeroAfterLeaderFails() throws Exception {
    createEnsemble(3, 0).startAll();
    long oldLeader = ensemble.awaitLeader();
    long follower = oldLeader == 1 ? 2 : 1;
    try (ZooKeeper client = client(follower)) {
      client.create("/n", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      for (int i = 0; i < 500; i++) {
        writeContinuously(client);
      }
      ensemble.stop(oldLeader);
      assertNotEquals(oldLeader, ensemble.awaitLeader());
    }
    Await.strictly(
        "no outstanding requests", () -> ensemble.metric(follower, "outstanding_requests") == 0);
  }

  /**
   * Sends invalid bytes to the quorum and election ports and expects each connection to be closed.
   */
  @Test
  void closesInvalidPeerConnectionsAndKeepsServing() throws Exception {
    createEnsemble(3, 0).startAll();
    long leader = ensemble.awaitLeader();
    byte[] http = bytes("GET / HTTP/1.1\r\nHost: here.example.org\r\n\r\n");
    byte[] longLength = {0, 0, 0, 11, 0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0, 0, 0};
    // Server id 99 is not in the ensemble's configuration.
    byte[] unknownServerId = {0, 0, 0, 0, 0, 0, 0, 99};
    byte[] ownServerId = {0, 0, 0, 0, 0, 0, 0, (byte) leader};
    byte[] oversizedHello = {-1, -1, -1, -1, -1, -1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 99, 0x7f, 0, 0, 0};
    for (byte[] payload : List.of(http, longLength)) {
      assertTrue(isDisconnected(ensemble.quorumPort(leader), payload));
    }
    for (byte[] payload : List.of(http, unknownServerId, ownServerId, oversizedHello)) {
      assertTrue(isDisconnected(ensemble.electionPort(leader), payload));
    }
    assertEquals(leader, ensemble.awaitLeader());
    try (ZooKeeper client = client(leader)) {
      client.create("/on", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }
  }

  private static boolean isDisconnected(int port, byte[] payload) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(8_000);
      socket.getOutputStream().write(payload);
      return socket.getInputStream().read() < 0;
    } catch (SocketException reset) {
      return true;
    }
  }

  /**
   * A learner receives the transactions it missed (DIFF), or a snapshot (SNAP) if it is too far
   * behind.
   */
  @Test
  void syncsLaggingFollowerAfterFewOrManyMissedWrites() throws Exception {
    createEnsemble(3, 0).startAll();
    long leader = ensemble.awaitLeader();
    long follower = leader == 1 ? 2 : 1;
    try (ZooKeeper client = client(follower)) {
      client.create("/first", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }
    for (int missed : new int[] {3, 700}) {
      ensemble.stop(follower);
      try (ZooKeeper client = client(leader)) {
        for (int i = 0; i < missed; i++) {
          client.create("/" + missed + "-" + i, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        ensemble.start(follower);
        ensemble.awaitLeader();
        try (ZooKeeper lagging = client(follower)) {
          assertEquals(
              client.getChildren("/", false).stream().sorted().toList(),
              lagging.getChildren("/", false).stream().sorted().toList());
        }
      }
    }
  }

  private static void writeContinuously(ZooKeeper client) {
    client.sync("/n", (code, path, context) -> {}, null);
    client.setData(
        "/n",
        null,
        -1,
        (code, path, context, stat) -> {
          if (code == KeeperException.Code.OK.intValue()) {
            writeContinuously(client);
          }
        },
        null);
  }

  private interface Call {
    void run() throws KeeperException, InterruptedException;
  }

  private void retryOnConnectionLoss(Call call) {
    Await.strictly(
        "the client to reconnect",
        () -> {
          try {
            call.run();
            return true;
          } catch (KeeperException.ConnectionLossException e) {
            return false;
          } catch (KeeperException.NodeExistsException e) {
            return true; // An earlier attempt created the znode before the connection loss.
          }
        });
  }

  private ZooKeeper client(long id) throws Exception {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + ensemble.port(id), 20_000, event -> {});
    awaitConnected(client);
    return client;
  }

  private void awaitConnected(ZooKeeper client) throws InterruptedException {
    Await.strictly("the client to connect", () -> client.getState().isConnected());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
