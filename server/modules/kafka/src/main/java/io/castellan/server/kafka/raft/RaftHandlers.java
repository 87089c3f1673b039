package io.castellan.server.kafka.raft;

import static io.castellan.server.kafka.raft.MetadataLog.TOPIC;
import static io.castellan.server.kafka.raft.MetadataLog.TOPIC_ID;
import static io.castellan.server.kafka.security.KafkaAclOperation.ALTER;
import static io.castellan.server.kafka.security.KafkaAclOperation.CLUSTER_ACTION;
import static io.castellan.server.kafka.security.KafkaAclOperation.DESCRIBE;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddRaftVoter;
import io.castellan.kafka.protocol.message.BeginQuorumEpoch;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.EndQuorumEpoch;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.FetchSnapshot;
import io.castellan.kafka.protocol.message.RemoveRaftVoter;
import io.castellan.kafka.protocol.message.UpdateRaftVoter;
import io.castellan.kafka.protocol.message.Vote;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.RaftRequest;
import io.castellan.server.kafka.raft.core.RaftResponse;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the quorum's APIs (KIP-595): authorizes and checks a request on its event loop, and passes
 * it on in the core's form. {@link ResponseEncoder} does the reverse.
 */
final class RaftHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHandlers.class);

  private final String clusterId;
  private final int nodeId;
  private final KafkaApiHandlerRegistry registry;
  private final BiConsumer<RaftRequest, Consumer<RaftResponse>> node;
  private final Consumer<RaftRequest> onForeign;

  RaftHandlers(
      QuorumConfig config,
      KafkaApiHandlerRegistry registry,
      BiConsumer<RaftRequest, Consumer<RaftResponse>> node,
      Consumer<RaftRequest> onForeign) {
    this.clusterId = config.clusterId();
    this.nodeId = config.self().id();
    this.registry = registry;
    this.node = node;
    this.onForeign = onForeign;
  }

  void register() {
    serve(
        Vote.Request.class,
        CLUSTER_ACTION,
        Vote.Request::clusterId,
        RaftHandlers::vote,
        ResponseEncoder::vote);
    serve(
        BeginQuorumEpoch.Request.class,
        CLUSTER_ACTION,
        BeginQuorumEpoch.Request::clusterId,
        RaftHandlers::beginEpoch,
        ResponseEncoder::beginEpoch);
    serve(
        EndQuorumEpoch.Request.class,
        CLUSTER_ACTION,
        EndQuorumEpoch.Request::clusterId,
        RaftHandlers::endEpoch,
        ResponseEncoder::endEpoch);
    serve(
        Fetch.Request.class,
        CLUSTER_ACTION,
        Fetch.Request::clusterId,
        RaftHandlers::fetch,
        ResponseEncoder::fetch);
    serve(
        FetchSnapshot.Request.class,
        CLUSTER_ACTION,
        FetchSnapshot.Request::clusterId,
        RaftHandlers::fetchSnapshot,
        ResponseEncoder::fetchSnapshot);
    serve(
        UpdateRaftVoter.Request.class,
        CLUSTER_ACTION,
        UpdateRaftVoter.Request::clusterId,
        RaftHandlers::updateVoter,
        ResponseEncoder::updateVoter);
    serve(
        AddRaftVoter.Request.class,
        ALTER,
        AddRaftVoter.Request::clusterId,
        RaftHandlers::addVoter,
        ResponseEncoder::addVoter);
    serve(
        RemoveRaftVoter.Request.class,
        ALTER,
        RemoveRaftVoter.Request::clusterId,
        request ->
            new RaftRequest.RemoveVoter(
                new ReplicaKey(request.voterId(), request.voterDirectoryId())),
        ResponseEncoder::removeVoter);
    serve(
        DescribeQuorum.Request.class,
        DESCRIBE,
        request -> null,
        RaftHandlers::describe,
        ResponseEncoder::describe);
  }

  /** Registers one API, whose {@code decode} returns null for an invalid request. */
  private <Q extends Record, R extends Record> void serve(
      Class<Q> type,
      KafkaAclOperation operation,
      Function<Q, @Nullable String> clusterIdOf,
      Function<Q, @Nullable RaftRequest> decode,
      BiFunction<RaftResponse, RequestContext, R> encode) {
    registry.<Q, R>register(
        type,
        (context, request, responder) -> {
          Consumer<RaftResponse> respond =
              response -> responder.send(encode.apply(forListener(response, context), context));
          if (!context.authorizeCluster(operation)) {
            // A denial stops an Apache Kafka node that fetches, so it must be certain.
            ErrorCode error =
                operation != CLUSTER_ACTION || context.authorizer().isLoaded()
                    ? ErrorCode.CLUSTER_AUTHORIZATION_FAILED
                    : ErrorCode.UNKNOWN_SERVER_ERROR;
            respond.accept(RaftResponse.of(error, RaftResponse.Flag.EMPTY));
            return;
          }
          if (operation == CLUSTER_ACTION) {
            context.exemptFromQuotas();
          }
          String theirs = clusterIdOf.apply(request);
          RaftRequest decoded = decode.apply(request);
          if (theirs != null && !theirs.equals(clusterId)) {
            if (decoded != null) {
              onForeign.accept(decoded);
            }
            LOG.warn(
                "Rejected a request from a node of another cluster clusterId={} request=\"{}\"",
                theirs,
                context);
            respond.accept(
                RaftResponse.of(
                    ErrorCode.INCONSISTENT_CLUSTER_ID,
                    new RaftResponse.Message(
                        "The given id doesn't match the cluster id \"" + clusterId + "\"")));
          } else if (decoded == null) {
            respond.accept(RaftResponse.of(ErrorCode.INVALID_REQUEST, RaftResponse.Flag.EMPTY));
          } else {
            context.endLocalTime(); // The quorum may hold a fetch until it has records.
            node.accept(decoded, respond);
          }
        });
  }

  /** Apache Kafka stops if a response names a leader that has no address on its listener. */
  private RaftResponse forListener(RaftResponse response, RequestContext context) {
    return response.leader().leaderId() == nodeId
            || response.leaderEndpoints().containsKey(context.listenerName())
        ? response
        : new RaftResponse(
            response.error(),
            new LeaderAndEpoch(LeaderAndEpoch.NONE, response.leader().epoch()),
            Map.of(),
            response.body());
  }

  /** Returns the one partition of a request, or null unless it is {@code __cluster_metadata-0}. */
  private static <T, P> @Nullable P only(
      List<T> topics,
      Function<T, String> name,
      Function<T, List<P>> partitions,
      Function<P, Integer> index) {
    if (topics.size() != 1 || !name.apply(topics.get(0)).equals(TOPIC)) {
      return null;
    }
    List<P> listed = partitions.apply(topics.get(0));
    return listed.size() == 1 && index.apply(listed.get(0)) == 0 ? listed.get(0) : null;
  }

  private static <L> Map<String, HostPort> endpoints(
      List<L> listeners, Function<L, String> name, Function<L, HostPort> address) {
    Map<String, HostPort> endpoints = new LinkedHashMap<>();
    listeners.forEach(l -> endpoints.put(name.apply(l).toUpperCase(Locale.ROOT), address.apply(l)));
    return endpoints;
  }

  private static @Nullable RaftRequest vote(Vote.Request request) {
    Vote.Request.PartitionData p =
        only(request.topics(), t -> t.topicName(), t -> t.partitions(), d -> d.partitionIndex());
    return p == null
        ? null
        : new RaftRequest.Vote(
            p.replicaEpoch(),
            new ReplicaKey(p.replicaId(), p.replicaDirectoryId()),
            new ReplicaKey(request.voterId(), p.voterDirectoryId()),
            new OffsetAndEpoch(p.lastOffset(), p.lastOffsetEpoch()),
            p.preVote());
  }

  private static @Nullable RaftRequest beginEpoch(BeginQuorumEpoch.Request request) {
    BeginQuorumEpoch.Request.PartitionData p =
        only(request.topics(), t -> t.topicName(), t -> t.partitions(), d -> d.partitionIndex());
    return p == null || p.leaderId() < 0
        ? null
        : new RaftRequest.BeginEpoch(
            new LeaderAndEpoch(p.leaderId(), p.leaderEpoch()),
            endpoints(
                request.leaderEndpoints(), l -> l.name(), l -> new HostPort(l.host(), l.port())),
            new ReplicaKey(request.voterId(), p.voterDirectoryId()));
  }

  private static @Nullable RaftRequest endEpoch(EndQuorumEpoch.Request request) {
    EndQuorumEpoch.Request.PartitionData p =
        only(request.topics(), t -> t.topicName(), t -> t.partitions(), d -> d.partitionIndex());
    if (p == null || p.leaderId() < 0) {
      return null;
    }
    return new RaftRequest.EndEpoch(
        new LeaderAndEpoch(p.leaderId(), p.leaderEpoch()),
        endpoints(request.leaderEndpoints(), l -> l.name(), l -> new HostPort(l.host(), l.port())),
        p.preferredCandidates().isEmpty()
            ? p.preferredSuccessors().stream().map(ReplicaKey::of).toList()
            : p.preferredCandidates().stream()
                .map(c -> new ReplicaKey(c.candidateId(), c.candidateDirectoryId()))
                .toList());
  }

  private static @Nullable RaftRequest fetch(Fetch.Request request) {
    Fetch.Request.Partition p =
        only(
            request.topics(),
            t -> t.topicId().equals(TOPIC_ID) ? TOPIC : t.topic(),
            t -> t.partitions(),
            d -> d.partition());
    // Each version carries one of the two ids, and leaves the other at -1.
    int replicaId = Math.max(request.replicaId(), request.replicaState().replicaId());
    return p == null || p.lastFetchedEpoch() < 0
        ? null
        : new RaftRequest.Fetch(
            p.currentLeaderEpoch(),
            new ReplicaKey(replicaId, p.replicaDirectoryId()),
            new OffsetAndEpoch(p.fetchOffset(), p.lastFetchedEpoch()),
            p.highWatermark(),
            request.maxWaitMs(),
            request.maxBytes());
  }

  private static @Nullable RaftRequest fetchSnapshot(FetchSnapshot.Request request) {
    FetchSnapshot.Request.PartitionSnapshot p =
        only(request.topics(), t -> t.name(), t -> t.partitions(), d -> d.partition());
    return p == null
        ? null
        : new RaftRequest.FetchSnapshot(
            p.currentLeaderEpoch(),
            new ReplicaKey(request.replicaId(), p.replicaDirectoryId()),
            new OffsetAndEpoch(p.snapshotId().endOffset(), p.snapshotId().epoch()),
            p.position(),
            request.maxBytes());
  }

  private static RaftRequest updateVoter(UpdateRaftVoter.Request request) {
    return new RaftRequest.UpdateVoter(
        request.currentLeaderEpoch(),
        new Voter(
            new ReplicaKey(request.voterId(), request.voterDirectoryId()),
            endpoints(request.listeners(), l -> l.name(), l -> new HostPort(l.host(), l.port())),
            request.kRaftVersionFeature().minSupportedVersion(),
            request.kRaftVersionFeature().maxSupportedVersion()));
  }

  private static RaftRequest addVoter(AddRaftVoter.Request request) {
    return new RaftRequest.AddVoter(
        new ReplicaKey(request.voterId(), request.voterDirectoryId()),
        endpoints(request.listeners(), l -> l.name(), l -> new HostPort(l.host(), l.port())),
        request.timeoutMs(),
        request.ackWhenCommitted());
  }

  private static @Nullable RaftRequest describe(DescribeQuorum.Request request) {
    return only(request.topics(), t -> t.topicName(), t -> t.partitions(), d -> d.partitionIndex())
            == null
        ? null
        : new RaftRequest.Describe();
  }
}
