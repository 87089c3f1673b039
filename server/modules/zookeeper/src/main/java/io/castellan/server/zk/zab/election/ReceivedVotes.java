package io.castellan.server.zk.zab.election;

import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The latest vote received from each server. */
final class ReceivedVotes {
  private final Map<Long, ReceivedVote> byServer = new HashMap<>();

  private record ReceivedVote(Vote vote, long round, PeerState state, int version) {}

  void put(long serverId, ElectionMessage message) {
    byServer.put(serverId, toReceivedVote(message));
  }

  /** Records this server's own vote. */
  void put(long serverId, Vote vote, long round) {
    byServer.put(
        serverId, new ReceivedVote(vote, round, PeerState.LOOKING, ElectionMessage.VERSION));
  }

  void clear() {
    byServer.clear();
  }

  /**
   * Returns the servers whose votes have the same leader, zxid and epoch as the given vote, and
   * belong to the given election round.
   */
  Set<Long> agreeing(Vote vote, long round) {
    return agreeing(new ReceivedVote(vote, round, PeerState.LOOKING, ElectionMessage.VERSION));
  }

  /**
   * Returns the servers whose votes agree with the given notification. Two votes from FOLLOWING or
   * LEADING servers agree if their leader and epoch are equal. If either server is LOOKING, the
   * zxid and the election round must be equal too.
   */
  Set<Long> agreeing(ElectionMessage message) {
    return agreeing(toReceivedVote(message));
  }

  boolean hasLeading(long serverId) {
    ReceivedVote received = byServer.get(serverId);
    return received != null && received.state == PeerState.LEADING;
  }

  private Set<Long> agreeing(ReceivedVote reference) {
    Set<Long> servers = new HashSet<>();
    byServer.forEach((serverId, received) -> {
      if (agree(received, reference)) {
        servers.add(serverId);
      }
    });
    return servers;
  }

  private static boolean agree(ReceivedVote a, ReceivedVote b) {
    if (a.state == PeerState.LOOKING || b.state == PeerState.LOOKING) {
      return a.vote.equals(b.vote) && a.round == b.round;
    }
    if (a.vote.leader() != b.vote.leader()) {
      return false;
    }
    // Ignore the epochs if exactly one of the two servers runs ZooKeeper 3.4, because such a server
    // keeps reporting the epoch from before the election (ZOOKEEPER-1805).
    boolean exactlyOneIs34 = (a.version > 0) != (b.version > 0);
    return exactlyOneIs34 || a.vote.peerEpoch() == b.vote.peerEpoch();
  }

  private static ReceivedVote toReceivedVote(ElectionMessage message) {
    return new ReceivedVote(
        FastLeaderElection.voteOf(message), message.round(), message.state(), message.version());
  }
}
