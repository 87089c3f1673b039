package io.castellan.server.zk.request;

import io.castellan.server.net.Reply;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.session.ConnectionThrottle;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.session.SessionPassword;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.CreateSession;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a connect request by creating a new session or resuming an existing one, which may have
 * been on another server. Owned by the ensemble lane.
 */
final class SessionDoor {
  private static final Logger log = LoggerFactory.getLogger(SessionDoor.class);

  private final Client client;
  private final Clients clients;
  private final Ensemble ensemble;

  SessionDoor(Client client, Clients clients) {
    this.client = client;
    this.clients = clients;
    this.ensemble = clients.ensemble();
  }

  /** Validates the connect request, then creates or resumes the session. */
  void connect(Connect.Request request, Reply reply) {
    String objection = objection(request);
    if (objection != null) {
      log.info("Refusing session request: {} client={}", objection, client.peer());
      reply.close();
      return;
    }
    int timeoutMs = clients.settings().clampTimeoutMs(request.timeoutMs());
    if (request.sessionId() == 0) {
      open(timeoutMs, request.readOnly(), reply);
    } else if (SessionPassword.isRight(request.sessionId(), request.password())) {
      resume(request, timeoutMs, reply);
    } else {
      refuse(request, reply);
    }
  }

  private @Nullable String objection(Connect.Request request) {
    if (!clients.connectionThrottle().admits(purpose(request), clients.nowMs())) {
      return "the connection throttle's rate limit is exceeded";
    }
    if (!ensemble.isOpen()) {
      return "this server has no leader, or is a leader with leaderServes=no";
    }
    if (ensemble.isReadOnly() && !Boolean.TRUE.equals(request.readOnly())) {
      return "this server is in read-only mode and the client does not allow read-only sessions";
    }
    long zxid = ensemble.tree().lastZxid();
    if (request.lastZxidSeen() > zxid) {
      // The client has seen newer state on another server and must not go back in time.
      return "the client has seen zxid 0x"
          + Long.toHexString(request.lastZxidSeen())
          + ", but this server's last zxid is 0x"
          + Long.toHexString(zxid);
    }
    return null;
  }

  private ConnectionThrottle.Purpose purpose(Connect.Request request) {
    if (request.sessionId() != 0) {
      return ConnectionThrottle.Purpose.RESUME;
    }
    return clients.opensLocalSessions()
        ? ConnectionThrottle.Purpose.OPEN_LOCAL
        : ConnectionThrottle.Purpose.OPEN;
  }

  private void open(int timeoutMs, @Nullable Boolean readOnly, Reply reply) {
    long id = clients.nextSessionId();
    if (clients.opensLocalSessions()) {
      ensemble.sessions().addLocal(id, timeoutMs, clients.nowMs());
      attach(id, timeoutMs, readOnly, reply);
      return;
    }
    client.awaitSession();
    WriteRequest create =
        new WriteRequest(
            id, 0, OpCode.CREATE_SESSION, new CreateSession.Request(timeoutMs), List.of());
    ensemble.propose(
        create, planned -> client.onSessionReady(() -> attach(id, timeoutMs, readOnly, reply)));
  }

  private void resume(Connect.Request request, int timeoutMs, Reply reply) {
    long id = request.sessionId();
    Session known = ensemble.sessions().find(id);
    if (known != null && known.isLocal()) {
      dropOther(id);
      attach(id, timeoutMs, request.readOnly(), reply);
      return;
    }
    if (ensemble.isReadOnly()) {
      // The session may still be alive in the quorum, so let the client try another server.
      log.info(
          "Refusing to resume a global session because this server is in read-only mode client={}",
          client.peer());
      reply.close();
      return;
    }
    client.awaitSession();
    ensemble.resume(
        id,
        timeoutMs,
        alive -> {
          if (!alive) {
            refuse(request, reply);
            return;
          }
          if (!client.isGone()) {
            dropOther(id);
            // A server that lags behind the leader may not have applied the createSession yet.
            ensemble.sessions().add(id, timeoutMs, clients.nowMs());
          }
          client.onSessionReady(() -> attach(id, timeoutMs, request.readOnly(), reply));
        });
  }

  /**
   * Disconnects the session's previous connection. Called only after the password check, so that a
   * client without the password cannot disconnect the owner.
   */
  private void dropOther(long sessionId) {
    Client other = clients.ofSession(sessionId);
    if (other != null && other != client) {
      other.drop();
    }
  }

  private void refuse(Connect.Request request, Reply reply) {
    log.info(
        "Refusing to resume a session that has expired or whose password is wrong session=0x{}"
            + " client={}",
        Long.toHexString(request.sessionId()),
        client.peer());
    reply.sendAndClose(
        new ConnectFrame(
            new Connect.Response(
                0, 0, 0, new byte[SessionPassword.BYTES], answerReadOnly(request.readOnly()))));
  }

  private void attach(long id, int timeoutMs, @Nullable Boolean readOnly, Reply reply) {
    Session mine = ensemble.sessions().find(id);
    if (mine == null) {
      reply.close(); // another connection has closed the session meanwhile
      return;
    }
    ensemble.sessions().retime(mine, timeoutMs, clients.nowMs());
    client.attach(mine);
    reply.send(
        new ConnectFrame(
            new Connect.Response(
                0, timeoutMs, id, SessionPassword.of(id), answerReadOnly(readOnly))));
  }

  /**
   * Returns the read-only flag for the response, or null if the request had none, because such a
   * client does not expect one.
   */
  private @Nullable Boolean answerReadOnly(@Nullable Boolean asked) {
    return asked == null ? null : (Boolean) ensemble.isReadOnly();
  }
}
