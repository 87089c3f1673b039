package io.castellan.server.zk.request;

import io.castellan.server.net.ResponseSlot;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.session.ZkConnectionThrottle;
import io.castellan.server.zk.session.ZkSessionPassword;
import io.castellan.server.zk.txn.ZkWriteRequest;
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
final class ConnectRequestHandler {
  private static final Logger log = LoggerFactory.getLogger(ConnectRequestHandler.class);

  private final ZkServerCnxn client;
  private final ZkConnectionRegistry clients;
  private final ZkWritePipeline ensemble;

  ConnectRequestHandler(ZkServerCnxn client, ZkConnectionRegistry clients) {
    this.client = client;
    this.clients = clients;
    this.ensemble = clients.ensemble();
  }

  /** Validates the connect request, then creates or resumes the session. */
  void connect(Connect.Request request, ResponseSlot reply) {
    String reason = rejectionReason(request);
    if (reason != null) {
      log.info(
          "Refusing a ZooKeeper session request: {} client={}", reason, client.remoteAddress());
      reply.close();
      return;
    }
    int timeoutMs = clients.config().clampTimeoutMs(request.timeoutMs());
    if (request.sessionId() == 0) {
      createSession(timeoutMs, request.readOnly(), reply);
      return;
    }
    ensemble.metrics().onSessionResumeRequest();
    if (ZkSessionPassword.isValid(request.sessionId(), request.password())) {
      resumeSession(request, timeoutMs, reply);
    } else {
      sendSessionExpired(request, reply);
    }
  }

  private @Nullable String rejectionReason(Connect.Request request) {
    if (!clients.connectionThrottle().tryAdmit(connectType(request), clients.nowMs())) {
      return "the connection throttle's rate limit is exceeded";
    }
    if (!ensemble.isAcceptingClients()) {
      return "this server has no leader, or is a leader with leaderServes=no";
    }
    if (ensemble.isReadOnly() && !Boolean.TRUE.equals(request.readOnly())) {
      return "this server is in read-only mode and the client does not allow read-only sessions";
    }
    long zxid = ensemble.tree().lastZxid();
    if (request.lastZxidSeen() > zxid) {
      // The client has seen newer state on another server and must not read older state here.
      return "the client has seen zxid 0x"
          + Long.toHexString(request.lastZxidSeen())
          + ", but this server's last zxid is 0x"
          + Long.toHexString(zxid);
    }
    if (request.sessionId() == 0 && !ensemble.meter().admitsSession()) {
      return "the heap has no room for more sessions";
    }
    return null;
  }

  private ZkConnectionThrottle.ConnectType connectType(Connect.Request request) {
    if (request.sessionId() != 0) {
      return ZkConnectionThrottle.ConnectType.RECONNECT;
    }
    return clients.createsLocalSessions()
        ? ZkConnectionThrottle.ConnectType.NEW_LOCAL_SESSION
        : ZkConnectionThrottle.ConnectType.NEW_GLOBAL_SESSION;
  }

  private void createSession(int timeoutMs, @Nullable Boolean readOnly, ResponseSlot reply) {
    long id = clients.nextSessionId();
    if (clients.createsLocalSessions()) {
      ensemble.sessions().addLocal(id, timeoutMs, clients.nowMs());
      attach(id, timeoutMs, readOnly, reply);
      return;
    }
    client.awaitSession();
    ZkWriteRequest create =
        new ZkWriteRequest(
            id, 0, OpCode.CREATE_SESSION, new CreateSession.Request(timeoutMs), List.of());
    ensemble.propose(
        create, prepared -> client.onSessionReady(() -> attach(id, timeoutMs, readOnly, reply)));
  }

  private void resumeSession(Connect.Request request, int timeoutMs, ResponseSlot reply) {
    long id = request.sessionId();
    SessionTrackerEntry existing = ensemble.sessions().find(id);
    if (existing != null && existing.isLocal()) {
      disconnectPreviousOwner(id);
      attach(id, timeoutMs, request.readOnly(), reply);
      return;
    }
    if (ensemble.isReadOnly()) {
      // Close the connection without reporting an expired session. The session may still be alive
      // on the servers that have a quorum, and the client will try another server.
      log.info(
          "Refusing to resume a global session because this server is in read-only mode client={}",
          client.remoteAddress());
      reply.close();
      return;
    }
    client.awaitSession();
    ensemble.revalidate(
        id,
        timeoutMs,
        alive -> {
          if (!alive) {
            sendSessionExpired(request, reply);
            return;
          }
          if (!client.isDisconnected()) {
            disconnectPreviousOwner(id);
            // Start tracking the session here, because this server may lag behind the leader and
            // not have applied the createSession yet.
            ensemble.sessions().add(id, timeoutMs, clients.nowMs());
          }
          client.onSessionReady(() -> attach(id, timeoutMs, request.readOnly(), reply));
        });
  }

  /**
   * Disconnects the session's previous connection. Called only after the password check, so that a
   * client without the password cannot disconnect the owner.
   */
  private void disconnectPreviousOwner(long sessionId) {
    ZkServerCnxn other = clients.findBySession(sessionId);
    if (other != null && other != client) {
      other.disconnect();
    }
  }

  private void sendSessionExpired(Connect.Request request, ResponseSlot reply) {
    log.info(
        "Refusing to resume a session that has expired or whose password is wrong session=0x{}"
            + " client={}",
        Long.toHexString(request.sessionId()),
        client.remoteAddress());
    reply.sendAndClose(
        frame(
            new Connect.Response(
                0, 0, 0, new byte[ZkSessionPassword.BYTES], readOnlyFlag(request.readOnly()))));
  }

  private void attach(long id, int timeoutMs, @Nullable Boolean readOnly, ResponseSlot reply) {
    SessionTrackerEntry session = ensemble.sessions().find(id);
    if (session == null) {
      reply.close(); // Another connection has closed this session in the meantime.
      return;
    }
    ensemble.sessions().updateTimeout(session, timeoutMs, clients.nowMs());
    client.attach(session);
    reply.send(
        frame(
            new Connect.Response(
                0, timeoutMs, id, ZkSessionPassword.of(id), readOnlyFlag(readOnly))));
  }

  /**
   * Returns the read-only flag for the connect response. Returns null if the connect request had no
   * such flag, because that client does not expect one in the response.
   */
  private @Nullable Boolean readOnlyFlag(@Nullable Boolean requested) {
    return requested == null ? null : (Boolean) ensemble.isReadOnly();
  }

  private static ZkOutgoingFrame frame(Connect.Response response) {
    return response::write;
  }
}
