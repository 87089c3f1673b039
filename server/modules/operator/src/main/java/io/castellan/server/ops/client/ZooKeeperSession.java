package io.castellan.server.ops.client;

import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.WebConsoleZkConnectionConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.KeeperError;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The ZooKeeper session of a command or of one console user. It opens on first use and closes when
 * it is idle or the servers do not respond, so that it never keeps retrying in the background.
 * Thread-safe.
 */
public final class ZooKeeperSession implements AutoCloseable {
  /**
   * The maximum size of a ZooKeeper response. It is enough to list a million children whose names
   * have 28 bytes each.
   */
  static final int MAX_RESPONSE_BYTES = 32 << 20;

  static final long REQUEST_TIMEOUT_MS = 8_000;

  private static final int SESSION_TIMEOUT_MS = 10_000;
  private static final int IDLE_TIMEOUT_SECONDS = 60;
  private static final int MAX_IN_FLIGHT = 100;

  /**
   * The maximum number of ZooKeeper sessions that a process opens. By default a server accepts only
   * 60 connections from one address ({@code maxClientCnxns}), and the broker on this machine needs
   * one of them.
   */
  private static final int MAX_OPEN_SESSIONS = 30;

  private static final Semaphore OPEN_SESSIONS = new Semaphore(MAX_OPEN_SESSIONS);

  private final ClusterConnectionConfig cluster;
  private final WebConsoleZkConnectionConfig access;
  private final NettyTransport transport;
  private final @Nullable SaslClientLogin login;
  private @Nullable ZooKeeperCredentials credentials;
  private @Nullable ZkClient client;
  private @Nullable Future<?> idleTimer;
  private boolean closed;

  /**
   * The ensemble members as last read from ZooKeeper. This cached list is used while the ensemble
   * has no quorum.
   */
  private volatile List<ServerLine> knownMembers = List.of();

  /** A function that starts one asynchronous ZooKeeper operation. */
  @FunctionalInterface
  interface Operation<T> {
    void start(ZkClient client, Consumer<ZkOperationResult<T>> callback);
  }

  /**
   * Creates a ZooKeeper session that is not connected yet.
   *
   * @param credentials null for an unauthenticated session
   */
  public ZooKeeperSession(
      ClusterConnectionConfig cluster, @Nullable ZooKeeperCredentials credentials) {
    this(cluster, credentials, null);
  }

  /**
   * Creates a session that also has a login of this process, which a console must not lend to its
   * users.
   */
  public ZooKeeperSession(
      ClusterConnectionConfig cluster,
      @Nullable ZooKeeperCredentials credentials,
      @Nullable SaslClientLogin login) {
    WebConsoleZkConnectionConfig configured = cluster.config().zooKeeper();
    if (configured == null) {
      throw OperationException.notFound("This console shows only Kafka. It has no ZooKeeper.");
    }
    this.cluster = cluster;
    this.access = configured;
    this.credentials = credentials;
    this.login = login;
    this.transport =
        configured.tls() == null
            ? cluster.transport()
            : cluster.transport().withSecurity(TlsContext.open(configured.tls()).clientSecurity());
  }

  ClusterConnectionConfig cluster() {
    return cluster;
  }

  String kafkaChroot() {
    return access.kafkaChroot();
  }

  /** Returns a client for four-letter words. The caller checks the user's permissions. */
  public FourLetterWordClient fourLetterWords() {
    return new FourLetterWordClient(transport);
  }

  List<HostPort> servers() {
    List<HostPort> servers =
        access.servers().isEmpty() ? cluster.servers().zooKeeperAddresses() : access.servers();
    if (servers.isEmpty()) {
      throw OperationException.unavailable(
          "The ZooKeeper server in this process is not running yet. Its log says why.");
    }
    return servers;
  }

  List<ServerLine> knownMembers() {
    return knownMembers;
  }

  void rememberMembers(List<ServerLine> members) {
    knownMembers = members;
  }

  synchronized @Nullable ZooKeeperCredentials credentials() {
    return credentials;
  }

  /**
   * Replaces the credentials and closes the current ZooKeeper session. A new session is needed,
   * because ZooKeeper cannot remove an identity from an existing one.
   */
  synchronized void setCredentials(@Nullable ZooKeeperCredentials newCredentials) {
    credentials = newCredentials;
    disconnect(client);
  }

  <T> ZkOperationResult<T> run(Operation<T> operation) {
    return runAll(List.of(operation), REQUEST_TIMEOUT_MS).get(0);
  }

  /**
   * Sends all the ZooKeeper requests without waiting between them, and returns their results in
   * request order.
   */
  <T> List<ZkOperationResult<T>> runAll(List<Operation<T>> operations, long timeoutMs) {
    ZkClient connected = connect();
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    List<CompletableFuture<ZkOperationResult<T>>> pending = new ArrayList<>();
    for (Operation<T> operation : operations) {
      CompletableFuture<ZkOperationResult<T>> result = new CompletableFuture<>();
      operation.start(connected, result::complete);
      pending.add(result);
    }
    List<ZkOperationResult<T>> results = new ArrayList<>();
    try {
      for (CompletableFuture<ZkOperationResult<T>> future : pending) {
        ZkOperationResult<T> result =
            future.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (result.error() == KeeperError.AUTH_FAILED
            || result.error() == KeeperError.CONNECTION_LOSS
            || result.error() == KeeperError.SESSION_CLOSED_REQUIRE_SASL_AUTH) {
          disconnect(connected);
        }
        results.add(result);
      }
      return results;
    } catch (TimeoutException | ExecutionException e) {
      // Disconnect from ZooKeeper, so that a write that is still queued cannot be sent after the
      // user was told that it failed.
      disconnect(connected);
      throw OperationException.unavailable(
          "ZooKeeper at "
              + NumberAndTimeFormatter.list(servers())
              + " did not respond within "
              + NumberAndTimeFormatter.duration(timeoutMs)
              + ". Check that it is running and has a quorum.");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw OperationException.unavailable("Castellan is shutting down.");
    }
  }

  private synchronized ZkClient connect() {
    if (closed) {
      throw OperationException.unauthenticated("The session has ended. Reload the page.");
    }
    ZkClient current = client == null ? open() : client;
    client = current;
    cancelIdleTimer();
    idleTimer =
        transport
            .eventLoops()
            .schedule(() -> disconnect(current), IDLE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return current;
  }

  private ZkClient open() {
    List<InetSocketAddress> addresses =
        servers().stream()
            .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
            .toList();
    ZkClientSettings settings =
        new ZkClientSettings("", SESSION_TIMEOUT_MS)
            .withLogin(login)
            .withMaxInFlight(MAX_IN_FLIGHT)
            .withMaxReceivedBytes(MAX_RESPONSE_BYTES);
    settings = credentials == null ? settings : credentials.applyTo(settings);
    if (!OPEN_SESSIONS.tryAcquire()) {
      throw OperationException.unavailable(
          "This process has "
              + MAX_OPEN_SESSIONS
              + " ZooKeeper sessions open, which is its limit. Try again in a minute.");
    }
    return ZkClient.start(
        ZkClientConnectionConfig.tcp(transport, addresses),
        settings,
        Runnable::run,
        ZkSessionEventListener.IGNORE);
  }

  /** Closes the given ZooKeeper client if it is still the current one. */
  private synchronized void disconnect(@Nullable ZkClient expected) {
    if (client != null && client == expected) {
      client.closeAsync();
      client = null;
      cancelIdleTimer();
      OPEN_SESSIONS.release();
    }
  }

  private void cancelIdleTimer() {
    if (idleTimer != null) {
      idleTimer.cancel(false);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    disconnect(client);
  }
}
