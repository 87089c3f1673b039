package io.castellan.server.health;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntUnaryOperator;

/**
 * Applies the {@link StopRule} to the brokers that would remain without a node.
 *
 * <p>An ISR describes the past: its members have kept up with the present leader, under the present
 * controller. The stop may replace both, and the controller chooses without regard to links or
 * disks. So the rule must hold under every leader and every controller that may be chosen.
 *
 * <p>A broker that does not respond permits no stop, but proves no obstacle either, because the
 * asker's own link may be broken. Where the answer depends on such a broker, it is unknown.
 */
public final class StopSurvey {
  /**
   * The active controller.
   *
   * @param isBroker whether it is one of the brokers, as in ZooKeeper mode
   * @param voters the KRaft voters that run
   */
  public record Controller(int id, boolean isBroker, Collection<Integer> voters) {
    public static Controller broker(int id) {
      return new Controller(id, true, List.of());
    }

    public static Controller quorumLeader(int id, Collection<Integer> voters) {
      return new Controller(id, false, voters);
    }
  }

  private final int node;
  private final Controller controller;
  private final Set<Integer> live;
  private final Set<Integer> remaining;
  private final PeerReports reports;

  /** Why a broker could not talk to the controller after the stop. */
  private final Map<Integer, String> cutOff = new TreeMap<>();

  /** Why a broker could neither lead nor follow after the stop. */
  private final Map<Integer, String> unfit = new HashMap<>();

  /**
   * Takes what was found out after the question was asked.
   *
   * @param live the brokers that the controller takes to be running
   * @param responding those of them that have responded
   * @param findings for brokers that cannot work although they do not report it, a clause that says
   *     why
   */
  public StopSurvey(
      int node,
      Controller controller,
      Collection<Integer> live,
      Collection<Integer> responding,
      PeerReports reports,
      Map<Integer, String> findings) {
    this.node = node;
    this.controller = controller;
    this.remaining = without(responding, node);
    this.live = without(live, node);
    this.live.addAll(remaining);
    this.reports = reports;
    Set<Integer> controllers =
        controller.id != node
            ? Set.of(controller.id)
            : controller.isBroker ? remaining : without(controller.voters, node);
    unfit.putAll(findings);
    for (int broker : this.live) {
      controllers.forEach(next -> checkLinks(broker, next));
      PeerReport report = reports.get(broker);
      if (!report.fault().isEmpty()) {
        unfit.put(broker, "broker " + broker + " reports that " + report.fault());
      } else if (!report.isConnected()) {
        unfit.put(broker, "broker " + broker + " does not get the cluster's metadata");
      }
    }
    unfit.putAll(cutOff);
  }

  /** In ZooKeeper mode the controller calls the brokers too. */
  private void checkLinks(int broker, int next) {
    if (!controller.isBroker) {
      if (!reports.reachesVoter(broker, next)) {
        cutOff.put(broker, "broker " + broker + " cannot connect to controller " + next);
      }
    } else if (!reports.reachesBroker(broker, next)) {
      cutOff.put(broker, brokenLink(broker, next));
    } else if (!reports.reachesBroker(next, broker)) {
      cutOff.put(broker, brokenLink(next, broker));
    }
  }

  /** Checks that there will be a controller, and that a new one can take over every broker. */
  public StopVerdict controller() {
    if (controller.id != node) {
      if (controller.isBroker && !remaining.contains(controller.id)) {
        return live.contains(controller.id)
            ? unreached("there is a controller", Set.of(controller.id))
            : StopVerdict.unknown("there is no controller, so no other replica could take over");
      }
    } else if (!cutOff.isEmpty()) {
      return StopVerdict.needed(
          "the controller would move, but " + cutOff.values().iterator().next(), false);
    } else if (!remaining.containsAll(live)) {
      return unreached("another controller could take over", silent(live));
    }
    return remaining.size() < 2 || remaining.stream().allMatch(reports::has)
        ? StopVerdict.SAFE
        : StopVerdict.LINKS_UNCHECKED;
  }

  /**
   * Checks that a partition keeps its {@code min.insync.replicas}.
   *
   * @param leader -1 if there is none
   * @param isr without the replicas that are offline or shutting down
   * @param minIsr the value that each broker would apply as the leader
   */
  public StopVerdict partition(
      String name, int leader, List<Integer> replicas, List<Integer> isr, IntUnaryOperator minIsr) {
    if (!replicas.contains(node)) {
      return StopVerdict.SAFE;
    }
    Set<Integer> left = leader < 0 ? Set.of() : without(isr, node);
    Set<Integer> leaders = left.contains(leader) ? Set.of(leader) : left;
    // A preferred election may later choose any of them.
    int needed = left.stream().mapToInt(minIsr::applyAsInt).max().orElse(minIsr.applyAsInt(node));
    StopVerdict best = check(name, leader, leaders, replicas, left, needed);
    Set<Integer> silent = silent(left);
    if (silent.isEmpty() || best.answer() == StopVerdict.Answer.NOT_NOW) {
      return best;
    }
    List<Integer> responding = left.stream().filter(remaining::contains).toList();
    return remaining.containsAll(leaders)
            && check(name, leader, leaders, replicas, responding, needed).isSafe()
        ? best
        : unreached(name + " would take writes", silent);
  }

  private StopVerdict check(
      String name,
      int leader,
      Set<Integer> leaders,
      List<Integer> replicas,
      Collection<Integer> left,
      int minIsr) {
    StopVerdict counted = StopRule.partition(node, name, replicas, left, minIsr);
    if (!counted.isSafe()) {
      return counted;
    }
    for (int next : leaders) {
      String unfitToLead = obstacle(next, leader, next);
      if (!unfitToLead.isEmpty()) {
        return StopVerdict.needed(
            name + " would depend on broker " + next + ", but " + unfitToLead, false);
      }
      Set<Integer> inSync = new TreeSet<>(left);
      String cause = "";
      for (int follower : left) {
        String obstacle = obstacle(follower, leader, next);
        if (!obstacle.isEmpty()) {
          inSync.remove(follower);
          cause = obstacle;
        }
      }
      StopVerdict verdict = StopRule.partition(node, name, replicas, inSync, minIsr);
      if (!verdict.isSafe()) {
        return StopVerdict.needed(verdict.reason() + ", because " + cause, false);
      }
    }
    return StopVerdict.SAFE;
  }

  /** Returns why a member of the ISR would not count under the next leader, or an empty string. */
  private String obstacle(int replica, int leader, int next) {
    if (unfit.containsKey(replica)) {
      return unfit.get(replica);
    } else if (!reports.reachesBroker(replica, next)) {
      return brokenLink(replica, next);
    } else if (remaining.contains(replica) && !reports.has(replica)) {
      // It does not test its links. The present leader's word counts even if that one stops,
      // because the next write would take the replica out of the ISR.
      for (int witness : List.of(next, leader)) {
        if (reports.get(witness).silentFollowers().contains((long) replica)) {
          return "broker " + replica + " has stopped fetching from broker " + witness;
        }
      }
    }
    return "";
  }

  private Set<Integer> silent(Set<Integer> brokers) {
    Set<Integer> silent = new TreeSet<>(brokers);
    silent.removeAll(remaining);
    return silent;
  }

  private static StopVerdict unreached(String question, Set<Integer> brokers) {
    return StopVerdict.unreached(question, "broker", brokers, false);
  }

  private static String brokenLink(int from, int to) {
    return "broker " + from + " cannot connect to broker " + to;
  }

  private static Set<Integer> without(Collection<Integer> ids, int id) {
    Set<Integer> others = new TreeSet<>(ids);
    others.remove(id);
    return others;
  }
}
