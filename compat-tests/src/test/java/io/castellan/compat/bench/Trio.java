package io.castellan.compat.bench;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.Workspace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A three-broker cluster of either Apache Kafka 3.4.1 or Castellan, using a Castellan ZooKeeper
 * server. Only one cluster runs at a time, because six brokers would compete for the machine.
 */
final class Trio implements AutoCloseable {
  private static final int BROKERS = 3;

  private final boolean stock;
  private final List<String> lines;
  private final Workspace workspace;
  private final int zooKeeperPort = Ports.free();
  private final ServerProcess zooKeeper;
  private final List<Integer> ports = new ArrayList<>();
  private final List<Path> directories = new ArrayList<>();
  private final List<ServerProcess> brokers = new ArrayList<>();

  /**
   * Starts the cluster. Broker 0 starts first and becomes the controller.
   *
   * @param lines additional server.properties lines for every broker
   */
  Trio(boolean stock, String name, List<String> lines) {
    this.stock = stock;
    this.lines = lines;
    this.workspace = new Workspace("bench-" + name);
    this.zooKeeper = CastellanProcess.zooKeeper(workspace.directory("zookeeper"), zooKeeperPort);
    for (int id = 0; id < BROKERS; id++) {
      ports.add(Ports.free());
      directories.add(workspace.directory("broker-" + id));
      brokers.add(started(id));
    }
  }

  private ServerProcess started(int id) {
    List<String> all = new ArrayList<>(lines);
    all.add("broker.id=" + id);
    String connect = "127.0.0.1:" + zooKeeperPort;
    return stock
        ? StockServers.kafka(
            StockRelease.KAFKA_3_4_1,
            directories.get(id),
            ports.get(id),
            connect,
            all,
            Bench.KAFKA_JVM)
        : CastellanProcess.kafka(
            directories.get(id), ports.get(id), connect, all.toArray(new String[0]));
  }

  int zooKeeperPort() {
    return zooKeeperPort;
  }

  ServerProcess broker(int id) {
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
    return brokers.stream().mapToLong(ServerProcess::proportionalBytes).sum() / 1048576.0;
  }

  @Override
  public void close() {
    brokers.forEach(ServerProcess::kill); // a clean shutdown with many partitions is slow
    zooKeeper.close();
    workspace.close();
  }
}
