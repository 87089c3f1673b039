package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static io.castellan.kafka.protocol.ApiKey.ALTER_PARTITION;
import static io.castellan.kafka.protocol.ApiKey.FETCH;
import static io.castellan.kafka.protocol.ApiKey.LEADER_AND_ISR;
import static io.castellan.kafka.protocol.ApiKey.STOP_REPLICA;
import static io.castellan.kafka.protocol.ApiKey.UPDATE_METADATA;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaRequestRecorder;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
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
 * Tests the control plane listener, which carries controller-to-broker requests separately from
 * other traffic (KIP-291). In a cluster with Apache Kafka brokers, all brokers must have this
 * listener in {@code listeners} before any broker sets {@code control.plane.listener.name}.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class ControlPlaneListenerCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.KAFKA_3_9_2;
  private static final int PARTITIONS = 2;
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "listener.security.protocol.map=CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT,CONTROL:PLAINTEXT",
          "inter.broker.listener.name=BROKERS");

  /**
   * How a broker's control plane listener is configured: not at all, only in {@code listeners}, or
   * also in {@code control.plane.listener.name}.
   */
  enum ListenerSetup {
    NONE,
    LISTENER_ONLY,
    CONTROL_PLANE
  }

  /**
   * The brokers of a test cluster. Broker 0 is the controller, broker 1 the partition leader and
   * broker 2 a follower.
   *
   * @param brokerTypes one letter per broker: O for Castellan, S for Apache Kafka
   */
  record ClusterLayout(
      String brokerTypes, ApacheRelease apacheRelease, List<ListenerSetup> listenerSetups) {
    boolean isApache(int id) {
      return brokerTypes.charAt(id) == 'S';
    }

    /**
     * Returns whether broker {@code from} sends controller traffic to the control plane listener of
     * broker {@code to}.
     */
    boolean usesControlPlane(int from, int to) {
      return listenerSetups.get(from) == ListenerSetup.CONTROL_PLANE
          && listenerSetups.get(to) != ListenerSetup.NONE;
    }
  }

  /**
   * Returns the cluster layouts to test. The default build uses only Castellan brokers, one of
   * which does not have the control plane listener yet.
   */
  static List<ClusterLayout> layouts() {
    List<ClusterLayout> layouts = new ArrayList<>();
    layouts.add(
        new ClusterLayout(
            "OOO",
            APACHE_RELEASE,
            List.of(ListenerSetup.CONTROL_PLANE, ListenerSetup.CONTROL_PLANE, ListenerSetup.NONE)));
    if (CompatibilityMatrix.isFull()) {
      layouts.add(
          new ClusterLayout(
              "OOO",
              APACHE_RELEASE,
              List.of(
                  ListenerSetup.NONE, ListenerSetup.CONTROL_PLANE, ListenerSetup.CONTROL_PLANE)));
      List<ListenerSetup> all =
          List.of(
              ListenerSetup.CONTROL_PLANE,
              ListenerSetup.CONTROL_PLANE,
              ListenerSetup.CONTROL_PLANE);
      layouts.add(new ClusterLayout("SSS", APACHE_RELEASE, all));
      for (ApacheRelease apache : List.of(ApacheRelease.KAFKA_3_4_1, APACHE_RELEASE)) {
        layouts.add(new ClusterLayout("OSO", apache, all));
        layouts.add(new ClusterLayout("SOS", apache, all));
      }
      layouts.add(
          new ClusterLayout(
              "OSO",
              APACHE_RELEASE,
              List.of(
                  ListenerSetup.LISTENER_ONLY,
                  ListenerSetup.CONTROL_PLANE,
                  ListenerSetup.CONTROL_PLANE)));
      layouts.add(
          new ClusterLayout(
              "SOS",
              APACHE_RELEASE,
              List.of(
                  ListenerSetup.LISTENER_ONLY,
                  ListenerSetup.CONTROL_PLANE,
                  ListenerSetup.LISTENER_ONLY)));
    }
    String filter = System.getProperty("castellan.cast", "");
    layouts.removeIf(layout -> !layout.toString().contains(filter));
    return layouts;
  }

  /**
   * The requests that a broker received on its control plane listener and on its inter-broker
   * listener.
   */
  private record ReceivedRequests(KafkaRequestRecorder control, KafkaRequestRecorder data) {
    ReceivedRequests() {
      this(new KafkaRequestRecorder(), new KafkaRequestRecorder());
    }

    void assertReceived(ApiKey request, boolean onControlPlane) {
      KafkaRequestRecorder expected = onControlPlane ? control : data;
      KafkaRequestRecorder other = onControlPlane ? data : control;
      assertTrue(
          expected.apiKeys().contains(request), () -> request + " among " + expected.apiKeys());
      assertFalse(other.apiKeys().contains(request), () -> request + " among " + other.apiKeys());
    }

    void close() {
      control.close();
      data.close();
    }
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void controllerTrafficUsesOnlyControlPlaneListener(
      ClusterLayout layout, @TempDir Path directory) {
    List<ReceivedRequests> received =
        List.of(new ReceivedRequests(), new ReceivedRequests(), new ReceivedRequests());
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory, BROKER_CONFIG, "minSessionTimeout=1000")
            .add(Roles.BROKER, 0, 1, 2)) {
      for (int id = 0; id < received.size(); id++) {
        cluster.configure(
            id, listeners(layout.listenerSetups.get(id), cluster.port(id), received.get(id)));
        start(cluster, layout, id);
      }
      runTopicLifecycle(cluster, () -> start(cluster, layout, 2));
      for (int id = received.size() - 1; id >= 0; id--) {
        cluster.stop(id);
      }
      cluster.stopAll();
      for (int id : new int[] {1, 2}) {
        for (ApiKey request : List.of(LEADER_AND_ISR, UPDATE_METADATA, STOP_REPLICA)) {
          received.get(id).assertReceived(request, layout.usesControlPlane(0, id));
        }
      }
      received.get(1).assertReceived(FETCH, false);
      received.get(0).assertReceived(ALTER_PARTITION, layout.usesControlPlane(1, 0));
    } finally {
      received.forEach(ReceivedRequests::close);
    }
  }

  /**
   * Creates a topic, restarts a follower and deletes the topic. This makes the controller send
   * requests to the brokers, and the partition leader send requests to the controller.
   */
  private static void runTopicLifecycle(KafkaCluster cluster, Runnable startFollower) {
    cluster.topics().create("t", List.of(List.of(1, 2, 0), List.of(1, 0, 2)));
    cluster.topics().awaitInSync("t", 3, PARTITIONS);
    try (AckedRecordDurabilityVerifier producers =
        new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
      producers.awaitMore(100);
      cluster.stop(2);
      cluster.topics().awaitInSync("t", 2, PARTITIONS);
      producers.awaitMore(100);
      startFollower.run();
      // the partition leader sends AlterPartition to the controller to add the restarted follower
      // to the ISR
      cluster.topics().awaitInSync("t", 3, PARTITIONS);
      producers.stopAndVerify();
    }
    cluster.topics().delete("t");
    Await.until(
        "the replicas to be deleted",
        TIMEOUT,
        () ->
            IntStream.range(0, 3)
                .noneMatch(id -> ReplicaLogAssertions.hasReplica(cluster.directory(id), "t-0")));
  }

  /**
   * Returns the listener config. The inter-broker and control plane listeners are advertised
   * through proxies that record requests.
   */
  private static String[] listeners(
      ListenerSetup setup, int clientPort, ReceivedRequests received) {
    int interBrokerPort = FreePorts.free();
    int controlPort = FreePorts.free();
    String listeners =
        "CLIENTS://127.0.0.1:" + clientPort + ",BROKERS://127.0.0.1:" + interBrokerPort;
    String advertised =
        listeners.replace(
            String.valueOf(interBrokerPort),
            String.valueOf(received.data.proxyTo(interBrokerPort).port()));
    if (setup != ListenerSetup.NONE) {
      listeners += ",CONTROL://127.0.0.1:" + controlPort;
      advertised += ",CONTROL://127.0.0.1:" + received.control.proxyTo(controlPort).port();
    }
    List<String> lines =
        new ArrayList<>(List.of("listeners=" + listeners, "advertised.listeners=" + advertised));
    if (setup == ListenerSetup.CONTROL_PLANE) {
      lines.add("control.plane.listener.name=CONTROL");
    }
    return lines.toArray(new String[0]);
  }

  private static void start(KafkaCluster cluster, ClusterLayout layout, int id) {
    cluster.start(layout.isApache(id) ? KafkaServer.of(layout.apacheRelease) : CASTELLAN, id);
  }
}
