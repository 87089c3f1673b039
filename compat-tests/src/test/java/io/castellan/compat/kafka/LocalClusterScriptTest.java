package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code castellan run --cluster} and {@code --ensemble}, which start several servers on one
 * machine and stop them all on one signal.
 */
@ExtendWith(ProcessLeakCheck.class)
@EnabledOnOs({OS.LINUX, OS.MAC})
@ZooKeeperOnly
class LocalClusterScriptTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int ZOOKEEPER = 2181;
  private static final int BROKER = 9092;
  private static final int[] PORTS = {
    ZOOKEEPER, 2182, 2183, 2888, 2889, 2890, 3888, 3889, 3890, 8048, 8049, 8050, BROKER, 9093, 9094
  };

  /** The exit code of a process that was terminated by SIGTERM. */
  private static final int SIGTERM_EXIT_CODE = 143;

  @Test
  void clusterKeepsRecordsAcrossRestart(@TempDir Path directory) throws Exception {
    int offset = FreePorts.offset(PORTS);
    BinScriptsFixture installation = BinScriptsFixture.create(directory);
    String bootstrap =
        IntStream.range(BROKER + offset, BROKER + offset + 3)
            .mapToObj(port -> "127.0.0.1:" + port)
            .collect(Collectors.joining(","));
    EveryBroker brokers = EveryBroker.of(bootstrap);
    AckedRecordDurabilityVerifier producers;
    try (ScriptProcess servers = new ScriptProcess(installation, directory, "cluster", offset)) {
      for (int i = 0; i < 3; i++) {
        servers.await(ReadinessProbe.zooKeeper(ZOOKEEPER + offset + i)::isReady);
        servers.await(ReadinessProbe.kafka(BROKER + offset + i)::isReady);
      }
      brokers.awaitBrokers(3);
      KafkaTestSetupClient.createTopic(bootstrap, new NewTopic("t", 3, (short) 3));
      brokers.awaitInSync("t");
      producers = produceAndVerify(bootstrap);
      servers.terminateAndVerify();
    }
    try (ScriptProcess servers = new ScriptProcess(installation, directory, "cluster", offset)) {
      servers.await(ReadinessProbe.kafka(BROKER + offset)::isReady);
      brokers.awaitInSync("t");
      producers.stopAndVerify();
      servers.terminateAndVerify();
    }
  }

  @Test
  @FullMatrix
  void kraftClusterFoundsItsQuorumAndServesClients(@TempDir Path directory) throws Exception {
    int offset = FreePorts.offset(8048, 8049, 8050, BROKER, 9093, 9094, 9192, 9193, 9194);
    BinScriptsFixture installation = BinScriptsFixture.create(directory);
    try (ScriptProcess servers =
        new ScriptProcess(installation, directory, "cluster", offset, "--kraft")) {
      String controller = servers.awaitOutput("--bootstrap-controller (\\S+) describe");
      String bootstrap = servers.awaitOutput("topic create .* --bootstrap-server (\\S+)\n");
      try (Admin admin = Admin.create(Map.of("bootstrap.controllers", controller))) {
        assertEquals(3, admin.describeMetadataQuorum().quorumInfo().get().voters().size());
      }
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        admin.createTopics(List.of(new NewTopic("t", 3, (short) 3))).all().get();
      }
      produceAndVerify(bootstrap);
      servers.terminateAndVerify();
    }
  }

  @Test
  void clusterWithAmqpSharesItsQueues(@TempDir Path directory) throws Exception {
    int offset =
        FreePorts.offset(
            IntStream.concat(IntStream.of(PORTS), IntStream.of(5672, 5673, 5674)).toArray());
    BinScriptsFixture installation = BinScriptsFixture.create(directory);
    // The management ports would lie outside the range that this JVM may use.
    Files.writeString(directory.resolve("enabled_plugins"), "[].");
    Path conf =
        Files.writeString(
            directory.resolve("my rabbitmq.conf"),
            "default_user = admin\nhandshake_timeout = 60000\n");
    try (ScriptProcess servers =
        new ScriptProcess(
            installation, directory, "cluster", offset, "--rabbitmq-conf", conf.toString())) {
      String node = servers.awaitOutput("rabbitmqctl -n (\\S+) cluster_status");
      ConnectionFactory factory = new ConnectionFactory();
      factory.setUsername("admin");
      factory.setHandshakeTimeout((int) TIMEOUT.toMillis());
      try (Connection first =
              factory.newConnection(List.of(new Address("127.0.0.1", 5672 + offset)));
          Connection third =
              factory.newConnection(List.of(new Address("127.0.0.1", 5674 + offset)))) {
        Channel channel = first.createChannel();
        channel.queueDeclare("jobs", true, false, false, null);
        channel.confirmSelect();
        channel.basicPublish("", "jobs", null, new byte[] {7});
        channel.waitForConfirmsOrDie();

        assertArrayEquals(new byte[] {7}, third.createChannel().basicGet("jobs", true).getBody());
      }
      ProcessBuilder ctl =
          new ProcessBuilder(installation.command("rabbitmqctl", "-n", node, "cluster_status"));
      String status =
          new String(
              ScriptProcess.launch(ctl, directory).getInputStream().readAllBytes(),
              StandardCharsets.UTF_8);
      assertTrue(status.contains("rabbit3-" + offset + "@localhost"), status);
      servers.terminateAndVerify();
    }
  }

  @Test
  @FullMatrix
  void ensembleKeepsZnodesAcrossRestart(@TempDir Path directory) throws Exception {
    int offset = FreePorts.offset(PORTS);
    BinScriptsFixture installation = BinScriptsFixture.create(directory);
    try (ScriptProcess servers = new ScriptProcess(installation, directory, "ensemble", offset)) {
      servers.await(ReadinessProbe.zooKeeper(ZOOKEEPER + offset)::isReady);
      assertEquals(0, createOrReadZnode(ZOOKEEPER + offset, true));
      servers.terminateAndVerify();
    }
    try (ScriptProcess servers = new ScriptProcess(installation, directory, "ensemble", offset)) {
      servers.await(ReadinessProbe.zooKeeper(ZOOKEEPER + offset + 2)::isReady);
      assertEquals(0, createOrReadZnode(ZOOKEEPER + offset + 2, false));
      servers.terminateAndVerify();
    }
  }

  @Test
  void killedServerStartsAgainWithThePrintedCommand(@TempDir Path directory) throws Exception {
    int offset = FreePorts.offset(PORTS);
    BinScriptsFixture installation = BinScriptsFixture.create(directory);
    try (ScriptProcess servers = new ScriptProcess(installation, directory, "ensemble", offset)) {
      String pid = servers.awaitOutput("(?s)server 2: pid (\\d+).*all servers are ready");
      assertEquals(3, servers.output().lines().filter(line -> line.contains("console")).count());

      ProcessHandle.of(Long.parseLong(pid)).orElseThrow().destroyForcibly();

      String command = servers.awaitOutput("server 2 .* has stopped.* terminal: (.*)\n");
      assertTrue(
          servers.output().lines().allMatch(line -> line.startsWith("castellan: ")),
          servers.output());
      ProcessBuilder again = new ProcessBuilder("bash", "-c", "exec " + command);
      again.environment().put("JAVA_HOME", System.getProperty("java.home"));
      Process server =
          again
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("again.out").toFile())
              .start();
      try {
        servers.await(ReadinessProbe.zooKeeper(ZOOKEEPER + offset + 1)::isReady);
        assertEquals(0, createOrReadZnode(ZOOKEEPER + offset + 1, true));
      } finally {
        server.destroyForcibly().waitFor();
      }
    }
  }

  /** Creates or reads a znode and returns the error code. */
  private static int createOrReadZnode(int port, boolean create) {
    try (RawZkSession session = RawZkSession.open(port)) {
      int error =
          session
              .exchange(
                  create
                      ? RawZkRequestFactory.create("/kept", "x")
                      : RawZkRequestFactory.read(3, "/kept", false))
              .responses()
              .get(0)
              .error();
      session.exchange(RawZkRequestFactory.closeSession());
      return error;
    }
  }

  private static AckedRecordDurabilityVerifier produceAndVerify(String bootstrap) {
    try (AckedRecordDurabilityVerifier producers =
        new AckedRecordDurabilityVerifier(bootstrap, "t", 3)) {
      producers.awaitMore(300);
      producers.stopAndVerify();
      return producers;
    }
  }

  /** The process of the {@code castellan run} script and the servers that it started. */
  private static final class ScriptProcess implements AutoCloseable {
    private final Process script;
    private final Path output;
    private final Thread shutdownHook = new Thread(this::close, "end-servers");

    ScriptProcess(
        BinScriptsFixture installation, Path directory, String kind, int offset, String... options)
        throws IOException {
      output = directory.resolve("script.out");
      List<String> command =
          new ArrayList<>(
              installation.command(
                  "castellan", "run", "--" + kind, "3", "--port-offset", String.valueOf(offset)));
      command.addAll(List.of(options));
      script = launch(new ProcessBuilder(command).redirectOutput(output.toFile()), directory);
      Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    static Process launch(ProcessBuilder builder, Path home) throws IOException {
      builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
      builder
          .environment()
          .put("CASTELLAN_OPTS", "-Xmx192m " + String.join(" ", JavaCommandBuilder.QUICK_START));
      builder.environment().put("HOME", home.toString());
      builder.environment().put("CASTELLAN_NODE_REGISTRY", home.resolve("nodes").toString());
      return builder.redirectErrorStream(true).start();
    }

    String output() throws IOException {
      return Files.readString(output);
    }

    /** Waits for the script to print a match, and returns its first group. */
    String awaitOutput(String regex) throws IOException {
      Pattern pattern = Pattern.compile(regex);
      await(() -> pattern.matcher(output()).find());
      return pattern.matcher(output()).results().findFirst().orElseThrow().group(1);
    }

    /** Waits for a condition, failing early if the script exits. */
    void await(Await.Condition condition) throws IOException {
      Await.until(
          "the servers logging to " + output,
          TIMEOUT,
          () -> !script.isAlive() || condition.holds());
      if (!script.isAlive()) {
        throw new AssertionError("the script exited early\n" + Files.readString(output));
      }
    }

    /**
     * Sends SIGTERM to the script, as an init system would, and asserts that no server is left
     * running.
     */
    void terminateAndVerify() throws InterruptedException {
      Set<ProcessHandle> servers = script.descendants().collect(Collectors.toSet());
      assertEquals(3, servers.size(), servers::toString);
      script.destroy();
      assertTrue(
          script.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "the script is still running");
      assertEquals(SIGTERM_EXIT_CODE, script.exitValue());
      assertTrue(servers.stream().noneMatch(ProcessHandle::isAlive), "a server is still running");
    }

    @Override
    public void close() {
      script.descendants().forEach(ProcessHandle::destroyForcibly);
      script.destroyForcibly().onExit().join();
      if (Thread.currentThread() != shutdownHook) {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
      }
    }
  }
}
