package io.castellan.server.health;

import java.util.Set;

/**
 * What only a node itself can find out, just after it was asked.
 *
 * @param isConnected false for a broker that has lost its controller or ZooKeeper, and for a voter
 *     that does not respond
 * @param unreachableBrokers the live brokers to which it cannot connect
 * @param unreachableVoters the KRaft controllers or ZooKeeper servers to which it cannot connect
 * @param refusingVoters the other ZooKeeper servers whose quorum port refuses it
 * @param silentFollowers the in-sync followers of its partitions that have stopped fetching from it
 * @param fault what keeps it from writing although it counts as in sync, or an empty string
 * @param minIsr the {@code min.insync.replicas} that a broker was started with, or 0
 */
public record PeerReport(
    long id,
    boolean isConnected,
    Set<Long> unreachableBrokers,
    Set<Long> unreachableVoters,
    Set<Long> refusingVoters,
    Set<Long> silentFollowers,
    String fault,
    int minIsr) {

  public static PeerReport ofBroker(
      long id, boolean isConnected, Set<Long> brokers, Set<Long> voters, String fault, int minIsr) {
    return new PeerReport(id, isConnected, brokers, voters, Set.of(), Set.of(), fault, minIsr);
  }

  public static PeerReport ofVoter(long id, Set<Long> unreachable, String fault) {
    return new PeerReport(id, true, Set.of(), unreachable, Set.of(), Set.of(), fault, 0);
  }

  /** Returns what stands for a voter that does not respond. */
  public static PeerReport silent(long id) {
    return new PeerReport(id, false, Set.of(), Set.of(), Set.of(), Set.of(), "", 0);
  }

  public PeerReport withSilentFollowers(Set<Long> followers) {
    return new PeerReport(
        id,
        isConnected,
        unreachableBrokers,
        unreachableVoters,
        refusingVoters,
        followers,
        fault,
        minIsr);
  }
}
