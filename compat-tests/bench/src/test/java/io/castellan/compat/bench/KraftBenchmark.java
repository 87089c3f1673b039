package io.castellan.compat.bench;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static java.util.Objects.requireNonNull;

import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.KafkaRequests;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Compares Castellan with Apache Kafka 4.4.0, both in KRaft mode and with their default configs.
 */
final class KraftBenchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(8);

  private static final int STARTS = 3;
  private static final int KILLS = 5;
  private static final int RECORDS = 400_000;
  private static final int PRODUCE_ROUNDS = 5;
  private static final int CONSUME_ROUNDS = 8;

  private KraftBenchmark() {}

  /** Runs the selected KRaft phases. */
  static void measure(BenchmarkRun run) {
    Predicate<BenchmarkPhase> selected =
        phase -> !Collections.disjoint(run.options().phases(), Set.of(phase, BenchmarkPhase.KRAFT));
    if (selected.test(BenchmarkPhase.KRAFT_START)) {
      measureStart(run);
    }
    if (selected.test(BenchmarkPhase.KRAFT_FAILOVER)) {
      run.add(
          new BenchmarkResult(
              "KRaft: controller failover, s",
              failoverSeconds(APACHE_4_4),
              failoverSeconds(CASTELLAN)));
    }
    if (selected.test(BenchmarkPhase.KRAFT_DATA)) {
      measureDataPath(run);
    }
  }

  /** Takes the best of several alternating starts, because noise only adds time. */
  private static void measureStart(BenchmarkRun run) {
    Map<KafkaServer, Double> seconds = new EnumMap<>(KafkaServer.class);
    Map<KafkaServer, Double> mib = new EnumMap<>(KafkaServer.class);
    for (int start = 1; start <= STARTS; start++) {
      for (KafkaServer server : List.of(APACHE_4_4, CASTELLAN)) {
        try (TempServerDirectories workspace = new TempServerDirectories("bench-kraft");
            KafkaCluster cluster = singleNode(workspace, server)) {
          seconds.merge(server, BenchmarkTarget.seconds(cluster.process(1).startTime()), Math::min);
          if (start == STARTS) {
            BenchmarkMain.sleep(IDLE_PERIOD);
            mib.put(server, target(server, cluster).residentMib());
          }
        }
      }
    }
    run.add(row("KRaft: startup, s", seconds));
    run.add(row("KRaft: resident memory when idle, MiB", mib));
  }

  private static BenchmarkResult row(String label, Map<KafkaServer, Double> values) {
    return new BenchmarkResult(
        label, requireNonNull(values.get(APACHE_4_4)), requireNonNull(values.get(CASTELLAN)));
  }

  /** Returns the median time from killing the active controller until a broker creates a topic. */
  private static double failoverSeconds(KafkaServer server) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-kraft");
        KafkaCluster cluster =
            cluster(workspace).add(Roles.CONTROLLER, 2, 3, 4).add(Roles.BROKER, 1)) {
      start(cluster, server);
      double[] seconds = new double[KILLS];
      for (int kill = 0; kill < KILLS; kill++) {
        createTopic(cluster, "before-" + kill);
        cluster.quorum().awaitCaughtUp();
        int leader = cluster.quorum().leader();
        long startNanos = System.nanoTime();
        cluster.kill(leader);
        createTopic(cluster, "after-" + kill);
        seconds[kill] = (System.nanoTime() - startNanos) / 1e9;
        cluster.start(server, leader);
      }
      System.err.println("Failovers of " + server + ", s: " + Arrays.toString(seconds));
      Arrays.sort(seconds);
      return seconds[KILLS / 2];
    }
  }

  /** Compares Castellan's CPU time with Apache's, and with its own in ZooKeeper mode. */
  private static void measureDataPath(BenchmarkRun run) {
    BenchmarkLoadGenerator load = run.loadGenerator();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-kraft");
        KafkaCluster apache = singleNode(workspace, APACHE_4_4);
        KafkaCluster castellan = singleNode(workspace, CASTELLAN);
        SingleBroker zooKeeperMode = BenchmarkMain.startCastellan(workspace)) {
      List<BenchmarkTarget> targets =
          List.of(
              target(APACHE_4_4, apache),
              new BenchmarkTarget("ZooKeeper mode", zooKeeperMode),
              target(CASTELLAN, castellan));
      Path payload =
          ApacheServerLauncher.write(
              workspace.directory("payload").resolve("record"),
              List.of("x".repeat(BenchmarkLoadGenerator.RECORD_SIZE)));
      targets.forEach(target -> BenchmarkMain.requireSuccess(load.createTopic(target, "t")));
      compareCpu(
          run,
          "produce",
          PRODUCE_ROUNDS,
          targets,
          target -> load.produceLines(target, "t", RECORDS, payload));
      compareCpu(
          run, "consume", CONSUME_ROUNDS, targets, target -> load.consume(target, "t", RECORDS));
      // A clean shutdown would flush gigabytes that are about to be deleted.
      zooKeeperMode.kafka().kill();
    }
  }

  /** Gives the load to each target in turn, and takes each one's best round. */
  private static void compareCpu(
      BenchmarkRun run,
      String name,
      int rounds,
      List<BenchmarkTarget> targets,
      Function<BenchmarkTarget, CliToolResult> load) {
    double gigabytes = (double) RECORDS * BenchmarkLoadGenerator.RECORD_SIZE / 1e9;
    double[] best = new double[targets.size()];
    Arrays.fill(best, Double.MAX_VALUE);
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < best.length; i++) {
        BenchmarkTarget target = targets.get(i);
        best[i] = Math.min(best[i], target.cpuSeconds(() -> load.apply(target)) / gigabytes);
      }
    }
    String label = "KRaft: " + name + ", CPU s/GB";
    run.add(new BenchmarkResult(label, best[0], best[2]));
    run.add(new BenchmarkResult(label + " [ZooKeeper mode]", best[1], best[2]));
  }

  private static KafkaCluster cluster(TempServerDirectories workspace) {
    return KafkaCluster.kraft(workspace.directory("cluster"), Voters.STATIC, List.of());
  }

  private static KafkaCluster singleNode(TempServerDirectories workspace, KafkaServer server) {
    KafkaCluster cluster = cluster(workspace).add(Roles.COMBINED, 1);
    start(cluster, server);
    return cluster;
  }

  static void start(KafkaCluster cluster, KafkaServer server) {
    cluster.useJvmOptions(server == CASTELLAN ? List.of() : BenchmarkMain.KAFKA_JVM);
    cluster.format(server);
    cluster.startAll(server);
  }

  private static BenchmarkTarget target(KafkaServer server, KafkaCluster cluster) {
    TestServer node = cluster.process(1);
    return new BenchmarkTarget(
        server.name(),
        new SingleBroker(node, node, cluster.controllerPort(1), cluster.port(1), node.startTime()));
  }

  /** Repeats the request until the controller has committed the topic. */
  private static void createTopic(KafkaCluster cluster, String name) {
    CreateTopicsRequestData request =
        new CreateTopicsRequestData().setTimeoutMs((int) TIMEOUT.toMillis());
    request
        .topics()
        .add(
            new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1));
    Await.until(
        "the creation of " + name,
        TIMEOUT,
        () -> {
          Errors error =
              Errors.forCode(
                  KafkaRequests.send(
                          cluster.port(1), request, 4, CreateTopicsResponseData.class, TIMEOUT)
                      .topics()
                      .find(name)
                      .errorCode());
          return error == Errors.NONE || error == Errors.TOPIC_ALREADY_EXISTS;
        });
  }
}
