package io.castellan.server.kafka.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.QuorumVoters;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.net.PortProbe;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Makes this broker's {@link PeerReport}. Thread-safe.
 *
 * @param scans runs what visits every partition
 */
record BrokerReporter(
    BrokerLifecycle lifecycle,
    BrokerConfig config,
    PortProbe ports,
    BrokerStorageLayer storage,
    FollowerActivity followers,
    Supplier<List<LocalFault>> faults,
    Executor scans) {

  CompletableFuture<PeerReports> ownReport() {
    CompletableFuture<Set<Long>> brokers = unreachableBrokers();
    QuorumVoters quorum = lifecycle.voters();
    CompletableFuture<Set<Long>> voters =
        quorum == null ? completedFuture(Set.of()) : quorum.unreachable();
    // A busy lane must not make this broker look silent.
    CompletableFuture<Set<Long>> silent =
        CompletableFuture.supplyAsync(followers::silent, scans)
            .completeOnTimeout(Set.of(), PortProbe.TIMEOUT_MS, TimeUnit.MILLISECONDS);
    return CompletableFuture.allOf(brokers, voters, silent, storage.logManager().checkSpace())
        .thenCompose(done -> fault())
        .thenApply(fault ->
            PeerReport.ofBroker(
                self(),
                lifecycle.isConnected(),
                brokers.join(),
                voters.join(),
                fault,
                config.settings().getInt("min.insync.replicas")))
        .thenApply(report -> PeerReports.of(List.of(report.withSilentFollowers(silent.join()))));
  }

  CompletableFuture<PeerReports> voterReports() {
    QuorumVoters quorum = lifecycle.voters();
    return quorum == null ? completedFuture(PeerReports.NONE) : quorum.reports();
  }

  private CompletableFuture<Set<Long>> unreachableBrokers() {
    Map<Integer, CompletableFuture<Boolean>> tests = new HashMap<>();
    for (BrokerImage peer : lifecycle.metadataCache().image().brokers().values()) {
      // Any broker may become the controller, which may use a listener of its own.
      for (String listener :
          List.of(config.listeners().interBroker(), config.listeners().control())) {
        BrokerEndpoint endpoint = peer.endpoint(listener);
        if (endpoint != null && peer.id() != self()) {
          tests.merge(
              peer.id(),
              ports.isOpen(endpoint.host(), endpoint.port()),
              (first, second) -> first.thenCombine(second, Boolean::logicalAnd));
        }
      }
    }
    return PortProbe.failing(tests);
  }

  private CompletableFuture<String> fault() {
    List<LocalFault> found = faults.get();
    return found.isEmpty()
        ? completedFuture("")
        : CompletableFuture.supplyAsync(
            () -> found.stream().filter(this::isHidden).findFirst().map(String::valueOf).orElse(""),
            scans);
  }

  /**
   * Returns whether a fault stops writes, and the ISRs do not show that yet. A lack of heap or
   * descriptors does not count: it tends to strike all brokers, and its cure is a rolling restart.
   */
  private boolean isHidden(LocalFault fault) {
    return switch (fault.kind()) {
      case METADATA_FULL, METADATA_STALLED -> true;
      case DISK_FULL, DISK_STALLED ->
          storage
              .partitions()
              .all()
              .anyMatch(
                  replica -> replica.logDirectory().equals(fault.directory()) && isInIsr(replica));
      case DISK_FAILED, NO_DESCRIPTORS, STATE_FULL -> false;
    };
  }

  private boolean isInIsr(PartitionHandle replica) {
    ClusterImage image = lifecycle.metadataCache().image();
    PartitionImage state =
        image.partition(replica.topicPartition().topic(), replica.topicPartition().partition());
    return state != null && state.isr().contains(self());
  }

  private int self() {
    return lifecycle.metadataCache().brokerId();
  }
}
