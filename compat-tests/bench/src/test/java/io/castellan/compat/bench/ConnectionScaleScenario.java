package io.castellan.compat.bench;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures 10,000 plaintext Kafka connections to one process that runs ZooKeeper and a broker. A
 * restart ends when all of them have reconnected.
 */
final class ConnectionScaleScenario implements ScaleScenario {
  private static final int METADATA_REQUESTS = 10;

  @Override
  public String name() {
    return "connections";
  }

  @Override
  public int fullSize() {
    return 10_000;
  }

  @Override
  public void run(int size, ScaleStepMeter meter) throws IOException {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-scale");
        Server server = new Server(workspace.directory("castellan"));
        IdleConnectionLoadGenerator clients = new IdleConnectionLoadGenerator(server.kafkaPort)) {
      meter.measure("connect", server, () -> clients.open(size));
      meter.measure(
          METADATA_REQUESTS + " Metadata on each",
          server,
          () -> {
            for (int i = 0; i < METADATA_REQUESTS; i++) {
              clients.requestMetadata();
            }
          });
      meter.measure(
          "restart after kill -9",
          server,
          () -> {
            server.process.kill();
            server.restart();
            clients.reconnect();
          });
      meter.measure(
          "clean restart",
          server,
          () -> {
            server.process.stop();
            server.restart();
            clients.reconnect();
          });
    }
  }

  private static final class Server implements ScaleStepMeter.Servers, AutoCloseable {
    private final int zooKeeperPort = FreePorts.free();
    private final int kafkaPort = FreePorts.free();
    private final Path directory;
    private TestServer process;

    Server(Path directory) {
      this.directory = directory;
      restart();
    }

    private void restart() {
      process =
          CastellanLauncher.combined(
              directory, zooKeeperPort, kafkaPort, List.of(), ScaleBenchmark.jvmOptions(1));
    }

    @Override
    public List<TestServer> processes() {
      return List.of(process);
    }

    @Override
    public TestServer measuredServer() {
      return process;
    }

    @Override
    public void close() {
      process.close();
    }
  }
}
