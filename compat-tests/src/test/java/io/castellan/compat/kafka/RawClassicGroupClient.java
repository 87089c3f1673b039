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
 * @param metadataBytes the size of the member's protocol metadata, which distinguishes members in
 *     responses
 */
record RawClassicGroupClient(
    RawKafkaConnection connection,
    ToIntFunction<ApiKey> versions,
    Map<String, Uuid> topics,
    String group,
    String id,
    @Nullable String instanceId,
    int generation,
    int metadataBytes) {
  private static final Uuid UNKNOWN_TOPIC_ID = new Uuid(1, 2);
  private static final int FIRST_VERSION_WITH_INSTANCE_ID = 3;
  private static final int TIMEOUT_MS = 10_000;

  /** The protocol type that a valid JoinGroup request uses. */
  static final String TYPE = "consumer";

  static final String PROTOCOL = "range";

  /** Creates a client that has not joined the group. */
  RawClassicGroupClient(
      RawKafkaConnection connection,
      ToIntFunction<ApiKey> versions,
      Map<String, Uuid> topics,
      String group) {
    this(connection, versions, topics, group, "", null, -1, 1);
  }

  RawClassicGroupClient withMemberId(String newId) {
    return new RawClassicGroupClient(
        connection, versions, topics, group, newId, instanceId, generation, metadataBytes);
  }

  RawClassicGroupClient withInstanceId(@Nullable String newInstance) {
    return new RawClassicGroupClient(
        connection, versions, topics, group, id, newInstance, generation, metadataBytes);
  }

  RawClassicGroupClient withGeneration(int newGeneration) {
    return new RawClassicGroupClient(
        connection, versions, topics, group, id, instanceId, newGeneration, metadataBytes);
  }

  RawClassicGroupClient withMetadataBytes(int newMetadataBytes) {
    return new RawClassicGroupClient(
        connection, versions, topics, group, id, instanceId, generation, newMetadataBytes);
  }

  int version(ApiKey api) {
    return versions.applyAsInt(api);
  }

  // The following methods send group membership requests.

  JoinGroup.Response join() throws IOException {
    return join(TIMEOUT_MS, TYPE, PROTOCOL);
  }

  JoinGroup.Response join(int timeoutMs, String type, String... protocols) throws IOException {
    return connection.sendAndReceive(
        ApiKey.JOIN_GROUP,
        version(ApiKey.JOIN_GROUP),
        joinRequest(timeoutMs, type, protocols),
        JoinGroup.Response.class);
  }

  /**
   * Sends JoinGroup without waiting for the response, which arrives when the other members have
   * joined.
   */
  void beginJoin() throws IOException {
    connection.send(
        ApiKey.JOIN_GROUP, version(ApiKey.JOIN_GROUP), joinRequest(TIMEOUT_MS, TYPE, PROTOCOL));
  }

  JoinGroup.Response endJoin() throws IOException {
    return RawKafkaConnection.decode(
        ApiKey.JOIN_GROUP, version(ApiKey.JOIN_GROUP), JoinGroup.Response.class, connection.read());
  }

  private JoinGroup.Request joinRequest(int timeoutMs, String type, String... protocols) {
    List<JoinGroup.Request.Protocol> offered = new ArrayList<>();
    for (String protocol : protocols) {
      offered.add(new JoinGroup.Request.Protocol(protocol, Bytes.wrap(new byte[metadataBytes])));
    }
    return new JoinGroup.Request(
        group,
        timeoutMs,
        TIMEOUT_MS,
        id,
        version(ApiKey.JOIN_GROUP) < 5 ? null : instanceId,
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
   * @param assignmentSizes the size in bytes of each member's assignment
   */
  SyncGroup.Response sync(String type, String protocol, Map<String, Integer> assignmentSizes)
      throws IOException {
    return connection.sendAndReceive(
        ApiKey.SYNC_GROUP,
        version(ApiKey.SYNC_GROUP),
        syncRequest(type, protocol, assignmentSizes),
        SyncGroup.Response.class);
  }

  /**
   * Sends SyncGroup without waiting for the response, which arrives when the leader has sent the
   * assignment.
   */
  void beginSync() throws IOException {
    connection.send(
        ApiKey.SYNC_GROUP, version(ApiKey.SYNC_GROUP), syncRequest(TYPE, PROTOCOL, Map.of()));
  }

  SyncGroup.Response endSync() throws IOException {
    return RawKafkaConnection.decode(
        ApiKey.SYNC_GROUP, version(ApiKey.SYNC_GROUP), SyncGroup.Response.class, connection.read());
  }

  private SyncGroup.Request syncRequest(
      String type, String protocol, Map<String, Integer> assignmentSizes) {
    List<SyncGroup.Request.Assignment> assignments = new ArrayList<>();
    assignmentSizes.forEach((member, size) ->
        assignments.add(new SyncGroup.Request.Assignment(member, Bytes.wrap(new byte[size]))));
    return new SyncGroup.Request(
        group,
        generation,
        id,
        instanceSince(ApiKey.SYNC_GROUP, FIRST_VERSION_WITH_INSTANCE_ID),
        type,
        protocol,
        assignments);
  }

  private @Nullable String instanceSince(ApiKey api, int first) {
    return version(api) < first ? null : instanceId;
  }

  Heartbeat.Response heartbeat() throws IOException {
    return connection.sendAndReceive(
        ApiKey.HEARTBEAT,
        version(ApiKey.HEARTBEAT),
        new Heartbeat.Request(
            group, generation, id, instanceSince(ApiKey.HEARTBEAT, FIRST_VERSION_WITH_INSTANCE_ID)),
        Heartbeat.Response.class);
  }

  LeaveGroup.Response leave() throws IOException {
    return leave(new LeaveGroup.Request.MemberIdentity(id, instanceId, null));
  }

  /** Sends LeaveGroup for the given members. Versions before 3 send only the first. */
  LeaveGroup.Response leave(LeaveGroup.Request.MemberIdentity... members) throws IOException {
    int version = version(ApiKey.LEAVE_GROUP);
    return connection.sendAndReceive(
        ApiKey.LEAVE_GROUP,
        version,
        version < FIRST_VERSION_WITH_INSTANCE_ID
            ? new LeaveGroup.Request(group, members[0].memberId(), List.of())
            : new LeaveGroup.Request(group, "", List.of(members)),
        LeaveGroup.Response.class);
  }

  // The following methods commit and fetch offsets.

  private Uuid idOf(String topic) {
    return topics.getOrDefault(topic, UNKNOWN_TOPIC_ID);
  }

  OffsetCommit.Response commit() throws IOException {
    return commit("t", 0, "by somebody");
  }

  OffsetCommit.Response commit(String topic, int partition, @Nullable String metadata)
      throws IOException {
    int version = version(ApiKey.OFFSET_COMMIT);
    return connection.sendAndReceive(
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
    List<Integer> requested = List.of(partitions);
    OffsetFetch.Request request =
        version < 8
            ? new OffsetFetch.Request(
                group,
                topic == null ? null : List.of(new OffsetFetch.Request.Topic(topic, requested)),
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
                            : List.of(
                                new OffsetFetch.Request.Topics(topic, idOf(topic), requested)))),
                false);
    return connection.sendAndReceive(
        ApiKey.OFFSET_FETCH, version, request, OffsetFetch.Response.class);
  }

  // The following methods describe and delete the group.

  DescribeGroups.Response describe() throws IOException {
    int version = version(ApiKey.DESCRIBE_GROUPS);
    return connection.sendAndReceive(
        ApiKey.DESCRIBE_GROUPS,
        version,
        new DescribeGroups.Request(List.of(group), version >= 3),
        DescribeGroups.Response.class);
  }

  DeleteGroups.Response delete() throws IOException {
    return connection.sendAndReceive(
        ApiKey.DELETE_GROUPS,
        version(ApiKey.DELETE_GROUPS),
        new DeleteGroups.Request(List.of(group)),
        DeleteGroups.Response.class);
  }
}
