package io.castellan.server.console.web;

import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.console.client.KafkaClientFactory;
import io.castellan.server.console.web.UserSession.AcceptedLogin;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the session of a console request. The console has no user database: a login succeeds if a
 * broker accepts the credentials with SASL. Thread-safe.
 */
public final class Authenticator implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Authenticator.class);
  private static final String OAUTHBEARER = "OAUTHBEARER";
  private static final int MAX_CREDENTIAL_CHARS = 16 * 1024;

  /** How long an Authorization header is trusted before a broker checks it again. */
  static final long REAUTHENTICATION_INTERVAL_MS = 60_000;

  private final SecureRandom random = new SecureRandom();
  private final Clock clock;
  private final String logTail;
  private final SessionStore sessions;
  private final @Nullable ConsoleKafkaConnectionConfig access;
  private final KafkaClientFactory clients;
  private final List<String> mechanisms;

  /**
   * The console session shared by all visitors who have not logged in. If the console requires a
   * login, this session has no Kafka client.
   */
  private final UserSession anonymous;

  /**
   * The credentials that a user entered to log in to the console.
   *
   * @param user the user name; empty when logging in with a token
   * @param secret the password or the token
   */
  record Credentials(String user, String secret) {
    /** SASL messages use control characters to separate their fields. */
    boolean isWellFormed() {
      String both = user + secret;
      return !secret.isEmpty()
          && both.length() <= MAX_CREDENTIAL_CHARS
          && both.chars().noneMatch(Character::isISOControl);
    }

    @Override
    public String toString() {
      return "Credentials[" + user + "]";
    }
  }

  /**
   * Creates the authenticator.
   *
   * @throws IOException if the credentials that all visitors share cannot be loaded
   */
  public Authenticator(ClusterConnectionConfig cluster) throws IOException {
    this(
        cluster.config().kafka(),
        cluster.config().clusterName(),
        new KafkaClientFactory(cluster),
        Clock.SYSTEM);
  }

  Authenticator(
      @Nullable ConsoleKafkaConnectionConfig access,
      @Nullable String clusterName,
      KafkaClientFactory clients,
      Clock clock)
      throws IOException {
    this.logTail = clusterName == null ? "" : " cluster=" + clusterName;
    this.clock = clock;
    this.sessions = new SessionStore(clock);
    this.access = access;
    this.clients = clients;
    this.mechanisms = access == null ? List.of() : access.loginMechanisms();
    boolean shared = access != null && mechanisms.isEmpty();
    this.anonymous =
        new UserSession(
            null,
            shared ? clients.create(Objects.requireNonNull(access).users()) : null,
            isRestricted(),
            newSecret());
  }

  private boolean isRestricted() {
    return access != null && access.restrictsAccess();
  }

  /** Returns the end of the log lines about users, which names the cluster if it has a name. */
  String logTail() {
    return logTail;
  }

  boolean requiresLogin() {
    return !mechanisms.isEmpty();
  }

  boolean acceptsPasswords() {
    return mechanisms.stream().anyMatch(mechanism -> !mechanism.equals(OAUTHBEARER));
  }

  boolean acceptsTokens() {
    return mechanisms.contains(OAUTHBEARER);
  }

  UserSession anonymous() {
    return anonymous;
  }

  /**
   * Returns the session with the id from a cookie, or the anonymous session if there is no such
   * session.
   */
  UserSession fromCookie(@Nullable String sessionId) {
    UserSession session = sessionId == null ? null : sessions.find("cookie " + sessionId);
    return session == null ? anonymous : session;
  }

  /**
   * Returns the session for an API client's Authorization header. Logs in with the header's
   * credentials if no session exists yet.
   */
  UserSession fromAuthorizationHeader(String header, String client) {
    String key = "header " + header;
    UserSession session = sessions.find(key);
    if (session != null && !isStillAccepted(session, header)) {
      sessions.remove(session);
      session = null;
    }
    return session != null ? session : sessions.add(key, logIn(parse(header), client));
  }

  /**
   * Returns whether a broker still accepts the credentials in an Authorization header. They are
   * rechecked periodically on a new connection, because a broker keeps an existing connection open
   * after a password change or token expiry. Without this check, the outdated header would keep
   * working.
   */
  private boolean isStillAccepted(UserSession session, String header) {
    AcceptedLogin last = Objects.requireNonNull(session.lastLogin());
    long nowMs = clock.monotonicMs();
    if (nowMs - last.monotonicMs() < REAUTHENTICATION_INTERVAL_MS) {
      return true;
    }
    KafkaClusterClient trial = connect(last.mechanism(), parse(header));
    if (trial == null) {
      return false;
    }
    trial.close();
    session.setLastLogin(new AcceptedLogin(last.mechanism(), last.userNames(), nowMs));
    return true;
  }

  static Credentials parse(String header) {
    AuthorizationHeader.Basic basic = AuthorizationHeader.parseBasic(header);
    String token = AuthorizationHeader.parseBearer(header);
    if (basic == null && token.isEmpty()) {
      throw OperationException.unauthenticated("The Authorization header must be Basic or Bearer.");
    }
    return basic == null
        ? new Credentials("", token)
        : new Credentials(basic.user(), basic.password());
  }

  /** Tries each enabled mechanism, because a user may have credentials for only one of them. */
  UserSession logIn(Credentials credentials, String client) {
    boolean isToken = credentials.user().isEmpty();
    boolean plausible = credentials.isWellFormed();
    for (String mechanism : plausible ? mechanisms : List.<String>of()) {
      KafkaClusterClient kafka =
          isToken == mechanism.equals(OAUTHBEARER) ? connect(mechanism, credentials) : null;
      if (kafka != null) {
        String user = isToken ? JwtUserNameReader.of(credentials.secret()) : credentials.user();
        log.info(
            "Console login succeeded user={} mechanism={} client={}{}",
            user,
            mechanism,
            client,
            logTail);
        UserSession session = new UserSession(user, kafka, true, newSecret());
        session.setAuthorization(
            isToken
                ? "Bearer " + credentials.secret()
                : AuthorizationHeader.basic(user + ":" + credentials.secret()));
        Set<String> names =
            isToken ? JwtUserNameReader.possibleNames(credentials.secret()) : Set.of(user);
        session.setLastLogin(new AcceptedLogin(mechanism, names, clock.monotonicMs()));
        return session;
      }
    }
    log.warn(
        "Console login failed user={} client={}{}",
        plausible ? credentials.user() : "",
        client,
        logTail);
    throw OperationException.unauthenticated(
        isToken && acceptsTokens()
            ? "Kafka did not accept this token."
            : "Kafka did not accept this user name and password.");
  }

  /** Returns a client that has authenticated, or null if the broker rejects the credentials. */
  private @Nullable KafkaClusterClient connect(String mechanism, Credentials credentials) {
    KafkaClusterClient kafka =
        clients.create(
            Objects.requireNonNull(access).users().tls(),
            mechanism,
            credentials.user(),
            credentials.secret());
    try {
      kafka.metadata(List.of());
      return kafka;
    } catch (OperationException e) {
      kafka.close();
      if (e.kind() == Kind.UNAUTHENTICATED) {
        return null;
      }
      throw e;
    }
  }

  /**
   * Returns the possible Kafka principal names of a web console session's user. The set is empty if
   * the session uses the credentials that all visitors share, because only the brokers know which
   * principal those map to.
   */
  Set<String> kafkaUserNames(UserSession session) {
    AcceptedLogin login = session.lastLogin();
    if (login != null) {
      return login.userNames();
    }
    KafkaClientSecurityConfig shared = Objects.requireNonNull(access).users();
    boolean hasCredentials =
        shared.mechanism() != null || (shared.tls() != null && shared.tls().keys().isGiven());
    return hasCredentials ? Set.of() : Set.of("ANONYMOUS");
  }

  /** Creates a private session for one visitor, on a console that requires no login. */
  UserSession newVisitorSession() {
    return newVisitorSession(anonymous.csrfToken());
  }

  /** Like {@link #newVisitorSession()}, but its forms carry a token that no other visitor knows. */
  UserSession newAmqpSession() {
    return newVisitorSession(newSecret());
  }

  private UserSession newVisitorSession(String csrfToken) {
    return new UserSession(
        null, anonymous.hasKafka() ? anonymous.kafka() : null, isRestricted(), csrfToken);
  }

  /** Stores a session and returns the id for its cookie. */
  String store(UserSession session) {
    String id = newSecret();
    sessions.add("cookie " + id, session);
    return id;
  }

  void logOut(UserSession session) {
    sessions.remove(session);
  }

  /** Closes the connections of sessions that have expired. It may block briefly. */
  public void removeExpiredSessions() {
    sessions.removeExpired();
  }

  private String newSecret() {
    byte[] bytes = new byte[32];
    random.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  @Override
  public void close() {
    sessions.close();
    anonymous.close();
    if (anonymous.hasKafka()) {
      anonymous.kafka().close();
    }
  }
}
