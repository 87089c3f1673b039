package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;

/**
 * Authorizes describing and altering configs: topic and group configs against that resource's ACLs,
 * all others against the cluster's.
 */
final class ConfigResourceAuthorizer {
  private ConfigResourceAuthorizer() {}

  /**
   * Checks that the client may perform the operation on a config resource.
   *
   * @param type the resource type code from the request
   * @throws InvalidAdminRequestException if the client is not authorized
   */
  static void check(RequestContext context, KafkaAclOperation operation, byte type, String name)
      throws InvalidAdminRequestException {
    if (type == ConfigResourceTypes.TOPIC) {
      if (!context.authorizeTopic(operation, name)) {
        throw new InvalidAdminRequestException(
            ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");
      }
    } else if (type == ConfigResourceTypes.GROUP) {
      if (!context.authorizeGroup(operation, name)) {
        throw new InvalidAdminRequestException(
            ErrorCode.GROUP_AUTHORIZATION_FAILED, "Group authorization failed.");
      }
    } else if (!context.authorizeCluster(operation)) {
      throw new InvalidAdminRequestException(
          ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed.");
    }
  }
}
