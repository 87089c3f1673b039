package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.share.Acknowledgement;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.ShareLeaders;
import io.castellan.server.kafka.sharehost.ShareSessions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * ShareFetch: a member of a share group gets records that nobody else has, and says what becomes of
 * those that it has had (KIP-932).
 *
 * <p>Versions 1 and 2. 2: records can be counted exactly (KIP-1206), and a member may keep them for
 * longer (KIP-1222). The epoch 0 begins a session, -1 ends it.
 *
 * <p>Differs from stock: where a group begins to read a partition is written down at once, and not
 * with the first record that is acknowledged, so that it stays the same if the leader changes.
 */
public final class ShareFetchHandler implements Handler<ShareFetch.Request, ShareFetch.Response> {
  private final PartitionLookup partitions;
  private final ShareLeaders leaders;
  private final ShareSessions sessions;
  private final int maxBytes;
  private final Traffic traffic;

  /**
   * @param table the partitions served here
   * @param cluster for those that are not
   * @param leaders hand records out
   * @param sessions those of the broker
   * @param maxBytes {@code fetch.max.bytes}: the most that one answer holds, beyond its first batch
   * @param traffic counts
   */
  public ShareFetchHandler(
      PartitionTable table,
      ClusterLookup cluster,
      ShareLeaders leaders,
      ShareSessions sessions,
      int maxBytes,
      Traffic traffic) {
    this.partitions = new PartitionLookup(table, cluster);
    this.leaders = leaders;
    this.sessions = sessions;
    this.maxBytes = maxBytes;
    this.traffic = traffic;
  }

  @Override
  public ApiKey api() {
    return ApiKey.SHARE_FETCH;
  }

  @Override
  public Class<ShareFetch.Request> requestType() {
    return ShareFetch.Request.class;
  }

  @Override
  public Class<ShareFetch.Response> responseType() {
    return ShareFetch.Response.class;
  }

  @Override
  public void handle(
      RequestContext context, ShareFetch.Request request, Answer<ShareFetch.Response> answer) {
    String groupId = request.groupId();
    String memberId = request.memberId();
    if (groupId == null || memberId == null || (request.isRenewAck() && wantsRecords(request))) {
      answer.send(failed(ErrorCode.INVALID_REQUEST));
      return;
    }
    if (!context.mayWithGroup(Operation.READ, groupId)) {
      answer.send(failed(ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    ShareMember member = new ShareMember(partitions, leaders, sessions, context, groupId, memberId);
    Map<ShareKey, List<Acknowledgement>> said = new LinkedHashMap<>();
    ShareSessions.Scope scope = open(member, request, said);
    if (scope.error() != ErrorCode.NONE) {
      answer.send(failed(scope.error()));
      return;
    }
    context.releaseFrame(); // nothing of the request refers to it, and a fetch may wait
    new ShareFetchInFlight(
            partitions,
            leaders,
            member,
            context,
            withoutEntries(request),
            scope.partitions(),
            answer)
        .limits(maxBytes, traffic)
        .start(said);
  }

  /** What a fetch keeps while it waits; the session has the partitions, each once. */
  private static ShareFetch.Request withoutEntries(ShareFetch.Request request) {
    return new ShareFetch.Request(
        request.groupId(),
        request.memberId(),
        request.shareSessionEpoch(),
        request.maxWaitMs(),
        request.minBytes(),
        request.maxBytes(),
        request.maxRecords(),
        request.batchSize(),
        request.shareAcquireMode(),
        request.isRenewAck(),
        List.of(),
        List.of());
  }

  /** Whoever asks for more time with records cannot get others in the same request (KIP-1222). */
  private static boolean wantsRecords(ShareFetch.Request request) {
    return request.maxWaitMs() != 0
        || request.minBytes() != 0
        || request.maxBytes() != 0
        || request.maxRecords() != 0;
  }

  private ShareSessions.Scope open(
      ShareMember member, ShareFetch.Request request, Map<ShareKey, List<Acknowledgement>> said) {
    List<ShareKey> named = new ArrayList<>();
    for (ShareFetch.Request.FetchTopic topic : request.topics()) {
      for (ShareFetch.Request.FetchPartition partition : topic.partitions()) {
        ShareKey key = new ShareKey(member.groupId(), topic.topicId(), partition.partitionIndex());
        named.add(key);
        if (!partition.acknowledgementBatches().isEmpty()) {
          said.put(
              key,
              partition.acknowledgementBatches().stream()
                  .map(
                      batch ->
                          new Acknowledgement(
                              batch.firstOffset(),
                              batch.lastOffset(),
                              List.copyOf(batch.acknowledgeTypes())))
                  .toList());
        }
      }
    }
    int epoch = request.shareSessionEpoch();
    if (epoch == ShareSessions.FIRST) {
      // Whoever begins has nothing to speak of.
      return said.isEmpty()
          ? member.beginSession(named)
          : new ShareSessions.Scope(ErrorCode.INVALID_REQUEST, List.of());
    }
    if (epoch == ShareSessions.LAST) {
      boolean there = sessions.whenLost(member.groupId(), member.memberId()) != null;
      return new ShareSessions.Scope(
          there ? ErrorCode.NONE : ErrorCode.SHARE_SESSION_NOT_FOUND, List.of());
    }
    List<ShareKey> forgotten = new ArrayList<>();
    for (ShareFetch.Request.ForgottenTopic topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        forgotten.add(new ShareKey(member.groupId(), topic.topicId(), partition));
      }
    }
    return sessions.go(member.groupId(), member.memberId(), epoch, named, forgotten);
  }

  /** An answer that says only what is wrong with the request. */
  private static ShareFetch.Response failed(ErrorCode error) {
    return new ShareFetch.Response(0, error.code(), null, 0, List.of(), List.of());
  }
}
