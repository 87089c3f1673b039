package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests Castellan and Apache Kafka brokers in every role: controller, leader and follower. While
 * producers write, leaders are killed and shut down, partitions are reassigned and moved back, and
 * a topic is deleted. No record may be lost, and the replicas must be byte-identical. It takes many
 * minutes, so the default build runs only {@link ReplicaAmongStockTest} and {@link
 * ControllerOfStockTest}.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class EveryPositionTest {
  private static final long PROGRESS = 200;
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=10000",
          "auto.leader.rebalance.enable=false",
          "offsets.topic.replication.factor=3");

  /**
   * The replicas of each partition. Brokers 0 and 1 run the controller's implementation, and 2 and
   * 3 the other one. Brokers 1 and 2 each lead one follower of either implementation.
   */
  private static final List<List<Integer>> HOME =
      List.of(List.of(1, 0), List.of(1, 2), List.of(2, 1), List.of(2, 3));

  private static final List<List<Integer>> AWAY =
      List.of(List.of(2, 3), List.of(0, 3), List.of(3, 0), List.of(0, 1));

  /**
   * The brokers of a test cluster.
   *
   * @param stock the release of the Apache Kafka brokers
   * @param oursControls whether the controller is a Castellan broker
   */
  record Cast(StockRelease stock, boolean oursControls) {
    ServerProcess start(MixedCluster cluster, int id) {
      return id < 2 == oursControls ? cluster.startOurs(id) : cluster.startStock(id, stock);
    }
  }

  static boolean isAsked() {
    return Matrix.isFull();
  }

  static List<Cast> casts() {
    String only = System.getProperty("castellan.cast", "");
    List<Cast> casts = new ArrayList<>();
    for (StockRelease stock :
        List.of(StockRelease.KAFKA_2_7_2, StockRelease.KAFKA_3_4_1, StockRelease.KAFKA_3_9_2)) {
      casts.add(new Cast(stock, true));
      casts.add(new Cast(stock, false));
    }
    casts.removeIf(cast -> !cast.toString().contains(only));
    return casts;
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void losesNoRecordsWithEitherImplementationInAnyRole(Cast cast, @TempDir Path directory) {
    int port = Ports.free();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster =
            new MixedCluster(directory, "127.0.0.1:" + port, LINES, cast.stock)) {
      Map<Integer, ServerProcess> brokers = new TreeMap<>();
      for (int id = 0; id < 4; id++) {
        brokers.put(id, cast.start(cluster, id));
      }
      create(cluster, "t");
      create(cluster, "gone");
      try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", HOME.size());
          NumberedRecords others = new NumberedRecords(cluster.bootstrap(), "gone", HOME.size())) {
        for (int leader : new int[] {1, 2}) {
          for (boolean killed : new boolean[] {true, false}) {
            records.awaitMore(PROGRESS);
            end(requireNonNull(brokers.get(leader)), killed);
            records.awaitMore(PROGRESS);
            brokers.put(leader, cast.start(cluster, leader));
            cluster.awaitInSync("t", 2, HOME.size());
            // or the preferred leader election fails
            cluster.awaitInSync("gone", 2, HOME.size());
            cluster.run(
                0, StockTool.LEADER_ELECTION, "--election-type preferred --all-topic-partitions");
            awaitAt(cluster, "t", HOME);
          }
        }
        move(cluster, AWAY);
        records.awaitMore(PROGRESS);
        move(cluster, HOME);
        records.awaitMore(PROGRESS);
        others.endAndCheck();
        delete(cluster, "gone");
        records.awaitMore(PROGRESS);
        records.endAndCheck();
      }
      brokers.values().forEach(ServerProcess::stop);
      for (int partition = 0; partition < HOME.size(); partition++) {
        ReplicaFiles.assertAlike(
            HOME.get(partition).stream().map(cluster::directory).toList(), "t-" + partition);
      }
      zooKeeper.stop();
    }
  }

  private static void end(ServerProcess broker, boolean killed) {
    if (killed) {
      broker.kill();
    } else {
      broker.stop();
    }
  }

  private static void create(MixedCluster cluster, String topic) {
    cluster.run(
        0,
        StockTool.TOPICS,
        "--create --topic "
            + topic
            + " --replica-assignment "
            + HOME.stream().map(ids -> joined(ids, ":")).collect(Collectors.joining(",")));
    awaitAt(cluster, topic, HOME);
  }

  private static String joined(List<Integer> ids, String separator) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(separator));
  }

  /** Waits until each partition has the given replicas and the first one is its leader. */
  private static void awaitAt(MixedCluster cluster, String topic, List<List<Integer>> places) {
    cluster.awaitDescribed(
        3,
        topic,
        places.stream()
            .map(ids -> "Leader: " + ids.get(0) + " Replicas: " + joined(ids, ","))
            .toArray(String[]::new));
    cluster.awaitInSync(topic, 2, places.size());
  }

  private static void move(MixedCluster cluster, List<List<Integer>> places) {
    String plan =
        IntStream.range(0, places.size())
            .mapToObj(
                partition ->
                    "{\"topic\":\"t\",\"partition\":"
                        + partition
                        + ",\"replicas\":["
                        + joined(places.get(partition), ",")
                        + "]}")
            .collect(Collectors.joining(",", "{\"version\":1,\"partitions\":[", "]}"));
    Path file = cluster.directory(0).resolve("plan.json");
    try {
      Files.writeString(file, plan);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    cluster.run(3, StockTool.REASSIGN_PARTITIONS, "--execute --reassignment-json-file " + file);
    Waiting.until(
        "partitions to be reassigned to " + places,
        LIMIT,
        () ->
            !cluster
                .run(
                    3,
                    StockTool.REASSIGN_PARTITIONS,
                    "--verify --preserve-throttles --reassignment-json-file " + file)
                .contains("still in progress"));
    cluster.run(0, StockTool.LEADER_ELECTION, "--election-type preferred --all-topic-partitions");
    awaitAt(cluster, "t", places);
  }

  private static void delete(MixedCluster cluster, String topic) {
    cluster.run(3, StockTool.TOPICS, "--delete --topic " + topic);
    Waiting.until(
        "all replicas of " + topic + " to be deleted",
        LIMIT,
        () ->
            IntStream.range(0, HOME.size())
                .noneMatch(
                    partition ->
                        HOME.get(partition).stream()
                            .anyMatch(
                                id ->
                                    ReplicaFiles.isThere(
                                        cluster.directory(id), topic + "-" + partition))));
  }
}
