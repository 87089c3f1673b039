package io.castellan.server.kafka.raft;

import static io.castellan.server.kafka.raft.MetadataLog.TOPIC;
import static io.castellan.server.kafka.raft.MetadataLog.TOPIC_ID;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddRaftVoter;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.BeginQuorumEpoch;
import io.castellan.kafka.protocol.message.EndQuorumEpoch;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.FetchSnapshot;
import io.castellan.kafka.protocol.message.RemoveRaftVoter;
import io.castellan.kafka.protocol.message.UpdateRaftVoter;
import io.castellan.kafka.protocol.message.Vote;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.RaftRequest;
import io.castellan.server.kafka.raft.core.RaftResponse;
import io.castellan.server.kafka.raft.core.RaftResponse.Flag;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.kafkaclient.KafkaCall;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Turns the core's requests into Kafka's, each with the way to read its response. Thread-safe. */
final class RequestEncoder {

  private final String clusterId;
  private final String listener;

  RequestEncoder(QuorumConfig config) {
    this.clusterId = config.clusterId();
    this.listener = config.listener();
  }

  KafkaCall<?, RaftResponse> encode(RaftRequest request) {
    return switch (request) {
      case RaftRequest.Fetch fetch -> fetch(fetch);
      case RaftRequest.FetchSnapshot fetch -> fetchSnapshot(fetch);
      case RaftRequest.Vote vote -> vote(vote);
      case RaftRequest.BeginEpoch begin -> beginEpoch(begin);
      case RaftRequest.EndEpoch end -> endEpoch(end);
      case RaftRequest.UpdateVoter update -> updateVoter(update.epoch(), update.voter());
      case RaftRequest.AddVoter add -> addVoter(add);
      case RaftRequest.RemoveVoter remove -> removeVoter(remove.key());
      case RaftRequest.Versions _ -> versions();
      default -> throw new IllegalArgumentException("Only admin clients send " + request);
    };
  }

  private KafkaCall<?, RaftResponse> fetch(RaftRequest.Fetch fetch) {
    int id = fetch.replica().id();
    Fetch.Request.Partition partition =
        new Fetch.Request.Partition(
            0,
            fetch.epoch(),
            fetch.logEnd().offset(),
            fetch.logEnd().epoch(),
            -1,
            fetch.maxBytes(),
            fetch.replica().directoryId(),
            fetch.highWatermark());
    return call(
        12,
        version ->
            new Fetch.Request(
                clusterId,
                version < 15 ? id : -1,
                new Fetch.Request.ReplicaState(version < 15 ? -1 : id, -1),
                fetch.maxWaitMs(),
                0,
                fetch.maxBytes(),
                (byte) 0,
                0,
                -1,
                List.of(new Fetch.Request.Topic(TOPIC, TOPIC_ID, List.of(partition))),
                List.of(),
                ""),
        Fetch.Response.class,
        r -> r.errorCode() != 0 ? topLevel(r.errorCode()) : fetched(r));
  }

  private RaftResponse fetched(Fetch.Response r) {
    Fetch.Response.PartitionData p = r.responses().get(0).partitions().get(0);
    RaftResponse.Body body;
    if (p.divergingEpoch().epoch() >= 0 && p.divergingEpoch().endOffset() >= 0) {
      body =
          new RaftResponse.Diverging(
              new OffsetAndEpoch(p.divergingEpoch().endOffset(), p.divergingEpoch().epoch()));
    } else if (p.snapshotId().epoch() >= 0 && p.snapshotId().endOffset() >= 0) {
      body =
          new RaftResponse.Snapshot(
              new OffsetAndEpoch(p.snapshotId().endOffset(), p.snapshotId().epoch()));
    } else {
      body = new RaftResponse.Batches(copy(p.records()), p.highWatermark(), p.logStartOffset());
    }
    return response(
        p.errorCode(),
        new LeaderAndEpoch(p.currentLeader().leaderId(), p.currentLeader().leaderEpoch()),
        r.nodeEndpoints().stream().map(e -> new HostPort(e.host(), e.port())).toList(),
        body);
  }

  private KafkaCall<?, RaftResponse> fetchSnapshot(RaftRequest.FetchSnapshot fetch) {
    FetchSnapshot.Request.PartitionSnapshot partition =
        new FetchSnapshot.Request.PartitionSnapshot(
            0,
            fetch.epoch(),
            new FetchSnapshot.Request.SnapshotId(
                fetch.snapshot().offset(), fetch.snapshot().epoch()),
            fetch.position(),
            fetch.replica().directoryId());
    return call(
        0,
        version ->
            new FetchSnapshot.Request(
                clusterId,
                fetch.replica().id(),
                fetch.maxBytes(),
                List.of(new FetchSnapshot.Request.TopicSnapshot(TOPIC, List.of(partition)))),
        FetchSnapshot.Response.class,
        r -> {
          if (r.errorCode() != 0) {
            return topLevel(r.errorCode());
          }
          FetchSnapshot.Response.PartitionSnapshot p = r.topics().get(0).partitions().get(0);
          return response(
              p.errorCode(),
              new LeaderAndEpoch(p.currentLeader().leaderId(), p.currentLeader().leaderEpoch()),
              r.nodeEndpoints().stream().map(e -> new HostPort(e.host(), e.port())).toList(),
              new RaftResponse.Chunk(
                  new OffsetAndEpoch(p.snapshotId().endOffset(), p.snapshotId().epoch()),
                  p.size(),
                  p.position(),
                  copy(p.unalignedRecords())));
        });
  }

  private KafkaCall<?, RaftResponse> vote(RaftRequest.Vote vote) {
    Vote.Request.PartitionData partition =
        new Vote.Request.PartitionData(
            0,
            vote.epoch(),
            vote.candidate().id(),
            vote.candidate().directoryId(),
            vote.voter().directoryId(),
            vote.logEnd().epoch(),
            vote.logEnd().offset(),
            vote.preVote());
    return call(
        vote.preVote() ? 2 : 0,
        version ->
            new Vote.Request(
                clusterId,
                vote.voter().id(),
                List.of(new Vote.Request.TopicData(TOPIC, List.of(partition)))),
        Vote.Response.class,
        r -> {
          if (r.errorCode() != 0) {
            return topLevel(r.errorCode());
          }
          Vote.Response.PartitionData p = r.topics().get(0).partitions().get(0);
          return response(
              p.errorCode(),
              new LeaderAndEpoch(p.leaderId(), p.leaderEpoch()),
              r.nodeEndpoints().stream().map(e -> new HostPort(e.host(), e.port())).toList(),
              p.voteGranted() ? Flag.VOTE_GRANTED : Flag.EMPTY);
        });
  }

  private KafkaCall<?, RaftResponse> beginEpoch(RaftRequest.BeginEpoch begin) {
    BeginQuorumEpoch.Request.PartitionData partition =
        new BeginQuorumEpoch.Request.PartitionData(
            0, begin.voter().directoryId(), begin.leader().leaderId(), begin.leader().epoch());
    return call(
        0,
        version ->
            new BeginQuorumEpoch.Request(
                clusterId,
                begin.voter().id(),
                List.of(new BeginQuorumEpoch.Request.TopicData(TOPIC, List.of(partition))),
                listeners(
                    begin.endpoints(),
                    (name, a) ->
                        new BeginQuorumEpoch.Request.LeaderEndpoint(name, a.host(), a.port()))),
        BeginQuorumEpoch.Response.class,
        r -> {
          if (r.errorCode() != 0) {
            return topLevel(r.errorCode());
          }
          BeginQuorumEpoch.Response.PartitionData p = r.topics().get(0).partitions().get(0);
          return response(
              p.errorCode(),
              new LeaderAndEpoch(p.leaderId(), p.leaderEpoch()),
              r.nodeEndpoints().stream().map(e -> new HostPort(e.host(), e.port())).toList(),
              Flag.EMPTY);
        });
  }

  private KafkaCall<?, RaftResponse> endEpoch(RaftRequest.EndEpoch end) {
    EndQuorumEpoch.Request.PartitionData partition =
        new EndQuorumEpoch.Request.PartitionData(
            0,
            end.leader().leaderId(),
            end.leader().epoch(),
            end.successors().stream().map(ReplicaKey::id).toList(),
            end.successors().stream()
                .map(key -> new EndQuorumEpoch.Request.ReplicaInfo(key.id(), key.directoryId()))
                .toList());
    return call(
        0,
        version ->
            new EndQuorumEpoch.Request(
                clusterId,
                List.of(new EndQuorumEpoch.Request.TopicData(TOPIC, List.of(partition))),
                listeners(
                    end.endpoints(),
                    (name, a) ->
                        new EndQuorumEpoch.Request.LeaderEndpoint(name, a.host(), a.port()))),
        EndQuorumEpoch.Response.class,
        r -> {
          if (r.errorCode() != 0) {
            return topLevel(r.errorCode());
          }
          EndQuorumEpoch.Response.PartitionData p = r.topics().get(0).partitions().get(0);
          return response(
              p.errorCode(),
              new LeaderAndEpoch(p.leaderId(), p.leaderEpoch()),
              r.nodeEndpoints().stream().map(e -> new HostPort(e.host(), e.port())).toList(),
              Flag.EMPTY);
        });
  }

  private KafkaCall<?, RaftResponse> updateVoter(int epoch, Voter voter) {
    return call(
        0,
        version ->
            new UpdateRaftVoter.Request(
                clusterId,
                epoch,
                voter.id(),
                voter.key().directoryId(),
                listeners(
                    voter.endpoints(),
                    (name, a) -> new UpdateRaftVoter.Request.Listener(name, a.host(), a.port())),
                new UpdateRaftVoter.Request.KRaftVersionFeature(
                    (short) voter.minKraftVersion(), (short) voter.maxKraftVersion())),
        UpdateRaftVoter.Response.class,
        r -> topLevel(r.errorCode()));
  }

  private KafkaCall<?, RaftResponse> addVoter(RaftRequest.AddVoter add) {
    return call(
        add.ackWhenCommitted() ? 0 : 1,
        version ->
            new AddRaftVoter.Request(
                clusterId,
                add.timeoutMs(),
                add.key().id(),
                add.key().directoryId(),
                listeners(
                    add.endpoints(),
                    (name, a) -> new AddRaftVoter.Request.Listener(name, a.host(), a.port())),
                add.ackWhenCommitted()),
        AddRaftVoter.Response.class,
        r -> topLevel(r.errorCode()));
  }

  private KafkaCall<?, RaftResponse> removeVoter(ReplicaKey key) {
    return call(
        0,
        version -> new RemoveRaftVoter.Request(clusterId, key.id(), key.directoryId()),
        RemoveRaftVoter.Response.class,
        r -> topLevel(r.errorCode()));
  }

  private static KafkaCall<?, RaftResponse> versions() {
    return call(
        3,
        version -> new ApiVersions.Request("castellan", "unknown", null, -1),
        ApiVersions.Response.class,
        r ->
            r.errorCode() != 0
                ? topLevel(r.errorCode())
                : RaftResponse.of(
                    ErrorCode.NONE,
                    r.supportedFeatures().stream()
                        .filter(feature -> feature.name().equals("kraft.version"))
                        .map(feature ->
                            new RaftResponse.Versions(feature.minVersion(), feature.maxVersion()))
                        .findFirst()
                        .orElse(new RaftResponse.Versions(0, 0))));
  }

  /** Returns a response. The only address that one lists is the leader's. */
  private RaftResponse response(
      short errorCode, LeaderAndEpoch leader, List<HostPort> addresses, RaftResponse.Body body) {
    return new RaftResponse(
        ErrorCode.forCode(errorCode),
        leader,
        addresses.isEmpty() ? Map.of() : Map.of(listener, addresses.get(0)),
        errorCode == 0 ? body : Flag.EMPTY);
  }

  private static RaftResponse topLevel(short errorCode) {
    return RaftResponse.of(ErrorCode.forCode(errorCode), Flag.EMPTY);
  }

  private static <L> List<L> listeners(
      Map<String, HostPort> endpoints, BiFunction<String, HostPort, L> listener) {
    return endpoints.entrySet().stream()
        .map(e -> listener.apply(e.getKey(), e.getValue()))
        .toList();
  }

  private static ByteBuf copy(@Nullable RecordsPayload records) {
    return records instanceof BufferedRecords buffered
        ? Unpooled.wrappedBuffer(ByteBufUtil.getBytes(buffered.buffer()))
        : Unpooled.EMPTY_BUFFER;
  }

  /**
   * Returns a call that is ready for any version of its API from the lowest that can express it.
   *
   * @param decode copies what it keeps; throws IndexOutOfBoundsException if the partition is absent
   */
  private static <R extends Record> KafkaCall<?, RaftResponse> call(
      int minVersion,
      IntFunction<Record> request,
      Class<R> responseType,
      Function<R, RaftResponse> decode) {
    return KafkaCall.byVersion(request, responseType).since(minVersion).map(decode);
  }
}
