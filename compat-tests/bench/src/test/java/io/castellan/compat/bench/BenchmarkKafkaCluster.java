package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A three-broker cluster of either Apache Kafka 3.4.1 or Castellan, using a Castellan ZooKeeper
 * server. Only one cluster runs at a time, because six brokers would compete for the machine.
 */
final class BenchmarkKafkaCluster implements AutoCloseable {
  private static final int BROKERS = 3;

  private final boolean apache;
  private final List<String> brokerConfig;
  private final TempServerDirectories workspace;
  private final int zooKeeperPort = FreePorts.free();
  private final TestServer zooKeeper;
  private final List<Integer> ports = new ArrayList<>();
  private final List<Path> directories = new ArrayList<>();
  private final List<TestServer> brokers = new ArrayList<>();

  /**
   * Starts the cluster. Broker 0 starts first and becomes the controller.
   *
   * @param brokerConfig additional server.properties lines for every broker
   */
  BenchmarkKafkaCluster(boolean apache, String name, List<String> brokerConfig) {
    this.apache = apache;
    this.brokerConfig = brokerConfig;
    this.workspace = new TempServerDirectories("bench-" + name);
    this.zooKeeper = CastellanLauncher.zooKeeper(workspace.directory("zookeeper"), zooKeeperPort);
    for (int id = 0; id < BROKERS; id++) {
      ports.add(FreePorts.free());
      directories.add(workspace.directory("broker-" + id));
      brokers.add(startBroker(id));
    }
  }

  private TestServer startBroker(int id) {
    List<String> config = new ArrayList<>(brokerConfig);
    config.add("broker.id=" + id);
    String connect = "127.0.0.1:" + zooKeeperPort;
    return apache
        ? ApacheServerLauncher.kafka(
            ApacheRelease.KAFKA_3_4_1,
            directories.get(id),
            ports.get(id),
            connect,
            config,
            BenchmarkMain.KAFKA_JVM)
        : CastellanLauncher.kafka(
            directories.get(id), ports.get(id), connect, config.toArray(new String[0]));
  }

  TestServer broker(int id) {
    return brokers.get(id);
  }

  String bootstrap() {
    return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  /** Returns the total CPU time that the brokers have used. */
  Duration cpu() {
    return brokers.stream()
        .map(broker -> broker.usage().cpu())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /**
   * Returns the brokers' total resident memory, counting shared pages such as the JVM's code once.
   */
  double residentMib() {
    return brokers.stream().mapToLong(TestServer::proportionalBytes).sum() / 1048576.0;
  }

  @Override
  public void close() {
    // Kill the brokers, because a clean shutdown with many partitions is slow.
    brokers.forEach(TestServer::kill);
    zooKeeper.close();
    workspace.close();
  }
}
