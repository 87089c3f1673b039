package io.castellan.server.kafka.replication.fetcher;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.ReplicaFetcherApiVersions;
import io.castellan.server.kafka.partition.FollowerHandle;
import io.castellan.server.kafka.partition.NextReplicaFetcherStep;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.logs.LogCluster;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches from one leader for a set of follower partitions, with one request in flight at a time.
 * Owned by its event loop.
 *
 * <p>Each partition processes its part of a response on its own lane. The next request waits for
 * all of them, because a fetch offset tells the leader that every earlier record is in the
 * follower's log.
 */
final class ReplicaFetcher {
  /**
   * The longest backoff for the AMQP server's partitions. A follower often hears of an election
   * just before the new leader does, and the queues stand still until it fetches again.
   */
  private static final int QUEUE_BACKOFF_MS = 100;

  private static final int FIRST_WITH_LOCAL_START = 8;
  private static final int FIRST_WITH_LATEST_TIERED = 9;

  private static final Logger log = LoggerFactory.getLogger(ReplicaFetcher.class);

  private final int leader;
  private final EventLoop loop;
  private final ReplicaFetcherConfig config;
  private final Supplier<@Nullable BrokerClient> clientFactory;
  private final ReplicaFetcherRequestBuilder requests;
  private final ReplicaFetcherResponseHandler responseHandler =
      new ReplicaFetcherResponseHandler(this);
  private final Map<TopicPartition, PartitionFetchState> partitions = new HashMap<>();

  /**
   * The partitions that need a ListOffsets or OffsetForLeaderEpoch request before they can fetch.
   */
  private final Set<PartitionFetchState> needOffsetLookup = new LinkedHashSet<>();

  private final Map<Uuid, String> topicNames = new HashMap<>();
  private final FollowerFetchSession session = new FollowerFetchSession();

  /** Whether some of this fetcher's partitions may have changed their leader or leader epoch. */
  private volatile boolean hasStalePartitions;

  /** The number of Fetch requests sent, used as their sequence number. */
  private volatile int fetchCount;

  /** Whether the replication throttle excluded partitions from the last fetch. */
  private boolean throttled;

  private @Nullable BrokerClient client;

  /**
   * The request versions negotiated on the current connection; null until the ApiVersions response
   * arrives.
   */
  private @Nullable ReplicaFetcherApiVersions versions;

  /** The newest ListOffsets version that both sides support. */
  private int leaderListOffsets;

  /**
   * The number of partitions still processing a response. No request is sent until it is zero and
   * no request is in flight.
   */
  private int partitionsInProgress;

  private boolean requestInFlight;
  private boolean backingOff;
  private boolean closed;
  private String lastFailure = "";

  /**
   * Creates a fetcher with no partitions.
   *
   * @param clientFactory creates a client for the leader on this event loop, or returns null if the
   *     leader's address is unknown
   */
  ReplicaFetcher(
      int leader,
      EventLoop loop,
      ReplicaFetcherConfig config,
      Supplier<Long> brokerEpoch,
      Supplier<@Nullable BrokerClient> clientFactory) {
    this.leader = leader;
    this.loop = loop;
    this.config = config;
    this.clientFactory = clientFactory;
    this.requests = new ReplicaFetcherRequestBuilder(config, brokerEpoch);
  }

  /**
   * Adds a partition, replacing any earlier state for it. Thread-safe. The call is ignored if its
   * leader epoch is outdated, because a partition transferred from another fetcher may arrive after
   * it was already added with a newer epoch.
   */
  void add(FollowerHandle partition) {
    loop.execute(() -> {
      if (closed || !partition.isCurrent()) {
        return;
      }
      PartitionFetchState fetchState = new PartitionFetchState(partition);
      PartitionFetchState previous = partitions.put(partition.topicPartition(), fetchState);
      if (previous != null) {
        needOffsetLookup.remove(previous);
      }
      runOnPartition(fetchState, partition::resume);
    });
  }

  /**
   * Flags that some partition's leader or leader epoch has changed. The fetcher then drops such
   * partitions before its next request. Thread-safe.
   */
  void markStalePartitions() {
    if (!hasStalePartitions) {
      hasStalePartitions = true;
    }
  }

  /**
   * Removes the matching partitions so that other fetchers can take them. Thread-safe.
   *
   * @param consumer receives each removed partition and resumes it from its log end offset
   */
  void transferPartitions(Predicate<FollowerHandle> filter, Consumer<FollowerHandle> consumer) {
    loop.execute(() -> {
      List<PartitionFetchState> moved =
          partitions.values().stream()
              .filter(fetchState -> filter.test(fetchState.partition()))
              .toList();
      for (PartitionFetchState fetchState : moved) {
        partitions.remove(fetchState.partition().topicPartition());
        session.remove(fetchState.partition().topicPartition());
        needOffsetLookup.remove(fetchState);
        consumer.accept(fetchState.partition());
      }
      maybeSendRequest();
    });
  }

  /**
   * Shuts down the fetcher. Thread-safe.
   *
   * @return a future that completes once no more responses will be passed to partitions
   */
  Future<?> close() {
    return loop.submit(() -> {
      closed = true;
      partitions.clear();
      disconnect();
    });
  }

  private void disconnect() {
    if (client != null) {
      client.close();
      client = null;
    }
    versions = null;
  }

  /**
   * Passes a leader's response to the partition's lane for processing. The fetcher sends no further
   * request until the partition reports back what to do next.
   */
  void runOnPartition(
      PartitionFetchState fetchState, Consumer<Consumer<NextReplicaFetcherStep>> step) {
    fetchState.clearPendingRequest();
    needOffsetLookup.remove(fetchState);
    partitionsInProgress++;
    step.accept(next -> {
      if (loop.inEventLoop()) {
        onPartitionReady(fetchState, next);
      } else {
        loop.execute(() -> onPartitionReady(fetchState, next));
      }
    });
  }

  private void onPartitionReady(PartitionFetchState fetchState, NextReplicaFetcherStep next) {
    partitionsInProgress--;
    if (partitions.get(fetchState.partition().topicPartition()) == fetchState) {
      // Apply the partition's next action only if its fetch state is still current. The partition
      // may have been removed from this fetcher, or removed and added again, while the response was
      // being processed.
      applyNextAction(fetchState, next);
    }
    maybeSendRequest();
  }

  private void applyNextAction(PartitionFetchState fetchState, NextReplicaFetcherStep next) {
    switch (next) {
      case NextReplicaFetcherStep.SendRequest request -> {
        fetchState.setPendingRequest(request, fetchCount + 1);
        if (fetchState.pendingFetch() != null) {
          addToSession(fetchState);
        } else {
          queueOffsetLookup(fetchState);
        }
      }
      case NextReplicaFetcherStep.Await wait -> {
        suspend(fetchState);
        var _ = wait.download().whenCompleteAsync((result, failure) -> resume(fetchState), loop);
      }
      case NextReplicaFetcherStep.BackOff _ -> backOffPartition(fetchState);
      case NextReplicaFetcherStep.Stop _ -> {
        partitions.remove(fetchState.partition().topicPartition());
        session.remove(fetchState.partition().topicPartition());
      }
    }
  }

  private void addToSession(PartitionFetchState fetchState) {
    FollowerFetchSession.Entry entry = requests.sessionEntry(fetchState);
    session.put(entry);
    String topic = entry.topicPartition().topic();
    if (!topic.equals(topicNames.put(entry.topicId(), topic))
        && topicNames.size() > 2 * partitions.size()) {
      // Rebuild the cache of topic names, because most of the topics in it are no longer fetched.
      topicNames.clear();
      for (PartitionFetchState state : partitions.values()) {
        topicNames.put(state.partition().topicId(), state.partition().topicPartition().topic());
      }
    }
  }

  /**
   * Takes the partition out of the fetch session until its ListOffsets or OffsetForLeaderEpoch
   * request completes.
   */
  private void queueOffsetLookup(PartitionFetchState fetchState) {
    session.remove(fetchState.partition().topicPartition());
    needOffsetLookup.add(fetchState);
  }

  /** Handles OFFSET_OUT_OF_RANGE for a partition's fetch offset. */
  void onOutOfRange(PartitionFetchState fetchState) {
    fetchState.onOutOfRange();
    queueOffsetLookup(fetchState);
  }

  /**
   * Returns the partition that a Fetch response entry belongs to, or null if the partition's fetch
   * parameters have changed since that Fetch was sent.
   *
   * @param topic the topic name, or null to look it up by topic id
   */
  @Nullable PartitionFetchState findRequested(
      int fetchNumber, @Nullable String topic, Uuid topicId, int partition) {
    String name = topic == null ? topicNames.get(topicId) : topic;
    PartitionFetchState fetchState =
        name == null ? null : partitions.get(new TopicPartition(name, partition));
    return fetchState != null
            && fetchState.isIncludedIn(fetchNumber)
            && (topic != null || fetchState.partition().topicId().equals(topicId))
        ? fetchState
        : null;
  }

  /** Excludes a partition from requests for {@code replica.fetch.backoff.ms}. */
  void backOffPartition(PartitionFetchState fetchState) {
    suspend(fetchState);
    loop.schedule(
        () -> resume(fetchState),
        LogCluster.isPrivate(fetchState.partition().topicPartition().topic())
            ? Math.min(config.backoffMs(), QUEUE_BACKOFF_MS)
            : config.backoffMs(),
        TimeUnit.MILLISECONDS);
  }

  private void suspend(PartitionFetchState fetchState) {
    fetchState.clearPendingRequest();
    needOffsetLookup.remove(fetchState);
    session.remove(fetchState.partition().topicPartition());
  }

  private void resume(PartitionFetchState fetchState) {
    if (!closed && partitions.get(fetchState.partition().topicPartition()) == fetchState) {
      runOnPartition(fetchState, fetchState.partition()::resume);
    }
  }

  /** Sends the next request to the leader unless the fetcher is busy, backing off or closed. */
  private void maybeSendRequest() {
    if (requestInFlight || partitionsInProgress > 0 || backingOff || closed) {
      return;
    }
    if (hasStalePartitions) {
      // Clear the flag before scanning for stale partitions, so that a concurrent leader change
      // triggers another scan.
      hasStalePartitions = false;
      partitions.values().removeIf(this::removeIfStale);
    }
    if (partitions.isEmpty()) {
      session.onFailure();
      disconnect();
      return;
    }
    ReplicaFetcherApiVersions supported = versions;
    if (supported == null) {
      negotiateVersions();
      return;
    }
    if (needOffsetLookup.isEmpty()) {
      applyThrottle();
      if (!session.isEmpty()) {
        fetch(supported);
      } else if (throttled) {
        backOff();
      }
      return;
    }
    List<PartitionFetchState> needEndOffset =
        select(fetchState -> fetchState.isOutOfRange() && fetchState.leaderEndOffset() < 0);
    List<PartitionFetchState> needStartOffset =
        select(fetchState ->
            fetchState.asksForLogStart()
                || (fetchState.isOutOfRange() && fetchState.leaderEndOffset() >= 0));
    List<PartitionFetchState> needEpochEnd =
        select(fetchState -> fetchState.pendingEpochLookup() != null);
    if (!needEndOffset.isEmpty()) {
      listOffsets(supported.listOffsets(), needEndOffset, TopicCalls.LATEST);
    } else if (!needStartOffset.isEmpty()) {
      listOffsets(supported.listOffsets(), needStartOffset, TopicCalls.EARLIEST);
    } else if (!needEpochEnd.isEmpty()) {
      send(
          ApiKey.OFFSET_FOR_LEADER_EPOCH,
          supported.offsetForLeaderEpoch(),
          requests.offsetForLeaderEpoch(needEpochEnd),
          OffsetForLeaderEpoch.Response.class,
          response -> responseHandler.handle(response, needEpochEnd));
    } else {
      findLocalStarts();
    }
  }

  /** A leader that has tiered storage knows these timestamps, whatever the inter-broker version. */
  private void findLocalStarts() {
    List<PartitionFetchState> skipping =
        select(fetchState -> fetchState.localStartTimestamp() == TopicCalls.LATEST_TIERED);
    if (!skipping.isEmpty() && leaderListOffsets < FIRST_WITH_LATEST_TIERED) {
      skipping.forEach(state ->
          runOnPartition(state, callback -> state.partition().onLocalStart(-1, -1, callback)));
      return;
    }
    if (!skipping.isEmpty()) {
      listOffsets(FIRST_WITH_LATEST_TIERED, skipping, TopicCalls.LATEST_TIERED);
      return;
    }
    List<PartitionFetchState> moved = select(fetchState -> fetchState.localStartTimestamp() != 0);
    if (!moved.isEmpty()) {
      listOffsets(FIRST_WITH_LOCAL_START, moved, TopicCalls.EARLIEST_LOCAL);
    }
  }

  private boolean removeIfStale(PartitionFetchState fetchState) {
    if (fetchState.partition().isCurrent()) {
      return false;
    }
    session.remove(fetchState.partition().topicPartition());
    needOffsetLookup.remove(fetchState);
    return true;
  }

  /**
   * Removes throttled partitions from the next fetch and adds back those that are no longer
   * throttled.
   */
  private void applyThrottle() {
    boolean throttleEnabled = config.throttle().isEnabled();
    if (!throttleEnabled && !throttled) {
      return;
    }
    throttled = false;
    for (PartitionFetchState fetchState : partitions.values()) {
      TopicPartition partition = fetchState.partition().topicPartition();
      if (fetchState.pendingFetch() == null) {
        continue;
      }
      if (throttleEnabled
          && fetchState.partition().isLagging()
          && config.throttle().shouldThrottle(partition)) {
        throttled = true;
        session.remove(partition);
      } else {
        addToSession(fetchState);
      }
    }
  }

  /** Counts fetched bytes against the follower replication quota. */
  void recordFetchedBytes(PartitionFetchState fetchState, int bytes) {
    config.throttle().record(fetchState.partition().topicPartition(), bytes);
  }

  /**
   * Sends ApiVersions so that a leader on an older release gets request versions that it supports.
   */
  private void negotiateVersions() {
    BrokerClient connection = getOrCreateClient();
    if (connection == null) {
      return;
    }
    requestInFlight = true;
    connection.negotiate(
        supported -> {
          requestInFlight = false;
          versions = config.versions().limitedTo(supported);
          leaderListOffsets =
              supported.usableVersion(ApiKey.LIST_OFFSETS, FIRST_WITH_LATEST_TIERED);
          if (versions == null) {
            onFailure(
                "the leader runs a Kafka release older than 2.7; set inter.broker.protocol.version"
                    + " to that release");
          } else {
            maybeSendRequest();
          }
        },
        this::onNoResponse);
  }

  private List<PartitionFetchState> select(Predicate<PartitionFetchState> filter) {
    return needOffsetLookup.stream().filter(filter).toList();
  }

  private void listOffsets(int version, List<PartitionFetchState> requested, long timestamp) {
    send(
        ApiKey.LIST_OFFSETS,
        version,
        requests.listOffsets(requested, timestamp),
        ListOffsets.Response.class,
        response -> responseHandler.handle(response, requested, timestamp));
  }

  private void fetch(ReplicaFetcherApiVersions supported) {
    int number = fetchCount + 1;
    fetchCount = number;
    FollowerFetchSession.RequestData sessionRequest = session.next(supported.fetchesById());
    send(
        ApiKey.FETCH,
        sessionRequest.usesTopicIds() ? supported.fetch() : supported.fetchByName(),
        requests.fetch(sessionRequest, supported),
        Fetch.Response.class,
        response -> onFetched(response, number, sessionRequest.usesTopicIds()));
  }

  private void onFetched(Fetch.Response response, int fetchNumber, boolean usesTopicIds) {
    ErrorCode error = ErrorCode.forCode(response.errorCode());
    if (session.handleResponse(error, response.sessionId())) {
      responseHandler.handle(response, fetchNumber, usesTopicIds);
    } else if (error != ErrorCode.FETCH_SESSION_ID_NOT_FOUND) {
      log.info(
          "Leader returned a fetch session error, retrying with a full fetch leader={} error={}",
          leader,
          error);
      backOff();
    }
  }

  private @Nullable BrokerClient getOrCreateClient() {
    if (client == null) {
      client = clientFactory.get();
    }
    if (client == null) {
      onFailure("the address of broker " + leader + " is unknown");
    }
    return client;
  }

  private <Q extends Record, R extends Record> void send(
      ApiKey api, int version, Q request, Class<R> responseType, Consumer<R> consumer) {
    BrokerClient connection = getOrCreateClient();
    if (connection == null) {
      return;
    }
    requestInFlight = true;
    connection.send(
        api,
        version,
        request,
        responseType,
        response -> {
          requestInFlight = false;
          lastFailure = "";
          // Keep partitionsInProgress above zero while the response is handed to the partitions.
          // Otherwise a partition that finishes at once could trigger the next request before the
          // others have received their data.
          partitionsInProgress++;
          if (!closed) {
            consumer.accept(response);
          }
          partitionsInProgress--;
          maybeSendRequest();
        },
        this::onNoResponse);
  }

  private void onNoResponse(BrokerException failure) {
    requestInFlight = false;
    onFailure(failure.getMessage());
  }

  private void onFailure(String reason) {
    if (closed) {
      return;
    }
    if (!reason.equals(lastFailure)) {
      lastFailure = reason;
      log.warn(
          "Replica fetcher cannot fetch from the leader and will retry leader={} partitions={}"
              + " reason={}",
          leader,
          partitions.size(),
          reason);
    }
    session.onFailure();
    // Reconnect on the next attempt, because the leader's address may have changed.
    disconnect();
    backOff();
  }

  /** Suspends all requests to the leader for {@code replica.fetch.backoff.ms}. */
  void backOff() {
    if (!backingOff) {
      backingOff = true;
      loop.schedule(
          () -> {
            backingOff = false;
            maybeSendRequest();
          },
          config.backoffMs(),
          TimeUnit.MILLISECONDS);
    }
  }

  int leader() {
    return leader;
  }

  /** Returns the number of Fetch requests sent. Thread-safe. */
  int fetchCount() {
    return fetchCount;
  }
}
