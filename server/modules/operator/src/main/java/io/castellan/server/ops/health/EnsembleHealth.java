package io.castellan.server.ops.health;

import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.EnsembleMember;
import io.castellan.server.ops.client.EnsembleStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The servers that store the cluster's metadata: a ZooKeeper ensemble or a KRaft quorum. */
public record EnsembleHealth(
    Type type,
    boolean hasQuorum,
    @OpenApiDescription("Empty for a KRaft quorum that has no leader") List<Member> members) {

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
      @OpenApiDescription("Why the member does not serve") @Nullable String failure,
      @OpenApiDescription("Null unless a voter follows the leader, but does not catch up")
          @Nullable Long recordsBehind) {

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
            .map(m -> new Member(m.id(), m.address().toString(), m.role(), m.problem(), null))
            .toList());
  }

  /**
   * Builds the health report of a KRaft quorum from its voters. Observers are left out, because
   * they are the brokers.
   *
   * @param quorum null if it has no leader
   */
  static EnsembleHealth of(@Nullable QuorumHealth quorum) {
    return quorum == null
        ? new EnsembleHealth(Type.KRAFT, false, List.of())
        : new EnsembleHealth(
            Type.KRAFT, true, quorum.voters().stream().map(EnsembleHealth::member).toList());
  }

  private static Member member(QuorumHealth.Replica voter) {
    EnsembleMember.Role role =
        switch (voter.state()) {
          case LEADER -> EnsembleMember.Role.LEADER;
          case CAUGHT_UP, BEHIND -> EnsembleMember.Role.FOLLOWER;
          case NO_CONTACT -> EnsembleMember.Role.UNKNOWN;
        };
    return new Member(
        (long) voter.id(),
        voter.address(),
        role,
        role == EnsembleMember.Role.UNKNOWN ? "no contact with the leader" : null,
        voter.state() == QuorumHealth.State.BEHIND ? voter.lag() : null);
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
