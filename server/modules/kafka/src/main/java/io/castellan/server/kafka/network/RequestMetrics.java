package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.ReadOnlyHistogram;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The request counts, latencies and response error codes of one API. Latency runs from reading a
 * request until its response is ready, including waits for data or replicas. Thread-safe.
 */
public final class RequestMetrics {
  private final ApiKey api;
  private final Requests clients;

  /**
   * The metrics of follower fetches. They are kept separately, because followers long-poll and
   * would distort the fetch latency reported for consumers.
   */
  private final @Nullable Requests followers;

  private final LongAdder successes = new LongAdder();
  private final Map<ErrorCode, LongAdder> errors = new ConcurrentHashMap<>();

  /** The counts and latencies of one API's requests from one kind of client. */
  final class Requests {
    private final LongAdder[] byVersion = new LongAdder[api.maxVersion() + 1];
    private final ConcurrentSummaryMetric micros = new ConcurrentSummaryMetric();

    private Requests() {
      for (int version = 0; version < byVersion.length; version++) {
        byVersion[version] = new LongAdder();
      }
    }

    void onRequest(int version) {
      byVersion[version].increment();
    }

    /** Counts the error codes in a response, including {@code NONE}. */
    void onResponse(Record response, int version) {
      successes.add(ResponseErrorCounter.count(response, version, errors));
    }

    void onCompleted(long elapsedNanos) {
      micros.add(TimeUnit.NANOSECONDS.toMicros(elapsedNanos));
    }
  }

  /**
   * The metrics that are reported for one request type, which is the value of the {@code request}
   * label.
   */
  private record RequestType(String name, List<Requests> parts) implements ReadOnlyHistogram {
    @Override
    public SummaryMetricSnapshot read() {
      return parts.stream()
          .map(part -> part.micros.read())
          .reduce(SummaryMetricSnapshot::merge)
          .orElseThrow();
    }

    @Override
    public void advanceWindow() {
      // Advance the latency histogram's time window only for a metric of a single request type. An
      // aggregate metric shares the histograms of its parts, which advance their own windows.
      if (parts.size() == 1) {
        parts.get(0).micros.advanceWindow();
      }
    }
  }

  private record Count(MetricLabels labels, LongSupplier value) {}

  RequestMetrics(ApiKey api) {
    this.api = api;
    this.clients = new Requests();
    this.followers = api == ApiKey.FETCH ? new Requests() : null;
  }

  /** Returns the metrics that a request of this API counts towards. */
  Requests forRequest(Record request) {
    return followers != null
            && request instanceof Fetch.Request fetch
            && (fetch.replicaId() >= 0 || fetch.replicaState().replicaId() >= 0)
        ? followers
        : clients;
  }

  /** Registers the request metrics of every API that the broker serves. */
  static void declare(MetricRegistry registry, List<RequestMetrics> apis) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.network", "RequestMetrics");
    List<RequestType> requestTypes = apis.stream().flatMap(RequestMetrics::requestTypes).toList();
    registry
        .forEach(() -> requestTypes, requestType -> MetricLabels.of("request", requestType.name))
        .histogram(
            type.metric(
                "TotalTimeMs",
                "Time from reading a request until its response is ready, in milliseconds"),
            requestType -> requestType);
    registry
        .forEach(
            () -> requestTypes.stream().flatMap(RequestMetrics::usedVersions).toList(),
            Count::labels)
        .counter(
            type.metric("RequestsPerSec", "Requests by API and version"),
            "requests",
            count -> count.value.getAsLong());
    registry
        .forEach(() -> apis.stream().flatMap(RequestMetrics::errorCounts).toList(), Count::labels)
        .counter(
            type.metric("ErrorsPerSec", "Error codes in responses, including NONE"),
            "requests",
            count -> count.value.getAsLong());
  }

  private Stream<RequestType> requestTypes() {
    String name = api.displayName();
    return followers == null
        ? Stream.of(new RequestType(name, List.of(clients)))
        : Stream.of(
            new RequestType(name, List.of(clients, followers)),
            new RequestType(name + "Consumer", List.of(clients)),
            new RequestType(name + "Follower", List.of(followers)));
  }

  private static Stream<Count> usedVersions(RequestType type) {
    List<Count> used = new ArrayList<>();
    for (int i = 0; i < type.parts.get(0).byVersion.length; i++) {
      int version = i;
      LongSupplier count =
          () -> type.parts.stream().mapToLong(part -> part.byVersion[version].sum()).sum();
      if (count.getAsLong() > 0) {
        used.add(
            new Count(
                MetricLabels.of("request", type.name, "version", Integer.toString(version)),
                count));
      }
    }
    return used.stream();
  }

  private Stream<Count> errorCounts() {
    return Stream.concat(
            Stream.of(Map.entry(ErrorCode.NONE, successes)), errors.entrySet().stream())
        .filter(entry -> entry.getValue().sum() > 0)
        .map(
            entry ->
                new Count(
                    MetricLabels.of("request", api.displayName(), "error", entry.getKey().name()),
                    entry.getValue()::sum));
  }
}
