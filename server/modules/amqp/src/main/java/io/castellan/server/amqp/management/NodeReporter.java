package io.castellan.server.amqp.management;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.amqp.broker.Alarms;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.LoginCounters;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.frontend.ConnectionCounts;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.frontend.ConnectionInfo.ChannelInfo;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.castellan.server.amqp.shard.ShardReport;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.health.HealthSource;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tells any member what only this node knows. It does nothing until it is asked. Thread-safe. */
final class NodeReporter {
  record Listening(String protocol, String address, int port) {}

  record NodeReport(
      long pid,
      long uptimeMs,
      int processors,
      long memoryUsed,
      long memoryLimit,
      boolean memoryAlarm,
      long diskFree,
      long diskLimit,
      boolean diskAlarm,
      long openFiles,
      long maxFiles,
      String dataDir,
      List<String> configFiles,
      List<String> plugins,
      List<Listening> ports,
      @Tagged(1) List<LoginCounters.Counts> logins) {}

  record OwnedQueue(long id, QueueStats stats) {}

  record QueueReport(List<OwnedQueue> queues) {
    Map<Long, QueueStats> byId() {
      return queues.stream().collect(Collectors.toMap(OwnedQueue::id, OwnedQueue::stats));
    }
  }

  /**
   * The sums of a node's queues, and those that have changed.
   *
   * @param cursor asks the same run of the node for the changes after these
   */
  record QueueChanges(long cursor, List<ShardReport> shards) {
    /** The cursor that asks for every queue. */
    static final long ALL = Long.MIN_VALUE;

    /** The cursor that asks only for the sums. */
    static final long NONE = Long.MAX_VALUE;
  }

  record ActiveConsumers(List<Long> ids) {}

  record ConnectionReport(List<ConnectionInfo> connections) {}

  /**
   * Selects connections. An empty field matches all.
   *
   * @param queue one that they consume or own. Releases up to 0.4 ignore it
   */
  record Filter(String vhost, String user, String name, @Tagged(1) String queue) {
    static final Filter ALL = new Filter("", "", "");

    Filter(String vhost, String user, String name) {
      this(vhost, user, name, "");
    }

    boolean matches(ConnectionInfo info) {
      return (vhost.isEmpty() || vhost.equals(info.vhost()))
          && (user.isEmpty() || user.equals(info.user()))
          && (name.isEmpty() || name.equals(info.name()));
    }
  }

  record Close(Filter filter, String reason) {}

  static final PeerService<Boolean, NodeReport> NODE =
      PeerService.of("report-node", Boolean.class, NodeReport.class);
  static final PeerService<Boolean, QueueReport> QUEUES =
      PeerService.of("report-queues", Boolean.class, QueueReport.class);
  static final PeerService<Long, QueueChanges> CHANGES =
      PeerService.of("report-queue-changes", Long.class, QueueChanges.class);
  static final PeerService<Filter, ConnectionReport> CONNECTIONS =
      PeerService.of("report-connections", Filter.class, ConnectionReport.class);

  /** The request says whether to include each connection and channel. */
  static final PeerService<Boolean, StatTotals.Rows> COUNTS =
      PeerService.of("report-counts", Boolean.class, StatTotals.Rows.class);

  static final PeerService<Boolean, ActiveConsumers> ACTIVE =
      PeerService.of("report-active", Boolean.class, ActiveConsumers.class);
  static final PeerService<Close, Integer> CLOSE =
      PeerService.of("close-connections", Close.class, Integer.class);

  private static final long STREAM_TIMEOUT_MS = 1500;

  private final AmqpBroker broker;
  private final Connections connections;
  private final AmqpChecks checks;
  private volatile HealthSource nodeHealth;
  private final Supplier<List<Listening>> ports;
  private final Supplier<Set<String>> plugins;
  private final LongAdder queuesCreated = new LongAdder();
  private final LongAdder queuesDeleted = new LongAdder();

  NodeReporter(
      AmqpBroker broker,
      Connections connections,
      Supplier<List<Listening>> ports,
      Supplier<Set<String>> plugins) {
    this.broker = broker;
    this.connections = connections;
    this.checks = new AmqpChecks(broker, connections);
    this.nodeHealth = checks;
    this.ports = ports;
    this.plugins = plugins;
    PeerLinks peers = broker.peers();
    peers.serve(
        NODE,
        (link, _) -> CompletableFuture.supplyAsync(this::node, BlockingTaskThreadPools.cpu()));
    peers.serve(
        ACTIVE, (link, _) -> broker.shards().activeConsumers().thenApply(ActiveConsumers::new));
    peers.serve(QUEUES, (link, _) -> queues());
    peers.serve(CHANGES, (link, cursor) -> changes(cursor));
    peers.serve(
        CONNECTIONS,
        (link, filter) ->
            connections
                .describe(filter.name, info -> filter.matches(info) && uses(info, filter.queue))
                .thenApply(ConnectionReport::new));
    peers.serve(
        COUNTS,
        (link, each) ->
            connections
                .sample()
                .thenApplyAsync(all -> counts(all, each).rows(), BlockingTaskThreadPools.cpu()));
    peers.serve(
        CLOSE,
        (link, close) ->
            connections
                .close(close.filter.name, close.filter::matches, close.reason)
                .thenApply(List::size));
  }

  private boolean uses(ConnectionInfo connection, String name) {
    if (name.isEmpty()) {
      return true;
    }
    Queue queue = broker.definitions().queue(connection.vhost(), name);
    return (queue != null && connection.id().equals(queue.owner()))
        || connection.channels().stream()
            .flatMap(channel -> channel.consumers().stream())
            .anyMatch(consumer -> consumer.queue().equals(name));
  }

  List<Listening> ports() {
    return ports.get();
  }

  Connections connections() {
    return connections;
  }

  AmqpChecks checks() {
    return checks;
  }

  HealthSource nodeHealth() {
    return nodeHealth;
  }

  void setNodeHealth(HealthSource health) {
    nodeHealth = health;
  }

  /** Every node sees every change, so only the queue's owner counts it. */
  void onChange(@Nullable Definition old, @Nullable Definition now) {
    if ((old == null || now == null)
        && (now == null ? old : now) instanceof Queue queue
        && queue.type() != QueueType.DELAY
        && ClusterQuery.owner(broker, queue) == broker.self().brokerId()) {
      (now == null ? queuesDeleted : queuesCreated).increment();
    }
  }

  /** Describes the node. It reads from /proc. */
  NodeReport node() {
    Alarms alarms = broker.alarms();
    UnixOperatingSystemMXBean unix =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean bean
            ? bean
            : null;
    Set<String> enabled = new TreeSet<>(broker.plugins());
    Plugins.OPTIONAL.forEach(enabled::remove);
    enabled.addAll(plugins.get());
    return new NodeReport(
        ProcessHandle.current().pid(),
        ManagementFactory.getRuntimeMXBean().getUptime(),
        Runtime.getRuntime().availableProcessors(),
        alarms.memoryUsed(),
        alarms.memoryLimit(),
        alarms.isMemoryLow(),
        alarms.diskFree(),
        alarms.diskLimit(),
        alarms.isDiskLow(),
        unix == null ? 0 : unix.getOpenFileDescriptorCount(),
        unix == null ? 0 : unix.getMaxFileDescriptorCount(),
        broker.config().dataDir().toString(),
        broker.config().configFiles().stream().map(Object::toString).toList(),
        List.copyOf(enabled),
        ports.get(),
        broker.loginCounts());
  }

  /** Returns the counts of the queues that this node owns. */
  CompletableFuture<QueueReport> queues() {
    return broker
        .shards()
        .stats()
        .thenCombineAsync(
            streams(broker.definitions().all(Queue.class)),
            (owned, streams) ->
                new QueueReport(
                    Stream.concat(owned.entrySet().stream(), streams.entrySet().stream())
                        .map(queue -> new OwnedQueue(queue.getKey(), queue.getValue()))
                        .toList()),
            BlockingTaskThreadPools.cpu());
  }

  /**
   * Like {@link #queues}, at no cost for idle queues. Streams are always counted, since Kafka's
   * clients write to them too.
   */
  CompletableFuture<QueueChanges> changes(long cursor) {
    long next = broker.clock().monotonicMs();
    Definitions definitions = broker.definitions();
    Stream<Queue> linked =
        definitions
            .all(TopicLink.class)
            .flatMap(link -> Stream.ofNullable(definitions.queue(link.queueId())));
    return broker
        .shards()
        .reports(cursor)
        .thenCombineAsync(
            streams(linked),
            (shards, streams) ->
                new QueueChanges(
                    next,
                    Stream.concat(shards.stream(), ShardReport.of(definitions, streams).stream())
                        .toList()),
            BlockingTaskThreadPools.cpu());
  }

  /** Counts those of some queues that are streams, and that this node reports. */
  private CompletableFuture<Map<Long, QueueStats>> streams(Stream<Queue> queues) {
    Map<Long, QueueStats> all = new ConcurrentHashMap<>();
    Stream<CompletableFuture<Void>> calls =
        queues
            .filter(queue -> queue.type() == QueueType.STREAM)
            .filter(stream -> ClusterQuery.owner(broker, stream) == broker.self().brokerId())
            .map(stream ->
                ClusterQuery.stats(broker, stream, STREAM_TIMEOUT_MS)
                    .thenAccept(stats -> stats.ifPresent(known -> all.put(stream.id(), known))));
    return CompletableFuture.supplyAsync(
            () -> calls.toArray(CompletableFuture<?>[]::new), BlockingTaskThreadPools.cpu())
        .thenCompose(CompletableFuture::allOf)
        .thenApply(_ -> all);
  }

  /** Returns the node's totals, given its open connections. */
  StatTotals counts(List<ConnectionCounts> open, boolean each) {
    StatTotals tally = new StatTotals();
    connections
        .traffic()
        .forEach((vhost, traffic) ->
            tally.addToVhost(StatGroup.TRAFFIC, vhost, StatGroup.totals(traffic)));
    for (ConnectionCounts connection : open) {
      String vhost = connection.vhost();
      tally.addToVhost(
          StatGroup.OBJECTS, vhost, 1, connection.channels().size(), connection.consumers());
      if (each) {
        tally.add(
            StatGroup.CONNECTION.of(vhost, connection.id()),
            connection.receivedBytes(),
            connection.sentBytes());
        for (ChannelInfo channel : connection.channels()) {
          tally.add(
              channelKey(vhost, connection.id(), channel), StatGroup.totals(channel.traffic()));
        }
      }
    }
    for (Exchange exchange : broker.definitions().all(Exchange.class).toList()) {
      ExchangeRouter.Table table = broker.router().table(exchange.vhost(), exchange.name());
      if (table != null && table.publishedIn() + table.publishedOut() > 0) {
        tally.add(
            StatGroup.EXCHANGE.of(exchange.vhost(), exchange.name()),
            table.publishedIn(),
            table.publishedOut());
      }
    }
    Connections.Churn churn = connections.churn();
    tally.add(
        StatGroup.CHURN.ofCluster(),
        churn.connectionsOpened(),
        churn.connectionsClosed(),
        churn.channelsOpened(),
        churn.channelsClosed(),
        queuesCreated.sum(),
        queuesDeleted.sum(),
        broker.queueDeclarations().sum());
    return tally;
  }

  static StatGroup.Key channelKey(String vhost, String connectionId, ChannelInfo channel) {
    return StatGroup.CHANNEL.of(vhost, connectionId + " " + channel.number());
  }
}
