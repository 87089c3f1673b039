package io.castellan.server.console.health;

import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.server.config.HostPort;
import io.castellan.server.console.client.EnsembleMember;
import io.castellan.server.console.client.EnsembleStatus;
import io.castellan.server.console.web.OpenApiDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The servers that store the cluster's metadata: a ZooKeeper ensemble or a KRaft quorum. */
public record EnsembleHealth(
    Type type,
    boolean hasQuorum,
    @OpenApiDescription("Empty for a KRaft quorum that has no leader") List<Member> members) {

  /**
   * A voter counts as down if it has not fetched from the leader for this long. A healthy voter
   * fetches every second.
   */
  private static final long VOTER_SILENCE_MS = 15_000;

  static final EnsembleHealth KRAFT_WITHOUT_LEADER =
      new EnsembleHealth(Type.KRAFT, false, List.of());

  /** Whether the servers form a ZooKeeper ensemble or a KRaft quorum. */
  public enum Type {
    ZOOKEEPER,
    KRAFT
  }

  /** One server of the ensemble. */
  public record Member(
      @Nullable Long id,
      @Nullable String address,
      EnsembleMember.Role role,
      @OpenApiDescription("Why the member does not serve") @Nullable String failure) {

    /** Returns the member's id, or its address if the id is not known. */
    public String name() {
      return String.valueOf(id != null ? id : address);
    }
  }

  static EnsembleHealth of(EnsembleStatus zooKeeper) {
    return new EnsembleHealth(
        Type.ZOOKEEPER,
        zooKeeper.hasQuorum(),
        zooKeeper.members().stream()
            .map(m -> new Member(m.id(), m.address().toString(), m.role(), m.problem()))
            .toList());
  }

  /**
   * Builds the health report of a KRaft quorum from its voters. Observers are left out, because
   * they are the brokers.
   */
  static EnsembleHealth of(
      DescribeQuorum.Response.Partition quorum, List<DescribeQuorum.Response.Node> nodes) {
    Map<Integer, String> addresses = new HashMap<>();
    for (DescribeQuorum.Response.Node node : nodes) {
      for (DescribeQuorum.Response.Listener listener : node.listeners()) {
        addresses.putIfAbsent(
            node.nodeId(), new HostPort(listener.host(), listener.port()).toString());
      }
    }
    // The leader's own lastFetchTimestamp is its current time, so all voters are compared on the
    // leader's clock.
    long leaderTimeMs =
        quorum.currentVoters().stream()
            .mapToLong(DescribeQuorum.Response.ReplicaState::lastFetchTimestamp)
            .max()
            .orElse(-1);
    List<Member> members = new ArrayList<>();
    for (DescribeQuorum.Response.ReplicaState voter : quorum.currentVoters()) {
      long id = voter.replicaId();
      String address = addresses.get(voter.replicaId());
      if (id == quorum.leaderId()) {
        members.add(new Member(id, address, EnsembleMember.Role.LEADER, null));
      } else if (voter.logEndOffset() < 0
          || leaderTimeMs - voter.lastFetchTimestamp() > VOTER_SILENCE_MS) {
        members.add(
            new Member(id, address, EnsembleMember.Role.UNKNOWN, "no contact with the leader"));
      } else {
        members.add(new Member(id, address, EnsembleMember.Role.FOLLOWER, null));
      }
    }
    members.sort(Comparator.comparing(Member::id));
    return new EnsembleHealth(Type.KRAFT, true, members);
  }

  /** Returns the id of the leader, or null if there is none or its id is not known. */
  @Nullable Long leaderId() {
    for (Member member : members) {
      if (member.role() == EnsembleMember.Role.LEADER) {
        return member.id();
      }
    }
    return null;
  }
}
