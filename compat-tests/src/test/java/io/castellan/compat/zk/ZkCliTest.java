package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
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
  private static ApacheAndCastellanZkServers servers;

  @BeforeAll
  static void start() {
    servers = new ApacheAndCastellanZkServers("extendedTypesEnabled=true", "enforceQuota=true");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#zooKeeperShells")
  void zkCliOutputMatchesApache(ApacheRelease release) throws Exception {
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(release)) {
      String transcript =
          servers.assertSameTranscript(
              "zkcli-" + release.version() + "-server", port -> transcript(tools, port));
      assertTrue(transcript.contains("> quit"), "the shell ended early");
    }
  }

  private static String transcript(ApacheCliToolRunner tools, int port) {
    return ZkCliOutputNormalizer.of(
        tools.runInteractive(
            ApacheCliTool.ZK_CLI,
            ZkCliScriptBuilder.of(tools.release(), "/" + tools.release().id(), "127.0.0.1:" + port),
            "-server",
            "127.0.0.1:" + port));
  }
}
