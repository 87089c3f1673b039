package io.castellan.server.zkclient;

import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.ReadOnlyHistogram;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.ReplyHeader;
import io.castellan.zk.protocol.message.RequestHeader;
import io.castellan.zk.protocol.message.WatcherEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the client's ZooKeeper session and replaces it when it expires. It uses one connection at
 * a time. One event loop owns this object and its connections. Only {@link #submit}, {@link #close}
 * and the volatile fields may be used from other threads.
 *
 * <p>An operation waits in the {@code unsent} queue until the client is connected and below its
 * in-flight limit. It then waits in the {@code sent} queue for its response; responses arrive in
 * request order. When a connection breaks, the sent operations fail. The unsent operations wait for
 * the next connection, unless the session timeout passes first.
 *
 * <p>The application learns of a session expiry later than the event loop does, so it may still
 * submit operations meant for the old session. Each operation therefore carries its session's
 * generation number, and is rejected if that number is stale. This prevents, for example, an
 * ephemeral node from being created in the wrong session.
 */
final class ZkClientSession {
  private static final Logger log = LoggerFactory.getLogger(ZkClientSession.class);
  private static final int CHUNK = 256;
  private static final byte[] NO_PASSWORD = new byte[Connect.PASSWORD_BYTES];

  private final ZkClientSettings settings;
  private final ZkClientConnectionConfig servers;
  private final Executor executor;
  private final ZkSessionEventListener listener;
  private final Chroot chroot;
  private final EventLoop loop;
  private final ZkConnector connector;
  private final MpscUnboundedAtomicArrayQueue<PendingZkRequest<?>> submissions =
      new MpscUnboundedAtomicArrayQueue<>(CHUNK);
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private final CountDownLatch closedLatch = new CountDownLatch(1);
  private final ConcurrentSummaryMetric latencyMicros = new ConcurrentSummaryMetric();
  private volatile int knownGeneration;
  private volatile long sessionId;

  private final ArrayDeque<PendingZkRequest<?>> unsent = new ArrayDeque<>();
  private final ArrayDeque<PendingZkRequest<?>> sent = new ArrayDeque<>();
  private final ZkClientWatchRegistry watches = new ZkClientWatchRegistry();
  private final OversizeDetector oversize = new OversizeDetector();
  private @Nullable ZkClientConnection connection;
  private @Nullable KeeperError finalError;
  private @Nullable ZkSessionCredentials abandoned;
  private byte[] password = NO_PASSWORD;
  private boolean everEstablished;
  private int generation;
  private int timeoutMs;
  private int lastXid;

  /**
   * Whether the server has confirmed that this client's ZooKeeper session is closed. If the
   * broker's previous process left a session open, that session must be closed too.
   */
  private boolean closedOnServer;

  private long lastZxid;
  volatile boolean acceptsOlderServer;
  private long lastConnectedNanos = System.nanoTime();

  ZkClientSession(
      ZkClientConnectionConfig servers,
      ZkClientSettings settings,
      Chroot chroot,
      Executor executor,
      ZkSessionEventListener listener) {
    this.servers = servers;
    this.settings = settings;
    this.chroot = chroot;
    this.executor = executor;
    this.listener = listener;
    this.timeoutMs = settings.sessionTimeoutMs();
    this.abandoned = settings.abandoned();
    this.loop = servers.eventLoops().next();
    this.connector = new ZkConnector(servers, loop, this, settings);
  }

  void start() {
    loop.execute(connector::connect);
  }

  /** Submits an operation. May be called on any thread. */
  void submit(PendingZkRequest<?> op) {
    submissions.offer(op);
    if (drainScheduled.compareAndSet(false, true)) {
      try {
        loop.execute(this::takeSubmissions);
      } catch (RejectedExecutionException loopEnded) {
        PendingZkRequest<?> rejected;
        while ((rejected = submissions.poll()) != null) {
          rejected.fail(KeeperError.SESSION_EXPIRED);
        }
      }
    }
  }

  /**
   * Returns the session generation that was last reported to the client's listener. The session
   * generation is a counter that changes whenever a new ZooKeeper session replaces an expired one.
   */
  int knownGeneration() {
    return knownGeneration;
  }

  ReadOnlyHistogram latencyMicros() {
    return latencyMicros;
  }

  long sessionId() {
    return sessionId;
  }

  /**
   * Closes the session and waits up to a second for the server's confirmation.
   *
   * @return whether the server confirmed; otherwise the session remains until it expires
   */
  boolean close() {
    try {
      loop.execute(this::beginClose);
      if (closedLatch.await(1, TimeUnit.SECONDS)) {
        return closedOnServer;
      }
      loop.execute(this::finishClose);
    } catch (RejectedExecutionException loopEnded) {
      // The event loop has shut down, so the session is left for the server to expire.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /**
   * Starts closing the session like {@link #close}, but does not wait for the server's
   * confirmation.
   */
  void closeAsync() {
    try {
      loop.execute(this::beginClose);
      loop.schedule(this::finishClose, 1, TimeUnit.SECONDS);
    } catch (RejectedExecutionException loopEnded) {
      // The event loop has shut down, so the session is left for the server to expire.
    }
  }

  /** Closes the connection but not the session, which remains on the server until it expires. */
  void abandon() {
    try {
      loop.execute(() -> {
        finalError = KeeperError.SESSION_EXPIRED;
        finishClose();
      });
    } catch (RejectedExecutionException loopEnded) {
      // The event loop has shut down, so the connection is already closed.
    }
  }

  private void takeSubmissions() {
    drainScheduled.set(false);
    PendingZkRequest<?> op;
    while ((op = submissions.poll()) != null) {
      KeeperError rejection = rejectionError(op);
      if (rejection == null) {
        unsent.add(op);
      } else {
        op.fail(rejection);
      }
    }
    sendPending();
  }

  private @Nullable KeeperError rejectionError(PendingZkRequest<?> op) {
    if (finalError != null) {
      return finalError;
    }
    if (op.generation != generation) {
      return KeeperError.SESSION_EXPIRED;
    }
    boolean full = unsent.size() + sent.size() >= settings.maxOutstanding();
    return full ? KeeperError.THROTTLED_OP : null;
  }

  /** Sends the waiting operations up to the in-flight limit, with one flush. */
  private void sendPending() {
    ZkClientConnection open = connection;
    if (open == null || !open.isEstablished()) {
      return;
    }
    boolean written = false;
    while (sent.size() < settings.maxInFlight() && !unsent.isEmpty()) {
      PendingZkRequest<?> op = unsent.poll();
      op.xid = nextXid();
      if (open.write(new RequestHeader(op.xid, op.type.code()), op.body)) {
        op.bytes = open.lastFrameBytes();
        sent.add(op);
        written = true;
      } else {
        op.fail(KeeperError.MARSHALLING_ERROR);
      }
    }
    if (written) {
      open.flush();
    }
  }

  private int nextXid() {
    lastXid = lastXid == Integer.MAX_VALUE ? 1 : lastXid + 1;
    return lastXid;
  }

  /** Sends the connect request on a newly opened channel. */
  void onOpen(ZkClientConnection opened) {
    if (finalError != null) {
      opened.close();
      return;
    }
    connection = opened;
    ZkSessionCredentials previousSession = abandoned;
    if (previousSession != null) {
      opened.handshake(
          new Connect.Request(
              0, 0, timeoutMs, previousSession.sessionId(), previousSession.password(), false));
      return;
    }
    opened.handshake(
        new Connect.Request(
            0, acceptsOlderServer ? 0 : lastZxid, timeoutMs, sessionId, password, false));
  }

  /** Handles the server's connect response. */
  void onHandshake(ZkClientConnection source, Connect.Response response) {
    if (abandoned != null) {
      closeAbandonedSession(source, response.timeoutMs() > 0);
      return;
    }
    if (response.timeoutMs() <= 0) {
      expire();
      return;
    }
    boolean isNew = sessionId == 0;
    timeoutMs = response.timeoutMs();
    password = response.password();
    sessionId = response.sessionId();
    lastConnectedNanos = System.nanoTime();
    afterLogin(source, () -> establish(source, isNew));
  }

  private void afterLogin(ZkClientConnection source, Runnable next) {
    SaslClientLogin login = settings.login();
    if (login == null) {
      next.run();
    } else {
      source.login(login, next);
    }
  }

  /** Completes the connection setup once the session exists and authentication has succeeded. */
  private void establish(ZkClientConnection source, boolean isNew) {
    connector.onConnected();
    everEstablished = true;
    source.establish(timeoutMs, settings.identities(), watches.requests(lastZxid));
    log.info(
        "Connected to ZooKeeper server={} session=0x{} newSession={} timeoutMs={}",
        source.peer(),
        Long.toHexString(sessionId),
        isNew,
        timeoutMs);
    ZkSessionCredentials credentials = new ZkSessionCredentials(sessionId, password);
    executor.execute(() -> listener.onConnected(credentials));
    sendPending();
  }

  /**
   * Closes the session that a killed earlier process left behind, if that session is still alive.
   * This deletes its ephemeral nodes without waiting for it to expire. The client then reconnects
   * to create its own session.
   */
  private void closeAbandonedSession(ZkClientConnection source, boolean alive) {
    if (alive) {
      // A server that requires SASL refuses even this without a login.
      afterLogin(source, () -> source.sendCloseSession(nextXid()));
    } else {
      connector.onConnected();
      abandoned = null;
      source.close();
    }
  }

  /**
   * Handles the response to closeSession. The closed session is either this client's own or one
   * left behind by the broker's previous process. If the connection breaks before the response for
   * a left-behind session arrives, the client reconnects and closes that session again.
   */
  void onCloseSessionResponse(ZkClientConnection source, ReplyHeader header) {
    if (abandoned != null && header.err() == KeeperError.OK.code()) {
      log.info(
          "Closed the ZooKeeper session left by this broker's previous process, so the broker can"
              + " register without waiting for it to expire server={}",
          source.peer());
      connector.onConnected();
      abandoned = null;
    } else if (header.err() == KeeperError.OK.code()) {
      closedOnServer = true;
    }
  }

  /** Handles a response or a watch event. */
  void onFrame(ZkClientConnection source, ByteBuf frame) {
    JuteReader reader = new JuteReader(frame, settings.maxReceivedBytes());
    ReplyHeader header = ReplyHeader.read(reader);
    switch (header.xid()) {
      case RequestHeader.PING_XID, RequestHeader.SET_WATCHES_XID -> {}
      case RequestHeader.AUTH_XID -> {
        if (header.err() != KeeperError.OK.code()) {
          failAuthentication(source);
        }
      }
      case ReplyHeader.NOTIFICATION_XID -> onEvent(WatcherEvent.read(reader));
      default -> onReply(header, reader);
    }
  }

  private void onReply(ReplyHeader header, JuteReader reader) {
    PendingZkRequest<?> op = sent.peek();
    if (op == null || op.xid != header.xid()) {
      throw new JuteException(
          "Received a response out of order, with xid "
              + header.xid()
              + " (expected "
              + headXid(op)
              + ")");
    }
    if (header.zxid() > 0) {
      lastZxid = header.zxid();
    }
    oversize.onResponse(op.bytes);
    complete(op, header.err(), reader);
  }

  /**
   * Sends waiting operations, because the responses that were just read have lowered the number of
   * requests in flight.
   */
  void onReadComplete() {
    sendPending();
  }

  private static String headXid(@Nullable PendingZkRequest<?> op) {
    return op == null ? "none" : Integer.toString(op.xid);
  }

  private <T> void complete(PendingZkRequest<T> op, int err, JuteReader reader) {
    ZkOperationResult<T> result;
    if (err == KeeperError.OK.code()) {
      // Decode the response before removing the operation from the queue of sent operations. If
      // decoding throws, the connection is closed, and all operations still in that queue are
      // failed.
      result = op.read(reader);
    } else {
      KeeperError error = KeeperError.fromCode(err);
      result = ZkOperationResult.failed(error == null ? KeeperError.SYSTEM_ERROR : error);
    }
    sent.poll();
    latencyMicros.add(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - op.submittedNanos));
    PendingZkRequest.Watch watch = op.watch;
    if (watch != null) {
      if (result.isOk()) {
        watches.add(watch.kind(), watch.path(), true);
      } else if (watch.kind() == ZkClientWatchRegistry.Kind.EXISTS
          && result.error() == KeeperError.NO_NODE) {
        watches.add(watch.kind(), watch.path(), false);
      }
    }
    op.complete(result);
  }

  private void onEvent(WatcherEvent event) {
    EventType type = EventType.fromCode(event.type());
    if (type == null || type == EventType.NONE) {
      return;
    }
    watches.onEvent(type, event.path());
    String path = chroot.relative(event.path());
    executor.execute(() -> listener.onEvent(type, path));
  }

  /** Handles a closed connection and reconnects unless the session is finished. */
  void onClosed(ZkClientConnection closed, String reason) {
    if (connection != closed) {
      return;
    }
    connection = null;
    if (finalError != null) {
      finishClose();
      return;
    }
    if (closed.isEstablished()) {
      lastConnectedNanos = System.nanoTime();
      log.info("Lost the connection to ZooKeeper server={} reason={}", closed.peer(), reason);
      executor.execute(listener::onDisconnected);
    } else {
      onConnectFailed();
    }
    PendingZkRequest<?> tooLarge = oversize.onLoss(sent);
    if (tooLarge != null) {
      log.warn(
          "ZooKeeper closes the connection on a large request, which therefore fails. Give its servers and clients the same jute.maxbuffer server={} bytes={}",
          closed.peer(),
          tooLarge.bytes);
      sent.remove(tooLarge);
      tooLarge.fail(KeeperError.MARSHALLING_ERROR);
    }
    failAll(sent, KeeperError.CONNECTION_LOSS);
    connector.connect();
  }

  /**
   * Handles a failed connection attempt. If the client has been disconnected for longer than the
   * session timeout, the operations that are waiting to be sent fail.
   */
  void onConnectFailed() {
    long downMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastConnectedNanos);
    if (downMs > timeoutMs) {
      failAll(unsent, KeeperError.CONNECTION_LOSS);
    }
  }

  private void expire() {
    log.warn(
        "The ZooKeeper session expired server={} session=0x{}",
        servers.description(),
        Long.toHexString(sessionId));
    sessionId = 0;
    password = NO_PASSWORD;
    timeoutMs = settings.sessionTimeoutMs();
    lastZxid = 0;
    watches.clear();
    int nextGeneration = ++generation;
    failAll(sent, KeeperError.SESSION_EXPIRED);
    failAll(unsent, KeeperError.SESSION_EXPIRED);
    executor.execute(() -> {
      knownGeneration = nextGeneration;
      listener.onExpired();
    });
    closeConnection();
  }

  /**
   * Handles a failed SASL login. If no login has ever succeeded, the client's credentials are wrong
   * and the client fails permanently. Otherwise the client reconnects, because the server's user
   * list may be in the middle of an update.
   */
  void onLoginFailed(ZkClientConnection source) {
    if (everEstablished) {
      source.close();
    } else {
      failAuthentication(source);
    }
  }

  private void failAuthentication(ZkClientConnection source) {
    log.error(
        "ZooKeeper rejected this client's credentials. Check the Client section of the broker's JAAS file, or the login entered in the web console. server={}",
        source.peer());
    finalError = KeeperError.AUTH_FAILED;
    failAll(sent, KeeperError.AUTH_FAILED);
    failAll(unsent, KeeperError.AUTH_FAILED);
    executor.execute(listener::onAuthFailed);
    closeConnection();
  }

  private void beginClose() {
    if (finalError == null) {
      finalError = KeeperError.SESSION_EXPIRED;
    }
    connector.stop();
    failAll(unsent, KeeperError.SESSION_EXPIRED);
    ZkClientConnection open = connection;
    if (open == null || !open.isEstablished()) {
      finishClose();
    } else {
      open.sendCloseSession(nextXid());
    }
  }

  private void finishClose() {
    connector.stop();
    closedOnServer |= sessionId == 0 && abandoned == null;
    failAll(sent, KeeperError.SESSION_EXPIRED);
    failAll(unsent, KeeperError.SESSION_EXPIRED);
    closeConnection();
    closedLatch.countDown();
  }

  private void closeConnection() {
    ZkClientConnection open = connection;
    if (open != null) {
      open.close();
    }
  }

  private static void failAll(ArrayDeque<PendingZkRequest<?>> ops, KeeperError error) {
    PendingZkRequest<?> op;
    while ((op = ops.poll()) != null) {
      op.fail(error);
    }
  }
}
