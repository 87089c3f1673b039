package io.castellan.server.amqp;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.PluginPort;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.connection.AmqpConnection;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.castellan.server.amqp.listener.ClientListeners;
import io.castellan.server.amqp.management.Management;
import io.castellan.server.amqp.stream.KafkaBridge;
import io.castellan.server.config.ConfigException;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The AMQP server of a node: its broker, its connections and its listeners. Thread-safe. */
public final class AmqpServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AmqpServer.class);
  private static final int MAX_EVENT_LOOPS = 8;

  /** How long a stopping server waits for its clients' last messages and acks to be stored. */
  private static final long DRAIN_MS = 10_000;

  private final AmqpConfig config;
  private final Closer resources = new Closer();
  private final NettyTransport transport;
  private final AmqpBroker broker;
  private final Connections connections;
  private final Management management;
  private final FrontEnd.Factory factory;

  /** The front ends that have started, by plug-in. Guarded by this. */
  private final Map<String, FrontEnd> frontEnds = new HashMap<>();

  /** Changed under this object's lock. */
  private final Map<ClientKind, ClientListeners> listeners = new ConcurrentHashMap<>();

  private boolean closed;

  private AmqpServer(
      AmqpConfig config,
      LogCluster cluster,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      FrontEnd.Factory factory) {
    this.factory = factory;
    this.config = config;
    int loops =
        Integer.getInteger(
            "castellan.network.threads",
            Math.min(MAX_EVENT_LOOPS, Math.max(1, Runtime.getRuntime().availableProcessors() / 2)));
    transport = resources.add(NettyTransport.open("amqp", loops));
    broker =
        resources.add(
            new AmqpBroker(config, cluster, transport, KafkaBridge::new, clock, onFailure));
    connections = new Connections(broker);
    management = new Management(broker, connections, transport, this::ports);
    addListeners(
        ClientKind.AMQP,
        new PluginPort(config.listeners(), config.socketOptions(), config.proxyProtocol(), null),
        client -> AmqpConnection.accept(client, null));
  }

  /**
   * Starts a server, and blocks until it has joined its cluster and serves clients.
   *
   * @param onJoining gets the membership first, so that an operator can force a recovery meanwhile
   */
  public static AmqpServer start(
      AmqpConfig config,
      LogCluster cluster,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Consumer<ClusterMembership> onJoining,
      FrontEnd.Factory frontEnds)
      throws IOException, InterruptedException {
    AmqpServer server = new AmqpServer(config, cluster, clock, onFailure, frontEnds);
    onJoining.accept(server.broker.membership());
    try {
      server.startComponents();
      return server;
    } catch (IOException | InterruptedException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void startComponents() throws IOException, InterruptedException {
    broker.join(defaults());
    broker.shards().awaitLoaded();
    management.start();
    // The ports open last, because scripts and load balancers take an open port for a ready node.
    Set<String> plugins = new HashSet<>(config.plugins());
    setProtocols(plugins);
    resumeListeners();
    management.setPlugins(plugins);
    transport.eventLoops().scheduleWithFixedDelay(connections::tick, 1, 1, TimeUnit.SECONDS);
    log.info("AMQP server started node={} addresses={}", config.nodeName(), addresses());
  }

  /**
   * Returns what a new cluster starts with. As in RabbitMQ, a definitions file replaces the user.
   */
  private List<Definition> defaults() {
    String id = Topology.uniqueName("rabbitmq-cluster-id-");
    Parameter clusterId = new Parameter("", "", Parameter.CLUSTER_ID, '"' + id + '"');
    if (!config.definitions().isEmpty()) {
      return List.of(clusterId);
    }
    String hashing = config.passwordHashing();
    List<String> rights = config.defaultPermissions();
    return List.of(
        new Vhost(config.defaultVhost(), "Default virtual host", List.of(), "", false),
        new User(
            config.defaultUser(),
            Passwords.hash(hashing, config.defaultPassword()),
            hashing,
            config.defaultUserTags()),
        new Permission(
            config.defaultVhost(),
            config.defaultUser(),
            rights.get(0),
            rights.get(1),
            rights.get(2)),
        clusterId);
  }

  /**
   * Opens the clients' ports that are closed, on the same numbers as before. A plug-in whose port
   * cannot be opened is stopped.
   */
  public synchronized void resumeListeners() throws IOException {
    if (closed) {
      throw new IOException("The application has been stopped");
    }
    requireNonNull(listeners.get(ClientKind.AMQP)).resume();
    Plugins.PROTOCOLS.forEach(this::resumeProtocol);
    connections.setSuspended(false);
  }

  private void resumeProtocol(String plugin) {
    ClientListeners ports = listeners.get(kindOf(plugin));
    try {
      if (ports != null) {
        ports.resume();
      }
    } catch (IOException | ConfigException e) {
      log.error("The node runs without {}: {}", plugin, e.getMessage());
      stopProtocol(kindOf(plugin));
      Set<String> running = new HashSet<>(broker.plugins());
      running.remove(plugin);
      broker.setPlugins(running);
    }
  }

  private static ClientKind kindOf(String plugin) {
    return ClientKind.valueOf(plugin.replace("rabbitmq_", "").toUpperCase(Locale.ROOT));
  }

  /** Closes the clients' ports, and leaves the connections open. */
  public synchronized void suspendListeners() {
    connections.setSuspended(true);
    listeners.values().forEach(ClientListeners::suspend);
  }

  /**
   * Enters maintenance mode: sends the clients away, and gives up the queues that another node can
   * lead. The replicas stay in sync.
   *
   * @return completes when the others have taken over
   */
  public synchronized CompletableFuture<Void> drain() {
    log.warn(
        "Entering maintenance mode. The node refuses clients until rabbitmq-upgrade revive or a restart");
    CompletableFuture<Void> announced = broker.setMaintenance(true);
    suspendListeners();
    return CompletableFuture.allOf(
            announced, connections.drain().completeOnTimeout(null, DRAIN_MS, TimeUnit.MILLISECONDS))
        .thenCompose(done -> broker.membership().awaitHandover());
  }

  /** Leaves maintenance mode. */
  public synchronized void revive() throws IOException {
    broker.setMaintenance(false).join();
    resumeListeners();
    log.info("Left maintenance mode");
  }

  /**
   * Starts these plug-ins, and stops the others. It blocks.
   *
   * @return why some of those for MQTT and STOMP have not started, by plug-in
   */
  public Map<String, String> setPlugins(Set<String> plugins) throws IOException {
    Set<String> running = new HashSet<>(plugins);
    Map<String, String> failures = setProtocols(running);
    management.setPlugins(running);
    return failures;
  }

  /**
   * Removes those that cannot start from the set, and returns why. Releases up to 0.4 ignored these
   * plug-ins, so a node whose file lists them may share its host with a server on their ports.
   */
  private synchronized Map<String, String> setProtocols(Set<String> plugins) throws IOException {
    Map<String, String> failures = new TreeMap<>();
    for (String plugin : Plugins.PROTOCOLS) {
      ClientKind kind = kindOf(plugin);
      try {
        if (closed || !plugins.contains(plugin)) {
          stopProtocol(kind);
        } else if (!listeners.containsKey(kind)) {
          startProtocol(kind, plugin, plugins);
        }
      } catch (IOException | ConfigException e) {
        stopProtocol(kind);
        if (Plugins.fixed(config.environment()).contains(plugin)) {
          throw e;
        }
        log.error("The node runs without {}: {}", plugin, e.getMessage());
        plugins.remove(plugin);
        failures.put(plugin, String.valueOf(e.getMessage()));
      }
    }
    return failures;
  }

  private void startProtocol(ClientKind kind, String plugin, Set<String> plugins)
      throws IOException {
    String base = plugin.replace("web_", "");
    if (!plugins.contains(base)) {
      throw new IOException("It needs " + base);
    }
    PluginPort port = config.pluginKeys().port(plugin);
    addListeners(kind, port, frontEnds.computeIfAbsent(base, name -> factory.start(name, broker)));
    if (!connections.isSuspended()) {
      requireNonNull(listeners.get(kind)).resume();
    }
  }

  private void stopProtocol(ClientKind kind) {
    ClientListeners ports = listeners.remove(kind);
    if (ports != null) {
      ports.suspend();
      connections.shutDown(kind).completeOnTimeout(null, DRAIN_MS, TimeUnit.MILLISECONDS).join();
      ports.close();
    }
  }

  private void addListeners(ClientKind kind, PluginPort port, FrontEnd frontEnd) {
    listeners.put(
        kind,
        new ClientListeners(
            kind, port, frontEnd, transport, connections, config.handshakeTimeoutMs()));
  }

  /** Returns the bound AMQP addresses, in the order of the config's listeners. */
  public List<InetSocketAddress> addresses() {
    return addresses(ClientKind.AMQP);
  }

  public List<InetSocketAddress> addresses(ClientKind kind) {
    ClientListeners ports = listeners.get(kind);
    return ports == null ? List.of() : ports.addresses();
  }

  private List<Management.Port> ports() {
    List<Management.Port> all = new ArrayList<>();
    for (ClientListeners ports : new TreeMap<>(listeners).values()) {
      List<InetSocketAddress> bound = ports.addresses();
      for (int i = 0; i < bound.size(); i++) {
        all.add(new Management.Port(ports.protocol(i), bound.get(i)));
      }
    }
    return all;
  }

  public Management management() {
    return management;
  }

  public NettyTransport transport() {
    return transport;
  }

  public AmqpBroker broker() {
    return broker;
  }

  public Connections connections() {
    return connections;
  }

  @Override
  public void close() {
    management.close();
    synchronized (this) {
      closed = true;
      suspendListeners();
    }
    connections.shutDown().completeOnTimeout(null, DRAIN_MS, TimeUnit.MILLISECONDS).join();
    listeners.values().forEach(ClientListeners::close);
    resources.close();
  }
}
