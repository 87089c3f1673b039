package io.castellan.server.kafka.fetcher;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.server.kafka.interbroker.ReplicaVersions;
import io.castellan.server.kafka.partition.FollowerProxy;
import io.castellan.server.kafka.partition.FollowerTurn;
import io.castellan.server.kafka.replica.FollowerSync;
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
final class LeaderRequests {
  private static final long EARLIEST = -2;
  private static final long LATEST = -1;
  private static final byte READ_UNCOMMITTED = 0;
  private static final long HIGH_WATERMARK_UNKNOWN = Long.MAX_VALUE;
  private static final Fetch.Request.ReplicaState NOBODY = new Fetch.Request.ReplicaState(-1, -1);

  /** The first Fetch version that carries the follower's broker epoch. */
  private static final int FETCH_WITH_BROKER_EPOCH = 15;

  private final FetcherSettings settings;
  private final Supplier<Long> brokerEpoch;

  LeaderRequests(FetcherSettings settings, Supplier<Long> brokerEpoch) {
    this.settings = settings;
    this.brokerEpoch = brokerEpoch;
  }

  /** Returns the fetch session entry for a partition with a pending fetch. */
  SentSession.Wanted wanted(Followed followed) {
    FollowerProxy partition = followed.partition();
    FollowerTurn.Ask ask = Objects.requireNonNull(followed.ask());
    FollowerSync.Fetch fetch = (FollowerSync.Fetch) ask.step();
    return new SentSession.Wanted(
        partition.topicPartition(),
        partition.topicId(),
        new Fetch.Request.Partition(
            partition.topicPartition().partition(),
            partition.leaderEpoch(),
            fetch.offset(),
            fetch.lastEpoch(),
            ask.logStartOffset(),
            settings.partitionBytes(),
            Uuid.ZERO,
            HIGH_WATERMARK_UNKNOWN));
  }

  Fetch.Request fetch(SentSession.Part part, ReplicaVersions versions) {
    boolean withEpoch = part.byId() && versions.fetch() >= FETCH_WITH_BROKER_EPOCH;
    return new Fetch.Request(
        null,
        withEpoch ? -1 : settings.brokerId(),
        withEpoch ? new Fetch.Request.ReplicaState(settings.brokerId(), brokerEpoch.get()) : NOBODY,
        settings.waitMs(),
        settings.minBytes(),
        settings.responseBytes(),
        READ_UNCOMMITTED,
        part.sessionId(),
        part.sessionEpoch(),
        part.topics(),
        part.forgotten(),
        "");
  }

  OffsetForLeaderEpoch.Request epochEnds(List<Followed> diverged) {
    return new OffsetForLeaderEpoch.Request(
        settings.brokerId(),
        byTopic(
            diverged,
            OffsetForLeaderEpoch.Request.OffsetForLeaderTopic::new,
            followed ->
                new OffsetForLeaderEpoch.Request.OffsetForLeaderPartition(
                    followed.partition().topicPartition().partition(),
                    followed.partition().leaderEpoch(),
                    Objects.requireNonNull(followed.epochEnd()).epoch())));
  }

  /**
   * Builds a request for the leader's log end offsets if {@code latest} is true, otherwise for its
   * log start offsets.
   */
  ListOffsets.Request listOffsets(List<Followed> outOfRange, boolean ends) {
    return new ListOffsets.Request(
        settings.brokerId(),
        READ_UNCOMMITTED,
        byTopic(
            outOfRange,
            ListOffsets.Request.Topic::new,
            followed ->
                new ListOffsets.Request.Partition(
                    followed.partition().topicPartition().partition(),
                    followed.partition().leaderEpoch(),
                    ends ? LATEST : EARLIEST,
                    1)),
        settings.waitMs());
  }

  private static <T, P> List<T> byTopic(
      List<Followed> partitions,
      BiFunction<String, List<P>, T> topicOf,
      Function<Followed, P> partitionOf) {
    Map<String, List<P>> topics = new LinkedHashMap<>();
    for (Followed one : partitions) {
      topics
          .computeIfAbsent(one.partition().topicPartition().topic(), topic -> new ArrayList<>())
          .add(partitionOf.apply(one));
    }
    List<T> made = new ArrayList<>(topics.size());
    topics.forEach((name, ofTopic) -> made.add(topicOf.apply(name, ofTopic)));
    return made;
  }
}
