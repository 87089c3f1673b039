package io.castellan.server.kafka.network;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.schema.ErrorCounts;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.ReadOnlyHistogram;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The request counts, latencies and response error codes of one API. Latency runs from reading a
 * request until its response is ready, including waits for data or replicas. Thread-safe.
 */
public final class RequestMetrics {
  /** What a {@link RequestTimer} measures, in microseconds or in bytes. */
  enum Detail {
    QUEUE("RequestQueueTimeMs", "Time that a request waits for a thread, in milliseconds"),
    LOCAL(
        "LocalTimeMs",
        "Time in the handler, or to append to or read the local log, in milliseconds"),
    REMOTE(
        "RemoteTimeMs",
        "Time spent waiting for followers, records, a coordinator or the controller, in milliseconds"),
    THROTTLE(
        "ThrottleTimeMs",
        "Time for which a quota holds back the client's next request, in milliseconds"),
    RESPONSE_QUEUE(
        "ResponseQueueTimeMs",
        "Time that a response waits for its event loop and for earlier responses, in milliseconds"),
    RESPONSE_SEND(
        "ResponseSendTimeMs",
        "Time until the socket has taken a response's last byte, in milliseconds"),
    CONVERSION(
        "MessageConversionsTimeMs",
        "Time to recompress records or to convert their format, in milliseconds"),
    REQUEST_BYTES("RequestBytes", "Size of a request without its header"),
    TEMPORARY_BYTES(
        "TemporaryMemoryBytes", "Bytes of records that a request decompressed or converted");

    private final String mbeanName;
    private final String help;

    Detail(String mbeanName, String help) {
      this.mbeanName = mbeanName;
      this.help = help;
    }

    boolean appliesTo(ApiKey api) {
      return hasRecords(api) || (this != CONVERSION && this != TEMPORARY_BYTES);
    }
  }

  private final ApiKey api;
  private final Requests clients;

  /**
   * The metrics of follower fetches. They are kept separately, because followers long-poll and
   * would distort the fetch latency reported for consumers.
   */
  private final @Nullable Requests followers;

  /** Whether requests get a {@link RequestTimer}, which they do once the metrics have a reader. */
  private volatile boolean timed;

  private final LongAdder successes = new LongAdder();
  private final Map<ErrorCode, LongAdder> errors = new ConcurrentHashMap<>();

  /** The counts and latencies of one API's requests from one kind of client. */
  final class Requests {
    private final LongAdder[] byVersion = new LongAdder[api.maxVersion() + 1];
    private final ConcurrentSummaryMetric totalMicros = new ConcurrentSummaryMetric();

    /** The histogram of each {@link Detail}, or none before the first is needed. */
    private volatile List<ConcurrentSummaryMetric> details = List.of();

    private Requests() {
      for (int version = 0; version < byVersion.length; version++) {
        byVersion[version] = new LongAdder();
      }
    }

    void onRequest(int version) {
      byVersion[version].increment();
    }

    /** Counts the error codes in a response, including {@code NONE}. */
    void onResponse(ErrorCounts counts) {
      successes.add(counts.successes());
      counts.forEachError(
          (error, count) -> errors.computeIfAbsent(error, first -> new LongAdder()).add(count));
    }

    void onCompleted(long elapsedNanos) {
      totalMicros.add(TimeUnit.NANOSECONDS.toMicros(elapsedNanos));
    }

    void add(Detail detail, long value) {
      if (detail.appliesTo(api)) {
        histogram(detail).add(value);
      }
    }

    // The list is built from the same constants, and never stored.
    @SuppressWarnings("EnumOrdinal")
    private ConcurrentSummaryMetric histogram(Detail detail) {
      return (details.isEmpty() ? createDetails() : details).get(detail.ordinal());
    }

    private synchronized List<ConcurrentSummaryMetric> createDetails() {
      if (details.isEmpty()) {
        details = Stream.of(Detail.values()).map(each -> new ConcurrentSummaryMetric()).toList();
      }
      return details;
    }
  }

  /**
   * The metrics that are reported for one request type, which is the value of the {@code request}
   * label.
   *
   * @param isAggregate whether other request types have the same parts, and advance their windows
   */
  private record RequestType(ApiKey api, String name, List<Requests> parts, boolean isAggregate) {
    /** Most APIs are never called, and would each add several MBeans. */
    boolean reports(Detail detail) {
      return detail.appliesTo(api)
          && (hasRecords(api) || parts.stream().anyMatch(part -> !part.details.isEmpty()));
    }

    ReadOnlyHistogram merged(Function<Requests, ConcurrentSummaryMetric> values) {
      return new ReadOnlyHistogram() {
        @Override
        public SummaryMetricSnapshot read() {
          return parts.stream()
              .map(part -> values.apply(part).read())
              .reduce(SummaryMetricSnapshot::merge)
              .orElseThrow();
        }

        @Override
        public void advanceWindow() {
          if (!isAggregate) {
            parts.forEach(part -> values.apply(part).advanceWindow());
          }
        }
      };
    }
  }

  private record Count(MetricLabels labels, LongSupplier value) {}

  RequestMetrics(ApiKey api) {
    this.api = api;
    this.clients = new Requests();
    this.followers = api == ApiKey.FETCH ? new Requests() : null;
  }

  private static boolean hasRecords(ApiKey api) {
    return api == ApiKey.PRODUCE || api == ApiKey.FETCH;
  }

  boolean isTimed() {
    return timed;
  }

  /** Returns the metrics that a request of this API counts towards. */
  Requests forRequest(Record request) {
    return followers != null
            && request instanceof Fetch.Request fetch
            && (fetch.replicaId() >= 0 || fetch.replicaState().replicaId() >= 0)
        ? followers
        : clients;
  }

  /** Registers request metrics. Those of the same API are added up. */
  static void declare(MetricRegistry registry, List<RequestMetrics> all) {
    Collection<List<RequestMetrics>> apis =
        all.stream().collect(groupingBy(each -> each.api, TreeMap::new, toList())).values();
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.network", "RequestMetrics");
    List<RequestType> requestTypes = apis.stream().flatMap(RequestMetrics::requestTypes).toList();
    registry
        .forEach(() -> requestTypes, requestType -> MetricLabels.of("request", requestType.name))
        .histogram(
            type.metric(
                "TotalTimeMs",
                "Time from reading a request until its response is ready, in milliseconds"),
            requestType -> requestType.merged(part -> part.totalMicros));
    for (Detail detail : Detail.values()) {
      declare(
          detail,
          type.metric(detail.mbeanName, detail.help),
          registry.forEach(
              () -> requestTypes.stream().filter(each -> each.reports(detail)).toList(),
              requestType -> MetricLabels.of("request", requestType.name)));
    }
    registry.onFirstRefresh(() -> all.forEach(each -> each.timed = true));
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

  private static void declare(
      Detail detail, MetricDescriptor descriptor, PerEntityMetrics<RequestType> types) {
    Function<RequestType, ReadOnlyHistogram> values =
        each -> each.merged(part -> part.histogram(detail));
    if (detail == Detail.REQUEST_BYTES || detail == Detail.TEMPORARY_BYTES) {
      types.sizeHistogram(descriptor, values);
    } else {
      types.histogram(descriptor, values);
    }
  }

  private static Stream<RequestType> requestTypes(List<RequestMetrics> sameApi) {
    ApiKey api = sameApi.get(0).api;
    String name = api.displayName();
    List<Requests> clients = sameApi.stream().map(each -> each.clients).toList();
    List<Requests> followers =
        sameApi.stream().flatMap(each -> Stream.ofNullable(each.followers)).toList();
    return followers.isEmpty()
        ? Stream.of(new RequestType(api, name, clients, false))
        : Stream.of(
            new RequestType(
                api, name, Stream.concat(clients.stream(), followers.stream()).toList(), true),
            new RequestType(api, name + "Consumer", clients, false),
            new RequestType(api, name + "Follower", followers, false));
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

  private static Stream<Count> errorCounts(List<RequestMetrics> sameApi) {
    String name = sameApi.get(0).api.displayName();
    return Stream.concat(
            Stream.of(ErrorCode.NONE),
            sameApi.stream().flatMap(each -> each.errors.keySet().stream()))
        .distinct()
        .map(error ->
            new Count(
                MetricLabels.of("request", name, "error", error.name()),
                () -> sameApi.stream().mapToLong(each -> each.count(error)).sum()))
        .filter(count -> count.value.getAsLong() > 0);
  }

  private long count(ErrorCode error) {
    LongAdder count = error == ErrorCode.NONE ? successes : errors.get(error);
    return count == null ? 0 : count.sum();
  }
}
