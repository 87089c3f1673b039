package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.ClusterModel.TRAFFIC;

import io.castellan.server.balance.core.ClusterModel.Host;
import io.castellan.server.balance.core.ClusterModel.Item;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The preferred leaders while they are being planned. The replicas are settled by then. */
final class LeaderModel {
  /** A broker, and what it leads. */
  static final class Leader {
    final int id;

    /** Those that have a partition whose leader may change. */
    final List<Cell> cells = new ArrayList<>();

    /** The partitions that it leads. */
    final List<Led> partitions = new ArrayList<>();

    double traffic;

    /** The last search that reached it, and the cell through which it did. */
    int search;

    @Nullable Cell reachedAt;

    Leader(int id) {
      this.id = id;
    }

    int count() {
      return partitions.size();
    }
  }

  /** One topic on one broker. */
  static final class Cell {
    final Leader broker;
    final TopicSpread topic;

    /** The partitions that have a replica here, and whose leader may change. */
    final List<Led> partitions = new ArrayList<>(1);

    /** How many of the topic's partitions the broker leads. */
    int count;

    /** The last search that reached it, and the partition by which it did. */
    int search;

    @Nullable Led reachedBy;

    Cell(Leader broker, TopicSpread topic) {
      this.broker = broker;
      this.topic = topic;
    }
  }

  /** A partition. */
  static final class Led {
    final Item item;

    /** In the order of the brokers' ids, so that a search does not depend on earlier plans. */
    final Cell[] replicas;

    Cell leader;

    Led(Item item, Cell[] replicas, Cell leader) {
      this.item = item;
      this.replicas = replicas;
      this.leader = leader;
      account(1);
    }

    double traffic() {
      return item.weight[TRAFFIC];
    }

    void transfer(Cell to) {
      account(-1);
      leader = to;
      account(1);
    }

    private void account(int sign) {
      leader.count += sign;
      if (sign > 0) {
        leader.broker.partitions.add(this);
      } else {
        leader.broker.partitions.remove(this);
      }
      leader.broker.traffic += sign * traffic();
    }
  }

  final List<Leader> leaders;
  final List<Led> partitions = new ArrayList<>();

  /** Each topic's cells that have a partition whose leader may change. */
  final List<List<Cell>> topics = new ArrayList<>();

  LeaderModel(ClusterModel model, Predicate<Item> mayReorder) {
    leaders = model.hosts.keySet().stream().map(Leader::new).toList();
    for (TopicSpread topic : model.topics.values()) {
      Cell[] byHost = new Cell[leaders.size()];
      List<Cell> cells = new ArrayList<>();
      for (Item item : topic.items) {
        Host first = model.hosts.get(item.replicas().get(0));
        if (first != null) {
          boolean free = !item.original.pinned() && mayReorder.test(item);
          Cell[] replicas = new Cell[free ? item.hosts.size() : 0];
          Arrays.setAll(replicas, i -> cell(byHost, item.hosts.get(i), topic));
          Arrays.sort(replicas, (a, b) -> Integer.compare(a.broker.id, b.broker.id));
          add(new Led(item, replicas, cell(byHost, first, topic)), cells);
        }
      }
      topics.add(cells);
    }
  }

  private Cell cell(Cell[] byHost, Host host, TopicSpread topic) {
    if (byHost[host.index] == null) {
      byHost[host.index] = new Cell(leaders.get(host.index), topic);
    }
    return byHost[host.index];
  }

  private void add(Led led, List<Cell> cells) {
    partitions.add(led);
    for (Cell cell : led.replicas) {
      if (cell.partitions.isEmpty()) {
        cells.add(cell);
        cell.broker.cells.add(cell);
      }
      cell.partitions.add(led);
    }
  }
}
