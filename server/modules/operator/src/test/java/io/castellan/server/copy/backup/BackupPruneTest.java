package io.castellan.server.copy.backup;

import static io.castellan.server.copy.backup.BackupRig.DAY_MS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.restore.PlannedRestore;
import io.castellan.server.copy.restore.RestorePoint;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.testing.Seeds;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two topics with different retention share their objects. */
class BackupPruneTest {
  private final BackupRig rig = new BackupRig();
  private final SimulatedTopic brief = rig.create("brief", "delete");
  private final SimulatedTopic lasting = rig.create("lasting", "delete");

  private void passDay() {
    rig.clock.advanceMs(DAY_MS);
    brief.deleteBefore(brief.end());
    brief.put(0, 5);
    lasting.put(0, 2);
  }

  private void nights(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      passDay();
      rig.backup();
    }
  }

  /** Writes what release 0.4 would. The third is the checkpoint of an interrupted backup. */
  private void legacyNights() {
    for (int number = 1; number <= 3; number++) {
      passDay();
      String key = BackupKeys.stem("data/", number) + "/" + UUID.randomUUID();
      var object = new ByteArrayOutputStream();
      StringJoiner topics = new StringJoiner(",");
      StringJoiner extents = new StringJoiner(",");
      rig.topics.forEach((name, topic) -> {
        Chunk chunk =
            topic.fetch(new OffsetRange(topic.end() - (topic == brief ? 5 : 2), topic.end()));
        byte[] batches = ByteBufUtil.getBytes(chunk.batches());
        topics.add(
            "'%s':{'spec':{'origin':'c/%1$s/%d','partitions':1,'replicas':1,'config':{}},'later':1,'since':1,'logs':{'0':{'start':%d,'end':%d,'fingerprint':-1}}}"
                .formatted(name, topic.id, topic.start, topic.end()));
        extents.add(
            "{'topic':'%s','partition':0,'from':%d,'to':%d,'maxTimestamp':%d,'blob':{'key':'%s','position':%d,'length':%d,'crc':%d}}"
                .formatted(
                    name,
                    chunk.from(),
                    chunk.to(),
                    chunk.maxTimestamp(),
                    key,
                    object.size(),
                    batches.length,
                    BackupStore.crc(batches, 0, batches.length)));
        object.writeBytes(batches);
      });
      byte[] json =
          "{'format':1,'number':%d,'timeMs':%d,'finished':%b,'clusterId':'c','topics':{%s},'extents':[%s],'extras':{'groups':{},'acls':[],'amqp':null,'znodes':[]},'problems':[]}"
              .formatted(number, rig.clock.wallClockMs(), number < 3, topics, extents)
              .replace('\'', '"')
              .getBytes(UTF_8);
      rig.memory.objects.put(key, object.toByteArray());
      rig.memory.objects.put(
          BackupKeys.stem("manifests/", number)
              + BackupKeys.suffix(BackupStore.crc(json, 0, json.length)),
          json);
    }
  }

  private void expectWhole(BackupRig.Restored restored) {
    assertEquals(List.of(), restored.differences());
    rig.topics.forEach((name, topic) ->
        assertEquals(
            topic.history.subList(
                (int) restored.range(name).from(), (int) restored.range(name).to()),
            restored.of(name)));
  }

  private void expectAllWhole() throws Exception {
    for (String key : rig.store().manifests()) {
      expectWhole(rig.restore(key, Long.MAX_VALUE));
    }
    assertTrue(rig.verify(), () -> rig.output.toString(UTF_8));
  }

  private void expectKept(int last, int days, Integer... numbers) throws IOException {
    assertTrue(rig.prune(last, days));
    assertEquals(List.of(numbers), rig.numbers());
  }

  private void reset(Map<String, byte[]> objects) {
    rig.output.reset();
    rig.memory.objects.clear();
    rig.memory.objects.putAll(objects);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void killAtAnyStepInALocationThatTheLastReleaseBegan(int laterNights) throws Exception {
    legacyNights();
    nights(laterNights);
    Map<String, byte[]> before = Map.copyOf(rig.memory.objects);
    rig.prune(1, 0);
    long size = rig.memory.size("data/");
    assertTrue(size < 18_000);
    boolean wasKilled = true;
    for (int step = 0; wasKilled; step++) {
      reset(before);
      wasKilled = rig.memory.kills(step, () -> rig.prune(1, 0));
      if (!before.equals(rig.memory.objects)) {
        expectAllWhole();
        assertTrue(rig.prune(1, 0));
        assertEquals(size, rig.memory.size("data/"));
        assertEquals(lasting.history, rig.restore().of("lasting"));
      }
    }
  }

  @Test
  @Tag("slow")
  void backupsPrunesAndARestoreInAnyOrder() throws Exception {
    rig.sizes = new BackupWriter.Sizes(8_000, 7_000);
    legacyNights();
    nights(2);
    passDay();
    lasting.put(0, 12);
    Map<String, byte[]> before = Map.copyOf(rig.memory.objects);
    String last = rig.store().manifests().get(0);
    for (int seed = 0; seed < Seeds.count(60); seed++) {
      reset(before);
      interleave(
          new Random(seed),
          List.of(
              rig::backup,
              () -> rig.backup("lasting"),
              () -> rig.backup().finished() && rig.prune(1, 0),
              () -> rig.prune(1, 0),
              () -> rig.prune(3, 0),
              () -> {
                expectWhole(rig.restore(last, Long.MAX_VALUE));
                return true;
              }));
      expectAllWhole();
      assertEquals(lasting.history, rig.restore().of("lasting"), "seed " + seed);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  @Tag("slow")
  void newestBackupHasAllThatOverlappingOnesOfOtherTopicsStored(int earlierNights)
      throws Exception {
    rig.sizes = new BackupWriter.Sizes(8_000, 7_000);
    nights(earlierNights);
    passDay();
    rig.create("new", "compact").put(0, 16);
    Map<String, byte[]> before = Map.copyOf(rig.memory.objects);
    for (int seed = 0; seed < Seeds.count(40); seed++) {
      reset(before);
      interleave(
          new Random(seed),
          List.of(
              () -> rig.backup("brief"),
              () -> rig.backup("lasting").finished() && rig.prune(1, 0),
              () -> rig.backup("new").finished() && rig.prune(1, 0)));
      assertTrue(rig.verify(), "seed " + seed);
      BackupRig.Restored restored = rig.restore();
      for (String name : rig.topics.keySet()) {
        assertEquals(
            List.copyOf(rig.topic(name).present.values()), restored.of(name), "seed " + seed);
      }
    }
  }

  @Test
  void topicTakenOverFromALaterBackupGivesNoStateForAnEarlierTime() throws Exception {
    nights(1);
    passDay();
    long between = rig.clock.wallClockMs() + 1;
    rig.duringBackup(() -> assertDoesNotThrow(() -> rig.backup("brief")));
    rig.backup("lasting");
    RestorePoint point = RestorePoint.choose(rig.store(), null, between, name -> true);
    assertEquals(List.of(1, 3), List.of(point.state().number(), point.records().number()));
  }

  @Test
  void backupThatSharesSomeTopicsWithAnOverlappingOneDoesNotHideIt() throws Exception {
    rig.create("idle", "delete");
    nights(1);
    passDay();
    rig.duringBackup(() -> {
      brief.put(0, 1);
      assertDoesNotThrow(() -> rig.backup("brief", "lasting"));
    });
    assertTrue(
        assertThrows(IOException.class, () -> rig.backup("brief", "idle"))
            .toString()
            .contains("Both read topic brief"));
    assertEquals(lasting.history, rig.restore().of("lasting"));
  }

  @Test
  void backupOfOtherTopicsDoesNotHideAnIncompleteOne() throws Exception {
    nights(1);
    passDay();
    passDay();
    rig.backup();
    rig.backup("lasting");
    assertEquals(List.of(), rig.backup("lasting").differences());
    assertEquals(
        List.of("brief"),
        rig.restore().differences().stream().map(each -> each.subject()).toList());
    rig.accepts = gap -> true;
    rig.backup();
    expectWhole(rig.restore());
  }

  @Test
  void commandsThatFillTheDiskGiveItsSpaceBack() throws Exception {
    rig.sizes = new BackupWriter.Sizes(12_000, 1 << 20);
    brief.put(0, 40);
    lasting.put(0, 40);
    rig.backup();
    nights(1);
    lasting.put(0, 40);
    long size = rig.memory.size("");
    rig.memory.capacity = size + 25_000;
    assertThrows(IOException.class, rig::backup);
    assertEquals(List.of(), rig.store().list("runs/"));
    assertThrows(IOException.class, () -> rig.prune(1, 0));
    assertTrue(rig.memory.size("") < size);
    expectAllWhole();
  }

  /** Runs one command at a time, each for a random number of the store's steps. */
  private void interleave(Random random, List<Callable<?>> commands) throws Exception {
    Map<Thread, Semaphore> turns = new LinkedHashMap<>();
    Semaphore paused = new Semaphore(0);
    int stride = 2 + random.nextInt(40);
    rig.memory.beforeStep =
        () -> {
          if (random.nextInt(stride) == 0) {
            Semaphore turn = requireNonNull(turns.get(Thread.currentThread()));
            paused.release();
            turn.acquireUninterruptibly();
          }
        };
    List<FutureTask<?>> tasks = new ArrayList<>();
    for (Callable<?> command : commands) {
      FutureTask<?> task = new FutureTask<>(command);
      Semaphore turn = new Semaphore(0);
      tasks.add(task);
      turns.put(
          new Thread(() -> {
            turn.acquireUninterruptibly();
            task.run();
            turns.remove(Thread.currentThread());
            paused.release();
          }),
          turn);
    }
    turns.keySet().forEach(Thread::start);
    while (!turns.isEmpty()) {
      List.copyOf(turns.values()).get(random.nextInt(turns.size())).release();
      paused.acquire();
    }
    rig.memory.beforeStep = () -> {};
    for (FutureTask<?> task : tasks) {
      try {
        Object result = task.get();
        assertTrue(
            result instanceof BackupManifest backup
                ? backup.differences().isEmpty()
                : result.equals(true),
            () -> result + rig.output.toString(UTF_8));
      } catch (ExecutionException e) {
        if (!e.toString()
            .matches(
                ".*(has discarded this one|was pruned while|keeps changing|000000005\\S*json in memory is missing).*")) {
          throw e;
        }
      }
    }
  }

  @Test
  void dryRunPrintsWhatTheRealRunThenDoes() throws Exception {
    legacyNights();
    nights(3);
    Map<String, byte[]> before = Map.copyOf(rig.memory.objects);
    reset(before);
    rig.prune(1, 0, true);
    assertEquals(before, rig.memory.objects);
    String plan = rig.output.toString(UTF_8);
    reset(before);
    rig.prune(1, 0);
    assertEquals(
        plan.replace("would be", "is")
            .replace("Would remove", "Removed")
            .replace("repack", "repacked"),
        rig.output.toString(UTF_8));
    long deleted =
        before.keySet().stream()
            .filter(key -> key.startsWith("data/") && !rig.memory.objects.containsKey(key))
            .count();
    assertTrue(plan.contains("5 backups and " + deleted + " data objects"), plan);
    assertFalse(plan.contains("frees no space"));
  }

  @Test
  void bucketsThatArchiveOrKeepVersionsAreNotMistaken() throws Exception {
    nights(3);
    rig.memory.archived.addAll(rig.memory.below("manifests/000000001").keySet());
    assertThrows(IOException.class, () -> rig.prune(0, 30));
    rig.memory.archived.clear();
    rig.memory.archived.addAll(rig.memory.below("data/000000001/000000001-").keySet());
    rig.memory.keepsVersions = true;
    expectKept(1, 0, 3);
    assertTrue(rig.output.toString(UTF_8).contains("frees no space"));
    rig.memory.archived.clear();
    expectAllWhole();
  }

  /** The slow run is killed right after its manifest, whichever of the two then sorts first. */
  @Test
  void killBeforeAMergeLosesNoTopic() throws Exception {
    nights(1);
    Set<Boolean> orders = new HashSet<>();
    while (orders.size() < 2) {
      passDay();
      String prefix = BackupKeys.stem("manifests/", Collections.max(rig.numbers()) + 1);
      List<String> quick = new ArrayList<>();
      rig.memory.beforePut =
          key -> {
            if (key.startsWith(prefix)) {
              rig.memory.beforePut = any -> {};
              assertDoesNotThrow(() -> rig.backup("lasting"));
              quick.add(rig.memory.below(prefix).firstKey());
              rig.memory.beforeStep =
                  () -> {
                    if (rig.memory.below(prefix).size() == 4) {
                      throw new MemoryObjects.Killed();
                    }
                  };
            }
          };
      assertThrows(MemoryObjects.Killed.class, () -> rig.backup("brief"));
      rig.memory.beforeStep = () -> {};
      orders.add(rig.store().manifests().get(0).equals(quick.get(0)));
      rig.prune(1, 0);
      assertEquals(
          lasting.history, rig.read(PlannedRestore.of(rig.store()).reader()).of("lasting"));
      rig.backup("brief");
      rig.prune(1, 0);
      assertEquals(lasting.history, rig.restore().of("lasting"));
    }
  }

  @Test
  void expiredStartOfAnExtentIsFreed() throws Exception {
    brief.put(0, 5);
    for (int start : List.of(0, 3, 4)) {
      brief.deleteBefore(start);
      rig.backup();
    }
    expectKept(2, 0, 2, 3);
    assertEquals(2, rig.memory.size("data/") / 1_000);
    expectAllWhole();
  }

  @Test
  void backupFailsIfALaterOneOfItsTopicsFinishesFirst() throws Exception {
    nights(1);
    passDay();
    rig.duringBackup(
        () -> assertDoesNotThrow(() -> rig.backup("brief").finished() && rig.prune(1, 0)));
    assertEquals(3, rig.backup().number());
    passDay();
    rig.duringBackup(() -> assertDoesNotThrow(() -> rig.backup()));
    assertThrows(IOException.class, rig::backup);
    assertEquals(List.of(1, 2, 3, 4), rig.numbers());
    expectAllWhole();
    passDay();
    rig.duringBackup(() -> assertDoesNotThrow(() -> rig.backup().finished() && rig.prune(1, 0)));
    assertTrue(
        assertThrows(IOException.class, rig::backup).toString().contains("has discarded this one"));
    expectAllWhole();
  }

  @Test
  void partialIncompleteAndDamagedBackupsDoNotReplaceTheLastGoodOne() throws Exception {
    nights(3);
    rig.memory.below("data/000000003/000000003-").clear();
    expectKept(1, 0, 2, 3);
    nights(1);
    passDay();
    passDay();
    assertEquals("gap:brief", rig.backup().differences().get(0).name());
    rig.backup();
    rig.backup("lasting");
    rig.backup("lasting");
    expectKept(1, 0, 4, 6, 8);
    var status =
        BackupStatusTool.read(rig.store(), new TopicChoice(), rig.clock.wallClockMs(), DAY_MS);
    assertFalse(status.ok());
    assertEquals(
        List.of("brief 4 false", "lasting 8 true"),
        status.topics().stream()
            .map(each -> each.topic() + " " + each.backup() + " " + each.ok())
            .toList());
    rig.topics.remove("brief");
    rig.backup();
    expectKept(1, 0, 9);
  }

  @Test
  void wrongClocksExpireNothingEarlyAndKeepNothingForEver() throws Exception {
    nights(3);
    for (long days : List.of(900L, -900L)) {
      rig.skewMs = days * DAY_MS;
      expectKept(0, 5, 1, 2, 3);
    }
    nights(1);
    expectKept(0, 5, 1, 2, 3, 4);
    rig.skewMs = 900 * DAY_MS;
    nights(1);
    expectKept(0, 5, 1, 2, 3, 4, 5);
    rig.skewMs = 0;
    assertFalse(
        BackupStatusTool.read(rig.store(), new TopicChoice(), rig.clock.wallClockMs(), DAY_MS)
            .ok());
    nights(1);
    expectKept(0, 5, 2, 3, 4, 5, 6);
    nights(5);
    expectKept(0, 5, 7, 8, 9, 10, 11);
  }

  @Test
  void dataOfLostMetadataStaysSoThatItCanBePutBack() throws Exception {
    legacyNights();
    nights(3);
    Map<String, byte[]> before = Map.copyOf(rig.memory.objects);
    for (String prefix : List.of("manifests/000000001", "index/000000004", "manifests/000000006")) {
      reset(before);
      Map<String, byte[]> lost = Map.copyOf(rig.memory.below(prefix));
      lost.keySet().forEach(key -> rig.memory.flip(key, 30));
      assertFalse(rig.prune(1, 0));
      rig.memory.objects.putAll(lost);
      expectWhole(rig.restore());
    }
  }
}
