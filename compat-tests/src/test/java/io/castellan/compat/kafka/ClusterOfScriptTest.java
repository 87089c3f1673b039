package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.Installation;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.Probe;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code castellan run --cluster} and {@code --ensemble}, which start several servers on one
 * machine and stop them all on one signal.
 */
@ExtendWith(LeakCheck.class)
@EnabledOnOs({OS.LINUX, OS.MAC})
class ClusterOfScriptTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int ZOOKEEPER = 2181;
  private static final int BROKER = 9092;
  private static final int[] PORTS = {
    ZOOKEEPER, 2182, 2183, 2888, 2889, 2890, 3888, 3889, 3890, BROKER, 9093, 9094
  };

  /** The exit code of a process that was terminated by SIGTERM. */
  private static final int ASKED_TO_END = 143;

  @Test
  void clusterKeepsRecordsAcrossRestart(@TempDir Path directory) throws Exception {
    int offset = Ports.offset(PORTS);
    Installation installation = Installation.in(directory);
    String bootstrap =
        IntStream.range(BROKER + offset, BROKER + offset + 3)
            .mapToObj(port -> "127.0.0.1:" + port)
            .collect(Collectors.joining(","));
    NumberedRecords records;
    try (Servers servers = new Servers(installation, directory, "cluster", offset)) {
      for (int i = 0; i < 3; i++) {
        servers.await(Probe.zooKeeper(ZOOKEEPER + offset + i)::answers);
        servers.await(Probe.kafka(BROKER + offset + i)::answers);
      }
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        servers.await(() -> admin.describeCluster().nodes().get().size() == 3);
        admin.createTopics(List.of(new NewTopic("t", 3, (short) 3))).all().get();
        servers.await(() -> isInSync(admin));
      }
      records = written(bootstrap);
      servers.endAll();
    }
    try (Servers servers = new Servers(installation, directory, "cluster", offset)) {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        servers.await(() -> isInSync(admin));
      }
      records.endAndCheck();
      servers.endAll();
    }
  }

  @Test
  void ensembleKeepsZnodesAcrossRestart(@TempDir Path directory) throws Exception {
    int offset = Ports.offset(PORTS);
    Installation installation = Installation.in(directory);
    try (Servers servers = new Servers(installation, directory, "ensemble", offset)) {
      servers.await(Probe.zooKeeper(ZOOKEEPER + offset)::answers);
      assertEquals(0, ask(ZOOKEEPER + offset, true));
      servers.endAll();
    }
    try (Servers servers = new Servers(installation, directory, "ensemble", offset)) {
      servers.await(Probe.zooKeeper(ZOOKEEPER + offset + 2)::answers);
      assertEquals(0, ask(ZOOKEEPER + offset + 2, false));
      servers.endAll();
    }
  }

  /** Creates or reads a znode and returns the error code. */
  private static int ask(int port, boolean creates) {
    try (RawSession session = RawSession.open(port)) {
      int error =
          session
              .ask(creates ? Ops.create("/kept", "x") : Ops.read(3, "/kept", false))
              .answers()
              .get(0)
              .error();
      session.ask(Ops.closeSession());
      return error;
    }
  }

  private static NumberedRecords written(String bootstrap) {
    try (NumberedRecords records = new NumberedRecords(bootstrap, "t", 3)) {
      records.awaitMore(300);
      records.endAndCheck();
      return records;
    }
  }

  private static boolean isInSync(Admin admin) throws Exception {
    TopicDescription topic = admin.describeTopics(List.of("t")).allTopicNames().get().get("t");
    return topic != null && topic.partitions().stream().allMatch(one -> one.isr().size() == 3);
  }

  /** The script's process and the servers that it started. */
  private static final class Servers implements AutoCloseable {
    private final Process script;
    private final Path output;
    private final Thread endWithUs = new Thread(this::close, "end-servers");

    Servers(Installation installation, Path directory, String kind, int offset) throws IOException {
      output = directory.resolve("script.out");
      ProcessBuilder builder =
          new ProcessBuilder(
              installation.command(
                  "castellan", "run", "--" + kind, "3", "--port-offset", String.valueOf(offset)));
      builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
      builder.environment().put("CASTELLAN_OPTS", "-Xmx192m -XX:TieredStopAtLevel=1");
      script = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
      Runtime.getRuntime().addShutdownHook(endWithUs);
    }

    /** Waits for a condition, failing early if the script exits. */
    void await(Waiting.Condition condition) throws IOException {
      Waiting.until(
          "the servers logging to " + output, LIMIT, () -> !script.isAlive() || condition.holds());
      if (!script.isAlive()) {
        throw new AssertionError("the script exited early\n" + Files.readString(output));
      }
    }

    /**
     * Sends SIGTERM to the script, as an init system would, and asserts that no server is left
     * running.
     */
    void endAll() throws InterruptedException {
      Set<ProcessHandle> servers = script.descendants().collect(Collectors.toSet());
      assertEquals(3, servers.size(), servers::toString);
      script.destroy();
      assertTrue(
          script.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS), "the script is still running");
      assertEquals(ASKED_TO_END, script.exitValue());
      assertTrue(servers.stream().noneMatch(ProcessHandle::isAlive), "a server is still running");
    }

    @Override
    public void close() {
      script.descendants().forEach(ProcessHandle::destroyForcibly);
      script.destroyForcibly();
      if (Thread.currentThread() != endWithUs) {
        Runtime.getRuntime().removeShutdownHook(endWithUs);
      }
    }
  }
}
