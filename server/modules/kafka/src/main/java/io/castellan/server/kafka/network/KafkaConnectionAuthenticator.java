package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SaslAuthenticationException;
import io.castellan.server.auth.SaslFailureDescription;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.lane.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The authentication state of one connection and the expiry of its SASL session. Owned by the
 * connection's event loop.
 *
 * <p>A client selects a mechanism, exchanges tokens, and may then send any request. If sessions
 * expire, it re-authenticates on the same connection (KIP-368) with the same principal and
 * mechanism.
 */
public final class KafkaConnectionAuthenticator {
  /**
   * The authentication phase of a connection, which determines the requests that the client may
   * send next.
   */
  private enum State {
    /** The broker is waiting for the client to send a SaslHandshake request. */
    HANDSHAKE,
    /** The broker is waiting for the client to send SASL tokens in SaslAuthenticate requests. */
    AUTHENTICATE,
    /** Waiting for SASL tokens that have no request header, as sent by clients before Kafka 1.0. */
    AUTHENTICATE_RAW,
    /** Authenticated: all requests are accepted. */
    COMPLETE,
    /** Authentication failed: no request is accepted. */
    FAILED
  }

  private final @Nullable ListenerSaslConfig saslConfig;
  private final Clock clock;
  private State state;
  private KafkaConnectionIdentity identity;
  private @Nullable SaslServerMechanism mechanism;
  private @Nullable SaslServerExchange exchange;
  private String claimedUser = "";
  private boolean preparing;
  private boolean reauthenticating;
  private boolean tokenAuthenticated;
  private Runnable onAuthenticated = () -> {};
  private long expiresMs = Long.MAX_VALUE;

  /**
   * Creates the state for a new connection.
   *
   * @param identity the identity before authentication
   * @param saslConfig null if the listener does not use SASL
   */
  public KafkaConnectionAuthenticator(
      KafkaConnectionIdentity identity, @Nullable ListenerSaslConfig saslConfig, Clock clock) {
    this.identity = identity;
    this.saslConfig = saslConfig;
    this.clock = clock;
    this.state = saslConfig == null ? State.COMPLETE : State.HANDSHAKE;
  }

  /** Returns the state of a client that a broker has authenticated and speaks for. */
  static KafkaConnectionAuthenticator ofForwarded(KafkaConnectionIdentity client, boolean byToken) {
    KafkaConnectionAuthenticator forwarded =
        new KafkaConnectionAuthenticator(client, null, Clock.SYSTEM);
    forwarded.tokenAuthenticated = byToken;
    return forwarded;
  }

  /** Returns the client's identity as authenticated so far. */
  public KafkaConnectionIdentity identity() {
    return identity;
  }

  /** Sets the principal from the client's TLS certificate. */
  void onCertificate(Principal principal) {
    identity = identity.withPrincipal(principal);
  }

  /**
   * Fails authentication because no mapping rule matches the subject of the client's certificate.
   */
  void onUnmappedCertificate() {
    state = State.FAILED;
  }

  /** Completes authentication after a successful TLS handshake, unless SASL follows. */
  void onTlsEstablished() {
    if (state == State.COMPLETE) {
      onAuthenticated.run();
    }
  }

  /** Fails authentication because the TLS handshake has failed. */
  void onTlsFailure() {
    state = State.FAILED;
  }

  /** Sets what to run each time that the client authenticates with TLS or SASL. */
  void onAuthenticated(Runnable action) {
    onAuthenticated = action;
  }

  /** Returns whether the latest SASL handshake was to renew a session. */
  boolean isReauthentication() {
    return reauthenticating;
  }

  /** Returns whether the client tried to authenticate and failed. */
  boolean hasFailed() {
    return state == State.FAILED;
  }

  boolean isExchangingTokens() {
    return state == State.AUTHENTICATE;
  }

  /** Returns why the request is not allowed in the current state, or null if it is allowed. */
  @Nullable String rejectionReason(ApiKey api) {
    boolean isHandshake = api == ApiKey.SASL_HANDSHAKE;
    return switch (state) {
      case COMPLETE -> isHandshake || !isSessionExpired() ? null : "SASL session expired";
      case HANDSHAKE ->
          isHandshake || api == ApiKey.API_VERSIONS
              ? null
              : api + " request before SASL authentication";
      case AUTHENTICATE ->
          api == ApiKey.SASL_AUTHENTICATE ? null : api + " request during SASL authentication";
      case AUTHENTICATE_RAW, FAILED -> api + " request after failed authentication";
    };
  }

  boolean isSessionExpired() {
    return expiresMs != Long.MAX_VALUE && clock.monotonicMs() > expiresMs;
  }

  /**
   * Returns the largest frame that the client may send now. Before authentication this is the
   * maximum SASL token size.
   *
   * @param maxRequestBytes the limit for authenticated clients
   */
  int maxFrameBytes(int maxRequestBytes) {
    return state == State.COMPLETE || saslConfig == null
        ? maxRequestBytes
        : Math.min(maxRequestBytes, saslConfig.maxTokenBytes());
  }

  /** Returns whether the next frame is a SASL token without a request header. */
  boolean expectsRawTokens() {
    return state == State.AUTHENTICATE_RAW;
  }

  /**
   * Returns whether the first frame may be a SASL token without a request header. Kafka 0.9 clients
   * start GSSAPI without a handshake.
   */
  boolean allowsRawGssapiStart() {
    return state == State.HANDSHAKE
        && !reauthenticating
        && saslConfig != null
        && saslConfig.find("GSSAPI") != null;
  }

  /** Returns the names of the enabled SASL mechanisms. */
  public List<String> mechanisms() {
    return saslConfig == null ? List.of() : saslConfig.mechanismNames();
  }

  /** Returns how long the response to a failed authentication is delayed. */
  public int failureDelayMs() {
    return saslConfig == null ? 0 : saslConfig.failureDelayMs();
  }

  /** Returns whether a SaslHandshake request is allowed now. */
  public boolean canHandshake() {
    return saslConfig != null && (state == State.HANDSHAKE || canReauthenticate());
  }

  private boolean canReauthenticate() {
    return state == State.COMPLETE && expiresMs != Long.MAX_VALUE;
  }

  /**
   * Selects the SASL mechanism that the client requested.
   *
   * @param raw whether tokens will arrive without request headers
   * @return true if the mechanism is enabled and, on re-authentication, unchanged
   */
  @SuppressWarnings("ReferenceEquality") // A listener has one instance of each.
  public boolean selectMechanism(String name, boolean raw) {
    SaslServerMechanism chosen = saslConfig == null ? null : saslConfig.find(name);
    reauthenticating = state == State.COMPLETE;
    if (chosen == null || (reauthenticating && chosen != mechanism)) {
      state = State.FAILED;
      return false;
    }
    mechanism = chosen;
    state = raw ? State.AUTHENTICATE_RAW : State.AUTHENTICATE;
    return true;
  }

  /** Returns whether a SaslAuthenticate request is expected. */
  public boolean expectsSaslAuthenticate() {
    return state == State.AUTHENTICATE;
  }

  /**
   * Lets the SASL mechanism or exchange prepare for evaluating a token from the client. Returns a
   * stage that completes when the mechanism is ready, or null if the token can be evaluated now.
   */
  public @Nullable CompletionStage<?> prepare(byte[] token) {
    if (mechanism == null) {
      return null;
    }
    CompletionStage<?> prepared = mechanism.prepare(token);
    try {
      prepared = prepared == null ? exchange(mechanism).prepare(token) : prepared;
    } catch (SaslException | RuntimeException reportedByEvaluation) {
      return null;
    }
    preparing = prepared != null;
    return prepared;
  }

  /** Returns whether a token waits for its evaluation. The client may send nothing meanwhile. */
  boolean isPreparing() {
    return preparing;
  }

  private SaslServerExchange exchange(SaslServerMechanism chosen) throws SaslException {
    if (exchange == null) {
      exchange = chosen.newExchange();
    }
    return exchange;
  }

  /**
   * Returns the reason for the authentication failure if the last SASL challenge sent to the client
   * reported an error. Otherwise returns null.
   */
  public @Nullable String pendingFailure() {
    return exchange == null ? null : exchange.pendingFailure();
  }

  /** Describes a failed authentication for the log, with the mechanism and the claimed user. */
  public String describeFailure(@Nullable String reason) {
    return SaslFailureDescription.of(
        reason, mechanism(), exchange == null ? claimedUser : exchange.claimedUser());
  }

  /**
   * Evaluates a SASL token from the client.
   *
   * @return the challenge to send, or null if the mechanism has none for its final token
   * @throws SaslException if authentication fails; the caller must close the connection
   */
  public byte @Nullable [] evaluateToken(byte[] token) throws SaslException {
    SaslServerMechanism chosen =
        Objects.requireNonNull(mechanism, "No SASL mechanism has been selected");
    ListenerSaslConfig config =
        Objects.requireNonNull(saslConfig, "SASL is not enabled on this listener");
    preparing = false;
    try {
      if (token.length > config.maxTokenBytes()) {
        throw new SaslException(
            "SASL token of " + token.length + " bytes exceeds sasl.server.max.receive.size");
      }
      SaslServerExchange current = exchange(chosen);
      byte[] challenge = current.evaluateResponse(token);
      if (current.isComplete()) {
        complete(current, config.sessionLifetimeMs(chosen, current));
      }
      return challenge;
    } catch (SaslException | RuntimeException e) {
      state = State.FAILED;
      close();
      throw e instanceof SaslException saslFailure
          ? saslFailure
          : new SaslException(e.toString(), e);
    }
  }

  private void complete(SaslServerExchange completed, long sessionMs) throws SaslException {
    Principal principal = new Principal(Principal.USER, completed.authorizationId());
    if (reauthenticating && !principal.equals(identity.principal())) {
      Principal previous = identity.principal();
      String reason =
          "Cannot change principals during re-authentication from %s.%s: %s.%s"
              .formatted(previous.type(), previous.name(), principal.type(), principal.name());
      throw new SaslAuthenticationException(reason, reason);
    }
    expiresMs = sessionMs == Long.MAX_VALUE ? Long.MAX_VALUE : clock.monotonicMs() + sessionMs;
    tokenAuthenticated = completed.isTokenAuthenticated();
    close();
    identity = identity.withPrincipal(principal);
    state = State.COMPLETE;
    onAuthenticated.run();
  }

  /** Returns whether the client is authenticated. */
  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /** Returns whether the client authenticated with a delegation token. */
  public boolean isTokenAuthenticated() {
    return tokenAuthenticated;
  }

  /** Returns the remaining session lifetime, or 0 if the session does not expire. */
  public long sessionLifetimeMs() {
    return expiresMs == Long.MAX_VALUE ? 0 : Math.max(1, expiresMs - clock.monotonicMs());
  }

  /** Returns the name of the selected mechanism, or an empty string if there is none. */
  public String mechanism() {
    return mechanism == null ? "" : mechanism.name();
  }

  /** Discards the SASL exchange in progress. */
  void close() {
    if (exchange != null) {
      claimedUser = exchange.claimedUser();
      exchange.close();
      exchange = null;
    }
  }
}
