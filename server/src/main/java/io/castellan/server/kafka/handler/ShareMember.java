package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.share.Acknowledgement;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.ShareLeaders;
import io.castellan.server.kafka.sharehost.ShareSessions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The share group member that sent a request: resolves and authorizes its partitions, manages its
 * session and applies its acknowledgements. Owned by the request.
 */
final class ShareMember {
  private final PartitionLookup partitions;
  private final ShareLeaders leaders;
  private final ShareSessions sessions;
  private final RequestContext context;
  private final String groupId;
  private final String memberId;

  /** A requested partition, or the error that prevents access to it. */
  record Reached(@Nullable String topic, ErrorCode error, @Nullable PartitionProxy partition) {}

  ShareMember(
      PartitionLookup partitions,
      ShareLeaders leaders,
      ShareSessions sessions,
      RequestContext context,
      String groupId,
      String memberId) {
    this.partitions = partitions;
    this.leaders = leaders;
    this.sessions = sessions;
    this.context = context;
    this.groupId = groupId;
    this.memberId = memberId;
  }

  String groupId() {
    return groupId;
  }

  String memberId() {
    return memberId;
  }

  Reached reach(ShareKey key) {
    String topic = partitions.topicName(true, "", key.topicId());
    if (topic == null) {
      return new Reached(null, ErrorCode.UNKNOWN_TOPIC_ID, null);
    }
    if (!context.mayWithTopic(Operation.READ, topic)) {
      return new Reached(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED, null);
    }
    PartitionLookup.Found found = partitions.leading(topic, key.partition());
    return new Reached(topic, found.error(), found.partition());
  }

  /** Opens a share session, which is closed at the latest when the connection closes. */
  ShareSessions.Scope beginSession(List<ShareKey> wanted) {
    Runnable before = sessions.whenLost(groupId, memberId);
    if (before != null) {
      context.closeHooks().remove(before);
    }
    Runnable[] self = new Runnable[1];
    Runnable whenLost = () -> release(sessions.end(groupId, memberId, self[0]));
    self[0] = whenLost;
    ShareSessions.Scope scope = sessions.begin(groupId, memberId, wanted, whenLost);
    if (scope.error() == ErrorCode.NONE) {
      context.closeHooks().add(whenLost);
    }
    return scope;
  }

  /** Closes the share session and releases the member's acquired records. */
  void endSession() {
    Runnable whenLost = sessions.whenLost(groupId, memberId);
    if (whenLost != null) {
      context.closeHooks().remove(whenLost);
    }
    release(sessions.end(groupId, memberId).partitions());
  }

  private void release(List<ShareKey> read) {
    read.forEach(key -> leaders.release(key, memberId));
    if (!sessions.has(groupId)) {
      leaders.dismiss(groupId);
    }
  }

  /**
   * Applies the member's acknowledgements.
   *
   * @param all the acknowledgements by partition
   * @param renews whether the request is marked as a lock renewal
   * @param done receives each partition's result, on the event loop
   */
  void acknowledge(
      Map<ShareKey, List<Acknowledgement>> all,
      boolean renews,
      Consumer<Map<ShareKey, ErrorCode>> done) {
    if (all.isEmpty()) {
      done.accept(Map.of());
      return;
    }
    List<ShareKey> keys = List.copyOf(all.keySet());
    Outcomes<ErrorCode> outcomes =
        new Outcomes<>(
            keys.size(),
            errors ->
                context
                    .eventLoop()
                    .execute(
                        () -> {
                          Map<ShareKey, ErrorCode> byKey = new LinkedHashMap<>();
                          for (int i = 0; i < keys.size(); i++) {
                            byKey.put(keys.get(i), errors.get(i));
                          }
                          done.accept(byKey);
                        }));
    for (int i = 0; i < keys.size(); i++) {
      int part = i;
      ShareKey key = keys.get(i);
      List<Acknowledgement> said = all.getOrDefault(key, List.of());
      Reached reached = reach(key);
      if (reached.partition == null) {
        outcomes.set(part, reached.error);
      } else if (!Acknowledgement.areSound(said, renews)) {
        outcomes.set(part, ErrorCode.INVALID_REQUEST);
      } else {
        leaders.acknowledge(
            key, reached.partition, memberId, said, error -> outcomes.set(part, error));
      }
    }
  }
}
