package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.share.Acknowledgement;
import io.castellan.server.kafka.share.AcquireWish;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.ShareSettings;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the share partitions of the topic partitions that this broker leads. Thread-safe.
 * Callbacks run on the share partition's lane and must only hand off to another thread.
 */
public final class ShareLeaders implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ShareLeaders.class);

  private final LaneGroup lanes;
  private final StateStore store;
  private final DeadLetters deadLetters;
  private final Function<String, ShareSettings> settings;

  /** The share partition holders. Each is looked up, created and removed only on its own lane. */
  private final Map<ShareKey, ShareSeat> seats = new ConcurrentHashMap<>();

  private final AtomicBoolean started = new AtomicBoolean();

  /**
   * Creates a manager.
   *
   * @param lanes unstarted lanes, which are started on first use and closed with this manager
   * @param store reads and writes share partition state
   * @param settings looks up a group's current config by group id
   */
  public ShareLeaders(
      LaneGroup lanes,
      StateStore store,
      DeadLetters deadLetters,
      Function<String, ShareSettings> settings) {
    this.lanes = lanes;
    this.store = store;
    this.deadLetters = deadLetters;
    this.settings = settings;
  }

  private interface Visit {
    void run(ShareSeat seat);
  }

  private Lane lane(ShareKey key) {
    if (!started.get() && started.compareAndSet(false, true)) {
      lanes.start();
    }
    return lanes.of(key.hashCode());
  }

  private void visit(ShareKey key, Visit visit) {
    Lane lane = lane(key);
    lane.execute(
        () ->
            visit.run(
                seats.computeIfAbsent(
                    key,
                    absent ->
                        new ShareSeat(
                            key,
                            lane,
                            store,
                            deadLetters,
                            () -> settings.apply(key.groupId()),
                            vacant -> seats.remove(key, vacant)))));
  }

  /**
   * Acquires records of a partition for a member.
   *
   * @param maxBytes the maximum number of bytes to read; the first batch may exceed it
   * @param wake registered if nothing is acquired, and woken when released records become
   *     available; the caller must wait for new appends itself
   * @param found receives the result, which is empty while the share state cannot be read
   */
  public void fetch(
      ShareKey key,
      PartitionProxy partition,
      AcquireWish wish,
      int maxBytes,
      ShareWake wake,
      Consumer<ShareReading> found) {
    visit(
        key,
        seat ->
            seat.use(
                partition,
                (core, asked, now, nowMs) -> {
                  ShareReading reading;
                  try {
                    reading = ShareReader.read(core, asked.view(), now, wish, maxBytes, nowMs);
                  } catch (StorageException e) {
                    log.error(
                        "Failed to read the log for a share fetch partition={}",
                        asked.topicPartition(),
                        e);
                    reading = ShareReading.nothing(ErrorCode.KAFKA_STORAGE_ERROR);
                  }
                  if (reading.slice() == null) {
                    seat.await(wake);
                  }
                  found.accept(reading);
                },
                error -> found.accept(ShareReading.nothing(toMember(error)))));
  }

  /**
   * Reports how many bytes a fetch could return; see {@link ShareReader#readyBytes}. An error
   * counts as enough bytes, so that the fetch reports it.
   */
  public void readyBytes(
      ShareKey key, PartitionProxy partition, int wantedBytes, IntConsumer ready) {
    visit(
        key,
        seat ->
            seat.use(
                partition,
                (core, asked, now, nowMs) -> {
                  int bytes;
                  try {
                    bytes = ShareReader.readyBytes(core, asked.view(), now, wantedBytes);
                  } catch (StorageException loggedByTheFetch) {
                    bytes = wantedBytes;
                  }
                  ready.accept(bytes);
                },
                error -> ready.accept(wantedBytes)));
  }

  /**
   * Maps an error to the ShareFetch error. An unavailable share coordinator or an uninitialized
   * share partition just yields an empty response.
   */
  private static ErrorCode toMember(ErrorCode error) {
    return switch (error) {
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, UNKNOWN_TOPIC_OR_PARTITION -> error;
      case FENCED_LEADER_EPOCH -> ErrorCode.NOT_LEADER_OR_FOLLOWER;
      default -> ErrorCode.NONE;
    };
  }

  /**
   * Applies acknowledgements; see {@link
   * io.castellan.server.kafka.share.SharePartition#acknowledge}.
   */
  public void acknowledge(
      ShareKey key,
      PartitionProxy partition,
      String memberId,
      List<Acknowledgement> all,
      Consumer<ErrorCode> answer) {
    visit(
        key,
        seat ->
            seat.use(
                partition,
                (core, asked, now, nowMs) -> core.acknowledge(memberId, all, answer, nowMs),
                error -> answer.accept(toSpeaker(error))));
  }

  /** Maps an error to the acknowledgement error for a share partition that could not be loaded. */
  private static ErrorCode toSpeaker(ErrorCode error) {
    ErrorCode told = toMember(error);
    return told != ErrorCode.NONE
        ? told
        : error == ErrorCode.INVALID_REQUEST
            ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            : ErrorCode.COORDINATOR_NOT_AVAILABLE;
  }

  /**
   * Releases a member's records; see {@link
   * io.castellan.server.kafka.share.SharePartition#release}.
   */
  public void release(ShareKey key, String memberId) {
    lane(key)
        .execute(
            () -> {
              ShareSeat seat = seats.get(key);
              if (seat != null) {
                seat.useIfLoaded((core, asked, now, nowMs) -> core.release(memberId, nowMs));
              }
            });
  }

  /** Evicts the share partitions of a group that has no more share sessions on this broker. */
  public void dismiss(String groupId) {
    for (ShareKey key : seats.keySet()) {
      if (key.groupId().equals(groupId)) {
        lane(key)
            .execute(
                () -> {
                  ShareSeat seat = seats.get(key);
                  if (seat != null) {
                    seat.dismiss();
                  }
                });
      }
    }
  }

  /** Returns a group's current config. */
  public ShareSettings settings(String groupId) {
    return settings.apply(groupId);
  }

  @Override
  public void close() {
    lanes.close();
  }
}
