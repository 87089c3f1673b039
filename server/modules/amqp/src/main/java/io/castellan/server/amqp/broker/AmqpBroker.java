package io.castellan.server.amqp.broker;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.catalog.Catalog;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.amqp.catalog.MemberTracker;
import io.castellan.server.amqp.catalog.NodeLease;
import io.castellan.server.amqp.catalog.ShardHealth;
import io.castellan.server.amqp.catalog.SnapshotPolicy;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueDeletion;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.relay.Relay;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.castellan.server.amqp.shard.DeadLetterCounters;
import io.castellan.server.amqp.shard.Forwarding;
import io.castellan.server.amqp.shard.ShardHost;
import io.castellan.server.amqp.shard.Shards;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Failures;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.net.NettyTransport;
import io.netty.channel.EventLoop;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What an AMQP node has once. It drives the catalog, the shards and the alarms. Thread-safe. */
public final class AmqpBroker implements ShardHost, AutoCloseable {
  /** The release whose behaviour this server has. Clients choose features by the version. */
  public static final String RABBITMQ_VERSION = "4.2.5";

  private static final Logger log = LoggerFactory.getLogger(AmqpBroker.class);
  private static final long TICK_MS = 250;
  private static final int TICKS_PER_BEAT = 4;

  /** Memory and disk are also checked whenever this much has been stored. */
  private static final long CHECK_BYTES = 2 << 20;

  private static final long ANNOUNCE_MS = 1000;

  private final AmqpConfig config;
  private final LogCluster cluster;
  private final Clock clock;
  private final Member self;
  private final Closer resources = new Closer();
  private final StateBudget.Scope budget = resources.add(StateBudget.PROCESS.scope());
  private final Lane control;
  private final Lane monitor;
  private final PeerLinks peers;
  private final Catalog catalog;
  private final ExchangeRouter router;
  private final MemberTracker members;
  private final ClusterMembership membership;
  private final NodeLease lease;
  private final Shards shards;
  private final Relay.Sessions sessions;
  private final Alarms alarms;
  private final DirectReplies directReplies;
  private final TopicBridge bridge;
  private final ExclusiveQueues.Owners owners = new ExclusiveQueues.Owners(this);
  private final Map<EventLoop, BrokerWorker> workers = new LinkedHashMap<>();
  private final List<BrokerWorker> workerList;
  private final List<Runnable> alarmListeners = new CopyOnWriteArrayList<>();
  private final AtomicLong storedBytes = new AtomicLong();
  private final LongAdder queueDeclarations = new LongAdder();
  private final DeadLetterCounters deadLetterCounters = new DeadLetterCounters();
  private final Map<String, LoginCounters> logins = new ConcurrentHashMap<>();
  private final MessageMemory memory = MessageMemory.ofJvm();
  private final AtomicBoolean refreshQueued = new AtomicBoolean();
  private volatile @Nullable String blockedReason;
  private volatile @Nullable RetainedImport retainedImport;
  private volatile Set<String> traced = Set.of();
  private volatile Set<String> loopbackUsers;
  private volatile Set<String> plugins;
  private volatile int channelMax;
  private volatile SizeLimit sizeLimit;
  private volatile boolean anyDiskLow;
  private volatile ShardHealth shardHealth = new ShardHealth(false, 0, false);
  private volatile boolean stalled;
  private volatile boolean closed;
  private int ticks;

  /**
   * Creates the parts, which begin to work with {@link #join}.
   *
   * @param bridgeFactory is called last, and may use the other parts
   */
  public AmqpBroker(
      AmqpConfig config,
      LogCluster cluster,
      NettyTransport transport,
      Function<AmqpBroker, TopicBridge> bridgeFactory,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure) {
    this.config = config;
    loopbackUsers = config.loopbackUsers();
    plugins = config.plugins();
    channelMax = config.channelMax();
    this.cluster = cluster;
    this.clock = clock;
    self =
        new Member(
            cluster.brokerId(),
            config.nodeName(),
            ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE),
            FormatLevel.CURRENT,
            memory.maxPublishBytes());
    control = resources.add(new Lane("amqp-control", Integer.MAX_VALUE, clock, onFailure));
    monitor = resources.add(new Lane("amqp-alarms", Integer.MAX_VALUE, clock, onFailure));
    control.markVital();
    monitor.markBlocking();
    peers = resources.add(new PeerLinks(cluster));
    Definitions definitions = new Definitions();
    router = new ExchangeRouter(definitions);
    members =
        new MemberTracker(
            cluster, peers, definitions, clock, () -> control.execute(this::onMembersChanged));
    alarms = new Alarms(config, cluster, budget.budget());
    catalog =
        new Catalog(
            definitions,
            cluster,
            peers,
            members,
            control,
            budget,
            alarms.memoryLimit(),
            new SnapshotPolicy(alarms::diskFree));
    membership = new ClusterMembership(self, cluster, peers, catalog, members, control);
    lease = new NodeLease(peers, catalog, members, clock);
    directReplies = new DirectReplies(cluster, peers, memory);
    shards = resources.add(new Shards(cluster, peers, self, this, budget, clock, onFailure));
    catalog.listen(router::onChange);
    catalog.listen(shards::onChange);
    catalog.listen(owners::onChange);
    sizeLimit = SizeLimit.of(config.maxMessageSize(), Stream.of(self));
    if (sizeLimit.bytes() < config.maxMessageSize()) {
      log.warn(
          "This node's memory is too small for max_message_size, so the cluster refuses messages above {} bytes. Start it with {}, or lower max_message_size",
          sizeLimit.bytes(),
          MessageMemory.optionsFor(config.maxMessageSize()));
    }
    catalog.listen((old, now) -> {
      if (old instanceof Member || now instanceof Member) {
        sizeLimit = SizeLimit.of(config.maxMessageSize(), definitions().all(Member.class));
      }
    });
    catalog.listen((old, now) -> {
      if (old instanceof Vhost || now instanceof Vhost) {
        traced =
            definitions()
                .all(Vhost.class)
                .filter(Vhost::tracing)
                .map(Vhost::name)
                .collect(Collectors.toSet());
      }
    });
    sessions = new Relay.Sessions(peers);
    for (var executor : transport.eventLoops()) {
      EventLoop loop = (EventLoop) executor;
      Relay relay = new Relay(loop, cluster, peers, catalog.definitions(), sessions, memory);
      workers.put(loop, new BrokerWorker(this, loop, relay));
    }
    workerList = List.copyOf(workers.values());
    bridge = bridgeFactory.apply(this);
  }

  /**
   * Joins the cluster, and blocks until this node has the definitions.
   *
   * @param defaults what a new cluster starts with
   */
  public void join(List<Definition> defaults) throws InterruptedException {
    // Listeners get no replay of earlier changes, so those that index the definitions must have
    // been added by now.
    control.start();
    monitor.start();
    cluster.onChange(this::onClusterChanged);
    peers.onClose(link -> checkRelays());
    peers.start();
    control.execute(this::tick);
    monitor.execute(this::monitor);
    while (true) {
      try {
        catalog.submit(new Change.Join(self, defaults)).get();
        break;
      } catch (ExecutionException e) {
        log.warn(
            "Waiting for the other AMQP nodes. Start a majority of them reason={}",
            Failures.cause(e).getMessage());
      }
    }
    membership.onJoined();
    // The others must know that this node runs before its first clients declare queues.
    announce().completeOnTimeout(null, ANNOUNCE_MS, TimeUnit.MILLISECONDS).join();
    bridge.start();
    shards.onClusterChanged();
  }

  private void onClusterChanged() {
    if (!closed && refreshQueued.compareAndSet(false, true)) {
      control.execute(() -> {
        // Cleared first, so that a change during the refresh queues another.
        refreshQueued.set(false);
        catalog.refresh();
        shards.onClusterChanged();
        checkRelays();
        onMembersChanged();
      });
    }
  }

  private void onMembersChanged() {
    if (closed) {
      return;
    }
    membership.refresh();
    List<MemberTracker.Beat> beats =
        members.all().stream()
            .flatMap(member -> Stream.ofNullable(members.beat(member.brokerId())))
            .toList();
    boolean memory =
        alarms.isMemoryLow() || beats.stream().anyMatch(MemberTracker.Beat::memoryAlarm);
    boolean disk = alarms.isDiskLow() || beats.stream().anyMatch(MemberTracker.Beat::diskAlarm);
    anyDiskLow = disk;
    String reason =
        memory && disk
            ? "low on memory & disk"
            : memory ? "low on memory" : disk ? "low on disk" : null;
    if (!Objects.equals(reason, blockedReason)) {
      blockedReason = reason;
      alarmListeners.forEach(Runnable::run);
    }
  }

  private void tick() {
    if (closed) {
      return;
    }
    lease.tick();
    boolean wasStalled = stalled;
    stalled = shards.isAnyStalled();
    if (ticks++ % TICKS_PER_BEAT == 0) {
      catalog.refresh();
      announce();
      membership.tick();
      onMembersChanged();
    } else if (stalled != wasStalled) {
      announce();
    }
    shardHealth = members.checkShards();
    shards.tick();
    checkRelays();
    control.schedule(TICK_MS, this::tick);
  }

  private void checkRelays() {
    if (!closed) {
      workerList.forEach(worker -> worker.loop().execute(worker.relay()::check));
    }
  }

  private CompletableFuture<Void> announce() {
    return members.announce(
        self,
        !closed && !membership.isForgotten(),
        shards.isWarm(),
        stalled,
        alarms.isMemoryLow(),
        alarms.isDiskLow());
  }

  /** Enters or leaves maintenance mode, and completes once the nodes that answer know it. */
  public CompletableFuture<Void> setMaintenance(boolean on) {
    members.setMaintenance(on);
    return completedFuture(0)
        .thenComposeAsync(_ -> announce(), control)
        .completeOnTimeout(null, ANNOUNCE_MS, TimeUnit.MILLISECONDS);
  }

  public boolean isInMaintenance() {
    return members.isInMaintenance(self.brokerId());
  }

  private void monitor() {
    checkAlarms();
    monitor.schedule(TICK_MS, this::monitor);
  }

  /** Measures now, and completes once every node knows the result. */
  public CompletableFuture<Void> checkAlarms() {
    return CompletableFuture.supplyAsync(alarms::check, monitor)
        .thenCompose(changed ->
            changed
                ? completedFuture(0)
                    .thenComposeAsync(_ -> announce(), control)
                    .thenRunAsync(this::onMembersChanged, control)
                : completedFuture(null));
  }

  /** Returns why publishers are blocked, or null. */
  public @Nullable String blockedReason() {
    return blockedReason;
  }

  /** Calls a listener, on the control lane, when {@link #blockedReason} has changed. */
  public void onAlarm(Runnable listener) {
    alarmListeners.add(listener);
  }

  @Override
  public MessageMemory memory() {
    return memory;
  }

  public SizeLimit sizeLimit() {
    return sizeLimit;
  }

  /**
   * Returns the config's value, unless an operator has set another. So does {@link #channelMax}.
   */
  public Set<String> loopbackUsers() {
    return loopbackUsers;
  }

  public void setLoopbackUsers(Set<String> users) {
    loopbackUsers = users;
  }

  /** Returns the supported plug-ins that are enabled now. */
  public Set<String> plugins() {
    return plugins;
  }

  public void setPlugins(Set<String> enabled) {
    plugins = Set.copyOf(enabled);
  }

  public int channelMax() {
    return channelMax;
  }

  public void setChannelMax(int max) {
    channelMax = max;
  }

  @Override
  public DeadLetterCounters deadLetterCounters() {
    return deadLetterCounters;
  }

  public LoginCounters logins(String protocol) {
    return logins.computeIfAbsent(protocol, LoginCounters::new);
  }

  public List<LoginCounters.Counts> loginCounts() {
    return Stream.concat(Stream.of("amqp091", "http"), logins.keySet().stream())
        .distinct()
        .map(protocol -> logins(protocol).counts())
        .toList();
  }

  /** Returns the sum of a count over the event loops. */
  public long published(String protocol, ToLongFunction<PublishCounters> count) {
    return workerList.stream().map(worker -> worker.publishes(protocol)).mapToLong(count).sum();
  }

  public LongAdder queueDeclarations() {
    return queueDeclarations;
  }

  /** Returns a client's message as the configured interceptors leave it. */
  public Message intercept(Message message) {
    return config.overwritesTimestamp() == null && config.overwritesRoutingNode() == null
        ? message
        : MessageInterceptor.apply(message, config, clock.wallClockMs());
  }

  public boolean isTracing(String vhost) {
    return traced.contains(vhost);
  }

  /** Returns the name that an operator has set, or the config's, or the first member's. */
  public String clusterName() {
    if (definitions().get(Parameter.key("", "", "cluster_name")) instanceof Parameter name) {
      return name.json().replaceAll("^\"|\"$", "").replaceAll("\\\\(.)", "$1");
    }
    String configured = config.clusterName();
    return configured != null ? configured : members.all().stream().findFirst().orElse(self).name();
  }

  /** Returns the worker of one of the server's event loops. */
  public BrokerWorker worker(EventLoop loop) {
    return requireNonNull(workers.get(loop));
  }

  /** Runs an action on some worker's loop. What it throws fails the future. */
  public <T> CompletableFuture<T> call(Function<BrokerWorker, CompletableFuture<T>> action) {
    BrokerWorker worker = workerList.get(ThreadLocalRandom.current().nextInt(workerList.size()));
    return completedFuture(worker).thenComposeAsync(action, worker.loop());
  }

  /** Deletes a queue's definition, however long the cluster takes to accept that. */
  CompletableFuture<Boolean> delete(long queueId) {
    return catalog
        .submit(new Change.DeleteQueue(queueId))
        .exceptionallyCompose(failure -> delete(queueId));
  }

  @Override
  public CompletableFuture<Set<Long>> sessions(ShardId shard) {
    return sessions.find(shard, members.running().stream().map(Member::brokerId).toList());
  }

  @Override
  public void deleteQueue(long id) {
    delete(id);
  }

  @Override
  public void markConsumed(Definition.Queue queue) {
    catalog.submit(new Change.SetArguments(queue.id(), queue.arguments(), true));
  }

  @Override
  public CompletableFuture<Boolean> retire(QueueDeletion deletion) {
    return catalog.submit(new Change.Delete(deletion.stored().key()));
  }

  @Override
  public CompletableFuture<Boolean> syncDefinitions() {
    return catalog.sync();
  }

  @Override
  public void forward(Forwarding deadLetter, Consumer<Forwarding.Result> whenDone) {
    // A queue always forwards through the same loop, which keeps its dead letters in order.
    BrokerWorker worker = workerList.get(deadLetter.from().shard().partition() % workerList.size());
    worker.loop().execute(() -> worker.deadLetters().forward(deadLetter, whenDone));
  }

  @Override
  public void onStored(int bytes) {
    long total = storedBytes.addAndGet(bytes);
    if (total / CHECK_BYTES != (total - bytes) / CHECK_BYTES) {
      checkAlarms();
    }
  }

  @Override
  public ShardHealth shardHealth() {
    return shardHealth;
  }

  @Override
  public boolean isMemoryLow() {
    return alarms.isMemoryLow();
  }

  @Override
  public boolean isDiskLow() {
    return anyDiskLow;
  }

  @Override
  public long diskFree() {
    return alarms.diskFree();
  }

  @Override
  public Definitions definitions() {
    return catalog.definitions();
  }

  /** Returns null unless MQTT has started on this node, and retains messages. */
  public @Nullable RetainedImport retainedImport() {
    return retainedImport;
  }

  public void setRetainedImport(RetainedImport retainedImport) {
    this.retainedImport = retainedImport;
  }

  public AmqpConfig config() {
    return config;
  }

  public LogCluster cluster() {
    return cluster;
  }

  public Clock clock() {
    return clock;
  }

  public Member self() {
    return self;
  }

  public StateBudget.Scope budget() {
    return budget;
  }

  public PeerLinks peers() {
    return peers;
  }

  public Catalog catalog() {
    return catalog;
  }

  ExclusiveQueues.Owners owners() {
    return owners;
  }

  public ExchangeRouter router() {
    return router;
  }

  public MemberTracker members() {
    return members;
  }

  public ClusterMembership membership() {
    return membership;
  }

  public NodeLease lease() {
    return lease;
  }

  public Shards shards() {
    return shards;
  }

  public Alarms alarms() {
    return alarms;
  }

  public TopicBridge bridge() {
    return bridge;
  }

  public DirectReplies directReplies() {
    return directReplies;
  }

  /** Tells the others, so that they take over this node's queues at once, and stops. */
  @Override
  public void close() {
    // The feeds save their offsets through the catalog, which must still be running.
    bridge.close();
    closed = true;
    if (definitions().version() != Definitions.UNKNOWN) {
      announce().completeOnTimeout(null, ANNOUNCE_MS, TimeUnit.MILLISECONDS).join();
    }
    resources.close();
  }
}
