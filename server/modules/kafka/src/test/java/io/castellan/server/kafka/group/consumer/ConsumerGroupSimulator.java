package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.CommitOffsetsRequest;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.assignor.RangeAssignor;
import io.castellan.server.kafka.group.assignor.UniformAssignor;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.classic.ClassicGroupRecordSerde;
import io.castellan.server.kafka.group.classic.ClassicGroupState;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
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
final class ConsumerGroupSimulator {
  static final String GROUP = "g";
  static final int SESSION_MS = 45_000;
  static final int HEARTBEAT_MS = 5_000;

  final Random random;
  final InjectedConsumerGroupBug injectedBug;
  long nowMs = 1_000_000;

  /**
   * How many regular expressions the simulated resolver finishes per request. The remaining ones
   * are treated as timed out.
   */
  int regexResolutionLimit = Integer.MAX_VALUE;

  /** A regular expression whose matching against the topics always times out. */
  String stuckRegex = "-";

  int assignmentIntervalMs = ConsumerGroupBrokerConfig.INTERVAL_BY_GROUP_SIZE;

  /** The maximum group size. Takes effect at the next {@link #failOver}. */
  int maxMembers = 100;

  /** The migration policy. Takes effect at the next {@link #failOver}. */
  ConsumerGroupBrokerConfig.MigrationPolicy migration =
      ConsumerGroupBrokerConfig.MigrationPolicy.BIDIRECTIONAL;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean faultsDisabled;

  /** The compacted log: the last record of each key, in log order. */
  private final Map<Bytes, CoordinatorRecord> log = new LinkedHashMap<>();

  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();
  private final List<Runnable> pendingResolutions = new ArrayList<>();
  private ClusterImage image = ClusterImage.empty("c");

  /**
   * The outdated cluster metadata that the broker sees; null if the broker's metadata is up to
   * date.
   */
  private @Nullable ClusterImage brokerImage;

  private int suffix;
  private boolean written;
  private long lastOffset;

  /** The offset commits that were acknowledged to members. */
  private final Map<TopicPartition, Long> committed = new HashMap<>();

  /**
   * Whether the log contains offset commits that were written even though their append was reported
   * to the coordinator as failed.
   */
  private boolean hasUnacknowledgedOffsets;

  private GroupCoordinatorShard shard;

  ConsumerGroupSimulator(long seed, InjectedConsumerGroupBug injectedBug) {
    this.random = new Random(seed);
    this.injectedBug = injectedBug;
    setPartitionCount("a", 4);
    setPartitionCount("b", 3);
    this.shard = load(new CoordinatorResult());
  }

  /** Restarts the coordinator on a broker that has not yet received topic metadata. */
  void restartWithoutTopics() {
    brokerImage = ClusterImage.empty("c");
    failOver();
  }

  /** Ends the simulated metadata delay, so that the broker sees the current topic metadata. */
  void deliverMetadata() {
    brokerImage = null;
  }

  ClusterImage image() {
    return image;
  }

  void setPartitionCount(String topic, int partitionCount) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putTopic(
        new TopicImage(
            topic,
            new Uuid(1, topic.hashCode()),
            IntStream.range(0, partitionCount)
                .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                .toList()));
    image = image.apply(delta);
  }

  private GroupCoordinatorShard load(CoordinatorResult out) {
    GroupCoordinatorShard fresh = newShard();
    for (CoordinatorRecord record : log.values()) {
      byte[] value = record.value();
      fresh.replay(
          ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
    }
    fresh.onLoaded(0, OpenTxnKeys.NONE, nowMs, out);
    return fresh;
  }

  /** Returns all records of the compacted log. */
  List<CoordinatorRecord> records() {
    return List.copyOf(log.values());
  }

  /** Creates an empty group coordinator shard that has not replayed any log records. */
  GroupCoordinatorShard newShard() {
    ClassicGroupFactory classicFactory =
        new ClassicGroupFactory(
            new GroupCoordinatorOptions(10, 60_000, 0, 100, 100, 1_000_000_000, false),
            () -> "id" + suffix++);
    ConsumerGroupConfigAndServices context =
        new ConsumerGroupConfigAndServices(
            new ConsumerGroupBrokerConfig(
                maxMembers,
                groupId -> assignmentIntervalMs,
                600_000,
                List.of(new UniformAssignor(), new RangeAssignor()),
                migration),
            groupId -> new MemberHeartbeatConfig(SESSION_MS, HEARTBEAT_MS),
            () -> brokerImage == null ? image : brokerImage,
            new FakeRegexResolver(),
            classicFactory);
    return new GroupCoordinatorShard(
        classicFactory,
        1_000_000_000,
        Map.of(
            GroupKind.CONSUMER, (id, shardHandle) -> new ConsumerGroup(id, context, shardHandle)));
  }

  /** Simulates regex matching: a topic matches if its name is a substring of the expression. */
  private final class FakeRegexResolver implements TopicRegexResolver {
    @Override
    public @Nullable String validationError(String regex) {
      return null;
    }

    @Override
    public void resolve(
        String groupId, Collection<String> regexes, Predicate<String> isTopicAuthorized) {
      Map<String, List<String>> found = new HashMap<>();
      regexes.stream()
          .limit(regexResolutionLimit)
          .takeWhile(regex -> !regex.equals(stuckRegex))
          .forEach(regex ->
              found.put(
                  regex,
                  image.topics().keySet().stream().filter(regex::contains).sorted().toList()));
      pendingResolutions.add(
          () -> withGroup((group, out) -> group.onRegexesResolved(found, nowMs, out), false));
    }
  }

  /** A test step that the simulator runs against the consumer group. */
  interface GroupAction {
    void run(ConsumerGroup group, CoordinatorResult out);
  }

  void withGroup(GroupAction action, boolean createIfAbsent) {
    CoordinatorResult out = new CoordinatorResult();
    shard.withGroup(
        GROUP,
        GroupKind.CONSUMER,
        ConsumerGroup.class,
        createIfAbsent,
        group -> action.run(group, out),
        error -> {},
        nowMs,
        out);
    applyEffects(out);
  }

  /** Runs an action directly on the shard, for example a classic protocol request. */
  void withShard(BiConsumer<GroupCoordinatorShard, CoordinatorResult> action) {
    CoordinatorResult out = new CoordinatorResult();
    action.accept(shard, out);
    applyEffects(out);
  }

  /**
   * Commits an offset with the given member id and epoch. Each offset is greater than all earlier
   * ones.
   */
  void commit(String memberId, int epoch) {
    TopicPartition partition = new TopicPartition("a", random.nextInt(2));
    long offset = ++lastOffset;
    CommitOffsetsRequest request =
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity(memberId, null, epoch, false, true),
            null,
            List.of(
                new CommitOffsetsRequest.Offset(
                    partition, new CommittedOffset(offset, -1, "", nowMs, -1))));
    withShard((target, out) ->
        target.commit(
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

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      if (injectedBug == InjectedConsumerGroupBug.RESPOND_BEFORE_COMMIT) {
        appends.add(
            new CoordinatorResult.Append(append.records(), null, (error, atMs, next) -> {}));
        completeAppend(append, ErrorCode.NONE);
      } else {
        appends.add(append);
      }
    }
  }

  private void completeAppend(CoordinatorResult.Append append, ErrorCode error) {
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(error, nowMs, next);
    applyEffects(next);
  }

  /**
   * Advances time and runs one random event: an append, a regex resolution, a failover or a topic
   * change.
   */
  void step() {
    nowMs += random.nextInt(300);
    int roll =
        random.nextInt(
            faultsDisabled ? 90 : injectedBug == InjectedConsumerGroupBug.NONE ? 100 : 120);
    if (roll < 60) {
      completeNextAppend();
    } else if (roll < 80) {
      if (!pendingResolutions.isEmpty()) {
        pendingResolutions.remove(0).run();
      }
    } else if (roll >= 97) {
      failOver();
    } else if (roll == 96) {
      String topic = random.nextBoolean() ? "a" : "c";
      TopicImage before = image.topic(topic);
      setPartitionCount(topic, before == null ? 2 : Math.min(before.partitions().size() + 1, 10));
    }
    if (shard.wakeAtMs() <= nowMs) {
      withShard((currentShard, out) -> currentShard.onTime(nowMs, out));
    }
  }

  /** Advances time and completes all pending appends. */
  void advanceTime(int ms) {
    nowMs += ms;
    withShard((currentShard, out) -> currentShard.onTime(nowMs, out));
    while (!appends.isEmpty()) {
      completeNextAppend();
    }
  }

  void completeNextAppend() {
    CoordinatorResult.Append append = appends.poll();
    if (append == null) {
      return;
    }
    int roll = faultsDisabled ? 99 : random.nextInt(100);
    if (roll < 5) {
      completeAppend(append, ErrorCode.NOT_ENOUGH_REPLICAS);
      return;
    }
    append.records().forEach(this::store);
    written = true;
    hasUnacknowledgedOffsets |=
        roll < 10 && append.records().stream().anyMatch(ConsumerGroupSimulator::isOffset);
    completeAppend(append, roll < 10 ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NONE);
  }

  private static boolean isOffset(CoordinatorRecord record) {
    return ByteBuffer.wrap(record.key()).getShort() < ClassicGroupRecordSerde.KEY_VERSION;
  }

  private void store(CoordinatorRecord record) {
    CoordinatorRecord stored =
        injectedBug == InjectedConsumerGroupBug.DROP_PENDING_REVOCATIONS
            ? withoutRevocations(record)
            : record;
    Bytes key = Bytes.wrap(stored.key());
    log.remove(key);
    if (stored.value() != null) {
      log.put(key, stored);
    }
  }

  private static CoordinatorRecord withoutRevocations(CoordinatorRecord record) {
    byte[] value = record.value();
    if (value == null
        || ByteBuffer.wrap(record.key()).getShort() != ConsumerGroupRecords.CURRENT.keyVersion()) {
      return record;
    }
    MemberAssignment<TopicIdPartition> current =
        ConsumerGroupRecords.CURRENT.read().apply(Unpooled.wrappedBuffer(value));
    MemberAssignment<TopicIdPartition> mutated =
        new MemberAssignment<>(
            current.epoch(),
            current.previousEpoch(),
            current.state(),
            current.assigned(),
            Map.of());
    return new CoordinatorRecord(
        record.key(), ConsumerGroupRecords.CURRENT.record("", "", mutated).value());
  }

  /** Fails over to a new coordinator. A random prefix of the in-flight appends reaches the log. */
  void failOver() {
    int stored = random.nextInt(appends.size() + 1);
    List<CoordinatorResult.Append> inFlight = new ArrayList<>(appends);
    appends.clear();
    inFlight.subList(0, stored).forEach(append -> append.records().forEach(this::store));
    CoordinatorResult unloadEffects = new CoordinatorResult();
    shard.onUnloaded(nowMs, unloadEffects);
    unloadEffects.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : inFlight) {
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      next.responses().forEach(Runnable::run);
    }
    CoordinatorResult out = new CoordinatorResult();
    shard = load(out);
    hasUnacknowledgedOffsets = false;
    applyEffects(out);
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
        : group.stateAsString() + " " + group.describe() + image.topics();
  }

  boolean isIdle() {
    return appends.isEmpty() && pendingResolutions.isEmpty();
  }

  /**
   * Checks that replaying the log yields the coordinator's current state. Called after each log
   * change.
   */
  void checkReplay() {
    if (!written || !appends.isEmpty() || injectedBug != InjectedConsumerGroupBug.NONE) {
      return;
    }
    written = false;
    GroupCoordinatorShard reloaded = load(new CoordinatorResult());
    Group current = anyGroup();
    if (current instanceof ConsumerGroup group && group.writeQueue.isConsistentWithLog()) {
      assertEquals(
          Set.copyOf(group.records()),
          reloaded.group(GROUP) instanceof ConsumerGroup stored
              ? Set.copyOf(stored.records())
              : Set.of());
    }
    if (current instanceof ClassicGroup group && group.state() == ClassicGroupState.STABLE) {
      assertEquals(
          snapshotWithoutTimestamp(group), snapshotWithoutTimestamp(reloaded.group(GROUP)));
    }
    Map<TopicPartition, CommittedOffset> offsets = shard.offsets(GROUP);
    if (!hasUnacknowledgedOffsets) {
      assertEquals(reloaded.offsets(GROUP), offsets);
    }
    committed.forEach((partition, offset) ->
        assertTrue(
            requireNonNull(offsets.get(partition)).offset() >= offset,
            "an acknowledged offset commit was lost"));
  }

  private static @Nullable PersistedClassicGroup snapshotWithoutTimestamp(@Nullable Group group) {
    if (!(group instanceof ClassicGroup classic)) {
      return null;
    }
    PersistedClassicGroup snapshot = classic.describe();
    return new PersistedClassicGroup(
        snapshot.groupId(),
        snapshot.protocolType(),
        snapshot.generation(),
        snapshot.protocolName(),
        snapshot.leaderId(),
        0,
        snapshot.members());
  }
}
