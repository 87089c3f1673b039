package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs castellan-resize with the arguments that the chart renders without lookup, and a stand-in
 * for curl. {@link KubeVolumesTest} runs it on Kubernetes.
 */
class HelmResizeTest {
  private static final String CURL =
      """
      #!/usr/bin/env bash
      cd "${0%/*}" && read -r
      case $* in
        *rolebindings/*) touch revoked ;;
        *dryRun*) [ "$CLUSTER" != fixed ] || { echo '{"message": "must support resize"}'; exit 22; } ;;
        *PATCH*data-castellan-0) echo -n "grow " >>changes ;;
        *DELETE*Orphan*) echo -n replace >>changes ;;
        *http_code*) echo 404 ;;
        *statefulsets/*) [ "$CLUSTER" != down ] && cat set.json ;;
        *claims/data-*) cat claim.json ;;
        *) echo '{"kind": "Status", "code": 404}' ;;
      esac
      """;

  private static final String SET =
      """
      {"spec": {
        "selector": {"matchLabels": {"app.kubernetes.io/name": "castellan",
          "app.kubernetes.io/instance": "castellan", "castellan.io/ensemble-size": "%s"}},
        "volumeClaimTemplates": [%s, %s]}}
      """;

  private static RenderedHelmChart chart;

  @BeforeAll
  static void render() {
    RenderedHelmChart.assumeHelmIsInstalled();
    ThirdParty.require(ExternalCommand.of("jq", "--version").succeeds(), "jq is not installed");
    chart = RenderedHelmChart.of("persistence: {size: 1024Gi}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          resize   | normal | 1Ti            | 1Ti | ''           | ''
          resize   | normal | 1T             | 1T  | grow replace | ''
          resize   | normal | 1181116006400m | 2Ti | replace      | ''
          resize   | normal | 1Ti            | 1e9 | grow         | ''
          resize   | normal | 1100G          | 1Gi | ''           | cannot shrink
          resize   | fixed  | 1Gi            | 1Gi | ''           | must support resize
          resize   | fixed  | 1Ti            | 1Gi | ''           | ''
          resize   | class  | 1Gi            | 1Gi | ''           | cannot change its class
          resize   | voters | 1Gi            | 1Gi | ''           | another replicaCount
          rollback | normal | 2Ti            | 2Ti | replace      | ''
          rollback | down   | 2Ti            | 2Ti | ''           | ''
          """)
  void changesOnlyWhatItCan(
      String job,
      String cluster,
      String template,
      String claim,
      String changes,
      String error,
      @TempDir Path directory)
      throws IOException {
    String storageClass = cluster.equals("class") ? "fast" : "";
    assertTrue(Files.writeString(directory.resolve("curl"), CURL).toFile().setExecutable(true));
    Files.writeString(directory.resolve("token"), "token");
    Files.writeString(directory.resolve("namespace"), "streams");
    Files.writeString(directory.resolve("claim.json"), claim("data-castellan-0", claim, ""));
    Files.writeString(
        directory.resolve("set.json"),
        SET.formatted(
            cluster.equals("voters") ? 5 : 3,
            claim("data", template, storageClass),
            claim("zookeeper", "2Gi", storageClass)));
    Path log = Files.createFile(directory.resolve("changes"));
    YamlNode pod = chart.named("Job", "castellan-" + job).get("spec", "template", "spec");
    List<String> args = pod.get("containers").items().get(0).get("args").texts();

    ExternalCommand.Result result =
        ExternalCommand.of("env", "PATH=" + directory + ":" + System.getenv("PATH"))
            .with("CASTELLAN_ACCOUNT_DIR=" + directory, "CLUSTER=" + cluster)
            .with(CastellanLauncher.home() + "/config/docker/bin/castellan-resize")
            .with(args.subList(args.indexOf("resize") + 1, args.size()))
            .run();

    assertEquals(error.isEmpty() ? 0 : 1, result.exitCode(), result.toString());
    assertTrue(
        error.isEmpty() ? result.err().isEmpty() : result.err().contains(error), result.err());
    assertEquals(changes, Files.readString(log).strip());
    assertTrue(Files.exists(directory.resolve("revoked")));
  }

  @Test
  void rightsNameTheirObjectsAndCanBeTurnedOff() {
    for (YamlNode rule : chart.named("Role", "castellan-resize").get("rules").items()) {
      assertFalse(rule.get("resourceNames").items().isEmpty(), rule.text());
    }
    assertEquals(List.of(), RenderedHelmChart.of("rollout: {rbac: false}").all("Role"));
  }

  private static String claim(String name, String size, String storageClass) {
    return """
        {"kind": "PersistentVolumeClaim", "metadata": {"name": "%s"}, "status": {"phase": "Bound"},
         "spec": {"resources": {"requests": {"storage": "%s"}}, "storageClassName": "%s"}}
        """
        .formatted(name, size, storageClass);
  }
}
