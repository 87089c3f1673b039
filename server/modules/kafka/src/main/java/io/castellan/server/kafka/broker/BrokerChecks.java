package io.castellan.server.kafka.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.controller.core.MinIsrResolver;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.logs.LogCluster;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The health of a broker that has started. Thread-safe. */
final class BrokerChecks implements HealthSource {
  private static final int PEER_TIMEOUT_MS = 3_000;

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
      Supplier<List<LocalFault>> faults,
      LogCluster cluster,
      Executor scans) {
    this.config = config;
    this.lifecycle = lifecycle;
    this.rejoin = rejoin;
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
    CompletableFuture<StopVerdict> quorum = lifecycle.canStop();
    // The ISRs are read last, because a peer may shut down while the quorum is asked.
    CompletableFuture<StopVerdict> partitions =
        lifecycle
            .confirmImage()
            .thenComposeAsync(
                isCurrent ->
                    isCurrent
                        ? respondingPeers()
                            .thenCombineAsync(
                                quorum, (peers, unused) -> checkPartitions(peers), scans)
                        : completedFuture(
                            StopVerdict.unknown(
                                "this node cannot confirm that its metadata is current")),
                scans);
    return quorum.thenCombine(partitions, StopVerdict::and);
  }

  /** Asks the brokers that share a partition with this one, since an ISR outlasts a dead member. */
  private CompletableFuture<Set<Integer>> respondingPeers() {
    Set<Integer> responding = ConcurrentHashMap.newKeySet();
    return CompletableFuture.allOf(
            image().topics().values().stream()
                .flatMap(this::hosted)
                .flatMap(partition -> partition.isr().stream())
                .distinct()
                .filter(peer -> peer != cluster.brokerId())
                .map(peer -> ping(peer).thenRun(() -> responding.add(peer)))
                .toArray(CompletableFuture<?>[]::new))
        .handle((all, someFailure) -> responding);
  }

  private CompletableFuture<?> ping(int peer) {
    KafkaSender client = cluster.client(peer, "health-" + cluster.brokerId());
    return client
        .send(MetadataCalls.brokers())
        .orTimeout(PEER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .whenComplete((response, failure) -> client.close());
  }

  private StopVerdict checkPartitions(Set<Integer> responding) {
    ClusterImage image = image();
    Predicate<Integer> stays =
        id -> responding.contains(id) && !image.inactiveBrokers().shuttingDown().contains(id);
    // Only the controller knows the other brokers' defaults, so this one's stands for them.
    int ownMinIsr = config.settings().getInt("min.insync.replicas");
    var self = new BrokerImage(cluster.brokerId(), -1, List.of(), null, false, ownMinIsr);
    StopVerdict verdict = StopVerdict.SAFE;
    for (TopicImage topic : image.topics().values()) {
      int minIsr = MinIsrResolver.resolve(image, topic.name(), List.of(self));
      verdict =
          hosted(topic)
              .map(
                  partition ->
                      StopRule.partition(
                          self.id(),
                          topic.name() + "-" + partition.partition(),
                          partition.replicas(),
                          partition.isr().stream()
                              .filter(stays.and(id -> !partition.failedReplicas().contains(id)))
                              .toList(),
                          minIsr))
              .reduce(verdict, StopVerdict::and);
    }
    return verdict;
  }

  private Stream<PartitionImage> hosted(TopicImage topic) {
    return topic.partitions().stream()
        .filter(partition -> partition.replicas().contains(cluster.brokerId()));
  }

  private ClusterImage image() {
    return lifecycle.metadataCache().image();
  }
}
