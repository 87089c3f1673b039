package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Simulates hundreds of members of one KIP-848 consumer group. Each heartbeats at the interval that
 * the coordinator sets and accepts its assignment immediately. Several members share a connection
 * and a thread, so that the test machine is not the bottleneck.
 */
final class SimulatedGroupMembers implements AutoCloseable {
  private static final int MEMBERS_PER_THREAD = 10;

  private final int port;
  private final String group;
  private final String topic;
  private final Map<String, Integer> partitionCountByMember = new ConcurrentHashMap<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean closed;
  private volatile @Nullable Exception failure;

  SimulatedGroupMembers(int port, String group, String topic) {
    this.port = port;
    this.group = group;
    this.topic = topic;
  }

  /** Adds the given number of members. */
  void join(int count) {
    int first = threads.size() * MEMBERS_PER_THREAD;
    for (int i = 0; i < count; i += MEMBERS_PER_THREAD) {
      List<Member> members = new ArrayList<>();
      for (int j = i; j < Math.min(count, i + MEMBERS_PER_THREAD); j++) {
        members.add(new Member("m" + (first + j)));
      }
      Thread thread = new Thread(() -> run(members), "members " + (first + i));
      thread.start();
      threads.add(thread);
    }
  }

  /**
   * Returns whether exactly {@code members} members have at least one partition, and exactly {@code
   * partitions} partitions are assigned in total.
   */
  boolean isAssigned(int members, int partitions) throws Exception {
    Exception failed = failure;
    if (failed != null) {
      throw failed;
    }
    return partitionCountByMember.values().stream().filter(count -> count > 0).count() == members
        && partitionCountByMember.values().stream().mapToInt(count -> count).sum() == partitions;
  }

  /** Returns a histogram of the members by number of assigned partitions. */
  @Override
  public String toString() {
    Map<Integer, Integer> histogram = new TreeMap<>();
    partitionCountByMember.values().forEach(count -> histogram.merge(count, 1, Integer::sum));
    return "members by partition count: " + histogram;
  }

  private void run(List<Member> members) {
    try (RawKafkaConnection connection = new RawKafkaConnection(port)) {
      while (!closed) {
        long nextNanos = Long.MAX_VALUE;
        for (Member member : members) {
          if (member.nextNanos <= System.nanoTime()) {
            member.heartbeat(connection);
          }
          nextNanos = Math.min(nextNanos, member.nextNanos);
        }
        LockSupport.parkNanos(
            Math.min(nextNanos - System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(50)));
      }
    } catch (Exception e) {
      failure = e;
    }
  }

  private final class Member {
    private final String id;
    private final Map<Uuid, List<Integer>> ownedPartitions = new HashMap<>();
    private int epoch;
    private boolean sendFullRequest = true;
    private long nextNanos = System.nanoTime();

    Member(String id) {
      this.id = id;
    }

    void heartbeat(RawKafkaConnection connection) throws IOException {
      List<ConsumerGroupHeartbeat.Request.TopicPartitions> owned = new ArrayList<>();
      ownedPartitions.forEach((id, partitions) ->
          owned.add(new ConsumerGroupHeartbeat.Request.TopicPartitions(id, partitions)));
      ConsumerGroupHeartbeat.Response response =
          connection.sendAndReceive(
              ApiKey.CONSUMER_GROUP_HEARTBEAT,
              1,
              new ConsumerGroupHeartbeat.Request(
                  group,
                  id,
                  epoch,
                  null,
                  null,
                  sendFullRequest ? 300_000 : -1,
                  sendFullRequest ? List.of(topic) : null,
                  null,
                  null,
                  sendFullRequest ? owned : null),
              ConsumerGroupHeartbeat.Response.class);
      if (response == null || response.errorCode() != 0) {
        throw new IOException(id + ": " + response);
      }
      sendFullRequest = false;
      epoch = response.memberEpoch();
      nextNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(response.heartbeatIntervalMs());
      ConsumerGroupHeartbeat.Response.Assignment assignment = response.assignment();
      if (assignment != null) {
        Map<Uuid, List<Integer>> assigned = new HashMap<>();
        assignment.topicPartitions().forEach(t -> assigned.put(t.topicId(), t.partitions()));
        if (!assigned.equals(ownedPartitions)) {
          ownedPartitions.clear();
          ownedPartitions.putAll(assigned);
          partitionCountByMember.put(id, assigned.values().stream().mapToInt(List::size).sum());
          sendFullRequest = true;
          nextNanos = System.nanoTime();
        }
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
