package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.message.DescribeQuorum;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reports the state of the controllers of a cluster with a KRaft-style config. Thread-safe. */
public interface MetadataQuorumDescriber {
  /**
   * The state of the metadata quorum, as DescribeQuorum reports it.
   *
   * @param partition the leader and the voters, without observers
   * @param nodes the addresses of the voters
   */
  record QuorumState(
      DescribeQuorum.Response.Partition partition, List<DescribeQuorum.Response.Node> nodes) {}

  /**
   * Returns the state of the metadata quorum as reported by its leader, or an empty result if no
   * leader can be reached.
   */
  CompletableFuture<Optional<QuorumState>> describe();
}
