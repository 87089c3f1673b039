package io.castellan.server.ops.client;

import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.admin.AclBinding;

/**
 * What a user may do with the cluster resource, as the broker reports it (KIP-430). The console
 * checks this before it shows data that does not come from a Kafka request of that user.
 *
 * @param describe whether the user has Describe permission on the cluster
 * @param alter whether the user has Alter permission, which includes changing ACLs
 */
public record ClusterAuthorizedOperations(boolean describe, boolean alter) {
  private static final int ALTER_OPERATION = AclBinding.Operation.ALTER.code();
  private static final int DESCRIBE_OPERATION = AclBinding.Operation.DESCRIBE.code();

  /** Fetches the user's cluster permissions from any broker. Requires Kafka 2.3 or later. */
  public static ClusterAuthorizedOperations fetch(KafkaClusterClient kafka) {
    int operations = kafka.sendToAnyBroker(MetadataCalls.clusterOperations());
    return new ClusterAuthorizedOperations(
        (operations & (1 << DESCRIBE_OPERATION)) != 0, (operations & (1 << ALTER_OPERATION)) != 0);
  }
}
