package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The brokers that {@link ProductionLoadBenchmark} and {@link BacklogBenchmark} compare. */
enum BrokerUnderTest {
  KAFKA_3_4_1("3.4.1"),
  KAFKA_4_4_0("4.4.0"),
  CASTELLAN("castellan");

  /**
   * A running broker. Closing it kills it and deletes its data.
   *
   * @param clientPort the port for the load: the TLS listener's, if the broker has one
   * @param directory has the broker's configuration and logs
   */
  record Running(
      BenchmarkTarget target, int clientPort, Path directory, TempServerDirectories workspace)
      implements AutoCloseable {
    String bootstrap() {
      return "127.0.0.1:" + clientPort;
    }

    @Override
    public void close() {
      // A clean shutdown would flush gigabytes that are about to be deleted.
      try (workspace) {
        target.servers().kafka().kill();
        target.servers().zooKeeper().kill();
      }
    }
  }

  private final String label;

  BrokerUnderTest(String label) {
    this.label = label;
  }

  /** Returns the name that the {@code --server} option and the progress output use. */
  String label() {
    return label;
  }

  /**
   * Starts the broker with an empty log directory. Castellan gets the JVM options in {@code
   * CASTELLAN_OPTS}, for example to run a profiler.
   *
   * @param key the key for an additional TLS listener, or null for a plaintext listener only
   */
  Running start(@Nullable SelfSignedKeyStore key) {
    TempServerDirectories workspace = new TempServerDirectories("bench-" + label);
    Path directory = workspace.directory("broker");
    int port = FreePorts.free();
    int metadataPort = FreePorts.free();
    int clientPort = key == null ? port : FreePorts.free();
    List<String> config = key == null ? List.of() : tlsConfig(key, port, clientPort, metadataPort);
    TestServer zooKeeper =
        this == KAFKA_3_4_1
            ? ApacheServerLauncher.zooKeeper(
                ApacheRelease.ZOOKEEPER_3_9_6,
                workspace.directory("zookeeper"),
                metadataPort,
                List.of(),
                BenchmarkMain.ZOOKEEPER_JVM)
            : null;
    TestServer broker =
        switch (this) {
          case KAFKA_3_4_1 ->
              ApacheServerLauncher.kafka(
                  ApacheRelease.KAFKA_3_4_1,
                  directory,
                  port,
                  "127.0.0.1:" + metadataPort,
                  config,
                  BenchmarkMain.KAFKA_JVM);
          case KAFKA_4_4_0 ->
              ApacheServerLauncher.kraft(
                  ApacheRelease.KAFKA_4_4_0,
                  directory,
                  port,
                  metadataPort,
                  config,
                  BenchmarkMain.KAFKA_JVM);
          case CASTELLAN ->
              CastellanLauncher.combined(
                  directory,
                  metadataPort,
                  port,
                  config,
                  List.of(System.getenv().getOrDefault("CASTELLAN_OPTS", "")));
        };
    SingleBroker servers =
        new SingleBroker(
            zooKeeper == null ? broker : zooKeeper, broker, metadataPort, port, broker.startTime());
    return new Running(new BenchmarkTarget(label, servers), clientPort, directory, workspace);
  }

  private List<String> tlsConfig(
      SelfSignedKeyStore key, int plaintextPort, int tlsPort, int controllerPort) {
    String listeners = "PLAINTEXT://127.0.0.1:" + plaintextPort + ",SSL://127.0.0.1:" + tlsPort;
    boolean kraft = this == KAFKA_4_4_0;
    return List.of(
        "listeners=" + listeners + (kraft ? ",CONTROLLER://127.0.0.1:" + controllerPort : ""),
        "advertised.listeners=" + listeners,
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL"
            + (kraft ? ",CONTROLLER:PLAINTEXT" : ""),
        "ssl.keystore.type=PKCS12",
        "ssl.keystore.location=" + key.keys(),
        "ssl.keystore.password=" + SelfSignedKeyStore.PASSWORD);
  }
}
