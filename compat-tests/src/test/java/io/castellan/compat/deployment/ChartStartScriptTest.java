package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the chart's start.sh on the files of a temporary directory, up to the start of the server.
 */
@EnabledOnOs(OS.LINUX)
class ChartStartScriptTest {
  private static final String ZOOKEEPER = "ZOO_SERVERS=castellan-0.headless";
  private static final String KRAFT = "KAFKA_PROCESS_ROLES=broker,controller";

  private final Path root;

  ChartStartScriptTest(@TempDir Path root) throws IOException {
    this.root = root;
    String script = Files.readString(RenderedHelmChart.DIRECTORY.resolve("files/start.sh"));
    write("start.sh", script.replaceAll("/(etc/castellan|run/castellan|var/lib)\\b", ".$0"));
    write("etc/castellan/chart/broker-count", "2");
    assertTrue(write("bin/castellan-entrypoint", "#!/bin/sh\nenv\n").toFile().setExecutable(true));
    for (String volume :
        List.of("var/lib/castellan", "var/lib/zookeeper", "var/lib/metadata", "run/castellan")) {
      Files.createDirectories(root.resolve(volume));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {ZOOKEEPER, KRAFT})
  void volumeRefusesAnotherQuorumSize(String mode) {
    start(mode).output();

    assertRefuses(start(mode, "QUORUM_SIZE=3"), "Set replicaCount=1");
    start(mode).output();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void volumeOfTheThirdChartRefusesAnotherQuorumSize(int size) throws IOException {
    write("var/lib/zookeeper/log/version-2/log.1", "");
    if (size == 3) {
      write("var/lib/zookeeper/data/version-2/currentEpoch", "1");
    }

    assertRefuses(start(ZOOKEEPER, "QUORUM_SIZE=" + (size + 2)), "Set replicaCount=" + size);
    start(ZOOKEEPER, "QUORUM_SIZE=" + size).output();
  }

  @ParameterizedTest
  @ValueSource(strings = {ZOOKEEPER, KRAFT})
  void podBeyondBrokerCountDoesNotStart(String mode) {
    assertRefuses(start(mode, "POD_NAME=castellan-2"), "Scale the StatefulSet back");
  }

  @Test
  void furtherPodHasNoVote() {
    String zooKeeper = start(ZOOKEEPER, "POD_NAME=castellan-1").output();
    String kraft =
        start(KRAFT, "POD_NAME=castellan-1", "KAFKA_LISTENERS=CLIENT://:9092,CONTROLLER://:9095")
            .output();

    assertTrue(
        zooKeeper.contains(ZOOKEEPER + ",castellan-1.headless:2888:3888:observer::2\n"), zooKeeper);
    assertTrue(kraft.contains("KAFKA_PROCESS_ROLES=broker\n"), kraft);
    assertTrue(kraft.contains("KAFKA_LISTENERS=CLIENT://:9092\n"), kraft);
  }

  @Test
  void podGrowsItsClaimsWithItsOwnToken() throws IOException {
    write("etc/castellan/chart/resize.sh", "echo $CASTELLAN_ACCOUNT_DIR $1 $2 >arguments");
    write("etc/castellan/chart/resize.jq", "program");
    write("etc/castellan/chart/volumes.json", "sets");
    Path arguments = write("arguments", "");

    start(KRAFT).output();

    Await.until(
        "resize.sh to run",
        () -> Files.readString(arguments).equals("./etc/castellan/rollout program sets\n"));
  }

  @Test
  void podExitsIfTlsKeyDoesNotMatchCertificate() throws IOException {
    ThirdParty.require(
        ExternalCommand.of("openssl", "version").run().out().matches("(?s)OpenSSL [3-9].*"),
        "OpenSSL 3 is not installed");
    Path secret = Files.createDirectories(root.resolve("etc/castellan/tls"));
    new ChartCertificates(secret).issue(List.of("DNS:castellan"));
    Files.writeString(secret.resolve("tls.key"), Files.readString(secret.resolve("ca.key")));

    assertRefuses(start(ZOOKEEPER), "is not the unencrypted PEM key of tls.crt");
  }

  private ExternalCommand start(String... variables) {
    return ExternalCommand.of(
            "env", "-i", "-C", root.toString(), "PATH=bin:" + System.getenv("PATH"))
        .with("POD_NAME=castellan-0", "QUORUM_SIZE=1")
        .with(variables)
        .with("bash", "start.sh");
  }

  private Path write(String name, String text) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    return Files.writeString(file, text);
  }

  private static void assertRefuses(ExternalCommand start, String reason) {
    ExternalCommand.Result result = start.run();
    assertEquals(2, result.exitCode(), result.err());
    assertTrue(result.err().contains(reason), result.err());
  }
}
