package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.CompatibilityMatrix;
import io.castellan.compat.harness.ProcessLeakCheck;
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
    try (ReconfigurableEnsemble members = new ReconfigurableEnsemble(directory);
        ApacheCliToolRunner shell = new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6)) {
      members.startCastellan(List.of(2, 3), 1, 2, 3);
      members.awaitMode(3, "leader");
      members.startCastellan(List.of(1), 1, 2, 3);
      assertTrue(cli(shell, members, 1, "config").contains("version=100000000"));
      members.startCastellan(List.of(4), 1, 2, 3, 4);
      members.awaitMode(4, "follower");
      String grown = cli(shell, members, 1, "reconfig", "-add", members.line(4));
      assertTrue(grown.contains("Committed new configuration:"), grown);
      assertTrue(grown.contains(members.line(4)), grown);
      members.startCastellan(List.of(5), 1, 2, 3, 4, 5);
      members.awaitMode(5, "follower");
      cli(shell, members, 5, "reconfig", "-add", members.line(5));
      cli(shell, members, 5, "reconfig", "-add", members.withOtherPorts(4));
      members.awaitMode(4, "follower"); // server 4 rejoins on its new ports
      members.kill(1);
      members.kill(2);
      cli(shell, members, 4, "create", "/three-of-five", "x");
      String three = members.line(3) + "," + members.line(4) + "," + members.line(5);
      String shrunk = cli(shell, members, 4, "reconfig", "-members", three);
      assertTrue(!shrunk.contains("server.1=") && shrunk.contains("server.5="), shrunk);
      members.kill(5);
      cli(shell, members, 3, "create", "/two-of-three", "x");
      Path file = directory.resolve("two.cfg");
      Files.writeString(file, members.line(3) + "\n" + members.line(4) + "\n");
      String two = cli(shell, members, 3, "reconfig", "-file", file.toString());
      assertTrue(!two.contains("server.5=") && two.contains("server.4="), two);
      assertTrue(cli(shell, members, 4, "ls", "/").contains("three-of-five, two-of-three"));

      members.kill(3);
      // the restarted server must find server 4 on its new ports
      members.startCastellan(List.of(3));
      cli(shell, members, 3, "create", "/two-of-two", "x");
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
   * Adds a server, changes a role and removes the leader, after which the designated successor
   * leads.
   */
  @ParameterizedTest
  @MethodSource("mixed")
  void reconfiguresMixedCastellanAndApacheEnsemble(
      ApacheRelease release, boolean castellanLeads, @TempDir Path directory) {
    try (ReconfigurableEnsemble members = new ReconfigurableEnsemble(directory);
        ApacheCliToolRunner shell = new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6)) {
      Map<Integer, @Nullable ApacheRelease> first = new HashMap<>();
      first.put(2, null);
      first.put(3, castellanLeads ? null : release);
      members.start(first, 1, 2, 3);
      members.awaitMode(3, "leader");
      members.start(Map.of(1, release), 1, 2, 3);
      Map<Integer, @Nullable ApacheRelease> joining = new HashMap<>();
      joining.put(4, castellanLeads ? release : null);
      members.start(joining, 1, 2, 3, 4);
      members.awaitMode(4, "follower");
      cli(shell, members, 2, "reconfig", "-add", members.line(4));
      String observer = members.line(1).replace("participant", "observer");
      cli(shell, members, 2, "reconfig", "-add", observer);
      members.awaitMode(1, "observer");
      cli(shell, members, 4, "create", "/before", "x");
      cli(shell, members, 2, "reconfig", "-remove", "3");
      // the removed leader stays connected as a non-voting follower
      members.awaitMode(3, "follower");
      cli(shell, members, 1, "create", "/after", "x");
      for (int id = 1; id <= 4; id++) {
        cli(shell, members, id, "sync", "/");
        assertTrue(cli(shell, members, id, "ls", "/").contains("[after, before, zookeeper]"));
        String config = cli(shell, members, id, "config");
        assertTrue(config.contains(observer) && !config.contains("server.3="), config);
      }
    }
  }

  private static String cli(
      ApacheCliToolRunner shell, ReconfigurableEnsemble members, int id, String... command) {
    String[] arguments =
        Stream.concat(Stream.of("-server", "127.0.0.1:" + members.port(id)), Stream.of(command))
            .toArray(String[]::new);
    CliToolResult run = shell.run(ApacheCliTool.ZK_CLI, arguments);
    assertEquals(0, run.exitCode(), () -> run.out() + run.err());
    return run.out();
  }
}
