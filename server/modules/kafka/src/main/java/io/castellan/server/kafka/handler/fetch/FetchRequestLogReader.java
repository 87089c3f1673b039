package io.castellan.server.kafka.handler.fetch;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.handler.CurrentLeaderHintCollector;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.BrokerTopicMetrics;
import io.castellan.server.kafka.partition.DelayedFetchTrigger;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to read all partitions of a fetch. The attempt owns the log slices that it read until
 * {@link #response} passes them on or {@link #discard} releases them. It belongs to one request and
 * may move between threads.
 *
 * <p>The attempt starts on the event loop, which must not block on disk. The first read that might
 * block is therefore left for {@link #readDeferred}. All later partitions with records are deferred
 * too, because the bytes that a partition may return depend on the partitions before it.
 */
final class FetchRequestLogReader {

  /** The first version that supports zstd (KIP-110). */
  private static final int FIRST_WITH_ZSTD = 10;

  /** The first version that supports record batches (magic 2). */
  static final int FIRST_WITH_BATCHES = 4;

  private final LocalPartitionLookup partitions;
  private final RequestContext context;
  private final FetchContext fetchContext;
  private final FetchParams params;
  private final FetchIsolation isolation;
  private final @Nullable FollowerProgressReporter replica;
  private final boolean byId;
  private final List<DelayedFetchTrigger.Watch> watches = new ArrayList<>(0);
  private final List<CaughtUpPartition> caughtUp = new ArrayList<>(0);
  private final List<PartitionFetchResult> results;
  private final BlockingFetchPartitionReads deferredReads = new BlockingFetchPartitionReads();

  /** The downloads that the partitions in tiered storage wait for. */
  private final List<LogReadResult.Pending> downloads = new ArrayList<>();

  private boolean readLocalData;
  private int remainingBytes;
  private long bytes;
  private final int minBytes;

  /**
   * The number of bytes that are available but not returned because of the per-partition size
   * limit. These bytes count towards the fetch's minBytes. This counter stops growing once minBytes
   * is reached.
   */
  private long bytesBeyondLimit;

  private boolean mustRespond;

  /** Saves a follower's fetch a second lookup of each partition while nothing is reassigned. */
  private boolean sawReassignment;

  private boolean readRecentData;

  /**
   * Whether some records were read from a segment other than the last one, which means that more
   * records are already available.
   */
  private boolean inOlderSegment;

  FetchRequestLogReader(
      LocalPartitionLookup partitions,
      RequestContext context,
      FetchContext fetchContext,
      FetchParams params,
      int minBytes,
      int maxBytes) {
    this.minBytes = minBytes;
    this.partitions = partitions;
    this.context = context;
    this.fetchContext = fetchContext;
    this.params = params;
    this.isolation = params.isolation();
    this.replica = params.replica();
    this.byId = context.version() >= FetchHandler.FIRST_WITH_TOPIC_IDS;
    this.results = new ArrayList<>(fetchContext.partitions().size());
    this.remainingBytes = maxBytes;
  }

  void read() {
    mustRespond = fetchContext.isEmpty();
    boolean isAuthorizedFollower =
        replica != null && context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION);
    if (isAuthorizedFollower) {
      context.exemptFromQuotas();
    }
    for (FetchRequestPartition target : fetchContext.partitions()) {
      String name = partitions.topicName(byId, target.topic(), target.topicId());
      PartitionFetchResult result =
          name == null
              ? PartitionFetchResult.failed(null, target, ErrorCode.UNKNOWN_TOPIC_ID)
              : (isAuthorizedFollower && !context.isBarredFrom(name))
                      || (replica == null && context.authorizeTopic(KafkaAclOperation.READ, name))
                  ? read(name, target)
                  : PartitionFetchResult.failed(name, target, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      mustRespond |= result.requiresImmediateResponse();
      results.add(result);
    }
    if (replica != null) {
      replica.report();
    }
  }

  private PartitionFetchResult read(String topic, FetchRequestPartition target) {
    Fetch.Request.Partition requested = target.request();
    LocalPartitionLookup.Result found =
        replica == null
            ? partitions.findReadable(topic, requested.partition(), params.allowsFollower())
            : partitions.findForReplica(
                topic, requested.partition(), replica.brokerId(), requested.currentLeaderEpoch());
    PartitionHandle partition = found.partition();
    sawReassignment |= replica != null && partition != null && partition.role().isReassigning();
    if (partition == null) {
      return PartitionFetchResult.failed(
          topic,
          target,
          partitions.errorInEpoch(
              found, topic, requested.partition(), requested.currentLeaderEpoch()));
    }
    PartitionRole role = partition.role();
    ErrorCode epochError = role.checkLeaderEpoch(requested.currentLeaderEpoch());
    if (epochError != ErrorCode.NONE) {
      return PartitionFetchResult.failed(topic, target, epochError);
    }
    if (replica != null && !role.replicas().contains(replica.brokerId())) {
      return PartitionFetchResult.failed(topic, target, replica.notReplicaError(requested));
    }
    if (replica != null
        && role.isLeader()
        && replica.brokerId() == role.leader()
        && LogCluster.isPrivate(topic)) {
      // A leader does not follow itself, so this is a client.
      return PartitionFetchResult.failed(topic, target, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    }
    ErrorCode formatError = checkFormatSupport(partition);
    if (formatError != ErrorCode.NONE) {
      return PartitionFetchResult.failed(topic, target, formatError);
    }
    int preferredReplica =
        partition.isReadableOnAllIsr(requested.fetchOffset()) ? preferredReadReplica(role) : -1;
    if (preferredReplica >= 0) {
      return PartitionFetchResult.redirected(topic, target, partition.view(), preferredReplica);
    }
    boolean readsToLogEnd = isolation == FetchIsolation.LOG_END;
    // Read the partition's counter of appended bytes first, and take the log snapshot second.
    // Otherwise a delayed fetch could miss an append that happens between the two steps.
    long bytesBefore = readsToLogEnd ? partition.appendedBytes() : partition.readableBytes();
    LogView view = partition.view();
    if (!readsToLogEnd && !mayJudge(partition, view, requested)) {
      return PartitionFetchResult.failed(topic, target, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (requested.lastFetchedEpoch() >= 0) {
      LeaderEpochFileCache.Entry end = view.endOffsetForEpoch(requested.lastFetchedEpoch());
      if (end.epoch() == LeaderEpochFileCache.UNDEFINED_EPOCH) {
        return PartitionFetchResult.failed(topic, target, ErrorCode.OFFSET_OUT_OF_RANGE);
      }
      if (diverges(end, requested)) {
        return PartitionFetchResult.diverged(topic, target, view, end);
      }
    }
    if (replica != null && replica.isThrottled(partition, role)) {
      replica.recordProgress(partition, role.leaderEpoch(), requested);
      // Do not watch a throttled partition for appends. New records must not wake the delayed
      // fetch, because the throttle lifts only with time.
      return PartitionFetchResult.of(topic, target, view, null, 0, null);
    }
    DelayedFetchTrigger.Watch watch =
        new DelayedFetchTrigger.Watch(
            partition,
            bytesBefore,
            readsToLogEnd,
            isolation == FetchIsolation.TXN_COMMITTED ? view.lastStableOffset() : -1,
            view.lastStableOffset() < view.highWatermark());
    if (replica == null ? mayPark(view, requested) : replica.isCaughtUp(role, view, requested)) {
      caughtUp.add(new CaughtUpPartition(target, partition, role.leaderEpoch(), view, watch));
    } else if (!view.isRemote(requested.fetchOffset())) {
      watches.add(watch);
    }
    PartitionFetchResult result = readOrDefer(topic, target, partition, view);
    if (replica != null && result.error() == ErrorCode.NONE) {
      replica.recordProgress(partition, role.leaderEpoch(), requested);
    }
    return result;
  }

  /**
   * Only the current leader knows what is out of range. A follower may lag or have lost its tail,
   * and a leader that is cut off may have a successor. A consumer that takes either for the leader
   * would reset its position, although the partition has it.
   */
  private boolean mayJudge(
      PartitionHandle partition, LogView view, Fetch.Request.Partition requested) {
    int epoch = requested.lastFetchedEpoch();
    boolean isAhead =
        requested.fetchOffset() > view.logEndOffset()
            || (epoch >= 0 && diverges(view.endOffsetForEpoch(epoch), requested));
    // The role is read again, because the view may be from after a change of it.
    PartitionRole role = partition.role();
    return role.isLeader()
        ? !isAhead || !partitions.mayBeReplaced(role)
        : !isAhead && requested.fetchOffset() >= view.logStartOffset();
  }

  private static boolean diverges(
      LeaderEpochFileCache.Entry end, Fetch.Request.Partition requested) {
    return end.epoch() < requested.lastFetchedEpoch()
        || end.startOffset() < requested.fetchOffset();
  }

  /**
   * Returns whether a consumer's session may skip the partition until it has records. With a larger
   * minimum, each partition's first record would cause a read that cannot complete the fetch.
   */
  private boolean mayPark(LogView view, Fetch.Request.Partition requested) {
    return minBytes <= 1
        && isolation != FetchIsolation.LOG_END
        && requested.fetchOffset() == view.highWatermark()
        && !view.isRemote(requested.fetchOffset());
  }

  /**
   * Returns an in-sync replica in the consumer's rack, or -1 if there is none or this broker is in
   * that rack (KIP-392). Call it only for offsets that every in-sync replica has, or the consumer
   * would be redirected back and forth forever.
   */
  private int preferredReadReplica(PartitionRole role) {
    return params.allowsFollower() && !params.rack().isEmpty() && role.isLeader()
        ? partitions.preferredReadReplica(role.isr(), params.rack(), context.clientId().hashCode())
        : -1;
  }

  private PartitionFetchResult readOrDefer(
      String topic, FetchRequestPartition target, PartitionHandle partition, LogView view) {
    boolean mustDefer =
        (!deferredReads.isEmpty() || needsConversion())
            && view.hasRecordsAt(target.request().fetchOffset(), isolation);
    PartitionFetchResult result = mustDefer ? null : readLog(topic, target, partition, view, false);
    if (result != null) {
      return result;
    }
    deferredReads.add(
        new BlockingFetchPartitionReads.Read(
            results.size(), topic, target, partition, view, partition.diskReadExecutor()));
    return PartitionFetchResult.of(topic, target, view, null, 0, null);
  }

  /** Returns the partitions that the event loop skipped because reading them might block. */
  BlockingFetchPartitionReads deferredReads() {
    return deferredReads;
  }

  /** Returns whether the client needs an older message format than the stored one. */
  boolean needsConversion() {
    return context.version() < FIRST_WITH_BATCHES;
  }

  /**
   * Reads a partition that the event loop skipped, and loads its records into the page cache unless
   * they will be down-converted. May block on disk.
   */
  void readDeferred(BlockingFetchPartitionReads.Read read, ColdFetchRecords backfill) {
    PartitionFetchResult result =
        // If the log was truncated while this read was queued, the broker has lost leadership, so
        // fail the read.
        read.view().isTruncatedSince()
            ? PartitionFetchResult.failed(
                read.topic(), read.target(), ErrorCode.NOT_LEADER_OR_FOLLOWER)
            : requireNonNull(
                readLog(read.topic(), read.target(), read.partition(), read.view(), true));
    // Store the result before loading its records into the page cache, so that its segment slice is
    // released even if loading throws.
    results.set(read.index(), result);
    if (!needsConversion()) {
      result = result.loaded(backfill, read.executor());
      results.set(read.index(), result);
    }
    mustRespond |= result.requiresImmediateResponse();
  }

  /**
   * Reads one partition's log. Returns null if the read would block and blocking is not allowed.
   */
  private @Nullable PartitionFetchResult readLog(
      String topic,
      FetchRequestPartition target,
      PartitionHandle partition,
      LogView view,
      boolean mayBlock) {
    Fetch.Request.Partition requested = target.request();
    int maxBytes = Math.min(Math.max(requested.partitionMaxBytes(), 0), remainingBytes);
    // Before Fetch v3, read the first batch of every partition even if it exceeds the size limit;
    // it is truncated when sent. Later versions read an oversized batch only for the first
    // partition with data.
    boolean wholeFirstBatch = context.version() < 3 ? maxBytes > 0 : bytes == 0;
    LogSegmentSlice slice = null;
    boolean isRemote = view.isRemote(requested.fetchOffset());
    // Only followers are sent to the store. A debugging consumer reads it like any other.
    FetchIsolation level =
        isRemote && replica == null && isolation == FetchIsolation.LOG_END
            ? FetchIsolation.HIGH_WATERMARK
            : isolation;
    try {
      LogReadResult read =
          view.read(requested.fetchOffset(), maxBytes, level, wholeFirstBatch, mayBlock);
      if (read == null) {
        return null;
      }
      if (read.error() == ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE) {
        return PartitionFetchResult.moved(topic, target, view);
      }
      if (read.error() != ErrorCode.NONE) {
        return PartitionFetchResult.failed(topic, target, read.error());
      }
      if (read.pending() != null) {
        downloads.add(read.pending());
      }
      slice = read.slice();
      if (mayHaveSkippedRecords(partition, view, requested)) {
        return PartitionFetchResult.failed(topic, target, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      }
      if (slice != null && !mayBlock && !slice.isLikelyCached()) {
        return null;
      }
      List<AbortedTxn> aborted = null;
      if (isolation == FetchIsolation.TXN_COMMITTED) {
        aborted = slice == null ? List.of() : slice.abortedTxns(requested.fetchOffset());
      }
      if (slice != null) {
        readLocalData |= !isRemote;
        bytes += slice.sizeInBytes();
        readRecentData = readRecentData || slice.isRecentlyWritten();
        inOlderSegment |= slice.hasLaterSegment(isolation);
        remainingBytes = Math.max(0, remainingBytes - slice.sizeInBytes());
        if (slice.sizeInBytes() >= maxBytes && !hasEnoughBytes()) {
          bytesBeyondLimit += countBytesBeyondLimit(view, requested.fetchOffset(), slice, mayBlock);
        }
      }
      PartitionFetchResult result =
          PartitionFetchResult.of(topic, target, view, slice, maxBytes, aborted);
      slice = null;
      return result;
    } catch (StorageException e) {
      return PartitionFetchResult.of(topic, target, view, null, 0, null).unreadable(e);
    } finally {
      if (slice != null) {
        slice.release();
      }
    }
  }

  /**
   * Returns whether this replica may have lost records since the fetch looked it up. A follower
   * would copy the gap. Only a leader in its unclean recovery asks for such a log.
   */
  private boolean mayHaveSkippedRecords(
      PartitionHandle partition, LogView view, Fetch.Request.Partition requested) {
    // In this order, because a truncation ends the loss.
    return replica != null
        && (partition.isIncomplete() || view.isTruncatedSince())
        && !partition.role().follows(replica.brokerId(), requested.currentLeaderEpoch());
  }

  /**
   * Returns the number of bytes that were available but not read because of the partition's max
   * bytes. They count towards the fetch's minBytes, because waiting longer cannot add data for this
   * partition.
   */
  private int countBytesBeyondLimit(
      LogView view, long offset, LogSegmentSlice slice, boolean mayBlock) {
    int requested = (int) Math.min(slice.sizeInBytes() + missingBytes(), Integer.MAX_VALUE);
    LogReadResult extendedRead = view.read(offset, requested, isolation, true, mayBlock);
    LogSegmentSlice extendedSlice = extendedRead == null ? null : extendedRead.slice();
    if (extendedSlice == null) {
      return 0;
    }
    int availableBytes = extendedSlice.sizeInBytes();
    extendedSlice.release();
    return Math.max(0, availableBytes - slice.sizeInBytes());
  }

  /**
   * Checks that the client's Fetch version supports the topic's compression codec and message
   * format. Returns {@code NONE} if it does, otherwise the error to send.
   */
  private ErrorCode checkFormatSupport(PartitionHandle partition) {
    if (context.version() < FIRST_WITH_ZSTD
        && partition.config().compressionType().equals(Compression.ZSTD.codecName())) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return context.version() < FIRST_WITH_BATCHES
            && (replica != null || !partition.config().conversion().downConversion())
        ? ErrorCode.UNSUPPORTED_VERSION
        : ErrorCode.NONE;
  }

  /** Down-converts the records of one partition for an old client. May block on disk. */
  void convert(BlockingFetchPartitionReads.Read read) {
    PartitionFetchResult before = results.get(read.index());
    LogSegmentSlice slice = before.slice();
    if (slice == null) {
      return;
    }
    // Give up ownership of the log slice before converting it, so that it is not released twice if
    // the conversion throws.
    results.set(read.index(), before.withoutSlice());
    long startNanos = System.nanoTime();
    PartitionFetchResult converted =
        new FetchDownConverter(
                context.version(),
                isolation,
                read.executor(),
                partitions.metrics(before.topic())::onDownConverted)
            .convert(before, slice, read.view());
    context.onConverted(System.nanoTime() - startNanos, converted.sizeInBytes());
    results.set(read.index(), converted);
    mustRespond |= converted.error() != ErrorCode.NONE;
    bytes += converted.sizeInBytes() - slice.sizeInBytes();
  }

  /**
   * Returns whether the fetch read any recently appended records, which indicates that the client
   * is caught up.
   */
  boolean readRecentData() {
    return readRecentData;
  }

  /** Returns whether the fetch must complete immediately, even if it has fewer than minBytes. */
  boolean mustRespond() {
    return mustRespond;
  }

  /**
   * Returns whether the fetch can complete without waiting for more records. It can if it has
   * reached minBytes, or if it read from a segment other than the last one. A read never spans
   * segments, so, as in Apache Kafka, even a small older segment is returned on its own.
   */
  boolean hasEnoughBytes() {
    return missingBytes() <= 0 || inOlderSegment;
  }

  /**
   * Returns what the fetch should wait for in tiered storage, or null. It waits for all its remote
   * partitions, but never keeps local records waiting. The next fetch finds what was downloaded.
   */
  LogReadResult.@Nullable Pending pendingDownloads() {
    if (downloads.isEmpty()
        || (readLocalData && hasEnoughBytes())
        || (bytes > 0 && remainingBytes == 0)) {
      return null;
    }
    return new LogReadResult.Pending(
        CompletableFuture.allOf(
            downloads.stream().map(LogReadResult.Pending::retry).toArray(CompletableFuture[]::new)),
        downloads.get(0).maxWaitMs());
  }

  /** Returns how many more bytes must be appended to reach the fetch's minBytes. */
  long missingBytes() {
    return minBytes - bytes - bytesBeyondLimit;
  }

  /** Returns the number of bytes read. */
  long bytes() {
    return bytes;
  }

  /**
   * Returns the partitions that the delayed fetch must watch for new records. Partitions on which
   * the client is fully up to date are left out. The fetch session watches those instead, and skips
   * them in later fetches until they change.
   */
  List<DelayedFetchTrigger.Watch> watches() {
    List<CaughtUpPartition> upToDate = new ArrayList<>(caughtUp.size());
    for (CaughtUpPartition entry : caughtUp) {
      if (entry.isUpToDate()) {
        upToDate.add(entry);
      } else {
        watches.add(entry.watch());
      }
    }
    if (!park(upToDate)) {
      upToDate.forEach(entry -> watches.add(entry.watch()));
    }
    return watches;
  }

  private boolean park(List<CaughtUpPartition> upToDate) {
    List<FetchRequestPartition> targets = new ArrayList<>(upToDate.size());
    upToDate.forEach(entry -> targets.add(entry.target()));
    if (targets.isEmpty() || !fetchContext.park(targets)) {
      return false;
    }
    if (replica != null) {
      replica.park(upToDate);
    } else {
      upToDate.forEach(entry -> entry.target().wakeOnRecords(entry.watch()));
    }
    return true;
  }

  /** Releases the slices that were read. */
  void discard() {
    results.forEach(PartitionFetchResult::release);
  }

  /** Builds the Fetch response, which takes ownership of the log slices that were read. */
  Fetch.Response response() {
    CurrentLeaderHintCollector hints =
        new CurrentLeaderHintCollector(partitions, context.listenerName(), context.version() >= 16);
    List<Fetch.Response.PartitionData> partitionResponses = new ArrayList<>(results.size());
    for (PartitionFetchResult result : results) {
      if (replica != null && result.topic() != null && result.sizeInBytes() > 0) {
        int partition = result.target().request().partition();
        replica.onSent(result.topic(), partition, result.sizeInBytes());
      }
      partitionResponses.add(result.toResponse(context.version(), hints));
      recordMetrics(result);
      if ((result.error() == ErrorCode.KAFKA_STORAGE_ERROR
              || result.error() == ErrorCode.CORRUPT_MESSAGE)
          && result.topic() != null) {
        partitions.onUnreadable(result.topic(), result.target().request().partition());
      }
    }
    FetchContext.Result outcome = fetchContext.finish(partitionResponses);
    if (outcome.error() != ErrorCode.NONE) {
      discard();
      return FetchHandler.errorResponse(outcome.error(), outcome.sessionId());
    }
    // This response brings the client fully up to date on the partitions in caughtUp. Mark them
    // as idle, so that later fetches skip them until they change. Those that returned an error
    // stay active.
    caughtUp.removeIf(entry -> !entry.isUpToDate());
    park(caughtUp);
    return new Fetch.Response(
        0,
        ErrorCode.NONE.code(),
        outcome.sessionId(),
        byTopic(partitionResponses, outcome),
        context.version() >= 16 ? hints.endpoints(Fetch.Response.NodeEndpoint::new) : List.of());
  }

  private void recordMetrics(PartitionFetchResult result) {
    if (result.isRejectedBeforeRead()) {
      return;
    }
    BrokerTopicMetrics metrics = partitions.metrics(result.topic());
    metrics.onFetched(result.sizeInBytes(), replica != null);
    if (sawReassignment
        && replica != null
        && result.sizeInBytes() > 0
        && result.topic() != null
        && partitions.isAdding(
            result.topic(), result.target().request().partition(), replica.brokerId())) {
      metrics.onFetchedForReassignment(result.sizeInBytes());
    }
  }

  /**
   * Groups adjacent partitions of the same topic into one response entry. In a fetch session a
   * topic's partitions need not be adjacent, so a topic can get several entries.
   */
  private List<Fetch.Response.FetchableTopicResponse> byTopic(
      List<Fetch.Response.PartitionData> partitionResponses, FetchContext.Result outcome) {
    List<Fetch.Response.FetchableTopicResponse> topics = new ArrayList<>(1);
    FetchRequestPartition last = null;
    List<Fetch.Response.PartitionData> topicPartitions = List.of();
    for (int i = 0; i < partitionResponses.size(); i++) {
      if (!outcome.included().get(i)) {
        // The incremental response omits this partition. It has no records to send, so release its
        // read result.
        results.get(i).release();
        continue;
      }
      FetchRequestPartition target = results.get(i).target();
      if (last == null
          || !last.topicId().equals(target.topicId())
          || !last.topic().equals(target.topic())) {
        topicPartitions = new ArrayList<>(2);
        topics.add(
            new Fetch.Response.FetchableTopicResponse(
                target.topic(), target.topicId(), topicPartitions));
        last = target;
      }
      topicPartitions.add(partitionResponses.get(i));
    }
    return topics;
  }
}
