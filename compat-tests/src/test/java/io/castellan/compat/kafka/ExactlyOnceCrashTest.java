package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a transactional consume-transform-produce loop while the broker and the client are killed.
 * read_committed consumers must see every record exactly once and in order.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@RealProcesses("SIGKILL")
class ExactlyOnceCrashTest {
  /**
   * The number of faults to inject. With {@code castellan.matrix=full}, each kind of fault is
   * injected at each step of a transaction. The default build injects only three faults.
   */
  private static final int FAULT_COUNT = CompatibilityMatrix.isFull() ? 12 : 3;

  private static final int RECORDS = 3_000;

  /**
   * The producer epoch that the test must exceed to show that every transaction bumps the epoch
   * (KIP-890). Producer restarts also bump the epoch, but there are too few of them to reach this
   * value.
   */
  private static final int EPOCH_THRESHOLD = 50;

  /**
   * The points in the client's transaction loop at which a fault is injected: while it commits or
   * aborts, while it sends records, and between two transactions.
   */
  private static final List<String> STEPS = List.of("ending", "sending", "copied");

  /** A short session timeout, so that a killed member is detected quickly. */
  private static final List<String> CONSUMER_CONFIG =
      List.of("session.timeout.ms=3000", "heartbeat.interval.ms=500");

  private static final String[] BROKER_CONFIG = {
    "group.initial.rebalance.delay.ms=0",
    "group.min.session.timeout.ms=3000",
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3"
  };

  private enum Fault {
    BOTH_KILLED,
    /**
     * The client is paused, and a new client with the same transactional id takes over and fences
     * it.
     */
    CLIENT_FENCED,
    BROKER_KILLED,
    CLIENT_KILLED
  }

  private static final List<Fault> FAULTS = List.of(Fault.values());

  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final String bootstrap = "127.0.0.1:" + kafkaPort;

  @TempDir Path directory;

  /**
   * The client under test.
   *
   * @param release the Java client's release, or null for librdkafka
   * @param transactionV2 whether the cluster has finalized transaction.version=2 (KIP-890)
   */
  record Client(@Nullable ApacheRelease release, boolean transactionV2) {
    ConsumeTransformProduceLauncher launcher() throws Exception {
      return release == null
          ? ConsumeTransformProduceLauncher.librdkafka()
          : ConsumeTransformProduceLauncher.of(release);
    }

    /** Returns whether every commit or abort bumps the producer epoch. */
    boolean bumpsEpochPerTransaction() {
      return transactionV2 && release != null && release.isAtLeast(4, 0);
    }

    /**
     * Returns the fault to inject. A client older than Kafka 2.5 is killed where a newer one would
     * be paused and fenced. Without KIP-447, its replacement could fetch stale offsets while the
     * paused client's transaction is still pending.
     */
    private Fault fault(int faultIndex) {
      Fault fault = FAULTS.get(faultIndex % FAULTS.size());
      return fault == Fault.CLIENT_FENCED && release != null && !release.isAtLeast(2, 5)
          ? Fault.CLIENT_KILLED
          : fault;
    }
  }

  static List<Client> clients() {
    return CompatibilityMatrix.isFull()
        ? List.of(
            new Client(null, false),
            new Client(ApacheRelease.KAFKA_0_11_0_3, false),
            new Client(ApacheRelease.KAFKA_2_7_2, true),
            new Client(ApacheRelease.KAFKA_3_4_1, false),
            new Client(ApacheRelease.KAFKA_3_9_2, false),
            new Client(ApacheRelease.KAFKA_3_9_2, true),
            new Client(ApacheRelease.KAFKA_4_4_0, false),
            new Client(ApacheRelease.KAFKA_4_4_0, true))
        : List.of(new Client(null, false), new Client(ApacheRelease.KAFKA_4_4_0, true));
  }

  @ParameterizedTest
  @MethodSource("clients")
  void transactionalClientCopiesTopicExactlyOnceDespiteClientAndBrokerCrashes(Client client)
      throws Exception {
    ConsumeTransformProduceLauncher launcher = client.launcher();
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(
                Files.createDirectory(directory.resolve("zookeeper")), zooKeeperPort);
        KafkaTestSetupClient testClient = new KafkaTestSetupClient(ApacheRelease.KAFKA_4_4_0)) {
      Files.createDirectory(directory.resolve("kafka"));
      TestServer broker = startBroker();
      try {
        if (client.transactionV2()) {
          testClient.run(
              ApacheCliTool.FEATURES, bootstrap, "upgrade --feature transaction.version=2");
        }
        try (ExactlyOnceTopicCopyVerifier copy =
            new ExactlyOnceTopicCopyVerifier(
                launcher, bootstrap, 1, RECORDS, directory.resolve("clients"), CONSUMER_CONFIG)) {
          for (int faultIndex = 0; faultIndex < FAULT_COUNT; faultIndex++) {
            copy.awaitProgress(faultIndex + 1, FAULT_COUNT + 1);
            copy.awaitStep(STEPS.get(faultIndex % STEPS.size()));
            switch (client.fault(faultIndex)) {
              case BOTH_KILLED -> {
                copy.killClient();
                broker = killAndRestart(broker);
                copy.startClient();
              }
              case CLIENT_FENCED -> copy.fencePausedClient();
              case BROKER_KILLED -> broker = killAndRestart(broker);
              case CLIENT_KILLED -> {
                copy.killClient();
                copy.startClient();
              }
            }
          }
          copy.awaitCompletionAndVerify();
        }
        assertTrue(broker.isAlive(), broker::output);
        int epoch = epochOf(testClient);
        assertEquals(
            client.bumpsEpochPerTransaction(),
            epoch > EPOCH_THRESHOLD,
            () -> "epoch after all transactions: " + epoch);
      } finally {
        broker.close();
      }
      zooKeeper.stop();
    }
  }

  /**
   * Returns the current producer epoch of the test's transactional id. With transaction version 2
   * (KIP-890), every transaction bumps the epoch, so the value shows whether that version was used.
   */
  private int epochOf(KafkaTestSetupClient testClient) {
    String text =
        testClient.run(
            ApacheCliTool.TRANSACTIONS,
            bootstrap,
            "describe --transactional-id " + ExactlyOnceTopicCopyVerifier.ID);
    List<List<String>> table =
        text.strip().lines().map(line -> List.of(line.strip().split("\\s+", -1))).toList();
    return Integer.parseInt(table.get(1).get(table.get(0).indexOf("ProducerEpoch")));
  }

  private TestServer killAndRestart(TestServer broker) {
    broker.kill();
    return startBroker();
  }

  private TestServer startBroker() {
    return CastellanLauncher.kafka(
        directory.resolve("kafka"), kafkaPort, "127.0.0.1:" + zooKeeperPort, BROKER_CONFIG);
  }
}
