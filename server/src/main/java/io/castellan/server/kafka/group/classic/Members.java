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
 * The members of a classic group, in the order in which they came. Owned by the group.
 *
 * <p>A join asks whether all others have joined and what all can speak. Those are counts, so that
 * ten thousand joins do not look at ten thousand members each.
 */
final class Members {
  private final LinkedHashMap<String, Member> byId = new LinkedHashMap<>();
  private final Map<String, String> idByInstance = new HashMap<>();

  /** How many members offer a protocol. */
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

  /** A member offers protocols; when it joins again, most often the same. */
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
   * A member's join waits from now on, or does not any more.
   *
   * @param join how it is answered; null when it does not wait
   */
  void hold(Member member, @Nullable Consumer<JoinResult> join) {
    joinedCount += (join == null ? 0 : 1) - (member.join == null ? 0 : 1);
    member.join = join;
  }

  /** Answer whatever a member still waits for, since it goes. */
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

  /** A copy, for loops that remove. */
  List<Member> copy() {
    return new ArrayList<>(byId.values());
  }

  int count() {
    return byId.size();
  }

  /** The size of the protocols of all members. */
  long metadataBytes() {
    return metadataBytes;
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  @Nullable Member first() {
    return byId.isEmpty() ? null : byId.values().iterator().next();
  }

  /** How many have a join that waits. */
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

  /** Whether a member is who it says: known, and for a static one, not replaced (KIP-345). */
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

  /** The leader if it has joined, else the first who has; null when nobody has. */
  @Nullable Member joinedLeader(@Nullable String leaderId) {
    Member leader = leaderId == null ? null : byId.get(leaderId);
    return leader != null && leader.join != null ? leader : firstJoined();
  }

  /** Those whose sync does not wait. */
  List<Member> unsynced() {
    return byId.values().stream().filter(member -> member.sync == null).toList();
  }

  /** Those who were told of this generation and have not asked for their part in it. */
  List<Member> owingSync() {
    return byId.values().stream().filter(member -> member.owesSync).toList();
  }

  /** Everyone, as the leader's join is answered. */
  List<JoinResult.JoinedMember> forLeader(@Nullable String protocolName) {
    return byId.values().stream()
        .map(
            member ->
                new JoinResult.JoinedMember(
                    member.id, member.instanceId, member.metadata(protocolName)))
        .toList();
  }

  /**
   * Everyone, as the group is stored.
   *
   * @param assignments what is about to be assigned, by member id; who is not in it keeps what it
   *     has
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

  /** The longest time that any member gives the others to rejoin. */
  int longestRebalanceTimeoutMs() {
    int longest = 0;
    for (Member member : byId.values()) {
      longest = Math.max(longest, member.rebalanceTimeoutMs);
    }
    return longest;
  }

  /** Whether at least one of the protocols is known to every member. */
  boolean haveInCommonWith(List<Protocol> offered) {
    for (Protocol protocol : offered) {
      if (allSupport(protocol.name())) {
        return true;
      }
    }
    return false;
  }

  /**
   * The protocol that all support and most prefer; among equals the one that the first member likes
   * better.
   */
  String electProtocol() {
    Member first = first();
    if (first == null) {
      throw new IllegalStateException("a group without members has no protocol");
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
