package io.castellan.server.kafka.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.health.StopSurvey;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.controller.core.MinIsrResolver;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.QuorumVoters;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.logs.LogCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The health of a broker that has started. Thread-safe. */
final class BrokerChecks implements HealthSource {
  private static final StopVerdict NOT_CURRENT =
      StopVerdict.unknown("this node cannot confirm that its metadata is current");

  /**
   * The faults with which a broker hangs or serves outdated metadata. The others tend to strike all
   * brokers at once, and clients must still reach one to consume and to delete.
   */
  private static final Set<LocalFault.Kind> UNREADY =
      Set.of(
          LocalFault.Kind.DISK_STALLED,
          LocalFault.Kind.METADATA_STALLED,
          LocalFault.Kind.METADATA_FULL);

  private final BrokerConfig config;
  private final BrokerLifecycle lifecycle;
  private final IsrRejoinTracker rejoin;
  private final FollowerActivity followers;
  private final Supplier<List<LocalFault>> faults;
  private final LogCluster cluster;
  private final Executor scans;

  /**
   * Creates the checks.
   *
   * @param scans runs what visits every partition
   */
  BrokerChecks(
      BrokerConfig config,
      BrokerLifecycle lifecycle,
      IsrRejoinTracker rejoin,
      FollowerActivity followers,
      Supplier<List<LocalFault>> faults,
      LogCluster cluster,
      Executor scans) {
    this.config = config;
    this.lifecycle = lifecycle;
    this.rejoin = rejoin;
    this.followers = followers;
    this.faults = faults;
    this.cluster = cluster;
    this.scans = scans;
  }

  @Override
  public @Nullable String reasonNotReady() {
    for (LocalFault fault : faults.get()) {
      if (UNREADY.contains(fault.kind())) {
        return fault.toString();
      }
    }
    if (!lifecycle.isConnected()) {
      return "the broker is not connected to "
          + (config.kraft() == null ? "ZooKeeper" : "the controller");
    }
    return image().broker(cluster.brokerId()) == null
        ? "the controller has fenced the broker"
        : null;
  }

  @Override
  public @Nullable String reasonNotInSync() {
    String notReady = reasonNotReady();
    return notReady != null ? notReady : rejoin.reasonNotInSync();
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    CompletableFuture<Map<Integer, PeerReports>> peers = askPeers();
    QuorumVoters voters = lifecycle.voters();
    CompletableFuture<Set<Long>> down =
        voters != null && lifecycle.isController()
            ? voters.unreachable()
            : completedFuture(Set.of());
    return lifecycle
        .canStop()
        .thenCompose(quorum ->
            quorum.answer() == StopVerdict.Answer.NOT_NOW
                ? completedFuture(quorum)
                // The ISRs are read last, because a peer may shut down while others are asked.
                : CompletableFuture.allOf(peers, down)
                    .thenCompose(done -> lifecycle.currentImage())
                    .thenApplyAsync(
                        current ->
                            current
                                .map(image -> check(image, peers.join(), down.join()))
                                .orElse(NOT_CURRENT),
                        scans)
                    .thenApply(quorum::and));
  }

  /** Returns the reports of the brokers that respond. An ISR outlasts a dead member. */
  private CompletableFuture<Map<Integer, PeerReports>> askPeers() {
    Map<Integer, PeerReports> reports = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            image().brokers().keySet().stream()
                .filter(peer -> peer != cluster.brokerId())
                .map(peer ->
                    ReportCalls.askOnce(cluster.client(peer, "health-" + cluster.brokerId()), peer)
                        .thenAccept(report -> reports.put(peer, report)))
                .toArray(CompletableFuture<?>[]::new))
        .handle((all, someFailure) -> reports);
  }

  private StopVerdict check(
      ClusterImage image, Map<Integer, PeerReports> peers, Set<Long> votersDown) {
    QuorumVoters voters = lifecycle.voters();
    Set<Integer> leaving = image.inactiveBrokers().shuttingDown();
    PeerReport own =
        PeerReports.NONE.get(cluster.brokerId()).withSilentFollowers(followers.silent());
    PeerReports reports =
        PeerReports.merge(List.of(PeerReports.merge(peers.values()), PeerReports.of(List.of(own))));
    var survey =
        new StopSurvey(
            cluster.brokerId(),
            voters == null
                ? Controller.broker(image.controllerId())
                : Controller.quorumLeader(
                    voters.leader(),
                    voters.ids().stream().filter(id -> !votersDown.contains((long) id)).toList()),
            image.brokers().keySet().stream().filter(id -> !leaving.contains(id)).toList(),
            peers.keySet().stream().filter(id -> !leaving.contains(id)).toList(),
            reports,
            Map.of());
    StopVerdict verdict = StopVerdict.SAFE;
    for (TopicImage topic : image.topics().values()) {
      IntUnaryOperator minIsr = broker -> minIsr(image, topic, broker, reports);
      verdict =
          hosted(topic)
              .map(partition ->
                  survey.partition(
                      topic.name() + "-" + partition.partition(),
                      partition.leader(),
                      partition.replicas(),
                      partition.isr().stream()
                          .filter(id -> !leaving.contains(id))
                          .filter(id -> !partition.failedReplicas().contains(id))
                          .toList(),
                      minIsr))
              .reduce(verdict, StopVerdict::and);
    }
    return verdict.and(survey.controller());
  }

  /** This broker's static value stands for that of a broker that does not report its own. */
  private int minIsr(ClusterImage image, TopicImage topic, int broker, PeerReports reports) {
    int reported = reports.get(broker).minIsr();
    int value = reported > 0 ? reported : config.settings().getInt("min.insync.replicas");
    return MinIsrResolver.resolve(
        image, topic.name(), List.of(new BrokerImage(broker, -1, List.of(), null, false, value)));
  }

  private Stream<PartitionImage> hosted(TopicImage topic) {
    return topic.partitions().stream()
        .filter(partition -> partition.replicas().contains(cluster.brokerId()));
  }

  private ClusterImage image() {
    return lifecycle.metadataCache().image();
  }
}
