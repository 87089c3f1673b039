package io.castellan.server.ensemble;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.handler.metadata.MetadataQuorumDescriber;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.security.runtime.ControllerListenerSecurity;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a node's participation in the metadata quorum. Every node connects to the controllers. A
 * controller also runs the embedded ZooKeeper server and the controller listeners.
 *
 * <p>One thread starts this object, and any thread may close it later.
 */
public final class EmbeddedEnsemble implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EmbeddedEnsemble.class);

  private final KraftConfig config;
  private final Codecs codecs = Codecs.interpreted();
  private final ControllerScramUsers scramUsers;
  private final ControllerListenerSecurity security;
  private final ControllerConnector connector;

  /**
   * Holds the ports that this node has bound. They are closed before all other components, so that
   * no request reaches a closed component.
   */
  private final Closer ports = new Closer();

  private final Closer resources = new Closer();
  private volatile EnsembleIdentity identity;
  private @Nullable ZooKeeperServer server;
  private @Nullable QuorumDescriber describer;

  private EmbeddedEnsemble(KraftConfig config) throws IOException {
    this.config = config;
    this.identity = EnsembleIdentity.of(config);
    this.scramUsers = new ControllerScramUsers(config);
    this.security =
        new ControllerListenerSecurity(config.node().listeners(), scramUsers::configOf, codecs);
    this.connector =
        new ControllerConnector(
            config.isOnlyController() ? ChannelSecurityInitializer.NONE : security.connecting(),
            () -> identity,
            config.controllers().size());
  }

  /**
   * Starts the controller, if the node has that role, and waits until the node has joined its
   * cluster. The wait lasts until a majority of the controllers is running.
   *
   * @param onFailure called if the embedded ZooKeeper server fails; the process should exit
   * @throws ConfigException if a key store or JAAS config is invalid, or the controllers reject the
   *     node
   * @throws IOException if a port cannot be bound
   */
  public static EmbeddedEnsemble start(KraftConfig config, BiConsumer<Lane, Throwable> onFailure)
      throws IOException, InterruptedException {
    EmbeddedEnsemble quorum = new EmbeddedEnsemble(config);
    try {
      quorum.startComponents(onFailure);
      return quorum;
    } catch (IOException | InterruptedException | RuntimeException e) {
      quorum.close();
      throw e;
    }
  }

  private void startComponents(BiConsumer<Lane, Throwable> onFailure)
      throws IOException, InterruptedException {
    NettyTransport transport = resources.add(NettyTransport.open("controller-io", 1));
    ControllerListener listener =
        new ControllerListener(() -> identity, config.authorizer(), codecs);
    List<ServerSocketListener> sockets = new ArrayList<>();
    // Bind the ports before opening the data directory. If another process still holds a port, it
    // may also still be writing to that directory.
    for (Endpoint endpoint : config.node().listeners().bound()) {
      ListenerAuthConfig authConfig = security.accepting(endpoint.name());
      if (authConfig.sasl() != null) {
        resources.add(authConfig.sasl());
      }
      sockets.add(ports.add(listener.bind(transport, endpoint, authConfig)));
    }
    ZooCfg zooKeeper = config.zooKeeper();
    if (zooKeeper != null) {
      log.info(
          "Starting an embedded ZooKeeper server to hold the cluster metadata, because process.roles includes controller nodeId={} voters={} dataDir={}",
          config.node().nodeId(),
          config.voters(),
          zooKeeper.disk().dataDir());
      EnsembleStorage.createEnsembleDir(config.directories());
      server =
          resources.add(
              ZooKeeperServer.start(
                  zooKeeper, transport, sharedPort(listener), Clock.SYSTEM, onFailure));
      scramUsers.setTreeSource(server::dataTree);
    }
    describer =
        new QuorumDescriber(
            config,
            server,
            transport.withSecurity(
                connector.connecting(ControllerHandshakeRequest.DESCRIBE_QUORUM)),
            codecs);
    listener.serve(ControllerHandshakeRequest.DESCRIBE_QUORUM, describer.service());
    sockets.forEach(ServerSocketListener::accept);

    try (EnsembleInitializer bootstrap =
        new EnsembleInitializer(config, zkServers(transport), connector.rejectedByMajority())) {
      identity = bootstrap.join(identity);
    }
    EnsembleStorage.recordCluster(config, identity);
    log.info(
        "Joined the metadata quorum nodeId={} cluster={}",
        config.node().nodeId(),
        identity.clusterId());
  }

  private MultiplexedZooKeeperPort sharedPort(ControllerListener listener) {
    return new MultiplexedZooKeeperPort() {
      @Override
      public void serve(Protocol protocol, ChannelHandler initializer) {
        listener.serve(protocol.name(), initializer);
      }

      @Override
      public ChannelSecurityInitializer connecting(Protocol protocol) {
        return connector.connecting(protocol.name());
      }
    };
  }

  /**
   * Returns the config with which the broker connects to the embedded ZooKeeper ensemble. The
   * connection is in-process if this node is the only controller, and otherwise uses the given
   * transport.
   */
  public ZkClientConnectionConfig zkServers(NettyTransport transport) {
    if (server != null && config.isOnlyController()) {
      return ZkClientConnectionConfig.inProcess(server.localEventLoops(), server.localAddress());
    }
    return ZkClientConnectionConfig.tcp(
        transport.withSecurity(
            connector.connecting(MultiplexedZooKeeperPort.Protocol.CLIENT.name())),
        config.controllers().stream()
            .map(address -> InetSocketAddress.createUnresolved(address.host(), address.port()))
            .toList());
  }

  /**
   * Returns the component that supplies the quorum state for the broker's DescribeQuorum responses.
   */
  public MetadataQuorumDescriber describer() {
    return Objects.requireNonNull(describer, "The metadata quorum has not started");
  }

  /** Returns the embedded ZooKeeper server, or null on a broker-only node. */
  public @Nullable ZooKeeperServer server() {
    return server;
  }

  @Override
  public void close() {
    ports.close();
    resources.close();
  }
}
