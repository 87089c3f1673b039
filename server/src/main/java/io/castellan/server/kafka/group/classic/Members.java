package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.Effects;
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
final class Members {
  private final LinkedHashMap<String, Member> byId = new LinkedHashMap<>();
  private final Map<String, String> idByInstance = new HashMap<>();

  /** The number of members that support each protocol. */
  private final Map<String, Integer> offers = new HashMap<>();

  private int joinedCount;
  private long metadataBytes;

  @Nullable Member get(String memberId) {
    return byId.get(memberId);
  }

  @Nullable Member ofInstance(String instanceId) {
    String id = idByInstance.get(instanceId);
    return id == null ? null : byId.get(id);
  }

  void add(Member member) {
    byId.put(member.id, member);
    metadataBytes += Protocol.bytes(member.protocols);
    joinedCount += member.join == null ? 0 : 1;
    countOffers(member, 1);
    if (member.instanceId != null) {
      idByInstance.put(member.instanceId, member.id);
    }
  }

  void remove(Member member) {
    if (byId.remove(member.id, member)) {
      metadataBytes -= Protocol.bytes(member.protocols);
      joinedCount -= member.join == null ? 0 : 1;
      countOffers(member, -1);
    }
    if (member.instanceId != null) {
      idByInstance.remove(member.instanceId, member.id);
    }
  }

  private void countOffers(Member member, int by) {
    member.protocols.stream()
        .map(Protocol::name)
        .distinct()
        .forEach(name -> offers.merge(name, by, (count, more) -> nullIfZero(count + more)));
  }

  private static @Nullable Integer nullIfZero(int count) {
    return count == 0 ? null : count;
  }

  /** Updates a member's supported protocols. The names are usually unchanged on a rejoin. */
  void offer(Member member, List<Protocol> protocols) {
    metadataBytes += Protocol.bytes(protocols) - Protocol.bytes(member.protocols);
    if (haveSameNames(member.protocols, protocols)) {
      member.protocols = protocols;
      return;
    }
    countOffers(member, -1);
    member.protocols = protocols;
    countOffers(member, 1);
  }

  private static boolean haveSameNames(List<Protocol> some, List<Protocol> others) {
    if (some.size() != others.size()) {
      return false;
    }
    for (int i = 0; i < some.size(); i++) {
      if (!some.get(i).name().equals(others.get(i).name())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Sets or clears a member's waiting join.
   *
   * @param join the JoinGroup callback; null to clear it
   */
  void hold(Member member, @Nullable Consumer<JoinResult> join) {
    joinedCount += (join == null ? 0 : 1) - (member.join == null ? 0 : 1);
    member.join = join;
  }

  /** Fails the member's waiting JoinGroup and SyncGroup requests with the error. */
  void dismiss(Member member, ErrorCode error, Effects out) {
    if (member.join != null) {
      out.answer(member.join, JoinResult.refused(error, member.id));
      hold(member, null);
    }
    if (member.sync != null) {
      out.answer(member.sync, SyncResult.refused(error));
      member.sync = null;
    }
  }

  Collection<Member> all() {
    return byId.values();
  }

  /** Returns a copy of the members, so that the caller can remove them while iterating. */
  List<Member> copy() {
    return new ArrayList<>(byId.values());
  }

  int count() {
    return byId.size();
  }

  /** Returns the total size of all members' protocol metadata. */
  long metadataBytes() {
    return metadataBytes;
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  @Nullable Member first() {
    return byId.isEmpty() ? null : byId.values().iterator().next();
  }

  /** Returns the number of members with a waiting join. */
  int joinedCount() {
    return joinedCount;
  }

  boolean allJoined() {
    return joinedCount == byId.size();
  }

  private @Nullable Member firstJoined() {
    for (Member member : byId.values()) {
      if (member.join != null) {
        return member;
      }
    }
    return null;
  }

  /** Validates that the member exists and, if it is static, has not been fenced (KIP-345). */
  ErrorCode check(String memberId, @Nullable String instanceId) {
    if (instanceId == null) {
      return byId.containsKey(memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
    }
    String holder = idByInstance.get(instanceId);
    if (holder == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return holder.equals(memberId) ? ErrorCode.NONE : ErrorCode.FENCED_INSTANCE_ID;
  }

  /**
   * Returns the leader if it has rejoined, otherwise the first member that has; null if none has.
   */
  @Nullable Member joinedLeader(@Nullable String leaderId) {
    Member leader = leaderId == null ? null : byId.get(leaderId);
    return leader != null && leader.join != null ? leader : firstJoined();
  }

  /** Returns the members without a waiting SyncGroup request. */
  List<Member> unsynced() {
    return byId.values().stream().filter(member -> member.sync == null).toList();
  }

  /**
   * Returns the members that got a JoinGroup response for this generation but have not sent
   * SyncGroup.
   */
  List<Member> owingSync() {
    return byId.values().stream().filter(member -> member.owesSync).toList();
  }

  /** Returns the member list for the leader's JoinGroup response. */
  List<JoinResult.JoinedMember> forLeader(@Nullable String protocolName) {
    return byId.values().stream()
        .map(
            member ->
                new JoinResult.JoinedMember(
                    member.id, member.instanceId, member.metadata(protocolName)))
        .toList();
  }

  /**
   * Returns the member list for the group's log record.
   *
   * @param assignments the new assignments by member id; other members keep their current
   *     assignment
   */
  List<GroupSnapshot.StoredMember> stored(
      @Nullable String protocolName, Map<String, Bytes> assignments) {
    return byId.values().stream()
        .map(
            member ->
                new GroupSnapshot.StoredMember(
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
    for (Member member : byId.values()) {
      longest = Math.max(longest, member.rebalanceTimeoutMs);
    }
    return longest;
  }

  /** Returns whether at least one of the protocols is supported by every member. */
  boolean haveInCommonWith(List<Protocol> offered) {
    for (Protocol protocol : offered) {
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
  String electProtocol() {
    Member first = first();
    if (first == null) {
      throw new IllegalStateException("Cannot select a protocol for an empty group");
    }
    Set<String> candidates = new LinkedHashSet<>();
    for (Protocol protocol : first.protocols) {
      if (allSupport(protocol.name())) {
        candidates.add(protocol.name());
      }
    }
    Map<String, Integer> votes = new HashMap<>();
    for (Member member : byId.values()) {
      votes.merge(member.vote(candidates), 1, Integer::sum);
    }
    String elected = candidates.iterator().next();
    for (String candidate : candidates) {
      if (votes.getOrDefault(candidate, 0) > votes.getOrDefault(elected, 0)) {
        elected = candidate;
      }
    }
    return elected;
  }

  private boolean allSupport(String protocolName) {
    return offers.getOrDefault(protocolName, 0) == byId.size();
  }
}
