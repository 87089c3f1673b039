package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Reconfigures running ensembles with Apache ZooKeeper's zkCli.sh. */
@ExtendWith(ProcessLeakCheck.class)
class ZkReconfigCompatTest {
  private static final List<String> CONFIG =
      List.of(
          "# by hand",
          "tickTime=500",
          "initLimit=40",
          "syncLimit=20",
          "clientPortAddress=127.0.0.1",
          "reconfigEnabled=true",
          "standaloneEnabled=false",
          "skipACL=yes",
          "admin.enableServer=false",
          "4lw.commands.whitelist=*");

  @Test
  void growsFromThreeToFiveServersAndShrinksAgain(@TempDir Path directory) throws IOException {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory, 5, 0);
        ApacheCliToolRunner shell =
            new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6).withSharedClassLoader()) {
      writeConfigs(ensemble);
      ensemble.startCastellan(2, 3);
      ensemble.awaitMode(3, "leader");
      ensemble.startCastellan(1);
      assertTrue(cli(shell, ensemble, 1, "config").contains("version=100000000"));
      ensemble.startCastellan(4);
      ensemble.awaitMode(4, "follower");
      String grown = cli(shell, ensemble, 1, "reconfig", "-add", line(ensemble, 4));
      assertTrue(grown.contains("Committed new configuration:"), grown);
      assertTrue(grown.contains(line(ensemble, 4)), grown);
      ensemble.startCastellan(5);
      ensemble.awaitMode(5, "follower");
      cli(shell, ensemble, 5, "reconfig", "-add", line(ensemble, 5));
      ensemble.changePorts(4);
      cli(shell, ensemble, 5, "reconfig", "-add", line(ensemble, 4));
      ensemble.awaitMode(4, "follower"); // server 4 rejoins on its new ports
      ensemble.kill(1);
      ensemble.kill(2);
      cli(shell, ensemble, 4, "create", "/three-of-five", "x");
      String three = line(ensemble, 3) + "," + line(ensemble, 4) + "," + line(ensemble, 5);
      String shrunk = cli(shell, ensemble, 4, "reconfig", "-members", three);
      assertTrue(!shrunk.contains("server.1=") && shrunk.contains("server.5="), shrunk);
      ensemble.kill(5);
      cli(shell, ensemble, 3, "create", "/two-of-three", "x");
      Path file = directory.resolve("two.cfg");
      Files.writeString(file, line(ensemble, 3) + "\n" + line(ensemble, 4) + "\n");
      String two = cli(shell, ensemble, 3, "reconfig", "-file", file.toString());
      assertTrue(!two.contains("server.5=") && two.contains("server.4="), two);
      assertTrue(cli(shell, ensemble, 4, "ls", "/").contains("three-of-five, two-of-three"));

      ensemble.kill(3);
      // Restart server 3. It must reach server 4 on the ports that an earlier reconfig assigned to
      // server 4.
      ensemble.startCastellan(3);
      cli(shell, ensemble, 3, "create", "/two-of-two", "x");
    }
  }

  static Stream<Arguments> mixed() {
    if (!CompatibilityMatrix.isFull()) {
      return Stream.of(Arguments.of(ApacheRelease.ZOOKEEPER_3_5_7, false));
    }
    return Stream.concat(
            Stream.of(ApacheRelease.ZOOKEEPER_3_5_7), ApacheRelease.zookeeper().stream())
        .filter(release -> !release.version().startsWith("3.4."))
        .flatMap(release -> Stream.of(Arguments.of(release, true), Arguments.of(release, false)));
  }

  /**
   * Uses reconfig to add a server, change a server's role and remove the leader. The removed leader
   * designates a successor, which must become the new leader.
   */
  @ParameterizedTest
  @MethodSource("mixed")
  void reconfiguresMixedCastellanAndApacheEnsemble(
      ApacheRelease release, boolean castellanLeads, @TempDir Path directory) throws IOException {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory, 5, 0);
        ApacheCliToolRunner shell =
            new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6).withSharedClassLoader()) {
      writeConfigs(ensemble);
      ensemble.start(2, null, 3, castellanLeads ? null : release);
      ensemble.awaitMode(3, "leader");
      ensemble.start(1, release);
      ensemble.start(4, castellanLeads ? release : null);
      ensemble.awaitMode(4, "follower");
      cli(shell, ensemble, 2, "reconfig", "-add", line(ensemble, 4));
      String observer = line(ensemble, 1).replace("participant", "observer");
      cli(shell, ensemble, 2, "reconfig", "-add", observer);
      ensemble.awaitMode(1, "observer");
      cli(shell, ensemble, 4, "create", "/before", "x");
      long epoch = epoch(ensemble, 3);
      cli(shell, ensemble, 2, "reconfig", "-remove", "3");
      for (int id : List.of(1, 2, 3, 4)) {
        Await.until(
            "server " + id + " to rejoin",
            Duration.ofSeconds(40),
            () -> epoch(ensemble, id) > epoch && !ensemble.mode(id).isEmpty());
      }
      // the removed leader stays connected as a non-voting follower
      ensemble.awaitMode(3, "follower");
      cli(shell, ensemble, 1, "create", "/after", "x");
      for (int id = 1; id <= 4; id++) {
        cli(shell, ensemble, id, "sync", "/");
        assertTrue(cli(shell, ensemble, id, "ls", "/").contains("[after, before, zookeeper]"));
        String config = cli(shell, ensemble, id, "config");
        assertTrue(config.contains(observer) && !config.contains("server.3="), config);
      }
    }
  }

  /** Lists servers 1 to 3 in the first zoo.cfg of each server, and any others up to its own id. */
  private static void writeConfigs(ZkEnsemble ensemble) {
    for (int id : ensemble.ids()) {
      List<String> config = new ArrayList<>(CONFIG);
      for (int member = 1; member <= Math.max(3, id); member++) {
        config.add(line(ensemble, member));
      }
      ensemble.writeOwnConfig(id, config);
    }
  }

  private static String line(ZkEnsemble ensemble, int id) {
    return ensemble.line(id) + ":participant;127.0.0.1:" + ensemble.port(id);
  }

  /** Returns the epoch of the last leader with which a server has synchronized. */
  private static long epoch(ZkEnsemble ensemble, int id) throws IOException {
    return Long.parseLong(Files.readString(ensemble.logs(id).resolve("currentEpoch")).strip());
  }

  private static String cli(
      ApacheCliToolRunner shell, ZkEnsemble ensemble, int id, String... command) {
    String[] arguments =
        Stream.concat(Stream.of("-server", "127.0.0.1:" + ensemble.port(id)), Stream.of(command))
            .toArray(String[]::new);
    CliToolResult run = shell.run(ApacheCliTool.ZK_CLI, arguments);
    assertEquals(0, run.exitCode(), () -> run.out() + run.err());
    return run.out();
  }
}
