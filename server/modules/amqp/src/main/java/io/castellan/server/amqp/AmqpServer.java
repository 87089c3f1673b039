package io.castellan.server.amqp;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.connection.Connections;
import io.castellan.server.amqp.connection.ProxyHeader;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.management.Management;
import io.castellan.server.amqp.stream.KafkaBridge;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.tls.TlsHandshakeListener;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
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
  private final List<InetSocketAddress> addresses = new CopyOnWriteArrayList<>();

  /** The listeners that accept connections. Guarded by this. */
  private final List<ServerSocketListener> listeners = new ArrayList<>();

  private boolean closed;

  private AmqpServer(
      AmqpConfig config, LogCluster cluster, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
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
  }

  /** Starts a server, and blocks until it has joined its cluster and serves clients. */
  public static AmqpServer start(
      AmqpConfig config, LogCluster cluster, Clock clock, BiConsumer<Lane, Throwable> onFailure)
      throws IOException, InterruptedException {
    return start(config, cluster, clock, onFailure, membership -> {});
  }

  /**
   * Like the other start, but passes on the membership before it blocks, so that an operator can
   * force a recovery meanwhile.
   */
  public static AmqpServer start(
      AmqpConfig config,
      LogCluster cluster,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Consumer<ClusterMembership> onJoining)
      throws IOException, InterruptedException {
    AmqpServer server = new AmqpServer(config, cluster, clock, onFailure);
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
    resumeListeners();
    management.setPlugins(config.plugins());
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

  /** Opens the AMQP ports that are closed, on the same numbers as before. */
  public synchronized void resumeListeners() throws IOException {
    if (closed) {
      throw new IOException("The application has been stopped");
    }
    for (int i = listeners.size(); i < config.listeners().size(); i++) {
      AmqpConfig.Listener listener = config.listeners().get(i);
      listeners.add(
          resources.add(
              listen(listener, i < addresses.size() ? addresses.get(i) : listener.address())));
      InetSocketAddress bound = listeners.get(i).address();
      if (i == addresses.size()) {
        addresses.add(bound);
      }

      // Testcontainers for Go waits for these words, with this form of the wildcard address.
      String host =
          bound.getAddress().isAnyLocalAddress() ? "::" : bound.getAddress().getHostAddress();
      log.info(
          "started {} listener on {}",
          listener.tls() == null ? "TCP" : "TLS (SSL)",
          NetUtil.toSocketAddressString(host, bound.getPort()));
    }
    connections.setSuspended(false);
  }

  /** Closes the AMQP ports, and leaves the connections open. */
  public synchronized void suspendListeners() {
    connections.setSuspended(true);
    listeners.forEach(ServerSocketListener::stopListening);
    listeners.clear();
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

  private ServerSocketListener listen(AmqpConfig.Listener listener, InetSocketAddress address)
      throws IOException {
    TlsContext tls =
        listener.tls() == null
            ? null
            : TlsContext.openPreferringBoringSsl(listener.tls(), "the AMQP port");
    return ServerSocketListener.bind(
        transport,
        address,
        config.socketOptions(),
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel socket) {
            if (config.proxyProtocol()) {
              ProxyHeader.await(
                  socket,
                  config.handshakeTimeoutMs(),
                  (peer, local) -> accept(socket, peer, local));
            } else {
              accept(
                  socket,
                  (InetSocketAddress) socket.remoteAddress(),
                  (InetSocketAddress) socket.localAddress());
            }
          }

          private void accept(Channel socket, InetSocketAddress peer, InetSocketAddress local) {
            if (tls != null) {
              new ListenerTlsMode(tls, false).prepare(socket, TlsHandshakeListener.NO_OP);
            }
            connections.accept(socket, peer, local);
          }
        });
  }

  /** Returns the bound addresses, in the order of the config's listeners. */
  public List<InetSocketAddress> addresses() {
    return List.copyOf(addresses);
  }

  private List<Management.Port> ports() {
    return IntStream.range(0, addresses.size())
        .mapToObj(
            i ->
                new Management.Port(
                    config.listeners().get(i).tls() == null ? "amqp" : "amqp/ssl",
                    addresses.get(i)))
        .toList();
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
    resources.close();
  }
}
