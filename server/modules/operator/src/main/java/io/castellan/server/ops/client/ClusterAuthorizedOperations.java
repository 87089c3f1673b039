package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.List;

/**
 * What a user may do with the cluster resource, as the broker reports it (KIP-430). The console
 * checks this before it shows data that does not come from a Kafka request of that user.
 *
 * @param describe whether the user has Describe permission on the cluster
 * @param alter whether the user has Alter permission, which includes changing ACLs
 */
public record ClusterAuthorizedOperations(boolean describe, boolean alter) {
  private static final int ALTER_OPERATION = 7;
  private static final int DESCRIBE_OPERATION = 8;

  /** Fetches the user's cluster permissions from any broker. Requires Kafka 2.3 or later. */
  public static ClusterAuthorizedOperations fetch(KafkaClusterClient kafka) {
    int operations =
        kafka
            .sendToAnyBroker(
                KafkaCall.of(
                        new Metadata.Request(List.of(), false, true, false),
                        Metadata.Response.class)
                    .versions(8, 10))
            .clusterAuthorizedOperations();
    return new ClusterAuthorizedOperations(
        (operations & (1 << DESCRIBE_OPERATION)) != 0, (operations & (1 << ALTER_OPERATION)) != 0);
  }
}
