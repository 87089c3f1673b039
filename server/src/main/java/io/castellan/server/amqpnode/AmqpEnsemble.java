package io.castellan.server.amqpnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.amqpnode.NodeDirectory.Identity;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ZkDynamicConfigFile;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.SharedPort;
import io.castellan.server.zk.ZkLeaderReplicationStatus;
import io.castellan.server.zk.ZooKeeperServer;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.message.Sync;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's ZooKeeper server, which holds the broker's metadata and the {@link Roster}. Its
 * methods block, and any thread may call them.
 *
 * <p>A node joins in two steps, and can resume after a crash at any point. A member puts it on the
 * roster. It then follows without a vote until it is in sync, and adds itself to the voters: the
 * step from one voter to two needs both. Leaving takes the same steps in reverse.
 */
final class AmqpEnsemble implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AmqpEnsemble.class);

  private static final String ROSTER = "/castellan-nodes";
  private static final int SESSION_TIMEOUT_MS = 6_000;
  private static final int CHANGE_TIMEOUT_MS = 15_000;

  private static final int RETRY_MS = 100;

  /**
   * What a node needs to join.
   *
   * @param voters the ensemble, in a form that only this class reads
   */
  record Admission(String cluster, int id, String voters) {}

  private final Identity identity;
  private final ServerLine own;
  private final Membership storedVoters;
  private final Closer sources = new Closer();
  private final NettyTransport transport;
  private final ZooKeeperServer server;
  private volatile @Nullable String disowner;

  /** Starts the server. It need not have a quorum. */
  AmqpEnsemble(
      Path directory,
      Identity identity,
      HostPort address,
      Function<String, SharedPort> services,
      BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    this.identity = identity;
    this.own = EnsembleFiles.line(Roster.serverId(identity.id()), address);
    ZooCfg config = EnsembleFiles.load(directory, own);
    this.storedVoters = Objects.requireNonNull(config.ensemble()).membership();
    this.transport = NettyTransport.open("zk-quorum", 1);
    try {
      server =
          ZooKeeperServer.start(config, transport, new Port(services), Clock.SYSTEM, onFailure);
    } catch (IOException | RuntimeException e) {
      sources.close();
      transport.close();
      throw e;
    }
  }

  /** Prepares the directory of a cluster's first node. */
  static void found(Path directory, HostPort address) {
    ServerLine line = EnsembleFiles.line(Roster.serverId(Roster.FIRST_ID), address);
    EnsembleFiles.write(directory, EnsembleFiles.membership(0, List.of(line)));
  }

  /** Prepares the directory of a node that a cluster has admitted. */
  static void join(Path directory, Admission admission) {
    EnsembleFiles.write(directory, Membership.parse(admission.voters()).at(0));
  }

  /** Takes a node's vote without a quorum, in the directory of a server that is not running. */
  static void removeOffline(Path directory, int id) throws IOException {
    ZkDynamicConfigFile.Contents stored = EnsembleFiles.read(directory);
    Membership last = Objects.requireNonNullElse(stored.proposed(), stored.membership());
    List<ServerLine> rest = new ArrayList<>(last.servers());
    rest.removeIf(server -> server.id() == Roster.serverId(id));
    long version = Math.max(last.version(), stored.membership().version()) + 1;
    EnsembleFiles.write(directory, EnsembleFiles.membership(version, rest));
  }

  /** Returns whether the voters of an {@link Admission} have a node at this address. */
  static boolean votesAt(String voters, int id, HostPort address) {
    ServerLine line = EnsembleFiles.line(Roster.serverId(id), address);
    ServerLine known = Membership.parse(voters).find(line.id());
    return known != null && known.addresses().equals(line.addresses());
  }

  /** Adds to the node's status what a member without data needs to take its place again. */
  void describe(Map<String, Object> status) {
    status.put("quorum", server.hasQuorum());
    status.put("ids", roster().ids());
    status.put("voters", voters().text());
  }

  Identity identity() {
    return identity;
  }

  /** Returns the broker's keys that concern its metadata. */
  Map<String, String> brokerKeys() {
    return Map.of(
        "zookeeper.connect",
        "localhost:" + own.addresses().get(0).quorumPort(),
        "zookeeper.session.timeout.ms",
        Integer.toString(SESSION_TIMEOUT_MS));
  }

  BrokerLifecycle.Connector brokerConnector() {
    return ZkBrokerLifecycle.connector(_ -> inProcess());
  }

  private ZkClientConnectionConfig inProcess() {
    return ZkClientConnectionConfig.inProcess(server.localEventLoops(), server.localAddress());
  }

  /** Returns the roster as far as this server has followed the others. */
  Roster roster() {
    return roster(server.dataTree().find(ROSTER));
  }

  private Roster roster(@Nullable Znode znode) {
    // A node that has always been alone has no need to store its name.
    return znode == null
        ? new Roster(identity.id() + 1, Map.of(identity.node(), identity.id()))
        : Roster.parse(text(znode));
  }

  /** Returns the names of the nodes that vote, in order. */
  List<String> members() {
    Membership voters = voters();
    return roster().ids().entrySet().stream()
        .filter(node -> voters.find(Roster.serverId(node.getValue())) != null)
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns whether the cluster has another node, or one has begun to join. */
  boolean hasPartners() {
    return storedVoters.servers().size() > 1 || roster().ids().size() > 1;
  }

  private Membership voters() {
    Membership logged = Membership.parse(text(server.dataTree().find(ImmutableDataTree.CONFIG)));
    // Until a leader has published its config, the tree may have an old one or none.
    return server.hasQuorum() || logged.version() > storedVoters.version() ? logged : storedVoters;
  }

  private static String text(@Nullable Znode znode) {
    byte[] data = znode == null ? null : znode.data();
    return data == null ? "" : new String(data, UTF_8);
  }

  CompletableFuture<StopVerdict> canStop() {
    return server.canStop();
  }

  /**
   * Returns which node ids this server misses: all while it has no leader, and as the leader those
   * that are not connected. So a node that dies is missed somewhere at once.
   */
  IntPredicate missed() {
    if (!server.hasQuorum()) {
      return _ -> true;
    }
    return server
        .leaderStatus()
        .thenApply(status -> status.map(AmqpEnsemble::notFollowing).orElse(_ -> false))
        .completeOnTimeout(_ -> true, RETRY_MS, TimeUnit.MILLISECONDS)
        .join();
  }

  private static IntPredicate notFollowing(ZkLeaderReplicationStatus leader) {
    return id -> leader.learners().stream().noneMatch(l -> l.serverId() == Roster.serverId(id));
  }

  /** Returns whether this server follows a leader or leads, after waiting for that. */
  boolean awaitQuorum(long timeoutMs) throws InterruptedException {
    return server.awaitQuorum(timeoutMs);
  }

  /** Returns whether the cluster has removed this node. It can be wrong without a quorum. */
  boolean isForgotten() {
    return !Integer.valueOf(identity.id()).equals(roster().ids().get(identity.node()));
  }

  /** Returns whether a member was removed. A roster that is behind has not given out its id yet. */
  boolean hasForgotten(String node, int id) {
    Roster roster = roster();
    return server.hasQuorum()
        && id < roster.nextId()
        && !Integer.valueOf(id).equals(roster.ids().get(node));
  }

  /** Notes that a member has removed this node, which its own quorum may never learn. */
  void onDisowned(String member) {
    if (disowner == null) {
      log.warn(
          "{} has removed this node from its cluster. If this node serves clients, there are two clusters. Run stop_app, force_reset and join_cluster on the nodes of the one that you give up",
          member);
    }
    disowner = member;
  }

  @Nullable String disowner() {
    return disowner;
  }

  /** Puts a node on the roster under a new id. It must have no vote. */
  Admission admit(String node) throws IOException, InterruptedException {
    try (Session session = new Session()) {
      Roster admitted;
      Znode znode;
      do {
        session.sync();
        znode = server.dataTree().find(ROSTER);
        admitted = roster(znode).with(node);
      } while (!session.write(admitted, znode));
      int id = Objects.requireNonNull(admitted.ids().get(node));
      return new Admission(identity.cluster(), id, voters().text());
    }
  }

  /** Gives this node its vote, unless it has one or has been forgotten. */
  void becomeVoter() throws IOException, InterruptedException {
    if (voters().find(own.id()) != null) {
      return;
    }
    try (Session session = new Session()) {
      for (session.sync(); !isForgotten() && voters().find(own.id()) == null; session.sync()) {
        Membership voters = voters();
        List<ServerLine> more = new ArrayList<>(voters.servers());
        more.add(own);
        session.reconfig(more, voters);
      }
    }
    log.info("Joined the cluster nodes={}", members());
  }

  /** Takes another node's vote, and then its place on the roster. */
  void remove(String node) throws IOException, InterruptedException {
    try (Session session = new Session()) {
      while (true) {
        session.sync();
        Znode znode = server.dataTree().find(ROSTER);
        Integer id = roster(znode).ids().get(node);
        if (id == null) {
          return;
        }
        Membership voters = voters();
        List<ServerLine> rest = new ArrayList<>(voters.servers());
        if (rest.removeIf(voter -> voter.id() == Roster.serverId(id))) {
          session.reconfig(rest, voters);
        } else if (session.write(roster(znode).without(node), znode)) {
          return;
        }
      }
    }
  }

  CommandRefusedException noQuorum() {
    return new CommandRefusedException(
        "failed", "More than half of the cluster's nodes must be running. They are " + members());
  }

  @Override
  public void close() {
    sources.close();
    server.close();
    transport.close();
  }

  /** The server's protocols on the cluster port. A node of another cluster finds none of them. */
  private final class Port implements MultiplexedZooKeeperPort {
    private final Function<String, SharedPort> services;

    Port(Function<String, SharedPort> services) {
      this.services = services;
    }

    private SharedPort service(Protocol protocol) {
      return services.apply(protocol + "/" + identity.cluster());
    }

    @Override
    public void serve(Protocol protocol, ChannelHandler initializer) {
      if (protocol != Protocol.CLIENT) {
        sources.add(service(protocol).listen(transport.eventLoops(), initializer)).accept();
      }
    }

    @Override
    public ChannelSecurityInitializer connecting(Protocol protocol) {
      return service(protocol).connecting();
    }
  }

  /**
   * The session for one change, and its deadline. Each write is conditional, so its caller reads
   * the tree and tries again after any failure.
   */
  private final class Session implements AutoCloseable, ZkSessionEventListener {
    private final Semaphore connects = new Semaphore(0);
    private final long deadlineMs = Clock.SYSTEM.monotonicMs() + CHANGE_TIMEOUT_MS;
    private final ZkClient zk =
        ZkClient.start(
            inProcess(), new ZkClientSettings("", SESSION_TIMEOUT_MS), Runnable::run, this);

    /** Waits until this server's tree has every committed change. */
    void sync() throws IOException, InterruptedException {
      while (!this.<Sync.Response>call(done -> zk.sync(ROSTER, done))) {}
    }

    boolean write(Roster roster, @Nullable Znode old) throws IOException, InterruptedException {
      byte[] data = roster.text().getBytes(UTF_8);
      return old == null
          ? this.<Create.Response>call(
              done -> zk.create(ROSTER, data, Acl.OPEN, CreateMode.PERSISTENT, done))
          : this.<SetData.Response>call(done -> zk.setData(ROSTER, data, old.version(), done));
    }

    void reconfig(List<ServerLine> servers, Membership old)
        throws IOException, InterruptedException {
      String lines =
          servers.stream()
              .map(line -> "server." + line.id() + "=" + line.text())
              .collect(Collectors.joining(","));
      this.<Reconfig.Response>call(done -> zk.reconfig(lines, old.version(), done));
    }

    /** Returns whether the operation has succeeded, and if not backs off until it reconnects. */
    private <T> boolean call(Consumer<Consumer<ZkOperationResult<T>>> operation)
        throws IOException, InterruptedException {
      CompletableFuture<ZkOperationResult<T>> response = new CompletableFuture<>();
      long leftMs = deadlineMs - Clock.SYSTEM.monotonicMs();
      if (leftMs <= 0) {
        throw noQuorum();
      }
      operation.accept(response::complete);
      try {
        KeeperError error = response.get(leftMs, TimeUnit.MILLISECONDS).error();
        if (error != KeeperError.OK) {
          log.info("Retrying a change of the cluster's nodes error={}", error);
          var _ = connects.tryAcquire(RETRY_MS, TimeUnit.MILLISECONDS);
        }
        return error == KeeperError.OK;
      } catch (TimeoutException | ExecutionException e) {
        throw noQuorum();
      }
    }

    @Override
    public void onConnected(ZkSessionCredentials session) {
      connects.release();
    }

    @Override
    public void close() {
      zk.close();
    }
  }
}
