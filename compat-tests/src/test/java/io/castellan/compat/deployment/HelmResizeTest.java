package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the resize hook as the chart renders it without lookup, with a stand-in for curl. {@link
 * KubeVolumesTest} runs it on Kubernetes.
 */
class HelmResizeTest {
  private static final String CURL =
      """
      #!/usr/bin/env bash
      cd "${0%/*}" && read -r
      case $* in
        *dryRun*) [ "$CLUSTER" != fixed ] || { echo '{"message": "must support resize"}'; exit 22; } ;;
        *PATCH*Delete=false,Prune=false*data-castellan-0) echo -n "keep " >>changes ;;
        *PATCH*1024Gi*data-castellan-0) echo -n "grow " >>changes ;;
        *--request*) echo "$*" >>changes ;;
        *statefulsets/*) [ "$CLUSTER" != down ] && cat set.json ;;
        *claims/data-*) cat claim.json ;;
        *) echo '{"kind": "Status", "code": 404}' ;;
      esac
      """;

  private static final String SET =
      """
      {"metadata": {"annotations": {%s}}, "spec": {
        "selector": {"matchLabels": {"app.kubernetes.io/name": "castellan",
          "app.kubernetes.io/instance": "castellan", "castellan.io/ensemble-size": "%s"}},
        "volumeClaimTemplates": [%s, %s]}}
      """;

  private static RenderedHelmChart plain;
  private static RenderedHelmChart raised;

  @BeforeAll
  static void render() {
    RenderedHelmChart.assumeHelmIsInstalled();
    ThirdParty.require(ExternalCommand.of("jq", "--version").succeeds(), "jq is not installed");
    plain = RenderedHelmChart.of("persistence: {size: 1024Gi}");
    raised = RenderedHelmChart.of("persistence: {size: 1024Gi, initialSizes: {data: 1.1Gi}}");
  }

  /** The last upgrade's size is empty if chart 0.5 has installed the StatefulSet. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          plain  | normal | 1Ti            | ''  | 1Ti | keep      | ''
          plain  | marked | 1Ti            | 1Ti | 1Ti | ''        | ''
          plain  | normal | 1T             | ''  | 1T  | keep      | persistence.initialSizes.data=1T
          raised | normal | 1T             | ''  | 1T  | keep      | persistence.initialSizes.data=1T
          raised | normal | 1181116006400m | ''  | 2Gi | keep grow | ''
          raised | marked | 1181116006400m | 2Gi | 2Ti | ''        | ''
          plain  | marked | 1Ti            | ''  | 1e9 | grow      | ''
          plain  | marked | 1100G          | ''  | 1Gi | ''        | cannot shrink
          raised | marked | 1181116006400m | 2Ti | 2Ti | ''        | cannot shrink
          raised | fixed  | 1181116006400m | ''  | 1Gi | keep      | must support resize
          raised | fixed  | 1181116006400m | 1Ti | 1Gi | keep      | ''
          raised | class  | 1181116006400m | ''  | 1Gi | keep      | cannot change its class
          raised | voters | 1181116006400m | ''  | 1Gi | keep      | another replicaCount
          plain  | down   | 1Ti            | ''  | 1Ti | ''        | ''
          raised | down   | 1181116006400m | ''  | 1Gi | ''        | cannot read
          """)
  void changesOnlyClaimsAndOnlyIfAllChecksPass(
      String chart,
      String cluster,
      String template,
      String lastSize,
      String claim,
      String changes,
      String error,
      @TempDir Path directory)
      throws IOException {
    YamlNode job = (chart.equals("plain") ? plain : raised).named("Job", "castellan-resize");
    YamlNode container = job.get("spec", "template", "spec", "containers").items().get(0);
    ExternalCommand command = inCluster(directory, cluster, template, lastSize, claim);
    for (YamlNode variable : container.get("env").items()) {
      command = command.with(variable.get("name").text() + "=" + variable.get("value").text());
    }

    ExternalCommand.Result result = command.with(inImage(container.get("args").texts())).run();

    assertEquals(error.isEmpty() ? 0 : 1, result.exitCode(), result.toString());
    assertTrue(
        error.isEmpty() ? result.err().isEmpty() : result.err().contains(error), result.err());
    assertEquals(changes, Files.readString(directory.resolve("changes")).strip());
  }

  @Test
  void podsGrowNewClaimsOnlyIfTheTemplatesAreTooSmall(@TempDir Path directory) throws IOException {
    assertFalse(plain.named("ConfigMap", "castellan-start").get("data", "resize.sh").exists());
    assertFalse(plain.named("Role", "castellan-rollout").text().contains("volumeclaims"));
    assertTrue(raised.named("Role", "castellan-rollout").text().contains("data-castellan-2"));

    YamlNode files = raised.named("ConfigMap", "castellan-start").get("data");
    inCluster(directory, "marked", "1181116006400m", "1Ti", "1181116006400m")
        .with(inImage(List.of("bash", "-c", files.get("resize.sh").text(), "resize.sh")))
        .with(files.get("resize.jq").text(), files.get("volumes.json").text())
        .output();

    assertEquals("grow", Files.readString(directory.resolve("changes")).strip());
  }

  /** Kubernetes refuses any other templates, and only deleting the StatefulSet would help. */
  @Test
  void raisedSizesLeaveTheClaimTemplatesOfTheLastRelease(@TempDir Path directory) {
    String dedicated = "kraft: {enabled: true, dedicatedControllers: true}\n";
    RenderedHelmChart released =
        RenderedHelmChart.of(
            RenderedHelmChart.export(ReleasedCastellanBuild.LAST, directory), dedicated);
    RenderedHelmChart grown =
        RenderedHelmChart.of(
            dedicated
                + """
                persistence:
                  {size: 50Gi, metadataSize: 5Gi, initialSizes: {data: 20Gi, metadata: 4Gi, controller: 4Gi}}
                controller: {persistence: {size: 6Gi}}
                """);

    for (String set : List.of("castellan", "castellan-controller")) {
      assertEquals(
          released.named("StatefulSet", set).get("spec", "volumeClaimTemplates"),
          grown.named("StatefulSet", set).get("spec", "volumeClaimTemplates"));
    }
    assertEquals(
        new YamlNode(Map.of("castellan.io/metadata-size", "6Gi")),
        grown.named("StatefulSet", "castellan-controller").get("metadata", "annotations"));
  }

  @Test
  void raisingASizeRestartsNoPodAndArgoCdPrunesNone() {
    YamlNode template = raised.statefulSetSpec().get("template");
    assertEquals(plain.statefulSetSpec().get("template"), template);
    assertEquals(
        "Prune=false",
        template.get("metadata", "annotations", "argocd.argoproj.io/sync-options").text());
  }

  @Test
  void rightsNameTheirObjectsDeleteNothingAndCanBeTurnedOff() {
    for (YamlNode rule : raised.named("Role", "castellan-resize").get("rules").items()) {
      assertFalse(rule.get("resourceNames").items().isEmpty(), rule.text());
      boolean claims = rule.get("resources").texts().equals(List.of("persistentvolumeclaims"));
      assertEquals(claims ? List.of("get", "patch") : List.of("get"), rule.get("verbs").texts());
    }
    assertEquals(List.of(), RenderedHelmChart.of("rollout: {rbac: false}").all("Role"));
  }

  /** Returns an "env" command under which curl finds one StatefulSet and one claim. */
  private static ExternalCommand inCluster(
      Path directory, String cluster, String template, String lastSize, String claim)
      throws IOException {
    String storageClass = cluster.equals("class") ? "fast" : "";
    String mark = cluster.equals("marked") ? "\"argocd.argoproj.io/sync-options\": \"x\"" : "";
    assertTrue(Files.writeString(directory.resolve("curl"), CURL).toFile().setExecutable(true));
    Files.writeString(directory.resolve("token"), "token");
    Files.writeString(directory.resolve("namespace"), "streams");
    Files.writeString(directory.resolve("claim.json"), claim("data-castellan-0", mark, claim, ""));
    Files.writeString(
        directory.resolve("set.json"),
        SET.formatted(
            lastSize.isEmpty() ? "" : "\"castellan.io/data-size\": \"" + lastSize + '"',
            cluster.equals("voters") ? 5 : 3,
            claim("data", "", template, storageClass),
            claim("zookeeper", "", "2Gi", storageClass)));
    Files.createFile(directory.resolve("changes"));
    return ExternalCommand.of("env", "PATH=" + directory + ":" + System.getenv("PATH"))
        .with("CASTELLAN_ACCOUNT_DIR=" + directory, "CLUSTER=" + cluster);
  }

  private static List<String> inImage(List<String> words) {
    String scripts = CastellanLauncher.home() + "/config/docker/bin";
    return words.stream().map(word -> word.replace("/opt/castellan/docker", scripts)).toList();
  }

  private static String claim(String name, String annotations, String size, String storageClass) {
    return """
    {"kind": "PersistentVolumeClaim", "metadata": {"name": "%s", "annotations": {%s}},
     "status": {"phase": "Bound"},
     "spec": {"resources": {"requests": {"storage": "%s"}}, "storageClassName": "%s"}}
    """
        .formatted(name, annotations, size, storageClass);
  }
}
