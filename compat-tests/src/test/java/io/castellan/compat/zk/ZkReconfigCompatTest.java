package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Reconfigures running ensembles with Apache ZooKeeper's zkCli.sh. */
@ExtendWith(ProcessLeakCheck.class)
class ZkReconfigCompatTest {
  @Test
  void growsFromThreeToFiveServersAndShrinksAgain(@TempDir Path directory) throws IOException {
    try (ReconfigurableEnsemble ensemble = new ReconfigurableEnsemble(directory);
        ApacheCliToolRunner shell =
            new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6).withSharedClassLoader()) {
      ensemble.startCastellan(List.of(2, 3), 1, 2, 3);
      ensemble.awaitMode(3, "leader");
      ensemble.startCastellan(List.of(1), 1, 2, 3);
      assertTrue(cli(shell, ensemble, 1, "config").contains("version=100000000"));
      ensemble.startCastellan(List.of(4), 1, 2, 3, 4);
      ensemble.awaitMode(4, "follower");
      String grown = cli(shell, ensemble, 1, "reconfig", "-add", ensemble.line(4));
      assertTrue(grown.contains("Committed new configuration:"), grown);
      assertTrue(grown.contains(ensemble.line(4)), grown);
      ensemble.startCastellan(List.of(5), 1, 2, 3, 4, 5);
      ensemble.awaitMode(5, "follower");
      cli(shell, ensemble, 5, "reconfig", "-add", ensemble.line(5));
      cli(shell, ensemble, 5, "reconfig", "-add", ensemble.withOtherPorts(4));
      ensemble.awaitMode(4, "follower"); // server 4 rejoins on its new ports
      ensemble.kill(1);
      ensemble.kill(2);
      cli(shell, ensemble, 4, "create", "/three-of-five", "x");
      String three = ensemble.line(3) + "," + ensemble.line(4) + "," + ensemble.line(5);
      String shrunk = cli(shell, ensemble, 4, "reconfig", "-members", three);
      assertTrue(!shrunk.contains("server.1=") && shrunk.contains("server.5="), shrunk);
      ensemble.kill(5);
      cli(shell, ensemble, 3, "create", "/two-of-three", "x");
      Path file = directory.resolve("two.cfg");
      Files.writeString(file, ensemble.line(3) + "\n" + ensemble.line(4) + "\n");
      String two = cli(shell, ensemble, 3, "reconfig", "-file", file.toString());
      assertTrue(!two.contains("server.5=") && two.contains("server.4="), two);
      assertTrue(cli(shell, ensemble, 4, "ls", "/").contains("three-of-five, two-of-three"));

      ensemble.kill(3);
      // Restart server 3. It must reach server 4 on the ports that an earlier reconfig assigned to
      // server 4.
      ensemble.startCastellan(List.of(3));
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
    try (ReconfigurableEnsemble ensemble = new ReconfigurableEnsemble(directory);
        ApacheCliToolRunner shell =
            new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6).withSharedClassLoader()) {
      Map<Integer, @Nullable ApacheRelease> releases = new HashMap<>();
      releases.put(2, null);
      releases.put(3, castellanLeads ? null : release);
      ensemble.start(releases, 1, 2, 3);
      ensemble.awaitMode(3, "leader");
      ensemble.start(Map.of(1, release), 1, 2, 3);
      Map<Integer, @Nullable ApacheRelease> joining = new HashMap<>();
      joining.put(4, castellanLeads ? release : null);
      ensemble.start(joining, 1, 2, 3, 4);
      ensemble.awaitMode(4, "follower");
      cli(shell, ensemble, 2, "reconfig", "-add", ensemble.line(4));
      String observer = ensemble.line(1).replace("participant", "observer");
      cli(shell, ensemble, 2, "reconfig", "-add", observer);
      ensemble.awaitMode(1, "observer");
      cli(shell, ensemble, 4, "create", "/before", "x");
      long epoch = ensemble.epoch(3);
      cli(shell, ensemble, 2, "reconfig", "-remove", "3");
      ensemble.awaitLeaderAfter(epoch);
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

  private static String cli(
      ApacheCliToolRunner shell, ReconfigurableEnsemble ensemble, int id, String... command) {
    String[] arguments =
        Stream.concat(Stream.of("-server", "127.0.0.1:" + ensemble.port(id)), Stream.of(command))
            .toArray(String[]::new);
    CliToolResult run = shell.run(ApacheCliTool.ZK_CLI, arguments);
    assertEquals(0, run.exitCode(), () -> run.out() + run.err());
    return run.out();
  }
}
