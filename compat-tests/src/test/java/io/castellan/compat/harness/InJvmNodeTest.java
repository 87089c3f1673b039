package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A node in the test's JVM must fail a test wherever a process would. */
@ZooKeeperOnly
class InJvmNodeTest {
  @TempDir Path directory;

  @Test
  void eachNodeHasItsOwnLog() throws Exception {
    assumeTrue(NodePlacement.isInJvm());
    int firstPort = FreePorts.free();
    int secondPort = FreePorts.free();
    try (TestServer first = zooKeeper("first", firstPort);
        TestServer second = zooKeeper("second", secondPort)) {
      assertTrue(first.output().contains(":" + firstPort), first::output);
      assertFalse(first.output().contains(":" + secondPort), first::output);
      assertTrue(second.output().contains(":" + secondPort), second::output);
      assertTrue(
          assertThrows(IllegalStateException.class, first::pause)
              .toString()
              .contains("@RealProcesses"));
    }
  }

  @Test
  void onlyAStopShutsTheBrokerDownCleanly() {
    assumeTrue(NodePlacement.isInJvm());
    Path marker = directory.resolve("kafka/logs/.kafka_cleanshutdown");
    TestServer killed = SingleBroker.castellan(directory, List.of()).kafka();
    killed.kill();
    assertEquals(137, killed.awaitExit());
    assertFalse(Files.exists(marker));

    TestServer stopped = SingleBroker.castellan(directory, List.of()).kafka();
    stopped.stop();
    assertEquals(143, stopped.awaitExit());
    assertTrue(Files.exists(marker));
  }

  @Test
  void failedStartHasItsExitCodeAndCause() {
    String failure =
        assertThrows(
                IllegalStateException.class,
                () -> CastellanLauncher.zooKeeper(directory, FreePorts.free(), "tickTime=soon"))
            .toString();
    assertTrue(failure.contains("ended with 2") && failure.contains("soon"), failure);
  }

  @Test
  void errorsOfAPoolThreadThatOutlivesItsNodeReachTheRunningNodes() throws Exception {
    NodeThreads ended = new NodeThreads(directory.resolve("ended.log"));
    ended.close();
    Path log = directory.resolve("running.log");
    try (NodeThreads running = new NodeThreads(log)) {
      run(ended, () -> LoggerFactory.getLogger(getClass()).error("from a pool"));
      run(
          running,
          () -> {
            throw new IllegalArgumentException("uncaught");
          });
    }

    String output = Files.readString(log);
    String errors =
        assertThrows(
                IllegalStateException.class, () -> ServerLogErrorScanner.of().check("node", output))
            .toString();
    assertTrue(errors.contains("from a pool") && errors.contains("uncaught"), errors);
  }

  @Test
  void nodeThatIsLeftRunningIsKilledAndNamed() throws Exception {
    assumeTrue(NodePlacement.isInJvm());
    TestServer server = zooKeeper("left", FreePorts.free());

    assertEquals(List.of(directory.resolve("left/server.log")), InJvmNode.killAll());
    assertFalse(server.isAlive());
  }

  @Test
  @RealProcesses("the annotation itself")
  void markedTestGetsAProcess() throws Exception {
    try (TestServer server = zooKeeper("marked", FreePorts.free())) {
      assertNotEquals(ProcessHandle.current().pid(), server.pid());
    }
  }

  @Test
  void onlyZooKeepersPropertiesNeedNoProcess() {
    assumeTrue(NodePlacement.isInJvm());
    List<String> options = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    options.add("-Dzookeeper.snapCount=7");
    assertEquals(Map.of("zookeeper.snapCount", "7"), NodePlacement.propertiesInJvm(options, false));
    assertNull(NodePlacement.propertiesInJvm(options, true));
    options.add("-Xmx64m");
    assertNull(NodePlacement.propertiesInJvm(options, false));
  }

  private TestServer zooKeeper(String name, int port) throws Exception {
    return CastellanLauncher.zooKeeper(Files.createDirectory(directory.resolve(name)), port);
  }

  private static void run(ThreadGroup group, Runnable task) throws InterruptedException {
    Thread thread = new Thread(group, task);
    thread.start();
    thread.join();
  }
}
