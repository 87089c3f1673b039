package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.Partition;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.server.kafka.handler.metadata.MetadataQuorumDescriber.QuorumState;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Handles DescribeQuorum, versions 0 to 2, in a cluster with a KRaft-style config.
 *
 * <p>The live brokers that are not voters are listed as observers. They keep no copy of the
 * metadata log and read committed metadata from the voters, so their position is the high watermark
 * and they have no fetch timestamps.
 */
public final class DescribeQuorumHandler
    implements KafkaApiHandler<DescribeQuorum.Request, DescribeQuorum.Response> {
  private static final String METADATA_TOPIC = "__cluster_metadata";

  /** The first DescribeQuorum version whose response includes the voters' addresses. */
  private static final int FIRST_VERSION_WITH_NODES = 2;

  private static final List<DescribeQuorum.Request.Topic> METADATA_PARTITION =
      List.of(
          new DescribeQuorum.Request.Topic(
              METADATA_TOPIC, List.of(new DescribeQuorum.Request.Partition(0))));

  private final MetadataQuorumDescriber quorum;
  private final Supplier<ClusterImage> image;

  public DescribeQuorumHandler(MetadataQuorumDescriber quorum, Supplier<ClusterImage> image) {
    this.quorum = quorum;
    this.image = image;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeQuorum.Request request,
      KafkaRequestResponder<Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE)) {
      responder.send(
          errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
    } else if (!request.topics().equals(METADATA_PARTITION)) {
      responder.send(
          errorResponse(
              ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
              "Only partition 0 of " + METADATA_TOPIC + " can be described."));
    } else {
      boolean withNodes = context.version() >= FIRST_VERSION_WITH_NODES;
      var _ =
          quorum
              .describe()
              .thenAccept(state ->
                  responder.send(
                      state.isPresent()
                          ? response(state.get(), withNodes)
                          : errorResponse(
                              ErrorCode.NOT_LEADER_OR_FOLLOWER,
                              "The metadata quorum has no leader that this broker can"
                                  + " reach.")));
    }
  }

  private Response response(QuorumState state, boolean withNodes) {
    Partition voters = state.partition();
    Set<Integer> observers = new TreeSet<>(image.get().brokers().keySet());
    voters.currentVoters().forEach(voter -> observers.remove(voter.replicaId()));
    Partition partition =
        new Partition(
            0,
            ErrorCode.NONE.code(),
            null,
            voters.leaderId(),
            voters.leaderEpoch(),
            voters.highWatermark(),
            voters.currentVoters(),
            observers.stream()
                .map(id -> new ReplicaState(id, Uuid.ZERO, voters.highWatermark(), -1, -1))
                .toList());
    return new Response(
        ErrorCode.NONE.code(),
        null,
        List.of(new Response.Topic(METADATA_TOPIC, List.of(partition))),
        withNodes ? state.nodes() : List.of());
  }

  private static Response errorResponse(ErrorCode error, String message) {
    return new Response(error.code(), message, List.of(), List.of());
  }
}
