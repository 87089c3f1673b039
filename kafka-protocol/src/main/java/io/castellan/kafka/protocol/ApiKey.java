package io.castellan.kafka.protocol;

import org.jspecify.annotations.Nullable;

/**
 * The Kafka APIs that brokers and controllers support, each with its numeric key, version range and
 * header versions.
 *
 * <p>Each version range is the union of those of Apache Kafka 0.8 to 4.4, so any client finds a
 * common version. This enum defines which versions can be serialized; the server decides which of
 * them a listener advertises.
 *
 * <p>See the Kafka protocol guide, and KIP-482 for flexible versions and their headers.
 */
public enum ApiKey {
  PRODUCE(0, "Produce", 0, 13, 9),
  FETCH(1, "Fetch", 0, 18, 12),
  LIST_OFFSETS(2, "ListOffsets", 0, 11, 6),
  METADATA(3, "Metadata", 0, 13, 9),
  LEADER_AND_ISR(4, "LeaderAndIsr", 0, 7, 4),
  STOP_REPLICA(5, "StopReplica", 0, 4, 2),
  UPDATE_METADATA(6, "UpdateMetadata", 0, 8, 6),
  CONTROLLED_SHUTDOWN(7, "ControlledShutdown", 0, 3, 3),
  OFFSET_COMMIT(8, "OffsetCommit", 0, 10, 8),
  OFFSET_FETCH(9, "OffsetFetch", 0, 10, 6),
  FIND_COORDINATOR(10, "FindCoordinator", 0, 6, 3),
  JOIN_GROUP(11, "JoinGroup", 0, 9, 6),
  HEARTBEAT(12, "Heartbeat", 0, 4, 4),
  LEAVE_GROUP(13, "LeaveGroup", 0, 5, 4),
  SYNC_GROUP(14, "SyncGroup", 0, 5, 4),
  DESCRIBE_GROUPS(15, "DescribeGroups", 0, 6, 5),
  LIST_GROUPS(16, "ListGroups", 0, 5, 3),
  SASL_HANDSHAKE(17, "SaslHandshake", 0, 1),
  API_VERSIONS(18, "ApiVersions", 0, 5, 3),
  CREATE_TOPICS(19, "CreateTopics", 0, 7, 5),
  DELETE_TOPICS(20, "DeleteTopics", 0, 6, 4),
  DELETE_RECORDS(21, "DeleteRecords", 0, 2, 2),
  INIT_PRODUCER_ID(22, "InitProducerId", 0, 5, 2),
  OFFSET_FOR_LEADER_EPOCH(23, "OffsetForLeaderEpoch", 0, 4, 4),
  ADD_PARTITIONS_TO_TXN(24, "AddPartitionsToTxn", 0, 5, 3),
  ADD_OFFSETS_TO_TXN(25, "AddOffsetsToTxn", 0, 4, 3),
  END_TXN(26, "EndTxn", 0, 5, 3),
  WRITE_TXN_MARKERS(27, "WriteTxnMarkers", 0, 2, 1),
  TXN_OFFSET_COMMIT(28, "TxnOffsetCommit", 0, 6, 3),
  DESCRIBE_ACLS(29, "DescribeAcls", 0, 3, 2),
  CREATE_ACLS(30, "CreateAcls", 0, 3, 2),
  DELETE_ACLS(31, "DeleteAcls", 0, 3, 2),
  DESCRIBE_CONFIGS(32, "DescribeConfigs", 0, 4, 4),
  ALTER_CONFIGS(33, "AlterConfigs", 0, 2, 2),
  ALTER_REPLICA_LOG_DIRS(34, "AlterReplicaLogDirs", 0, 2, 2),
  DESCRIBE_LOG_DIRS(35, "DescribeLogDirs", 0, 5, 2),
  SASL_AUTHENTICATE(36, "SaslAuthenticate", 0, 2, 2),
  CREATE_PARTITIONS(37, "CreatePartitions", 0, 3, 2),
  CREATE_DELEGATION_TOKEN(38, "CreateDelegationToken", 0, 3, 2),
  RENEW_DELEGATION_TOKEN(39, "RenewDelegationToken", 0, 2, 2),
  EXPIRE_DELEGATION_TOKEN(40, "ExpireDelegationToken", 0, 2, 2),
  DESCRIBE_DELEGATION_TOKEN(41, "DescribeDelegationToken", 0, 3, 2),
  DELETE_GROUPS(42, "DeleteGroups", 0, 3, 2),
  ELECT_LEADERS(43, "ElectLeaders", 0, 2, 2),
  INCREMENTAL_ALTER_CONFIGS(44, "IncrementalAlterConfigs", 0, 1, 1),
  ALTER_PARTITION_REASSIGNMENTS(45, "AlterPartitionReassignments", 0, 1, 0),
  LIST_PARTITION_REASSIGNMENTS(46, "ListPartitionReassignments", 0, 0, 0),
  OFFSET_DELETE(47, "OffsetDelete", 0, 0),
  DESCRIBE_CLIENT_QUOTAS(48, "DescribeClientQuotas", 0, 1, 1),
  ALTER_CLIENT_QUOTAS(49, "AlterClientQuotas", 0, 1, 1),
  DESCRIBE_USER_SCRAM_CREDENTIALS(50, "DescribeUserScramCredentials", 0, 0, 0),
  ALTER_USER_SCRAM_CREDENTIALS(51, "AlterUserScramCredentials", 0, 0, 0),
  VOTE(52, "Vote", 0, 2, 0),
  BEGIN_QUORUM_EPOCH(53, "BeginQuorumEpoch", 0, 1, 1),
  END_QUORUM_EPOCH(54, "EndQuorumEpoch", 0, 1, 1),
  DESCRIBE_QUORUM(55, "DescribeQuorum", 0, 2, 0),
  ALTER_PARTITION(56, "AlterPartition", 0, 3, 0),
  UPDATE_FEATURES(57, "UpdateFeatures", 0, 2, 0),
  ENVELOPE(58, "Envelope", 0, 0, 0),
  FETCH_SNAPSHOT(59, "FetchSnapshot", 0, 1, 0),
  DESCRIBE_CLUSTER(60, "DescribeCluster", 0, 2, 0),
  DESCRIBE_PRODUCERS(61, "DescribeProducers", 0, 0, 0),
  BROKER_REGISTRATION(62, "BrokerRegistration", 0, 4, 0),
  BROKER_HEARTBEAT(63, "BrokerHeartbeat", 0, 2, 0),
  UNREGISTER_BROKER(64, "UnregisterBroker", 0, 0, 0),
  DESCRIBE_TRANSACTIONS(65, "DescribeTransactions", 0, 0, 0),
  LIST_TRANSACTIONS(66, "ListTransactions", 0, 2, 0),
  ALLOCATE_PRODUCER_IDS(67, "AllocateProducerIds", 0, 0, 0),
  CONSUMER_GROUP_HEARTBEAT(68, "ConsumerGroupHeartbeat", 0, 1, 0),
  CONSUMER_GROUP_DESCRIBE(69, "ConsumerGroupDescribe", 0, 1, 0),
  CONTROLLER_REGISTRATION(70, "ControllerRegistration", 0, 0, 0),
  GET_TELEMETRY_SUBSCRIPTIONS(71, "GetTelemetrySubscriptions", 0, 0, 0),
  PUSH_TELEMETRY(72, "PushTelemetry", 0, 0, 0),
  ASSIGN_REPLICAS_TO_DIRS(73, "AssignReplicasToDirs", 0, 0, 0),
  LIST_CONFIG_RESOURCES(74, "ListConfigResources", 0, 1, 0),
  DESCRIBE_TOPIC_PARTITIONS(75, "DescribeTopicPartitions", 0, 0, 0),
  SHARE_GROUP_HEARTBEAT(76, "ShareGroupHeartbeat", 1, 1, 0),
  SHARE_GROUP_DESCRIBE(77, "ShareGroupDescribe", 1, 1, 0),
  SHARE_FETCH(78, "ShareFetch", 1, 2, 0),
  SHARE_ACKNOWLEDGE(79, "ShareAcknowledge", 1, 2, 0),
  ADD_RAFT_VOTER(80, "AddRaftVoter", 0, 1, 0),
  REMOVE_RAFT_VOTER(81, "RemoveRaftVoter", 0, 0, 0),
  UPDATE_RAFT_VOTER(82, "UpdateRaftVoter", 0, 0, 0),
  INITIALIZE_SHARE_GROUP_STATE(83, "InitializeShareGroupState", 0, 0, 0),
  READ_SHARE_GROUP_STATE(84, "ReadShareGroupState", 0, 0, 0),
  WRITE_SHARE_GROUP_STATE(85, "WriteShareGroupState", 0, 1, 0),
  DELETE_SHARE_GROUP_STATE(86, "DeleteShareGroupState", 0, 0, 0),
  READ_SHARE_GROUP_STATE_SUMMARY(87, "ReadShareGroupStateSummary", 0, 1, 0),
  STREAMS_GROUP_HEARTBEAT(88, "StreamsGroupHeartbeat", 0, 1, 0),
  STREAMS_GROUP_DESCRIBE(89, "StreamsGroupDescribe", 0, 1, 0),
  DESCRIBE_SHARE_GROUP_OFFSETS(90, "DescribeShareGroupOffsets", 0, 1, 0),
  ALTER_SHARE_GROUP_OFFSETS(91, "AlterShareGroupOffsets", 0, 0, 0),
  DELETE_SHARE_GROUP_OFFSETS(92, "DeleteShareGroupOffsets", 0, 0, 0),
  STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE(93, "StreamsGroupTopologyDescriptionUpdate", 0, 0, 0),
  UNREGISTER_CONTROLLER(94, "UnregisterController", 0, 0, 0);

  private static final @Nullable ApiKey[] BY_ID = new ApiKey[95];

  static {
    for (ApiKey key : values()) {
      BY_ID[key.id] = key;
    }
  }

  private final short id;
  private final String displayName;
  private final short minVersion;
  private final short maxVersion;
  private final int firstFlexibleVersion;

  /** Defines an API that has no flexible version. */
  ApiKey(int id, String displayName, int minVersion, int maxVersion) {
    this(id, displayName, minVersion, maxVersion, Short.MAX_VALUE + 1);
  }

  ApiKey(int id, String displayName, int minVersion, int maxVersion, int firstFlexibleVersion) {
    this.id = (short) id;
    this.displayName = displayName;
    this.minVersion = (short) minVersion;
    this.maxVersion = (short) maxVersion;
    this.firstFlexibleVersion = firstFlexibleVersion;
  }

  /** Returns the API with the given numeric key, or null if it is not supported. */
  public static @Nullable ApiKey forId(int id) {
    return id >= 0 && id < BY_ID.length ? BY_ID[id] : null;
  }

  /** Returns the numeric API key, the int16 at the start of a request header. */
  public short id() {
    return id;
  }

  /**
   * Returns the name used in the protocol guide and in Apache Kafka's metrics, such as {@code
   * ListOffsets}.
   */
  public String displayName() {
    return displayName;
  }

  /** Returns the oldest supported version, inclusive. */
  public short minVersion() {
    return minVersion;
  }

  /** Returns the latest supported version, inclusive. */
  public short maxVersion() {
    return maxVersion;
  }

  /** Returns whether the given version of this API is supported. */
  public boolean serves(int version) {
    return version >= minVersion && version <= maxVersion;
  }

  /**
   * Returns the first version with compact lengths and tagged fields, or a value above {@code
   * Short.MAX_VALUE} if no version is flexible.
   */
  public int firstFlexibleVersion() {
    return firstFlexibleVersion;
  }

  /** Returns whether the given version uses compact lengths and tagged fields (KIP-482). */
  public boolean isFlexible(int version) {
    return version >= firstFlexibleVersion;
  }

  /**
   * Returns the request header version for the given API version. Header version 0 has no client
   * id, 1 adds it, and 2 adds tagged fields.
   */
  public short requestHeaderVersion(int version) {
    if (this == CONTROLLED_SHUTDOWN && version == 0) {
      // ControlledShutdown v0 is the only request whose header has no client id.
      return 0;
    }
    return (short) (isFlexible(version) ? 2 : 1);
  }

  /**
   * Returns the response header version for the given API version. Header version 1 adds tagged
   * fields.
   */
  public short responseHeaderVersion(int version) {
    if (this == API_VERSIONS) {
      // KIP-511: a client must be able to parse the ApiVersions response before it knows which
      // versions the broker supports.
      return 0;
    }
    return (short) (isFlexible(version) ? 1 : 0);
  }

  @Override
  public String toString() {
    return displayName;
  }
}
