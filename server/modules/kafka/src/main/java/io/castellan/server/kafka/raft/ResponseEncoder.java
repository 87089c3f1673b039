package io.castellan.server.kafka.raft;

import static io.castellan.server.kafka.raft.MetadataLog.TOPIC;
import static io.castellan.server.kafka.raft.MetadataLog.TOPIC_ID;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AddRaftVoter;
import io.castellan.kafka.protocol.message.BeginQuorumEpoch;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.EndQuorumEpoch;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.FetchSnapshot;
import io.castellan.kafka.protocol.message.RemoveRaftVoter;
import io.castellan.kafka.protocol.message.UpdateRaftVoter;
import io.castellan.kafka.protocol.message.Vote;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftResponse;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns the core's responses into Kafka's. An error that comes without an epoch is the whole
 * request's; any other is the partition's.
 */
final class ResponseEncoder {
  private static final OffsetAndEpoch UNSET = new OffsetAndEpoch(-1, -1);

  private ResponseEncoder() {}

  static Vote.Response vote(RaftResponse r, RequestContext context) {
    Vote.Response.PartitionData partition =
        new Vote.Response.PartitionData(
            0, r.error().code(), leaderId(r), epoch(r), r.body() == RaftResponse.Flag.VOTE_GRANTED);
    return new Vote.Response(
        topError(r),
        topics(r, new Vote.Response.TopicData(TOPIC, List.of(partition))),
        leader(
            r, context, 1, a -> new Vote.Response.NodeEndpoint(leaderId(r), a.host(), a.port())));
  }

  static BeginQuorumEpoch.Response beginEpoch(RaftResponse r, RequestContext context) {
    BeginQuorumEpoch.Response.PartitionData partition =
        new BeginQuorumEpoch.Response.PartitionData(0, r.error().code(), leaderId(r), epoch(r));
    return new BeginQuorumEpoch.Response(
        topError(r),
        topics(r, new BeginQuorumEpoch.Response.TopicData(TOPIC, List.of(partition))),
        leader(
            r,
            context,
            1,
            a -> new BeginQuorumEpoch.Response.NodeEndpoint(leaderId(r), a.host(), a.port())));
  }

  static EndQuorumEpoch.Response endEpoch(RaftResponse r, RequestContext context) {
    EndQuorumEpoch.Response.PartitionData partition =
        new EndQuorumEpoch.Response.PartitionData(0, r.error().code(), leaderId(r), epoch(r));
    return new EndQuorumEpoch.Response(
        topError(r),
        topics(r, new EndQuorumEpoch.Response.TopicData(TOPIC, List.of(partition))),
        leader(
            r,
            context,
            1,
            a -> new EndQuorumEpoch.Response.NodeEndpoint(leaderId(r), a.host(), a.port())));
  }

  static Fetch.Response fetch(RaftResponse r, RequestContext context) {
    RaftResponse.Batches batches =
        r.body() instanceof RaftResponse.Batches b
            ? b
            : new RaftResponse.Batches(Unpooled.EMPTY_BUFFER, -1, -1);
    OffsetAndEpoch diverging = r.body() instanceof RaftResponse.Diverging d ? d.end() : UNSET;
    OffsetAndEpoch snapshot = r.body() instanceof RaftResponse.Snapshot s ? s.end() : UNSET;
    Fetch.Response.PartitionData partition =
        new Fetch.Response.PartitionData(
            0,
            r.error().code(),
            batches.highWatermark(),
            -1,
            batches.startOffset(),
            new Fetch.Response.EpochEndOffset(diverging.epoch(), diverging.offset()),
            new Fetch.Response.LeaderIdAndEpoch(leaderId(r), epoch(r)),
            new Fetch.Response.SnapshotId(snapshot.offset(), snapshot.epoch()),
            null,
            -1,
            RecordsPayload.of(batches.bytes()));
    return new Fetch.Response(
        0,
        topError(r),
        0,
        topics(r, new Fetch.Response.FetchableTopicResponse(TOPIC, TOPIC_ID, List.of(partition))),
        leader(
            r,
            context,
            16,
            a -> new Fetch.Response.NodeEndpoint(leaderId(r), a.host(), a.port(), null)));
  }

  static FetchSnapshot.Response fetchSnapshot(RaftResponse r, RequestContext context) {
    RaftResponse.Chunk chunk =
        r.body() instanceof RaftResponse.Chunk c
            ? c
            : new RaftResponse.Chunk(OffsetAndEpoch.ZERO, 0, 0, Unpooled.EMPTY_BUFFER);
    FetchSnapshot.Response.PartitionSnapshot partition =
        new FetchSnapshot.Response.PartitionSnapshot(
            0,
            r.error().code(),
            new FetchSnapshot.Response.SnapshotId(
                chunk.snapshot().offset(), chunk.snapshot().epoch()),
            new FetchSnapshot.Response.LeaderIdAndEpoch(leaderId(r), epoch(r)),
            chunk.size(),
            chunk.position(),
            RecordsPayload.of(chunk.bytes()));
    return new FetchSnapshot.Response(
        0,
        topError(r),
        topics(r, new FetchSnapshot.Response.TopicSnapshot(TOPIC, List.of(partition))),
        leader(
            r,
            context,
            1,
            a -> new FetchSnapshot.Response.NodeEndpoint(leaderId(r), a.host(), a.port())));
  }

  static UpdateRaftVoter.Response updateVoter(RaftResponse r, RequestContext context) {
    HostPort address =
        r.leaderEndpoints().getOrDefault(context.listenerName(), new HostPort("", 0));
    return new UpdateRaftVoter.Response(
        0,
        r.error().code(),
        new UpdateRaftVoter.Response.CurrentLeader(
            leaderId(r), epoch(r), address.host(), address.port()));
  }

  static AddRaftVoter.Response addVoter(RaftResponse r, RequestContext context) {
    return new AddRaftVoter.Response(0, r.error().code(), message(r));
  }

  static RemoveRaftVoter.Response removeVoter(RaftResponse r, RequestContext context) {
    return new RemoveRaftVoter.Response(0, r.error().code(), message(r));
  }

  static DescribeQuorum.Response describe(RaftResponse r, RequestContext context) {
    RaftResponse.Quorum quorum =
        r.body() instanceof RaftResponse.Quorum q
            ? q
            : new RaftResponse.Quorum(0, List.of(), List.of(), VoterSet.EMPTY);
    boolean hasDirectories = context.version() >= 2;
    // Without a message, a client shows its own text for the error.
    String message = r.error() == ErrorCode.NONE ? "" : null;
    DescribeQuorum.Response.Partition partition =
        new DescribeQuorum.Response.Partition(
            0,
            r.error().code(),
            message,
            leaderId(r),
            epoch(r),
            quorum.highWatermark(),
            replicas(quorum.voters(), hasDirectories),
            replicas(quorum.observers(), hasDirectories));
    List<DescribeQuorum.Response.Node> nodes =
        quorum.voterSet().voters().stream()
            .map(voter ->
                new DescribeQuorum.Response.Node(
                    voter.id(),
                    voter.endpoints().entrySet().stream()
                        .map(e ->
                            new DescribeQuorum.Response.Listener(
                                e.getKey(), e.getValue().host(), e.getValue().port()))
                        .toList()))
            .toList();
    return new DescribeQuorum.Response(
        topError(r),
        message,
        topics(r, new DescribeQuorum.Response.Topic(TOPIC, List.of(partition))),
        hasDirectories ? nodes : List.of());
  }

  private static List<DescribeQuorum.Response.ReplicaState> replicas(
      List<RaftResponse.Progress> replicas, boolean hasDirectories) {
    long nowMs = System.currentTimeMillis();
    return replicas.stream()
        .map(replica ->
            new DescribeQuorum.Response.ReplicaState(
                replica.key().id(),
                hasDirectories ? replica.key().directoryId() : Uuid.ZERO,
                replica.endOffset(),
                replica.fetchAgeMs() < 0 ? -1 : nowMs - replica.fetchAgeMs(),
                replica.caughtUpAgeMs() < 0 ? -1 : nowMs - replica.caughtUpAgeMs()))
        .toList();
  }

  static @Nullable String message(RaftResponse r) {
    return r.body() instanceof RaftResponse.Message message ? message.text() : null;
  }

  private static short topError(RaftResponse r) {
    return epoch(r) < 0 ? r.error().code() : 0;
  }

  private static <T> List<T> topics(RaftResponse r, T topic) {
    return epoch(r) < 0 ? List.of() : List.of(topic);
  }

  /** Lists the leader's address on the request's listener, from the version that has the field. */
  private static <E> List<E> leader(
      RaftResponse r, RequestContext context, int sinceVersion, Function<HostPort, E> endpoint) {
    HostPort address = r.leaderEndpoints().get(context.listenerName());
    return address == null || context.version() < sinceVersion
        ? List.of()
        : List.of(endpoint.apply(address));
  }

  private static int leaderId(RaftResponse r) {
    return r.leader().leaderId();
  }

  private static int epoch(RaftResponse r) {
    return r.leader().epoch();
  }
}
