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
 * The partitions that this broker leads, as share groups read them. From any thread; answers come
 * on the partition's lane, and must only hand over to another thread.
 */
public final class ShareLeaders implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ShareLeaders.class);

  private final LaneGroup lanes;
  private final StateStore store;
  private final DeadLetters deadLetters;
  private final Function<String, ShareSettings> settings;

  /** Each is looked up, made and removed on its own lane only. */
  private final Map<ShareKey, ShareSeat> seats = new ConcurrentHashMap<>();

  private final AtomicBoolean started = new AtomicBoolean();

  /**
   * @param lanes not started: they are when the first group comes, and closed with this
   * @param store has the groups' state
   * @param deadLetters keeps what groups give up
   * @param settings of a group, by its name, as they are now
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
   * Hand records of a partition to a member.
   *
   * @param maxBytes how much to read; the first batch may be larger
   * @param wake woken, if there is nothing now, when records come back that others had; those that
   *     are appended are for the caller to await
   * @param found told what the member gets, which is nothing while the state cannot be read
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
                    log.error("read failed partition={}", asked.topicPartition(), e);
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
   * See {@link ShareReader#readyBytes}. An error counts as enough, so that the fetch reports it.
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
   * What a member is told who cannot be served now. That the coordinator of the state is away, or
   * has not heard of the group yet, means nothing to him: there are no records for the moment.
   */
  private static ErrorCode toMember(ErrorCode error) {
    return switch (error) {
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, UNKNOWN_TOPIC_OR_PARTITION -> error;
      case FENCED_LEADER_EPOCH -> ErrorCode.NOT_LEADER_OR_FOLLOWER;
      default -> ErrorCode.NONE;
    };
  }

  /** See {@link io.castellan.server.kafka.share.SharePartition#acknowledge}. */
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

  /** What a member is told who says what becomes of records, when nothing is known of them. */
  private static ErrorCode toSpeaker(ErrorCode error) {
    ErrorCode told = toMember(error);
    return told != ErrorCode.NONE
        ? told
        : error == ErrorCode.INVALID_REQUEST
            ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            : ErrorCode.COORDINATOR_NOT_AVAILABLE;
  }

  /** See {@link io.castellan.server.kafka.share.SharePartition#release}. */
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

  /** Nobody of a group reads here any more. */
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

  /** What holds for a group. */
  public ShareSettings settings(String groupId) {
    return settings.apply(groupId);
  }

  @Override
  public void close() {
    lanes.close();
  }
}
