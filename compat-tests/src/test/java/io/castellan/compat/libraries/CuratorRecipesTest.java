package io.castellan.compat.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.curator.CuratorRecipeRunner;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that Curator's recipes work against Castellan. */
@ExtendWith(ProcessLeakCheck.class)
class CuratorRecipesTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("curator");
  private static final int PORT = FreePorts.free();
  private static final ApacheCliToolRunner CLIENT =
      ApacheCliToolRunner.withTestClients(ApacheRelease.CURATOR_5_9_0).withSharedClassLoader();

  private static final List<TestServer> SERVERS = new ArrayList<>();

  @BeforeAll
  static void start() {
    SERVERS.add(
        CastellanLauncher.zooKeeper(
            WORKSPACE.directory("castellan"), PORT, "extendedTypesEnabled=true"));
  }

  @AfterAll
  static void stop() {
    CLIENT.close();
    SERVERS.forEach(TestServer::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "elections",
        "locks",
        "barriers",
        "counters",
        "caches",
        "queues",
        "nodes",
        "discovery"
      })
  void curatorRecipeSuitePassesAgainstCastellan(String suite) {
    CliToolResult run =
        CLIENT.run(
            CuratorRecipeRunner.class.getName(),
            List.of("127.0.0.1:" + PORT, suite),
            List.of(),
            false);
    assertEquals(0, run.exitCode(), () -> run.out() + run.err());
    assertTrue(run.lines().size() > 4, run::out);
  }
}
