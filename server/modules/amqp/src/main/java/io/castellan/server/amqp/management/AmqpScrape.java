package io.castellan.server.amqp.management;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.LoginCounters.Counts;
import io.castellan.server.amqp.broker.PublishCounters;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ConnectionCounts;
import io.castellan.server.amqp.frontend.ConnectionInfo.ChannelInfo;
import io.castellan.server.amqp.frontend.ConnectionInfo.Traffic;
import io.castellan.server.amqp.management.NodeReporter.QueueChanges;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.shard.DeadLetterCounters;
import io.castellan.server.amqp.shard.ShardReport;
import io.castellan.server.amqp.shovel.ShovelStatus;
import io.castellan.server.amqp.shovel.Shovels;
import io.castellan.server.http.HttpCall;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One scrape of this node, with the names of RabbitMQ's Prometheus plug-in. It blocks. */
final class AmqpScrape {
  private record Owned(Queue queue, QueueStats stats) {}

  private record Open(ConnectionCounts connection, ChannelInfo channel) {}

  /** In the order of {@link StatGroup#TRAFFIC}. */
  private static final List<String> TRAFFIC =
      List.of(
          "received",
          "confirmed",
          "unroutable_returned",
          "unroutable_dropped",
          "delivered_consume_manual_ack",
          "delivered_consume_auto_ack",
          "delivered_get_manual_ack",
          "delivered_get_auto_ack",
          "get_empty",
          "redelivered",
          "acknowledged",
          "delivered");

  private final AmqpBroker broker;
  private final NodeReporter reporter;
  private final List<MetricsSnapshot.Family> families = new ArrayList<>();
  private final Set<String> protocols = new TreeSet<>();
  private boolean perObject;
  private String prefix = "rabbitmq_";

  AmqpScrape(AmqpBroker broker, NodeReporter reporter) {
    this.broker = broker;
    this.reporter = reporter;
  }

  void serve(HttpCall call) {
    if (!call.path().matches("/metrics(/|/per-object|/detailed)?")) {
      call.respond(404, "text/plain", "Not found. Metrics are served at /metrics\n");
      return;
    }
    boolean detailed = call.path().endsWith("/detailed");
    perObject =
        detailed || call.path().endsWith("/per-object") || broker.config().prometheusPerObject();
    List<String> vhosts = detailed ? call.parameters().getOrDefault("vhost", List.of()) : List.of();
    call.respondInChunks(
        PrometheusExposition.CONTENT_TYPE,
        PrometheusExposition.format(read(detailed, vhosts), !detailed).chunks());
  }

  /** Returns the node's sums, which name no queue or client, whatever the config says. */
  MetricsSnapshot sums() {
    return read(false, List.of());
  }

  private MetricsSnapshot read(boolean detailed, List<String> vhosts) {
    addIdentity(detailed ? "detailed" : perObject ? "per-object" : "aggregated");

    if (detailed) {
      prefix = "rabbitmq_detailed_";
      addEachQueue(vhosts);
    } else {
      List<ShardReport.Total> totals =
          BlockingWait.result(reporter.changes(QueueChanges.NONE)).shards().stream()
              .flatMap(shard -> shard.totals().stream())
              .toList();
      List<ConnectionCounts> connections = BlockingWait.result(reporter.connections().sample());
      addNode(reporter.node());
      addTotals(
          reporter.counts(connections, false),
          totals.stream().mapToInt(ShardReport.Total::queues).sum());
      addProtocols(connections);
      addDeadLetters();
      if (perObject) {
        addEachQueue(vhosts);
      } else {
        addQueues(new Group<>(totals, total -> MetricLabels.NONE), ShardReport.Total::stats);
      }
      addClients(connections);
      if (broker.plugins().contains(Plugins.SHOVEL)) {
        addShovels();
      }
    }
    return new MetricsSnapshot(families);
  }

  private void addIdentity(String endpoint) {
    String id =
        broker.definitions().get(Parameter.key("", "", Parameter.CLUSTER_ID))
                instanceof Parameter parameter
            ? parameter.json().replace("\"", "")
            : "";
    add(
        "identity_info",
        "The node and its cluster",
        MetricLabels.of(
            "rabbitmq_node",
            broker.self().name(),
            "rabbitmq_cluster",
            broker.clusterName(),
            "rabbitmq_cluster_permanent_id",
            id,
            "rabbitmq_endpoint",
            endpoint),
        1);
    add(
        "build_info",
        "The versions",
        MetricLabels.of(
            "rabbitmq_version",
            AmqpBroker.RABBITMQ_VERSION,
            "product_name",
            "Castellan",
            "product_version",
            CastellanVersion.TEXT),
        1);
  }

  private void addNode(NodeReporter.NodeReport node) {
    add("erlang_uptime_seconds", "Time since the process started", node.uptimeMs() / 1000.0);
    addLogins(node, "auth_attempts_total", "Logins", c -> c.succeeded() + c.failed());
    addLogins(node, "auth_attempts_succeeded_total", "Accepted logins", Counts::succeeded);
    addLogins(node, "auth_attempts_failed_total", "Refused logins", Counts::failed);
    add("process_open_fds", "Open file descriptors", node.openFiles());
    add("process_max_fds", "Limit of file descriptors", node.maxFiles());
    add(
        "process_resident_memory_bytes",
        "Memory that counts against the watermark",
        node.memoryUsed());
    add("resident_memory_limit_bytes", "Memory watermark", node.memoryLimit());
    add("disk_space_available_bytes", "Free disk space", node.diskFree());
    add(
        "disk_space_available_limit_bytes",
        "Free disk space below which publishers are blocked",
        node.diskLimit());
    add("alarms_memory_used_watermark", "1 during a memory alarm", node.memoryAlarm() ? 1 : 0);
    add("alarms_free_disk_space_watermark", "1 during a disk alarm", node.diskAlarm() ? 1 : 0);
    add(
        "unreachable_cluster_peers_count",
        "Members that are not running",
        broker.members().all().size() - broker.members().running().size());
  }

  private void addLogins(
      NodeReporter.NodeReport node, String name, String help, ToLongFunction<Counts> value) {
    addFamily(
        name,
        help,
        node.logins().stream()
            .map(counts ->
                new MetricsSnapshot.Sample(
                    MetricLabels.of("protocol", counts.protocol()), value.applyAsLong(counts)))
            .toList());
  }

  private void addTotals(StatTotals tally, int queues) {
    add("queues", "Queues that this node owns", queues);
    addEach(tally, StatGroup.OBJECTS, "connections", "channels", "consumers");
    addEach(
        tally,
        StatGroup.CHURN,
        "connections_opened_total",
        "connections_closed_total",
        "channels_opened_total",
        "channels_closed_total",
        "queues_created_total",
        "queues_deleted_total",
        "queues_declared_total");

    List<Map.Entry<StatGroup.Key, long[]>> exchanges =
        tally.all().entrySet().stream()
            .filter(entry -> entry.getKey().stat() == StatGroup.EXCHANGE)
            .toList();
    new Group<>(
            exchanges,
            entry ->
                MetricLabels.of("vhost", entry.getKey().vhost(), "exchange", entry.getKey().name()))
        .add(
            "exchange_messages_published_total",
            "Messages published to the exchange",
            entry -> entry.getValue()[0]);
  }

  private void addProtocols(List<ConnectionCounts> open) {
    Map<String, Traffic> traffic = reporter.connections().trafficByProtocol();
    protocols.add(ClientKind.AMQP.protocol());
    protocols.addAll(traffic.keySet());
    if (broker.plugins().contains(Plugins.MQTT)) {
      protocols.addAll(List.of("mqtt310", "mqtt311", "mqtt50"));
      addTable("mqtt_sessions", "The cluster's MQTT sessions, connected or not", "mqtt-session");
      addTable(
          "mqtt_retained_messages", "The cluster's retained MQTT messages", ClientState.RETAINED);
      addStores();
    }
    if (broker.plugins().contains(Plugins.STOMP)) {
      protocols.add(ClientKind.STOMP.protocol());
    }

    Map<String, List<ConnectionCounts>> clients =
        open.stream().collect(Collectors.groupingBy(ConnectionCounts::protocol));
    Function<String, Stream<ConnectionCounts>> of =
        protocol -> clients.getOrDefault(protocol, List.of()).stream();
    addByProtocol("global_connections", "Connections", p -> of.apply(p).count());
    addByProtocol(
        "global_consumers",
        "Consumers",
        p -> of.apply(p).mapToLong(ConnectionCounts::consumers).sum());
    addByProtocol(
        "global_publishers",
        "Open channels that have published",
        p -> of.apply(p).mapToLong(ConnectionCounts::publishers).sum());
    for (int i = 0; i < TRAFFIC.size(); i++) {
      int index = i;
      addByProtocol(
          "global_messages_" + TRAFFIC.get(i) + "_total",
          "The management API's " + StatGroup.TRAFFIC.names().get(i) + " on this node",
          p -> traffic.containsKey(p) ? StatGroup.totals(traffic.get(p))[index] : 0);
    }
    addPublishes();
  }

  private void addTable(String name, String help, String table) {
    new Group<>(
            broker.definitions().all(Vhost.class).map(Vhost::name).toList(),
            vhost -> MetricLabels.of("vhost", vhost))
        .add(name, help, vhost -> broker.definitions().table(vhost, table).size());
  }

  private void addStores() {
    List<String> stores = List.of("mqtt-qos2", ClientState.RETAINED, "mqtt-session");
    addFamily(
        "mqtt_store_usage_ratio",
        "How full each of the cluster's MQTT stores is; at 1 its largest vhost is refused",
        stores.stream()
            .map(store ->
                new MetricsSnapshot.Sample(
                    MetricLabels.of("store", store),
                    broker.catalog().limits().usage(broker.definitions(), store)))
            .toList());
    new Group<>(
            broker.definitions().all(Vhost.class).map(Vhost::name).toList(),
            vhost -> MetricLabels.of("vhost", vhost))
        .add(
            "mqtt_store_bytes",
            "Heap of the cluster's MQTT stores on each node",
            vhost ->
                stores.stream()
                    .mapToLong(store -> broker.definitions().tableBytes(vhost, store))
                    .sum());
  }

  private void addByProtocol(String name, String help, ToLongFunction<String> value) {
    addFamily(
        name,
        help,
        protocols.stream()
            .map(p ->
                new MetricsSnapshot.Sample(MetricLabels.of("protocol", p), value.applyAsLong(p)))
            .toList());
  }

  private void addPublishes() {
    addByProtocol(
        "global_messages_routed_total",
        "Copies of published messages that went to queues",
        p -> broker.published(p, PublishCounters::routed));
    addByProtocol(
        "global_messages_received_confirm_total",
        "Messages whose publishers asked for a confirm",
        p -> broker.published(p, PublishCounters::confirming));
    List<Integer> bounds = PublishCounters.SIZE_BOUNDS;
    List<MetricsSnapshot.Sample> buckets = new ArrayList<>();
    Map<String, Long> counts = new HashMap<>();
    for (String protocol : protocols) {
      for (int i = 0; i <= bounds.size(); i++) {
        int bucket = i;
        long count = broker.published(protocol, counters -> counters.upTo(bucket));
        String bound = i < bounds.size() ? bounds.get(i).toString() : "+Inf";
        buckets.add(
            new MetricsSnapshot.Sample(MetricLabels.of("protocol", protocol, "le", bound), count));
        counts.put(protocol, count);
      }
    }
    addFamily(
        "message_size_bytes_bucket", "Published messages with bodies of up to `le` bytes", buckets);
    addByProtocol(
        "message_size_bytes_count", "Published messages", p -> counts.getOrDefault(p, 0L));
    addByProtocol(
        "message_size_bytes_sum",
        "Bytes of the published bodies",
        p -> broker.published(p, PublishCounters::bytes));
  }

  private void addDeadLetters() {
    DeadLetterCounters counters = broker.deadLetterCounters();
    for (DeathReason reason : DeathReason.values()) {
      List<MetricsSnapshot.Sample> samples = new ArrayList<>();
      counters
          .died(reason)
          .forEach((series, count) ->
              samples.add(
                  new MetricsSnapshot.Sample(
                      deadLetterLabels(series.type(), series.strategy()), count)));
      addFamily(
          "global_messages_dead_lettered_" + reason.label() + "_total",
          "Messages dead-lettered or dropped for the reason " + reason.label(),
          samples);
    }
    add(
        "global_messages_dead_lettered_confirmed_total",
        "At-least-once dead letters that their target queues have stored",
        deadLetterLabels(QueueType.QUORUM, "at_least_once"),
        counters.confirmed());
  }

  private static MetricLabels deadLetterLabels(QueueType type, String strategy) {
    return MetricLabels.of(
        "queue_type", "rabbit_" + type.label() + "_queue", "dead_letter_strategy", strategy);
  }

  private void addEach(StatTotals tally, StatGroup stat, String... names) {
    long[] values = tally.get(stat.ofCluster());
    for (int i = 0; i < names.length; i++) {
      add(names[i], "The management API's " + stat.names().get(i) + " on this node", values[i]);
    }
  }

  private void addEachQueue(List<String> vhosts) {
    List<Owned> owned =
        BlockingWait.result(reporter.queues()).queues().stream()
            .flatMap(each ->
                Stream.ofNullable(broker.definitions().queue(each.id()))
                    .map(queue -> new Owned(queue, each.stats())))
            .filter(q -> q.queue.type() != QueueType.DELAY)
            .filter(q -> vhosts.isEmpty() || vhosts.contains(q.queue.vhost()))
            .toList();
    Function<Owned, MetricLabels> labels =
        q -> MetricLabels.of("vhost", q.queue.vhost(), "queue", q.queue.name());
    addQueues(new Group<>(owned, labels), Owned::stats);
    new Group<>(
            owned,
            q ->
                labels
                    .apply(q)
                    .with(
                        "queue_type",
                        QueueRoutes.isQos0(q.queue)
                            ? QueueRoutes.QOS0_TYPE
                            : "rabbit_" + q.queue.type().label() + "_queue")
                    .with("membership", "leader"))
        .add("queue_info", "The queue's type", q -> 1);
  }

  private <T> void addQueues(Group<T> queues, Function<T, QueueStats> stats) {
    queues.add(
        "queue_messages",
        "Ready and unacknowledged messages, and waiting dead letters",
        q -> stats.apply(q).messages());
    queues.add(
        "queue_messages_ready",
        "Messages that are ready for delivery",
        q -> stats.apply(q).ready());
    queues.add("queue_messages_unacked", "Unacknowledged messages", q -> stats.apply(q).unacked());
    queues.add("queue_messages_bytes", "Bytes of all bodies", q -> stats.apply(q).messageBytes());
    queues.add(
        "queue_messages_ready_bytes",
        "Bytes of the ready bodies",
        q -> stats.apply(q).readyBytes());
    queues.add(
        "queue_messages_unacked_bytes",
        "Bytes of the unacknowledged bodies",
        q -> stats.apply(q).unackedBytes());
    queues.add("queue_consumers", "Consumers of the queue", q -> stats.apply(q).consumers());
    queues.add("queue_process_memory_bytes", "Heap of the queue", q -> stats.apply(q).heapBytes());
    queues.add(
        "queue_messages_published_total",
        "Messages added to the queue",
        q -> stats.apply(q).published());
    queues.add(
        "queue_messages_delivered_ack_total",
        "Messages that the queue has delivered",
        q -> stats.apply(q).delivered());
    queues.add(
        "queue_messages_redelivered_total",
        "Messages that the queue has delivered again",
        q -> stats.apply(q).redelivered());
    queues.add(
        "queue_messages_acked_total",
        "Messages acknowledged to the queue",
        q -> stats.apply(q).acked());
  }

  private void addShovels() {
    List<ShovelStatus> shovels =
        BlockingWait.result(
                broker.peers().link(broker.self().brokerId()).call(Shovels.STATUS, true))
            .shovels();
    for (String type : List.of("dynamic", "static")) {
      Map<String, Long> counts =
          shovels.stream()
              .filter(shovel -> shovel.type().equals(type))
              .collect(
                  Collectors.groupingBy(ShovelStatus::state, TreeMap::new, Collectors.counting()));
      addFamily(
          "shovel_" + type,
          "The " + type + " shovels on this node",
          counts.entrySet().stream()
              .map(count ->
                  new MetricsSnapshot.Sample(
                      MetricLabels.of("status", count.getKey()), count.getValue()))
              .toList());
    }
  }

  private void addClients(List<ConnectionCounts> sampled) {
    Map<String, String> names = new HashMap<>();
    if (perObject) {
      BlockingWait.result(reporter.connections().describe())
          .forEach(c -> names.put(c.id(), c.name()));
    }
    Function<ConnectionCounts, String> name = c -> names.getOrDefault(c.id(), "");
    List<ConnectionCounts> open =
        sampled.stream().filter(c -> !perObject || names.containsKey(c.id())).toList();
    Group<ConnectionCounts> connections =
        new Group<>(open, c -> MetricLabels.of("channel", name.apply(c)));
    connections.add(
        "connection_incoming_bytes_total", "Bytes received", ConnectionCounts::receivedBytes);
    connections.add("connection_outgoing_bytes_total", "Bytes sent", ConnectionCounts::sentBytes);
    connections.add("connection_channels", "Channels of the connection", c -> c.channels().size());
    List<Open> all =
        open.stream()
            .flatMap(c -> c.channels().stream().map(channel -> new Open(c, channel)))
            .toList();
    Group<Open> channels =
        new Group<>(
            all,
            c ->
                MetricLabels.of(
                    "channel", name.apply(c.connection) + " (" + c.channel.number() + ")"));
    channels.add(
        "channel_consumers", "Consumers of the channel", c -> c.channel.consumers().size());
    channels.add("channel_messages_unacked", "Unacknowledged deliveries", c -> c.channel.unacked());
    channels.add(
        "channel_messages_unconfirmed", "Unconfirmed publishes", c -> c.channel.unconfirmed());
    channels.add(
        "channel_messages_uncommitted",
        "Publishes of the open transaction",
        c -> c.channel.uncommitted());
    channels.add(
        "channel_acks_uncommitted",
        "Acknowledgements of the open transaction",
        c -> c.channel.uncommittedAcks());
    channels.add("channel_prefetch", "Global prefetch limit", c -> c.channel.globalPrefetch());
    channels.add("consumer_prefetch", "Prefetch limit of new consumers", c -> c.channel.prefetch());
    List<String> traffic =
        List.of(
            "messages_published",
            "messages_confirmed",
            "messages_unroutable_returned",
            "messages_unroutable_dropped",
            "messages_delivered_ack",
            "messages_delivered",
            "get_ack",
            "get",
            "get_empty",
            "messages_redelivered",
            "messages_acked");
    for (int i = 0; i < traffic.size(); i++) {
      int index = i;
      channels.add(
          "channel_" + traffic.get(i) + "_total",
          "The management API's " + StatGroup.CHANNEL.names().get(i) + " of open channels",
          c -> StatGroup.totals(c.channel.traffic())[index]);
    }
  }

  private void add(String name, String help, Number value) {
    add(name, help, MetricLabels.NONE, value);
  }

  private void add(String name, String help, MetricLabels labels, Number value) {
    addFamily(name, help, List.of(new MetricsSnapshot.Sample(labels, value)));
  }

  private void addFamily(String name, String help, List<MetricsSnapshot.Sample> samples) {
    families.add(
        new MetricsSnapshot.Family(
            MetricDescriptor.of(prefix + name, help),
            name.endsWith("_total") ? MetricType.COUNTER : MetricType.GAUGE,
            samples));
  }

  /** Objects whose metrics are one sum, or one sample each that is made as it is sent. */
  private final class Group<T> {
    private final List<T> objects;
    private final Function<T, MetricLabels> labels;

    Group(List<T> objects, Function<T, MetricLabels> labels) {
      this.objects = objects;
      this.labels = labels;
    }

    void add(String name, String help, ToLongFunction<T> value) {
      if (!perObject) {
        AmqpScrape.this.add(name, help, objects.stream().mapToLong(value).sum());
        return;
      }
      addFamily(
          name,
          help,
          new AbstractList<>() {
            @Override
            public MetricsSnapshot.Sample get(int index) {
              return new MetricsSnapshot.Sample(
                  labels.apply(objects.get(index)), value.applyAsLong(objects.get(index)));
            }

            @Override
            public int size() {
              return objects.size();
            }
          });
    }
  }
}
