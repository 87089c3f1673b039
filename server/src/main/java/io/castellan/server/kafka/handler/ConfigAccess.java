package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.RefusedException;

/**
 * Authorizes describing and altering configs: topic and group configs against that resource's ACLs,
 * all others against the cluster's.
 */
final class ConfigAccess {
  private ConfigAccess() {}

  /**
   * Checks that the client may perform the operation on a config resource.
   *
   * @param type the resource type code from the request
   * @throws RefusedException if the client is not authorized
   */
  static void check(RequestContext context, Operation operation, byte type, String name)
      throws RefusedException {
    if (type == ConfigResources.TOPIC) {
      if (!context.mayWithTopic(operation, name)) {
        throw new RefusedException(
            ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");
      }
    } else if (type == ConfigResources.GROUP) {
      if (!context.mayWithGroup(operation, name)) {
        throw new RefusedException(
            ErrorCode.GROUP_AUTHORIZATION_FAILED, "Group authorization failed.");
      }
    } else if (!context.mayInCluster(operation)) {
      throw new RefusedException(
          ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed.");
    }
  }
}
