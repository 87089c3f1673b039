package io.castellan.server.kafka.handler;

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
 * Handles ShareFetch: a share group member acquires records exclusively and acknowledges those it
 * acquired earlier (KIP-932).
 *
 * <p>Versions 1 and 2. Version 2 adds a strict record limit (KIP-1206) and the renewal of
 * acquisition locks (KIP-1222). Epoch 0 opens a share session and -1 closes it.
 *
 * <p>Difference from Apache Kafka: a group's start offset in a partition is persisted immediately,
 * not with the first acknowledgement, so that it survives a leader change.
 */
public final class ShareFetchHandler implements Handler<ShareFetch.Request, ShareFetch.Response> {
  private final PartitionLookup partitions;
  private final ShareLeaders leaders;
  private final ShareSessions sessions;
  private final int maxBytes;
  private final Traffic traffic;

  /**
   * Creates the handler.
   *
   * @param table the partitions that this broker hosts
   * @param cluster looks up the other partitions
   * @param leaders manages the share partitions
   * @param sessions the broker's share sessions
   * @param maxBytes the value of {@code fetch.max.bytes}, which only a response's first batch may
   *     exceed
   * @param traffic records fetch metrics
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
    // the decoded request does not refer to the frame, and the fetch may be delayed
    context.releaseFrame();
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

  /**
   * Returns the request without its partition lists, to save memory during the delay. The session
   * holds the partitions.
   */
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

  /**
   * Returns whether the request also fetches records, which a request that renews locks must not do
   * (KIP-1222).
   */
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
      // A request that opens a session cannot contain acknowledgements.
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

  /** Returns a response with only a top-level error. */
  private static ShareFetch.Response failed(ErrorCode error) {
    return new ShareFetch.Response(0, error.code(), null, 0, List.of(), List.of());
  }
}
