package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.assignor.UniformAssignor;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.shard.Effects;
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
import org.junit.jupiter.api.Test;

/** Tests that the cost of a heartbeat or join does not grow with the group size. */
class CrowdedGroupTest {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final int CROWD = 10_000;
  private static final int BEATS = 2_000;

  @Test
  void steadyStateHeartbeatAllocationIsIndependentOfGroupSize() {
    long small = new Crowd(10, 10).bytesPerHeartbeat();
    long crowded = new Crowd(CROWD, CROWD).bytesPerHeartbeat();
    long laden = new Crowd(10, CROWD).bytesPerHeartbeat();
    assertTrue(
        crowded < 2 * small,
        "bytes allocated per heartbeat with "
            + CROWD
            + " members: "
            + crowded
            + ", baseline: "
            + small);
    assertTrue(
        laden < 2 * small,
        "bytes allocated per heartbeat with 1000 partitions per member: "
            + laden
            + ", baseline: "
            + small);
  }

  /**
   * A hundred members are replaced every second, and one assignor run covers all of them. The test
   * bounds the amortized cost per heartbeat.
   */
  @Test
  void heartbeatAllocationIsBoundedWithTenThousandChurningMembers() {
    Crowd crowd = new Crowd(CROWD, CROWD);
    long bytes = crowd.bytesPerHeartbeatOfAChurn(5);
    assertTrue(bytes < 30_000, "bytes allocated per heartbeat: " + bytes);
  }

  @Test
  void classicJoinDoesNotScanAllMembers() {
    GroupSettings settings = new GroupSettings(10, 600_000, 0, CROWD, 100, 1_000_000_000);
    ClassicGroup group = new ClassicGroups(settings, () -> "").create("g", 1);
    int[] looks = {0};
    List<Protocol> protocols =
        new AbstractList<>() {
          @Override
          public Protocol get(int index) {
            looks[0]++;
            return new Protocol("range", Bytes.EMPTY);
          }

          @Override
          public int size() {
            return 1;
          }
        };
    int[] joined = {0};
    for (int i = 0; i < CROWD; i++) {
      group.join(
          new JoinRequest(
              "", null, "c" + i, "/h", 60_000, 60_000, "consumer", protocols, false, false),
          answer -> joined[0]++,
          1,
          new Effects());
    }
    assertTrue(looks[0] < 20 * CROWD, "protocol list reads: " + looks[0]);
  }

  /** A consumer group whose members are all reconciled. */
  private static final class Crowd {
    private final ClusterImage cluster;
    private final ConsumerGroup group;
    private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();
    private final Map<String, Integer> epochs = new HashMap<>();
    private final Map<String, Set<TopicIdPartition>> has = new HashMap<>();
    private final List<String> members;

    /**
     * The members whose assignment changed, so their next heartbeat must report their owned
     * partitions.
     */
    private final Set<String> changed = new HashSet<>();

    private int heartbeats;
    private long nowMs = 1;

    Crowd(int memberCount, int partitionCount) {
      ClusterDelta delta = new ClusterDelta();
      delta.putTopic(
          new TopicImage(
              "t",
              new Uuid(1, 2),
              IntStream.range(0, partitionCount)
                  .mapToObj(i -> new PartitionImage(i, 1, 0, List.of(1), List.of(1), 0))
                  .toList()));
      cluster = ClusterImage.empty("c").apply(delta);
      group = new ConsumerGroup("g", surroundings(), new Seat());
      members =
          new ArrayList<>(IntStream.range(0, memberCount).mapToObj(i -> "member-" + i).toList());
      for (int round = 0; round < 10 && !group.stateText().equals("Stable"); round++) {
        members.forEach(member -> beat(member, false));
        write();
        nowMs += 11_000;
      }
      assertEquals("Stable", group.stateText());
    }

    private Surroundings surroundings() {
      GroupSettings settings = new GroupSettings(10, 60_000, 0, 10, 100, 1_000_000_000);
      return new Surroundings(
          new ConsumerRules(
              CROWD,
              groupId -> 1000,
              600_000,
              List.of(new UniformAssignor()),
              ConsumerRules.Migration.BIDIRECTIONAL),
          groupId -> new MemberTimes(600_000, 5_000),
          () -> cluster,
          new NoSearch(),
          new ClassicGroups(settings, () -> ""));
    }

    private void beat(String member, boolean brief) {
      int epoch = epochs.getOrDefault(member, 0);
      HeartbeatRequest request =
          new HeartbeatRequest(
              member,
              epoch,
              null,
              null,
              "c",
              "/h",
              brief ? -1 : 60_000,
              brief ? null : List.of("t"),
              null,
              null,
              brief ? null : has.getOrDefault(member, Set.of()),
              topic -> true);
      Effects out = new Effects();
      group.heartbeat(request, answer -> take(member, answer), nowMs, out);
      carryOut(out);
    }

    private void take(String member, HeartbeatResult answer) {
      heartbeats++;
      assertEquals(ErrorCode.NONE, answer.error());
      epochs.put(member, answer.epoch());
      if (answer.assignment() != null) {
        has.put(member, answer.assignment());
        changed.add(member);
      }
    }

    private void carryOut(Effects out) {
      out.answers().forEach(Runnable::run);
      appends.addAll(out.appends());
    }

    private void write() {
      while (!appends.isEmpty()) {
        Effects next = new Effects();
        appends.remove().whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
        carryOut(next);
      }
    }

    /**
     * Returns the bytes allocated per heartbeat under churn. Each member sends a heartbeat every
     * five seconds, a fifth of them in each second.
     */
    long bytesPerHeartbeatOfAChurn(int seconds) {
      long thread = Thread.currentThread().getId();
      long before = THREADS.getThreadAllocatedBytes(thread);
      heartbeats = 0;
      for (int second = 0; second < seconds; second++) {
        for (int i = second % 5; i < members.size(); i += 5) {
          if (i % 100 == second % 5) {
            leave(members.get(i));
            members.set(i, "member-" + i + "-" + second);
          }
          String member = members.get(i);
          beat(member, epochs.containsKey(member) && !changed.remove(member));
        }
        write();
        nowMs += 1_000;
      }
      return (THREADS.getThreadAllocatedBytes(thread) - before) / heartbeats;
    }

    private void leave(String member) {
      Effects out = new Effects();
      group.heartbeat(
          new HeartbeatRequest(
              member, -1, null, null, "c", "/h", -1, null, null, null, null, topic -> true),
          answer -> assertEquals(ErrorCode.NONE, answer.error()),
          nowMs,
          out);
      carryOut(out);
    }

    long bytesPerHeartbeat() {
      for (int i = 0; i < BEATS; i++) {
        beat(members.get(i % members.size()), true);
      }
      long thread = Thread.currentThread().getId();
      long before = THREADS.getThreadAllocatedBytes(thread);
      for (int i = 0; i < BEATS; i++) {
        beat(members.get(i % members.size()), true);
      }
      long bytes = THREADS.getThreadAllocatedBytes(thread) - before;
      assertEquals(
          List.of(), new ArrayList<>(appends), "steady-state heartbeats append no records");
      return bytes / BEATS;
    }
  }

  private static final class Seat implements ModernGroup.Seat {
    @Override
    public void rearm() {}

    @Override
    public void leaveTo(Group successor) {}
  }

  private static final class NoSearch implements TopicSearch {
    @Override
    public boolean isValid(String regex) {
      return false;
    }

    @Override
    public void search(String groupId, Collection<String> regexes, Predicate<String> visible) {}
  }
}
