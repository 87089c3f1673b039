package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Requires {@code ClusterAction} for inter-broker APIs. All other APIs are authorized per resource
 * by their handlers. The switch is exhaustive, so a new API does not compile until it is
 * classified.
 */
final class InterBrokerApiAuthorizer {
  private InterBrokerApiAuthorizer() {}

  /**
   * Returns why the principal may not call the API, or null if it may. Does not inspect the request
   * body.
   */
  static @Nullable String denialReason(
      Authorizer authorizer, KafkaConnectionIdentity identity, ApiKey api) {
    return !isInterBrokerApi(api)
            || authorizer.authorize(
                identity,
                api,
                KafkaAclOperation.CLUSTER_ACTION,
                ResourceType.CLUSTER,
                ResourceType.CLUSTER_NAME)
        ? null
        : api
            + " request from "
            + identity.principal()
            + ", which lacks the ClusterAction permission";
  }

  /**
   * Returns whether a request looks like a ZooKeeper controller's, whose client id is its broker
   * id.
   */
  static boolean isFromController(RequestHeader header) {
    String clientId = header.clientId();
    return switch (header.apiKey()) {
      case LEADER_AND_ISR, STOP_REPLICA, UPDATE_METADATA ->
          clientId != null && clientId.matches("\\d+");
      default -> false;
    };
  }

  private static boolean isInterBrokerApi(ApiKey api) {
    return switch (api) {
      case LEADER_AND_ISR,
          STOP_REPLICA,
          UPDATE_METADATA,
          CONTROLLED_SHUTDOWN,
          ALTER_PARTITION,
          ENVELOPE,
          VOTE,
          BEGIN_QUORUM_EPOCH,
          END_QUORUM_EPOCH,
          FETCH_SNAPSHOT,
          UPDATE_RAFT_VOTER,
          BROKER_REGISTRATION,
          BROKER_HEARTBEAT,
          CONTROLLER_REGISTRATION,
          ASSIGN_REPLICAS_TO_DIRS,
          ALLOCATE_PRODUCER_IDS,
          INITIALIZE_SHARE_GROUP_STATE,
          READ_SHARE_GROUP_STATE,
          WRITE_SHARE_GROUP_STATE,
          DELETE_SHARE_GROUP_STATE,
          READ_SHARE_GROUP_STATE_SUMMARY ->
          true;
      case PRODUCE,
          FETCH,
          LIST_OFFSETS,
          METADATA,
          OFFSET_COMMIT,
          OFFSET_FETCH,
          FIND_COORDINATOR,
          JOIN_GROUP,
          HEARTBEAT,
          LEAVE_GROUP,
          SYNC_GROUP,
          DESCRIBE_GROUPS,
          LIST_GROUPS,
          SASL_HANDSHAKE,
          API_VERSIONS,
          CREATE_TOPICS,
          DELETE_TOPICS,
          DELETE_RECORDS,
          INIT_PRODUCER_ID,
          OFFSET_FOR_LEADER_EPOCH,
          ADD_PARTITIONS_TO_TXN,
          ADD_OFFSETS_TO_TXN,
          END_TXN,
          WRITE_TXN_MARKERS,
          TXN_OFFSET_COMMIT,
          DESCRIBE_ACLS,
          CREATE_ACLS,
          DELETE_ACLS,
          DESCRIBE_CONFIGS,
          ALTER_CONFIGS,
          ALTER_REPLICA_LOG_DIRS,
          DESCRIBE_LOG_DIRS,
          SASL_AUTHENTICATE,
          CREATE_PARTITIONS,
          CREATE_DELEGATION_TOKEN,
          RENEW_DELEGATION_TOKEN,
          EXPIRE_DELEGATION_TOKEN,
          DESCRIBE_DELEGATION_TOKEN,
          DELETE_GROUPS,
          ELECT_LEADERS,
          INCREMENTAL_ALTER_CONFIGS,
          ALTER_PARTITION_REASSIGNMENTS,
          LIST_PARTITION_REASSIGNMENTS,
          OFFSET_DELETE,
          DESCRIBE_CLIENT_QUOTAS,
          ALTER_CLIENT_QUOTAS,
          DESCRIBE_USER_SCRAM_CREDENTIALS,
          ALTER_USER_SCRAM_CREDENTIALS,
          UPDATE_FEATURES,
          DESCRIBE_QUORUM,
          ADD_RAFT_VOTER,
          REMOVE_RAFT_VOTER,
          UNREGISTER_BROKER,
          UNREGISTER_CONTROLLER,
          DESCRIBE_CLUSTER,
          DESCRIBE_PRODUCERS,
          DESCRIBE_TRANSACTIONS,
          LIST_TRANSACTIONS,
          CONSUMER_GROUP_HEARTBEAT,
          CONSUMER_GROUP_DESCRIBE,
          GET_TELEMETRY_SUBSCRIPTIONS,
          PUSH_TELEMETRY,
          LIST_CONFIG_RESOURCES,
          DESCRIBE_TOPIC_PARTITIONS,
          SHARE_GROUP_HEARTBEAT,
          SHARE_GROUP_DESCRIBE,
          SHARE_FETCH,
          SHARE_ACKNOWLEDGE,
          STREAMS_GROUP_HEARTBEAT,
          STREAMS_GROUP_DESCRIBE,
          DESCRIBE_SHARE_GROUP_OFFSETS,
          ALTER_SHARE_GROUP_OFFSETS,
          DELETE_SHARE_GROUP_OFFSETS,
          STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
          false;
    };
  }
}
