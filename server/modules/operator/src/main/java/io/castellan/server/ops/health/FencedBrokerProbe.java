package io.castellan.server.ops.health;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.message.DescribeCluster.Response.Broker;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fenced brokers that are running, but cut off from the controller. A response alone does
 * not show that, because a broker is also fenced while it starts or stops, or for a disk fault.
 * Thread-safe.
 */
final class FencedBrokerProbe {
  /** A fenced broker is usually dead, and must not hold up the check. */
  private static final int TIMEOUT_MS = 1_500;

  private record Latest(List<Broker> fenced, PeerReports result, long untilMs) {}

  private volatile @Nullable Latest latest;

  /**
   * Returns a report for each broker that is cut off. That of Apache's has no findings.
   *
   * @param listAgain returns the brokers that are fenced by then
   */
  PeerReports cutOff(
      ClusterClient cluster,
      Metadata.Response current,
      List<Broker> fenced,
      Supplier<List<Broker>> listAgain) {
    Latest last = latest;
    long startMs = Clock.SYSTEM.monotonicMs();
    if (last != null && startMs < last.untilMs && last.fenced.equals(fenced)) {
      return last.result;
    }
    List<CompletableFuture<Optional<PeerReport>>> pending =
        fenced.stream()
            .filter(broker -> !isListed(broker, current))
            .map(broker -> ask(cluster, broker, current.clusterId()))
            .toList();
    List<PeerReport> found = new ArrayList<>();
    pending.forEach(report -> ClusterClient.await(report).ifPresent(found::add));
    if (!found.isEmpty()) {
      // A broker that is starting holds the request until it is unfenced.
      List<Long> still = listAgain.get().stream().map(broker -> (long) broker.brokerId()).toList();
      found.removeIf(report -> !still.contains(report.id()));
    }
    PeerReports result = PeerReports.of(found);
    latest = new Latest(fenced, result, BrokerSurveyor.reuseUntilMs(startMs));
    return result;
  }

  private static CompletableFuture<Optional<PeerReport>> ask(
      ClusterClient cluster, Broker broker, @Nullable String clusterId) {
    KafkaSender client =
        cluster.connect(new HostPort(broker.host(), broker.port()), broker.brokerId());
    return client
        .send(MetadataCalls.brokers())
        .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .thenCompose(own ->
            Objects.equals(own.clusterId(), clusterId)
                ? askReport(client, broker.brokerId(), isListed(broker, own))
                : completedFuture(Optional.<PeerReport>empty()))
        .exceptionally(isDown -> Optional.empty())
        .whenComplete((report, failure) -> client.close());
  }

  /** A broker that still lists itself as live has not heard that it is fenced. */
  private static CompletableFuture<Optional<PeerReport>> askReport(
      KafkaSender client, int id, boolean listsItself) {
    return ReportCalls.askOnce(client, id)
        .exceptionally(failure -> PeerReports.NONE)
        .thenApply(reports ->
            Optional.of(reports.get(id))
                .filter(own -> own.fault().isEmpty() && (listsItself || !own.isConnected())));
  }

  private static boolean isListed(Broker broker, Metadata.Response metadata) {
    return metadata.brokers().stream().anyMatch(live -> live.nodeId() == broker.brokerId());
  }
}
