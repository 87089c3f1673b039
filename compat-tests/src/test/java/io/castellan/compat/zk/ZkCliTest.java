package io.castellan.compat.zk;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheTool;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.TranscriptAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that every release of zkCli.sh prints the same output against Castellan as against Apache
 * ZooKeeper 3.9.6.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkCliTest {
  private static ZkServerPair servers;

  @BeforeAll
  static void start() {
    servers = new ZkServerPair("zkcli", "extendedTypesEnabled=true", "enforceQuota=true");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#zooKeeperShells")
  void zkCliOutputMatchesApache(ApacheRelease release) {
    try (ToolRunner tools = new ToolRunner(release)) {
      ZkServerPair.ResultPair<String> both = servers.onBoth(port -> transcript(tools, port));
      TranscriptAssertions.assertEqual("> ", both.apache(), both.castellan());
    }
  }

  private static String transcript(ToolRunner tools, int port) {
    return ZkCliTranscript.of(
        tools.runInteractive(
            ApacheTool.ZK_CLI,
            ZkCliScript.of(tools.release(), "/" + tools.release().id(), "127.0.0.1:" + port),
            "-server",
            "127.0.0.1:" + port));
  }
}
