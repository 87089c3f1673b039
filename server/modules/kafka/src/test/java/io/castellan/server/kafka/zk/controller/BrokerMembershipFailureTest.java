package io.castellan.server.kafka.zk.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.interbroker.BrokerLivenessProbeTest;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.zk.protocol.KeeperError;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a broker's cluster membership survives lost sessions, connections, elections and
 * znodes.
 */
final class BrokerMembershipFailureTest extends BrokerMembershipTestBase {
  @Test
  void registersAgainAfterSessionExpiry() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "t", 0));
    long oldBrokerEpoch = broker.controllerClient().brokerEpoch();
    zookeeper.expire(owner("/brokers/ids/3"));
    awaitImage(
        broker,
        current ->
            current.broker(BROKER) != null
                && requireNonNull(current.broker(BROKER)).epoch() != oldBrokerEpoch);
    assertNotEquals(oldBrokerEpoch, broker.controllerClient().brokerEpoch());
    assertEquals("2", read("/controller_epoch"));
    assertEquals(ErrorCode.NONE, createTopic(broker, "u", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "t", 0) && leads(current, "u", 0));
  }

  @Test
  void warnsWhenItCannotReconnectWithinTheSessionTimeout() throws Exception {
    Map<String, String> keys = properties("");
    keys.put("zookeeper.session.timeout.ms", "2000");
    newBroker(BrokerMembershipConfig.of(BrokerConfig.of(keys)), null)
        .resolveIdentity(OptionalInt.empty())
        .get(10, TimeUnit.SECONDS);
    try (LoggerCapture log = new LoggerCapture(ZkBrokerLifecycle.class)) {
      zookeeper.close();
      Await.strictly(() -> !log.lines().isEmpty());
      assertTrue(log.lines().toString().contains("Cannot reconnect to ZooKeeper"));
    } finally {
      zookeeper.start();
    }
  }

  @Test
  void brokerIsReelectedControllerAfterControllerZnodeIsDeleted() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    delete("/controller");
    awaitExistsResult("/controller", KeeperError.OK);
    Await.strictly("controller epoch 2", () -> read("/controller_epoch").equals("2"));
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "t", 0));
    assertTrue(read("/brokers/topics/t/partitions/0/state").contains("\"controller_epoch\":2"));
  }

  @Test
  void controllerIsReelectedAfterItsEpochBecomesStale() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    CompletableFuture<KeeperError> raised = new CompletableFuture<>();
    toolClient.setData(
        "/controller_epoch", bytes("41"), -1, result -> raised.complete(result.error()));
    assertEquals(KeeperError.OK, raised.get(10, TimeUnit.SECONDS));
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    // The test changed /controller_epoch, so the controller's next write fails its epoch check. The
    // broker still owns /controller, but must be re-elected with a new epoch.
    awaitImage(broker, current -> leads(current, "t", 0));
    assertTrue(read("/brokers/topics/t/partitions/0/state").contains("\"controller_epoch\":42"));
  }

  @Test
  void recreatesDeletedPartitionState() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    // The fake broker must accept connections, or the controller would consider it down.
    try (ServerSocket silentListener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      put("/brokers/ids/9", registration(silentListener));
      awaitImage(broker, current -> current.broker(9) != null);
      assertEquals(
          ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3, 9)))));
      awaitImage(broker, current -> leads(current, "t", 0));
      delete("/brokers/topics/t/partitions/0/state");
      delete("/brokers/ids/9");
      awaitImage(broker, current -> isr(current, "t", 0).equals(List.of(3)));
      assertTrue(read("/brokers/topics/t/partitions/0/state").contains("\"leader_epoch\":1,"));
    }
  }

  /**
   * Old admin tools write replica assignments to ZooKeeper without checking that the assigned
   * brokers exist.
   */
  @Test
  void partitionAssignedToUnregisteredBrokerComesOnlineWhenBrokerRegisters() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    put("/brokers/topics/t", "{\"version\":1,\"partitions\":{\"0\":[99,3],\"1\":[99],\"2\":[3]}}");
    awaitImage(broker, current -> leads(current, "t", 0) && leads(current, "t", 2));
    assertEquals(List.of(3), isr(broker.metadataCache().image(), "t", 0));
    assertEquals(List.of(), isr(broker.metadataCache().image(), "t", 1));
    try (ServerSocket silentListener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      put("/brokers/ids/99", registration(silentListener));
      awaitImage(broker, current -> isr(current, "t", 1).equals(List.of(99)));
    }
  }

  /**
   * A broker that is shutting down must not become the controller: it has already closed its port,
   * and every extra election costs a full load of the cluster state.
   */
  @Test
  void shuttingDownBrokerDoesNotRunForController() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    try (ServerSocket silentListener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      put("/brokers/ids/99", registration(silentListener));
      awaitImage(broker, current -> current.brokers().containsKey(99));
      broker.controlledShutdown().get(10, TimeUnit.SECONDS);
      awaitExistsResult("/controller", KeeperError.NO_NODE);
      for (int other = 99; other < 102; other++) {
        put("/controller", "{\"version\":1,\"brokerid\":" + other + ",\"timestamp\":\"1\"}");
        int current = other;
        awaitImage(broker, image -> image.controllerId() == current);
        delete("/controller");
      }
      assertEquals("1", read("/controller_epoch"));
    }
  }

  /** Such a broker is running, and only another controller can bring it back into its ISRs. */
  @Test
  @Tag("slow")
  void controllerHandsOverIfABrokerThatItFailedOverKeepsItsSession() throws Exception {
    ZkBrokerLifecycle broker =
        controllerOfABrokerThatRefuses("zookeeper.session.timeout.ms", "3000");
    awaitImage(broker, current -> leads(current, "t", 0));
    try (LoggerCapture log = new LoggerCapture(ControllerElector.class)) {
      // No other broker runs for controller, so this one is elected again.
      Await.strictly("controller epoch 2", () -> read("/controller_epoch").equals("2"));
      assertTrue(log.lines().toString().contains("cannot reach a running broker"));
    }
  }

  @Test
  void withoutEarlyFailoverABrokerThatRefusesLeadsUntilItsSessionEnds() throws Exception {
    ZkBrokerLifecycle broker =
        controllerOfABrokerThatRefuses("castellan.early.failover.enable", "false");
    CompletableFuture<Boolean> movedEarly = new CompletableFuture<>();
    // Several times as long as an early failover takes.
    lane.execute(() ->
        lane.schedule(
            1000, () -> movedEarly.complete(leads(broker.metadataCache().image(), "t", 0))));
    assertFalse(movedEarly.get(60, TimeUnit.SECONDS));
    delete("/brokers/ids/9");
    awaitImage(broker, current -> leads(current, "t", 0));
  }

  /** Returns a controller that follows broker 9, whose port has just been closed. */
  private ZkBrokerLifecycle controllerOfABrokerThatRefuses(String key, String value)
      throws Exception {
    Map<String, String> keys = properties("");
    keys.put(key, value);
    ZkBrokerLifecycle broker = newBroker(BrokerMembershipConfig.of(BrokerConfig.of(keys)), null);
    broker.resolveIdentity(OptionalInt.empty()).get(10, TimeUnit.SECONDS);
    broker.join(stateChangeApplier, () -> ENDPOINTS, () -> false).get(10, TimeUnit.SECONDS);
    try (ServerSocket listener =
        new ServerSocket(FreePorts.free(), 5, InetAddress.getLoopbackAddress())) {
      put("/brokers/ids/9", registration(listener));
      try (Socket connection = listener.accept()) {
        BrokerLivenessProbeTest.respondToApiVersions(connection);
        assertEquals(
            ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(9, 3)))));
        awaitImage(broker, current -> isr(current, "t", 0).equals(List.of(9, 3)));
      }
    }
    return broker;
  }

  private static String registration(ServerSocket listener) {
    return "{\"listener_security_protocol_map\":{\"PLAINTEXT\":\"PLAINTEXT\"},"
        + "\"endpoints\":[\"PLAINTEXT://127.0.0.1:"
        + listener.getLocalPort()
        + "\"],\"jmx_port\":-1,\"port\":9,"
        + "\"host\":\"127.0.0.1\",\"version\":4,\"timestamp\":\"1\"}";
  }

  /**
   * A ZooKeeper watch fires only once, so the controller must not drop a watch event that arrives
   * while it loads the cluster state.
   */
  @Test
  void detectsBrokersThatRegisterDuringControllerLoad() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    TreeMap<Integer, List<Integer>> replicas = new TreeMap<>();
    for (int partition = 0; partition < 200; partition++) {
      replicas.put(partition, List.of(BROKER));
    }
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", replicas));
    awaitImage(broker, current -> leads(current, "t", 199));
    try (ServerSocket silentListener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      delete("/controller");
      for (int id = 10; id < 50; id++) {
        // These brokers register before, during and after the new controller's initial load.
        put("/brokers/ids/" + id, registration(silentListener));
      }
      awaitImage(broker, current -> current.brokers().size() == 41);
    }
  }

  @Test
  void topicCreationWorksAfterReelectedControllerResendsLeaderAndIsr() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    assertEquals(ErrorCode.NONE, createTopic(broker, "t", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "t", 0));
    delete("/controller");
    assertEquals(ErrorCode.NONE, stateChangeApplier.nextResult());
    assertEquals(ErrorCode.STALE_CONTROLLER_EPOCH, stateChangeApplier.nextResult());
    assertEquals(ErrorCode.NONE, createTopic(broker, "u", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "t", 0) && leads(current, "u", 0));
  }

  @Test
  void recoversFromSessionExpiryDuringLeaderAndIsr() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    stateChangeApplier.hold();
    CompletableFuture<ErrorCode> created = new CompletableFuture<>();
    broker
        .store()
        .topics()
        .createTopic("t", new TreeMap<>(Map.of(0, List.of(3))), Map.of(), created::complete);
    stateChangeApplier.nextLeaderAndIsr();
    long oldBrokerEpoch = broker.controllerClient().brokerEpoch();
    zookeeper.expire(owner("/brokers/ids/3"));
    // The re-elected controller resends the partition state, so two LeaderAndIsr requests are now
    // pending.
    stateChangeApplier.nextLeaderAndIsr();
    stateChangeApplier.release();
    awaitImage(
        broker,
        current ->
            leads(current, "t", 0)
                && current.broker(BROKER) != null
                && requireNonNull(current.broker(BROKER)).epoch() != oldBrokerEpoch);
    assertEquals(ErrorCode.NONE, created.get(10, TimeUnit.SECONDS));
  }

  @Test
  void recoversFromSessionExpiryWithZooKeeperWritesInFlight() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    TreeMap<Integer, List<Integer>> replicas = new TreeMap<>();
    for (int partition = 0; partition < 200; partition++) {
      replicas.put(partition, List.of(BROKER));
    }
    CompletableFuture<ErrorCode> created = new CompletableFuture<>();
    long session = owner("/brokers/ids/3");
    long oldBrokerEpoch = broker.controllerClient().brokerEpoch();
    broker.store().topics().createTopic("t", replicas, Map.of(), created::complete);
    zookeeper.expire(session);
    ErrorCode result = created.get(10, TimeUnit.SECONDS);
    awaitImage(
        broker,
        current ->
            current.broker(BROKER) != null
                && requireNonNull(current.broker(BROKER)).epoch() != oldBrokerEpoch);
    assertEquals(
        ErrorCode.NONE, createTopic(broker, "after", new TreeMap<>(Map.of(0, List.of(3)))));
    awaitImage(broker, current -> leads(current, "after", 0));
    if (result == ErrorCode.NONE || exists("/brokers/topics/t") == KeeperError.OK) {
      awaitImage(broker, current -> leads(current, "t", 0) && leads(current, "t", 199));
    }
  }

  @Test
  void controllerKeepsCreatingTopicsAfterZooKeeperConnectionsDrop() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    for (int i = 0; i < 10; i++) {
      zookeeper.dropConnections();
      String topic = "t" + i;
      assertEquals(
          ErrorCode.NONE, createTopic(broker, topic, new TreeMap<>(Map.of(0, List.of(3)))));
      zookeeper.dropConnections();
      awaitImage(broker, current -> leads(current, topic, 0));
    }
  }
}
