package io.castellan.server.amqp.catalog.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.catalog.core.NodeView.Contact;
import io.castellan.server.amqp.catalog.core.NodeView.KafkaUse;
import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.logs.ElectableLog.Tail;
import io.castellan.server.logs.LogCluster.BrokerStatus;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.logs.LogCluster.Registration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Nodes with planners, a controller and replicated logs, in steps of a second. The planners'
 * changes arrive late or not at all. Every step checks that no leader lacks a committed record, and
 * that no run is ended early.
 */
final class PlannedCluster {
  private static final int TIMEOUT = 10;

  static final class Host {
    final int id;
    final String rack;
    ClusterPlanner planner;
    @Nullable Member member;
    boolean running = true;
    boolean serving = true;
    boolean cordoned;
    boolean maintenance;
    boolean unregistered;
    boolean decides;
    int pausedUntil;
    int lastActive;
    KafkaUse use = KafkaUse.USED;
    final Map<Integer, Integer> heardAt = new HashMap<>();
    Set<Integer> hears = Set.of();

    Host(int id, String rack) {
      this.id = id;
      this.rack = rack;
      this.planner = new ClusterPlanner(id, 0);
    }
  }

  /** A record is the epoch in which it was written. */
  static final class Log {
    List<Integer> replicas = List.of(0);
    final List<Integer> isr = new ArrayList<>(replicas);
    final Map<Integer, List<Integer>> copies = new HashMap<>();
    final Set<Integer> intact = new HashSet<>();
    List<Integer> committed = List.of();
    int leader;
    int epoch;
    int lastCommit;

    List<Integer> copy(int id) {
      return copies.computeIfAbsent(id, key -> new ArrayList<>());
    }

    Placement placement() {
      return new Placement(leader, epoch, replicas, List.copyOf(isr));
    }
  }

  final List<Host> hosts = new ArrayList<>();
  final Map<Kind, List<Log>> logs = new EnumMap<>(Kind.class);
  final Set<Set<Integer>> cuts = new HashSet<>();
  int now;
  int lastChange;
  int recoveries;
  boolean balancing;
  private final Map<Kind, Integer> minInSync = new EnumMap<>(Kind.class);
  private final List<PlannedChange> inFlight = new ArrayList<>();
  private final Random random;

  PlannedCluster(Random random, int size, int racks) {
    this.random = random;
    for (Kind kind : Kind.values()) {
      logs.put(kind, Stream.generate(Log::new).limit(kind == Kind.DEFINITIONS ? 1 : 3).toList());
    }
    for (int id = 0; id < size; id++) {
      hosts.add(new Host(id, "rack" + id * racks / size));
      start(hosts.get(id));
    }
  }

  List<Log> allLogs() {
    return logs.values().stream().flatMap(List::stream).toList();
  }

  void start(Host host) {
    host.running = true;
    host.serving = true;
    host.lastActive = now;
    host.member = new Member(host.id, "n" + host.id, 1 + now);
    host.planner = new ClusterPlanner(host.id, now * 1000L);
  }

  /**
   * Starts a node whose host has crashed. The controller then trusts any other in-sync replica
   * more.
   */
  void reboot(Host host) {
    start(host);
    for (Log log : allLogs()) {
      if (log.isr.size() > 1
          && log.isr.remove(/* element */ (Integer) host.id)
          && log.leader == host.id) {
        elect(log, -1);
      }
    }
  }

  void run(int seconds) {
    for (int i = 0; i < seconds; i++) {
      now++;
      hosts.stream().filter(this::isActive).forEach(this::beat);
      logs.forEach(
          (kind, all) -> all.forEach(log -> replicate(log, minInSync.getOrDefault(kind, 1))));
      hosts.forEach(this::plan);
      for (PlannedChange change : List.copyOf(inFlight)) {
        int fate = random.nextInt(8);
        if (fate > 1) {
          apply(change);
        }
        if (fate > 0 || change instanceof PlannedChange.SetMinInSync) {
          inFlight.remove(change);
        }
      }
    }
  }

  private boolean isActive(Host host) {
    return host.running && now >= host.pausedUntil;
  }

  private boolean isLive(int id) {
    return now - hosts.get(id).lastActive < 6;
  }

  private boolean reaches(int from, int to) {
    return isActive(hosts.get(from))
        && isActive(hosts.get(to))
        && (from == to || !cuts.contains(Set.of(from, to)));
  }

  private Contact contact(Host from, Host to) {
    if (!to.serving) {
      return Contact.STOPPED;
    }
    return now - from.heardAt.getOrDefault(to.id, -TIMEOUT) < TIMEOUT
        ? Contact.HEARD
        : Contact.SILENT;
  }

  private void beat(Host host) {
    host.lastActive = now;
    hosts.stream()
        .filter(to -> reaches(host.id, to.id))
        .forEach(to -> to.heardAt.put(host.id, now));
    host.hears =
        hosts.stream()
            .filter(to -> contact(host, to) == Contact.HEARD)
            .map(to -> to.id)
            .collect(Collectors.toSet());
  }

  private void replicate(Log log, int minimum) {
    if (log.isr.stream().anyMatch(this::isLive)) {
      log.isr.removeIf(id -> !isLive(id));
      elect(log, log.isr.contains(log.leader) ? log.leader : log.isr.get(0));
    } else {
      elect(log, -1);
      recover(log, minimum);
    }
    if (log.leader < 0 || !isActive(hosts.get(log.leader))) {
      return;
    }
    List<Integer> own = log.copy(log.leader);
    own.add(log.epoch);
    for (int id : log.replicas) {
      if (id == log.leader || (reaches(id, log.leader) && random.nextInt(12) > 0)) {
        log.copies.put(id, new ArrayList<>(own));
        log.intact.add(id);
        if (!log.isr.contains(id)) {
          log.isr.add(id);
        }
      } else if (!reaches(id, log.leader) && random.nextInt(5) == 0) {
        log.isr.remove(/* element */ (Integer) id);
      }
    }
    if (log.isr.size() >= Math.min(minimum, log.replicas.size())
        && log.isr.stream().allMatch(id -> log.copy(id).equals(own))) {
      log.committed = List.copyOf(own);
      log.lastCommit = now;
    }
  }

  private void recover(Log log, int minimum) {
    Map<Integer, Tail> tails = new HashMap<>();
    for (int id : log.replicas) {
      List<Integer> copy = log.copy(id);
      if (isActive(hosts.get(id))) {
        tails.put(
            id,
            new Tail(
                log.epoch,
                copy.isEmpty() ? -1 : copy.get(copy.size() - 1),
                copy.size(),
                0,
                log.intact.contains(id)));
      }
    }
    int winner = MajorityElection.safeWinner(tails, log.replicas.size(), minimum);
    if (winner >= 0) {
      elect(log, winner);
      log.isr.clear();
      log.isr.add(log.leader);
      recoveries++;
    }
  }

  private static void elect(Log log, int leader) {
    log.epoch += leader == log.leader ? 0 : 1;
    log.leader = leader;
    assertTrue(
        leader < 0 || Collections.indexOfSubList(log.copy(leader), log.committed) == 0,
        "a leader lacks committed records");
  }

  private Registration registration(int id) {
    Host host = hosts.get(id);
    return isLive(id)
        ? new Registration(BrokerStatus.LIVE, host.rack, host.cordoned)
        : new Registration(host.unregistered ? BrokerStatus.REMOVED : BrokerStatus.DOWN, "", false);
  }

  private void plan(Host host) {
    host.decides = false;
    if (!isActive(host) || !host.serving) {
      return;
    }
    Log definitions = allLogs().get(0);
    List<NodeView> nodes = new ArrayList<>();
    for (Host other : hosts) {
      Contact contact = contact(host, other);
      if (other.member != null || definitions.replicas.contains(other.id)) {
        nodes.add(
            new NodeView(
                other.id,
                other.member,
                registration(other.id),
                contact,
                contact == Contact.HEARD ? other.hears : Set.of(),
                true,
                other.maintenance,
                other.use));
      }
    }
    List<TopicView> topics = new ArrayList<>();
    logs.forEach((kind, all) ->
        topics.add(
            new TopicView(
                kind.name(),
                kind,
                kind == Kind.DEFINITIONS ? Integer.MAX_VALUE : 3,
                minInSync.getOrDefault(kind, 1),
                all.stream().map(Log::placement).toList(),
                balancing && kind == Kind.STREAM)));
    host.decides = host.planner.observe(nodes, definitions.placement(), false, now * 1000L);
    for (PlannedChange change : host.planner.plan(topics, this::registration)) {
      lastChange = now;
      inFlight.add(change);
      if (change instanceof PlannedChange.EndRun end && cuts.isEmpty()) {
        Host ended = hosts.get(end.member().brokerId());
        assertTrue(!ended.serving || now - ended.lastActive >= 20, "a run was ended early");
      }
    }
  }

  private void apply(PlannedChange change) {
    if (change instanceof PlannedChange.Reassign move) {
      move.replicas()
          .forEach((partition, replicas) -> reassign(log(move.topic(), partition), replicas));
    } else if (change instanceof PlannedChange.ElectPreferred election) {
      for (int partition : election.partitions()) {
        Log log = log(election.topic(), partition);
        int first = log.replicas.get(0);
        if (log.isr.contains(first) && isLive(first)) {
          elect(log, first);
        }
      }
    } else if (change instanceof PlannedChange.SetMinInSync minimum) {
      minInSync.put(Kind.valueOf(minimum.topic()), minimum.replicas());
    } else if (change instanceof PlannedChange.Forget forget) {
      hosts.get(forget.member().brokerId()).member = null;
    } else if (change instanceof PlannedChange.EndRun end
        && end.member().equals(hosts.get(end.member().brokerId()).member)) {
      hosts.get(end.member().brokerId()).member = end.member().ended();
    }
  }

  private Log log(String topic, int partition) {
    return requireNonNull(logs.get(Kind.valueOf(topic))).get(partition);
  }

  private static void reassign(Log log, List<Integer> replicas) {
    if (replicas.containsAll(log.replicas) || log.isr.containsAll(replicas)) {
      log.replicas = replicas;
      log.isr.retainAll(replicas);
      log.intact.retainAll(replicas);
      log.copies.keySet().retainAll(replicas);
      if (log.leader >= 0 && !replicas.contains(log.leader)) {
        elect(log, replicas.get(0));
      }
    }
  }
}
