package io.castellan.server.ops.health;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes a {@link BrokerSurvey} whose result does not depend on the broker that the client happens
 * to use: that one may be cut off from the controller. Thread-safe.
 */
final class BrokerSurveyor {
  /** How long a broker may take to apply a change that another has. */
  static final int GRACE_MS = 3_000;

  private static final int POLL_MS = 200;

  /** Stands for the broker that gets the requests that any broker can serve. */
  private static final int ANY = -1;

  /**
   * A console asks again and again. It reuses a cross-check for this many times its duration, which
   * is long only on a large or faulty cluster.
   */
  private static final int REUSE_FACTOR = 10;

  private static final int MAX_REUSE_MS = 15_000;

  private record Latest(List<Integer> responding, CrossCheck result, long untilMs) {}

  private volatile @Nullable Latest latest;

  /**
   * Asks all brokers. If the client's is stale, the client moves to a current one.
   *
   * @param metadata of all topics
   * @param withReports whether the user may describe the cluster
   */
  BrokerSurvey survey(KafkaClusterClient kafka, Metadata.Response metadata, boolean withReports) {
    var round = new Round(kafka, metadata);
    round.reachability.probe(metadata);
    Latest last = latest;
    long startMs = Clock.SYSTEM.monotonicMs();
    if (last == null || startMs >= last.untilMs || !last.responding.equals(round.responding())) {
      CrossCheck result = round.crossCheck(withReports);
      last = new Latest(round.responding(), result, reuseUntilMs(startMs));
      latest = last;
    }
    return new BrokerSurvey(
        kafka, round.metadata, round.reachability.brokers(round.metadata), last.result);
  }

  /** Returns until when the result of a check that has just ended may be reused. */
  static long reuseUntilMs(long startMs) {
    long endMs = Clock.SYSTEM.monotonicMs();
    return endMs + Math.min(MAX_REUSE_MS, REUSE_FACTOR * (endMs - startMs));
  }

  /** Sends a request to each broker. Throws if one does not respond within a few seconds. */
  static <T> Map<Integer, T> askAll(
      KafkaClusterClient kafka,
      Collection<Integer> brokers,
      IntFunction<KafkaCall<?, T>> call,
      boolean isSlow) {
    Map<Integer, CompletableFuture<T>> pending = new TreeMap<>();
    for (int id : brokers) {
      pending.put(id, kafka.cluster().sendAsync(id, call.apply(id), isSlow));
    }
    pending.replaceAll((id, request) -> BrokerReachabilityProbe.withTimeout(request));
    Map<Integer, T> results = new TreeMap<>();
    pending.forEach((id, result) -> {
      try {
        results.put(id, ClusterClient.await(result));
      } catch (OperationException e) {
        throw OperationException.unavailable("Cannot ask broker " + id + ". " + e.getMessage());
      }
    });
    return results;
  }

  /**
   * Chooses a broker that may get the voters' reports that the reference did not, because it is
   * Apache's or its own links are broken. The result would otherwise depend on the reference.
   */
  static Optional<Integer> secondRelay(int reference, PeerReports brokers, PeerReports voters) {
    return brokers.all().stream()
        .map(PeerReport::id)
        .filter(id -> id != reference)
        .filter(id ->
            !brokers.has(reference)
                || voters.all().stream()
                    .anyMatch(
                        voter -> !voter.isConnected() && brokers.reachesVoter(id, voter.id())))
        .map(Long::intValue)
        .findFirst();
  }

  /** Merges what two brokers have relayed. A voter is silent only if neither got a response. */
  static PeerReports mergeRelayed(PeerReports first, PeerReports second) {
    return PeerReports.of(
        Stream.concat(
                second.all().stream()
                    .filter(voter -> voter.isConnected() || !first.has(voter.id())),
                first.all().stream()
                    .filter(voter -> voter.isConnected() || !second.get(voter.id()).isConnected()))
            .toList());
  }

  private static final class Round {
    private final KafkaClusterClient kafka;
    private final BrokerReachabilityProbe reachability;
    private final List<SkippedHealthCheck> failures = new ArrayList<>();
    private Metadata.Response metadata;
    private boolean namesController;
    private int reference = -1;
    private Map<Integer, String> stale = Map.of();
    private PeerReports brokerReports = PeerReports.NONE;
    private PeerReports voterReports = PeerReports.NONE;

    Round(KafkaClusterClient kafka, Metadata.Response metadata) {
      this.kafka = kafka;
      this.metadata = metadata;
      reachability = new BrokerReachabilityProbe(kafka);
    }

    List<Integer> responding() {
      return BrokerHealth.responding(reachability.brokers(metadata));
    }

    CrossCheck crossCheck(boolean withReports) {
      // The endpoints of a managed service need not be brokers that agree.
      if (responding().isEmpty() || !kafka.supports(ApiKey.DESCRIBE_LOG_DIRS)) {
        return CrossCheck.NONE;
      }
      try {
        namesController = BrokerSurvey.controllerIsBroker(kafka);
        compare();
        // A stale broker may not have listed all the others.
        if (reachability.probe(metadata) && !responding().isEmpty()) {
          compare();
          reachability.probe(metadata);
        }
      } catch (OperationException e) {
        fail("Whether the metadata is current", e, ClusterProblemKind.STALE_METADATA);
      }
      if (withReports) {
        fetchReports();
      }
      return new CrossCheck(reference, stale, brokerReports, voterReports, failures);
    }

    private void compare() {
      Map<Integer, Long> offsets =
          namesController
              ? Map.of()
              : askAll(
                  kafka,
                  responding(),
                  id -> kafka.apiVersionsCall().map(ApiVersions.Response::finalizedFeaturesEpoch),
                  false);
      var comparison = new MetadataComparison(views(responding(), null), offsets);
      comparison.add(ANY, MetadataView.of(metadata, namesController));
      boolean isOutdated = comparison.suspects().contains(ANY);
      long deadlineMs = Clock.SYSTEM.monotonicMs() + GRACE_MS;
      while (!comparison.suspects().isEmpty() && Clock.SYSTEM.monotonicMs() < deadlineMs) {
        pause();
        Set<Integer> asked = new HashSet<>(comparison.suspects());
        asked.add(comparison.reference());
        comparison.update(views(asked, comparison.topics()));
      }
      reference = comparison.reference();
      stale = new TreeMap<>(comparison.differences());
      if (stale.remove(ANY) != null) {
        kafka.cluster().prefer(reference);
      }
      if (isOutdated) {
        metadata = kafka.allMetadata();
      }
    }

    private Map<Integer, MetadataView> views(
        Collection<Integer> brokers, @Nullable Set<String> topics) {
      KafkaCall<?, MetadataView> call =
          MetadataCalls.topics(topics, false).map(view -> MetadataView.of(view, namesController));
      Map<Integer, MetadataView> views =
          askAll(kafka, brokers.stream().filter(id -> id != ANY).toList(), id -> call, false);
      views.forEach((id, view) -> {
        if (!Objects.equals(view.clusterId(), metadata.clusterId())) {
          throw OperationException.unavailable(
              "The address of broker "
                  + id
                  + " leads to another cluster. Check its advertised.listeners.");
        }
      });
      if (brokers.contains(ANY)) {
        views.put(ANY, kafka.sendToAnyBroker(call));
      }
      return views;
    }

    /** A report may take seconds, so it uses the connection for slow requests. */
    private void fetchReports() {
      try {
        Collection<ReportCalls.Reports> reports =
            askAll(kafka, responding(), id -> ReportCalls.broker(id, id == reference), true)
                .values();
        brokerReports = PeerReports.merge(reports.stream().map(ReportCalls.Reports::node).toList());
        voterReports =
            PeerReports.merge(reports.stream().map(ReportCalls.Reports::voters).toList());
        if (!namesController) {
          List<Integer> relay =
              secondRelay(reference, brokerReports, voterReports).stream().toList();
          for (var again :
              askAll(kafka, relay, id -> ReportCalls.broker(id, true), true).values()) {
            voterReports = mergeRelayed(voterReports, again.voters());
          }
        }
      } catch (OperationException e) {
        fail("The links between the nodes", e, ClusterProblemKind.LINK_DOWN);
      }
    }

    private void fail(String what, OperationException cause, ClusterProblemKind kind) {
      failures.add(new SkippedHealthCheck(what, requireNonNull(cause.getMessage()), kind));
    }

    private static void pause() {
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw OperationException.unavailable("Castellan is shutting down.");
      }
    }
  }
}
