package io.castellan.compat.tier;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;

/** Brokers 1 and 2. The process of broker 1 also has the controller or the ZooKeeper server. */
interface TwoBrokers extends AutoCloseable {
  String bootstrap();

  ServerProcess first();

  /** Shuts broker 2 down cleanly, and starts it again. */
  void restartSecond();

  @Override
  void close();

  /** A cluster in KRaft mode. */
  final class Kraft implements TwoBrokers {
    private final KafkaServer server;
    private final KafkaCluster cluster;

    Kraft(KafkaServer server, TempServerDirectories workspace, List<String> config) {
      this.server = server;
      cluster =
          new KafkaCluster(workspace.directory("cluster"), Voters.STATIC, config)
              .add(Roles.COMBINED, 1)
              .add(Roles.BROKER, 2);
      if (server != KafkaServer.CASTELLAN) {
        // Apache logs errors whenever a partition is used before its remote metadata is loaded.
        cluster.allowError(".");
      }
      cluster.format(server);
      cluster.start(server, 1, 2);
    }

    @Override
    public String bootstrap() {
      return cluster.bootstrap();
    }

    @Override
    public ServerProcess first() {
      return cluster.process(1);
    }

    @Override
    public void restartSecond() {
      cluster.swap(2, server);
    }

    @Override
    public void close() {
      cluster.close();
    }
  }

  /** Castellan in ZooKeeper mode. */
  final class ZooKeeper implements TwoBrokers {
    private final int zooKeeperPort = FreePorts.free();
    private final int firstPort = FreePorts.free();
    private final int secondPort = FreePorts.free();
    private final List<String> config;
    private final Path secondDirectory;
    private final ServerProcess first;
    private ServerProcess second;

    ZooKeeper(TempServerDirectories workspace, List<String> config) {
      this.config = config;
      secondDirectory = workspace.directory("second");
      first =
          CastellanProcessLauncher.combined(
              workspace.directory("first"),
              zooKeeperPort,
              firstPort,
              TierConfig.join(config, List.of("broker.id=1")),
              JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
      second = startSecond();
    }

    private ServerProcess startSecond() {
      return CastellanProcessLauncher.kafka(
          secondDirectory,
          secondPort,
          "127.0.0.1:" + zooKeeperPort,
          TierConfig.join(config, List.of("broker.id=2")),
          JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    }

    @Override
    public String bootstrap() {
      return "127.0.0.1:" + firstPort + ",127.0.0.1:" + secondPort;
    }

    @Override
    public ServerProcess first() {
      return first;
    }

    @Override
    public void restartSecond() {
      second.stop();
      second = startSecond();
    }

    @Override
    public void close() {
      assertAll(second::close, first::close);
    }
  }
}
