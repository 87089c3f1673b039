package io.castellan.server.console.web;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.client.ClusterAuthorizedOperations;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.ManagementClient;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.ops.client.ZooKeeperCredentials;
import io.castellan.server.ops.client.ZooKeeperSession;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The identity and the connections of one console user. Thread-safe.
 *
 * <p>For each request, the route's handler receives a new copy of the session that is bound to that
 * request. The copies are not equal to each other, so store state that outlives a request in an
 * {@link #attachment}.
 */
public final class UserSession {
  private final @Nullable String user;
  private final @Nullable KafkaClusterClient kafka;
  private final boolean restricted;
  private final String csrfToken;
  private final Attachments attachments;
  private final @Nullable WebRequest request;
  private final Closer requestResources = new Closer();

  private volatile @Nullable AcceptedLogin lastLogin;

  /**
   * When, and with which SASL mechanism, a broker last accepted the user's credentials.
   *
   * @param userNames the names that brokers may know the user by; empty if it could be any name
   */
  record AcceptedLogin(String mechanism, Set<String> userNames, long monotonicMs) {}

  /** The state that is shared by all requests of one console session. */
  private static final class Attachments {
    private final Map<Class<?>, AutoCloseable> byType = new HashMap<>();
    private final Closer resources = new Closer();
    private boolean closed;
    private volatile @Nullable AmqpLogin amqpLogin;
    private volatile @Nullable String authorization;
  }

  /**
   * Creates a console session.
   *
   * @param user the user who logged in, or null without a login. A logged-in user's Kafka client is
   *     closed with the session
   * @param restricted whether ACLs may limit what this user can do
   */
  UserSession(
      @Nullable String user,
      @Nullable KafkaClusterClient kafka,
      boolean restricted,
      String csrfToken) {
    this.user = user;
    this.kafka = kafka;
    this.restricted = restricted;
    this.csrfToken = csrfToken;
    this.attachments = new Attachments();
    this.request = null;
    if (user != null && kafka != null) {
      attachments.resources.add(kafka);
    }
  }

  private UserSession(UserSession session, WebRequest request) {
    this.user = session.user;
    this.kafka = session.kafka;
    this.restricted = session.restricted;
    this.csrfToken = session.csrfToken;
    this.attachments = session.attachments;
    this.request = request;
  }

  /**
   * Runs a route's handler. The handler receives a copy of this session that is bound to the
   * current request.
   */
  <I, O> O handle(WebRequest current, RouteHandler<I, O> handler, I input) {
    UserSession view = new UserSession(this, current);
    try {
      return handler.handle(view, input);
    } finally {
      view.requestResources.close();
    }
  }

  /** Returns the name of the user who logged in, or null if there is no login. */
  public @Nullable String user() {
    return user;
  }

  /**
   * Returns the user's Kafka credentials as an Authorization header, or null without a login. Only
   * a server that checks them with this cluster's brokers may receive them.
   */
  public @Nullable String authorization() {
    return attachments.authorization;
  }

  /** Returns the address of the current request's browser, or null if a proxy hides it. */
  public @Nullable String clientAddress() {
    return Objects.requireNonNull(request).clientAddress();
  }

  void setAuthorization(String header) {
    attachments.authorization = header;
  }

  /** Returns whether the console shows a Kafka cluster, and not only ZooKeeper. */
  public boolean hasKafka() {
    return kafka != null;
  }

  /** Returns the Kafka client that acts with this user's credentials. */
  public KafkaClusterClient kafka() {
    if (kafka == null) {
      throw OperationException.notFound(
          "This console shows only ZooKeeper. It has no Kafka cluster.");
    }
    return kafka;
  }

  /**
   * Returns the user's current permissions on the Kafka cluster. If the cluster does not restrict
   * access, the user has all permissions.
   */
  public ClusterAuthorizedOperations clusterPermissions() {
    return restricted
        ? ClusterAuthorizedOperations.fetch(kafka())
        : new ClusterAuthorizedOperations(true, true);
  }

  /**
   * Returns the object of the given type that is attached to this session, creating it on first
   * use. The object is closed with the session.
   *
   * <p>Visitors who have not logged in share one session. A visitor gets a private session by
   * running an {@link ActionRoute#sessionOnly} action.
   */
  public <T extends AutoCloseable> T attachment(Class<T> type, Supplier<T> create) {
    synchronized (attachments) {
      if (attachments.closed) {
        throw OperationException.unauthenticated("The session has ended. Reload the page.");
      }
      return type.cast(
          attachments.byType.computeIfAbsent(type, key -> attachments.resources.add(create.get())));
    }
  }

  /**
   * Returns whether the console is configured with a ZooKeeper address and this user is allowed to
   * call {@link #zooKeeper}.
   */
  public boolean mayUseZooKeeper(ClusterConnectionConfig cluster) {
    return cluster.config().zooKeeper() != null && (!hasKafka() || clusterPermissions().alter());
  }

  /**
   * Returns a ZooKeeper client for the current request, with the ZooKeeper credentials that this
   * user has entered, if any.
   *
   * <p>If the console shows Kafka, the user needs Alter permission on the cluster. Kafka's znodes
   * are often open to anyone who reaches ZooKeeper, and they include Kafka's ACLs.
   */
  public ZooKeeperClient zooKeeper(ClusterConnectionConfig cluster) {
    ZooKeeperSession session = zooKeeperSession(cluster);
    requireZooKeeperAccess();
    WebRequest current = Objects.requireNonNull(request);
    String header = current.isApi() ? current.http().header(ZooKeeperCredentials.HEADER) : null;
    if (header != null) {
      session =
          requestResources.add(new ZooKeeperSession(cluster, ZooKeeperCredentials.parse(header)));
    }
    return new ZooKeeperClient(session, current.clientAddress());
  }

  /** Fails unless the user has the Kafka permission that {@link #zooKeeper} needs. */
  public void requireZooKeeperAccess() {
    boolean allowed;
    try {
      allowed = !hasKafka() || clusterPermissions().alter();
    } catch (OperationException e) {
      if (e.kind() != Kind.UNAVAILABLE) {
        throw e;
      }
      throw OperationException.unavailable(
          e.getMessage()
              + " Kafka must confirm your permission to see ZooKeeper. While Kafka is down, use"
              + " castellan console --zookeeper HOST:PORT.");
    }
    if (!allowed) {
      throw OperationException.forbidden(
          "Access to ZooKeeper needs Alter permission on the Kafka cluster, because znodes hold"
              + " Kafka's ACLs and credentials.");
    }
  }

  private ZooKeeperSession zooKeeperSession(ClusterConnectionConfig cluster) {
    return attachment(ZooKeeperSession.class, () -> new ZooKeeperSession(cluster, null));
  }

  /**
   * Returns a client of the management API for the current request, with the user's AMQP
   * credentials and address.
   *
   * @throws AmqpLoginException if the user has given no AMQP credentials
   */
  public ManagementClient amqp(ClusterConnectionConfig cluster) {
    WebRequest current = Objects.requireNonNull(request);
    AmqpLogin login = amqpLogin(current, cluster.config());
    if (login == null) {
      throw new AmqpLoginException("Log in with your AMQP credentials.");
    }
    return login.client(cluster, current);
  }

  /** Returns the credentials in an API request's headers, or else those of the login form. */
  @Nullable AmqpLogin amqpLogin(WebRequest current, ConsoleConfig config) {
    AmqpLogin fromHeader = current.isApi() ? AmqpLogin.fromHeaders(current, config) : null;
    return fromHeader == null ? attachments.amqpLogin : fromHeader;
  }

  @Nullable String amqpUser() {
    AmqpLogin login = attachments.amqpLogin;
    return login == null ? null : login.user();
  }

  /** Must not give a login to the session that all visitors share. */
  void setAmqpLogin(@Nullable AmqpLogin login) {
    attachments.amqpLogin = login;
  }

  @Nullable AcceptedLogin lastLogin() {
    return lastLogin;
  }

  void setLastLogin(AcceptedLogin login) {
    lastLogin = login;
  }

  String csrfToken() {
    return csrfToken;
  }

  void close() {
    synchronized (attachments) {
      attachments.closed = true;
      attachments.resources.close();
    }
  }
}
