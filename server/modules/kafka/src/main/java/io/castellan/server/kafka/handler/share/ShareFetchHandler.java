package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.SharePartitionManager;
import io.castellan.server.kafka.share.runtime.ShareSessionCache;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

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
public final class ShareFetchHandler
    implements KafkaApiHandler<ShareFetch.Request, ShareFetch.Response> {
  /** Delays the refusal of a session, because the Java client asks again without a backoff. */
  private static final int SESSION_LIMIT_DELAY_MS = 500;

  private final LocalPartitionLookup partitions;
  private final SharePartitionManager sharePartitionManager;
  private final ShareSessionCache sessions;
  private final int maxBytes;

  /**
   * Creates the handler.
   *
   * @param registry the partitions that this broker hosts
   * @param cluster looks up the other partitions
   * @param sharePartitionManager manages the share partitions
   * @param sessions the broker's share sessions
   * @param maxBytes the value of {@code fetch.max.bytes}, which only a response's first batch may
   *     exceed
   */
  public ShareFetchHandler(
      HostedPartitionRegistry registry,
      ClusterMetadataLookup cluster,
      SharePartitionManager sharePartitionManager,
      ShareSessionCache sessions,
      int maxBytes) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
    this.sharePartitionManager = sharePartitionManager;
    this.sessions = sessions;
    this.maxBytes = maxBytes;
  }

  @Override
  public void handle(
      RequestContext context,
      ShareFetch.Request request,
      KafkaRequestResponder<ShareFetch.Response> responder) {
    String groupId = request.groupId();
    String memberId = request.memberId();
    if (groupId == null) {
      responder.send(invalid("Invalid group id in the request."));
      return;
    }
    if (!context.authorizeGroup(KafkaAclOperation.READ, groupId)) {
      responder.send(errorResponse(ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    if (memberId == null || memberId.isEmpty()) {
      responder.send(invalid("Invalid member id in the request."));
      return;
    }
    if (request.isRenewAck() && wantsRecords(request)) {
      responder.send(
          invalid("maxBytes, minBytes, maxRecords and maxWaitMs must be 0 if isRenewAck is true."));
      return;
    }
    ShareSessionRequestProcessor member =
        new ShareSessionRequestProcessor(
            partitions, sharePartitionManager, sessions, context, groupId, memberId);
    Map<SharePartitionKey, List<AcknowledgementBatch>> acknowledgements = new LinkedHashMap<>();
    ShareSessionCache.SessionResult sessionResult =
        openOrUpdateSession(member, request, acknowledgements);
    if (sessionResult.error() == ErrorCode.SHARE_SESSION_LIMIT_REACHED) {
      var _ =
          context
              .eventLoop()
              .schedule(
                  () -> responder.send(errorResponse(sessionResult.error())),
                  Math.min(request.maxWaitMs(), SESSION_LIMIT_DELAY_MS),
                  TimeUnit.MILLISECONDS);
      return;
    }
    if (sessionResult.error() != ErrorCode.NONE) {
      responder.send(errorResponse(sessionResult.error()));
      return;
    }
    // Release the request frame now: the decoded request does not refer to it, and the fetch may be
    // delayed.
    context.releaseFrame();
    new DelayedShareFetch(
            member, withoutEntries(request), sessionResult.partitions(), responder, maxBytes)
        .start(acknowledgements);
  }

  @Override
  public void declareMetrics(MetricRegistry metrics) {
    sessions.declareMetrics(metrics);
    metrics.counter(
        new MBeanNamePrefix("kafka.server", "DelayedShareFetchMetrics")
            .metric("ExpiresPerSec", "Share fetches whose wait ended without records"),
        "requests",
        partitions.stats().expiredShareFetches::sum);
  }

  /**
   * Returns a copy of the ShareFetch request without its partition lists, which saves memory while
   * the fetch waits for records. The share session already holds the partitions.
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

  private ShareSessionCache.SessionResult openOrUpdateSession(
      ShareSessionRequestProcessor member,
      ShareFetch.Request request,
      Map<SharePartitionKey, List<AcknowledgementBatch>> acknowledgements) {
    List<SharePartitionKey> requestedKeys = new ArrayList<>();
    for (ShareFetch.Request.FetchTopic topic : request.topics()) {
      for (ShareFetch.Request.FetchPartition partition : topic.partitions()) {
        SharePartitionKey key =
            new SharePartitionKey(member.groupId(), topic.topicId(), partition.partitionIndex());
        requestedKeys.add(key);
        if (!partition.acknowledgementBatches().isEmpty()) {
          acknowledgements.put(
              key,
              partition.acknowledgementBatches().stream()
                  .map(batch ->
                      new AcknowledgementBatch(
                          batch.firstOffset(),
                          batch.lastOffset(),
                          List.copyOf(batch.acknowledgeTypes())))
                  .toList());
        }
      }
    }
    int epoch = request.shareSessionEpoch();
    if (epoch == ShareSessionCache.INITIAL_EPOCH) {
      // A request that opens a session cannot contain acknowledgements.
      return acknowledgements.isEmpty()
          ? member.beginSession(requestedKeys)
          : new ShareSessionCache.SessionResult(ErrorCode.INVALID_REQUEST, List.of());
    }
    if (epoch == ShareSessionCache.FINAL_EPOCH) {
      boolean sessionExists = sessions.onDisconnect(member.groupId(), member.memberId()) != null;
      return new ShareSessionCache.SessionResult(
          sessionExists ? ErrorCode.NONE : ErrorCode.SHARE_SESSION_NOT_FOUND, List.of());
    }
    List<SharePartitionKey> forgotten = new ArrayList<>();
    for (ShareFetch.Request.ForgottenTopic topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        forgotten.add(new SharePartitionKey(member.groupId(), topic.topicId(), partition));
      }
    }
    return sessions.update(member.groupId(), member.memberId(), epoch, requestedKeys, forgotten);
  }

  /** Returns a response with only a top-level error. */
  private static ShareFetch.Response errorResponse(ErrorCode error) {
    return new ShareFetch.Response(0, error.code(), null, 0, List.of(), List.of());
  }

  private static ShareFetch.Response invalid(String message) {
    return new ShareFetch.Response(
        0, ErrorCode.INVALID_REQUEST.code(), message, 0, List.of(), List.of());
  }
}
