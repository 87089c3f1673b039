package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SaslExchange;
import io.castellan.server.auth.SaslMechanism;
import io.castellan.server.lane.Clock;
import java.util.List;
import java.util.Objects;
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
public final class Authentication {
  /** Determines which requests the client may send next. */
  private enum State {
    /** Waiting for a SaslHandshake request. */
    CHOOSING,
    /** Waiting for tokens in SaslAuthenticate requests. */
    EXCHANGING,
    /** Waiting for raw tokens without a request header, as sent by clients before 1.0. */
    EXCHANGING_RAW,
    /** Authenticated: all requests are accepted. */
    OPEN,
    /** Authentication failed: no request is accepted. */
    FAILED
  }

  private final @Nullable SaslOffer offer;
  private final Clock clock;
  private State state;
  private ConnectionIdentity identity;
  private @Nullable SaslMechanism mechanism;
  private @Nullable SaslExchange exchange;
  private boolean again;
  private boolean byToken;
  private long expiresMs = Long.MAX_VALUE;

  /**
   * Creates the state for a new connection.
   *
   * @param identity the identity before authentication
   * @param saslConfig null if the listener does not use SASL
   */
  public Authentication(ConnectionIdentity identity, @Nullable SaslOffer offer, Clock clock) {
    this.identity = identity;
    this.offer = offer;
    this.clock = clock;
    this.state = offer == null ? State.OPEN : State.CHOOSING;
  }

  /** Returns the client's identity as authenticated so far. */
  public ConnectionIdentity identity() {
    return identity;
  }

  /** Sets the principal from the client's TLS certificate. */
  void onCertificate(Principal principal) {
    identity = identity.with(principal);
  }

  /**
   * Fails authentication because no mapping rule matches the subject of the client's certificate.
   */
  void onStranger() {
    state = State.FAILED;
  }

  /** Returns why the request is not allowed in the current state, or null if it is allowed. */
  @Nullable String objection(ApiKey api) {
    boolean begins = api == ApiKey.SASL_HANDSHAKE;
    return switch (state) {
      case OPEN -> begins || !hasRunOut() ? null : "SASL session expired";
      case CHOOSING ->
          begins || api == ApiKey.API_VERSIONS ? null : api + " request before SASL authentication";
      case EXCHANGING ->
          api == ApiKey.SASL_AUTHENTICATE ? null : api + " request during SASL authentication";
      case EXCHANGING_RAW, FAILED -> api + " request after failed authentication";
    };
  }

  private boolean hasRunOut() {
    return expiresMs != Long.MAX_VALUE && clock.monotonicMs() > expiresMs;
  }

  /**
   * Returns the largest frame that the client may send now. Before authentication this is the
   * maximum SASL token size.
   *
   * @param maxRequestBytes the limit for authenticated clients
   */
  int maxFrameBytes(int maxRequestBytes) {
    return state == State.OPEN || offer == null
        ? maxRequestBytes
        : Math.min(maxRequestBytes, offer.maxTokenBytes());
  }

  /** Returns whether the next frame is a SASL token without a request header. */
  boolean takesRawTokens() {
    return state == State.EXCHANGING_RAW;
  }

  /**
   * Returns whether the first frame may be a raw token. Kafka 0.9 clients start GSSAPI without a
   * handshake.
   */
  boolean mayBeginRaw() {
    return state == State.CHOOSING && !again && offer != null && offer.find("GSSAPI") != null;
  }

  /** Returns the names of the enabled SASL mechanisms. */
  public List<String> mechanisms() {
    return offer == null ? List.of() : offer.names();
  }

  /** Returns how long the response to a failed authentication is delayed. */
  public int failureDelayMs() {
    return offer == null ? 0 : offer.failureDelayMs();
  }

  /** Returns whether a SaslHandshake request is allowed now. */
  public boolean canBegin() {
    return offer != null && (state == State.CHOOSING || isReauthenticating());
  }

  private boolean isReauthenticating() {
    return state == State.OPEN && expiresMs != Long.MAX_VALUE;
  }

  /**
   * Selects the SASL mechanism that the client requested.
   *
   * @param raw whether tokens will arrive without request headers
   * @return true if the mechanism is enabled and, on re-authentication, unchanged
   */
  public boolean choose(String name, boolean raw) {
    SaslMechanism chosen = offer == null ? null : offer.find(name);
    again = state == State.OPEN;
    if (chosen == null || (again && chosen != mechanism)) {
      state = State.FAILED;
      return false;
    }
    mechanism = chosen;
    state = raw ? State.EXCHANGING_RAW : State.EXCHANGING;
    return true;
  }

  /** Returns whether a SaslAuthenticate request is expected. */
  public boolean isExchanging() {
    return state == State.EXCHANGING;
  }

  /**
   * Evaluates a SASL token from the client.
   *
   * @return the challenge to send, or null if the mechanism has none for its final token
   * @throws SaslException if authentication fails; the caller must close the connection
   */
  public byte @Nullable [] answer(byte[] token) throws SaslException {
    SaslMechanism chosen = Objects.requireNonNull(mechanism, "No SASL mechanism has been selected");
    SaslOffer limits = Objects.requireNonNull(offer, "SASL is not enabled on this listener");
    try {
      if (token.length > limits.maxTokenBytes()) {
        throw new SaslException(
            "SASL token of " + token.length + " bytes exceeds sasl.server.max.receive.size");
      }
      SaslExchange mine = exchange;
      if (mine == null) {
        mine = chosen.begin();
        exchange = mine;
      }
      byte[] answer = mine.answer(token);
      if (mine.isComplete()) {
        complete(mine, limits.sessionMs(chosen, mine));
      }
      return answer;
    } catch (SaslException | RuntimeException e) {
      state = State.FAILED;
      close();
      throw e instanceof SaslException refused ? refused : new SaslException(e.toString(), e);
    }
  }

  private void complete(SaslExchange complete, long sessionMs) throws SaslException {
    Principal proved = new Principal(Principal.USER, complete.authorizationId());
    if (again && !proved.equals(identity.principal())) {
      throw new SaslException(
          "Cannot change principals during re-authentication from "
              + identity.principal()
              + ": "
              + proved);
    }
    expiresMs = sessionMs == Long.MAX_VALUE ? Long.MAX_VALUE : clock.monotonicMs() + sessionMs;
    byToken = complete.isByToken();
    close();
    identity = identity.with(proved);
    state = State.OPEN;
  }

  /** Returns whether the client is authenticated. */
  public boolean isComplete() {
    return state == State.OPEN;
  }

  /** Returns whether the client authenticated with a delegation token. */
  public boolean isByToken() {
    return byToken;
  }

  /** Returns the remaining session lifetime, or 0 if the session does not expire. */
  public long lifetimeMs() {
    return expiresMs == Long.MAX_VALUE ? 0 : Math.max(1, expiresMs - clock.monotonicMs());
  }

  /** Returns the name of the selected mechanism, or an empty string if there is none. */
  public String mechanism() {
    return mechanism == null ? "" : mechanism.name();
  }

  /** Discards the SASL exchange in progress. */
  void close() {
    if (exchange != null) {
      exchange.close();
      exchange = null;
    }
  }
}
