package io.castellan.server.zk.request;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.net.ResponseSlot;
import io.castellan.server.zk.audit.ZkAuditLogger;
import io.castellan.server.zk.auth.EnsembleAuthScheme;
import io.castellan.server.zk.auth.X509AuthScheme;
import io.castellan.server.zk.auth.ZkAuthScheme;
import io.castellan.server.zk.pipeline.ZkWriteCallback;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ServerSideZnodeWatcher;
import io.castellan.server.zk.tree.WatchEvent;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.server.zk.tree.WatchedPaths;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ensemble lane's state for one client connection: its session, authenticated ids, watches, and
 * the order of its requests. Owned by the ensemble lane.
 */
public final class ZkServerCnxn implements ServerSideZnodeWatcher {
  private static final Logger log = LoggerFactory.getLogger(ZkServerCnxn.class);

  private final ZkServerConnectionHandle channel;
  private final String remoteAddress;
  private final ZkConnectionRegistry clients;
  private final ZkWritePipeline ensemble;
  private final ZkConnectionStats stats;
  private final WatchedPaths watched = new WatchedPaths();

  /** In-flight writes and the reads queued behind them. Empty when nothing is in flight. */
  private final Deque<PendingEntry> pending = new ArrayDeque<>(4);

  private final ZkClientAuthIds identities;
  private @Nullable SessionTrackerEntry session;
  private boolean disconnected;

  /**
   * Set once one of this connection's requests has been dropped. The connection's later requests
   * must then not be executed.
   */
  private boolean aborted;

  /**
   * Whether the connection's last response, such as the response to closeSession, has been queued.
   * The connection closes once that response is sent.
   */
  private boolean closing;

  private boolean sentFourLetterWord;
  private boolean secure;
  private long connectedMs;
  private long identityBytes;

  private sealed interface PendingEntry {
    /** A createSession transaction that is in flight. */
    record SessionCreation() implements PendingEntry {}

    /** A write or sync that is in flight. */
    record InFlightWrite(ZkClientRequest request) implements PendingEntry {}

    /**
     * A request that is queued until the connection's previous request completes. It is either a
     * read, or a request of any type that arrived while the session was being created.
     *
     * @param sessionClosing whether the session was already closing when the request arrived
     */
    record QueuedRead(ZkClientRequest request, boolean sessionClosing) implements PendingEntry {}
  }

  /**
   * Creates the state for a new connection.
   *
   * @param remoteAddress the client's address and port, for logs and admin commands
   * @param ip the client's IP address
   */
  public ZkServerCnxn(
      ZkServerConnectionHandle channel,
      String remoteAddress,
      String ip,
      ZkConnectionRegistry clients) {
    this.channel = channel;
    this.remoteAddress = remoteAddress;
    this.clients = clients;
    this.ensemble = clients.ensemble();
    this.identities = new ZkClientAuthIds(clients.config(), ip);
    this.stats = new ZkConnectionStats(ensemble.lane().clock().wallClockMs());
  }

  /** Adds this newly accepted client connection to the server's connection registry. */
  public void onConnected() {
    connectedMs = clients.nowMs();
    clients.add(this);
  }

  /**
   * Marks the connection as secure and adds its x509 ids.
   *
   * @param subject the subject of the client's certificate, or null if it presented none
   */
  public void onTlsEstablished(@Nullable X500Principal subject) {
    secure = true;
    ZkAuthScheme scheme = clients.config().acls().schemes().find(X509AuthScheme.NAME);
    if (subject == null || !(scheme instanceof X509AuthScheme x509Scheme)) {
      return;
    }
    List<Id> ids = x509Scheme.identities(subject);
    identities.add(ids);
    for (Id id : ids) {
      log.info(
          "Authenticated client by certificate scheme={} id={} client={}",
          id.scheme(),
          id.id(),
          remoteAddress);
    }
  }

  /** Returns whether the connection uses TLS. */
  public boolean isSecure() {
    return secure;
  }

  /** Handles the connect request, which creates a new session or resumes an existing one. */
  public void connect(Connect.Request request, ResponseSlot reply) {
    if (disconnected) {
      return;
    }
    clients.stats().onReceived();
    clients.metrics().onConnectRequest();
    clients.throttleMetrics().onConnect(clients.connectionThrottle().tokenDeficit());
    stats.onReceived(0);
    new ConnectRequestHandler(this, clients).connect(request, reply);
  }

  /** Queues all further requests until the session is ready. */
  void awaitSession() {
    pending.add(new PendingEntry.SessionCreation());
  }

  /**
   * Called when the connection's session is ready. Attaches the session, and dispatches the
   * requests that the client sent while waiting for it.
   *
   * @param attach attaches the session to this connection
   */
  void onSessionReady(Runnable attach) {
    List<PendingEntry> queued = new ArrayList<>(pending);
    pending.clear();
    if (!disconnected) {
      attach.run();
      for (PendingEntry entry : queued) {
        if (entry instanceof PendingEntry.QueuedRead next) {
          dispatch(next.request);
        }
      }
    }
  }

  /** Binds the session to this connection. */
  void attach(SessionTrackerEntry currentSession) {
    session = currentSession;
    clients.attach(this, currentSession);
    clients.stats().onResponse(0);
    stats.onResponse("SESS", ensemble.tree().lastZxid(), clients.nowMs(), 0);
  }

  /**
   * Processes a decoded request: renews the session, enforces required authentication, and passes
   * the request to the throttle.
   */
  public void process(ZkClientRequest request) {
    stats.onReceived(request.xid());
    clients.stats().onReceived();
    clients.metrics().onRequestDequeued(clients.nowNanos() - request.arrivedNanos());
    if (session != null) {
      ensemble.sessions().touch(session, clients.nowMs());
    }
    if (disconnected || closing) {
      discard(request);
    } else if (request.op() == OpCode.AUTH) {
      clients.requestThrottle().onUnthrottledRequest();
      dispatch(request);
    } else if (!identities.hasRequiredScheme()) {
      clients.outstanding().onCompleted(request);
      log.warn(
          "Closing connection because the client has not authenticated with a required scheme"
              + " requiredSchemes={} session=0x{} client={}",
          clients.config().requiredSchemes(),
          sessionIdHex(),
          remoteAddress);
      sendErrorAndClose(
          request.xid(), KeeperError.SESSION_CLOSED_REQUIRE_SASL_AUTH, request.reply());
    } else {
      clients.requestThrottle().onRequest(this, request, clients.nowNanos());
    }
  }

  /** Discards a request without executing it or responding. */
  void discard(ZkClientRequest request) {
    clients.outstanding().onCompleted(request);
    request.reply().skip();
  }

  /**
   * Applies the result of a SASL step that the event loop has evaluated, and sends the response.
   */
  public void onSasl(int xid, SaslStepResult step, ResponseSlot reply) {
    stats.onReceived(xid);
    clients.stats().onReceived();
    if (disconnected || closing) {
      reply.skip();
      return;
    }
    identities.add(step.authenticatedIds());
    for (Id id : step.authenticatedIds()) {
      log.info(
          "Authenticated client with SASL scheme={} id={} client={}",
          id.scheme(),
          id.id(),
          remoteAddress);
    }
    clients.stats().onResponse(0);
    stats.onResponse("SASL", 0, clients.nowMs(), 0);
    ZkSaslResponseFrame frame = new ZkSaslResponseFrame(xid, step);
    if (step.isFailure()) {
      closing = true;
      reply.sendAndClose(frame);
    } else {
      reply.send(frame);
    }
  }

  /** Sends an error with zxid 0 and closes the connection. */
  private void sendErrorAndClose(int xid, KeeperError error, ResponseSlot reply) {
    closing = true;
    reply.sendAndClose(new ZkResponseFrame(xid, 0, ZkResponseBody.error(error)));
  }

  /** Starts executing a request that has passed the throttle. */
  void dispatch(ZkClientRequest request) {
    SessionTrackerEntry currentSession = session;
    if (request.op() == OpCode.AUTH) {
      // Process the auth request immediately, without waiting for earlier requests; only its
      // response is kept in order. Later writes on this connection do not wait either, and their
      // ACL checks need the new auth ids.
      ZkResponseBody result = invokeHandler(request);
      if (aborted) {
        request.reply().skip();
        finish(request);
      } else {
        reply(request, result);
      }
    } else if (currentSession == null) {
      pending.add(new PendingEntry.QueuedRead(request, false));
    } else if (clients.forwardingPolicy().handlesLocally(request, currentSession)) {
      processInOrder(request, currentSession);
    } else if (clients.forwardingPolicy().lacksRoomFor(request)) {
      processInOrder(request.rejected(ZkRejectedRequestHandler.HEAP_FULL), currentSession);
    } else if (request.handler() instanceof ZkWriteRequestHandler) {
      write(request, currentSession);
    } else if (request.op() == OpCode.SYNC && !ensemble.isStandalone()) {
      sync(request, currentSession);
    } else {
      processInOrder(request, currentSession);
    }
  }

  /**
   * Executes a request that does not involve the leader, after all earlier requests have completed.
   */
  private void processInOrder(ZkClientRequest request, SessionTrackerEntry currentSession) {
    if (!pending.isEmpty()) {
      pending.add(new PendingEntry.QueuedRead(request, currentSession.isClosing()));
    } else if (clients.forwardingPolicy().handlesLocally(request, currentSession)) {
      processLocally(request, currentSession);
    } else {
      read(request, currentSession.isClosing());
    }
  }

  /**
   * Executes a read request. If the session was already closing when the request arrived, it fails
   * with SESSIONEXPIRED instead.
   */
  private void read(ZkClientRequest request, boolean sessionClosing) {
    reply(
        request,
        sessionClosing
            ? ZkResponseBody.error(KeeperError.SESSION_EXPIRED)
            : invokeHandler(request));
  }

  /**
   * Responds to a request that this server completes without forwarding it to the leader, as
   * decided by {@link ZkWriteForwardingPolicy}.
   */
  private void processLocally(ZkClientRequest request, SessionTrackerEntry currentSession) {
    reply(request, clients.forwardingPolicy().responseFor(request));
    if (request.op() == OpCode.CLOSE_SESSION) {
      ensemble.endLocalSession(currentSession);
    }
  }

  private void write(ZkClientRequest request, SessionTrackerEntry currentSession) {
    if (request.op() == OpCode.CLOSE_SESSION && currentSession.isClosing()) {
      // The session is already closing, which also closes this connection, so do not propose a
      // second closeSession.
      finish(request);
      request.reply().skip();
      return;
    }
    pending.add(new PendingEntry.InFlightWrite(request));
    if (request.op() == OpCode.CLOSE_SESSION) {
      ensemble.closeSession(currentSession, request.xid(), new WriteCompletion(request, List.of()));
      return;
    }
    if (currentSession.isLocal() && ZkWriteForwardingPolicy.createsEphemeral(request)) {
      ensemble.upgradeSession(currentSession);
    }
    // Capture the client's auth ids now, because the client may add more before the write is
    // committed.
    List<Id> authIds = identities.all();
    ZkWriteRequest write =
        new ZkWriteRequest(
            currentSession.id(), request.xid(), request.op(), request.body(), authIds);
    ensemble.propose(write, new WriteCompletion(request, authIds));
  }

  /**
   * Completes a client's write request when its transaction has been applied, or when its outcome
   * is unknown because the leader was lost.
   */
  private final class WriteCompletion implements ZkWriteCallback {
    private final ZkClientRequest request;
    private final List<Id> authIds;

    WriteCompletion(ZkClientRequest request, List<Id> authIds) {
      this.request = request;
      this.authIds = authIds;
    }

    @Override
    public void onApplied(PreparedZkTxn prepared) {
      ZkServerCnxn.this.onApplied(request, authIds, prepared);
    }

    @Override
    public void onLost() {
      finish(request);
    }
  }

  /**
   * Forwards a client's sync request to the leader. As with a write, the connection's later reads
   * wait until it completes.
   */
  private void sync(ZkClientRequest request, SessionTrackerEntry currentSession) {
    pending.add(new PendingEntry.InFlightWrite(request));
    ensemble.sync(
        currentSession.id(),
        request.xid(),
        () -> {
          removeCompletedWrite(request);
          reply(request, invokeHandler(request));
          processQueuedReads();
        },
        () -> finish(request));
  }

  /** Removes a completed write or sync from the head of the pending queue. */
  private void removeCompletedWrite(ZkClientRequest request) {
    PendingEntry first = pending.remove();
    if (!(first instanceof PendingEntry.InFlightWrite write)
        || write.request.xid() != request.xid()) {
      throw new IllegalStateException("A write completed out of order client=" + remoteAddress);
    }
  }

  private void onApplied(ZkClientRequest request, List<Id> authIds, PreparedZkTxn prepared) {
    removeCompletedWrite(request);
    if (isSessionMoved(prepared.txn().txn())) {
      onSessionMoved(request);
      return;
    }
    ZkResponseBody body;
    try {
      auditWrite(request, authIds, prepared);
      ZnodeQuotaViolationCounter.count(request.body(), prepared, clients.metrics());
      body = responseOf(request, prepared);
    } catch (RuntimeException | StackOverflowError e) {
      // The write is committed, so an error response would be wrong. Closing the connection signals
      // to the client that the outcome is unknown.
      log.error(
          "Failed to build the response to a committed write; closing the connection op={}"
              + " zxid=0x{} session=0x{} client={}",
          request.op(),
          Long.toHexString(prepared.zxid()),
          sessionIdHex(),
          remoteAddress,
          e);
      closeWithoutResponse(request);
      return;
    }
    reply(request, body);
    processQueuedReads();
  }

  private static ZkResponseBody responseOf(ZkClientRequest request, PreparedZkTxn prepared) {
    if (prepared.txn().txn() instanceof ErrorTxn error) {
      KeeperError code = KeeperError.fromCode(error.err());
      return ZkResponseBody.error(code == null ? KeeperError.SYSTEM_ERROR : code);
    }
    return invokeHandler(request, prepared);
  }

  /**
   * Returns whether the leader rejected the transaction because another server owns the session.
   */
  private static boolean isSessionMoved(Txn txn) {
    return txn instanceof ErrorTxn error
        ? error.err() == KeeperError.SESSION_MOVED.code()
        : txn instanceof MultiTxn multi
            && multi.parts().stream().anyMatch(part -> isSessionMoved(part.txn()));
  }

  /**
   * Handles SESSION_MOVED by closing the connection without a response, as Apache ZooKeeper does
   * (ZOOKEEPER-710). The client may still be using this connection. That happens when another
   * server recovers from a hang, processes the client's old connect request, and so becomes the
   * session's owner. Closing makes the client reconnect, which corrects the ownership.
   */
  private void onSessionMoved(ZkClientRequest request) {
    log.info(
        "Closing a ZooKeeper client connection because its session has moved to another server session=0x{} client={}",
        sessionIdHex(),
        remoteAddress);
    closeWithoutResponse(request);
  }

  private void closeWithoutResponse(ZkClientRequest request) {
    request.reply().skip();
    abort();
    finish(request);
  }

  /** Executes the reads that were queued behind the write that just completed. */
  private void processQueuedReads() {
    SessionTrackerEntry currentSession = session;
    while (currentSession != null && pending.peek() instanceof PendingEntry.QueuedRead next) {
      pending.remove();
      if (clients.forwardingPolicy().handlesLocally(next.request, currentSession)) {
        processLocally(next.request, currentSession);
      } else {
        read(next.request, next.sessionClosing);
      }
    }
  }

  private void auditWrite(ZkClientRequest request, List<Id> authIds, PreparedZkTxn prepared) {
    ZkAuditLogger audit = clients.audit();
    SessionTrackerEntry currentSession = session;
    if (audit != null && currentSession != null) {
      audit.onWrite(
          identities.auditRequester(currentSession.id(), authIds),
          request.op(),
          request.body(),
          prepared);
    }
  }

  // The unchecked cast is safe, because request.handler() decoded this request body and so accepts
  // its type.
  @SuppressWarnings("unchecked")
  private ZkResponseBody invokeHandler(ZkClientRequest request) {
    try {
      return ((ZkReadRequestHandler<Object>) request.handler()).handle(request.body(), this);
    } catch (RuntimeException | StackOverflowError e) {
      // Fail only this request and keep the server running. That is safe, because a read handler
      // does not change the data tree.
      log.error(
          "Failed to process a request; the client gets a marshalling error op={} session=0x{}"
              + " client={}",
          request.op(),
          sessionIdHex(),
          remoteAddress,
          e);
      return ZkResponseBody.error(KeeperError.MARSHALLING_ERROR);
    }
  }

  // The unchecked cast is safe, because request.handler() decoded this request body and so accepts
  // its type.
  @SuppressWarnings("unchecked")
  private static ZkResponseBody invokeHandler(ZkClientRequest request, PreparedZkTxn prepared) {
    return ((ZkWriteRequestHandler<Object>) request.handler())
        .buildResponse(request.body(), prepared);
  }

  private void reply(ZkClientRequest request, ZkResponseBody body) {
    long zxid = request.op() == OpCode.AUTH ? 0 : ensemble.tree().lastZxid();
    long latencyMs = Math.max(0, (clients.nowNanos() - request.arrivedNanos()) / 1_000_000);
    stats.onResponse(request.handler().shortName(), zxid, clients.nowMs(), latencyMs);
    clients.stats().onResponse(latencyMs);
    if (request.handler() instanceof ZkWriteRequestHandler) {
      clients.metrics().onWrite(latencyMs);
    } else {
      clients.metrics().onRead(latencyMs);
    }
    int xid = request.op() == OpCode.PING ? ZkPingHandler.XID : request.xid();
    if (disconnected) {
      clients.throttleMetrics().onStaleReply();
    }
    ZkResponseFrame response = new ZkResponseFrame(xid, zxid, body);
    boolean closeAfterResponse =
        request.op() == OpCode.CLOSE_SESSION
            || (request.handler() instanceof ZkRejectedRequestHandler rejection
                && rejection.closesConnection())
            || (request.op() == OpCode.AUTH && body.error() != KeeperError.OK);
    if (closeAfterResponse) {
      closing = true;
      request.reply().sendAndClose(response);
    } else {
      request.reply().send(response);
    }
    // Call finish() only after sending the response, because finish() may start the next request
    // that is waiting in the request throttle.
    finish(request);
  }

  private void finish(ZkClientRequest request) {
    clients.outstanding().onCompleted(request);
    clients.requestThrottle().onFinished(clients.nowNanos());
  }

  @Override
  public void onEvent(WatchEvent event, List<Acl> acl) {
    if (clients.aclCache().allows(acl, Permission.READ, identities.all())) {
      stats.onEventSent();
      clients.stats().onEventSent();
      channel.push(new WatchEventFrame(event));
    }
  }

  @Override
  public WatchedPaths watched() {
    return watched;
  }

  /** Handles a connection that the client closed or that failed. */
  public void onLost() {
    if (!disconnected && !closing) {
      clients.metrics().onConnectionLost();
    }
    onDisconnected();
  }

  /**
   * Releases the watches and queued reads of a closed connection. The session stays alive until it
   * expires.
   */
  public void onDisconnected() {
    if (!disconnected) {
      disconnected = true;
      watches().removeAll(this);
      ensemble.meter().addIdentityBytes(-identityBytes);
      clients.remove(this);
      List<PendingEntry.QueuedRead> reads = new ArrayList<>();
      for (PendingEntry entry : pending) {
        if (entry instanceof PendingEntry.QueuedRead read) {
          reads.add(read);
        }
      }
      pending.removeIf(PendingEntry.QueuedRead.class::isInstance);
      // Report each discarded read to the request throttle as finished. The throttle may then start
      // requests that were waiting.
      reads.forEach(read -> finish(read.request));
    }
  }

  /** Closes the connection after its session has been closed or has expired. */
  void onSessionClosed() {
    onDisconnected();
    if (!closing) {
      channel.close();
    }
  }

  /** Closes the connection. */
  public void disconnect() {
    onDisconnected();
    channel.close();
  }

  /** Closes the connection and drops all of its requests that have not started. */
  void abort() {
    aborted = true;
    disconnect();
  }

  /**
   * Returns whether this client connection was aborted, in which case its unprocessed requests must
   * be dropped.
   */
  boolean isAborted() {
    return aborted;
  }

  /**
   * Authenticates the credentials and adds the resulting ids. Returns false if authentication
   * fails.
   */
  public boolean authenticate(String scheme, byte @Nullable [] credentials) {
    switch (identities.authenticate(scheme, credentials)) {
      case AUTHENTICATED -> {
        if (clients.config().acls().schemes().find(scheme) instanceof EnsembleAuthScheme ensemble) {
          clients.metrics().onEnsembleAccepted(ensemble.compares(credentials));
        }
        countIdentities();
        return true;
      }
      case FAILED ->
          log.warn(
              "Closing connection because authentication failed scheme={} enabledSchemes={}"
                  + " session=0x{} client={}",
              JuteNullStringMarker.printable(scheme),
              clients.config().acls().schemes(),
              sessionIdHex(),
              remoteAddress);
      case WRONG_ENSEMBLE -> {
        clients.metrics().onWrongEnsemble();
        log.warn(
            "Closed a connection that was meant for another ensemble; check the client's connect"
                + " string and ensembleAuthName session=0x{} client={}",
            sessionIdHex(),
            remoteAddress);
        // Close without a response so that the client tries its next server. An AuthFailed response
        // would be fatal for the client.
        abort();
      }
      case LIMIT_EXCEEDED ->
          log.warn(
              "Closed a ZooKeeper client connection whose authentication identities (addauth)"
                  + " exceed the count or size limit; raise -D{} or -D{} if the client needs them"
                  + " maxIdentities={} maxBytes={} session=0x{} client={}",
              ZkRequestLimits.IDENTITIES,
              ZkRequestLimits.IDENTITY_BYTES,
              limits().maxIdentities(),
              limits().maxIdentityBytes(),
              sessionIdHex(),
              remoteAddress);
    }
    clients.metrics().onAuthFailed();
    return false;
  }

  /** Closes the connection if the heap has no room, because clients treat AuthFailed as fatal. */
  private void countIdentities() {
    // The estimate of a session covers its first few identities.
    long growth =
        Math.max(0, HeapSizes.identities(identities.all()) - HeapSizes.SESSION) - identityBytes;
    if (growth > 0 && !disconnected) {
      identityBytes += growth;
      if (!ensemble.meter().addIdentityBytes(growth)) {
        abort();
      }
    }
  }

  public ZkRequestLimits limits() {
    return clients.config().limits();
  }

  /** Adds a znode read to the per-namespace metrics. */
  public void countRead(String path, int dataBytes) {
    clients.metrics().onNodeRead(path, dataBytes);
  }

  public ImmutableDataTree image() {
    return ensemble.tree().image();
  }

  public WatchManager watches() {
    return ensemble.watches();
  }

  /**
   * Returns whether the heap has room for a watch. One that is already set needs none.
   *
   * @param restored whether the client had the watch before it reconnected
   */
  public boolean admitsWatch(boolean childWatch, String path, boolean restored) {
    return !disconnected
        && (watched.contains(childWatch, path)
            || ensemble.meter().admitsWatch(watched, path, restored));
  }

  public List<Id> identities() {
    return identities.all();
  }

  public List<String> ephemerals() {
    return session == null ? List.of() : ensemble.tree().ephemerals().of(session.id());
  }

  public boolean canRead(Znode node) {
    return hasPermission(Permission.READ, node);
  }

  public boolean hasPermission(Permission permission, Znode node) {
    return clients.aclCache().allows(node.acl(), permission, identities.all());
  }

  public boolean isDisconnected() {
    return disconnected;
  }

  /**
   * Returns this connection's ZooKeeper session, or null if the client has not yet created or
   * resumed one.
   */
  public @Nullable SessionTrackerEntry session() {
    return session;
  }

  /** Returns the client's address and port. */
  public String remoteAddress() {
    return remoteAddress;
  }

  public ZkConnectionStats stats() {
    return stats;
  }

  /** Records that the connection sent a four-letter word instead of a connect request. */
  public void onFourLetterWord() {
    sentFourLetterWord = true;
    stats.onReceived(0);
    clients.stats().onReceived();
    // The four-letter word's output counts as a sent packet in the server-wide statistics, but not
    // in this connection's.
    clients.stats().onEventSent();
  }

  public boolean sentFourLetterWord() {
    return sentFourLetterWord;
  }

  /**
   * Returns the monotonic time at which the connection times out unless the client sends something.
   */
  public long deadlineMs() {
    return session == null
        ? connectedMs + clients.config().sessionlessTimeoutMs()
        : session.deadlineMs();
  }

  /** Returns the number of requests awaiting a response. */
  public int outstanding() {
    return pending.size();
  }

  public String sessionIdHex() {
    return session == null ? "0" : Long.toHexString(session.id());
  }
}
