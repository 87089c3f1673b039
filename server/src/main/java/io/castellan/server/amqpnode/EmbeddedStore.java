package io.castellan.server.amqpnode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.broker.Alarms;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.ClusterFormation;
import io.castellan.server.amqpnode.AmqpEnsemble.Admission;
import io.castellan.server.amqpnode.NodeDirectory.Identity;
import io.castellan.server.amqpnode.PeerDiscovery.Phase;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.net.SharedPort;
import io.castellan.server.storage.CheckpointFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of {@code rabbitmq-server}: a broker and an {@link AmqpEnsemble} of the node's own,
 * which only nodes with the cookie can reach. The ensemble keeps running while the broker is
 * stopped.
 */
final class EmbeddedStore implements NodeStore {
  private static final Logger log = LoggerFactory.getLogger(EmbeddedStore.class);

  /** How long a node without data listens for a {@link RollCall} before it serves a new cluster. */
  private static final int ROLL_CALL_WAIT_MS = 3 * RollCall.INTERVAL_MS;

  private static final int WARNING_INTERVAL_MS = 30_000;
  private static final int QUORUM_TIMEOUT_MS = 10_000;
  private static final int JOIN_TIMEOUT_MS = 60_000;

  private final String node;
  private final ClusterFormation formation;
  private final List<String> staticPeers;
  private final HostPort address;
  private final Function<String, SharedPort> services;
  private final ControlClient peers;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private final Runnable onDiskFailure;
  private final NodeDirectory directory;

  private volatile Phase phase = Phase.SEEKING;
  private volatile @Nullable AmqpEnsemble ensemble;
  private volatile @Nullable KafkaBroker broker;
  private volatile Supplier<Set<Integer>> liveIds = Set::of;
  private @Nullable RollCall rollCall;

  /** The last node of another cluster whose roll call has reached this one. */
  private volatile @Nullable String caller;

  /** Whether this start has founded the node's cluster, and a roll call may still undo that. */
  private volatile boolean tentative;

  private volatile long nextWarningMs = Long.MIN_VALUE;

  EmbeddedStore(
      AmqpConfig config,
      InetSocketAddress bound,
      Function<String, SharedPort> services,
      ControlClient peers,
      BiConsumer<Lane, Throwable> onLaneFailure,
      Runnable onDiskFailure)
      throws IOException {
    this.node = config.nodeName();
    this.formation = config.formation();
    this.staticPeers = formation.peers().stream().filter(peer -> !peer.equals(node)).toList();
    this.address = new HostPort(host(node, bound.getAddress()), bound.getPort());
    this.services = services;
    this.peers = peers;
    this.onLaneFailure = onLaneFailure;
    this.onDiskFailure = onDiskFailure;
    this.directory = new NodeDirectory(config.dataDir());
    try {
      Alarms.freeReserveIfFull(directory.logs());
      open();
    } catch (IOException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  /** Returns the host by which the others, and this node's own broker, reach it. */
  private static String host(String node, InetAddress bound) throws IOException {
    String host = node.substring(node.indexOf('@') + 1);
    try {
      boolean named = List.of(InetAddress.getAllByName(host)).contains(bound);
      return named || bound.isAnyLocalAddress() ? host : bound.getHostAddress();
    } catch (UnknownHostException e) {
      throw new IOException(
          "The host of the node name %s cannot be resolved. Add it to /etc/hosts, or set RABBITMQ_NODENAME=rabbit@localhost"
              .formatted(node),
          e);
    }
  }

  /** Starts the ensemble, if the directory belongs to a cluster. */
  private @Nullable AmqpEnsemble open() throws IOException {
    Identity identity = ensemble == null ? directory.identity() : null;
    if (identity != null) {
      if (!identity.node().equals(node)) {
        throw new ConfigException(
            "The node is named %s, but %s has the data of %3$s. If this is that node, set RABBITMQ_NODENAME=%3$s. If the directory is a copy, use another RABBITMQ_MNESIA_DIR"
                .formatted(node, directory.data(), identity.node()));
      }
      ensemble = new AmqpEnsemble(directory.metadata(), identity, address, services, onLaneFailure);
      phase = Phase.MEMBER;
      if (ensemble.hasPartners()) {
        startRollCall(ensemble);
      }
    }
    return ensemble;
  }

  private AmqpEnsemble running() throws CommandRefusedException {
    AmqpEnsemble running = ensemble;
    if (running == null) {
      throw new CommandRefusedException(
          "not_running", node + " is in no cluster yet. Start its application");
    }
    return running;
  }

  @Override
  public LogCluster startBroker() throws Exception {
    if (open() != null) {
      return startMember().logCluster();
    }
    long listenUntilMs = Clock.SYSTEM.monotonicMs() + ROLL_CALL_WAIT_MS;
    try {
      tentative = form();
      open();
      // A first start need not wait idly, since no client is served before this returns.
      KafkaBroker started = startMember();
      if (tentative) {
        peers.pause(listenUntilMs - Clock.SYSTEM.monotonicMs());
      }
      if (!tentative || caller == null) {
        return started.logCluster();
      }
      stopBroker();
      closeEnsemble();
      directory.discard();
      return startBroker();
    } finally {
      tentative = false;
      phase = ensemble == null ? Phase.IDLE : Phase.MEMBER;
    }
  }

  private KafkaBroker startMember() throws Exception {
    while (!awaitVote(QUORUM_TIMEOUT_MS)) {
      log.warn(
          "Waiting for more than half of the cluster's nodes to run. Start them, and check the network. Only if they will never run again, remove them with rabbitmqctl forget_cluster_node --offline, which loses what only they had nodes={}",
          members());
    }
    Identity identity = running().identity();
    Map<String, String> keys = new HashMap<>(running().brokerKeys());
    keys.put("broker.id", Integer.toString(identity.id()));
    keys.put("broker.id.generation.enable", "false");
    keys.put("log.dirs", directory.logs().toString());
    keys.put("listeners", "PLAINTEXT://" + address);
    keys.put("auto.create.topics.enable", "false");

    // Publishers wait this long for a follower that is cut off from its leader alone.
    keys.put("replica.lag.time.max.ms", "10000");
    keys.put("replica.socket.timeout.ms", "10000");
    keys.put("controller.socket.timeout.ms", "10000");
    keys.put("request.timeout.ms", "10000");
    keys.put("replica.fetch.backoff.ms", "100");
    keys.put("controlled.shutdown.retry.backoff.ms", "500");
    broker =
        KafkaBroker.startOnSharedPort(
            BrokerConfig.of(keys).waitingForZooKeeper(),
            running().brokerConnector(),
            services.apply("BROKER/" + identity.cluster()),
            onLaneFailure,
            onDiskFailure);
    liveIds = broker.logCluster()::liveBrokers;
    return broker;
  }

  /** Returns whether this node votes in a quorum, and completes its join if that is due. */
  private boolean awaitVote(long timeoutMs) throws IOException, InterruptedException {
    AmqpEnsemble running = running();
    boolean quorum = running.awaitQuorum(timeoutMs);
    String disowner = running.disowner();
    if (disowner != null) {
      throw new CommandRefusedException(
          "forgotten",
          "%s has removed %s from its cluster, so starting would make two clusters. Run rabbitmqctl force_reset and join_cluster to join it again"
              .formatted(disowner, node));
    } else if (!quorum) {
      return false;
    }
    try {
      running.becomeVoter();
    } catch (CommandRefusedException lostQuorum) {
      return false;
    }
    if (running.isForgotten()) {
      throw new CommandRefusedException(
          "forgotten",
          node
              + " has been removed from its cluster. Run rabbitmqctl join_cluster to join it again,"
              + " or rabbitmqctl reset and start_app to run alone");
    }
    return true;
  }

  /** Gives a node without data a cluster, and returns whether it has founded one unasked. */
  private boolean form() throws IOException, InterruptedException {
    if (formation.problem() != null) {
      throw new ConfigException(formation.problem());
    }
    Admission admission =
        candidates().isEmpty()
            ? null
            : new ClusterSearch(node, formation.seed(), address, directory.data(), peers)
                .run(this::candidates, next -> phase = next);
    if (admission != null) {
      enter(admission);
      return false;
    }
    // A seed has not waited for its peers, whose names may not have resolved yet.
    boolean unasked = (staticPeers.isEmpty() || formation.seed() != null) && !directory.isReset();
    List<String> namesakes = directory.namesakes(node);
    if (!namesakes.isEmpty()) {
      log.warn(
          "This node starts empty, but there is data under another host name. If the host's name has changed, stop the node, make the old one resolve to this host, and set RABBITMQ_NODENAME to the old node name found={}",
          namesakes);
    }
    caller = null;
    directory.create(
        new Identity(node, UUID.randomUUID().toString(), Roster.FIRST_ID),
        metadata -> AmqpEnsemble.found(metadata, address));
    return unasked;
  }

  private Set<String> candidates() {
    Set<String> names = new TreeSet<>(staticPeers);
    String member = caller;
    if (member != null && !directory.isReset()) {
      names.add(member);
    }
    return names;
  }

  @Override
  public void onExpected(String member, @Nullable String cluster) {
    AmqpEnsemble running = ensemble;
    if (running != null && running.identity().cluster().equals(cluster)) {
      return;
    }
    caller = member;
    long nowMs = Clock.SYSTEM.monotonicMs();
    // A member has no ensemble while it stops, or while it forgets a node offline.
    if (running != null && phase == Phase.MEMBER && !tentative && nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      log.warn(
          "{} counts this node as a member, but this one runs another cluster. If its disk is not mounted or RABBITMQ_MNESIA_DIR is wrong, stop the node and correct that. If it has left on purpose, run rabbitmqctl forget_cluster_node there. To return without what it has stored since, stop the node, move {} to {}.old, and start it",
          member,
          directory.data(),
          directory.data());
    }
  }

  @Override
  public boolean hasForgotten(String member, @Nullable String cluster, int id) {
    AmqpEnsemble running = ensemble;
    return running != null
        && running.identity().cluster().equals(cluster)
        && running.hasForgotten(member, id);
  }

  /** Starts the roll call, which a node that has always been alone does without. */
  private synchronized void startRollCall(AmqpEnsemble running) {
    if (rollCall == null && running.equals(ensemble)) {
      rollCall =
          new RollCall(
              running.identity(), peers, () -> absent(running), running::onDisowned, onLaneFailure);
    }
  }

  /** A broker stays registered for seconds after its death, which is time enough to restart. */
  private List<String> absent(AmqpEnsemble running) {
    Set<Integer> live = liveIds.get();
    IntPredicate missed = running.missed();
    Map<String, Integer> ids = new HashMap<>(running.roster().ids());
    ids.remove(node);
    ids.values().removeIf(id -> live.contains(id) && !missed.test(id));
    return ids.isEmpty() || running.isForgotten()
        ? List.of()
        : running.members().stream().filter(ids::containsKey).toList();
  }

  @Nullable KafkaBroker broker() {
    return broker;
  }

  @Override
  public void stopBroker() {
    if (broker != null) {
      liveIds = Set::of;
      broker.close();
      broker = null;
    }
  }

  @Override
  public @Nullable String reasonNotInSync() {
    KafkaBroker running = broker;
    return running == null || running.health().reasonNotInSync() == null
        ? null
        : "the replicas on this node are not in sync";
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    AmqpEnsemble voter = ensemble;
    KafkaBroker running = broker;
    CompletableFuture<StopVerdict> quorum =
        voter == null ? completedFuture(StopVerdict.SAFE) : voter.canStop();
    return running == null
        ? quorum
        : quorum.thenCombine(running.health().canStop(), StopVerdict::and);
  }

  @Override
  public List<String> members() {
    AmqpEnsemble running = ensemble;
    List<String> members = running == null ? List.of() : running.members();
    return members.contains(node) ? members : List.of(node);
  }

  @Override
  public void describe(Map<String, Object> status) {
    AmqpEnsemble running = ensemble;
    status.put("formation", phase.name());
    status.put("cluster_id", running == null ? "" : running.identity().cluster());
    if (running != null) {
      running.describe(status);
    }
  }

  @Override
  public boolean needsJoin(String seed) throws IOException {
    JsonNode status = peers.status(seed);
    if (!status.has("cluster_id")) {
      peers.admit(seed, node); // A node of a Kafka cluster explains its refusal itself.
    }
    AmqpEnsemble running = open();
    if (running != null
        && running.identity().cluster().equals(status.path("cluster_id").asText())) {
      for (JsonNode member : status.path("members")) {
        if (member.asText().equals(node) && !running.isForgotten()) {
          return false;
        }
      }
    }
    if (!status.path("running").asBoolean()) {
      throw new CommandRefusedException(
          "not_running", "The application of " + seed + " is stopped. Run start_app there first");
    }
    return true;
  }

  @Override
  public void join(String seed, Runnable onAdmitted) throws IOException, InterruptedException {
    // The data goes last, so that a refusal by either cluster loses nothing.
    Admission admission = peers.admit(seed, node);
    onAdmitted.run();
    AmqpEnsemble old = ensemble;
    if (old != null && !old.identity().cluster().equals(admission.cluster())) {
      leave();
    }
    enter(admission);
    open();
    if (!awaitVote(JOIN_TIMEOUT_MS)) {
      throw new CommandRefusedException(
          "failed",
          "The nodes of %s did not complete the join. Check that they can reach %s. This node keeps trying when its application starts"
              .formatted(seed, address));
    }
  }

  private void enter(Admission admission) throws IOException {
    log.info("Joining a cluster cluster={} id={}", admission.cluster(), admission.id());
    closeEnsemble();
    directory.create(
        new Identity(node, admission.cluster(), admission.id()),
        metadata -> AmqpEnsemble.join(metadata, admission));
  }

  @Override
  public void checkCanReset() {}

  @Override
  public void reset(boolean force) throws IOException, InterruptedException {
    if (!force && open() != null) {
      leave();
    }
    closeEnsemble();
    directory.reset();
    phase = Phase.IDLE;
    log.info("Reset the node, and discarded its data");
  }

  /** Has a running member forget this node, whose vote it may need for that. */
  private void leave() throws IOException, InterruptedException {
    List<String> others = members().stream().filter(member -> !member.equals(node)).toList();
    if (others.isEmpty()) {
      return;
    }
    String cluster = running().identity().cluster();
    for (Map.Entry<String, JsonNode> other : peers.statuses(others).entrySet()) {
      JsonNode status = other.getValue();
      if (status.path("running").asBoolean()
          && status.path("cluster_id").asText().equals(cluster)) {
        try {
          peers.command(other.getKey(), "forget_cluster_node", node);
        } catch (CommandRefusedException e) {
          if (!e.code().equals("not_member")) {
            throw e;
          }
        }
        return;
      }
    }
    throw new CommandRefusedException(
        "failed",
        "%s cannot leave its cluster, because none of %s is running. Start one. force_reset leaves without them, and loses the messages that only this node has"
            .formatted(node, others));
  }

  @Override
  public Admission admit(String joiner) throws IOException, InterruptedException {
    startRollCall(running());
    return running().admit(joiner);
  }

  @Override
  public boolean knows(String other) {
    AmqpEnsemble running = ensemble;
    return running != null && running.roster().ids().containsKey(other);
  }

  @Override
  public void checkQuorum() throws IOException, InterruptedException {
    if (!running().awaitQuorum(QUORUM_TIMEOUT_MS)) {
      throw running().noQuorum();
    }
  }

  @Override
  public void remove(String other) throws IOException, InterruptedException {
    running().remove(other);
  }

  @Override
  public void removeOffline(String other) throws IOException, InterruptedException {
    // A node votes also after stop_app, and goes on counting the voters that this one removes.
    Set<String> others = new TreeSet<>(running().roster().ids().keySet());
    others.remove(node);
    String cluster = running().identity().cluster();
    Map<String, JsonNode> alive = peers.statuses(others);
    alive.values().removeIf(status -> !status.path("cluster_id").asText().equals(cluster));
    if (!alive.isEmpty()) {
      throw new CommandRefusedException(
          "failed",
          "These nodes still run, and could go on as a second cluster: %s. If more than half of the nodes run, use start_app and forget_cluster_node without --offline. Otherwise stop them with rabbitmqctl stop, and repeat the command"
              .formatted(String.join(", ", alive.keySet())));
    }
    int id = Objects.requireNonNull(running().roster().ids().get(other));
    closeEnsemble();
    new CheckpointFile(directory.forgottenMarker(id)).write("");
    AmqpEnsemble.removeOffline(directory.metadata(), id);
    open();
  }

  @Override
  public List<String> halfForgotten() {
    AmqpEnsemble running = ensemble;
    return running == null
        ? List.of()
        : running.roster().ids().entrySet().stream()
            .filter(other -> Files.exists(directory.forgottenMarker(other.getValue())))
            .map(Map.Entry::getKey)
            .filter(other -> !running.members().contains(other))
            .toList();
  }

  private void closeEnsemble() {
    AmqpEnsemble running = ensemble;
    synchronized (this) {
      ensemble = null;
      if (rollCall != null) {
        rollCall.close();
        rollCall = null;
      }
    }
    if (running != null) {
      running.close();
    }
  }

  @Override
  public void close() {
    stopBroker();
    closeEnsemble();
    directory.close();
  }
}
