package io.castellan.server.ops.health;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.health.QuorumView;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The brokers of a cluster at one moment, and further questions to those that responded. */
record BrokerSurvey(
    KafkaClusterClient kafka,
    Metadata.Response metadata,
    List<BrokerHealth> brokers,
    CrossCheck crossCheck) {
  private static final int POLL_MS = 250;

  /** Returns the brokers that are up. The one with the most current metadata is last. */
  List<Integer> responding() {
    return BrokerHealth.responding(brokers).stream()
        .sorted(Comparator.comparing(id -> id == crossCheck.reference()))
        .toList();
  }

  /** Only a broker whose controller is one of the brokers supports UpdateMetadata. */
  static boolean controllerIsBroker(KafkaClusterClient kafka) {
    return !kafka.supports(ApiKey.DESCRIBE_QUORUM) || kafka.supports(ApiKey.UPDATE_METADATA);
  }

  boolean usesZooKeeper() {
    return !kafka.supports(ApiKey.DESCRIBE_QUORUM);
  }

  /** Returns a broker's setting, if it has one and the user may see it. */
  Optional<String> setting(int broker, String key) {
    return kafka
        .send(broker, ConfigCalls.describe(ConfigTarget.broker(broker), List.of(key)))
        .value(key)
        .filter(value -> !value.isBlank());
  }

  Optional<String> setting(String key) {
    return responding().stream().findFirst().flatMap(broker -> setting(broker, key));
  }

  /** Metadata omits AMQP's topics, but the log directories show them. */
  boolean holdsQueues() {
    return kafka.supports(ApiKey.DESCRIBE_LOG_DIRS)
        && askAll(PartitionCalls.logDirs(List.of(new PartitionId("__amqp_definitions", 0))))
            .values()
            .stream()
            .flatMap(response -> response.results().stream())
            .flatMap(directory -> directory.topics().stream())
            .anyMatch(topic -> !topic.partitions().isEmpty());
  }

  /**
   * The metadata quorum, and those of its voters that have caught up since the question was asked.
   * The leader's record of one that has just died still looks recent.
   */
  record Voters(int leader, List<Integer> all, List<Integer> caughtUp) {}

  Voters voters() throws InterruptedException {
    long askedMs = Clock.SYSTEM.monotonicMs();
    while (true) {
      long waitedMs = Clock.SYSTEM.monotonicMs() - askedMs;
      QuorumHealth quorum = new MetadataQuorumProbe(true).describe(kafka, responding());
      if (quorum == null) {
        throw OperationException.unavailable("The metadata quorum has no leader.");
      }
      List<Integer> caughtUp =
          quorum.voters().stream()
              .filter(voter ->
                  voter.id() == quorum.leaderId()
                      || (voter.sinceCaughtUpMs() != null
                          && voter.sinceCaughtUpMs() < waitedMs
                          && requireNonNullElse(voter.sinceFetchMs(), 0L) >= 0))
              .map(QuorumHealth.Replica::id)
              .toList();
      if (caughtUp.size() == quorum.voters().size() || waitedMs >= QuorumView.MAX_VOTER_LAG_MS) {
        return new Voters(
            quorum.leaderId(),
            quorum.voters().stream().map(QuorumHealth.Replica::id).toList(),
            caughtUp);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
  }

  private <T> Map<Integer, T> askAll(KafkaCall<?, T> call) {
    return kafka.cluster().sendToAll(responding(), id -> call);
  }
}
