package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.assignor.UniformAssignor;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.lang.management.ManagementFactory;
import java.util.AbstractList;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the cost of a heartbeat or join does not grow with the group size. */
@Tag("slow")
class ConsumerGroupScalabilityTest {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final int LARGE_GROUP_SIZE = 10_000;
  private static final int HEARTBEATS = 2_000;

  @Test
  void steadyStateHeartbeatAllocatesSimilarBytesInSmallAndLargeGroups() {
    long small = new StableGroupFixture(10, 10).bytesPerHeartbeat();
    long manyMembers =
        new StableGroupFixture(LARGE_GROUP_SIZE, LARGE_GROUP_SIZE).bytesPerHeartbeat();
    long manyPartitions = new StableGroupFixture(10, LARGE_GROUP_SIZE).bytesPerHeartbeat();
    assertTrue(
        manyMembers < 2 * small,
        "bytes allocated per heartbeat with "
            + LARGE_GROUP_SIZE
            + " members: "
            + manyMembers
            + ", baseline: "
            + small);
    assertTrue(
        manyPartitions < 2 * small,
        "bytes allocated per heartbeat with 1000 partitions per member: "
            + manyPartitions
            + ", baseline: "
            + small);
  }

  /**
   * Every second, a hundred members leave and a hundred join, and the assignor runs once. The test
   * asserts an upper bound on the average number of bytes allocated per heartbeat.
   */
  @Test
  void heartbeatsAllocateLittleMemoryDuringMemberChurnInLargeGroup() {
    StableGroupFixture fixture = new StableGroupFixture(LARGE_GROUP_SIZE, LARGE_GROUP_SIZE);
    long bytes = fixture.bytesPerHeartbeatUnderChurn(5);
    assertTrue(bytes < 30_000, "bytes allocated per heartbeat: " + bytes);
  }

  @Test
  void classicJoinDoesNotScanAllMembers() {
    GroupCoordinatorOptions options =
        new GroupCoordinatorOptions(10, 600_000, 0, LARGE_GROUP_SIZE, 100, 1_000_000_000, false);
    ClassicGroup group = new ClassicGroupFactory(options, () -> "").create("g", 1);
    int[] protocolReads = {0};
    List<JoinGroupProtocol> protocols =
        new AbstractList<>() {
          @Override
          public JoinGroupProtocol get(int index) {
            protocolReads[0]++;
            return new JoinGroupProtocol("range", Bytes.EMPTY);
          }

          @Override
          public int size() {
            return 1;
          }
        };
    int[] joined = {0};
    for (int i = 0; i < LARGE_GROUP_SIZE; i++) {
      group.join(
          new ClassicJoinGroupRequest(
              "", null, "c" + i, "/h", 60_000, 60_000, "consumer", protocols, false, false),
          response -> joined[0]++,
          1,
          new CoordinatorResult());
    }
    assertTrue(
        protocolReads[0] < 20 * LARGE_GROUP_SIZE, "protocol list reads: " + protocolReads[0]);
  }

  /** A consumer group whose members are all reconciled. */
  private static final class StableGroupFixture {
    private final ClusterImage cluster;
    private final ConsumerGroup group;
    private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();
    private final Map<String, Integer> epochs = new HashMap<>();
    private final Map<String, Set<TopicIdPartition>> assignments = new HashMap<>();
    private final List<String> members;

    /**
     * The members whose assignment changed, so their next heartbeat must report their owned
     * partitions.
     */
    private final Set<String> changed = new HashSet<>();

    private int heartbeats;
    private long nowMs = 1;

    StableGroupFixture(int memberCount, int partitionCount) {
      ClusterMetadataDelta delta = new ClusterMetadataDelta();
      delta.putTopic(
          new TopicImage(
              "t",
              new Uuid(1, 2),
              IntStream.range(0, partitionCount)
                  .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                  .toList()));
      cluster = ClusterImage.empty("c").apply(delta);
      group = new ConsumerGroup("g", context(), new NoOpShardHandle());
      members =
          new ArrayList<>(IntStream.range(0, memberCount).mapToObj(i -> "member-" + i).toList());
      for (int round = 0; round < 10 && !group.stateAsString().equals("Stable"); round++) {
        members.forEach(member -> heartbeat(member, false));
        completeAppends();
        nowMs += 11_000;
      }
      assertEquals("Stable", group.stateAsString());
    }

    private ConsumerGroupConfigAndServices context() {
      GroupCoordinatorOptions options =
          new GroupCoordinatorOptions(10, 60_000, 0, 10, 100, 1_000_000_000, false);
      return new ConsumerGroupConfigAndServices(
          new ConsumerGroupBrokerConfig(
              LARGE_GROUP_SIZE,
              groupId -> 1000,
              600_000,
              List.of(new UniformAssignor()),
              ConsumerGroupBrokerConfig.MigrationPolicy.BIDIRECTIONAL),
          groupId -> new MemberHeartbeatConfig(600_000, 5_000),
          () -> cluster,
          new NoOpRegexResolver(),
          new ClassicGroupFactory(options, () -> ""));
    }

    private void heartbeat(String member, boolean minimal) {
      int epoch = epochs.getOrDefault(member, 0);
      ConsumerHeartbeatRequest request =
          new ConsumerHeartbeatRequest(
              member,
              epoch,
              null,
              null,
              "c",
              "/h",
              minimal ? -1 : 60_000,
              minimal ? null : List.of("t"),
              null,
              null,
              minimal ? null : assignments.getOrDefault(member, Set.of()),
              topic -> true);
      CoordinatorResult out = new CoordinatorResult();
      group.heartbeat(request, response -> onResponse(member, response), nowMs, out);
      applyEffects(out);
    }

    private void onResponse(String member, HeartbeatResult response) {
      heartbeats++;
      assertEquals(ErrorCode.NONE, response.error());
      epochs.put(member, response.epoch());
      if (response.assignment() != null) {
        assignments.put(member, response.assignment());
        changed.add(member);
      }
    }

    private void applyEffects(CoordinatorResult out) {
      out.responses().forEach(Runnable::run);
      appends.addAll(out.appends());
    }

    private void completeAppends() {
      while (!appends.isEmpty()) {
        CoordinatorResult next = new CoordinatorResult();
        appends.remove().whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
        applyEffects(next);
      }
    }

    /**
     * Returns the bytes allocated per heartbeat while members leave and join. Each member sends a
     * heartbeat every five seconds, and the heartbeats are spread evenly over that interval.
     */
    long bytesPerHeartbeatUnderChurn(int seconds) {
      long thread = Thread.currentThread().threadId();
      long before = THREADS.getThreadAllocatedBytes(thread);
      heartbeats = 0;
      for (int second = 0; second < seconds; second++) {
        for (int i = second % 5; i < members.size(); i += 5) {
          if (i % 100 == second % 5) {
            leave(members.get(i));
            members.set(i, "member-" + i + "-" + second);
          }
          String member = members.get(i);
          heartbeat(member, epochs.containsKey(member) && !changed.remove(member));
        }
        completeAppends();
        nowMs += 1_000;
      }
      return (THREADS.getThreadAllocatedBytes(thread) - before) / heartbeats;
    }

    private void leave(String member) {
      CoordinatorResult out = new CoordinatorResult();
      group.heartbeat(
          new ConsumerHeartbeatRequest(
              member, -1, null, null, "c", "/h", -1, null, null, null, null, topic -> true),
          response -> assertEquals(ErrorCode.NONE, response.error()),
          nowMs,
          out);
      applyEffects(out);
    }

    long bytesPerHeartbeat() {
      for (int i = 0; i < HEARTBEATS; i++) {
        heartbeat(members.get(i % members.size()), true);
      }
      long thread = Thread.currentThread().threadId();
      long before = THREADS.getThreadAllocatedBytes(thread);
      for (int i = 0; i < HEARTBEATS; i++) {
        heartbeat(members.get(i % members.size()), true);
      }
      long bytes = THREADS.getThreadAllocatedBytes(thread) - before;
      assertEquals(
          List.of(), new ArrayList<>(appends), "steady-state heartbeats append no records");
      return bytes / HEARTBEATS;
    }
  }

  private static final class NoOpShardHandle implements ModernGroup.ShardHandle {
    @Override
    public void rescheduleTimer() {}

    @Override
    public void replaceWith(Group successor) {}
  }

  private static final class NoOpRegexResolver implements TopicRegexResolver {
    @Override
    public @Nullable String validationError(String regex) {
      return null;
    }

    @Override
    public void resolve(
        String groupId, Collection<String> regexes, Predicate<String> isTopicAuthorized) {}
  }
}
