package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.SyncGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends classic group requests with an arbitrary, possibly invalid, member identity. The {@code
 * with} methods return modified copies.
 *
 * @param versions the version to use for each API
 * @param topics the topic ids by name
 * @param weight the size of the member's protocol metadata, which distinguishes members in
 *     responses
 */
@SuppressWarnings("NullAway") // the broker is expected to respond
record GroupSpeaker(
    MessageSession session,
    ToIntFunction<ApiKey> versions,
    Map<String, Uuid> topics,
    String group,
    String id,
    @Nullable String instance,
    int generation,
    int weight) {
  private static final Uuid NO_ID = new Uuid(1, 2);
  private static final int INSTANCES_SINCE = 3;
  private static final int TIMEOUT_MS = 10_000;

  /** The protocol type of a valid request. */
  static final String TYPE = "consumer";

  static final String PROTOCOL = "range";

  /** Creates a client that has not joined the group. */
  GroupSpeaker(
      MessageSession session,
      ToIntFunction<ApiKey> versions,
      Map<String, Uuid> topics,
      String group) {
    this(session, versions, topics, group, "", null, -1, 1);
  }

  GroupSpeaker as(String newId) {
    return new GroupSpeaker(session, versions, topics, group, newId, instance, generation, weight);
  }

  GroupSpeaker named(@Nullable String newInstance) {
    return new GroupSpeaker(session, versions, topics, group, id, newInstance, generation, weight);
  }

  GroupSpeaker at(int newGeneration) {
    return new GroupSpeaker(session, versions, topics, group, id, instance, newGeneration, weight);
  }

  GroupSpeaker weighing(int newWeight) {
    return new GroupSpeaker(session, versions, topics, group, id, instance, generation, newWeight);
  }

  int version(ApiKey api) {
    return versions.applyAsInt(api);
  }

  // ---- membership ----

  JoinGroup.Response join() throws IOException {
    return join(TIMEOUT_MS, TYPE, PROTOCOL);
  }

  JoinGroup.Response join(int timeoutMs, String type, String... protocols) throws IOException {
    return session.ask(
        ApiKey.JOIN_GROUP,
        version(ApiKey.JOIN_GROUP),
        joining(timeoutMs, type, protocols),
        JoinGroup.Response.class);
  }

  /**
   * Sends JoinGroup without waiting for the response, which arrives when the other members have
   * joined.
   */
  void beginJoin() throws IOException {
    session.send(
        ApiKey.JOIN_GROUP, version(ApiKey.JOIN_GROUP), joining(TIMEOUT_MS, TYPE, PROTOCOL));
  }

  JoinGroup.Response endJoin() throws IOException {
    return MessageSession.decoded(
        ApiKey.JOIN_GROUP, version(ApiKey.JOIN_GROUP), JoinGroup.Response.class, session.read());
  }

  private JoinGroup.Request joining(int timeoutMs, String type, String... protocols) {
    List<JoinGroup.Request.Protocol> offered = new ArrayList<>();
    for (String protocol : protocols) {
      offered.add(new JoinGroup.Request.Protocol(protocol, Bytes.wrap(new byte[weight])));
    }
    return new JoinGroup.Request(
        group,
        timeoutMs,
        TIMEOUT_MS,
        id,
        version(ApiKey.JOIN_GROUP) < 5 ? null : instance,
        type,
        offered,
        null);
  }

  SyncGroup.Response sync() throws IOException {
    return sync(TYPE, PROTOCOL, Map.of());
  }

  /**
   * Sends SyncGroup.
   *
   * @param parts the size in bytes of each member's assignment
   */
  SyncGroup.Response sync(String type, String protocol, Map<String, Integer> parts)
      throws IOException {
    return session.ask(
        ApiKey.SYNC_GROUP,
        version(ApiKey.SYNC_GROUP),
        syncing(type, protocol, parts),
        SyncGroup.Response.class);
  }

  /**
   * Sends SyncGroup without waiting for the response, which arrives when the leader has sent the
   * assignment.
   */
  void beginSync() throws IOException {
    session.send(ApiKey.SYNC_GROUP, version(ApiKey.SYNC_GROUP), syncing(TYPE, PROTOCOL, Map.of()));
  }

  SyncGroup.Response endSync() throws IOException {
    return MessageSession.decoded(
        ApiKey.SYNC_GROUP, version(ApiKey.SYNC_GROUP), SyncGroup.Response.class, session.read());
  }

  private SyncGroup.Request syncing(String type, String protocol, Map<String, Integer> parts) {
    List<SyncGroup.Request.Assignment> assignments = new ArrayList<>();
    parts.forEach(
        (member, size) ->
            assignments.add(new SyncGroup.Request.Assignment(member, Bytes.wrap(new byte[size]))));
    return new SyncGroup.Request(
        group,
        generation,
        id,
        instanceSince(ApiKey.SYNC_GROUP, INSTANCES_SINCE),
        type,
        protocol,
        assignments);
  }

  private @Nullable String instanceSince(ApiKey api, int first) {
    return version(api) < first ? null : instance;
  }

  Heartbeat.Response heartbeat() throws IOException {
    return session.ask(
        ApiKey.HEARTBEAT,
        version(ApiKey.HEARTBEAT),
        new Heartbeat.Request(
            group, generation, id, instanceSince(ApiKey.HEARTBEAT, INSTANCES_SINCE)),
        Heartbeat.Response.class);
  }

  LeaveGroup.Response leave() throws IOException {
    return leave(new LeaveGroup.Request.MemberIdentity(id, instance, null));
  }

  /** Sends LeaveGroup for the given members. Versions before 3 send only the first. */
  LeaveGroup.Response leave(LeaveGroup.Request.MemberIdentity... members) throws IOException {
    int version = version(ApiKey.LEAVE_GROUP);
    return session.ask(
        ApiKey.LEAVE_GROUP,
        version,
        version < INSTANCES_SINCE
            ? new LeaveGroup.Request(group, members[0].memberId(), List.of())
            : new LeaveGroup.Request(group, "", List.of(members)),
        LeaveGroup.Response.class);
  }

  // ---- offsets ----

  private Uuid idOf(String topic) {
    return topics.getOrDefault(topic, NO_ID);
  }

  OffsetCommit.Response commit() throws IOException {
    return commit("t", 0, "by somebody");
  }

  OffsetCommit.Response commit(String topic, int partition, @Nullable String metadata)
      throws IOException {
    int version = version(ApiKey.OFFSET_COMMIT);
    return session.ask(
        ApiKey.OFFSET_COMMIT,
        version,
        new OffsetCommit.Request(
            group,
            generation,
            id,
            instanceSince(ApiKey.OFFSET_COMMIT, 7),
            -1,
            List.of(
                new OffsetCommit.Request.Topic(
                    topic,
                    idOf(topic),
                    List.of(new OffsetCommit.Request.Partition(partition, 5, 0, -1, metadata))))),
        OffsetCommit.Response.class);
  }

  /**
   * Fetches committed offsets.
   *
   * @param topic the topic, or null for all topics
   */
  OffsetFetch.Response fetch(@Nullable String topic, Integer... partitions) throws IOException {
    int version = version(ApiKey.OFFSET_FETCH);
    List<Integer> wanted = List.of(partitions);
    OffsetFetch.Request request =
        version < 8
            ? new OffsetFetch.Request(
                group,
                topic == null ? null : List.of(new OffsetFetch.Request.Topic(topic, wanted)),
                List.of(),
                false)
            : new OffsetFetch.Request(
                "",
                List.of(),
                List.of(
                    new OffsetFetch.Request.Group(
                        group,
                        null,
                        -1,
                        topic == null
                            ? null
                            : List.of(new OffsetFetch.Request.Topics(topic, idOf(topic), wanted)))),
                false);
    return session.ask(ApiKey.OFFSET_FETCH, version, request, OffsetFetch.Response.class);
  }

  // ---- administration ----

  DescribeGroups.Response describe() throws IOException {
    int version = version(ApiKey.DESCRIBE_GROUPS);
    return session.ask(
        ApiKey.DESCRIBE_GROUPS,
        version,
        new DescribeGroups.Request(List.of(group), version >= 3),
        DescribeGroups.Response.class);
  }

  DeleteGroups.Response delete() throws IOException {
    return session.ask(
        ApiKey.DELETE_GROUPS,
        version(ApiKey.DELETE_GROUPS),
        new DeleteGroups.Request(List.of(group)),
        DeleteGroups.Response.class);
  }
}
