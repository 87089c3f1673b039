package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The members of a classic group, in join order. Owned by the group.
 *
 * <p>Each join checks whether all members have joined and which protocols they all support. Both
 * are kept as counts, so a join does not iterate over the members.
 */
final class ClassicGroupMembers {
  /** A waiting JoinGroup keeps its request and its connection, even a closed one. */
  private static final int WAITING_BYTES = 4096;

  private final LinkedHashMap<String, ClassicGroupMember> byId = new LinkedHashMap<>();
  private final Map<String, String> idByInstance = new HashMap<>();

  /** The number of members that support each protocol. */
  private final Map<String, Integer> protocolCounts = new HashMap<>();

  private int joinedCount;
  private long metadataBytes;
  private long heapBytes;

  @Nullable ClassicGroupMember get(String memberId) {
    return byId.get(memberId);
  }

  @Nullable ClassicGroupMember getByInstanceId(String instanceId) {
    String id = idByInstance.get(instanceId);
    return id == null ? null : byId.get(id);
  }

  void add(ClassicGroupMember member) {
    byId.put(member.id, member);
    heapBytes += member.heapBytes();
    metadataBytes += JoinGroupProtocol.bytes(member.protocols);
    joinedCount += member.awaitingJoin == null ? 0 : 1;
    updateProtocolCounts(member, 1);
    if (member.instanceId != null) {
      idByInstance.put(member.instanceId, member.id);
    }
  }

  void remove(ClassicGroupMember member) {
    if (byId.remove(member.id, member)) {
      heapBytes -= member.heapBytes();
      metadataBytes -= JoinGroupProtocol.bytes(member.protocols);
      joinedCount -= member.awaitingJoin == null ? 0 : 1;
      updateProtocolCounts(member, -1);
    }
    if (member.instanceId != null) {
      idByInstance.remove(member.instanceId, member.id);
    }
  }

  private void updateProtocolCounts(ClassicGroupMember member, int delta) {
    member.protocols.stream()
        .map(JoinGroupProtocol::name)
        .distinct()
        .forEach(name ->
            protocolCounts.merge(name, delta, (count, change) -> nullIfZero(count + change)));
  }

  private static @Nullable Integer nullIfZero(int count) {
    return count == 0 ? null : count;
  }

  /**
   * Updates a member's supported protocols. The per-protocol member counts are recomputed only if
   * the protocol names changed, which is rare on a rejoin.
   */
  void updateProtocols(ClassicGroupMember member, List<JoinGroupProtocol> protocols) {
    metadataBytes += JoinGroupProtocol.bytes(protocols) - JoinGroupProtocol.bytes(member.protocols);
    heapBytes += HeapSize.of(protocols) - HeapSize.of(member.protocols);
    if (haveSameNames(member.protocols, protocols)) {
      member.protocols = protocols;
      return;
    }
    updateProtocolCounts(member, -1);
    member.protocols = protocols;
    updateProtocolCounts(member, 1);
  }

  private static boolean haveSameNames(
      List<JoinGroupProtocol> left, List<JoinGroupProtocol> right) {
    if (left.size() != right.size()) {
      return false;
    }
    for (int i = 0; i < left.size(); i++) {
      if (!left.get(i).name().equals(right.get(i).name())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Records that the member is waiting for a JoinGroup response, or that it no longer is.
   *
   * @param join the JoinGroup response callback; null if the member is no longer waiting
   */
  void setAwaitingJoin(ClassicGroupMember member, @Nullable Consumer<ClassicJoinGroupResult> join) {
    joinedCount += (join == null ? 0 : 1) - (member.awaitingJoin == null ? 0 : 1);
    member.awaitingJoin = join;
  }

  /** Fails the member's waiting JoinGroup and SyncGroup requests with the error. */
  void failPendingRequests(ClassicGroupMember member, ErrorCode error, CoordinatorResult out) {
    if (member.awaitingJoin != null) {
      out.respond(member.awaitingJoin, ClassicJoinGroupResult.forError(error, member.id));
      setAwaitingJoin(member, null);
    }
    if (member.awaitingSync != null) {
      out.respond(member.awaitingSync, ClassicSyncGroupResult.forError(error));
      member.awaitingSync = null;
    }
  }

  Collection<ClassicGroupMember> all() {
    return byId.values();
  }

  /** Returns a copy of the members, so that the caller can remove them while iterating. */
  List<ClassicGroupMember> copy() {
    return new ArrayList<>(byId.values());
  }

  int count() {
    return byId.size();
  }

  /** Returns the total size of all members' protocol metadata. */
  long metadataBytes() {
    return metadataBytes;
  }

  long heapBytes() {
    return heapBytes + (long) joinedCount * WAITING_BYTES;
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  @Nullable ClassicGroupMember first() {
    return byId.isEmpty() ? null : byId.values().iterator().next();
  }

  /** Returns the number of members that have sent JoinGroup and are waiting for the response. */
  int joinedCount() {
    return joinedCount;
  }

  boolean allJoined() {
    return joinedCount == byId.size();
  }

  private @Nullable ClassicGroupMember firstJoined() {
    for (ClassicGroupMember member : byId.values()) {
      if (member.awaitingJoin != null) {
        return member;
      }
    }
    return null;
  }

  /** Validates that the member exists and, if it is static, has not been fenced (KIP-345). */
  ErrorCode validate(String memberId, @Nullable String instanceId) {
    if (instanceId == null) {
      return byId.containsKey(memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
    }
    String currentMemberId = idByInstance.get(instanceId);
    if (currentMemberId == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return currentMemberId.equals(memberId) ? ErrorCode.NONE : ErrorCode.FENCED_INSTANCE_ID;
  }

  /**
   * Returns the leader if it has rejoined, otherwise the first member that has; null if none has.
   */
  @Nullable ClassicGroupMember joinedLeader(@Nullable String leaderId) {
    ClassicGroupMember leader = leaderId == null ? null : byId.get(leaderId);
    return leader != null && leader.awaitingJoin != null ? leader : firstJoined();
  }

  /** Returns the members that are not currently waiting for a SyncGroup response. */
  List<ClassicGroupMember> unsynced() {
    return byId.values().stream().filter(member -> member.awaitingSync == null).toList();
  }

  /**
   * Returns the members that got a JoinGroup response for this generation but have not sent
   * SyncGroup.
   */
  List<ClassicGroupMember> withPendingSync() {
    return byId.values().stream().filter(member -> member.pendingSync).toList();
  }

  /** Returns the member list for the leader's JoinGroup response. */
  List<ClassicJoinGroupResult.JoinedMember> toJoinedMembers(@Nullable String protocolName) {
    return byId.values().stream()
        .map(member ->
            new ClassicJoinGroupResult.JoinedMember(
                member.id, member.instanceId, member.metadata(protocolName)))
        .toList();
  }

  /**
   * Returns the member list for the group's log record.
   *
   * @param assignments the new assignments by member id; other members keep their current
   *     assignment
   */
  List<PersistedClassicGroup.StoredMember> toStoredMembers(
      @Nullable String protocolName, Map<String, Bytes> assignments) {
    return byId.values().stream()
        .map(member ->
            new PersistedClassicGroup.StoredMember(
                member.id,
                member.instanceId,
                member.clientId,
                member.clientHost,
                member.rebalanceTimeoutMs,
                member.sessionTimeoutMs,
                member.metadata(protocolName),
                assignments.getOrDefault(member.id, member.assignment)))
        .toList();
  }

  /** Returns the maximum rebalance timeout of all members. */
  int longestRebalanceTimeoutMs() {
    int longest = 0;
    for (ClassicGroupMember member : byId.values()) {
      longest = Math.max(longest, member.rebalanceTimeoutMs);
    }
    return longest;
  }

  /** Returns whether at least one of the protocols is supported by every member. */
  boolean supportAnyOf(List<JoinGroupProtocol> protocols) {
    for (JoinGroupProtocol protocol : protocols) {
      if (allSupport(protocol.name())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Selects the protocol with the most votes among those that all members support. The first
   * member's preference breaks ties.
   */
  String selectProtocol() {
    ClassicGroupMember first = first();
    if (first == null) {
      throw new IllegalStateException("Cannot select a protocol for an empty group");
    }
    Set<String> candidates = new LinkedHashSet<>();
    for (JoinGroupProtocol protocol : first.protocols) {
      if (allSupport(protocol.name())) {
        candidates.add(protocol.name());
      }
    }
    Map<String, Integer> votes = new HashMap<>();
    for (ClassicGroupMember member : byId.values()) {
      votes.merge(member.vote(candidates), 1, Integer::sum);
    }
    String selected = candidates.iterator().next();
    for (String candidate : candidates) {
      if (votes.getOrDefault(candidate, 0) > votes.getOrDefault(selected, 0)) {
        selected = candidate;
      }
    }
    return selected;
  }

  private boolean allSupport(String protocolName) {
    return protocolCounts.getOrDefault(protocolName, 0) == byId.size();
  }
}
