package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.share.GivenUp;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.SharePartition;
import io.castellan.server.kafka.share.ShareSettings;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import io.castellan.server.storage.StorageException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds one share partition on its leader. The state is read from the share coordinator on first
 * use, and unloaded when leadership moves, the state is fenced, or it has been idle for a while.
 * Owned by its lane.
 */
final class ShareSeat {
  private static final Logger log = LoggerFactory.getLogger(ShareSeat.class);

  /**
   * How long an unused share partition stays loaded. Reloading it costs one share coordinator
   * request.
   */
  private static final long IDLE_MS = 300_000;

  /**
   * The delay after waking a member before checking for unclaimed records. Doubles on each check.
   */
  private static final long LOOK_AGAIN_MS = 10;

  private final ShareKey key;
  private final Lane lane;
  private final StateStore store;
  private final DeadLetters deadLetters;
  private final Supplier<ShareSettings> settings;
  private final Consumer<ShareSeat> whenVacant;
  private final List<Waiting> waiting = new ArrayList<>();
  private final ArrayDeque<ShareWake> wakes = new ArrayDeque<>();
  private @Nullable PartitionProxy partition;
  private @Nullable SharePartition core;
  private int leaderEpoch = -1;
  private boolean loading;

  /** Whether the group has no more share sessions on this broker. */
  private boolean dismissed;

  private boolean looksAgain;

  private @Nullable Timer alarm;
  private long alarmAtMs = Long.MAX_VALUE;
  private long usedMs;

  /** An operation on the loaded share partition. */
  interface Task {
    /** Runs the operation on the lane. */
    void run(SharePartition core, PartitionProxy partition, ShareSettings settings, long nowMs);
  }

  private record Waiting(Task task, Consumer<ErrorCode> refused) {}

  /**
   * Creates an empty holder.
   *
   * @param whenVacant runs on the lane when nothing is loaded, loading or queued
   */
  ShareSeat(
      ShareKey key,
      Lane lane,
      StateStore store,
      DeadLetters deadLetters,
      Supplier<ShareSettings> settings,
      Consumer<ShareSeat> whenVacant) {
    this.key = key;
    this.lane = lane;
    this.store = store;
    this.deadLetters = deadLetters;
    this.settings = settings;
    this.whenVacant = whenVacant;
  }

  private long now() {
    return lane.clock().monotonicMs();
  }

  /**
   * Runs a task on the share partition, reading its state first if necessary.
   *
   * @param refused called instead if the task cannot run
   */
  void use(PartitionProxy asked, Task task, Consumer<ErrorCode> refused) {
    usedMs = now();
    dismissed = false;
    PartitionRole role = asked.role();
    if (core != null && !stillLeads(asked, role, core)) {
      empty(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (!role.leads()) {
      refused.accept(role.error());
      vacate();
    } else if (core != null) {
      task.run(core, asked, settings.get(), now());
      arm();
    } else {
      waiting.add(new Waiting(task, refused));
      if (!loading) {
        load(asked, role.leaderEpoch());
      }
    }
  }

  /**
   * Returns whether no other broker can have led the partition since the state was read. In
   * ZooKeeper mode the leader epoch also rises when a follower stops, and acquisitions must survive
   * that. An increase by one leaves no epoch for another leader; after a larger gap the state is
   * read again. Writes keep using the epoch of the read, which is lower than that of any later
   * leader.
   */
  private boolean stillLeads(PartitionProxy asked, PartitionRole role, SharePartition current) {
    if (!role.leads() || !asked.equals(partition) || current.isFenced()) {
      return false;
    }
    if (role.leaderEpoch() == leaderEpoch + 1) {
      leaderEpoch++;
    }
    return role.leaderEpoch() == leaderEpoch;
  }

  /** Runs a task only if the share partition is loaded. */
  void useIfLoaded(Task task) {
    if (core != null && partition != null) {
      task.run(core, partition, settings.get(), now());
      arm();
    }
  }

  private void load(PartitionProxy asked, int epoch) {
    loading = true;
    store.read(
        key, epoch, (error, state) -> lane.execute(() -> onRead(asked, epoch, error, state)));
  }

  private void onRead(
      PartitionProxy asked, int epoch, ErrorCode error, @Nullable StoredState state) {
    loading = false;
    List<Waiting> all = List.copyOf(waiting);
    waiting.clear();
    if (state == null) {
      log.debug(
          "Failed to read share partition state from the share coordinator key={} error={}",
          key,
          error);
      refuse(all, error);
      return;
    }
    boolean begins = state.startOffset() == StoredState.NO_OFFSET;
    StoredState known;
    try {
      known = begins ? state.from(firstOffset(asked)) : state;
    } catch (StorageException e) {
      log.error(
          "Failed to read the log to determine the start offset of a share partition key={}",
          key,
          e);
      refuse(all, ErrorCode.KAFKA_STORAGE_ERROR);
      return;
    }
    SharePartition[] self = new SharePartition[1];
    SharePartition fresh =
        new SharePartition(
            key,
            settings,
            epoch,
            known,
            write ->
                store.write(write, outcome -> lane.execute(() -> onWritten(self[0], outcome))));
    self[0] = fresh;
    core = fresh;
    partition = asked;
    leaderEpoch = epoch;
    if (begins) {
      fresh.keepStart(now());
    }
    log.debug("Loaded share partition state key={} startOffset={}", key, known.startOffset());
    keepGivenUp(fresh, asked);
    all.forEach(one -> use(asked, one.task, one.refused));
  }

  private long firstOffset(PartitionProxy asked) {
    return ShareReader.firstOffset(asked.view(), settings.get(), lane.clock().wallClockMs());
  }

  private void refuse(List<Waiting> all, ErrorCode error) {
    all.forEach(one -> one.refused.accept(error));
    vacate();
  }

  private void onWritten(SharePartition writer, ErrorCode error) {
    if (!writer.equals(core)) {
      return; // the share partition was unloaded in the meantime
    }
    boolean decided = writer.onWritten(error, now());
    if (writer.isFenced()) {
      log.info(
          "Share partition was fenced by the share coordinator and will be reloaded key={}"
              + " error={}",
          key,
          error);
      empty(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    } else if (decided) {
      PartitionProxy read = partition;
      if (read != null) {
        keepGivenUp(writer, read);
      }
      if (!wakes.isEmpty()) {
        wakeForRecords(writer, LOOK_AGAIN_MS);
      }
    }
    if (dismissed) {
      dismiss();
    }
    arm();
  }

  private void keepGivenUp(SharePartition from, PartitionProxy read) {
    for (GivenUp records : from.takeGivenUp()) {
      deadLetters.keep(key, read, records, () -> lane.execute(() -> onKept(from, records)));
    }
  }

  private void onKept(SharePartition from, GivenUp records) {
    if (from.equals(core)) {
      from.onKept(records, now());
      arm();
    }
  }

  /**
   * Unloads the share partition once its pending writes complete, because the group has no more
   * sessions here. The group may be deleted, or its offsets reset, before it fetches again.
   */
  void dismiss() {
    dismissed = true;
    if (core != null && core.isIdle()) {
      empty(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
  }

  /** Registers a waiting fetch, to be woken when records may have become available. */
  void await(ShareWake wake) {
    wakes.removeIf(ShareWake::isDone);
    wakes.add(wake);
  }

  /**
   * Wakes at most one waiting fetch per available record, longest waiting first. Hundreds may be
   * waiting, each woken fetch retries all its partitions, and most writes only complete records
   * without making any available.
   *
   * <p>A woken fetch may be satisfied by other partitions and leave the records here, so
   * availability is checked again shortly afterwards.
   */
  private void wakeForRecords(SharePartition current, long againMs) {
    PartitionProxy read = partition;
    if (read == null) {
      return;
    }
    long left = current.available(read.view().limit(ShareReader.isolation(settings.get())));
    boolean looks = false;
    while (left > 0 && !wakes.isEmpty()) {
      ShareWake first = wakes.remove();
      if (!first.isDone()) {
        first.wake();
        left--;
        looks = true;
      }
    }
    if (looks && !looksAgain && !wakes.isEmpty()) {
      looksAgain = true;
      var unused = lane.schedule(againMs, () -> lookAgain(current, 2 * againMs));
    }
  }

  private void lookAgain(SharePartition before, long againMs) {
    looksAgain = false;
    if (before.equals(core)) {
      wakeForRecords(before, againMs);
    }
  }

  private void wake() {
    List<ShareWake> all = List.copyOf(wakes);
    wakes.clear();
    all.forEach(ShareWake::wake);
  }

  private void empty(ErrorCode error) {
    SharePartition before = core;
    core = null;
    partition = null;
    if (alarm != null) {
      alarm.cancel();
      alarm = null;
    }
    alarmAtMs = Long.MAX_VALUE;
    if (before != null) {
      before.abandon(error);
    }
    wake();
    vacate();
  }

  /**
   * Removes this holder unless the current task has started a reload. That happens after a leader
   * epoch change, and there must never be two holders for one share partition.
   */
  private void vacate() {
    lane.execute(
        () -> {
          if (core == null && !loading && waiting.isEmpty()) {
            wake();
            whenVacant.accept(this);
          }
        });
  }

  private void arm() {
    SharePartition current = core;
    if (current == null) {
      return;
    }
    long wakeAtMs = Math.min(current.wakeAtMs(), usedMs + IDLE_MS);
    if (wakeAtMs < alarmAtMs) {
      if (alarm != null) {
        alarm.cancel();
      }
      alarmAtMs = wakeAtMs;
      alarm = lane.schedule(wakeAtMs - now(), this::onAlarm);
    }
  }

  private void onAlarm() {
    alarm = null;
    alarmAtMs = Long.MAX_VALUE;
    SharePartition current = core;
    PartitionProxy asked = partition;
    if (current == null || asked == null) {
      return;
    }
    if (!stillLeads(asked, asked.role(), current)) {
      empty(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    current.onTime(now());
    if (now() >= usedMs + IDLE_MS) {
      if (current.isIdle()) {
        empty(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        return;
      }
      usedMs = now();
    }
    arm();
  }
}
