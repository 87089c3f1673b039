package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.lane.Failures;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.storage.NativeLibraryException;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the committed records of all partitions of a topic, and follows their leaders. It has its
 * own connections, because a Fetch that waits for records holds up the requests behind it. It
 * fetches only when it is polled and has nothing left. Owned by one event loop.
 */
final class TopicReader implements AutoCloseable {
  static final String TOO_LARGE =
      "the next record is too large for the node's memory. Raise -Xmx and -XX:MaxDirectMemorySize";

  private static final Logger log = LoggerFactory.getLogger(TopicReader.class);

  private static final int FETCH_BYTES = 256 * 1024;

  /** A response has a whole batch, whatever its size. A larger one than this needs a lease. */
  private static final int UNLEASED_BYTES = 2 * FETCH_BYTES;

  /** A reader that is not polled for this long frees its records, and fetches them again later. */
  private static final long IDLE_MS = 1000;

  private static final long WARNING_MS = 60_000;

  private final AmqpBroker broker;
  private final LeaderConnections leaders;
  private final LeaderConnections leased;
  private final int leaseBytes;
  private final ReadAheadBudget readAhead;
  private final String topic;
  private final String queue;
  private final BooleanSupplier permit;
  private final Runnable onReady;
  private final Deque<FetchedRecords> fetched = new ArrayDeque<>();

  /** The partitions of the one fetch that each broker may have in flight. */
  private final Map<Integer, List<Integer>> fetching = new HashMap<>();

  /** The number of partitions in {@link #fetching}. */
  private int inFlight;

  /** The partitions that wait to be tried again. */
  private final Set<Integer> delayed = new HashSet<>();

  /** The partitions that start with the whole batch that contains their position. */
  private final Set<Integer> fromBatchStart = new HashSet<>();

  /** The brokers whose last response was large. */
  private final Set<Integer> large = new HashSet<>();

  /** The leader of each partition, as the fetches in flight assume it. */
  private List<Integer> leaderIds = List.of();

  /** By topic, the reader of this loop whose fetches wait on behalf of the idle ones. */
  private Map<String, TopicReader> sentinels = new HashMap<>();

  /** Invariant: these are woken unless all of this reader's fetches wait at their positions. */
  private final Set<TopicReader> sleepers = new HashSet<>();

  private @Nullable TopicReader sentinel;

  /**
   * Whether it is new, or its last fetch was empty. A busy reader saves the sentinel's round trip.
   */
  private boolean idle = true;

  private boolean stuck;

  /**
   * The next offset to return from each partition. Polling advances it and fetching does not, so
   * fetched records can be dropped at any time and fetched again.
   */
  private long[] positions;

  private String topicId;
  private int rotation;
  private int lastPartition;
  private long lastOffset;
  private long polledMs;
  private long nextWarningMs = Long.MIN_VALUE;
  private boolean closed;

  /**
   * Creates a reader. It starts at the beginning of the partitions that have no position.
   *
   * @param permit nothing is read while it is false
   * @param onReady called when {@link #poll} is worth calling again. The caller polls until there
   *     is nothing left, or calls {@link #pause}
   */
  TopicReader(
      BrokerWorker worker,
      ReadAheadBudget readAhead,
      String topic,
      String queue,
      long[] positions,
      BooleanSupplier permit,
      Runnable onReady) {
    this.permit = permit;
    this.broker = worker.broker();
    this.leaders = new LeaderConnections(worker, UNLEASED_BYTES);
    int maxBytes = (int) Math.min(LogCluster.MAX_BATCH_BYTES, broker.memory().maxReadBytes());
    this.leased = new LeaderConnections(worker, maxBytes);
    this.leaseBytes = Math.min(maxBytes, 2 * StreamTopicConfigs.maxRecordBytes(broker));
    this.readAhead = readAhead;
    this.topic = topic;
    this.queue = queue;
    this.positions = positions.clone();
    this.topicId = broker.cluster().topicId(topic);
    this.onReady = onReady;
  }

  /** Lets idle readers that are given the same map share their fetches. */
  void shareWaits(Map<String, TopicReader> ofLoop) {
    sentinels = ofLoop;
  }

  void startWithWholeBatches() {
    IntStream.range(0, positions.length).forEach(fromBatchStart::add);
  }

  /** Returns the offsets after the records that have been polled. */
  long[] positions() {
    return positions.clone();
  }

  /** Returns the offsets from which the last polled record would be read again. */
  long[] positionsBeforeLast() {
    long[] before = positions();
    before[lastPartition] = Math.min(before[lastPartition], lastOffset);
    return before;
  }

  /** Returns the id of the topic to which the positions belong. */
  String topicId() {
    return topicId;
  }

  /** Returns the next message, or null if there is none yet. */
  @Nullable Message poll() {
    polledMs = leaders.nowMs();
    while (!fetched.isEmpty()) {
      FetchedRecords records = fetched.element();
      int partition = records.partition;
      try {
        for (Record record = records.next(); record != null; record = records.next()) {
          if (fromBatchStart.remove(partition) || record.offset() >= positions[partition]) {
            Message message =
                RecordMapper.message(record, queue, positions.length > 1 ? partition : -1);
            lastPartition = partition;
            lastOffset = record.offset();
            positions[partition] = record.offset() + 1;
            return message;
          }
        }
        // Moves past markers, aborted batches and compacted records, which would otherwise be
        // fetched for ever.
        positions[partition] = Math.max(positions[partition], records.nextOffset());
        fromBatchStart.remove(partition);
      } catch (InvalidRecordException | NativeLibraryException e) {
        // Skipping it would lose messages silently.
        stall(partition, e.getMessage());
      }
      release(fetched.remove());
    }
    fetch();
    return null;
  }

  private void fetch() {
    String currentId = broker.cluster().topicId(topic);
    followLeaders(currentId);
    if (closed
        || leaderIds.isEmpty()
        || !permit.getAsBoolean()
        || !broker.memory().hasOutboundRoom()) {
      return;
    } else if (!currentId.equals(topicId)) {
      // A response from the old topic must not move the positions in the new one.
      if (!fetching.isEmpty()) {
        return;
      } else if (!topicId.isEmpty()) {
        Arrays.fill(positions, 0); // The topic has been deleted and created again.
      }
      topicId = currentId;
    }
    positions = Arrays.copyOf(positions, Math.max(positions.length, leaderIds.size()));
    if (sentinel != null || (idle && fallAsleep())) {
      return;
    }
    // A partition is in at most one fetch, even when its leader changes, so its records stay in
    // order.
    Set<Integer> busy = new HashSet<>(delayed);
    fetching.values().forEach(busy::addAll);
    Map<Integer, List<Integer>> byLeader = new HashMap<>();
    // A response has a size limit, so the partitions take turns to be first.
    rotation = (rotation + 1) % leaderIds.size();
    for (int i = 0; i < leaderIds.size(); i++) {
      int partition = (i + rotation) % leaderIds.size();
      int leader = leaderIds.get(partition);
      if (!fetching.containsKey(leader) && !busy.contains(partition)) {
        byLeader.computeIfAbsent(leader, id -> new ArrayList<>()).add(partition);
        inFlight++;
      }
    }
    fetching.putAll(byLeader);
    byLeader.forEach(this::fetchFrom);
  }

  /** Leaves the waiting to a reader at the same positions, or else becomes the topic's sentinel. */
  private boolean fallAsleep() {
    TopicReader other = sentinels.get(topic);
    if (other != null
        && !other.equals(this)
        && sleepers.isEmpty()
        && other.isFetchingAll()
        && other.topicId.equals(topicId)
        && Arrays.equals(other.positions, positions)) {
      sentinel = other;
      other.sleepers.add(this);
      return true;
    }
    sentinels.put(topic, this);
    return false;
  }

  private void wakeSleepers() {
    List<TopicReader> woken = List.copyOf(sleepers);
    sleepers.clear();
    for (TopicReader sleeper : woken) {
      sleeper.sentinel = null;
      sleeper.idle = closed; // They then only need another sentinel.
      sleeper.onReady.run();
    }
  }

  /** Fails the fetches that wait if a partition is new or has moved. They are then retried. */
  private void followLeaders(String currentId) {
    List<Integer> current =
        broker.cluster().partitions(topic).stream().map(Placement::leader).toList();
    if (!current.equals(leaderIds) || !currentId.equals(topicId)) {
      leaderIds = current;
      leaders.disconnect();
    }
  }

  private void fetchFrom(int leader, List<Integer> partitions) {
    if (!large.remove(leader)) {
      // Invariant: a fetch waits for long only if it has all of its leader's partitions, because
      // another can only join the next one.
      boolean complete = partitions.size() == Collections.frequency(leaderIds, leader);
      // It ends well before its request times out, which would wake all readers of the topic.
      int waitMs =
          complete ? broker.cluster().requestTimeoutMs() / 2 : (int) LeaderConnections.RETRY_MS;
      leaders
          .send(leader, call(partitions, waitMs))
          .whenComplete((result, failure) -> {
            if (isTooLarge(failure)) {
              fetchLarge(leader, partitions);
            } else {
              onFetched(leader, result);
            }
          });
    } else {
      fetchLarge(leader, partitions);
    }
  }

  private void fetchLarge(int leader, List<Integer> partitions) {
    MemoryPool pool = broker.memory().deliveries;
    Lease lease = pool.lease(Math.min(leaseBytes, pool.limit()));
    EventLoop loop = leaders.worker.loop();
    lease
        .granted()
        .thenComposeAsync(_ -> leased.send(leader, call(partitions, 0)), loop)
        .whenComplete((result, failure) -> {
          try {
            stuck = isTooLarge(failure);
            if (stuck) {
              endFetch(leader);
              wakeSleepers();
              partitions.forEach(partition -> stall(partition, TOO_LARGE));
              return;
            } else if (result != null
                && result.stream().anyMatch(records -> records.sizeInBytes > FETCH_BYTES)) {
              large.add(leader);
            }
            onFetched(leader, result);
          } finally {
            loop.execute(lease::close); // After the task in which the consumer takes the records.
          }
        });
  }

  private static boolean isTooLarge(@Nullable Throwable failure) {
    return failure != null
        && Failures.cause(failure) instanceof BrokerException refusal
        && refusal.kind() == BrokerException.Kind.RESPONSE_TOO_LARGE;
  }

  /** Returns whether the next batch is {@link #TOO_LARGE}. */
  boolean isStuck() {
    return stuck;
  }

  private KafkaCall<?, List<FetchedRecords>> call(List<Integer> partitions, int waitMs) {
    List<From> wanted =
        partitions.stream().map(i -> new From(topic, i, positions[i], FETCH_BYTES)).toList();
    int maxRecordBytes = StreamTopicConfigs.maxRecordBytes(broker);
    return TopicCalls.fetch(wanted, FETCH_BYTES, waitMs, true)
        .map(TopicCalls::copy)
        .map(all -> all.stream().map(data -> new FetchedRecords(data, maxRecordBytes)).toList());
  }

  private List<Integer> endFetch(int leader) {
    List<Integer> partitions = requireNonNull(fetching.remove(leader));
    inFlight -= partitions.size();
    return partitions;
  }

  private void onFetched(int leader, @Nullable List<FetchedRecords> result) {
    List<Integer> partitions = endFetch(leader);
    idle =
        result != null
            && !result.isEmpty()
            && result.stream()
                .allMatch(each -> each.error == ErrorCode.NONE && each.sizeInBytes == 0);
    if (idle && !sleepers.isEmpty()) {
      fetch();
    }
    if (!isFetchingAll()) {
      wakeSleepers();
    }
    if (closed) {
      return;
    } else if (result == null || result.isEmpty() || !permit.getAsBoolean()) {
      // The permit is checked again, because the name may have passed to another vhost's topic
      // while the fetch waited.
      partitions.forEach(partition -> resumeAfter(LeaderConnections.RETRY_MS, partition));
      return;
    }

    for (FetchedRecords records : result) {
      if (records.error == ErrorCode.OFFSET_OUT_OF_RANGE) {
        reset(records.partition);
      } else if (records.error.isRetriable()) {
        resumeAfter(LeaderConnections.RETRY_MS, records.partition);
      } else if (records.error != ErrorCode.NONE) {
        stall(records.partition, records.error);
      } else if (records.sizeInBytes > 0) {
        readAhead.add(records.sizeInBytes);
        fetched.add(records);
      }
    }
    onReady.run();
  }

  /** Moves to the nearer end of a log that retention or an unclean election has shortened. */
  private void reset(int partition) {
    delayed.add(partition);
    leaders
        .offset(topic, partition, TopicCalls.EARLIEST)
        .thenAcceptBoth(
            leaders.offset(topic, partition, TopicCalls.LATEST),
            (start, end) ->
                positions[partition] = Math.max(start, Math.min(end, positions[partition])))
        .whenComplete((_, failure) -> resumeAfter(failure == null ? 0 : IDLE_MS, partition));
  }

  private void stall(int partition, @Nullable Object reason) {
    if (leaders.nowMs() >= nextWarningMs) {
      nextWarningMs = leaders.nowMs() + WARNING_MS;
      log.warn(
          "Cannot read a record for an AMQP queue; will try again queue={} topic={} partition={}"
              + " offset={} reason={}",
          queue,
          topic,
          partition,
          positions[partition],
          reason);
    }
    resumeAfter(IDLE_MS, partition);
  }

  private void resumeAfter(long delayMs, int partition) {
    delayed.add(partition);
    leaders.later(
        delayMs,
        () -> {
          delayed.remove(partition);
          onReady.run();
        });
  }

  /** Says that no poll follows at once. If the node holds too many records, these are dropped. */
  void pause() {
    if (readAhead.isFull()) {
      releaseAll();
    }
  }

  /** Must be called after the cluster's metadata has changed. */
  void onMetadataChanged() {
    leaders.dropDead();
    leased.dropDead();
    followLeaders(broker.cluster().topicId(topic));
  }

  /**
   * Returns whether every partition is in a fetch, whose end calls back. It then needs no ticks.
   */
  boolean isWaiting() {
    return sentinel != null || isFetchingAll();
  }

  private boolean isFetchingAll() {
    return inFlight > 0 && inFlight == leaderIds.size();
  }

  /**
   * Called periodically. It finds the room that others have freed, and a permit that has returned.
   */
  void tick() {
    if (leaders.nowMs() - polledMs > IDLE_MS) {
      releaseAll();
    }
    onReady.run();
  }

  private void release(FetchedRecords records) {
    records.close();
    readAhead.add(-records.sizeInBytes);
  }

  private void releaseAll() {
    fetched.forEach(this::release);
    fetched.clear();
  }

  @Override
  public void close() {
    closed = true;
    sentinels.remove(topic, this);
    if (sentinel != null) {
      sentinel.sleepers.remove(this);
    }
    wakeSleepers();
    releaseAll();
    leaders.close();
    leased.close();
  }
}
