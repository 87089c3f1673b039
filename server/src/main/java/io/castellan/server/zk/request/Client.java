package io.castellan.server.zk.request;

import io.castellan.server.config.ZooRequestLimits;
import io.castellan.server.net.Reply;
import io.castellan.server.zk.audit.AuditLog;
import io.castellan.server.zk.auth.AuthScheme;
import io.castellan.server.zk.auth.X509Scheme;
import io.castellan.server.zk.peer.Completion;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.tree.TreeImage;
import io.castellan.server.zk.tree.WatchEvent;
import io.castellan.server.zk.tree.WatchTable;
import io.castellan.server.zk.tree.WatchedPaths;
import io.castellan.server.zk.tree.Watcher;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.NullString;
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
public final class Client implements Watcher {
  private static final Logger log = LoggerFactory.getLogger(Client.class);

  private final ClientPort port;
  private final String peer;
  private final Clients clients;
  private final Ensemble ensemble;
  private final ConnectionStats stats;
  private final WatchedPaths watched = new WatchedPaths();

  /** In-flight writes and the reads queued behind them. Empty when nothing is in flight. */
  private final Deque<Waiting> inOrder = new ArrayDeque<>(4);

  private final Identities identities;
  private @Nullable Session session;
  private boolean gone;

  /** Set once a request has been dropped, after which no later request may be executed. */
  private boolean givenUp;

  /** Set once the final response has been queued. The connection closes after sending it. */
  private boolean ending;

  private boolean hasAskedAWord;
  private boolean secure;
  private long connectedMs;

  private sealed interface Waiting {
    /** A createSession transaction that is in flight. */
    record ForSession() implements Waiting {}

    /** A write or sync that is in flight. */
    record ForWrite(ClientRequest request) implements Waiting {}

    /**
     * A request that waits for the entry before it: a read, or any request while the session is
     * being created.
     *
     * @param late whether the session was already closing when the request arrived
     */
    record ForItsTurn(ClientRequest request, boolean late) implements Waiting {}
  }

  /**
   * Creates the state for a new connection.
   *
   * @param peer the client's address and port, for logs and admin commands
   * @param ip the client's IP address
   */
  public Client(ClientPort port, String peer, String ip, Clients clients) {
    this.port = port;
    this.peer = peer;
    this.clients = clients;
    this.ensemble = clients.ensemble();
    this.identities = new Identities(clients.settings(), ip);
    this.stats = new ConnectionStats(ensemble.lane().clock().wallClockMs());
  }

  /** Registers the newly accepted connection. */
  public void onConnected() {
    connectedMs = clients.nowMs();
    clients.add(this);
  }

  /**
   * Marks the connection as secure and adds its x509 ids.
   *
   * @param subject the subject of the client's certificate, or null if it presented none
   */
  public void onSecured(@Nullable X500Principal subject) {
    secure = true;
    AuthScheme scheme = clients.settings().acls().schemes().find(X509Scheme.NAME);
    if (subject == null || !(scheme instanceof X509Scheme certificates)) {
      return;
    }
    List<Id> proved = certificates.identities(subject);
    identities.add(proved);
    for (Id id : proved) {
      log.info(
          "Authenticated client by certificate scheme={} id={} client={}",
          id.scheme(),
          id.id(),
          peer);
    }
  }

  /** Returns whether the connection uses TLS. */
  public boolean isSecure() {
    return secure;
  }

  /** Handles the connect request, which creates a new session or resumes an existing one. */
  public void connect(Connect.Request request, Reply reply) {
    if (gone) {
      return;
    }
    clients.stats().onReceived();
    clients.metrics().onConnectRequest();
    clients.throttleMetrics().onConnect(clients.connectionThrottle().used());
    stats.onReceived(0);
    new SessionDoor(this, clients).connect(request, reply);
  }

  /** Queues all further requests until the session is ready. */
  void awaitSession() {
    inOrder.add(new Waiting.ForSession());
  }

  /**
   * Attaches the session and dispatches the requests that were queued in the meantime.
   *
   * @param attach attaches the session to this connection
   */
  void onSessionReady(Runnable attach) {
    List<Waiting> behind = new ArrayList<>(inOrder);
    inOrder.clear();
    if (!gone) {
      attach.run();
      for (Waiting waiting : behind) {
        if (waiting instanceof Waiting.ForItsTurn next) {
          dispatch(next.request);
        }
      }
    }
  }

  /** Binds the session to this connection. */
  void attach(Session mine) {
    session = mine;
    clients.attach(this, mine);
    clients.stats().onReplied(0);
    stats.onReplied("SESS", ensemble.tree().lastZxid(), clients.nowMs(), 0);
  }

  /**
   * Processes a decoded request: renews the session, enforces required authentication, and passes
   * the request to the throttle.
   */
  public void process(ClientRequest request) {
    stats.onReceived(request.xid());
    clients.stats().onReceived();
    clients.metrics().onTaken(clients.nowNanos() - request.arrivedNanos());
    if (session != null) {
      ensemble.sessions().touch(session, clients.nowMs());
    }
    if (gone || ending) {
      abandon(request);
    } else if (request.op() == OpCode.AUTH) {
      clients.requestThrottle().onUrgent();
      dispatch(request);
    } else if (!identities.suffice()) {
      clients.outstanding().onAnswered(request.bytes());
      log.warn(
          "Closing connection because the client has not authenticated with a required scheme"
              + " requiredSchemes={} session=0x{} client={}",
          clients.settings().requiredSchemes(),
          hexId(),
          peer);
      end(request.xid(), KeeperError.SESSION_CLOSED_REQUIRE_SASL_AUTH, request.reply());
    } else {
      clients.requestThrottle().onRequest(this, request, clients.nowNanos());
    }
  }

  /** Discards a request without executing it or responding. */
  void abandon(ClientRequest request) {
    clients.outstanding().onAnswered(request.bytes());
    request.reply().skip();
  }

  /**
   * Applies the result of a SASL step that the event loop has evaluated, and sends the response.
   */
  public void onSasl(int xid, SaslStep step, Reply reply) {
    stats.onReceived(xid);
    clients.stats().onReceived();
    if (gone || ending) {
      reply.skip();
      return;
    }
    identities.add(step.proved());
    for (Id id : step.proved()) {
      log.info(
          "Authenticated client with SASL scheme={} id={} client={}", id.scheme(), id.id(), peer);
    }
    clients.stats().onReplied(0);
    stats.onReplied("SASL", 0, clients.nowMs(), 0);
    SaslFrame frame = new SaslFrame(xid, step);
    if (step.isOver()) {
      ending = true;
      reply.sendAndClose(frame);
    } else {
      reply.send(frame);
    }
  }

  /** Sends an error with zxid 0 and closes the connection. */
  private void end(int xid, KeeperError error, Reply reply) {
    ending = true;
    reply.sendAndClose(new Response(xid, 0, ResponseBody.error(error)));
  }

  /** Starts executing a request that has passed the throttle. */
  void dispatch(ClientRequest request) {
    Session mine = session;
    if (request.op() == OpCode.AUTH) {
      // Authenticate immediately, although the response is sent in order. Later writes are prepared
      // without waiting for earlier ones to be applied, and they need the new ids.
      ResponseBody result = answer(request);
      if (givenUp) {
        request.reply().skip();
        finish(request);
      } else {
        reply(request, result);
      }
    } else if (mine == null) {
      inOrder.add(new Waiting.ForItsTurn(request, false));
    } else if (clients.homeRules().concern(request, mine)) {
      takeTurn(request, mine);
    } else if (request.handler() instanceof WriteHandler) {
      write(request, mine);
    } else if (request.op() == OpCode.SYNC && !ensemble.isAlone()) {
      sync(request, mine);
    } else {
      takeTurn(request, mine);
    }
  }

  /**
   * Executes a request that does not involve the leader, after all earlier requests have completed.
   */
  private void takeTurn(ClientRequest request, Session mine) {
    if (!inOrder.isEmpty()) {
      inOrder.add(new Waiting.ForItsTurn(request, mine.isClosing()));
    } else if (clients.homeRules().concern(request, mine)) {
      answerAtHome(request, mine);
    } else {
      read(request, mine.isClosing());
    }
  }

  /**
   * Executes a read. It fails with SESSIONEXPIRED only if the session was already closing when the
   * read arrived.
   */
  private void read(ClientRequest request, boolean late) {
    reply(request, late ? ResponseBody.error(KeeperError.SESSION_EXPIRED) : answer(request));
  }

  /** Responds to a request that {@link HomeRules} handles without involving the leader. */
  private void answerAtHome(ClientRequest request, Session mine) {
    reply(request, clients.homeRules().answer(request));
    if (request.op() == OpCode.CLOSE_SESSION) {
      ensemble.endLocalSession(mine);
    }
  }

  private void write(ClientRequest request, Session mine) {
    if (request.op() == OpCode.CLOSE_SESSION && mine.isClosing()) {
      // The session is already closing, which also closes this connection. Do not close it twice.
      finish(request);
      request.reply().skip();
      return;
    }
    inOrder.add(new Waiting.ForWrite(request));
    if (request.op() == OpCode.CLOSE_SESSION) {
      ensemble.closeSession(mine, request.xid(), new Change(request, List.of()));
      return;
    }
    if (mine.isLocal() && HomeRules.wantsEphemeral(request)) {
      ensemble.upgrade(mine);
    }
    // captured now: the client may add ids before the commit
    List<Id> asking = identities.all();
    WriteRequest write =
        new WriteRequest(mine.id(), request.xid(), request.op(), request.body(), asking);
    ensemble.propose(write, new Change(request, asking));
  }

  /** The callback for a proposed write. */
  private final class Change implements Completion {
    private final ClientRequest request;
    private final List<Id> asking;

    Change(ClientRequest request, List<Id> asking) {
      this.request = request;
      this.asking = asking;
    }

    @Override
    public void onApplied(PlannedTxn planned) {
      Client.this.onApplied(request, asking, planned);
    }

    @Override
    public void onLost() {
      finish(request);
    }
  }

  /** Sends a sync to the leader. It is ordered like a write but changes nothing. */
  private void sync(ClientRequest request, Session mine) {
    inOrder.add(new Waiting.ForWrite(request));
    ensemble.sync(
        mine.id(),
        request.xid(),
        () -> {
          pass(request);
          reply(request, answer(request));
          readOn();
        },
        () -> finish(request));
  }

  /** Removes a completed write or sync from the head of the pending queue. */
  private void pass(ClientRequest request) {
    Waiting first = inOrder.remove();
    if (!(first instanceof Waiting.ForWrite write) || write.request.xid() != request.xid()) {
      throw new IllegalStateException("A write completed out of order client=" + peer);
    }
  }

  private void onApplied(ClientRequest request, List<Id> asking, PlannedTxn planned) {
    pass(request);
    if (hasMoved(planned.txn().txn())) {
      leave(request);
      return;
    }
    ResponseBody body;
    try {
      writeDown(request, asking, planned);
      QuotaErrors.count(request.body(), planned, clients.metrics());
      body = responseOf(request, planned);
    } catch (RuntimeException e) {
      // The write is committed, so an error response would be wrong. Closing the connection signals
      // to the client that the outcome is unknown.
      log.error(
          "Failed to build the response to a committed write; closing the connection op={}"
              + " zxid=0x{} session=0x{} client={}",
          request.op(),
          Long.toHexString(planned.zxid()),
          hexId(),
          peer,
          e);
      closeWithoutResponse(request);
      return;
    }
    reply(request, body);
    readOn();
  }

  private static ResponseBody responseOf(ClientRequest request, PlannedTxn planned) {
    if (planned.txn().txn() instanceof ErrorTxn error) {
      KeeperError code = KeeperError.fromCode(error.err());
      return ResponseBody.error(code == null ? KeeperError.SYSTEM_ERROR : code);
    }
    return answer(request, planned);
  }

  /**
   * Returns whether the leader rejected the transaction because another server owns the session.
   */
  private static boolean hasMoved(Txn txn) {
    return txn instanceof ErrorTxn error
        ? error.err() == KeeperError.SESSION_MOVED.code()
        : txn instanceof MultiTxn multi
            && multi.parts().stream().anyMatch(part -> hasMoved(part.txn()));
  }

  /**
   * Closes the connection without a response, as Apache ZooKeeper does (ZOOKEEPER-710). If the
   * client is in fact still connected here, it reconnects and moves the session back. That happens
   * when a hung server that the client had given up on later processes its old connect request.
   */
  private void leave(ClientRequest request) {
    log.info(
        "Closing connection because its session has moved to another server session=0x{} client={}",
        hexId(),
        peer);
    closeWithoutResponse(request);
  }

  private void closeWithoutResponse(ClientRequest request) {
    request.reply().skip();
    giveUp();
    finish(request);
  }

  /** Executes the reads that were queued behind the write that just completed. */
  private void readOn() {
    Session mine = session;
    while (mine != null && inOrder.peek() instanceof Waiting.ForItsTurn next) {
      inOrder.remove();
      if (clients.homeRules().concern(next.request, mine)) {
        answerAtHome(next.request, mine);
      } else {
        read(next.request, next.late);
      }
    }
  }

  private void writeDown(ClientRequest request, List<Id> asking, PlannedTxn planned) {
    AuditLog audit = clients.audit();
    Session mine = session;
    if (audit != null && mine != null) {
      audit.onWrite(identities.asker(mine.id(), asking), request.op(), request.body(), planned);
    }
  }

  @SuppressWarnings("unchecked") // the same handler decoded the body
  private ResponseBody answer(ClientRequest request) {
    try {
      return ((ReadHandler<Object>) request.handler()).answer(request.body(), this);
    } catch (RuntimeException e) {
      // A read does not change the tree, so the failure affects only this request.
      log.error(
          "Failed to process a request; the client gets a marshalling error op={} session=0x{}"
              + " client={}",
          request.op(),
          hexId(),
          peer,
          e);
      return ResponseBody.error(KeeperError.MARSHALLING_ERROR);
    }
  }

  @SuppressWarnings("unchecked") // the same handler decoded the body
  private static ResponseBody answer(ClientRequest request, PlannedTxn planned) {
    return ((WriteHandler<Object>) request.handler()).answer(request.body(), planned);
  }

  private void reply(ClientRequest request, ResponseBody body) {
    long zxid = request.op() == OpCode.AUTH ? 0 : ensemble.tree().lastZxid();
    long latencyMs = Math.max(0, (clients.nowNanos() - request.arrivedNanos()) / 1_000_000);
    stats.onReplied(request.handler().shortName(), zxid, clients.nowMs(), latencyMs);
    clients.stats().onReplied(latencyMs);
    if (request.handler() instanceof WriteHandler) {
      clients.metrics().onWritten(latencyMs);
    } else {
      clients.metrics().onRead(latencyMs);
    }
    int xid = request.op() == OpCode.PING ? PingHandler.XID : request.xid();
    if (gone) {
      clients.throttleMetrics().onStaleReply();
    }
    Response response = new Response(xid, zxid, body);
    boolean last =
        request.op() == OpCode.CLOSE_SESSION
            || (request.handler() instanceof Refusal refusal && refusal.endsConnection())
            || (request.op() == OpCode.AUTH && body.error() != KeeperError.OK);
    if (last) {
      ending = true;
      request.reply().sendAndClose(response);
    } else {
      request.reply().send(response);
    }
    finish(request); // must be last: it may dispatch the next request
  }

  private void finish(ClientRequest request) {
    clients.outstanding().onAnswered(request.bytes());
    clients.requestThrottle().onFinished(clients.nowNanos());
  }

  @Override
  public void onEvent(WatchEvent event, List<Acl> acl) {
    if (clients.aclCache().allows(acl, Permission.READ, identities.all())) {
      stats.onPushed();
      clients.stats().onPushed();
      port.push(new EventFrame(event));
    }
  }

  @Override
  public WatchedPaths watched() {
    return watched;
  }

  /** Handles a connection that the client closed or that failed. */
  public void onLost() {
    if (!gone && !ending) {
      clients.metrics().onConnectionLost();
    }
    onGone();
  }

  /**
   * Releases the watches and queued reads of a closed connection. The session stays alive until it
   * expires.
   */
  public void onGone() {
    if (!gone) {
      gone = true;
      watches().removeAll(this);
      clients.remove(this);
      List<Waiting.ForItsTurn> reads = new ArrayList<>();
      for (Waiting waiting : inOrder) {
        if (waiting instanceof Waiting.ForItsTurn read) {
          reads.add(read);
        }
      }
      inOrder.removeIf(Waiting.ForItsTurn.class::isInstance);
      reads.forEach(read -> finish(read.request)); // may release throttled requests
    }
  }

  /** Closes the connection after its session has been closed or has expired. */
  void onSessionClosed() {
    onGone();
    if (!ending) {
      port.close();
    }
  }

  /** Closes the connection. */
  public void drop() {
    onGone();
    port.close();
  }

  /** Closes the connection and drops all of its requests that have not started. */
  void giveUp() {
    givenUp = true;
    drop();
  }

  /** Returns whether the connection's remaining requests must be dropped. */
  boolean isGivenUp() {
    return givenUp;
  }

  /**
   * Authenticates the credentials and adds the resulting ids. Returns false if authentication
   * fails.
   */
  boolean authenticate(String scheme, byte @Nullable [] credentials) {
    switch (identities.authenticate(scheme, credentials)) {
      case AUTHENTICATED -> {
        return true;
      }
      case FAILED ->
          log.warn(
              "Closing connection because authentication failed scheme={} enabledSchemes={}"
                  + " session=0x{} client={}",
              NullString.printable(scheme),
              clients.settings().acls().schemes(),
              hexId(),
              peer);
      case WRONG_ENSEMBLE -> {
        log.warn(
            "Closed a connection that was meant for another ensemble; check the client's connect"
                + " string and ensembleAuthName session=0x{} client={}",
            hexId(),
            peer);
        // Without a response the client tries its next server; AuthFailed would be fatal for it.
        giveUp();
      }
      case LIMIT_EXCEEDED ->
          log.warn(
              "Closed a connection with too many or too long identities; raise -D{} or -D{} if the"
                  + " client needs them maxIdentities={} maxBytes={} session=0x{} client={}",
              ZooRequestLimits.IDENTITIES,
              ZooRequestLimits.IDENTITY_BYTES,
              limits().maxIdentities(),
              limits().maxIdentityBytes(),
              hexId(),
              peer);
    }
    clients.metrics().onAuthFailed();
    return false;
  }

  ZooRequestLimits limits() {
    return clients.settings().limits();
  }

  /** Adds a znode read to the per-namespace metrics. */
  void countRead(String path, int dataBytes) {
    clients.metrics().onNodeRead(path, dataBytes);
  }

  TreeImage image() {
    return ensemble.tree().image();
  }

  WatchTable watches() {
    return ensemble.watches();
  }

  List<Id> identities() {
    return identities.all();
  }

  List<String> ephemerals() {
    return session == null ? List.of() : ensemble.tree().ephemerals().of(session.id());
  }

  boolean mayRead(Znode node) {
    return may(Permission.READ, node);
  }

  boolean may(Permission wanted, Znode node) {
    return clients.aclCache().allows(node.acl(), wanted, identities.all());
  }

  boolean isGone() {
    return gone;
  }

  /** Returns the session, or null if none is attached yet. */
  public @Nullable Session session() {
    return session;
  }

  /** Returns the client's address and port. */
  public String peer() {
    return peer;
  }

  public ConnectionStats stats() {
    return stats;
  }

  /** Records that the connection sent a four-letter word instead of a connect request. */
  public void onFourLetterWord() {
    hasAskedAWord = true;
    stats.onReceived(0);
    clients.stats().onReceived();
    clients.stats().onPushed(); // the output counts only in the server's statistics
  }

  public boolean hasAskedAWord() {
    return hasAskedAWord;
  }

  /**
   * Returns the monotonic time at which the connection times out unless the client sends something.
   */
  public long deadlineMs() {
    return session == null
        ? connectedMs + clients.settings().sessionlessTimeoutMs()
        : session.deadlineMs();
  }

  /** Returns the number of requests awaiting a response. */
  public int outstanding() {
    return inOrder.size();
  }

  String hexId() {
    return session == null ? "0" : Long.toHexString(session.id());
  }
}
