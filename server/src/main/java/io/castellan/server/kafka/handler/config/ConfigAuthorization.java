package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.AdminValidationException;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;

/**
 * Authorizes describing and altering configs: topic and group configs against that resource's ACLs,
 * all others against the cluster's.
 */
final class ConfigAuthorization {
  private ConfigAuthorization() {}

  /**
   * Checks that the client may perform the operation on a config resource.
   *
   * @param type the resource type code from the request
   * @throws AdminValidationException if the client is not authorized
   */
  static void check(RequestContext context, KafkaAclOperation operation, byte type, String name)
      throws AdminValidationException {
    if (type == ConfigResources.TOPIC) {
      if (!context.authorizeTopic(operation, name)) {
        throw new AdminValidationException(
            ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");
      }
    } else if (type == ConfigResources.GROUP) {
      if (!context.authorizeGroup(operation, name)) {
        throw new AdminValidationException(
            ErrorCode.GROUP_AUTHORIZATION_FAILED, "Group authorization failed.");
      }
    } else if (!context.authorizeCluster(operation)) {
      throw new AdminValidationException(
          ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed.");
    }
  }
}
