package io.castellan.compat.harness;

import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Starts the nodes of a cluster in ZooKeeper mode. A node with the controller role has the
 * ZooKeeper server, and only Castellan runs it.
 */
public final class ZkNodeLauncher implements NodeLauncher {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The opcode of ZooKeeper's exists request. */
  private static final int EXISTS = 3;

  /** Defaults that save memory, and the time for which the last broker tries to hand over. */
  private static final List<String> LIGHTWEIGHT_CONFIG =
      List.of("log.cleaner.dedupe.buffer.size=4194304", "controlled.shutdown.retry.backoff.ms=500");

  private final Supplier<String> connect;
  private final List<String> config;

  ZkNodeLauncher(Supplier<String> connect, List<String> config) {
    this.connect = connect;
    this.config = config;
  }

  /**
   * If a killed broker's id is still registered, Castellan waits for that to expire. Apache Kafka
   * would exit, so this method waits for it.
   */
  @Override
  public TestServer start(KafkaServer server, KafkaNode node, List<String> jvmOptions) {
    ApacheRelease apache = server.release();
    if (apache != null && node.isController()) {
      throw new IllegalArgumentException(server + " cannot run the ZooKeeper of node " + node.id);
    }
    Path directory = node.directory();
    if (!node.isBroker()) {
      return CastellanLauncher.zooKeeper(directory, node.controllerPort, node.config, jvmOptions);
    }
    List<String> lines = new ArrayList<>(LIGHTWEIGHT_CONFIG);
    lines.addAll(config);
    lines.add("broker.id=" + node.id);
    lines.addAll(node.config);
    if (node.isController()) {
      return CastellanLauncher.combined(
          directory, node.controllerPort, node.port, lines, jvmOptions);
    }
    String zooKeeper = connect.get();
    if (apache == null) {
      return CastellanLauncher.kafka(directory, node.port, zooKeeper, lines, jvmOptions);
    }
    awaitUnregistered(
        Integer.parseInt(zooKeeper.substring(zooKeeper.lastIndexOf(':') + 1)), node.id);
    return ApacheServerLauncher.kafka(apache, directory, node.port, zooKeeper, lines, jvmOptions);
  }

  /** Waits until the broker id is no longer registered in the ZooKeeper on the given port. */
  public static void awaitUnregistered(int port, int id) {
    Await.until(
        "broker " + id + " to be unregistered",
        TIMEOUT,
        () -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            boolean unregistered =
                session
                        .exchange(RawZkRequestFactory.read(EXISTS, "/brokers/ids/" + id, false))
                        .responses()
                        .get(0)
                        .error()
                    != 0;
            session.exchange(RawZkRequestFactory.closeSession());
            return unregistered;
          }
        });
  }
}
