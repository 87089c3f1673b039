package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;

/** Computes a client's authorized operations as a bit field indexed by operation code (KIP-430). */
public final class AuthorizedOperations {
  /** The value sent when the client did not request the authorized operations. */
  public static final int OMITTED = Integer.MIN_VALUE;

  private AuthorizedOperations() {}

  /** Returns the caller's authorized cluster operations; as in Apache Kafka, 0 without DESCRIBE. */
  public static int forCluster(RequestContext context) {
    return context.canDescribe(ResourceType.CLUSTER, ResourceType.CLUSTER_NAME)
        ? forResource(context, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME)
        : 0;
  }

  /**
   * Returns the caller's authorized operations on a resource, out of those that apply to its type.
   */
  public static int forResource(RequestContext context, ResourceType type, String name) {
    int bits = 0;
    for (KafkaAclOperation operation : KafkaAclOperation.values()) {
      if (type.supports(operation)
          && context
              .authorizer()
              .authorizeWithoutLogging(context.connection(), operation, type, name)) {
        bits |= 1 << operation.code();
      }
    }
    return bits;
  }
}
