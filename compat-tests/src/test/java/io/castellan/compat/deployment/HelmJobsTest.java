package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the chart renders for provisioning, backups and {@code helm test}. */
class HelmJobsTest {
  private static final String JOBS =
      """
      provisioning: {enabled: true, topics: [{name: '007', config: {retention.ms: 2592000000}}]}
      backup: {enabled: true}
      """;

  @BeforeAll
  static void requireHelm() {
    RenderedHelmChart.assumeHelmIsInstalled();
  }

  @Test
  void jobsRestartNoBrokerAndNeedNoNewDefaults(@TempDir Path directory) throws IOException {
    RenderedHelmChart chart = RenderedHelmChart.of(JOBS);
    RenderedHelmChart off = RenderedHelmChart.of("tests: {enabled: false}");
    assertEquals(off.statefulSetSpec(), chart.statefulSetSpec());
    assertEquals(List.of(), off.all("CronJob"));
    assertEquals(List.of(), off.all("Pod"));
    assertEquals(
        Map.of(
            "helm.sh/resource-policy", "keep",
            "argocd.argoproj.io/sync-options", "Delete=false,Prune=false",
            "kustomize.toolkit.fluxcd.io/prune", "disabled",
            "kapp.k14s.io/delete-strategy", "orphan"),
        chart.all("PersistentVolumeClaim").get(0).get("metadata", "annotations").value());
    YamlNode topic = file(chart).get("topics").items().get(0);
    assertEquals("007", topic.get("name").value());
    assertEquals("2592000000", topic.get("config", "retention.ms").text());

    ExternalCommand.of("cp", "-r", RenderedHelmChart.DIRECTORY + "/.", directory.toString())
        .output();
    Path defaults = directory.resolve("values.yaml");
    Files.writeString(
        defaults,
        Files.readString(defaults).replaceAll("(?m)^(provisioning|backup|tests):\n( .*\n)+", ""));
    RenderedHelmChart reused = RenderedHelmChart.of(directory, JOBS);
    for (String kind : List.of("Job", "CronJob", "Pod", "PersistentVolumeClaim")) {
      assertEquals(chart.all(kind), reused.all(kind));
    }
  }

  @Test
  void longNamesFitAndStayApart() {
    List<String> names = new ArrayList<>();
    for (String last : List.of("a", "b")) {
      RenderedHelmChart chart =
          RenderedHelmChart.of(
              JOBS.replace("topics:", "useHelmHooks: false, topics:")
                  + "fullnameOverride: "
                  + "x".repeat(51)
                  + last);
      Map.of("CronJob", 52, "Job", 63)
          .forEach((kind, limit) -> {
            for (YamlNode object : chart.all(kind)) {
              String name = object.get("metadata", "name").text();
              assertTrue(name.length() <= limit && !names.contains(name), name);
              names.add(name);
            }
          });
    }
    assertEquals(
        8,
        names.stream()
            .filter(name -> name.matches(".*-(provision|bind|backup|restore).*"))
            .count());
  }

  @Test
  void aBucketNeedsNoClaimAndNothingRestoresByItself() {
    RenderedHelmChart chart =
        RenderedHelmChart.of(
            "backup: {enabled: true, prefix: new, s3: {bucket: b}, restore: {prefix: old, extraArgs: ['a$(b)']}}");
    String backup = chart.named("CronJob", "castellan-backup").toString();
    YamlNode restore = chart.named("CronJob", "castellan-restore");

    assertEquals(List.of(), chart.all("PersistentVolumeClaim"));
    assertTrue(backup.contains("s3://b/new"), backup);
    assertFalse(backup.contains("(b)"), backup);
    assertTrue(restore.toString().matches("(?s).*\\Qa$$(b)\\E.*s3://b/old.*"), restore::toString);
    assertEquals("true", restore.get("spec", "suspend").text());
  }

  @Test
  void aPasswordBelongsToItsUserInEveryRevisionAndInTheConsole() {
    String values =
        """
        sasl: {enabled: true, existingSecret: users}
        console: {enabled: true, username: b, existingSecret: login}
        provisioning: {enabled: true, users: [%s{name: b, existingSecret: login, passwordKey: own-key}]}
        """;
    RenderedHelmChart before =
        RenderedHelmChart.of(values.replace("%s", "{name: a, existingSecret: a}, "));
    RenderedHelmChart after = RenderedHelmChart.of(values.replace("%s", ""));

    String path = file(after).get("users").items().get(0).get("passwordFile").text();
    String job = before.named("Job", "castellan-provision").toString();
    assertTrue(job.contains("key=own-key, path=" + Path.of(path).getFileName()), job);
    String console = after.named("Deployment", "castellan-console").toString();
    assertTrue(console.contains("key=own-key, path=password"), console);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          provisioning | topics: [{name: 7}]                                              | name
          provisioning | topics: [{name: a}, {name: a}]                                   | provisioning.topics has a twice
          provisioning | topics: [{name: a, replicationFactor: 4}]                        | topics[0].replicationFactor
          provisioning | topics: [{name: a, config: {retention.ms: 9223372036854775807}}] | config.retention.ms
          provisioning | users: [{name: a, existingSecret: a}]                            | sasl.enabled
          provisioning | acls: [{principal: a, topic: a, producer: true}]                 | acls.enabled
          backup       | schedule: daily                                                  | schedule
          backup       | schedule: 2 30 * * *                                             | backup.schedule has 30 in field 2
          backup       | timeZone: "+02:00"                                               | timeZone
          backup       | resources: {memory: 1Gi}                                         | resources
          backup       | extraArgs: [--exclude tmp]                                       | as one argument
          provisioning | topics: [{name: a.b}, {name: a_b}]                               | has a.b and a_b
          backup       | prefix: ../a                                                     | prefix
          backup       | s3: {region: a}                                                  | backup.s3.bucket is empty
          backup       | s3: {bucket: a}, persistence: {existingClaim: a}                 | backup.persistence
          tests        | clientCertificateSecret: a                                       | tls.clientAuth
          """)
  void aWrongValueIsNamed(String feature, String values, String expected) {
    ExternalCommand.Result result =
        RenderedHelmChart.template(feature + ": {enabled: true, " + values + "}").run();
    assertNotEquals(0, result.exitCode());
    assertTrue(result.err().contains(expected), result::err);
  }

  private static YamlNode file(RenderedHelmChart chart) {
    return YamlNode.parse(
        chart.named("ConfigMap", "castellan-jobs").get("data", "provisioning.json").text());
  }
}
