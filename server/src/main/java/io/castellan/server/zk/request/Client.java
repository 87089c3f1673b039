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
 * The ensemble lane's side of one connection: its session, its identities, its watches, and the
 * order of its requests. Owned by the ensemble lane.
 */
public final class Client implements Watcher {
  private static final Logger log = LoggerFactory.getLogger(Client.class);

  private final ClientPort port;
  private final String peer;
  private final Clients clients;
  private final Ensemble ensemble;
  private final ConnectionStats stats;
  private final WatchedPaths watched = new WatchedPaths();

  /** Writes on their way, and the reads behind them. Empty when nothing is on its way. */
  private final Deque<Waiting> inOrder = new ArrayDeque<>(4);

  private final Identities identities;
  private @Nullable Session session;
  private boolean gone;

  /** One of its requests was passed over, so that none that came after it may be done. */
  private boolean givenUp;

  /** The last answer is on its way; the connection closes after it. */
  private boolean ending;

  private boolean hasAskedAWord;
  private boolean secure;
  private long connectedMs;

  private sealed interface Waiting {
    /** The session is being created. */
    record ForSession() implements Waiting {}

    /** A write is on its way. */
    record ForWrite(ClientRequest request) implements Waiting {}

    /**
     * Waits for the one before it: a read, or anything while there is no session yet.
     *
     * @param late whether the session was about to end when it came
     */
    record ForItsTurn(ClientRequest request, boolean late) implements Waiting {}
  }

  /**
   * @param port the connection
   * @param peer the client's address and port, for the log
   * @param ip the client's address
   */
  public Client(ClientPort port, String peer, String ip, Clients clients) {
    this.port = port;
    this.peer = peer;
    this.clients = clients;
    this.ensemble = clients.ensemble();
    this.identities = new Identities(clients.settings(), ip);
    this.stats = new ConnectionStats(ensemble.lane().clock().wallClockMs());
  }

  /** The connection was accepted. */
  public void onConnected() {
    connectedMs = clients.nowMs();
    clients.add(this);
  }

  /**
   * The connection speaks TLS.
   *
   * @param subject of the certificate that the client has shown; null when it has shown none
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
      log.info("authenticated as {}:{} client={}", id.scheme(), id.id(), peer);
    }
  }

  /** Whether the connection speaks TLS. */
  public boolean isSecure() {
    return secure;
  }

  /** The first frame of the connection: opens a session, or takes one up again. */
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

  /** What the client asks for from now on waits for its session. */
  void awaitSession() {
    inOrder.add(new Waiting.ForSession());
  }

  /**
   * The session is there, and what was asked meanwhile begins.
   *
   * @param attach attaches it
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

  /** The connection holds this session. */
  void attach(Session mine) {
    session = mine;
    clients.attach(this, mine);
    clients.stats().onReplied(0);
    stats.onReplied("SESS", ensemble.tree().lastZxid(), clients.nowMs(), 0);
  }

  /** A request of the client. */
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
          "connection closed, not authenticated required={} session=0x{} client={}",
          clients.settings().requiredSchemes(),
          hexId(),
          peer);
      end(request.xid(), KeeperError.SESSION_CLOSED_REQUIRE_SASL_AUTH, request.reply());
    } else {
      clients.requestThrottle().onRequest(this, request, clients.nowNanos());
    }
  }

  /** A request that is not begun at all. */
  void abandon(ClientRequest request) {
    clients.outstanding().onAnswered(request.bytes());
    request.reply().skip();
  }

  /** A step of a SASL exchange, which the connection has made. */
  public void onSasl(int xid, SaslStep step, Reply reply) {
    stats.onReceived(xid);
    clients.stats().onReceived();
    if (gone || ending) {
      reply.skip();
      return;
    }
    identities.add(step.proved());
    for (Id id : step.proved()) {
      log.info("authenticated as {}:{} client={}", id.scheme(), id.id(), peer);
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

  /** Answer an error that no transaction stands behind, and take nothing more. */
  private void end(int xid, KeeperError error, Reply reply) {
    ending = true;
    reply.sendAndClose(new Response(xid, 0, ResponseBody.error(error)));
  }

  /** Begin a request. */
  void dispatch(ClientRequest request) {
    Session mine = session;
    if (request.op() == OpCode.AUTH) {
      // At once, though its answer stands in line: writes behind it are planned now, not when the
      // ones before it are applied, and they need the new identities.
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

  /** Answer what no leader is asked for, once all that came before it is answered. */
  private void takeTurn(ClientRequest request, Session mine) {
    if (!inOrder.isEmpty()) {
      inOrder.add(new Waiting.ForItsTurn(request, mine.isClosing()));
    } else if (clients.homeRules().concern(request, mine)) {
      answerAtHome(request, mine);
    } else {
      read(request, mine.isClosing());
    }
  }

  /** What was asked before the session was told to end is answered, though it comes to it after. */
  private void read(ClientRequest request, boolean late) {
    reply(request, late ? ResponseBody.error(KeeperError.SESSION_EXPIRED) : answer(request));
  }

  /** Nobody else is asked. */
  private void answerAtHome(ClientRequest request, Session mine) {
    reply(request, clients.homeRules().answer(request));
    if (request.op() == OpCode.CLOSE_SESSION) {
      ensemble.endLocalSession(mine);
    }
  }

  private void write(ClientRequest request, Session mine) {
    if (request.op() == OpCode.CLOSE_SESSION && mine.isClosing()) {
      // It ends already, and the connection with it: a session is closed once.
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
    List<Id> asking = identities.all(); // now: it may have proved more by the time of the answer
    WriteRequest write =
        new WriteRequest(mine.id(), request.xid(), request.op(), request.body(), asking);
    ensemble.propose(write, new Change(request, asking));
  }

  /** A write that somebody has to commit. */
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

  /** The leader is asked, as for a write, and nothing is changed by it. */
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

  /** A write, or a sync, is done. */
  private void pass(ClientRequest request) {
    Waiting first = inOrder.remove();
    if (!(first instanceof Waiting.ForWrite write) || write.request.xid() != request.xid()) {
      throw new IllegalStateException("reply: out of order client=" + peer);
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
      // The write is committed, so an error response would be false. A lost connection tells the
      // client that the outcome is unknown.
      log.error(
          "Failed to build the response to a committed write; closing the connection op={} zxid=0x{} session=0x{} client={}",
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

  /** Whether the leader knows the session's client at another server. */
  private static boolean hasMoved(Txn txn) {
    return txn instanceof ErrorTxn error
        ? error.err() == KeeperError.SESSION_MOVED.code()
        : txn instanceof MultiTxn multi
            && multi.parts().stream().anyMatch(part -> hasMoved(part.txn()));
  }

  /**
   * The connection ends without an answer, as in stock (ZOOKEEPER-710): if the client is here after
   * all it comes again, and with that the session is here. It may have knocked at a server that
   * hung, and given it up, and that has gone on and taken the session up.
   */
  private void leave(ClientRequest request) {
    log.info("connection closed, the session has moved session=0x{} client={}", hexId(), peer);
    closeWithoutResponse(request);
  }

  private void closeWithoutResponse(ClientRequest request) {
    request.reply().skip();
    giveUp();
    finish(request);
  }

  /** The reads behind what was just answered. */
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

  @SuppressWarnings("unchecked") // the body was decoded by this very handler
  private ResponseBody answer(ClientRequest request) {
    try {
      return ((ReadHandler<Object>) request.handler()).answer(request.body(), this);
    } catch (RuntimeException e) {
      // A read does not change the tree, so the failure affects only this request.
      log.error(
          "Failed to process a request; the client gets a marshalling error op={} session=0x{} client={}",
          request.op(),
          hexId(),
          peer,
          e);
      return ResponseBody.error(KeeperError.MARSHALLING_ERROR);
    }
  }

  @SuppressWarnings("unchecked") // the body was decoded by this very handler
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
    finish(request); // last, for it may begin the next one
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

  /** The client has closed the connection, or it broke. */
  public void onLost() {
    if (!gone && !ending) {
      clients.metrics().onConnectionLost();
    }
    onGone();
  }

  /** The connection is closed. The session lives on until it expires. */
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
      reads.forEach(read -> finish(read.request)); // which may let held requests go on
    }
  }

  /** The session has ended. */
  void onSessionClosed() {
    onGone();
    if (!ending) {
      port.close();
    }
  }

  /** Close the connection. */
  public void drop() {
    onGone();
    port.close();
  }

  /** Close the connection, and begin nothing any more that it has asked for. */
  void giveUp() {
    givenUp = true;
    drop();
  }

  /** Whether nothing that it has asked for is begun any more. */
  boolean isGivenUp() {
    return givenUp;
  }

  /** Adds the identities that credentials prove; returns false if authentication fails. */
  boolean authenticate(String scheme, byte @Nullable [] credentials) {
    switch (identities.authenticate(scheme, credentials)) {
      case AUTHENTICATED -> {
        return true;
      }
      case FAILED ->
          log.warn(
              "connection closed, authentication failed scheme={} (offered: {}) session=0x{} client={}",
              NullString.printable(scheme),
              clients.settings().acls().schemes(),
              hexId(),
              peer);
      case WRONG_ENSEMBLE -> {
        log.warn(
            "Closed a connection that was meant for another ensemble; check the client's connect string and ensembleAuthName session=0x{} client={}",
            hexId(),
            peer);
        // Without a response the client tries its next server; AuthFailed would be fatal for it.
        giveUp();
      }
      case LIMIT_EXCEEDED ->
          log.warn(
              "Closed a connection with too many or too long identities; raise -D{} or -D{} if the client needs them maxIdentities={} maxBytes={} session=0x{} client={}",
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

  /** A node was read, for what is counted for each top-level node. */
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

  /** Whether the connection is closed. */
  boolean isGone() {
    return gone;
  }

  /** The session, once there is one. */
  public @Nullable Session session() {
    return session;
  }

  /** The client's address and port. */
  public String peer() {
    return peer;
  }

  /** What the connection has done. */
  public ConnectionStats stats() {
    return stats;
  }

  /** The connection has asked a four-letter word instead of opening a session. */
  public void onFourLetterWord() {
    hasAskedAWord = true;
    stats.onReceived(0);
    clients.stats().onReceived();
    clients.stats().onPushed(); // its text, though the connection does not count it
  }

  /** Whether the connection has asked a four-letter word. */
  public boolean hasAskedAWord() {
    return hasAskedAWord;
  }

  /** When the connection will be closed unless something comes, on the monotonic clock. */
  public long deadlineMs() {
    return session == null
        ? connectedMs + clients.settings().sessionlessTimeoutMs()
        : session.deadlineMs();
  }

  /** How many requests are not answered yet. */
  public int outstanding() {
    return inOrder.size();
  }

  String hexId() {
    return session == null ? "0" : Long.toHexString(session.id());
  }
}
