package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.server.heap.HeapSize;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A member of a classic group. Owned by its group. */
final class ClassicGroupMember {
  /** How long a new member is kept while its first join has not completed (KAFKA-7610). */
  static final int NEW_MEMBER_TIMEOUT_MS = 5 * 60 * 1000;

  /** The heap of a member with its host and map entries. */
  private static final int BASE_BYTES = 300;

  final String id;
  final @Nullable String instanceId;
  final String clientId;
  final String clientHost;
  int sessionTimeoutMs;
  int rebalanceTimeoutMs;

  /**
   * The supported protocols, in order of preference. Changed only by {@link ClassicGroupMembers},
   * which keeps counts of them.
   */
  List<JoinGroupProtocol> protocols;

  Bytes assignment = Bytes.EMPTY;

  /**
   * The JoinGroup callback, set while the join waits for other members. Changed only by {@link
   * ClassicGroupMembers}, which counts waiting joins.
   */
  @Nullable Consumer<ClassicJoinGroupResult> awaitingJoin;

  /** The SyncGroup callback, set while the sync waits for the leader's assignment. */
  @Nullable Consumer<ClassicSyncGroupResult> awaitingSync;

  /** True from the JoinGroup response until the member sends SyncGroup. */
  boolean pendingSync;

  /** True until the member's first JoinGroup completes. */
  boolean isNew;

  /** The time at which the member's session expires unless it is renewed. */
  long deadlineMs;

  ClassicGroupMember(ClassicJoinGroupRequest request, String id, long nowMs) {
    this.id = id;
    this.instanceId = request.instanceId();
    this.clientId = request.clientId();
    this.clientHost = request.clientHost();
    this.sessionTimeoutMs = request.sessionTimeoutMs();
    this.rebalanceTimeoutMs = request.rebalanceTimeoutMs();
    this.protocols = request.protocols();
    this.isNew = true;
    this.deadlineMs = nowMs + NEW_MEMBER_TIMEOUT_MS;
  }

  ClassicGroupMember(
      PersistedClassicGroup.StoredMember stored, @Nullable String protocolName, long nowMs) {
    this.id = stored.memberId();
    this.instanceId = stored.instanceId();
    this.clientId = stored.clientId();
    this.clientHost = stored.clientHost();
    this.sessionTimeoutMs = stored.sessionTimeoutMs();
    this.rebalanceTimeoutMs = stored.rebalanceTimeoutMs();
    this.protocols =
        protocolName == null
            ? List.of()
            : List.of(new JoinGroupProtocol(protocolName, stored.subscription()));
    this.assignment = stored.assignment();
    this.deadlineMs = nowMs + sessionTimeoutMs;
  }

  long heapBytes() {
    return heapBytes(instanceId, clientId, protocols);
  }

  /** Estimates the heap of a member, whose id repeats its instance id or client id. */
  static long heapBytes(
      @Nullable String instanceId, String clientId, List<JoinGroupProtocol> protocols) {
    return BASE_BYTES
        + 2 * (HeapSize.ofString(instanceId) + HeapSize.ofString(clientId))
        + HeapSize.of(protocols);
  }

  boolean isStatic() {
    return instanceId != null;
  }

  void renewSession(long nowMs) {
    deadlineMs = nowMs + sessionTimeoutMs;
  }

  /**
   * Returns whether the member is waiting for a JoinGroup or SyncGroup response, in which case its
   * session does not expire. Returns false during a new member's first JoinGroup, which expires
   * after five minutes.
   */
  boolean isAwaitingResponse() {
    return (awaitingJoin != null && !isNew) || awaitingSync != null;
  }

  Bytes metadata(@Nullable String protocolName) {
    for (JoinGroupProtocol protocol : protocols) {
      if (protocol.name().equals(protocolName)) {
        return protocol.metadata();
      }
    }
    return Bytes.EMPTY;
  }

  /** Returns the member's most preferred protocol among the candidates. */
  String vote(Set<String> candidates) {
    for (JoinGroupProtocol protocol : protocols) {
      if (candidates.contains(protocol.name())) {
        return protocol.name();
      }
    }
    throw new IllegalStateException(
        "Member " + id + " supports none of the candidate protocols " + candidates);
  }
}
