package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.ShareFetchAcquireParams;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.storage.StorageException;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the share partitions of the topic partitions that this broker leads. Thread-safe.
 * Callbacks run on the share partition's lane and must only hand off to another thread.
 */
public final class SharePartitionManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SharePartitionManager.class);

  /** How often a waiting fetch asks a share coordinator that is unavailable. */
  private static final int RELOAD_DELAY_MS = 200;

  private final LaneGroup lanes;
  private final ShareStatePersister persister;
  private final DeadLetterWriter deadLetters;
  private final Function<String, SharePartitionConfig> configsByGroup;

  /**
   * Maps each share partition to the holder of its in-memory state. An entry is accessed only on
   * the lane of its share partition.
   */
  private final Map<SharePartitionKey, CachedSharePartition> holders = new ConcurrentHashMap<>();

  private final SharePartitionMetrics metrics = new SharePartitionMetrics();
  private final AtomicBoolean started = new AtomicBoolean();

  /**
   * Creates a share partition manager.
   *
   * @param lanes unstarted lanes, which are started on first use and closed with this manager
   * @param persister reads and writes share partition state
   * @param configsByGroup looks up a group's current config by group id
   */
  public SharePartitionManager(
      LaneGroup lanes,
      ShareStatePersister persister,
      DeadLetterWriter deadLetters,
      Function<String, SharePartitionConfig> configsByGroup) {
    this.lanes = lanes;
    this.persister = persister;
    this.deadLetters = deadLetters;
    this.configsByGroup = configsByGroup;
  }

  private interface HolderAction {
    void run(CachedSharePartition holder);
  }

  private Lane lane(SharePartitionKey key) {
    if (!started.get() && started.compareAndSet(false, true)) {
      lanes.start();
    }
    return lanes.forHash(key.hashCode());
  }

  private void withHolder(SharePartitionKey key, HolderAction action) {
    Lane lane = lane(key);
    lane.execute(() ->
        action.run(
            holders.computeIfAbsent(
                key,
                absent ->
                    new CachedSharePartition(
                        key,
                        lane,
                        persister,
                        deadLetters,
                        () -> configsByGroup.apply(key.groupId()),
                        metrics,
                        holder -> holders.remove(key, holder)))));
  }

  /**
   * Acquires records of a partition for a member.
   *
   * <p>Records that are not in the page cache are loaded on a disk read thread, and the result then
   * {@linkplain SharePartitionFetchResult#needsRetry asks for a retry}. The caller decides on it,
   * because the member's session may have ended meanwhile, and nothing would release the records.
   *
   * @param maxBytes the maximum number of bytes to read; the first batch may exceed it
   * @param isRetry whether the previous result asked for a retry, which this one then never does
   * @param waiter registered if nothing is acquired, and woken when released records become
   *     available; the caller must wait for new appends itself
   * @param callback receives the result, which is empty while the share state cannot be read
   */
  public void fetch(
      SharePartitionKey key,
      PartitionHandle partition,
      ShareFetchAcquireParams request,
      int maxBytes,
      boolean isRetry,
      ShareFetchWaiter waiter,
      Consumer<SharePartitionFetchResult> callback) {
    withHolder(
        key,
        holder ->
            holder.run(
                partition,
                (sharePartition, handle, config, nowMs) -> {
                  LogView view = handle.view();
                  SharePartitionFetchResult result;
                  try {
                    result =
                        ShareFetchReader.read(
                            sharePartition, view, config, request, maxBytes, isRetry, nowMs);
                  } catch (StorageException e) {
                    result = SharePartitionFetchResult.empty(handle.onReadFailure(view, e));
                  }
                  if (result.needsRetry()) {
                    loadFromDisk(
                        handle,
                        config,
                        sharePartition.fetchOffset(),
                        () -> callback.accept(SharePartitionFetchResult.RETRY));
                    return;
                  }
                  if (result.slice() == null) {
                    holder.await(waiter);
                  }
                  callback.accept(result);
                },
                error -> {
                  if (ShareStatePersister.isUnavailable(error)) {
                    var _ = lane(key).schedule(RELOAD_DELAY_MS, waiter::wake);
                  }
                  callback.accept(SharePartitionFetchResult.empty(toFetchError(error)));
                }));
  }

  /**
   * Reports how many bytes a share fetch could return; see {@link ShareFetchReader#readyBytes}. On
   * an error it reports {@code wantedBytes}, so that the fetch stops waiting and returns the error.
   */
  public void readyBytes(
      SharePartitionKey key, PartitionHandle partition, int wantedBytes, IntConsumer ready) {
    readyBytes(key, partition, wantedBytes, false, ready);
  }

  private void readyBytes(
      SharePartitionKey key,
      PartitionHandle partition,
      int wantedBytes,
      boolean isRetry,
      IntConsumer ready) {
    withHolder(
        key,
        holder ->
            holder.run(
                partition,
                (sharePartition, handle, config, nowMs) -> {
                  OptionalInt bytes;
                  try {
                    bytes =
                        ShareFetchReader.readyBytes(
                            sharePartition, handle.view(), config, wantedBytes, isRetry);
                  } catch (StorageException loggedByFetch) {
                    bytes = OptionalInt.of(wantedBytes);
                  }
                  if (bytes.isPresent()) {
                    ready.accept(bytes.getAsInt());
                  } else {
                    loadFromDisk(
                        handle,
                        config,
                        sharePartition.fetchOffset(),
                        () -> readyBytes(key, partition, wantedBytes, true, ready));
                  }
                },
                error -> ready.accept(wantedBytes)));
  }

  /**
   * Loads records into the page cache on a thread of their log directory. A share lane must not
   * wait for a disk, because it also serves partitions on other disks.
   */
  private static void loadFromDisk(
      PartitionHandle partition, SharePartitionConfig config, long offset, Runnable onDone) {
    partition
        .diskReadExecutor()
        .execute(() -> {
          CompletableFuture<?> loaded = CompletableFuture.completedFuture(null);
          try {
            loaded = ShareFetchReader.loadIntoPageCache(partition.view(), config, offset);
          } catch (StorageException e) {
            // Only log the error. The retried share fetch will hit it again and report it.
            log.debug(
                "Failed to load records for a share fetch partition={} reason={}",
                partition.topicPartition(),
                e.toString());
          }
          var _ = loaded.thenRun(onDone);
        });
  }

  /**
   * Converts an internal error into the error code of a ShareFetch response. If the share
   * coordinator is unavailable or the share partition is not initialized, the client gets an empty
   * response without an error. The Java client knows only these codes.
   */
  private static ErrorCode toFetchError(ErrorCode error) {
    return switch (error) {
      case NOT_LEADER_OR_FOLLOWER,
          KAFKA_STORAGE_ERROR,
          UNKNOWN_TOPIC_OR_PARTITION,
          CORRUPT_MESSAGE ->
          error;
      case FENCED_LEADER_EPOCH -> ErrorCode.NOT_LEADER_OR_FOLLOWER;
      case INVALID_REQUEST, INVALID_REPLICATION_FACTOR -> ErrorCode.NONE;
      default -> error.isRetriable() ? ErrorCode.NONE : ErrorCode.UNKNOWN_SERVER_ERROR;
    };
  }

  /**
   * Applies acknowledgements; see {@link
   * io.castellan.server.kafka.share.partition.SharePartition#acknowledge}.
   */
  public void acknowledge(
      SharePartitionKey key,
      PartitionHandle partition,
      String memberId,
      List<AcknowledgementBatch> batches,
      Consumer<ErrorCode> callback) {
    Consumer<ErrorCode> counting =
        error -> {
          if (error == ErrorCode.NONE) {
            metrics.onAcknowledged(batches);
          }
          callback.accept(error);
        };
    withHolder(
        key,
        holder ->
            holder.run(
                partition,
                (sharePartition, handle, config, nowMs) ->
                    sharePartition.acknowledge(memberId, batches, counting, nowMs),
                error -> callback.accept(toAcknowledgeError(error))));
  }

  /**
   * Converts the error from loading a share partition into the error that is returned for an
   * acknowledgement.
   */
  private static ErrorCode toAcknowledgeError(ErrorCode error) {
    ErrorCode fetchError = toFetchError(error);
    return fetchError != ErrorCode.NONE
        ? fetchError
        : error == ErrorCode.INVALID_REQUEST
            ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            : ErrorCode.COORDINATOR_NOT_AVAILABLE;
  }

  /**
   * Releases a member's records; see {@link
   * io.castellan.server.kafka.share.partition.SharePartition#release}.
   */
  public void release(SharePartitionKey key, String memberId) {
    lane(key)
        .execute(() -> {
          CachedSharePartition holder = holders.get(key);
          if (holder != null) {
            holder.runIfLoaded(
                (sharePartition, handle, config, nowMs) -> sharePartition.release(memberId, nowMs));
          }
        });
  }

  /** Evicts the share partitions of a group that has no more share sessions on this broker. */
  public void evictGroup(String groupId) {
    for (SharePartitionKey key : holders.keySet()) {
      if (key.groupId().equals(groupId)) {
        lane(key)
            .execute(() -> {
              CachedSharePartition holder = holders.get(key);
              if (holder != null) {
                holder.evict();
              }
            });
      }
    }
  }

  /** Returns a group's current config. */
  public SharePartitionConfig config(String groupId) {
    return configsByGroup.apply(groupId);
  }

  public void declareMetrics(MetricRegistry registry) {
    metrics.declare(registry);
    registry.onRefresh(this::refreshMetrics);
  }

  private CompletableFuture<?> refreshMetrics() {
    // Until their first use the lanes have no threads, and would never respond.
    List<CompletableFuture<List<SharePartitionMetrics.Sample>>> byLane =
        lanes.all().stream()
            .filter(lane -> started.get())
            .map(lane -> CompletableFuture.supplyAsync(() -> sample(lane), lane))
            .toList();
    return CompletableFuture.allOf(byLane.toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> metrics.update(byLane.stream().flatMap(each -> each.join().stream())));
  }

  private List<SharePartitionMetrics.Sample> sample(Lane owner) {
    return holders.entrySet().stream()
        .filter(entry -> lane(entry.getKey()).equals(owner))
        .flatMap(entry -> Stream.ofNullable(entry.getValue().sample()))
        .toList();
  }

  @Override
  public void close() {
    lanes.close();
  }
}
