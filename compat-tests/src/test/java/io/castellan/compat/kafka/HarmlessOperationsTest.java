package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import com.rabbitmq.client.MessageProperties;
import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.Product;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.server.tool.storagetool.StorageTool;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.HarmlessOperation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The control for the harmless operations of {@code AccidentTableTest}: where the original starts
 * unattended and loses nothing, so does Castellan. The original may fail only where a test expects
 * it, and that is reported as skipped.
 */
@FullMatrix
@ZooKeeperOnly
class HarmlessOperationsTest {
  private static final Set<HarmlessOperation> OLDER_METADATA =
      Set.of(HarmlessOperation.FIRST_FROM_BEFORE_STOP, HarmlessOperation.FIRST_FROM_EARLIER_RUN);

  @TempDir Path root;

  @ParameterizedTest
  @EnumSource
  void zooKeeperMode(HarmlessOperation operation) throws Exception {
    compare(operation, OnZooKeeper::new, OLDER_METADATA);
  }

  @ParameterizedTest
  @EnumSource
  void kraftMode(HarmlessOperation operation) throws Exception {
    compare(operation, OnKraft::new, OLDER_METADATA);
  }

  @ParameterizedTest
  @EnumSource
  void amqp(HarmlessOperation operation) throws Exception {
    // The second pass deletes nothing, and RabbitMQ does not start with a stale write-ahead log.
    compare(operation, Rabbit::new, Set.of(HarmlessOperation.COPIED_IN_TWO_PASSES));
  }

  private static void compare(
      HarmlessOperation operation,
      Function<Boolean, Servers> servers,
      Set<HarmlessOperation> mayFail)
      throws Exception {
    try (Servers original = servers.apply(true)) {
      operation.run(original);
    } catch (Exception | AssertionError e) {
      if (!mayFail.contains(operation)) {
        throw e;
      }
      abort("The original does not survive this: " + e);
    }
    try (Servers castellan = servers.apply(false)) {
      operation.run(castellan);
    }
  }

  private abstract class Servers implements HarmlessOperation.Subject, AutoCloseable {
    final boolean original;
    final Path directory;
    final Deque<TestServer> processes = new ArrayDeque<>();
    final int port = FreePorts.free();
    final int metadataPort = FreePorts.free();
    long written;

    Servers(boolean original) {
      this.original = original;
      this.directory = root.resolve(original ? "original" : "castellan");
    }

    @Override
    public List<Path> volumes() {
      return List.of(directory.resolve("metadata/data"), directory.resolve("broker/logs"));
    }

    @Override
    public Runnable mark() {
      long before = written;
      return () -> written = before;
    }

    @Override
    public void write() throws Exception {
      try (var producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", "127.0.0.1:" + port),
              new StringSerializer(),
              new StringSerializer())) {
        assertEquals(
            written++, producer.send(new ProducerRecord<>("t", 0, null, "v")).get().offset());
      }
    }

    @Override
    public void stop() {
      while (!processes.isEmpty()) {
        processes.pop().stop();
      }
    }

    @Override
    public void kill() {
      while (!processes.isEmpty()) {
        processes.pop().kill();
      }
    }

    @Override
    public void close() {
      kill();
    }
  }

  private final class OnZooKeeper extends Servers {
    OnZooKeeper(boolean original) {
      super(original);
    }

    @Override
    public void start() throws Exception {
      Path metadata = Files.createDirectories(directory.resolve("metadata"));
      Path broker = Files.createDirectories(directory.resolve("broker"));
      String connect = "127.0.0.1:" + metadataPort;
      if (original) {
        processes.push(
            ApacheServerLauncher.zooKeeper(ApacheRelease.ZOOKEEPER_3_9_6, metadata, metadataPort));
        // Apache's broker exits while its old session lasts.
        ZooKeeper client = new ZooKeeper(connect, 30_000, event -> {});
        try {
          Await.until(
              "the old session to expire",
              Duration.ofMinutes(1),
              () -> client.exists("/controller", false) == null);
        } finally {
          client.close();
        }
        processes.push(
            ApacheServerLauncher.kafka(ApacheRelease.KAFKA_3_9_2, broker, port, connect));
      } else {
        processes.push(CastellanLauncher.zooKeeper(metadata, metadataPort));
        processes.push(CastellanLauncher.kafka(broker, port, connect));
      }
    }
  }

  private final class OnKraft extends Servers {
    OnKraft(boolean original) {
      super(original);
    }

    @Override
    public void start() throws IOException {
      start(
          0,
          "controller",
          "CONTROLLER://127.0.0.1:" + metadataPort,
          ReadinessProbe.controller(metadataPort));
      start(1, "broker", "PLAINTEXT://127.0.0.1:" + port, ReadinessProbe.kafka(port));
    }

    private void start(int id, String role, String listener, ReadinessProbe ready)
        throws IOException {
      Path volume = Files.createDirectories(volumes().get(id));
      List<String> lines = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
      lines.addAll(
          List.of(
              "node.id=" + id,
              "process.roles=" + role,
              "listeners=" + listener,
              "log.dirs=" + volume,
              "controller.listener.names=CONTROLLER",
              "controller.quorum.voters=0@127.0.0.1:" + metadataPort));
      Path file = Files.write(volume.resolveSibling("server.properties"), lines);
      // As the start scripts of container images do.
      assertEquals(
          0,
          StorageTool.run(
              List.of(
                  "format",
                  "--ignore-formatted",
                  "-t",
                  KafkaCluster.CLUSTER_ID,
                  "-c",
                  file.toString()),
              System.out,
              System.err));
      KafkaServer server = original ? KafkaServer.APACHE_4_4 : KafkaServer.CASTELLAN;
      processes.push(server.start(file, ready, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
    }
  }

  private final class Rabbit extends Servers {
    private @Nullable AmqpNode node;

    Rabbit(boolean original) {
      super(original);
    }

    @Override
    public List<Path> volumes() {
      return List.of(directory.resolve("data"));
    }

    @Override
    public void start() throws IOException {
      node =
          AmqpNode.start(
              original ? Product.RABBITMQ : Product.CASTELLAN,
              Files.createDirectories(directory),
              List.of(),
              List.of());
      processes.push(node.process());
    }

    @Override
    public void write() throws Exception {
      try (var connection = requireNonNull(node).factory().newConnection()) {
        var channel = connection.createChannel();
        assertEquals(
            written++, channel.queueDeclare("q", true, false, false, Map.of()).getMessageCount());
        channel.confirmSelect();
        channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, new byte[1]);
        channel.waitForConfirmsOrDie();
      }
    }

    @Override
    public void stop() {
      processes.clear();
      if (node != null) {
        node.close();
        node = null;
      }
    }

    @Override
    public void kill() {
      super.kill();
      stop();
    }
  }
}
