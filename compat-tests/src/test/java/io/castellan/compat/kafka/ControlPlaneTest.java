package io.castellan.compat.kafka;

import static io.castellan.kafka.protocol.ApiKey.ALTER_PARTITION;
import static io.castellan.kafka.protocol.ApiKey.FETCH;
import static io.castellan.kafka.protocol.ApiKey.LEADER_AND_ISR;
import static io.castellan.kafka.protocol.ApiKey.STOP_REPLICA;
import static io.castellan.kafka.protocol.ApiKey.UPDATE_METADATA;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.RequestLog;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import io.castellan.kafka.protocol.ApiKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the control plane listener, which separates traffic between the controller and the brokers
 * (KIP-291). With Apache Kafka brokers, every broker must have the listener before any sets {@code
 * control.plane.listener.name}.
 */
@ExtendWith(LeakCheck.class)
class ControlPlaneTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final StockRelease STOCK = StockRelease.KAFKA_3_9_2;
  private static final int PARTITIONS = 2;
  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "controlled.shutdown.retry.backoff.ms=500",
          "listener.security.protocol.map=CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT,CONTROL:PLAINTEXT",
          "inter.broker.listener.name=BROKERS");

  /**
   * Whether a broker lacks the listener, only opens it, or also names it in {@code
   * control.plane.listener.name}.
   */
  enum Use {
    NONE,
    HAS,
    NAMES
  }

  /**
   * The brokers of a test cluster. Broker 0 is the controller, broker 1 the partition leader and
   * broker 2 a follower.
   *
   * @param kinds one letter per broker: O for Castellan, S for Apache Kafka
   */
  record Cast(String kinds, StockRelease stock, List<Use> uses) {
    boolean isStock(int id) {
      return kinds.charAt(id) == 'S';
    }

    /**
     * Returns whether one broker sends its controller traffic to the other's control plane
     * listener.
     */
    boolean meetApart(int from, int to) {
      return uses.get(from) == Use.NAMES && uses.get(to) != Use.NONE;
    }
  }

  /**
   * Returns the layouts to test. The default build uses only Castellan brokers, one of which does
   * not have the listener yet.
   */
  static List<Cast> casts() {
    List<Cast> casts = new ArrayList<>();
    casts.add(new Cast("OOO", STOCK, List.of(Use.NAMES, Use.NAMES, Use.NONE)));
    if (Matrix.isFull()) {
      casts.add(new Cast("OOO", STOCK, List.of(Use.NONE, Use.NAMES, Use.NAMES)));
      List<Use> all = List.of(Use.NAMES, Use.NAMES, Use.NAMES);
      casts.add(new Cast("SSS", STOCK, all));
      for (StockRelease stock : List.of(StockRelease.KAFKA_3_4_1, STOCK)) {
        casts.add(new Cast("OSO", stock, all));
        casts.add(new Cast("SOS", stock, all));
      }
      casts.add(new Cast("OSO", STOCK, List.of(Use.HAS, Use.NAMES, Use.NAMES)));
      casts.add(new Cast("SOS", STOCK, List.of(Use.HAS, Use.NAMES, Use.HAS)));
    }
    String only = System.getProperty("castellan.cast", "");
    casts.removeIf(cast -> !cast.toString().contains(only));
    return casts;
  }

  /**
   * The requests that a broker received on its control plane listener and on its inter-broker
   * listener.
   */
  private record Heard(RequestLog control, RequestLog data) {
    Heard() {
      this(new RequestLog(), new RequestLog());
    }

    void assertCame(ApiKey request, boolean apart) {
      RequestLog right = apart ? control : data;
      RequestLog wrong = apart ? data : control;
      assertTrue(right.apiKeys().contains(request), () -> request + " among " + right.apiKeys());
      assertFalse(wrong.apiKeys().contains(request), () -> request + " among " + wrong.apiKeys());
    }

    void close() {
      control.close();
      data.close();
    }
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void controllerTrafficUsesOnlyControlPlaneListener(Cast cast, @TempDir Path directory) {
    int port = Ports.free();
    List<Heard> heard = List.of(new Heard(), new Heard(), new Heard());
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster = new MixedCluster(directory, "127.0.0.1:" + port, LINES, STOCK)) {
      List<String[]> listeners = new ArrayList<>();
      for (int id = 0; id < heard.size(); id++) {
        listeners.add(listeners(cast.uses.get(id), cluster.port(id), heard.get(id)));
        start(cluster, cast, id, listeners.get(id));
      }
      use(cluster, () -> start(cluster, cast, 2, listeners.get(2)));
      for (int id = heard.size() - 1; id >= 0; id--) {
        cluster.broker(id).stop();
      }
      zooKeeper.stop();
      for (int id : new int[] {1, 2}) {
        for (ApiKey order : List.of(LEADER_AND_ISR, UPDATE_METADATA, STOP_REPLICA)) {
          heard.get(id).assertCame(order, cast.meetApart(0, id));
        }
      }
      heard.get(1).assertCame(FETCH, false);
      heard.get(0).assertCame(ALTER_PARTITION, cast.meetApart(1, 0));
    } finally {
      heard.forEach(Heard::close);
    }
  }

  /**
   * Creates a topic, restarts a follower and deletes the topic, so that both the controller and the
   * leader send requests.
   */
  private static void use(MixedCluster cluster, Runnable startFollower) {
    cluster.run(1, StockTool.TOPICS, "--create --topic t --replica-assignment 1:2:0,1:0:2");
    cluster.awaitInSync("t", 3, PARTITIONS);
    try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", PARTITIONS)) {
      records.awaitMore(100);
      cluster.broker(2).stop();
      cluster.awaitInSync("t", 2, PARTITIONS);
      records.awaitMore(100);
      startFollower.run();
      cluster.awaitInSync("t", 3, PARTITIONS); // the leader sends AlterPartition
      records.endAndCheck();
    }
    cluster.run(2, StockTool.TOPICS, "--delete --topic t");
    Waiting.until(
        "the replicas to be deleted",
        LIMIT,
        () ->
            IntStream.range(0, 3)
                .noneMatch(id -> ReplicaFiles.isThere(cluster.directory(id), "t-0")));
  }

  /**
   * Returns the listener config. The inter-broker and control plane listeners are advertised
   * through proxies that record requests.
   */
  private static String[] listeners(Use use, int clients, Heard heard) {
    int brokers = Ports.free();
    int control = Ports.free();
    String listeners = "CLIENTS://127.0.0.1:" + clients + ",BROKERS://127.0.0.1:" + brokers;
    String advertised =
        listeners.replace(String.valueOf(brokers), String.valueOf(heard.data.wire(brokers).port()));
    if (use != Use.NONE) {
      listeners += ",CONTROL://127.0.0.1:" + control;
      advertised += ",CONTROL://127.0.0.1:" + heard.control.wire(control).port();
    }
    List<String> lines =
        new ArrayList<>(List.of("listeners=" + listeners, "advertised.listeners=" + advertised));
    if (use == Use.NAMES) {
      lines.add("control.plane.listener.name=CONTROL");
    }
    return lines.toArray(new String[0]);
  }

  private static void start(MixedCluster cluster, Cast cast, int id, String... lines) {
    if (cast.isStock(id)) {
      cluster.startStock(id, cast.stock, lines);
    } else {
      cluster.startOurs(id, lines);
    }
  }
}
