package io.castellan.server.accident;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Cuts the power of a deployment whose machines have {@link LoopDisk}s. Run by {@link
 * PowerCutTest}.
 */
final class PowerCuts {
  enum Scenario {
    /** Only the first machine has written its cache back, and it starts first. */
    FIRST_HAS_ALL,
    /** Only the last machine has, and it starts when the others run. */
    LAST_HAS_ALL,
    /** None has, three times in a row. What is acknowledged after an fsync survives. */
    NONE_HAS_ALL,
    /** Another program has filled the first machine's disk when it starts again. */
    FULL_AT_START,
    /**
     * The keys of a compacted topic are rewritten between cuts. None falls behind its synced value.
     */
    COMPACTION
  }

  private static final int KEYS = 200;
  private static final TopicPartition TABLE = new TopicPartition("table", 0);

  private final Site site;
  private final Trial trial;
  private final Map<Machine, LoopDisk> disks = new HashMap<>();

  /** The machines that have the clients' data. */
  private final List<Machine> replicas;

  private PowerCuts(Path directory, Deployment deployment) {
    site = new Site(directory.resolve("site"), true);
    trial = new Trial(site, deployment.define.apply(site));
    replicas = site.withRole(site.machines.get(site.machines.size() - 1).role);
  }

  /** Takes a directory, and cells of the form {@code DEPLOYMENT.SCENARIO}. */
  public static void main(String[] args) throws Exception {
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          thread.getThreadGroup().uncaughtException(thread, failure);
          Runtime.getRuntime().halt(1);
        });
    var _ = TrialLog.install();
    for (String cell : List.of(args).subList(1, args.length)) {
      String[] parts = cell.split("\\.", 2);
      new PowerCuts(Path.of(args[0], cell), Deployment.valueOf(parts[0]))
          .run(Scenario.valueOf(parts[1]), Path.of("target", "accidents", cell + ".log"));
    }
    Runtime.getRuntime().halt(0);
  }

  private void run(Scenario scenario, Path logFile) {
    site.log.capture("operator");
    try (Closer cleanUp = new Closer()) {
      cleanUp.<AutoCloseable>add(() -> site.log.save(logFile));
      cleanUp.add(site.network);
      for (Machine machine : site.machines) {
        cleanUp.<AutoCloseable>add(machine::kill);
        disks.put(
            machine,
            new LoopDisk(
                site.root.resolve(machine.toString()), site.root.resolveSibling(machine + ".img")));
        machine.config.replace("castellan.unclean.recovery.timeout.ms", "600000");
        if (scenario == Scenario.COMPACTION && replicas.contains(machine)) {
          machine.config.put("log.cleaner.backoff.ms", "100");
        }
      }
      for (Volume volume : site.volumes()) {
        Files.createDirectories(volume.path());
      }
      trial.expectServed();
      sync(site.machines);
      switch (scenario) {
        case FIRST_HAS_ALL -> cutAfterWrites(1, List.of(replicas.get(0)));
        case LAST_HAS_ALL -> cutAfterWrites(1, List.of(replicas.get(replicas.size() - 1)));
        case NONE_HAS_ALL -> cutAfterWrites(3, List.of());
        case FULL_AT_START -> cutAndFill(replicas.get(0));
        case COMPACTION -> cutWhileCompacting((TopicWorkload) trial.workload);
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError(e.getMessage() + "; see " + logFile, e);
    }
  }

  private void cutAfterWrites(int cuts, List<Machine> synced) throws Exception {
    trial.expectServed();
    for (int cut = 0; cut < cuts; cut++) {
      sync(synced);
      cutPower(cut % 2 == 1);
      trial.writeOffUnsynced();
      trial.start(site.machines.subList(0, site.machines.size() - 1), Map.of());
      trial.expectServed();
    }
  }

  private void cutAndFill(Machine machine) throws Exception {
    cutPower(false);
    Path filler = requireNonNull(disks.get(machine)).fill();
    trial.start(site.machines, Map.of());
    Await.until("the end of the start", () -> !machine.isStarting());
    assertTrue(machine.isRunning(), "The start on a full disk has failed");
    Files.delete(filler);
    trial.expectServed();
  }

  private void cutWhileCompacting(TopicWorkload clients) throws Exception {
    try (Admin admin = clients.admin()) {
      Map<String, String> config =
          Map.of(
              "cleanup.policy",
              "compact",
              "segment.ms",
              "400",
              "min.cleanable.dirty.ratio",
              "0.01");
      admin
          .createTopics(
              List.of(new NewTopic(TABLE.topic(), 1, (short) replicas.size()).configs(config)))
          .all()
          .get();
    }
    Random random = new Random(Long.getLong("castellan.seed", 0));
    for (int cut = 0; cut < 5; cut++) {
      int synced = 1000 * cut;
      rewrite(clients, synced, IntStream.range(0, KEYS));
      sync(site.machines);
      for (int pass = 1, passes = 5 + random.nextInt(20); pass <= passes; pass++) {
        rewrite(clients, synced + pass, random.ints(KEYS / 10, 0, KEYS));
      }
      cutPower(random.nextBoolean());
      trial.expectServed();
      Map<String, Integer> table = readTable(clients);
      assertEquals(
          List.of(),
          IntStream.range(0, KEYS)
              .filter(key -> table.getOrDefault("key" + key, -1) < synced)
              .boxed()
              .toList(),
          "Keys have lost their synced value");
    }
  }

  /** The timestamps make every other pass start a segment. */
  private static void rewrite(TopicWorkload clients, int version, IntStream keys) {
    List<ProducerRecord<String, String>> records =
        keys.mapToObj(key ->
                new ProducerRecord<>(
                    TABLE.topic(), 0, 300L * version + 1, "key" + key, "" + version))
            .toList();
    Await.eventually(() -> {
      try (KafkaProducer<String, String> producer = clients.producer()) {
        for (Future<?> sent : records.stream().map(producer::send).toList()) {
          sent.get();
        }
      }
    });
  }

  private static Map<String, Integer> readTable(TopicWorkload clients) {
    Map<String, Integer> table = new HashMap<>();
    try (var consumer =
        new KafkaConsumer<>(
            clients.clientConfig(), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(TABLE));
      consumer.seek(TABLE, 0);
      Await.until(
          "the end of the table",
          () -> {
            consumer
                .poll(Duration.ofMillis(50))
                .forEach(record -> table.put(record.key(), Integer.valueOf(record.value())));
            return consumer.currentLag(TABLE).orElse(1) == 0;
          });
    }
    return table;
  }

  private void sync(List<Machine> machines) throws Exception {
    for (Machine machine : machines) {
      requireNonNull(disks.get(machine)).sync();
    }
  }

  private void cutPower(boolean keepsNames) throws Exception {
    site.network.hold(ends -> true); // No machine sees another one stop.
    // The disks go first, because a node that is killed in this JVM still closes its files.
    for (LoopDisk disk : disks.values()) {
      if (keepsNames) {
        disk.commitJournal();
      }
      disk.cutPower();
    }
    for (Machine machine : site.machines) {
      machine.kill();
    }
    site.network.release();
    boolean lostPages = false;
    for (LoopDisk disk : disks.values()) {
      lostPages |= disk.powerOn();
    }
    assertTrue(lostPages, "The cut has kept unsynced pages");
    for (Machine machine : site.machines) {
      machine.cutPower();
    }
  }
}
