package io.castellan.server.copy.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.copy.backup.SimulatedTopic.Entry;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.restore.PlannedRestore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Applications that work in small steps, between which a backup looks at the cluster. Each passes
 * on the values of its input, and keeps its position in another way.
 */
final class BusyApplications {
  static final String REPARTITION = "shop-by-id-repartition";
  private static final String POSITIONS = "import-offsets";
  private static final String SEEN = "shop-seen-changelog";

  static final Set<String> TOPICS =
      Set.of(
          "sales-1",
          "sales-2",
          "invoices",
          "rows",
          POSITIONS,
          "imported",
          "parcels",
          "shipped",
          "carts-1",
          "carts-2",
          REPARTITION,
          SEEN,
          "totals");

  private final BackupRig rig;
  private final Random random;
  private final int calm;
  private final List<Worker> workers = new ArrayList<>();
  private long lastValue;

  /** A worker without input gets a record in one of {@code calm} steps. */
  BusyApplications(BackupRig rig, Random random, int calm) {
    this.calm = calm;
    this.rig = rig;
    this.random = random;
    TOPICS.stream()
        .sorted()
        .forEach(name ->
            rig.create(
                name, Set.of(POSITIONS, SEEN, "shipped").contains(name) ? "compact" : "delete"));
    start();
  }

  /** Starts them at their committed positions. */
  void start() {
    workers.clear();
    for (int instance = 1; instance <= 2; instance++) {
      workers.add(new Worker("billing", "sales-" + instance, List.of("invoices"), true));
      workers.add(new Worker("shop", "carts-" + instance, List.of(REPARTITION), true));
    }
    workers.add(new Worker("shop", REPARTITION, List.of(SEEN, "totals"), true));
    workers.add(new Worker("shipper", "parcels", List.of("shipped"), false));
    workers.add(new Worker("", "rows", List.of("imported"), true));
  }

  void step() {
    workers.get(random.nextInt(workers.size())).step();
  }

  /** Checks that no input before a restored position lacks its output. */
  void check(PlannedRestore plan, BackupRig.Restored restored) {
    for (Worker worker : workers) {
      long position =
          worker.group.isEmpty()
              ? SimulatedTopic.table(restored.of(POSITIONS)).getOrDefault(0, 0L)
              : plan.offset(worker.group, worker.input);
      for (String output : worker.outputs) {
        Set<Long> lacking = valuesBefore(worker.input, position);
        lacking.removeAll(valuesBefore(output, restored.range(output).to()));
        assertEquals(Set.of(), lacking, worker.input + " to " + output);
      }
    }
    long position = plan.offset("shop", REPARTITION);
    OffsetRange range = restored.range(REPARTITION);
    assertEquals(
        rig.topic(REPARTITION).committed(new OffsetRange(position, range.to())),
        restored.of(REPARTITION).stream().filter(each -> each.offset() >= position).toList());
    // The application drops a repeat of what it has seen.
    Set<Long> seen = valuesBefore(SEEN, restored.range(SEEN).to());
    seen.removeAll(valuesBefore("totals", restored.range("totals").to()));
    assertEquals(Set.of(), seen);
  }

  private Set<Long> valuesBefore(String topic, long end) {
    return rig.topic(topic).committed(new OffsetRange(0, end)).stream()
        .map(Entry::value)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** A consumer and its producer. Without a group, it keeps its position in a topic. */
  private final class Worker {
    private final String group;
    private final String input;
    private final List<String> outputs;
    private final boolean isTransactional;
    private final Deque<Runnable> todo = new ArrayDeque<>();
    private final Map<String, List<Long>> written = new TreeMap<>();
    private long committed;
    private long next;

    Worker(String group, String input, List<String> outputs, boolean isTransactional) {
      this.group = group;
      this.input = input;
      this.outputs = outputs;
      this.isTransactional = isTransactional;
      committed =
          group.isEmpty()
              ? rig.topic(POSITIONS)
                  .table(new OffsetRange(0, rig.topic(POSITIONS).end()))
                  .getOrDefault(0, 0L)
              : offsets().getOrDefault(input, 0L);
      next = committed;
    }

    private Map<String, Long> offsets() {
      return rig.groups.computeIfAbsent(group, any -> new TreeMap<>());
    }

    void step() {
      if (!todo.isEmpty()) {
        todo.remove().run();
      } else if (next > committed && random.nextInt(3) == 0) {
        planEnd(!isTransactional || random.nextInt(8) > 0);
      } else if (input.equals(REPARTITION) && random.nextInt(4) == 0) {
        rig.topic(input).deleteBefore(committed);
      } else {
        consume();
      }
    }

    /** In a transaction, the records and the position may be sent in any order. */
    private void consume() {
      SimulatedTopic topic = rig.topic(input);
      boolean isBacklogged =
          outputs.contains(REPARTITION) && rig.topic(REPARTITION).present.size() > 30;
      if (!input.equals(REPARTITION)
          && next == topic.end()
          && !isBacklogged
          && random.nextInt(calm) == 0) {
        topic.append(0, ++lastValue);
      }
      List<Runnable> writes = new ArrayList<>();
      long to = Math.max(next, Math.min(next + 4, topic.stable()));
      for (Entry entry : topic.committed(new OffsetRange(next, to))) {
        outputs.forEach(
            name -> writes.add(() -> write(name, (int) entry.value() % 6, entry.value())));
      }
      if (group.isEmpty() && to > next) {
        writes.add(() -> write(POSITIONS, 0, to));
      }
      next = to;
      Collections.shuffle(writes, random);
      todo.addAll(writes);
    }

    private void write(String name, int key, long value) {
      if (isTransactional) {
        written
            .computeIfAbsent(name, any -> new ArrayList<>())
            .add(rig.topic(name).appendOpen(key, value));
      } else {
        rig.topic(name).append(key, value);
      }
    }

    /** The coordinator writes the markers one by one, that of the group's offsets too. */
    private void planEnd(boolean commits) {
      List<Runnable> markers = new ArrayList<>();
      written.forEach(
          (name, own) -> markers.add(() -> own.forEach(at -> rig.topic(name).settle(at, commits))));
      written.clear();
      committed = commits ? next : committed;
      next = committed;
      if (commits && !group.isEmpty()) {
        markers.add(() -> offsets().put(input, committed));
      }
      Collections.shuffle(markers, random);
      todo.addAll(markers);
    }
  }
}
