package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;

/** Computes a client's authorized operations as a bit field indexed by operation code (KIP-430). */
final class AuthorizedOperations {
  /** The value sent when the client did not request the authorized operations. */
  static final int NOT_ASKED = Integer.MIN_VALUE;

  private AuthorizedOperations() {}

  /** Returns the caller's authorized cluster operations; as in Apache Kafka, 0 without DESCRIBE. */
  static int inCluster(RequestContext context) {
    return context.sees(ResourceType.CLUSTER, ResourceType.CLUSTER_NAME)
        ? of(context, ResourceType.CLUSTER, ResourceType.CLUSTER_NAME)
        : 0;
  }

  /**
   * Returns the caller's authorized operations on a resource, out of those that apply to its type.
   */
  static int of(RequestContext context, ResourceType type, String name) {
    int bits = 0;
    for (Operation operation : Operation.values()) {
      if (type.knows(operation)
          && context.authorizer().grants(context.connection(), operation, type, name)) {
        bits |= 1 << operation.code();
      }
    }
    return bits;
  }
}
