package io.castellan.server.kafka.handler;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.fetch.FetchScope;
import io.castellan.server.kafka.fetch.FetchTarget;
import io.castellan.server.kafka.log.AbortedTxn;
import io.castellan.server.kafka.log.Isolation;
import io.castellan.server.kafka.log.LeaderEpochs;
import io.castellan.server.kafka.log.LogRead;
import io.castellan.server.kafka.log.LogSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.FetchWait;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass of a fetch over its partitions. It owns the slices that it read until {@link #response}
 * passes them on or {@link #discard} releases them. Owned by the request, which may hand it from
 * one thread to another.
 *
 * <p>The pass starts on the event loop, which must not block on disk. The first read that might
 * block is deferred, and so is every later partition with records, because each partition's byte
 * budget depends on those before it. {@link #readPutOff} performs the deferred reads.
 */
final class FetchRound {
  /** A deferred read and the index of its result. */
  private record PutOff(int index, String topic, FetchTarget target, LogView view) {}

  private static final Logger log = LoggerFactory.getLogger(FetchRound.class);

  /** The first version that supports zstd (KIP-110). */
  private static final int FIRST_WITH_ZSTD = 10;

  /** The first version that supports record batches (magic 2). */
  static final int FIRST_WITH_BATCHES = 4;

  private final PartitionLookup partitions;
  private final RequestContext context;
  private final FetchScope scope;
  private final FetchReader reader;
  private final Isolation isolation;
  private final @Nullable FetchingReplica replica;
  private final boolean byId;
  private final List<FetchWait.Watch> watches = new ArrayList<>();
  private final List<FetchingReplica.Settled> settled = new ArrayList<>();
  private final List<FetchReading> readings;
  private final List<PutOff> putOff = new ArrayList<>();
  private int remainingBytes;
  private long bytes;
  private final int minBytes;

  /**
   * Available bytes that exceed their partition's limit, counted only until the fetch's minimum is
   * reached.
   */
  private long withheldBytes;

  private boolean mustAnswer;
  private boolean keepsUp;

  /** Whether some data came from a segment that is followed by more readable segments. */
  private boolean inOlderSegment;

  FetchRound(
      PartitionLookup partitions,
      RequestContext context,
      FetchScope scope,
      FetchReader reader,
      int minBytes,
      int maxBytes) {
    this.minBytes = minBytes;
    this.partitions = partitions;
    this.context = context;
    this.scope = scope;
    this.reader = reader;
    this.isolation = reader.isolation();
    this.replica = reader.replica();
    this.byId = context.version() >= FetchHandler.FIRST_WITH_TOPIC_IDS;
    this.readings = new ArrayList<>(scope.targets().size());
    this.remainingBytes = maxBytes;
  }

  void read() {
    mustAnswer = scope.isEmpty();
    boolean follows = replica != null && context.mayInCluster(Operation.CLUSTER_ACTION);
    if (follows) {
      context.exempt();
    }
    for (FetchTarget target : scope.targets()) {
      String name = partitions.topicName(byId, target.topic(), target.topicId());
      FetchReading reading =
          name == null
              ? FetchReading.failed(null, target, ErrorCode.UNKNOWN_TOPIC_ID)
              : follows || (replica == null && context.mayWithTopic(Operation.READ, name))
                  ? read(name, target)
                  : FetchReading.failed(name, target, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      mustAnswer |= reading.isNewsInItself();
      readings.add(reading);
    }
    if (replica != null) {
      replica.report();
    }
  }

  private FetchReading read(String topic, FetchTarget target) {
    Fetch.Request.Partition wanted = target.wanted();
    PartitionLookup.Found found =
        partitions.readable(topic, wanted.partition(), reader.anyReplica());
    PartitionProxy partition = found.partition();
    if (partition == null) {
      return FetchReading.failed(topic, target, found.error());
    }
    PartitionRole role = partition.role();
    ErrorCode fenced = role.compareEpoch(wanted.currentLeaderEpoch());
    if (fenced != ErrorCode.NONE) {
      return FetchReading.failed(topic, target, fenced);
    }
    if (replica != null && !role.replicas().contains(replica.brokerId())) {
      return FetchReading.failed(topic, target, replica.unknownTo(wanted));
    }
    ErrorCode unknown = judgeFormat(partition);
    if (unknown != ErrorCode.NONE) {
      return FetchReading.failed(topic, target, unknown);
    }
    int nearer = partition.isEverywhere(wanted.fetchOffset()) ? nearer(role) : -1;
    if (nearer >= 0) {
      return FetchReading.elsewhere(topic, target, partition.view(), nearer);
    }
    boolean toTheEnd = isolation == Isolation.LOG_END;
    long bytesBefore = // read before the view; see FetchWait
        toTheEnd ? partition.appendedBytes() : partition.readableBytes();
    LogView view = partition.view();
    if (wanted.lastFetchedEpoch() >= 0) {
      LeaderEpochs.Entry end = view.endOffsetForEpoch(wanted.lastFetchedEpoch());
      if (end.epoch() == LeaderEpochs.UNDEFINED_EPOCH) {
        return FetchReading.failed(topic, target, ErrorCode.OFFSET_OUT_OF_RANGE);
      }
      if (end.epoch() < wanted.lastFetchedEpoch() || end.startOffset() < wanted.fetchOffset()) {
        return FetchReading.diverged(topic, target, view, end);
      }
    }
    if (replica != null && replica.isHeldBack(partition, role)) {
      replica.has(partition, role.leaderEpoch(), wanted);
      // no watch: only time lifts the throttle
      return FetchReading.of(topic, target, view, null, 0, null);
    }
    FetchWait.Watch watch =
        new FetchWait.Watch(
            partition,
            bytesBefore,
            toTheEnd,
            isolation == Isolation.COMMITTED ? view.lastStableOffset() : -1,
            view.lastStableOffset() < view.highWatermark());
    if (replica != null && replica.isSettled(role, view, wanted)) {
      settled.add(new FetchingReplica.Settled(target, partition, role.leaderEpoch(), view, watch));
    } else {
      watches.add(watch);
    }
    FetchReading reading = readOrPutOff(topic, target, view);
    if (replica != null && reading.error() == ErrorCode.NONE) {
      replica.has(partition, role.leaderEpoch(), wanted);
    }
    return reading;
  }

  /**
   * Returns an in-sync replica in the consumer's rack, or -1 if there is none or this broker is in
   * that rack (KIP-392). Call it only for offsets that every in-sync replica has, or the consumer
   * would be redirected back and forth forever.
   */
  private int nearer(PartitionRole role) {
    return reader.anyReplica() && !reader.rack().isEmpty() && role.leads()
        ? partitions.nearer(role.isr(), reader.rack(), context.clientId().hashCode())
        : -1;
  }

  private FetchReading readOrPutOff(String topic, FetchTarget target, LogView view) {
    FetchReading reading =
        putOff.isEmpty() || !view.hasRecordsAt(target.wanted().fetchOffset(), isolation)
            ? readLog(topic, target, view, false)
            : null;
    if (reading != null) {
      return reading;
    }
    putOff.add(new PutOff(readings.size(), topic, target, view));
    return FetchReading.of(topic, target, view, null, 0, null);
  }

  /** Returns whether no read was deferred. */
  boolean isRead() {
    return putOff.isEmpty();
  }

  /** Performs the deferred reads. May block on disk, so it must not run on an event loop. */
  void readPutOff() {
    for (PutOff one : putOff) {
      FetchReading reading =
          one.view.isCutSince() // leadership was lost while the read was queued
              ? FetchReading.failed(one.topic, one.target, ErrorCode.NOT_LEADER_OR_FOLLOWER)
              : requireNonNull(readLog(one.topic, one.target, one.view, true));
      mustAnswer |= reading.isNewsInItself();
      readings.set(one.index, reading);
    }
    putOff.clear();
  }

  /**
   * Reads one partition's log. Returns null if the read would block and blocking is not allowed.
   */
  private @Nullable FetchReading readLog(
      String topic, FetchTarget target, LogView view, boolean mayWait) {
    Fetch.Request.Partition wanted = target.wanted();
    int maxBytes = Math.min(Math.max(wanted.partitionMaxBytes(), 0), remainingBytes);
    // Before version 3 every partition returns data; an oversized first message is truncated when
    // it is sent.
    boolean wholeFirstBatch = context.version() < 3 ? maxBytes > 0 : bytes == 0;
    LogSlice slice = null;
    try {
      LogRead read = view.read(wanted.fetchOffset(), maxBytes, isolation, wholeFirstBatch, mayWait);
      if (read == null) {
        return null;
      }
      if (read.error() != ErrorCode.NONE) {
        return FetchReading.failed(topic, target, read.error());
      }
      slice = read.slice();
      List<AbortedTxn> aborted = null;
      if (isolation == Isolation.COMMITTED) {
        aborted = slice == null ? List.of() : view.abortedTxns(wanted.fetchOffset(), slice);
      }
      if (slice != null) {
        bytes += slice.sizeInBytes();
        keepsUp = keepsUp || slice.isJustWritten();
        inOlderSegment |= slice.isBeforeSegmentOf(isolation);
        remainingBytes = Math.max(0, remainingBytes - slice.sizeInBytes());
        if (slice.sizeInBytes() >= maxBytes && !isEnough()) {
          withheldBytes += withheld(view, wanted.fetchOffset(), slice, mayWait);
        }
      }
      FetchReading found = FetchReading.of(topic, target, view, slice, maxBytes, aborted);
      slice = null;
      return found;
    } catch (StorageException e) {
      log.error("Failed to read the log partition={}-{}", topic, wanted.partition(), e);
      return FetchReading.failed(topic, target, ErrorCode.KAFKA_STORAGE_ERROR);
    } finally {
      if (slice != null) {
        slice.release();
      }
    }
  }

  /**
   * Returns the number of available bytes after a slice that was cut short by its limit. They count
   * towards the minimum, because waiting cannot make this partition's part of the response larger.
   */
  private int withheld(LogView view, long offset, LogSlice slice, boolean mayWait) {
    int wanted = (int) Math.min(slice.sizeInBytes() + missingBytes(), Integer.MAX_VALUE);
    LogRead longer = view.read(offset, wanted, isolation, true, mayWait);
    LogSlice all = longer == null ? null : longer.slice();
    if (all == null) {
      return 0;
    }
    int ready = all.sizeInBytes();
    all.release();
    return Math.max(0, ready - slice.sizeInBytes());
  }

  /** Returns the error if a client of this version cannot read the partition's format, or NONE. */
  private ErrorCode judgeFormat(PartitionProxy partition) {
    if (context.version() < FIRST_WITH_ZSTD
        && partition.config().compressionType().equals(Compression.ZSTD.codecName())) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return context.version() < FIRST_WITH_BATCHES
            && (replica != null || !partition.config().conversion().downConversion())
        ? ErrorCode.UNSUPPORTED_VERSION
        : ErrorCode.NONE;
  }

  /**
   * Down-converts the results for an old client. May block on disk, so it must not run on an event
   * loop.
   *
   * @param executor converts the remaining data while the response is sent
   */
  void convert(Executor executor) {
    FetchConversion conversion = new FetchConversion(context.version(), isolation, executor);
    bytes = 0;
    for (int i = 0; i < readings.size(); i++) {
      FetchReading before = readings.get(i);
      LogSlice slice = before.slice();
      LogView view = before.view();
      if (slice != null && view != null) {
        // Give up ownership first, so that the slice is not released twice if the conversion
        // throws.
        readings.set(i, before.withoutSlice());
        FetchReading converted = conversion.convert(before, slice, view);
        readings.set(i, converted);
        mustAnswer |= converted.error() != ErrorCode.NONE;
        bytes += converted.sizeInBytes();
      }
    }
  }

  /** Returns whether all results can be sent without blocking on disk. */
  boolean isAtHand() {
    for (FetchReading reading : readings) {
      // a plain loop, because this runs on the event loop for every fetch
      if (!reading.isAtHand()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Loads the results into the page cache. May block on disk, so it must not run on an event loop.
   */
  void bring(Backfill backfill) {
    readings.replaceAll(reading -> reading.brought(backfill));
  }

  /**
   * Returns whether some of the data was written recently, which means that the client is caught
   * up.
   */
  boolean keepsUp() {
    return keepsUp;
  }

  /** Returns whether the fetch must complete immediately, regardless of its size. */
  boolean mustAnswer() {
    return mustAnswer;
  }

  /**
   * Returns whether the fetch need not wait for more records. A slice never spans segments, so as
   * in Apache Kafka old segments are returned one at a time, however small they are.
   */
  boolean isEnough() {
    return missingBytes() <= 0 || inOlderSegment;
  }

  /** Returns how many more bytes must be appended to reach the fetch's minimum. */
  long missingBytes() {
    return minBytes - bytes - withheldBytes;
  }

  /** Returns the number of bytes read. */
  long bytes() {
    return bytes;
  }

  /**
   * Returns the partitions to watch while the fetch is delayed. A partition that a follower has
   * fully replicated, and whose high watermark it knows, is parked instead, so that later fetches
   * skip it.
   */
  List<FetchWait.Watch> watches() {
    if (settled.isEmpty()) {
      return watches; // always the case for consumers
    }
    List<FetchingReplica.Settled> told =
        settled.stream().filter(FetchingReplica.Settled::isTold).toList();
    boolean rest = rest(told);
    for (FetchingReplica.Settled one : settled) {
      if (!rest || !one.isTold()) {
        watches.add(one.watch());
      }
    }
    return watches;
  }

  private boolean rest(List<FetchingReplica.Settled> told) {
    if (replica == null
        || told.isEmpty()
        || !scope.rest(told.stream().map(FetchingReplica.Settled::target).toList())) {
      return false;
    }
    replica.rest(told);
    return true;
  }

  /** Releases the slices that were read. */
  void discard() {
    readings.forEach(FetchReading::release);
  }

  /** Builds the response, which takes ownership of the slices. */
  Fetch.Response response(Traffic traffic) {
    LeaderHints hints =
        new LeaderHints(partitions, context.listenerName(), context.version() >= 16);
    List<Fetch.Response.PartitionData> answers = new ArrayList<>(readings.size());
    traffic.onFetch(readings.size());
    for (FetchReading reading : readings) {
      if (replica != null && reading.topic() != null && reading.sizeInBytes() > 0) {
        int partition = reading.target().wanted().partition();
        replica.onSent(reading.topic(), partition, reading.sizeInBytes());
      }
      answers.add(reading.answer(context.version(), hints));
      if (reading.error() != ErrorCode.NONE) {
        traffic.onFetchFailed();
      }
      if (reading.error() == ErrorCode.KAFKA_STORAGE_ERROR && reading.topic() != null) {
        partitions.onUnreadable(reading.topic(), reading.target().wanted().partition());
      }
    }
    if (replica == null) {
      traffic.onFetched(bytes);
    } else {
      traffic.onReplicated(bytes);
    }
    FetchScope.Outcome outcome = scope.finish(answers);
    if (outcome.error() != ErrorCode.NONE) {
      discard();
      return FetchHandler.failed(outcome.error(), outcome.sessionId());
    }
    rest(settled); // this response gives the follower their latest state
    return new Fetch.Response(
        0,
        ErrorCode.NONE.code(),
        outcome.sessionId(),
        byTopic(answers, outcome),
        context.version() >= 16 ? hints.endpoints(Fetch.Response.NodeEndpoint::new) : List.of());
  }

  /**
   * Groups adjacent partitions of the same topic into one entry. In a session, a topic's partitions
   * need not be adjacent.
   */
  private List<Fetch.Response.FetchableTopicResponse> byTopic(
      List<Fetch.Response.PartitionData> answers, FetchScope.Outcome outcome) {
    List<Fetch.Response.FetchableTopicResponse> topics = new ArrayList<>();
    FetchTarget last = null;
    List<Fetch.Response.PartitionData> ofTopic = List.of();
    for (int i = 0; i < answers.size(); i++) {
      if (!outcome.included().get(i)) {
        readings.get(i).release(); // it holds no records, or it would be included
        continue;
      }
      FetchTarget target = readings.get(i).target();
      if (last == null
          || !last.topicId().equals(target.topicId())
          || !last.topic().equals(target.topic())) {
        ofTopic = new ArrayList<>();
        topics.add(
            new Fetch.Response.FetchableTopicResponse(target.topic(), target.topicId(), ofTopic));
        last = target;
      }
      ofTopic.add(answers.get(i));
    }
    return topics;
  }
}
