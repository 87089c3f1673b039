package io.castellan.server.kafka.replication.fetcher;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.server.kafka.interbroker.ReplicaFetcherApiVersions;
import io.castellan.server.kafka.partition.FollowerHandle;
import io.castellan.server.kafka.partition.NextReplicaFetcherStep;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Builds the Fetch, ListOffsets and OffsetForLeaderEpoch requests that a follower sends to its
 * leader.
 */
final class ReplicaFetcherRequestBuilder {
  private static final byte READ_UNCOMMITTED = 0;
  private static final long HIGH_WATERMARK_UNKNOWN = Long.MAX_VALUE;
  private static final Fetch.Request.ReplicaState NO_REPLICA_STATE =
      new Fetch.Request.ReplicaState(-1, -1);

  /** The first Fetch version that carries the follower's broker epoch. */
  private static final int FETCH_WITH_BROKER_EPOCH = 15;

  private final ReplicaFetcherConfig config;
  private final Supplier<Long> brokerEpoch;

  ReplicaFetcherRequestBuilder(ReplicaFetcherConfig config, Supplier<Long> brokerEpoch) {
    this.config = config;
    this.brokerEpoch = brokerEpoch;
  }

  /** Returns the fetch session entry for a partition that is ready to be fetched. */
  FollowerFetchSession.Entry sessionEntry(PartitionFetchState state) {
    FollowerHandle partition = state.partition();
    NextReplicaFetcherStep.SendRequest request = Objects.requireNonNull(state.pendingRequest());
    FollowerFetchStateMachine.Fetch fetch = (FollowerFetchStateMachine.Fetch) request.step();
    return new FollowerFetchSession.Entry(
        partition.topicPartition(),
        partition.topicId(),
        new Fetch.Request.Partition(
            partition.topicPartition().partition(),
            partition.leaderEpoch(),
            fetch.offset(),
            fetch.lastEpoch(),
            request.logStartOffset(),
            config.maxPartitionBytes(),
            Uuid.ZERO,
            HIGH_WATERMARK_UNKNOWN));
  }

  Fetch.Request fetch(
      FollowerFetchSession.RequestData sessionRequest, ReplicaFetcherApiVersions versions) {
    boolean withEpoch =
        sessionRequest.usesTopicIds() && versions.fetch() >= FETCH_WITH_BROKER_EPOCH;
    return new Fetch.Request(
        null,
        withEpoch ? -1 : config.brokerId(),
        withEpoch
            ? new Fetch.Request.ReplicaState(config.brokerId(), brokerEpoch.get())
            : NO_REPLICA_STATE,
        config.maxWaitMs(),
        config.minBytes(),
        config.maxResponseBytes(),
        READ_UNCOMMITTED,
        sessionRequest.sessionId(),
        sessionRequest.sessionEpoch(),
        sessionRequest.topics(),
        sessionRequest.forgotten(),
        "");
  }

  OffsetForLeaderEpoch.Request offsetForLeaderEpoch(List<PartitionFetchState> partitions) {
    return new OffsetForLeaderEpoch.Request(
        config.brokerId(),
        byTopic(
            partitions,
            OffsetForLeaderEpoch.Request.OffsetForLeaderTopic::new,
            state ->
                new OffsetForLeaderEpoch.Request.OffsetForLeaderPartition(
                    state.partition().topicPartition().partition(),
                    state.partition().leaderEpoch(),
                    Objects.requireNonNull(state.pendingEpochLookup()).epoch())));
  }

  ListOffsets.Request listOffsets(List<PartitionFetchState> partitions, long timestamp) {
    return new ListOffsets.Request(
        config.brokerId(),
        READ_UNCOMMITTED,
        byTopic(
            partitions,
            ListOffsets.Request.Topic::new,
            state ->
                new ListOffsets.Request.Partition(
                    state.partition().topicPartition().partition(),
                    state.partition().leaderEpoch(),
                    timestamp,
                    1)),
        config.maxWaitMs());
  }

  private static <T, P> List<T> byTopic(
      List<PartitionFetchState> partitions,
      BiFunction<String, List<P>, T> topicOf,
      Function<PartitionFetchState, P> partitionOf) {
    Map<String, List<P>> topics = new LinkedHashMap<>();
    for (PartitionFetchState state : partitions) {
      topics
          .computeIfAbsent(state.partition().topicPartition().topic(), topic -> new ArrayList<>())
          .add(partitionOf.apply(state));
    }
    List<T> result = new ArrayList<>(topics.size());
    topics.forEach((name, topicPartitions) -> result.add(topicOf.apply(name, topicPartitions)));
    return result;
  }
}
