package io.castellan.server.zkclient;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client against an Apache ZooKeeper server. */
final class ZkClientTest {
  private static final int SESSION_MS = 4000;

  private final Lane lane =
      new Lane("test", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private final NettyTransport transport = NettyTransport.open("test-io", 1);
  private final RecordingListener recorder = new RecordingListener();
  private EmbeddedApacheZooKeeper server;
  private ZkClient client;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    lane.start();
    server = new EmbeddedApacheZooKeeper(dir);
    client = open("");
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
    lane.close();
    transport.close();
  }

  @Test
  void createsReadsUpdatesAndDeletesZnodes() throws Exception {
    assertEquals("/a", create(client, "/a", CreateMode.PERSISTENT).get().path());
    assertEquals(KeeperError.NODE_EXISTS, create(client, "/a", CreateMode.PERSISTENT).error());
    assertEquals(
        "/a/s0000000000", create(client, "/a/s", CreateMode.PERSISTENT_SEQUENTIAL).get().path());
    assertTrue(call(done -> client.getData("/a", false, done::accept)).isOk());
    assertTrue(call(done -> client.setData("/a", bytes("y"), 0, done::accept)).isOk());
    assertEquals(
        KeeperError.BAD_VERSION,
        call(done -> client.setData("/a", bytes("z"), 0, done::accept)).error());
    assertEquals(List.of("s0000000000"), this.children("/a"));
    assertEquals(
        KeeperError.NOT_EMPTY, call(done -> client.delete("/a", -1, done::accept)).error());
    assertEquals(
        KeeperError.NO_NODE, call(done -> client.exists("/no", false, done::accept)).error());
    assertTrue(call(done -> client.sync("/", done::accept)).isOk());
    assertTrue(call(done -> client.setAcl("/a", Acl.READ_ONLY, 0, done::accept)).isOk());
    assertEquals(
        KeeperError.NO_AUTH, call(done -> client.setData("/a", null, -1, done::accept)).error());
  }

  @Test
  void readsAListOfChildrenAboveFourMegabytes() throws Exception {
    create(client, "/a", CreateMode.PERSISTENT);
    for (int i = 0; i < 10; i++) {
      create(client, "/a/" + "x".repeat(500_000) + i, CreateMode.PERSISTENT);
    }
    assertEquals(10, children("/a").size());
  }

  @Test
  void givesUpOnARequestAboveTheServersLimit() throws Exception {
    client.close();
    client =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(server.address())),
            new ZkClientSettings("", 30_000, List.of(), 10, 100, 4 << 20, 4 << 20, null, null),
            lane,
            recorder);
    KeeperError error = KeeperError.CONNECTION_LOSS;
    for (int i = 0; i < 10 && error == KeeperError.CONNECTION_LOSS; i++) {
      error = call(done -> client.setData("/", new byte[2 << 20], -1, done::accept)).error();
    }
    assertEquals(KeeperError.MARSHALLING_ERROR, error);
    assertTrue(create(client, "/a", CreateMode.PERSISTENT).isOk());
  }

  @Test
  void multiIsAtomic() throws Exception {
    List<ZkMultiOperation> writes =
        List.of(
            new ZkMultiOperation.CreateNode("/m", null, Acl.OPEN, CreateMode.PERSISTENT),
            new ZkMultiOperation.SetNode("/m", bytes("1"), 0),
            new ZkMultiOperation.CheckVersion("/m", 1));
    assertTrue(call(done -> client.multi(writes, done::accept)).isOk());
    List<ZkMultiOperation> failing =
        List.of(
            new ZkMultiOperation.DeleteNode("/m", -1),
            new ZkMultiOperation.CheckVersion("/missing", 0),
            new ZkMultiOperation.CreateNode("/n", null, Acl.OPEN, CreateMode.PERSISTENT));
    assertEquals(KeeperError.NO_NODE, call(done -> client.multi(failing, done::accept)).error());
    assertTrue(call(done -> client.exists("/m", false, done::accept)).isOk());
  }

  @Test
  void readsManyNodesWithOneRequest() throws Exception {
    create(client, "/a", CreateMode.PERSISTENT);
    create(client, "/b", CreateMode.PERSISTENT);
    assertTrue(call(done -> client.setData("/b", bytes("2"), 0, done::accept)).isOk());
    CompletableFuture<ZkOperationResult<List<ZkOperationResult<GetData.Response>>>> response =
        new CompletableFuture<>();
    client.getData(List.of("/a", "/missing", "/b"), response::complete);
    List<ZkOperationResult<GetData.Response>> read = response.get(10, TimeUnit.SECONDS).get();
    assertEquals(
        List.of(KeeperError.OK, KeeperError.NO_NODE, KeeperError.OK),
        read.stream().map(ZkOperationResult::error).toList());
    assertEquals("2", new String(requireNonNull(read.get(2).get().data()), StandardCharsets.UTF_8));
  }

  @Test
  void translatesPathsUnderChroot() throws Exception {
    try (ZkClient inner = open("/x/y")) {
      CompletableFuture<KeeperError> chrootCreated = new CompletableFuture<>();
      inner.createChroot(Acl.OPEN, chrootCreated::complete);
      assertEquals(KeeperError.OK, chrootCreated.get(10, TimeUnit.SECONDS));
      assertEquals("/n", create(inner, "/n", CreateMode.PERSISTENT).get().path());
      assertTrue(call(done -> client.exists("/x/y/n", false, done::accept)).isOk());
      call(done -> inner.getData("/n", true, done::accept));
      call(done -> client.setData("/x/y/n", null, -1, done::accept));
      assertEquals("NODE_DATA_CHANGED /n", recorder.next("NODE_"));
    }
  }

  @Test
  void eachWatchTypeFiresOnlyOnce() throws Exception {
    call(done -> client.exists("/w", true, done::accept));
    create(client, "/w", CreateMode.PERSISTENT);
    assertEquals("NODE_CREATED /w", recorder.next("NODE_"));
    call(done -> client.getChildren("/w", true, done::accept));
    create(client, "/w/a", CreateMode.PERSISTENT);
    create(client, "/w/b", CreateMode.PERSISTENT);
    assertEquals("NODE_CHILDREN_CHANGED /w", recorder.next("NODE_"));
    call(done -> client.getData("/w", true, done::accept));
    call(done -> client.setData("/w", null, -1, done::accept));
    assertEquals("NODE_DATA_CHANGED /w", recorder.next("NODE_"));
  }

  @Test
  void restoresSessionAndWatchesAfterReconnect() throws Exception {
    create(client, "/e", CreateMode.EPHEMERAL);
    call(done -> client.getData("/e", true, done::accept));
    call(done -> client.exists("/later", true, done::accept));
    call(done -> client.getChildren("/", true, done::accept));
    long session = client.sessionId();
    recorder.next("CONNECTED");
    server.dropConnections();
    recorder.next("DISCONNECTED");
    recorder.next("CONNECTED");
    assertEquals(session, client.sessionId());
    assertTrue(call(done -> client.exists("/e", false, done::accept)).isOk());
    call(done -> client.setData("/e", null, -1, done::accept));
    assertEquals("NODE_DATA_CHANGED /e", recorder.next("NODE_"));
    create(client, "/later", CreateMode.PERSISTENT);
    assertEquals("NODE_CREATED /later", recorder.next("NODE_"));
    assertEquals("NODE_CHILDREN_CHANGED /", recorder.next("NODE_"));
  }

  @Test
  void keepsSessionAndEphemeralNodeAcrossServerRestart() throws Exception {
    create(client, "/e", CreateMode.EPHEMERAL);
    long session = client.sessionId();
    server.restart();
    assertTrue(callAfterDisconnect(done -> client.exists("/e", false, done::accept)).isOk());
    assertEquals(session, client.sessionId());
  }

  @Test
  void startsNewSessionAfterExpiry() throws Exception {
    create(client, "/e", CreateMode.EPHEMERAL);
    long session = client.sessionId();
    recorder.next("CONNECTED");
    server.expire(session);
    recorder.next("EXPIRED");
    recorder.next("CONNECTED");
    assertNotEquals(session, client.sessionId());
    assertEquals(
        KeeperError.NO_NODE, call(done -> client.exists("/e", false, done::accept)).error());
  }

  @Test
  void requestSentBeforeExpiryNotificationFailsWithSessionExpired() throws Exception {
    create(client, "/e", CreateMode.EPHEMERAL);
    recorder.next("CONNECTED");
    CompletableFuture<KeeperError> late = new CompletableFuture<>();
    CompletableFuture<Void> unblockLane = new CompletableFuture<>();
    lane.execute(unblockLane::join);
    long old = client.sessionId();
    server.expire(old);
    Await.strictly("a new session", () -> client.sessionId() != old && client.sessionId() != 0);
    client.create(
        "/ghost", null, Acl.OPEN, CreateMode.EPHEMERAL, result -> late.complete(result.error()));
    unblockLane.complete(null);
    assertEquals(KeeperError.SESSION_EXPIRED, late.get(10, TimeUnit.SECONDS));
    recorder.next("EXPIRED");
    assertEquals(
        KeeperError.NO_NODE, call(done -> client.exists("/ghost", false, done::accept)).error());
  }

  @Test
  @RealTimers
  @Tag("slow")
  void keepsIdleSessionAlive() throws Exception {
    try (ZkClient brief = open("", 2000)) {
      create(brief, "/brief", CreateMode.EPHEMERAL);
      long session = brief.sessionId();
      // Sleep for several session timeouts.
      TimeUnit.SECONDS.sleep(7);
      assertEquals(session, brief.sessionId());
      assertTrue(call(done -> client.exists("/brief", false, done::accept)).isOk());
    }
    assertEquals(
        KeeperError.NO_NODE, call(done -> client.exists("/brief", false, done::accept)).error());
  }

  /** A pause of the client's own process must not be mistaken for an unresponsive server. */
  @Test
  @Tag("slow")
  @RealTimers
  void clientStaysConnectedAfterLongPauseOfItsEventLoop() throws Exception {
    recorder.next("CONNECTED");
    assertTrue(call(done -> client.exists("/", false, done::accept)).isOk());
    CompletableFuture<Void> pause = new CompletableFuture<>();
    transport
        .eventLoops()
        .execute(() -> pause.completeOnTimeout(null, SESSION_MS * 3 / 4, MILLISECONDS).join());
    pause.get();
    // Sleep for the rest of the session timeout.
    MILLISECONDS.sleep(SESSION_MS / 4);
    assertTrue(call(done -> client.exists("/", false, done::accept)).isOk());
    assertEquals(List.of(), List.copyOf(recorder.events));
  }

  @Test
  void resendsDigestCredentialsAfterReconnect() throws Exception {
    ZkClientSettings settings =
        new ZkClientSettings("", SESSION_MS)
            .withIdentities(List.of(new ZkClientSettings.Identity("digest", bytes("ann:secret"))));
    try (ZkClient ann =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(server.address())),
            settings,
            lane,
            recorder)) {
      call(done -> ann.create("/own", null, Acl.CREATOR_ALL, CreateMode.PERSISTENT, done::accept));
      assertEquals(
          KeeperError.NO_AUTH, call(done -> client.getData("/own", false, done::accept)).error());
      server.dropConnections();
      assertTrue(callAfterDisconnect(done -> ann.getData("/own", false, done::accept)).isOk());
    }
  }

  /**
   * If a SASL login fails temporarily while the ZooKeeper server's user list is being updated, the
   * broker must not stay disconnected permanently.
   */
  @Test
  void retriesFailedSaslLoginIfEarlierLoginSucceeded() throws Exception {
    ScriptedSaslLogin login = new ScriptedSaslLogin();
    ZkClientSettings settings = new ZkClientSettings("", SESSION_MS).withLogin(login);
    try (ZkClient ann =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(server.address())),
            settings,
            lane,
            recorder)) {
      assertTrue(call(done -> ann.exists("/", false, done::accept)).isOk());
      login.remainingFailures.set(2);
      server.dropConnections();
      assertTrue(callAfterDisconnect(done -> ann.exists("/", false, done::accept)).isOk());
      assertEquals(0, login.remainingFailures.get());
    }
  }

  /**
   * A fake SASL login that fails a given number of times and then succeeds. The test server does
   * not support SASL, so a successful login just reports that it is complete and sends nothing to
   * the server.
   */
  private static final class ScriptedSaslLogin implements SaslClientLogin {
    final AtomicInteger remainingFailures = new AtomicInteger();

    @Override
    public String mechanism() {
      return "NONE";
    }

    @Override
    public ClientExchange newExchange(String host) {
      boolean complete = remainingFailures.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
      return new ClientExchange() {
        @Override
        public byte[] evaluateChallenge(byte[] challenge) {
          return new byte[0];
        }

        @Override
        public boolean isComplete() {
          return complete;
        }
      };
    }
  }

  /**
   * A new client closes the session of an earlier client, which must delete that session's
   * ephemeral nodes. This must work even if the earlier client is still running and tries to
   * reconnect to its session.
   */
  @Test
  void newClientClosesSessionAbandonedByPreviousClient() throws Exception {
    create(client, "/e", CreateMode.EPHEMERAL);
    recorder.next("CONNECTED");
    ZkSessionCredentials credentials =
        requireNonNull(ZkSessionCredentials.fromLine(recorder.lastCredentials.toLine()));
    ZkClientSettings settings = new ZkClientSettings("", SESSION_MS).withAbandoned(credentials);
    try (ZkClient successor =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(server.address())),
            settings,
            lane,
            recorder)) {
      assertEquals(
          KeeperError.NO_NODE, call(done -> successor.exists("/e", false, done::accept)).error());
    }
    ZkSessionCredentials wrong =
        new ZkSessionCredentials(credentials.sessionId() + 1, credentials.password());
    try (ZkClient successor =
        ZkClient.start(
            ZkClientConnectionConfig.tcp(transport, List.of(server.address())),
            settings.withAbandoned(wrong),
            lane,
            recorder)) {
      assertTrue(call(done -> successor.exists("/", false, done::accept)).isOk());
    }
  }

  @Test
  void reportsWhetherServerConfirmedSessionClose() throws Exception {
    ZkClientSettings settings = new ZkClientSettings("", SESSION_MS);
    ZkClientConnectionConfig servers =
        ZkClientConnectionConfig.tcp(transport, List.of(server.address()));
    ZkClient other = ZkClient.start(servers, settings, lane, recorder);
    assertTrue(call(done -> other.exists("/", false, done::accept)).isOk());
    assertTrue(other.closeAndConfirm());

    assertTrue(call(done -> client.exists("/", false, done::accept)).isOk());
    server.close();
    assertFalse(client.closeAndConfirm());
  }

  @Test
  void rejectsMalformedSessionCredentials() {
    for (String bad : List.of("", "x y", "1234 00", "00000000000000000 " + "00".repeat(16))) {
      assertNull(ZkSessionCredentials.fromLine(bad), bad);
    }
  }

  @Test
  void rejectsOversizedRequestWithoutSendingIt() throws Exception {
    byte[] tooMuch = new byte[ZkClientSettings.DEFAULT_MAX_SENT_BYTES];
    assertEquals(
        KeeperError.MARSHALLING_ERROR,
        call(done -> client.setData("/", tooMuch, -1, done::accept)).error());
    assertTrue(call(done -> client.exists("/", false, done::accept)).isOk());
  }

  private ZkClient open(String chroot) {
    return open(chroot, SESSION_MS);
  }

  private ZkClient open(String chroot, int sessionMs) {
    return ZkClient.start(
        ZkClientConnectionConfig.tcp(transport, List.of(server.address())),
        new ZkClientSettings(chroot, sessionMs),
        lane,
        recorder);
  }

  private ZkOperationResult<Create.Response> create(ZkClient zkClient, String path, CreateMode mode)
      throws Exception {
    CompletableFuture<ZkOperationResult<Create.Response>> response = new CompletableFuture<>();
    zkClient.create(path, bytes("x"), Acl.OPEN, mode, response::complete);
    return response.get(10, TimeUnit.SECONDS);
  }

  private List<String> children(String path) throws Exception {
    CompletableFuture<List<String>> response = new CompletableFuture<>();
    client.getChildren(path, false, result -> response.complete(result.get().children()));
    return response.get(10, TimeUnit.SECONDS);
  }

  private static ZkOperationResult<?> call(Consumer<Consumer<ZkOperationResult<?>>> operation)
      throws Exception {
    CompletableFuture<ZkOperationResult<?>> response = new CompletableFuture<>();
    operation.accept(response::complete);
    return response.get(10, TimeUnit.SECONDS);
  }

  /** Repeats an operation until it is the first request of a new connection. */
  private static ZkOperationResult<?> callAfterDisconnect(
      Consumer<Consumer<ZkOperationResult<?>>> operation) {
    AtomicReference<ZkOperationResult<?>> result = new AtomicReference<>();
    Await.strictly(
        "a new connection",
        () -> {
          ZkOperationResult<?> attempt = call(operation);
          result.set(attempt);
          return attempt.error() != KeeperError.CONNECTION_LOSS;
        });
    return requireNonNull(result.get());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Records the session events that the ZooKeeper client reports to its listener, in order. */
  private final class RecordingListener implements ZkSessionEventListener {
    volatile ZkSessionCredentials lastCredentials = new ZkSessionCredentials(0, new byte[16]);
    private final BlockingQueue<String> events = new ArrayBlockingQueue<>(1000);

    /**
     * Waits for the next client notification whose text starts with {@code prefix}, and discards
     * the notifications before it.
     */
    String next(String prefix) throws InterruptedException {
      while (true) {
        String next = events.poll(10, TimeUnit.SECONDS);
        assertTrue(next != null, "no notification received: " + prefix);
        if (next.startsWith(prefix)) {
          return next;
        }
      }
    }

    @Override
    public void onConnected(ZkSessionCredentials session) {
      lastCredentials = session;
      record("CONNECTED");
    }

    @Override
    public void onDisconnected() {
      record("DISCONNECTED");
    }

    @Override
    public void onExpired() {
      record("EXPIRED");
    }

    @Override
    public void onAuthFailed() {
      record("AUTH_FAILED");
    }

    @Override
    public void onEvent(EventType type, String path) {
      record(type + " " + path);
    }

    private void record(String event) {
      lane.assertOwner();
      events.add(event);
    }
  }
}
