package io.castellan.testkit;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.castellan.testkit.internal.ServerHandle;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One node of an {@link EmbeddedCastellan}: a ZooKeeper server and, unless the cluster runs only
 * ZooKeeper, a Kafka broker; or in KRaft mode a controller and a broker. A node keeps its ports and
 * its data when it is stopped and started again. Thread-safe.
 */
public final class EmbeddedNode {
  private static final int PROBE_TIMEOUT_MS = 1_000;

  private final EmbeddedCastellan cluster;
  private final EmbeddedNodeConfig config;

  /**
   * The node's running server and its startup state, or null while the node is stopped. Written
   * only while synchronized on the cluster.
   */
  private volatile @Nullable Run run;

  /**
   * An embedded server from one start until it stops. The server starts on its own thread, because
   * broker startup blocks until enough other nodes are up to form a ZooKeeper quorum.
   *
   * @param started completes with null on success, or with the exception that prevented the start
   */
  private record Run(
      ServerHandle server, Thread starter, CompletableFuture<@Nullable Throwable> started) {
    @Nullable Throwable failure() {
      Throwable startFailure = started.getNow(null);
      return startFailure != null ? startFailure : server.failure();
    }
  }

  EmbeddedNode(EmbeddedCastellan cluster, EmbeddedNodeConfig config) {
    this.cluster = cluster;
    this.config = config;
  }

  /** Returns the node's id, from 1, which is both its broker id and its ZooKeeper server id. */
  public int id() {
    return config.id();
  }

  /**
   * Returns the {@code host:port} of this broker's first listener.
   *
   * @throws IllegalStateException if the cluster runs only ZooKeeper
   */
  public String bootstrapServers() {
    cluster.checkHasBrokers();
    return config.listeners().values().iterator().next();
  }

  String bootstrapServers(String listener) {
    cluster.checkHasBrokers();
    String address = config.listeners().get(listener.toUpperCase(Locale.ROOT));
    if (address == null) {
      throw new IllegalArgumentException(
          "There is no listener "
              + listener
              + ". The listeners are "
              + config.listeners().keySet());
    }
    return address;
  }

  boolean isKraft() {
    return config.zooCfg().isEmpty();
  }

  /**
   * Returns the {@code host:port} of this node's controller listener.
   *
   * @throws IllegalStateException unless the cluster runs in KRaft mode
   */
  public String bootstrapControllers() {
    if (!isKraft()) {
      throw new IllegalStateException(
          "This EmbeddedCastellan runs in ZooKeeper mode. Call kraft() on its builder");
    }
    return EmbeddedNodeConfig.HOST + ":" + config.clientPort();
  }

  /**
   * Returns the {@code host:port} of this node's ZooKeeper server.
   *
   * @throws IllegalStateException if the cluster runs in KRaft mode
   */
  public String zooKeeperConnect() {
    if (isKraft()) {
      throw new IllegalStateException(
          "This EmbeddedCastellan runs in KRaft mode, without ZooKeeper. Remove kraft");
    }
    return EmbeddedNodeConfig.HOST + ":" + config.clientPort();
  }

  /**
   * Returns the URI at which an AMQP client connects to this node, with the default user and vhost.
   *
   * @throws IllegalStateException if the cluster runs without AMQP
   */
  public String amqpUri() {
    return amqp().uri();
  }

  /**
   * Returns the URL of this node's management API, without {@code /api}.
   *
   * @throws IllegalStateException if the cluster runs without AMQP
   */
  public String managementUrl() {
    return amqp().managementUrl();
  }

  /**
   * Returns this node's address for MQTT, as {@code tcp://host:port}.
   *
   * @throws IllegalStateException if the cluster runs without MQTT
   */
  public String mqttUri() {
    return pluginUri("mqtt");
  }

  /**
   * Returns this node's address for MQTT, as {@code ws://host:port/ws}.
   *
   * @throws IllegalStateException if the cluster runs without MQTT
   */
  public String webMqttUri() {
    return pluginUri("web_mqtt");
  }

  /**
   * Returns this node's address for STOMP, as {@code tcp://host:port}.
   *
   * @throws IllegalStateException if the cluster runs without STOMP
   */
  public String stompUri() {
    return pluginUri("stomp");
  }

  /**
   * Returns this node's address for STOMP, as {@code ws://host:port/ws}.
   *
   * @throws IllegalStateException if the cluster runs without STOMP
   */
  public String webStompUri() {
    return pluginUri("web_stomp");
  }

  /**
   * Returns the value for {@code schema.registry.url} that names this node.
   *
   * @throws IllegalStateException if the node runs without a schema registry
   */
  public String schemaRegistryUrl() {
    String listener = config.broker().get(EmbeddedNodeConfig.REGISTRY_LISTENER);
    if (listener == null) {
      throw new IllegalStateException(
          "This EmbeddedCastellan runs without a schema registry. Call schemaRegistry() on its"
              + " builder");
    }
    return listener.contains("://") ? listener : "http://" + listener;
  }

  private String pluginUri(String plugin) {
    String uri = config.amqp() == null ? null : amqp().pluginUris().get(plugin);
    if (uri == null) {
      String protocol = plugin.replace("web_", "");
      throw new IllegalStateException(
          "This EmbeddedCastellan runs without %s. Call %s() on its builder"
              .formatted(protocol.toUpperCase(Locale.ROOT), protocol));
    }
    return uri;
  }

  private EmbeddedAmqp amqp() {
    EmbeddedAmqp amqp = config.amqp();
    if (amqp == null) {
      throw new IllegalStateException(
          "This EmbeddedCastellan runs without AMQP. Call amqp() on its builder");
    }
    return amqp;
  }

  /**
   * Returns the node's directory. ZooKeeper's {@code dataDir} is {@code zookeeper} in it, and the
   * broker's {@code log.dirs} is {@code kafka}.
   */
  public Path directory() {
    return config.directory();
  }

  /** Returns false if the node has been stopped or killed, or a fatal failure has stopped it. */
  public boolean isRunning() {
    Run current = run;
    return current != null && current.failure() == null;
  }

  /**
   * Shuts the node down as SIGTERM would: the broker hands over its leaderships, closes its
   * ZooKeeper session and marks its logs as cleanly closed. Does nothing if it is stopped.
   */
  public void stop() {
    synchronized (cluster) {
      cluster.throwIfFailed();
      end(true);
    }
  }

  /**
   * Stops the node as {@code kill -9} would: there is no controlled shutdown, the broker's
   * ZooKeeper session is left to expire, and the next start recovers the logs. Does nothing if it
   * is stopped.
   */
  public void kill() {
    synchronized (cluster) {
      cluster.throwIfFailed();
      end(false);
    }
  }

  /**
   * Starts the node with its previous ports and data, unless it is already running. Then waits
   * until every running node serves clients. It does not wait if too few nodes are running for a
   * ZooKeeper quorum.
   *
   * @throws IllegalStateException if the node cannot start, or the cluster is closed
   */
  public void start() {
    synchronized (cluster) {
      cluster.checkOpen();
      cluster.throwIfFailed();
      if (run == null) {
        launch(newServer());
      }
      cluster.awaitReady();
    }
  }

  /** Calls {@link #stop} and then {@link #start}. */
  public void restart() {
    synchronized (cluster) {
      stop();
      start();
    }
  }

  ServerHandle newServer() {
    return ServerClassLoader.newServer(config);
  }

  void launch(ServerHandle server) {
    CompletableFuture<@Nullable Throwable> started = new CompletableFuture<>();
    Runnable start =
        () -> {
          try {
            server.start();
            started.complete(null);
          } catch (Throwable e) {
            started.complete(e);
          }
        };
    Thread starter = new Thread(start, "castellan-testkit-start-" + id());
    run = new Run(server, starter, started);
    starter.start();
  }

  /** Stops the node, interrupting a start that is still in progress. */
  void end(boolean cleanly) {
    Run current = run;
    if (current == null) {
      return;
    }
    run = null;
    // Temporarily clear this thread's interrupt flag, so that an interrupted test still stops the
    // node and releases its ports and files.
    boolean interrupted = Thread.interrupted();
    current.starter().interrupt();
    current.started().join();
    interrupted |= Thread.interrupted();
    if (cleanly) {
      current.server().stop();
    } else {
      current.server().kill();
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * If the node has failed, stops it and returns the failure; otherwise returns null. Each failure
   * is returned only once.
   */
  @Nullable IllegalStateException takeFailure() {
    Run current = run;
    Throwable cause = current == null ? null : current.failure();
    if (current == null || cause == null) {
      return null;
    }
    end(false);
    String problem = current.started().join() != null ? " cannot start: " : " has failed: ";
    return new IllegalStateException(
        "Castellan node " + id() + problem + (cause instanceof Error ? cause : cause.getMessage()),
        cause);
  }

  /**
   * Returns this node's running server, or null if the node is stopped, is still starting or has
   * failed.
   */
  @Nullable ServerHandle startedServer() {
    Run current = run;
    return current != null && current.started().isDone() && current.failure() == null
        ? current.server()
        : null;
  }

  /** Returns whether the ZooKeeper server is part of a quorum, so that it accepts sessions. */
  boolean isZooKeeperServing() {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(EmbeddedNodeConfig.address(config.clientPort()), PROBE_TIMEOUT_MS);
      socket.setSoTimeout(PROBE_TIMEOUT_MS);
      // The srvr command is always allowed, regardless of 4lw.commands.whitelist.
      socket.getOutputStream().write("srvr".getBytes(US_ASCII));
      String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      return response.contains("Mode: leader") || response.contains("Mode: follower");
    } catch (IOException notYet) {
      return false;
    }
  }

  @Override
  public String toString() {
    return "Castellan node " + id();
  }
}
