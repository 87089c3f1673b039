package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.handler.CurrentLeaderHintCollector;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.BrokerTopicMetrics;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.SharePartitionManager;
import io.castellan.server.kafka.share.runtime.ShareSessionCache;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one ShareFetch or ShareAcknowledge request of a share group member. It resolves and
 * authorizes the requested partitions, manages the member's share session and applies the
 * acknowledgements. Owned by the request.
 */
final class ShareSessionRequestProcessor {
  private final LocalPartitionLookup partitions;
  private final SharePartitionManager sharePartitionManager;
  private final ShareSessionCache sessions;
  private final RequestContext context;
  private final String groupId;
  private final String memberId;

  /** A requested partition, or the error that prevents access to it. */
  record ResolvedPartition(
      @Nullable String topic, ErrorCode error, @Nullable PartitionHandle partition) {}

  ShareSessionRequestProcessor(
      LocalPartitionLookup partitions,
      SharePartitionManager sharePartitionManager,
      ShareSessionCache sessions,
      RequestContext context,
      String groupId,
      String memberId) {
    this.partitions = partitions;
    this.sharePartitionManager = sharePartitionManager;
    this.sessions = sessions;
    this.context = context;
    this.groupId = groupId;
    this.memberId = memberId;
  }

  RequestContext context() {
    return context;
  }

  SharePartitionManager sharePartitionManager() {
    return sharePartitionManager;
  }

  LocalPartitionLookup partitions() {
    return partitions;
  }

  /**
   * Creates a collector for the response's leader hints (KIP-951). A hint names the current leader
   * of a partition that this broker does not lead.
   */
  CurrentLeaderHintCollector newLeaderHints() {
    return new CurrentLeaderHintCollector(partitions, context.listenerName(), true);
  }

  String groupId() {
    return groupId;
  }

  String memberId() {
    return memberId;
  }

  ResolvedPartition resolve(SharePartitionKey key) {
    String topic = partitions.topicName(true, "", key.topicId());
    if (topic == null) {
      return new ResolvedPartition(null, ErrorCode.UNKNOWN_TOPIC_ID, null);
    }
    if (!context.authorizeTopic(KafkaAclOperation.READ, topic)) {
      return new ResolvedPartition(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED, null);
    }
    LocalPartitionLookup.Result found = partitions.findLeader(topic, key.partition());
    return new ResolvedPartition(topic, found.error(), found.partition());
  }

  BrokerTopicMetrics metrics(SharePartitionKey key) {
    return partitions.metrics(partitions.topicName(true, "", key.topicId()));
  }

  /** Opens a share session, which is closed at the latest when the connection closes. */
  ShareSessionCache.SessionResult beginSession(List<SharePartitionKey> requested) {
    Runnable previousHook = sessions.onDisconnect(groupId, memberId);
    if (previousHook != null) {
      context.closeHooks().remove(previousHook);
    }
    Runnable[] self = new Runnable[1];
    Runnable onDisconnect = () -> release(sessions.close(groupId, memberId, self[0]));
    self[0] = onDisconnect;
    ShareSessionCache.SessionResult result =
        sessions.open(groupId, memberId, requested, onDisconnect);
    if (result.error() == ErrorCode.NONE) {
      context.closeHooks().add(onDisconnect);
    }
    return result;
  }

  /** Closes the share session and releases the member's acquired records. */
  void endSession() {
    Runnable onDisconnect = sessions.onDisconnect(groupId, memberId);
    if (onDisconnect != null) {
      context.closeHooks().remove(onDisconnect);
    }
    release(sessions.close(groupId, memberId).partitions());
  }

  private void release(List<SharePartitionKey> sessionPartitions) {
    sessionPartitions.forEach(key -> sharePartitionManager.release(key, memberId));
    if (!sessions.hasSessions(groupId)) {
      sharePartitionManager.evictGroup(groupId);
    }
  }

  /**
   * Applies the member's acknowledgements.
   *
   * @param byPartition the acknowledgements by partition
   * @param isRenewal whether the request is marked as a lock renewal
   * @param done receives each partition's result, on the event loop
   */
  void acknowledge(
      Map<SharePartitionKey, List<AcknowledgementBatch>> byPartition,
      boolean isRenewal,
      Consumer<Map<SharePartitionKey, AcknowledgeResult>> done) {
    if (byPartition.isEmpty()) {
      done.accept(Map.of());
      return;
    }
    List<SharePartitionKey> keys = List.copyOf(byPartition.keySet());
    OrderedAsyncResultCollector<AcknowledgeResult> outcomes =
        new OrderedAsyncResultCollector<>(
            keys.size(),
            errors ->
                context
                    .eventLoop()
                    .execute(() -> {
                      Map<SharePartitionKey, AcknowledgeResult> byKey = new LinkedHashMap<>();
                      for (int i = 0; i < keys.size(); i++) {
                        byKey.put(keys.get(i), errors.get(i));
                        metrics(keys.get(i)).onShareAcknowledged(errors.get(i).error());
                      }
                      done.accept(byKey);
                    }));
    for (int i = 0; i < keys.size(); i++) {
      int resultIndex = i;
      SharePartitionKey key = keys.get(i);
      List<AcknowledgementBatch> acknowledgements = byPartition.getOrDefault(key, List.of());
      ResolvedPartition resolved = resolve(key);
      if (resolved.partition == null) {
        outcomes.set(resultIndex, AcknowledgeResult.of(resolved.error));
      } else if (!AcknowledgementBatch.areValid(acknowledgements, isRenewal)) {
        outcomes.set(resultIndex, AcknowledgeResult.of(ErrorCode.INVALID_REQUEST));
      } else if (isRenewal
          && !sharePartitionManager.config(groupId).renewEnabled()
          && acknowledgements.stream().anyMatch(AcknowledgementBatch::renews)) {
        outcomes.set(resultIndex, AcknowledgeResult.RENEWAL_DISABLED);
      } else {
        sharePartitionManager.acknowledge(
            key,
            resolved.partition,
            memberId,
            acknowledgements,
            error -> outcomes.set(resultIndex, AcknowledgeResult.of(error)));
      }
    }
  }
}
