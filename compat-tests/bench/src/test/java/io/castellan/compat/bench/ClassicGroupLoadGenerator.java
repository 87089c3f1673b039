package io.castellan.compat.bench;

import io.castellan.compat.kafka.RawKafkaConnection;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates the members of a classic consumer group from one thread, with one connection per
 * member. Encoding requests and decoding responses is not timed, so that the measured rebalance
 * time depends on the coordinator and not on this client.
 */
final class ClassicGroupLoadGenerator implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** A dummy subscription, about the size of a consumer's subscription to a few topics. */
  private static final Bytes SUBSCRIPTION = Bytes.wrap(new byte[60]);

  private static final Bytes ASSIGNMENT = Bytes.wrap(new byte[40]);
  private static final int TIMEOUT_MS = 300_000;

  /**
   * The last JoinGroup version in which a new member can join at once, without first receiving
   * MEMBER_ID_REQUIRED.
   */
  private static final int JOIN_VERSION = 3;

  private static final int SYNC_VERSION = 2;
  private static final int HEARTBEAT_VERSION = 2;
  private static final int DESCRIBE_VERSION = 2;

  private final List<Member> members = new ArrayList<>();
  private final String group;

  /**
   * Creates a classic consumer group with {@code count} members. When the constructor returns, all
   * members have joined and received their assignments.
   */
  ClassicGroupLoadGenerator(int port, String group, int count) throws IOException {
    this.group = group;
    for (int i = 0; i < count; i++) {
      members.add(new Member(new RawKafkaConnection(port)));
    }
    Member first = members.get(0);
    Await.until(
        "the group coordinator to accept the first member", TIMEOUT, first::joinAsFirstMember);
    // Let the other members join before the first member rejoins. The rebalance cannot complete
    // without the first member, so all members end up in the same generation.
    for (Member otherMember : members.subList(1, count)) {
      otherMember.connection.write(otherMember.join());
    }
    Await.until("all members to join the group", TIMEOUT, () -> first.memberCount() == count);
    first.connection.write(first.join());
    for (Member member : members) {
      member.onJoined(member.connection.read());
    }
    for (Member member : members) {
      member.connection.write(member.sync(member.generation));
    }
    for (Member member : members) {
      member.onSynced(member.connection.read());
    }
  }

  /**
   * Triggers a rebalance by making the group leader rejoin. The other members rejoin once a
   * heartbeat reports the rebalance. Returns the seconds until the last member has its assignment.
   */
  double rebalance() throws IOException {
    int count = members.size();
    Member leader = members.stream().filter(Member::isLeader).findFirst().orElseThrow();
    Member otherMember = members.get(leader == members.get(0) ? 1 : 0);
    List<byte[]> joins = new ArrayList<>(count);
    List<byte[]> syncs = new ArrayList<>(count);
    for (Member member : members) {
      joins.add(member.join());
      syncs.add(member.sync(member.generation + 1));
    }
    List<byte[]> joined = new ArrayList<>(count);
    List<byte[]> synced = new ArrayList<>(count);

    long startNanos = System.nanoTime();
    leader.connection.write(joins.get(members.indexOf(leader)));
    otherMember.awaitRebalance();
    for (int i = 0; i < count; i++) {
      if (members.get(i) != leader) {
        members.get(i).connection.write(joins.get(i));
      }
    }
    for (Member member : members) {
      joined.add(member.connection.read());
    }
    for (int i = 0; i < count; i++) {
      members.get(i).connection.write(syncs.get(i));
    }
    for (Member member : members) {
      synced.add(member.connection.read());
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;

    for (int i = 0; i < count; i++) {
      members.get(i).onJoined(joined.get(i));
      members.get(i).onSynced(synced.get(i));
    }
    return seconds;
  }

  private static void requireNoError(short errorCode) {
    if (errorCode != 0) {
      throw new IllegalStateException(ErrorCode.forCode(errorCode).toString());
    }
  }

  private final class Member {
    private final RawKafkaConnection connection;
    private String id = "";
    private int generation;

    /** The member list from the JoinGroup response, which is empty except for the group leader. */
    private List<JoinGroup.Response.Member> groupMembers = List.of();

    Member(RawKafkaConnection connection) {
      this.connection = connection;
    }

    boolean isLeader() {
      return !groupMembers.isEmpty();
    }

    boolean joinAsFirstMember() throws IOException {
      connection.write(join());
      onJoined(connection.read());
      connection.write(sync(generation));
      onSynced(connection.read());
      return true;
    }

    byte[] join() {
      return RawKafkaConnection.encode(
          ApiKey.JOIN_GROUP,
          JOIN_VERSION,
          new JoinGroup.Request(
              group,
              TIMEOUT_MS,
              TIMEOUT_MS,
              id,
              null,
              "consumer",
              List.of(
                  new JoinGroup.Request.Protocol("range", SUBSCRIPTION),
                  new JoinGroup.Request.Protocol("cooperative-sticky", SUBSCRIPTION)),
              null));
    }

    void onJoined(byte[] response) {
      JoinGroup.Response joined =
          RawKafkaConnection.decode(
              ApiKey.JOIN_GROUP, JOIN_VERSION, JoinGroup.Response.class, response);
      requireNoError(joined.errorCode());
      id = joined.memberId();
      generation = joined.generationId();
      groupMembers = joined.members();
    }

    byte[] sync(int inGeneration) {
      return RawKafkaConnection.encode(
          ApiKey.SYNC_GROUP,
          SYNC_VERSION,
          new SyncGroup.Request(
              group,
              inGeneration,
              id,
              null,
              null,
              null,
              groupMembers.stream()
                  .map(member -> new SyncGroup.Request.Assignment(member.memberId(), ASSIGNMENT))
                  .toList()));
    }

    void onSynced(byte[] response) {
      requireNoError(
          RawKafkaConnection.decode(
                  ApiKey.SYNC_GROUP, SYNC_VERSION, SyncGroup.Response.class, response)
              .errorCode());
    }

    /** Sends heartbeats until one returns REBALANCE_IN_PROGRESS. */
    void awaitRebalance() throws IOException {
      byte[] heartbeat =
          RawKafkaConnection.encode(
              ApiKey.HEARTBEAT,
              HEARTBEAT_VERSION,
              new Heartbeat.Request(group, generation, id, null));
      short error;
      do {
        connection.write(heartbeat);
        error =
            RawKafkaConnection.decode(
                    ApiKey.HEARTBEAT,
                    HEARTBEAT_VERSION,
                    Heartbeat.Response.class,
                    connection.read())
                .errorCode();
      } while (error == 0);
      if (error != ErrorCode.REBALANCE_IN_PROGRESS.code()) {
        requireNoError(error);
      }
    }

    int memberCount() throws IOException {
      connection.write(
          RawKafkaConnection.encode(
              ApiKey.DESCRIBE_GROUPS,
              DESCRIBE_VERSION,
              new DescribeGroups.Request(List.of(group), false)));
      return RawKafkaConnection.decode(
              ApiKey.DESCRIBE_GROUPS,
              DESCRIBE_VERSION,
              DescribeGroups.Response.class,
              connection.read())
          .groups()
          .get(0)
          .members()
          .size();
    }
  }

  @Override
  public void close() throws IOException {
    for (Member member : members) {
      member.connection.close();
    }
  }
}
