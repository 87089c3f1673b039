package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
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
@ExtendWith(LeakCheck.class)
class TransactionsTest {
  /**
   * The full matrix injects every fault at every step; the default build injects only the first
   * three faults, once each.
   */
  private static final int TURNS = Matrix.isFull() ? 12 : 3;

  private static final int RECORDS = 3_000;

  /**
   * Lower than the number of transactions in the copy, and higher than the number of producer
   * restarts.
   */
  private static final int MANY = 50;

  /**
   * The points at which a fault is injected: while a transaction ends, while it sends, and between
   * two transactions.
   */
  private static final List<String> STEPS = List.of("ending", "sending", "copied");

  /** A short session timeout, so that a killed member is detected quickly. */
  private static final List<String> SESSION =
      List.of("session.timeout.ms=3000", "heartbeat.interval.ms=500");

  private static final String[] LINES = {
    "group.initial.rebalance.delay.ms=0",
    "group.min.session.timeout.ms=3000",
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3"
  };

  private enum Fault {
    BOTH_KILLED,
    /** A new client takes over from a paused one. */
    CLIENT_SUPERSEDED,
    BROKER_KILLED,
    CLIENT_KILLED
  }

  private static final List<Fault> FAULTS = List.of(Fault.values());

  private final int zooKeeperPort = Ports.free();
  private final int kafkaPort = Ports.free();
  private final String bootstrap = "127.0.0.1:" + kafkaPort;

  @TempDir Path directory;

  /**
   * The client under test.
   *
   * @param release the Java client's release, or null for librdkafka
   * @param second whether the cluster has finalized transaction.version=2 (KIP-890)
   */
  record Client(@Nullable StockRelease release, boolean second) {
    Copier copier() throws Exception {
      return release == null ? Copier.librdkafka() : Copier.of(release);
    }

    /** Returns whether every commit or abort bumps the producer epoch. */
    boolean isRaising() {
      return second && release != null && release.isAtLeast(4, 0);
    }

    /**
     * Returns the fault to inject. Before KIP-447, a consumer could fetch offsets that a pending
     * transaction was about to change, so such clients must not share a group even with a fenced
     * client.
     */
    Fault fault(int turn) {
      Fault fault = FAULTS.get(turn % FAULTS.size());
      return fault == Fault.CLIENT_SUPERSEDED && release != null && !release.isAtLeast(2, 5)
          ? Fault.CLIENT_KILLED
          : fault;
    }
  }

  static List<Client> clients() {
    return Matrix.isFull()
        ? List.of(
            new Client(null, false),
            new Client(StockRelease.KAFKA_0_11_0_3, false),
            new Client(StockRelease.KAFKA_2_7_2, true),
            new Client(StockRelease.KAFKA_3_4_1, false),
            new Client(StockRelease.KAFKA_3_9_2, false),
            new Client(StockRelease.KAFKA_3_9_2, true),
            new Client(StockRelease.KAFKA_4_4_0, false),
            new Client(StockRelease.KAFKA_4_4_0, true))
        : List.of(new Client(null, false), new Client(StockRelease.KAFKA_4_4_0, true));
  }

  @ParameterizedTest
  @MethodSource("clients")
  void copiesExactlyOnceAcrossCrashes(Client client) throws Exception {
    Copier copier = client.copier();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(
                Files.createDirectory(directory.resolve("zookeeper")), zooKeeperPort);
        Clerk clerk = new Clerk(StockRelease.KAFKA_4_4_0)) {
      Files.createDirectory(directory.resolve("kafka"));
      ServerProcess broker = startBroker();
      try {
        if (client.second()) {
          clerk.run(StockTool.FEATURES, bootstrap, "upgrade --feature transaction.version=2");
        }
        try (TransactionalCopy copy =
            new TransactionalCopy(
                copier, bootstrap, 1, RECORDS, directory.resolve("clients"), SESSION)) {
          for (int turn = 0; turn < TURNS; turn++) {
            copy.awaitPart(turn + 1, TURNS + 1);
            copy.awaitStep(STEPS.get(turn % STEPS.size()));
            switch (client.fault(turn)) {
              case BOTH_KILLED -> {
                copy.killClient();
                broker = startAgain(broker);
                copy.startClient();
              }
              case CLIENT_SUPERSEDED -> copy.supersedeClient();
              case BROKER_KILLED -> broker = startAgain(broker);
              case CLIENT_KILLED -> {
                copy.killClient();
                copy.startClient();
              }
            }
          }
          copy.awaitEndAndCheck();
        }
        assertTrue(broker.isAlive(), broker::output);
        int epoch = epochOf(clerk);
        assertEquals(
            client.isRaising(), epoch > MANY, () -> "epoch after all transactions: " + epoch);
      } finally {
        broker.close();
      }
      zooKeeper.stop();
    }
  }

  /** Returns the producer epoch, which is high only if every transaction bumped it. */
  private int epochOf(Clerk clerk) {
    String text =
        clerk.run(
            StockTool.TRANSACTIONS,
            bootstrap,
            "describe --transactional-id " + TransactionalCopy.ID);
    List<List<String>> table =
        text.strip().lines().map(line -> List.of(line.strip().split("\\s+", -1))).toList();
    return Integer.parseInt(table.get(1).get(table.get(0).indexOf("ProducerEpoch")));
  }

  private ServerProcess startAgain(ServerProcess broker) {
    broker.kill();
    return startBroker();
  }

  private ServerProcess startBroker() {
    return CastellanProcess.kafka(
        directory.resolve("kafka"), kafkaPort, "127.0.0.1:" + zooKeeperPort, LINES);
  }
}
