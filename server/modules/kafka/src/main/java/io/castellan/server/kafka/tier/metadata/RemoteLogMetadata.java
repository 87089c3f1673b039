package io.castellan.server.kafka.tier.metadata;

import static io.castellan.server.kafka.tier.metadata.MetadataClient.TOPIC;

import io.castellan.server.kafka.tier.metadata.MetadataEvent.PartitionDeletion;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentAdded;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentId;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentUpdated;
import io.castellan.server.kafka.tier.metadata.RemoteSegment.State;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.lane.Failures;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One broker's view of the metadata topic, and its writes to it. It follows the metadata partitions
 * of the watched partitions, and those that this broker leads, and creates the topic when a
 * partition is first watched.
 *
 * <p>Thread-safe, and no method blocks. The state is owned by a lane, on which the futures
 * complete. They fail with an {@link IOException} that names the cause. A write that has failed may
 * still be committed, and writes are ordered only if the caller waits for each.
 */
public final class RemoteLogMetadata implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RemoteLogMetadata.class);

  private final MetadataConfig config;
  private final LogCluster cluster;
  private final Lane lane;
  private final MetadataClient client;
  private final RequestRetry creation;

  /** The watched partitions and the readers, by metadata partition. */
  private final Map<Integer, Set<RemotePartition>> watched = new HashMap<>();

  private final Map<Integer, PartitionReader> readers = new ConcurrentHashMap<>();
  private final List<Operation> operations = new ArrayList<>();

  /** The brokers with a fetch in flight. */
  private final Set<Integer> fetching = new HashSet<>();

  /** The id of the topic that the readers read, or "". */
  private String topicId = "";

  private boolean creating;
  private boolean timerSet;
  private volatile @Nullable String problem;
  private volatile boolean loading;
  private volatile boolean closed;

  /**
   * Starts to follow the cluster's metadata.
   *
   * @param lane a lane that nothing else uses, and that is closed after this object
   */
  public RemoteLogMetadata(MetadataConfig config, LogCluster cluster, Lane lane) {
    this(config, cluster, cluster::client, cluster::client, lane);
  }

  /** Opens a connection to a broker. */
  public interface Dialer {
    KafkaSender dial(int brokerId, String clientId);
  }

  /** Like the other constructor, but reads and writes through the given connections. */
  public RemoteLogMetadata(
      MetadataConfig config, LogCluster cluster, Dialer consumer, Dialer producer, Lane lane) {
    this.config = config;
    this.cluster = cluster;
    this.lane = lane;
    // The client ids are Apache Kafka's, so that quotas for them apply.
    String name = TOPIC + "_client_" + cluster.brokerId();
    this.client =
        new MetadataClient(
            id -> consumer.dial(id, name + "_consumer"),
            id -> producer.dial(id, name + "_producer"));
    this.creation = new RequestRetry(lane);
    // Every task ends in a poll, so an empty one wakes the lane.
    lane.execute(() -> lane.onDrained(this::poll));
    cluster.onChange(() -> lane.execute(() -> {}));
  }

  /** Keeps a partition's segments available until {@link #unwatch}. Idempotent. */
  public void watch(RemotePartition partition) {
    lane.execute(
        () -> watched.computeIfAbsent(indexOf(partition), index -> new HashSet<>()).add(partition));
  }

  public void unwatch(RemotePartition partition) {
    lane.execute(() ->
        watched.computeIfPresent(
            indexOf(partition),
            (index, all) -> all.remove(partition) && all.isEmpty() ? null : all));
  }

  /**
   * Returns a partition's segments, or null if they are not known: its metadata partition is not
   * followed, has not been read to the end that it had at the start, or has a bad record.
   */
  public @Nullable RemoteSegments segments(RemotePartition partition) {
    SegmentMetadataCache cache = loadedCache(indexOf(partition));
    return cache == null ? null : cache.segments(partition);
  }

  /**
   * Returns the partitions with segments whose metadata partition this broker leads and has loaded.
   * Each partition is thus listed by one broker, even after its topic has been deleted.
   */
  public List<RemotePartition> ledPartitions() {
    return partitionsIn(led(cluster.partitions(TOPIC)));
  }

  /** Returns the partitions with segments in all metadata partitions that have been loaded. */
  public List<RemotePartition> knownPartitions() {
    return partitionsIn(readers.keySet());
  }

  private List<RemotePartition> partitionsIn(Set<Integer> indexes) {
    return indexes.stream()
        .flatMap(index -> Stream.ofNullable(loadedCache(index)))
        .flatMap(cache -> cache.partitions().stream())
        .toList();
  }

  /** Returns whether the cluster has a partition's topic, but no metadata topic yet. */
  public boolean isAbsent(RemotePartition partition) {
    return !cluster.topicId(partition.topic()).isEmpty() && cluster.topicId(TOPIC).isEmpty();
  }

  /** Returns whether a metadata partition is still being loaded, and is not failing. */
  public boolean isLoading() {
    return loading;
  }

  /** Completes when the records that are committed by now have been applied. */
  public CompletableFuture<Void> catchUp(RemotePartition partition) {
    return submit(new Operation(partition, null));
  }

  /**
   * Like {@link #catchUp}, but by committing a record without effect. A leader that is cut off from
   * the cluster can answer a catch-up from its stale log, but cannot commit.
   */
  public CompletableFuture<Void> barrier(RemotePartition partition) {
    return write(SegmentUpdated.barrier(partition, cluster.brokerId(), lane.clock().wallClockMs()));
  }

  /** Records that the controller has deleted a partition's topic. */
  public CompletableFuture<Void> markDeleted(RemotePartition partition) {
    return write(
        new PartitionDeletion(
            partition, cluster.brokerId(), lane.clock().wallClockMs(), PartitionDeletion.MARKED));
  }

  private CompletableFuture<Void> write(MetadataEvent event) {
    return submit(new Operation(event.partition(), event));
  }

  /** Records the start of an upload. Completes when the record is committed and applied. */
  public CompletableFuture<Void> add(RemoteSegment segment) {
    // Apache Kafka's consumer stops for good at any other state, here and in an update.
    if (segment.state() != State.COPY_STARTED) {
      throw new IllegalArgumentException("A new segment has the state " + segment.state());
    }
    return write(SegmentAdded.of(segment));
  }

  /**
   * Records a segment's next state and its custom metadata. Completes when the record is committed
   * and applied. Fails if it had no effect, as when a new leader has begun to delete the upload.
   */
  public CompletableFuture<Void> update(RemoteSegment segment, State state) {
    if (state == State.COPY_STARTED) {
      throw new IllegalArgumentException("A segment cannot be updated to " + state);
    }
    SegmentId id = new SegmentId(segment.partition(), segment.id());
    SegmentUpdated event =
        new SegmentUpdated(
            id, cluster.brokerId(), lane.clock().wallClockMs(), segment.customMetadata(), state.id);
    return write(event);
  }

  /** Returns why the topic cannot be created, read or written at present, or null. */
  public @Nullable String problem() {
    return problem;
  }

  @Override
  public void close() {
    closed = true;
    lane.execute(() -> {
      client.close();
      operations.forEach(operation -> operation.fail("The broker is shutting down"));
      operations.clear();
    });
  }

  private CompletableFuture<Void> submit(Operation operation) {
    lane.execute(() -> operations.add(operation));
    if (closed) {
      operation.fail("The broker is shutting down");
    }
    return operation.result;
  }

  private int indexOf(RemotePartition partition) {
    return partition.metadataPartition(config.partitions());
  }

  private @Nullable SegmentMetadataCache loadedCache(int index) {
    PartitionReader reader = readers.get(index);
    return reader == null ? null : reader.loadedCache();
  }

  private Set<Integer> led(List<Placement> placements) {
    Set<Integer> led = new HashSet<>();
    for (int index = 0; index < Math.min(placements.size(), config.partitions()); index++) {
      if (placements.get(index).leader() == cluster.brokerId()) {
        led.add(index);
      }
    }
    return led;
  }

  /** Sends the requests that are due, and completes the operations that are done. */
  private void poll() {
    if (closed) {
      return;
    }
    List<Placement> placements = cluster.partitions(TOPIC);
    followTopic(placements);
    Set<Integer> needed = led(placements);
    needed.addAll(watched.keySet());
    operations.forEach(operation -> needed.add(operation.index));
    readers.keySet().retainAll(needed);
    if (topicId.isEmpty() || placements.size() < config.partitions()) {
      if (!needed.isEmpty()) {
        prepareTopic(placements);
      } else {
        creation.succeeded();
      }
      operations.removeIf(operation -> operation.expire(creation.cause()));
    } else {
      creation.succeeded();
      needed.forEach(index -> readers.computeIfAbsent(index, i -> new PartitionReader(i, lane)));
      loading =
          readers.values().stream()
              .anyMatch(reader ->
                  reader.loadedCache() == null && reader.failing().lastingCause() == null);
      fetch(placements);
      operations.removeIf(operation -> operation.poll(placements.get(operation.index)));
    }
    publishProblem();
    if (!timerSet && isWaiting()) {
      timerSet = true;
      lane.schedule(RequestRetry.BACKOFF_MS, () -> timerSet = false);
    }
  }

  /**
   * Returns whether there is a backoff or a deadline. Otherwise a response causes the next poll.
   */
  private boolean isWaiting() {
    return creation.cause() != null
        || !operations.isEmpty()
        || readers.values().stream().anyMatch(reader -> reader.failing().cause() != null);
  }

  private void followTopic(List<Placement> placements) {
    String current = cluster.topicId(TOPIC);
    if (!topicId.isEmpty() && !topicId.equals(current)) {
      log.error(
          "The metadata topic of tiered storage has been deleted. The segments that were in remote"
              + " storage can no longer be found topic={}",
          TOPIC);
      topicId = "";
      readers.clear();
    }
    // With another count, records would be looked for in the wrong partitions.
    if (topicId.isEmpty() && placements.size() == config.partitions()) {
      topicId = current;
    }
  }

  private void prepareTopic(List<Placement> placements) {
    if (creating || !creation.isDue()) {
      return;
    }
    if (!placements.isEmpty()) {
      creation.failed(
          "Topic %s has %s, but %s is %d. Set the key to the count that the topic was created with"
              .formatted(
                  TOPIC,
                  NumberAndTimeFormatter.count(placements.size(), "partition"),
                  config.prefix() + MetadataConfig.PARTITIONS,
                  config.partitions()));
      return;
    }
    Map<String, String> topicConfig =
        Map.of(
            "cleanup.policy", "delete",
            "min.insync.replicas", Integer.toString(config.minIsr()),
            "remote.storage.enable", "false",
            "retention.bytes", "-1",
            "retention.ms", Long.toString(config.retentionMs()));
    creating = true;
    var _ =
        cluster
            .createTopic(TOPIC, config.partitions(), config.replicationFactor(), topicConfig)
            .whenCompleteAsync((created, failure) -> onCreated(failure), lane);
  }

  private void onCreated(@Nullable Throwable failure) {
    creating = false;
    if (failure == null) {
      // The backoff lasts until the topic appears in this broker's metadata.
      creation.failed("Topic " + TOPIC + " has been created, but its partitions are not online");
    } else if (cluster.liveBrokers().size() < config.replicationFactor()) {
      creation.failed(
          "%s Start more brokers, or lower %s"
              .formatted(
                  Failures.message(failure), config.prefix() + MetadataConfig.REPLICATION_FACTOR));
    } else {
      creation.failed(Failures.message(failure));
    }
  }

  private void fetch(List<Placement> placements) {
    Map<Integer, Deque<From>> byLeader = new HashMap<>();
    for (PartitionReader reader : readers.values()) {
      Placement placement = placements.get(reader.index);
      From next = reader.poll(client, placement);
      if (next != null && !fetching.contains(placement.leader())) {
        var wanted = byLeader.computeIfAbsent(placement.leader(), leader -> new ArrayDeque<>());
        // Writes must not wait for the backlog of a partition that is being loaded.
        if (reader.loadedCache() != null) {
          wanted.addFirst(next);
        } else {
          wanted.addLast(next);
        }
      }
    }
    byLeader.forEach((leader, wanted) -> fetch(leader, List.copyOf(wanted)));
  }

  private void fetch(int leader, List<From> wanted) {
    Map<Integer, PartitionReader> asked = new HashMap<>();
    wanted.forEach(each -> asked.put(each.partition(), readers.get(each.partition())));
    fetching.add(leader);
    var _ =
        client
            .fetch(leader, wanted)
            .whenComplete((fetched, failure) ->
                lane.execute(() -> onFetched(leader, wanted, asked, fetched, failure)));
  }

  private void onFetched(
      int leader,
      List<From> wanted,
      Map<Integer, PartitionReader> asked,
      @Nullable List<Fetched> response,
      @Nullable Throwable failure) {
    fetching.remove(leader);
    List<Placement> placements = cluster.partitions(TOPIC);
    asked
        .values()
        .removeIf(reader ->
            readers.get(reader.index) != reader
                || reader.index >= placements.size()
                || placements.get(reader.index).leader() != leader);
    Map<Integer, Integer> epochs = new HashMap<>();
    wanted.forEach(from -> epochs.put(from.partition(), from.leaderEpoch()));
    for (Fetched fetched : Objects.requireNonNullElse(response, List.<Fetched>of())) {
      PartitionReader reader = asked.remove(fetched.partition());
      if (reader != null && fetched.truncated()) {
        reload(reader);
      } else if (reader != null) {
        reader.onFetched(fetched, epochs.getOrDefault(fetched.partition(), -1));
      }
    }
    String reason =
        failure == null ? "its leader did not respond for it" : Failures.message(failure);
    asked.values().forEach(reader -> reader.onFailure(reason));
  }

  private void reload(PartitionReader reader) {
    log.warn(
        "The metadata topic of tiered storage has lost records, as after an unclean leader election. Loading it again partition={}-{} offset={}",
        TOPIC,
        reader.index,
        reader.position());
    PartitionReader next = new PartitionReader(reader.index, lane);
    next.onFailure("it has lost records"); // For the backoff.
    readers.put(reader.index, next);
  }

  private void publishProblem() {
    String current = findProblem();
    if (current != null && problem == null) {
      log.warn("Tiered storage cannot use its metadata topic. {}", current);
    } else if (current == null && problem != null) {
      log.info("Tiered storage can use its metadata topic again");
    }
    problem = current;
  }

  private @Nullable String findProblem() {
    for (PartitionReader reader : readers.values()) {
      String cause =
          reader.badRecord() != null ? reader.badRecord() : reader.failing().lastingCause();
      if (cause != null) {
        return cannot("read", reader.index, cause);
      }
    }
    for (Operation operation : operations) {
      String cause = operation.request.lastingCause();
      if (cause != null) {
        return operation.explain(cause);
      }
    }
    return creation.lastingCause();
  }

  private static String cannot(String action, int index, String cause) {
    return "Cannot %s %s-%d: %s".formatted(action, TOPIC, index, cause);
  }

  /** Waits until a reader has passed an offset: that of a write, or the high watermark. */
  private final class Operation {
    final CompletableFuture<Void> result = new CompletableFuture<>();
    final int index;
    private final @Nullable MetadataEvent write;
    private final long startMs = lane.clock().monotonicMs();
    private RequestRetry request = new RequestRetry(lane);
    private @Nullable PartitionReader reader;

    /** The reader's position before the first request, or -1. */
    private long positionBefore = -1;

    Operation(RemotePartition partition, @Nullable MetadataEvent write) {
      this.index = indexOf(partition);
      this.write = write;
    }

    /** Takes the next step, and returns whether the operation is over. */
    boolean poll(Placement placement) {
      PartitionReader current = Objects.requireNonNull(readers.get(index));
      if (current != reader) {
        reader = current;
        positionBefore = -1;
        request = new RequestRetry(lane); // An offset in a log that has lost records means nothing.
      }
      String badRecord = current.badRecord();
      if (badRecord != null) {
        return fail(cannot("read", index, badRecord));
      }
      SegmentMetadataCache cache = current.loadedCache();
      if (cache != null) {
        positionBefore = positionBefore < 0 ? current.position() : positionBefore;
        Long offset = request.poll(placement.leader(), this::send);
        if (write != null && offset != null && offset <= positionBefore) {
          // The record got an offset that has been read. A fetch need not notice if the epoch is
          // the same.
          reload(current);
          return false;
        }
        if (offset != null && current.hasReached(offset, placement.leaderEpoch())) {
          return complete(cache);
        }
      }
      String sending = request.cause();
      String reading = current.failing().cause();
      return expire(
          sending != null
              ? explain(sending)
              : reading != null ? cannot("read", index, reading) : null);
    }

    private CompletableFuture<Long> send(int leader) {
      return write == null
          ? client.listOffset(leader, index, TopicCalls.LATEST)
          : client.append(leader, index, lane.clock().wallClockMs(), write);
    }

    private boolean complete(SegmentMetadataCache cache) {
      if (write instanceof SegmentAdded added) {
        expect(cache, added.segment(), State.COPY_STARTED);
      } else if (write instanceof SegmentUpdated update) {
        expect(cache, update.segment(), State.forId(update.state()));
      }
      result.complete(null);
      return true;
    }

    private void expect(SegmentMetadataCache cache, SegmentId segment, State wanted) {
      State state = cache.state(segment);
      // Two brokers may delete the same segment.
      boolean overtaken = wanted == State.DELETE_STARTED && state == State.DELETE_FINISHED;
      if (state != wanted && !overtaken) {
        fail(
            "Segment %s of %s cannot become %s, because its state is %s"
                .formatted(segment.id(), segment.partition(), wanted, state));
      }
    }

    /** Fails the operation, and returns true, if its deadline has passed. */
    boolean expire(@Nullable String cause) {
      return lane.clock().monotonicMs() - startMs >= config.timeoutMs()
          && fail(cause != null ? cause : explain("timed out after " + config.timeoutMs() + " ms"));
    }

    String explain(String cause) {
      return cannot(write == null ? "read" : "write to", index, cause);
    }

    boolean fail(String message) {
      result.completeExceptionally(new IOException(message));
      return true;
    }
  }
}
