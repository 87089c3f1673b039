package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.CommitRequest;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.assignor.RangeAssignor;
import io.castellan.server.kafka.group.assignor.UniformAssignor;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.group.classic.GroupRecords;
import io.castellan.server.kafka.group.classic.GroupSnapshot;
import io.castellan.server.kafka.group.classic.GroupState;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a group coordinator with its log and topic metadata. A seed determines the order of
 * events and the injected faults: failovers between any two appends, failed appends, and appends
 * that time out after succeeding.
 */
final class GroupWorld {
  static final String GROUP = "g";
  static final int SESSION_MS = 45_000;
  static final int HEARTBEAT_MS = 5_000;

  final Random random;
  final GroupMutation mutation;
  long nowMs = 1_000_000;

  /** The number of expressions that one resolution handles before it times out. */
  int searchLimit = Integer.MAX_VALUE;

  /** An expression on which every resolution times out. */
  String endless = "-";

  int assignmentIntervalMs = ConsumerRules.BY_SIZE;

  /** The maximum group size. Takes effect at the next {@link #failOver}. */
  int maxMembers = 100;

  /** The migration policy. Takes effect at the next {@link #failOver}. */
  ConsumerRules.Migration migration = ConsumerRules.Migration.BIDIRECTIONAL;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean calm;

  /** The compacted log: the last record of each key, in log order. */
  private final Map<Bytes, CoordinatorRecord> log = new LinkedHashMap<>();

  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();
  private final List<Runnable> searches = new ArrayList<>();
  private ClusterImage image = ClusterImage.empty("c");

  /** The metadata that the broker sees; null if it is up to date. */
  private @Nullable ClusterImage known;

  private int suffix;
  private boolean written;
  private long lastOffset;

  /** The offset commits that were acknowledged to members. */
  private final Map<TopicPartition, Long> committed = new HashMap<>();

  /** Whether the log has offsets whose append was reported to the coordinator as failed. */
  private boolean untoldOffsets;

  private GroupShard shard;

  GroupWorld(long seed, GroupMutation mutation) {
    this.random = new Random(seed);
    this.mutation = mutation;
    grow("a", 4);
    grow("b", 3);
    this.shard = load(new Effects());
  }

  /** Restarts the coordinator on a broker that has not yet received topic metadata. */
  void restartWithoutTopics() {
    known = ClusterImage.empty("c");
    failOver();
  }

  /** Gives the broker the current topic metadata. */
  void learnTopics() {
    known = null;
  }

  ClusterImage image() {
    return image;
  }

  void grow(String topic, int partitionCount) {
    ClusterDelta delta = new ClusterDelta();
    delta.putTopic(
        new TopicImage(
            topic,
            new Uuid(1, topic.hashCode()),
            IntStream.range(0, partitionCount)
                .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                .toList()));
    image = image.apply(delta);
  }

  private GroupShard load(Effects out) {
    GroupShard fresh = empty();
    for (CoordinatorRecord record : log.values()) {
      byte[] value = record.value();
      fresh.replay(
          ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
    }
    fresh.onLoaded(0, PendingRecords.NONE, nowMs, out);
    return fresh;
  }

  /** Returns all records of the compacted log. */
  List<CoordinatorRecord> records() {
    return List.copyOf(log.values());
  }

  /** Creates a shard that has not loaded any records. */
  GroupShard empty() {
    ClassicGroups classics =
        new ClassicGroups(
            new GroupSettings(10, 60_000, 0, 100, 100, 1_000_000_000), () -> "id" + suffix++);
    Surroundings around =
        new Surroundings(
            new ConsumerRules(
                maxMembers,
                groupId -> assignmentIntervalMs,
                600_000,
                List.of(new UniformAssignor(), new RangeAssignor()),
                migration),
            groupId -> new MemberTimes(SESSION_MS, HEARTBEAT_MS),
            () -> known == null ? image : known,
            new Search(),
            classics);
    return new GroupShard(
        classics,
        1_000_000_000,
        Map.of(GroupKind.CONSUMER, (id, seat) -> new ConsumerGroup(id, around, seat)));
  }

  /** Resolves an expression to the topics whose names are substrings of it. */
  private final class Search implements TopicSearch {
    @Override
    public boolean isValid(String regex) {
      return true;
    }

    @Override
    public void search(String groupId, Collection<String> regexes, Predicate<String> visible) {
      Map<String, List<String>> found = new HashMap<>();
      regexes.stream()
          .limit(searchLimit)
          .takeWhile(regex -> !regex.equals(endless))
          .forEach(
              regex ->
                  found.put(
                      regex,
                      image.topics().keySet().stream().filter(regex::contains).sorted().toList()));
      searches.add(() -> ask((group, out) -> group.onTopicsFound(found, nowMs, out), false));
    }
  }

  /** An action on the consumer group. */
  interface Request {
    void run(ConsumerGroup group, Effects out);
  }

  void ask(Request request, boolean joins) {
    Effects out = new Effects();
    shard.ask(
        GROUP,
        GroupKind.CONSUMER,
        ConsumerGroup.class,
        joins,
        group -> request.run(group, out),
        error -> {},
        nowMs,
        out);
    carryOut(out);
  }

  /** Runs an action directly on the shard, for example a classic protocol request. */
  void askShard(BiConsumer<GroupShard, Effects> request) {
    Effects out = new Effects();
    request.accept(shard, out);
    carryOut(out);
  }

  /**
   * Commits an offset with the given member id and epoch. Each offset is greater than all earlier
   * ones.
   */
  void commit(String memberId, int epoch) {
    TopicPartition partition = new TopicPartition("a", random.nextInt(2));
    long offset = ++lastOffset;
    CommitRequest request =
        new CommitRequest(
            new Committer(memberId, null, epoch, false, true),
            null,
            List.of(
                new CommitRequest.Offset(
                    partition, new CommittedOffset(offset, -1, "", nowMs, -1))));
    askShard(
        (asked, out) ->
            asked.commit(
                GROUP,
                request,
                codes -> {
                  if (codes.get(0) == ErrorCode.NONE) {
                    committed.put(partition, offset);
                  }
                },
                nowMs,
                out));
  }

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    for (Effects.Append append : out.appends()) {
      if (mutation == GroupMutation.TELLS_BEFORE_IT_STANDS) {
        appends.add(new Effects.Append(append.records(), null, (error, atMs, next) -> {}));
        finish(append, ErrorCode.NONE);
      } else {
        appends.add(append);
      }
    }
  }

  private void finish(Effects.Append append, ErrorCode error) {
    Effects next = new Effects();
    append.whenCommitted().onCommitted(error, nowMs, next);
    carryOut(next);
  }

  /**
   * Advances time and runs one random event: an append, a regex resolution, a failover or a topic
   * change.
   */
  void step() {
    nowMs += random.nextInt(300);
    int dice = random.nextInt(calm ? 90 : mutation == GroupMutation.NONE ? 100 : 120);
    if (dice < 60) {
      write();
    } else if (dice < 80) {
      if (!searches.isEmpty()) {
        searches.remove(0).run();
      }
    } else if (dice >= 97) {
      failOver();
    } else if (dice == 96) {
      String topic = random.nextBoolean() ? "a" : "c";
      TopicImage before = image.topic(topic);
      grow(topic, before == null ? 2 : Math.min(before.partitions().size() + 1, 10));
    }
    if (shard.wakeAtMs() <= nowMs) {
      askShard((now, out) -> now.onTime(nowMs, out));
    }
  }

  /** Advances time and completes all pending appends. */
  void pass(int ms) {
    nowMs += ms;
    askShard((now, out) -> now.onTime(nowMs, out));
    while (!appends.isEmpty()) {
      write();
    }
  }

  private void write() {
    Effects.Append append = appends.poll();
    if (append == null) {
      return;
    }
    int dice = calm ? 99 : random.nextInt(100);
    if (dice < 5) {
      finish(append, ErrorCode.NOT_ENOUGH_REPLICAS);
      return;
    }
    append.records().forEach(this::store);
    written = true;
    untoldOffsets |= dice < 10 && append.records().stream().anyMatch(GroupWorld::isOffset);
    finish(append, dice < 10 ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NONE);
  }

  private static boolean isOffset(CoordinatorRecord record) {
    return ByteBuffer.wrap(record.key()).getShort() < GroupRecords.KEY_VERSION;
  }

  private void store(CoordinatorRecord record) {
    CoordinatorRecord stored =
        mutation == GroupMutation.FORGETS_WHAT_IS_GIVEN_UP ? withoutRevocations(record) : record;
    Bytes key = Bytes.wrap(stored.key());
    log.remove(key);
    if (stored.value() != null) {
      log.put(key, stored);
    }
  }

  private static CoordinatorRecord withoutRevocations(CoordinatorRecord record) {
    byte[] value = record.value();
    if (value == null || ByteBuffer.wrap(record.key()).getShort() != ConsumerRecords.CURRENT) {
      return record;
    }
    CurrentAssignment current =
        ConsumerRecords.current(
            RecordForm.read(
                ConsumerGroupCurrentMemberAssignmentRecord.Value.class,
                Unpooled.wrappedBuffer(value)));
    CurrentAssignment mutated =
        new CurrentAssignment(
            current.epoch(), current.previousEpoch(), current.state(), current.has(), Map.of());
    return new CoordinatorRecord(record.key(), ConsumerRecords.current("", "", mutated).value());
  }

  /** Fails over to a new coordinator. A random prefix of the in-flight appends reaches the log. */
  void failOver() {
    int stored = random.nextInt(appends.size() + 1);
    List<Effects.Append> underWay = new ArrayList<>(appends);
    appends.clear();
    underWay.subList(0, stored).forEach(append -> append.records().forEach(this::store));
    Effects bye = new Effects();
    shard.onUnloaded(nowMs, bye);
    bye.answers().forEach(Runnable::run);
    for (Effects.Append append : underWay) {
      Effects next = new Effects();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      next.answers().forEach(Runnable::run);
    }
    Effects out = new Effects();
    shard = load(out);
    untoldOffsets = false;
    carryOut(out);
  }

  @Nullable Group anyGroup() {
    return shard.group(GROUP);
  }

  @Nullable ConsumerGroup group() {
    return shard.group(GROUP) instanceof ConsumerGroup group ? group : null;
  }

  @Override
  public String toString() {
    ConsumerGroup group = group();
    return group == null
        ? "no group"
        : group.stateText() + " " + Description.of(group.tables, "", "") + image.topics();
  }

  boolean isQuiet() {
    return appends.isEmpty() && searches.isEmpty();
  }

  /**
   * Checks that replaying the log yields the coordinator's current state. Called after each log
   * change.
   */
  void checkReplay() {
    if (!written || !appends.isEmpty() || mutation != GroupMutation.NONE) {
      return;
    }
    written = false;
    GroupShard read = load(new Effects());
    Group living = anyGroup();
    if (living instanceof ConsumerGroup group && group.isCertain()) {
      assertEquals(
          Set.copyOf(group.tables.records()),
          read.group(GROUP) instanceof ConsumerGroup stored
              ? Set.copyOf(stored.tables.records())
              : Set.of());
    }
    if (living instanceof ClassicGroup group && group.state() == GroupState.STABLE) {
      assertEquals(timeless(group), timeless(read.group(GROUP)));
    }
    Map<TopicPartition, CommittedOffset> offsets = shard.offsets(GROUP);
    if (!untoldOffsets) {
      assertEquals(read.offsets(GROUP), offsets);
    }
    committed.forEach(
        (partition, offset) ->
            assertTrue(
                requireNonNull(offsets.get(partition)).offset() >= offset,
                "an acknowledged offset commit was lost"));
  }

  private static @Nullable GroupSnapshot timeless(@Nullable Group group) {
    if (!(group instanceof ClassicGroup classic)) {
      return null;
    }
    GroupSnapshot snapshot = classic.describe();
    return new GroupSnapshot(
        snapshot.groupId(),
        snapshot.protocolType(),
        snapshot.generation(),
        snapshot.protocolName(),
        snapshot.leaderId(),
        0,
        snapshot.members());
  }
}
