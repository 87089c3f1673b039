package io.castellan.server.kafka.network;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.net.ResponseQueue;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * The connection metrics of all listeners. They are kept per listener and event loop, and the event
 * loop is reported as Apache Kafka's {@code networkProcessor}. Thread-safe.
 */
public final class SocketServerMetrics {
  /**
   * The maximum number of combinations of listener, event loop and client software that are counted
   * separately. A limit is needed because clients choose their own software names.
   */
  private static final int MAX_SOFTWARE_KEYS = 4_000;

  private static final ClientSoftwareInfo OTHERS = new ClientSoftwareInfo("others", "~");

  /** The counters of the connections that one event loop serves for one listener. */
  static final class Processor {
    private final String listener;
    private final String id;
    final LongAdder opened = new LongAdder();
    final LongAdder closed = new LongAdder();
    final LongAdder incomingBytes = new LongAdder();
    final LongAdder outgoingBytes = new LongAdder();
    final LongAdder authenticated = new LongAdder();
    final LongAdder authenticationFailures = new LongAdder();
    final LongAdder reauthenticated = new LongAdder();
    final LongAdder reauthenticationFailures = new LongAdder();
    final LongAdder expired = new LongAdder();
    final Set<ResponseQueue> responseQueues = ConcurrentHashMap.newKeySet();

    private Processor(String listener, int id) {
      this.listener = listener;
      this.id = Integer.toString(id);
    }

    private double openCount() {
      // Read the count of closed connections before the count of opened ones, so that a concurrent
      // close cannot make the number of open connections negative.
      long closedCount = closed.sum();
      return (double) (opened.sum() - closedCount);
    }
  }

  /**
   * The key by which connections are counted: the network processor, and the client's software name
   * and version.
   */
  record CountKey(Processor processor, ClientSoftwareInfo software) {}

  /**
   * The number of open connections to one listener from clients with one software name and version.
   */
  public record SoftwareCount(String listener, ClientSoftwareInfo software, int connections) {}

  private record ProcessorKey(String listener, Executor eventLoop) {}

  private final Map<ProcessorKey, Processor> processors = new ConcurrentHashMap<>();
  private final AtomicInteger nextProcessorId = new AtomicInteger();
  private final Map<CountKey, Integer> connections = new ConcurrentHashMap<>();

  final DeprecatedRequests deprecated = new DeprecatedRequests();

  /** Returns the counters for a listener's connections on an event loop. */
  Processor processor(String listener, Executor eventLoop) {
    return processors.computeIfAbsent(
        new ProcessorKey(listener, eventLoop),
        key -> new Processor(listener, nextProcessorId.getAndIncrement()));
  }

  /**
   * Counts a connection under its client software.
   *
   * @return the key to pass to {@link #decrement}
   */
  CountKey increment(Processor processor, ClientSoftwareInfo software) {
    CountKey key = new CountKey(processor, software);
    if (connections.size() >= MAX_SOFTWARE_KEYS && !connections.containsKey(key)) {
      key = new CountKey(processor, OTHERS);
    }
    connections.merge(key, 1, Integer::sum);
    return key;
  }

  /**
   * Decrements the connection count of a client software, when a connection closes or its client
   * reports a different software name or version.
   */
  void decrement(CountKey key) {
    connections.computeIfPresent(key, (k, count) -> count == 1 ? null : count - 1);
  }

  /** Returns the open connections by listener and client software, the largest count first. */
  public List<SoftwareCount> softwareCounts() {
    Map<Map.Entry<String, ClientSoftwareInfo>, Integer> sums = new HashMap<>();
    connections.forEach((key, count) ->
        sums.merge(Map.entry(key.processor.listener, key.software), count, Integer::sum));
    return sums.entrySet().stream()
        .map(sum ->
            new SoftwareCount(sum.getKey().getKey(), sum.getKey().getValue(), sum.getValue()))
        .sorted(Comparator.comparingInt(SoftwareCount::connections).reversed())
        .toList();
  }

  /** Declares the {@code socket-server-metrics}. */
  public void declareMetrics(MetricRegistry registry) {
    deprecated.declareMetrics(registry);
    registry.gauge(
        new MBeanNamePrefix("kafka.network", "RequestChannel")
            .metric(
                "ResponseQueueSize", "Responses that wait for an event loop or for a slow client"),
        () ->
            processors.values().stream()
                .flatMap(processor -> processor.responseQueues.stream())
                .mapToInt(ResponseQueue::waiting)
                .sum());
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "socket-server-metrics");
    PerEntityMetrics<Processor> each =
        registry.forEach(
            processors::values,
            p -> MetricLabels.of("listener", p.listener, "networkProcessor", p.id));
    each.gauge(type.attribute("connection-count", "Open connections"), Processor::openCount);
    each.counter(
        type.attribute("connection-creation-total", "Connections opened"), "", p -> p.opened.sum());
    each.counter(
        type.attribute("connection-close-total", "Connections closed"), "", p -> p.closed.sum());
    each.counter(
        type.attribute("incoming-byte-total", "Bytes of requests"), "", p -> p.incomingBytes.sum());
    each.counter(
        type.attribute("outgoing-byte-total", "Bytes of responses"),
        "",
        p -> p.outgoingBytes.sum());
    each.counter(
        type.attribute(
            "successful-authentication-total", "Connections that authenticated with TLS or SASL"),
        "",
        p -> p.authenticated.sum());
    each.counter(
        type.attribute(
            "failed-authentication-total",
            "Connections that failed the TLS handshake or SASL authentication"),
        "",
        p -> p.authenticationFailures.sum());
    each.counter(
        type.attribute("successful-reauthentication-total", "SASL sessions that were renewed"),
        "",
        p -> p.reauthenticated.sum());
    each.counter(
        type.attribute(
            "failed-reauthentication-total",
            "Failed authentications that were to renew a SASL session"),
        "",
        p -> p.reauthenticationFailures.sum());
    String expiredHelp = "Connections closed for a request after their SASL session expired";
    each.gauge(
        type.attribute("expired-connections-killed-count", expiredHelp),
        p -> p.expired.doubleValue());
    registry.gauge(
        new MBeanNamePrefix("kafka.network", "SocketServer")
            .metric("ExpiredConnectionsKilledCount", expiredHelp),
        () -> processors.values().stream().mapToDouble(p -> p.expired.doubleValue()).sum());

    String help = "Open connections by client software, as the clients report it";
    registry
        .forEach(
            connections::entrySet,
            entry -> labels(entry.getKey()).with("networkProcessor", entry.getKey().processor.id))
        .gauge(
            type.attribute("connections", help)
                .withPrometheusName("kafka_server_socket_server_metrics_connections_software"),
            Map.Entry::getValue);
    registry
        .forEach(() -> connectionsByListener().entrySet(), Map.Entry::getKey)
        .gauge(
            MetricDescriptor.of("kafka_server_socket_server_metrics_connections", help),
            Map.Entry::getValue);
  }

  private Map<MetricLabels, Integer> connectionsByListener() {
    Map<MetricLabels, Integer> sums = new HashMap<>();
    connections.forEach((key, count) -> sums.merge(labels(key), count, Integer::sum));
    return sums;
  }

  private static MetricLabels labels(CountKey key) {
    return MetricLabels.of(
        "clientSoftwareName", key.software.name(),
        "clientSoftwareVersion", key.software.version(),
        "listener", key.processor.listener);
  }
}
