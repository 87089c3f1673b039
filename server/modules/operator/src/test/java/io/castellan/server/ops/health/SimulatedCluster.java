package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * A model of nodes that are each a voter and a broker, on a network that fails. Every reaction to a
 * fault comes after a random delay, and every free choice of a leader is random. In ZooKeeper mode
 * a running broker keeps its session as long as the ensemble has a quorum.
 */
final class SimulatedCluster {
  record Partition(List<Integer> replicas, int leader, int epoch, List<Integer> isr) {}

  /** The metadata, as the store or a broker has it. */
  record Image(long offset, int controller, List<Integer> live, List<Partition> partitions) {
    Metadata.Response toResponse() {
      List<Metadata.Response.Partition> states = new ArrayList<>();
      for (Partition each : partitions) {
        states.add(
            new Metadata.Response.Partition(
                (short) 0,
                states.size(),
                each.leader,
                each.epoch,
                each.replicas,
                each.isr,
                List.of()));
      }
      return new Metadata.Response(
          0,
          live.stream().map(id -> new Metadata.Response.Broker(id, "host", 9092, null)).toList(),
          "cluster",
          controller,
          List.of(new Metadata.Response.Topic((short) 0, "t", Uuid.ZERO, false, states, 0)),
          0,
          (short) 0);
    }
  }

  final boolean isKraft;
  final List<Integer> nodes;
  final int minIsr;
  final Set<Integer> stopped = new HashSet<>();
  final Set<Integer> fullDisks = new HashSet<>();
  final List<Image> images = new ArrayList<>();

  /** The voters that believe that they follow the quorum's leader, which lags behind the links. */
  final Set<Integer> following = new HashSet<>();

  int quorumLeader;
  Image store;

  private final Random random;

  /** Pairs of a caller and a callee. */
  private final Set<List<Integer>> blocked = new HashSet<>();

  /** The voter with the longest log. Only it can win an election. */
  private int candidate = -1;

  /** The voters that got the leader's last record. It writes all the time. */
  private List<Integer> upToDate;

  SimulatedCluster(Random random, boolean isKraft) {
    this.random = random;
    this.isKraft = isKraft;
    nodes = IntStream.range(0, random.nextBoolean() ? 3 : 5).boxed().toList();
    minIsr = 1 + random.nextInt(2);
    quorumLeader = pick(nodes);
    following.addAll(nodes);
    upToDate = nodes;
    List<Partition> partitions = new ArrayList<>();
    for (int count = 1 + random.nextInt(3); count > 0; count--) {
      List<Integer> order = new ArrayList<>(nodes);
      Collections.shuffle(order, random);
      List<Integer> replicas = List.copyOf(order.subList(0, 3));
      partitions.add(new Partition(replicas, replicas.get(0), 0, replicas));
    }
    store = new Image(0, isKraft ? quorumLeader : pick(nodes), nodes, partitions);
    nodes.forEach(id -> images.add(store));
  }

  void injectFault() {
    int one = pick(nodes);
    int other = pick(where(id -> id != one));
    switch (random.nextInt(9)) {
      // A connection needs packets both ways, so dropping those of one direction ends all calls.
      case 0, 1 -> blocked.addAll(List.of(List.of(one, other), List.of(other, one)));
      case 2, 3 -> blocked.add(List.of(one, other)); // A firewall rejects one's calls to the other.
      case 4 -> nodes.forEach(id -> blocked.add(List.of(id, one)));
      case 5 -> nodes.forEach(id -> blocked.add(List.of(one, id)));
      case 6 -> fullDisks.addAll(random.nextBoolean() ? nodes : List.of(one));
      case 7 -> stop(one);
      default -> heal();
    }
  }

  void stop(int node) {
    if (hasQuorum()) {
      upToDate = where(id -> calls(id, quorumLeader));
    }
    stopped.add(node);
  }

  void heal() {
    blocked.clear();
    fullDisks.clear();
    stopped.clear();
  }

  boolean isFaulty() {
    return !blocked.isEmpty() || !fullDisks.isEmpty() || !stopped.isEmpty();
  }

  boolean runs(int id) {
    return id >= 0 && !stopped.contains(id);
  }

  boolean calls(int from, int to) {
    return runs(from) && runs(to) && (from == to || !blocked.contains(List.of(from, to)));
  }

  boolean hasQuorum() {
    return isMajority(where(id -> calls(id, quorumLeader)));
  }

  boolean hasSession(int id) {
    return hasQuorum() && (isKraft ? calls(id, quorumLeader) : runs(id));
  }

  /** Returns whether a write with {@code acks=all} succeeds. */
  boolean takesWrites(int index) {
    Partition partition = store.partitions.get(index);
    return partition.isr.size() >= minIsr
        && partition.isr.stream().allMatch(id -> replicates(id, index));
  }

  /** Lets everything happen that is due. */
  void settle() {
    for (int i = 0; i < 8; i++) {
      step(1);
    }
  }

  /** Lets each reaction that is due happen with a probability. */
  void step(double chance) {
    IntPredicate acts = id -> random.nextDouble() < chance;
    if (!hasQuorum()) {
      if (!runs(candidate)) {
        List<Integer> inSync = where(id -> runs(id) && upToDate.contains(id));
        candidate = inSync.isEmpty() ? pick(nodes) : pick(inSync);
      }
      if (!acts.test(0) || !isMajority(where(id -> calls(id, candidate) && calls(candidate, id)))) {
        return;
      }
      quorumLeader = candidate;
      following.clear();
    }
    candidate = -1;
    upToDate = where(id -> calls(id, quorumLeader));
    for (int id : nodes) {
      if (calls(id, quorumLeader)) {
        following.add(id);
      } else if (isKraft || acts.test(id)) {
        following.remove(id);
      }
    }
    List<Integer> live = where(id -> acts.test(id) ? hasSession(id) : store.live.contains(id));
    int controller = isKraft ? quorumLeader : store.controller;
    if (!isKraft && !live.contains(controller)) {
      controller = live.isEmpty() ? -1 : pick(live);
    }
    store = new Image(store.offset + 1, controller, live, store.partitions);
    if (runs(controller)) {
      List<Partition> partitions = new ArrayList<>();
      for (int index = 0; index < store.partitions.size(); index++) {
        partitions.add(next(index, acts.test(index)));
      }
      store = new Image(store.offset, controller, live, partitions);
      for (int id : nodes) {
        boolean hears = isKraft ? calls(id, controller) : calls(controller, id);
        if (id == controller || (hears && acts.test(id))) {
          images.set(id, store);
        }
      }
    }
  }

  private Partition next(int index, boolean leaderActs) {
    Partition now = store.partitions.get(index);
    List<Integer> isr =
        now.isr.stream()
            .filter(store.live::contains)
            .filter(id -> !(leaderActs && fullDisks.contains(id) && calls(id, store.controller)))
            .toList();
    if (isr.isEmpty()) {
      isr = List.of(now.leader >= 0 ? now.leader : now.isr.get(0));
    }
    if (!isr.equals(now.isr) || store.live.contains(isr.get(0)) != now.leader >= 0) {
      int leader = isr.contains(now.leader) ? now.leader : pick(isr);
      return new Partition(
          now.replicas, store.live.contains(leader) ? leader : -1, now.epoch + 1, isr);
    } else if (leaderActs && knows(now.leader, index) && calls(now.leader, store.controller)) {
      isr =
          now.replicas.stream()
              .filter(id -> id == now.leader || (store.live.contains(id) && replicates(id, index)))
              .toList();
    }
    return new Partition(now.replicas, now.leader, now.epoch, isr);
  }

  private boolean replicates(int id, int index) {
    int leader = store.partitions.get(index).leader;
    return calls(id, leader) && knows(id, index) && knows(leader, index) && !fullDisks.contains(id);
  }

  private boolean knows(int id, int index) {
    return runs(id)
        && images.get(id).partitions.get(index).epoch == store.partitions.get(index).epoch;
  }

  List<Integer> where(IntPredicate test) {
    return nodes.stream().filter(test::test).toList();
  }

  private boolean isMajority(List<Integer> voters) {
    return 2 * voters.size() > nodes.size();
  }

  int pick(List<Integer> ids) {
    return ids.get(random.nextInt(ids.size()));
  }
}
