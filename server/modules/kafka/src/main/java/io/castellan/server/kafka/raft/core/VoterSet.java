package io.castellan.server.kafka.raft.core;

import io.castellan.server.config.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The voters of the quorum.
 *
 * @param voters in the order of their node ids, which are distinct
 */
public record VoterSet(List<Voter> voters) {
  /** The set of a node that has yet to learn the voters from the leader. */
  public static final VoterSet EMPTY = new VoterSet(List.of());

  /** Sorts the voters. */
  public VoterSet {
    voters = voters.stream().sorted(Comparator.comparingInt(Voter::id)).toList();
  }

  /** Returns the voters of {@code controller.quorum.voters}, which have no directory ids. */
  public static VoterSet ofStatic(String listener, Map<Integer, HostPort> addresses) {
    return new VoterSet(
        addresses.entrySet().stream()
            .map(e -> new Voter(ReplicaKey.of(e.getKey()), Map.of(listener, e.getValue()), 0, 0))
            .toList());
  }

  /** Returns the voter with this node id, or null. */
  public @Nullable Voter get(int id) {
    for (Voter voter : voters) {
      if (voter.id() == id) {
        return voter;
      }
    }
    return null;
  }

  /** Returns whether the replica is a voter. */
  public boolean contains(ReplicaKey replica) {
    Voter voter = get(replica.id());
    return voter != null && voter.key().matches(replica);
  }

  public List<Integer> ids() {
    return voters.stream().map(Voter::id).toList();
  }

  public int size() {
    return voters.size();
  }

  /** Returns whether the replica is the only voter. */
  public boolean isOnly(ReplicaKey replica) {
    return size() == 1 && contains(replica);
  }

  int majority() {
    return size() / 2 + 1;
  }

  /** Adds a voter, or replaces the one with the same node id. */
  VoterSet with(Voter voter) {
    return new VoterSet(
        Stream.concat(without(voter.id()).voters.stream(), Stream.of(voter)).toList());
  }

  VoterSet without(int id) {
    return new VoterSet(voters.stream().filter(voter -> voter.id() != id).toList());
  }
}
