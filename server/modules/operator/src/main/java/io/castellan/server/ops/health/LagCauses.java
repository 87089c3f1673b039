package io.castellan.server.ops.health;

import static io.castellan.server.ops.health.NetworkProblems.names;

import io.castellan.server.health.PeerReports;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Collects the broken links and the disks that keep the replicas of running brokers out of sync.
 */
final class LagCauses {
  private static final int MAX_LEADERS = 4;

  private final PeerReports reports;
  private final Set<Integer> running;
  private final Set<Integer> cannotWrite = new HashSet<>();
  private final Map<Integer, Set<Integer>> followersByLeader = new TreeMap<>();
  private final Set<Integer> disks = new TreeSet<>();
  private boolean anyLeaderCanWrite;

  LagCauses(KafkaState kafka) {
    reports = kafka.crossCheck().brokers();
    running = new HashSet<>(BrokerHealth.responding(kafka.brokers()));
    for (BrokerHealth broker : kafka.brokers()) {
      if (!reports.get(broker.id()).fault().isEmpty()
          || broker.logDirs().stream().anyMatch(BrokerHealth.LogDir::hasNoRoom)) {
        cannotWrite.add(broker.id());
      }
    }
  }

  /** Notes the causes for a partition, and returns the followers for which none is known. */
  List<Integer> explain(int leader, List<Integer> outOfSync) {
    if (cannotWrite.contains(leader)) {
      disks.add(leader);
    } else {
      anyLeaderCanWrite = true;
    }
    List<Integer> unexplained = new ArrayList<>();
    for (int follower : outOfSync) {
      if (running.contains(follower)
          && running.contains(leader)
          && !reports.reachesBroker(follower, leader)) {
        followersByLeader.computeIfAbsent(leader, id -> new TreeSet<>()).add(follower);
      } else if (cannotWrite.contains(follower)) {
        disks.add(follower);
      } else {
        unexplained.add(follower);
      }
    }
    return unexplained;
  }

  /** Returns whether a lower {@code min.insync.replicas} would let a partition take writes. */
  boolean anyLeaderCanWrite() {
    return anyLeaderCanWrite;
  }

  /**
   * Returns the remedies for the causes, after that for the other followers, which may be empty.
   */
  String remedy(String forOthers) {
    StringBuilder text = new StringBuilder(forOthers);
    if (!followersByLeader.isEmpty()) {
      text.append(" Followers cannot connect to their leader, so check the network ")
          .append(
              followersByLeader.entrySet().stream()
                  .limit(MAX_LEADERS)
                  .map(link ->
                      "from " + names("broker", link.getValue()) + " to broker " + link.getKey())
                  .collect(Collectors.joining(", and ")))
          .append(followersByLeader.size() > MAX_LEADERS ? ", among others." : ".");
    }
    if (!disks.isEmpty()) {
      text.append(" Free space on ")
          .append(names("broker", disks))
          .append(", where a disk takes no writes, or repair that disk.");
    }
    return text.toString().strip()
        + (forOthers.isEmpty() ? " The replicas then catch up by themselves." : "");
  }
}
