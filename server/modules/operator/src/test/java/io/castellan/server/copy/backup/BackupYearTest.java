package io.castellan.server.copy.backup;

import static io.castellan.server.copy.backup.BackupRig.DAY_MS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.copy.backup.SimulatedTopic.Entry;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.restore.PlannedRestore;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.testing.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A year of nightly backups and prunes. Every kept backup restores to a state of the model or says
 * what it lacks. The whole store stays within twice the records that the kept backups restore,
 * where a record that several of them have counts once. Applications work all the time, and after a
 * restore none of their inputs lacks its output. Topics come and go, and the cluster is lost twice.
 */
@Tag("slow")
class BackupYearTest {
  private static final List<String> POLICIES = List.of("compact", "delete", "compact,delete");

  private final BackupRig rig = new BackupRig();
  private final Random random = new Random();
  private final Map<String, Integer> retentionDays =
      new TreeMap<>(Map.of("clicks", 2, "orders", 20, "windows", 5, "fickle", 9, "scratch", 4));
  private final Map<String, Map<String, Truth>> truths = new HashMap<>();
  private final Set<String> damaged = new HashSet<>();
  private final Map<String, Integer> events = new TreeMap<>();
  private final BusyApplications applications = new BusyApplications(rig, random, 6);
  private Map<String, Truth> newest = Map.of();

  /** A topic's config and end when a backup began, and its start and records when that ended. */
  private record Truth(
      SimulatedTopic topic, TopicSpec spec, long end, long start, List<Entry> present) {}

  static IntStream seeds() {
    return IntStream.range(0, Seeds.count(1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void keptBackupsAreTrueAndSmall(int seed) throws Exception {
    random.setSeed(seed);
    Stream.of("clicks", "orders", "ledger", "scratch", "app-repartition")
        .forEach(name -> rig.create(name, "delete"));
    rig.create("accounts", "compact").put(0, 40);
    rig.create("windows", "compact,delete");
    rig.create("fickle", "compact");
    rig.accepts = difference -> difference.is(Kind.GAP);
    rig.afterFetch =
        () -> {
          if (chance(6)) {
            work(1);
          }
        };
    rig.afterLook =
        () -> {
          if (chance(8)) {
            applications.step();
          }
        };
    rig.afterPause = () -> IntStream.range(0, 8).forEach(i -> applications.step());
    backUp();
    for (int day = 1, pause = 0; day <= 365; day++) {
      rig.output.reset();
      passDay();
      pause = chance(25) ? 1 + random.nextInt(4) : Math.max(0, pause - 1);
      try {
        if (pause == 0) {
          passNight(day);
        }
      } catch (AssertionError e) {
        throw new AssertionError(
            "Day " + day + ": " + e.getMessage() + "\n" + rig.output.toString(UTF_8), e);
      }
    }
    assertEquals(
        Set.of(
            "backup killed",
            "complete",
            "cut",
            "cut refused",
            "damage",
            "deleted",
            "disaster",
            "gap",
            "prune killed",
            "recreated",
            "size",
            "skips nothing"),
        events.keySet());
    assertTrue(events.getOrDefault("complete", 0) > 250, events::toString);
    assertTrue(events.getOrDefault("skips nothing", 0) > 250, events::toString);
  }

  private boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  private void note(String event, boolean happened) {
    if (happened) {
      events.merge(event, 1, Integer::sum);
    }
  }

  private void work(int most) {
    rig.topics.forEach((name, topic) -> {
      boolean rests = name.equals("ledger") ? !chance(20) : BusyApplications.TOPICS.contains(name);
      int records = rests ? 0 : random.nextInt(most + 1);
      for (int i = 0; i < records; i++) {
        topic.append(random.nextInt(12), chance(7) ? 0 : random.nextLong());
      }
      if (topic.spec().compacts() && chance(4)) {
        topic.clean();
      }
    });
  }

  private void passDay() {
    for (int shift = 0; shift < 3; shift++) {
      rig.clock.advanceMs(DAY_MS / 3);
      if (chance(30)) {
        rig.topic("fickle").config.put("cleanup.policy", POLICIES.get(random.nextInt(3)));
      }
      if (chance(20)) {
        rig.topic(List.of("accounts", "windows", "fickle").get(random.nextInt(3)))
            .config
            .put("delete.retention.ms", chance(3) ? "100" : "86400000");
      }
      work(4);
    }
    if (chance(60)) {
      retentionDays.put("orders", 3 + random.nextInt(25));
    }
    if (chance(30)) {
      note("recreated", rig.topics.containsKey("scratch"));
      rig.create("scratch", "delete");
    } else if (chance(60)) {
      note("deleted", rig.topics.remove("scratch") != null);
    }
    IntStream.range(0, 20).forEach(i -> applications.step());
    BusyApplications.TOPICS.stream()
        .filter(name -> !name.equals(BusyApplications.REPARTITION))
        .map(rig::topic)
        .filter(topic -> !topic.spec().compacts())
        .forEach(topic -> topic.deleteBefore(topic.stable() - 15));
    retentionDays.forEach((name, days) -> {
      SimulatedTopic topic = rig.topics.get(name);
      if (topic == null) {
        return;
      }
      topic.config.put("retention.ms", Long.toString(days * DAY_MS));
      long oldestMs = rig.clock.wallClockMs() - CopiedConfig.retentionMs(topic.config);
      topic.deleteBefore(topic.history.stream().filter(each -> each.timeMs() < oldestMs).count());
    });
    rig.topic("app-repartition")
        .deleteBefore(rig.topic("app-repartition").end() - random.nextInt(3));
  }

  private void passNight(int day) throws Exception {
    rig.skewMs =
        chance(15)
            ? List.of(-400 * DAY_MS, -DAY_MS / 8, DAY_MS / 8, 400 * DAY_MS).get(random.nextInt(4))
            : 0;
    if (chance(6)) {
      note("backup killed", rig.memory.kills(random.nextInt(90), this::backUp));
      work(2);
      if (chance(3)) {
        return;
      }
    }
    if (chance(20)) {
      backUp("orders", "sales-1");
      checkApplications();
    }
    BackupManifest backup = backUp();
    note("complete", backup.differences().isEmpty());
    note("gap", !backup.accepted().isEmpty());
    assertFalse(backup.accepted().toString().contains("repartition"));
    backup.problems().forEach(text -> assertTrue(text.contains("it was compacted"), text));
    List<String> keys = rig.store().manifests();
    check(keys.get(0), Long.MAX_VALUE);
    checkApplications();
    if (day > 150 * (1 + events.getOrDefault("disaster", 0)) && backup.differences().isEmpty()) {
      loseCluster();
      return;
    }
    if (chance(3)) {
      check(keys.get(0), rig.clock.wallClockMs() - random.nextLong(DAY_MS * 3 / 2));
    }
    Callable<Boolean> prune = () -> day < 180 ? rig.prune(5, 0) : rig.prune(2, 7);
    if (chance(5)) {
      note("prune killed", rig.memory.kills(random.nextInt(120), prune));
      return;
    }
    boolean isSound = Collections.disjoint(damaged, keys);
    assertTrue(prune.call() || !isSound);
    assertTrue(
        rig.store().manifests().containsAll(keys.stream().limit(day < 180 ? 5 : 2).toList()));
    if (day % 10 == 0) {
      checkAll();
    }
    if (chance(40)) {
      damage();
    }
  }

  private void checkApplications() throws Exception {
    var plan = PlannedRestore.of(rig.store());
    BackupRig.Restored restored = rig.read(plan.reader());
    if (plan.doubts().isEmpty() && restored.differences().isEmpty()) {
      applications.check(plan, restored);
      note("skips nothing", true);
    }
  }

  /** The timer goes on for three nights, while clients create some topics again. */
  private void loseCluster() throws Exception {
    String good = rig.store().manifests().get(0);
    Map<String, SimulatedTopic> lost = new TreeMap<>(rig.topics);
    rig.topics.clear();
    rig.groups.clear();
    for (String name : List.of("orders", "clicks", "accounts")) {
      rig.clock.advanceMs(DAY_MS);
      assertThrows(IOException.class, rig::backup);
      rig.prune(1, 0);
      rig.create(name, "delete").put(0, 3);
    }
    assertEquals(good, rig.store().manifests().get(0));
    var plan = PlannedRestore.of(rig.store());
    BackupRig.Restored restored = rig.read(plan.reader());
    assertEquals(lost.keySet(), plan.topics());
    lost.forEach((name, old) -> rig.restoreTopic(name, old, restored.range(name)));
    plan.groups()
        .offsets()
        .forEach((group, commits) ->
            commits.forEach(commit ->
                rig.groups
                    .computeIfAbsent(group, any -> new TreeMap<>())
                    .put(commit.topic(), commit.offset())));
    applications.start();
    note("disaster", true);
    assertEquals(List.of(), backUp().differences());
  }

  private BackupManifest backUp(String... names) throws Exception {
    Map<String, Truth> begun = new HashMap<>();
    for (String name : names.length == 0 ? rig.topics.keySet() : Set.of(names)) {
      SimulatedTopic topic = rig.topic(name);
      begun.put(name, new Truth(topic, topic.spec(), topic.end(), topic.start, new ArrayList<>()));
    }
    try {
      return rig.backup(names);
    } finally { // It may be killed after it has written its manifest.
      String key = rig.memory.below("manifests/").lastKey().replace(".copy", "");
      if (!truths.containsKey(key)) {
        begun.values().forEach(truth -> truth.present.addAll(truth.topic.present.values()));
        newest.forEach(begun::putIfAbsent);
        begun.keySet().retainAll(rig.store().manifest(key).topics().keySet());
        newest = begun;
        truths.put(key, begun);
        if (names.length > 0 && !Collections.disjoint(damaged, rig.memory.objects.keySet())) {
          damaged.add(key);
        }
      }
    }
  }

  private void damage() throws IOException {
    List<String> data =
        rig.store().list("data/").stream().filter(key -> !key.endsWith(".json")).toList();
    String key = data.get(random.nextInt(data.size()));
    if (chance(2)) {
      rig.memory.objects.remove(key); // The next backup sees that by itself.
    } else {
      rig.memory.flip(key, random.nextInt(1 << 20));
      rig.verify();
    }
    note("damage", true);
    damaged.addAll(rig.store().manifests());
  }

  private void checkAll() throws Exception {
    Set<Entry> needed = new HashSet<>();
    List<String> keys = rig.store().manifests();
    for (String key : keys) {
      check(key, Long.MAX_VALUE).entries().values().forEach(needed::addAll);
    }
    long size = needed.stream().mapToLong(Entry::size).sum();
    assertTrue(keys.size() < 20);
    assertTrue(
        rig.memory.size("") <= 2 * size,
        rig.memory.size("") + " bytes for " + size + ", with data of " + rig.memory.size("data/"));
    note("size", true);
  }

  private BackupRig.Restored check(String key, long untilMs) throws Exception {
    BackupManifest backup = rig.store().manifest(key);
    BackupRig.Restored restored = rig.restore(key, untilMs);
    boolean isCut = untilMs < Long.MAX_VALUE;
    requireNonNull(truths.get(key))
        .forEach((name, truth) -> {
          List<Entry> entries = restored.of(name);
          OffsetRange range = restored.range(name);
          StoredTopic stored = requireNonNull(backup.topics().get(name));
          assertEquals(truth.spec, stored.spec());
          entries.forEach(each -> assertEquals(truth.topic.history.get((int) each.offset()), each));
          assertTrue(entries.stream().allMatch(each -> each.timeMs() <= untilMs));
          if (restored.differences().stream().anyMatch(each -> each.name().endsWith(":" + name))) {
            assertTrue(
                isCut
                    || damaged.contains(key)
                    || stored.carried()
                    || backup.problems().toString().contains(name),
                restored.differences()::toString);
            note("cut refused", isCut);
            return;
          }
          note("cut", isCut && range.to() < truth.end && name.equals("accounts"));
          // Its application's check says which of these records are needed.
          if (name.equals(BusyApplications.REPARTITION)) {
            return;
          }
          assertTrue(range.from() <= truth.start, name);
          assertTrue(
              range.to() >= truth.end
                  || truth.topic.history.get((int) range.to()).timeMs() > untilMs,
              name);
          assertTrue(
              Set.copyOf(entries)
                  .containsAll(
                      truth.present.stream()
                          .filter(
                              each -> each.offset() < range.to() && !truth.topic.isAborted(each))
                          .toList()),
              name);
          if (truth.spec.compacts()) {
            assertEquals(truth.topic.table(range), SimulatedTopic.table(entries), name);
          } else if (!name.equals("fickle") && !(isCut && name.equals("app-repartition"))) {
            assertEquals(truth.topic.committed(range), entries, name);
          }
        });
    return restored;
  }
}
