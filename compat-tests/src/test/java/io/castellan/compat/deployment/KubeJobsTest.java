package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Provisioning, backups, restores and {@code helm test} on a real cluster. */
@OnKubernetes
class KubeJobsTest {
  private static final String SINGLE = "replicaCount: 1";
  private static final String REGISTRY = "schemaRegistry: {enabled: true}";
  private static final String SCRAM = "SCRAM-SHA-512";
  private static final String PROVISIONING =
      """
      provisioning:
        enabled: true
        topics: [{name: '007', partitions: 2, config: {retention.ms: 2592000000}}]
        users: [{name: billing, existingSecret: billing}]
        acls: [{principal: billing, producer: true, consumer: true, topic: '007', group: billing}]
      """;

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void aFreshSecuredReleaseIsRestoredFromABackupTakenUnderLoad(boolean kraft) {
    namespace.putSecret("billing", Map.of("password", HelmRelease.PASSWORD));
    namespace.putSecret("zookeeper", Map.of("app", "app-secret"));
    namespace.putSecret("key", Map.of("key.pem", ExternalCommand.of("openssl", "genrsa").output()));
    String[] values = {
      kraft ? HelmRelease.mode(true) : "zookeeper: {existingSecret: zookeeper}",
      HelmRelease.TLS,
      HelmRelease.SASL,
      HelmRelease.AMQP,
      REGISTRY,
      PROVISIONING,
      "backup: {enabled: true, suspend: true, keepLast: 1, backoffLimit: 0, encryption: {existingSecret: key}}"
    };
    release.installCommand(values).with("--wait").output();
    ChartClient billing = release.client().as(SCRAM, "billing", HelmRelease.PASSWORD);
    billing.produce("007", "kept");
    registry("/subjects/007-value/versions")
        .with("--json", "{\"schema\": \"\\\"long\\\"\"}")
        .output();
    ChartLoad load = release.startLoad();
    runJob("backup", "first", true);
    ChartLoad.Acknowledged before = load.acknowledged();
    assertHas(runJob("backup", "second", true), "Removed 1 backup");
    load.stop();

    namespace.helm("uninstall", "castellan").output();
    String ofRelease = "--selector=app.kubernetes.io/instance=castellan";
    namespace.kubectl("delete", "pods,pvc", ofRelease, "--grace-period=1").output();
    release.installCommand(values).output();
    assertHas(runJob("backup", "empty", false), "has the backups of cluster", "nothing was pruned");
    helmTest(true);
    String restored = runJob("restore", "restore", true);

    assertEquals(!kraft, restored.matches("(?s).*Restored \\d+ znode.*"), restored);
    load.verifyRecords(release.client(), before);
    assertEquals(List.of("kept"), billing.consume("007"));
    assertHas(registry("/subjects/007-value/versions/1").output(), "long");
    assertHas(
        release.exec(0, "rabbitmqctl", "list_queues", "name", "type").output(), "load\tquorum");
    String tested = helmTest(true);
    assertHas(tested, "Kafka: ok", "AMQP: ok", "Schema registry: ok");
    assertEquals(!kraft, tested.contains("ZooKeeper: ok"), tested);
  }

  @Test
  void provisioningFollowsTheValuesAndDoesNotHoldUpARepair() {
    namespace.putSecret("billing", Map.of("password", "old"));
    release.install(SINGLE, HelmRelease.SASL, PROVISIONING);
    ChartClient old = release.client().as(SCRAM, "billing", "old");
    old.produce("007", "kept");

    namespace.putSecret("billing", Map.of("password", "new"));
    release.upgrade(
        "config: {num.partitions: 2}",
        "provisioning: {topics: [{name: '007', partitions: 3}], acls: []}");
    assertEquals(3, release.client().isrs("007").size());
    assertEquals(List.of("kept"), old.as(SCRAM, "billing", "new").consume("007"));
    assertThrows(IllegalStateException.class, () -> old.consume("007"));

    assertFalse(release.upgradeCommand(PROVISIONING).succeeds());
    assertHas(namespace.kubectl("logs", "job/castellan-provision").output(), "cannot be removed");

    String later = "provisioning: {topics: [{name: later}]}";
    release.upgradeCommand(later, "config: {num.partitions: wrong}").with("--no-hooks").output();
    release.awaitLog(0, "wrong");
    assertHas(release.upgradeCommand("config: {num.partitions: 4}").output(), "in the background");
    namespace
        .kubectl("delete", "pod", release.pod(0), "--grace-period=1", "--ignore-not-found")
        .output();
    KubeNamespace.await(
        "the topic",
        () -> release.ready().contains(0) && release.client().isrs("later").size() == 4);
  }

  @Test
  void helmTestNamesTheBrokenProtocol() {
    release.install(SINGLE, HelmRelease.AMQP, REGISTRY, "tests: {waitSeconds: 5}");
    assertHas(helmTest(true), "Kafka: ok", "ZooKeeper: ok", "AMQP: ok", "Schema registry: ok");
    assertEquals("", release.exec(0, "rabbitmqctl", "--silent", "list_queues").output().strip());
    assertEquals("[]", release.exec(0, "curl", "--silent", "localhost:8081/subjects").output());

    release.exec(0, "rabbitmqctl", "suspend_listeners").output();
    assertHas(helmTest(false), "Kafka: ok", "AMQP: FAILED", "Schema registry: ok");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{tls: {clientAuth: required}, sasl: {enabled: false, existingSecret: ''}}",
        "{sasl: {mechanisms: [SCRAM-SHA-256]}, kraft: {enabled: true}}"
      })
  void helmTestNeedsNoSuperUserAndLeavesNothing(String security) {
    release.install(
        SINGLE, HelmRelease.TLS, HelmRelease.SASL, HelmRelease.AMQP, REGISTRY, security);
    String tested = helmTest(true);
    assertHas(tested, "Kafka: ok", "AMQP: ok", "Schema registry: ok");
    assertEquals(!security.contains("kraft"), tested.contains("ZooKeeper: skipped"), tested);
    for (String kind : List.of("topic", "user", "acl")) {
      assertEquals("[]", release.castellan(kind, "list", "--json").output().strip(), kind);
    }
  }

  private ExternalCommand registry(String path) {
    return release
        .exec(0, "curl", "--silent", "--fail-with-body", "--cacert", "/etc/castellan/tls/ca.crt")
        .with(
            "--header",
            "Authorization: Basic "
                + Base64.getEncoder()
                    .encodeToString(
                        ("admin:" + HelmRelease.PASSWORD).getBytes(StandardCharsets.UTF_8)))
        .with("https://" + release.host(0) + ":8081" + path);
  }

  private String helmTest(boolean passes) {
    ExternalCommand.Result result = namespace.helm("test", "castellan", "--logs").run();
    namespace.log(result.out());
    assertEquals(passes, result.exitCode() == 0, result::toString);
    return result.out();
  }

  /** Creates a Job from one of the CronJobs, and returns its log. */
  private String runJob(String cronJob, String job, boolean succeeds) {
    namespace.kubectl("create", "job", job, "--from=cronjob/castellan-" + cronJob).output();
    KubeNamespace.await(
        "job " + job, () -> namespace.get("job/" + job).get("status", "conditions").exists());
    String log = namespace.kubectl("logs", "job/" + job).output();
    namespace.log(log);
    assertEquals(succeeds, namespace.get("job/" + job).get("status", "succeeded").exists(), log);
    return log;
  }

  private static void assertHas(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), () -> part + " is not in: " + text);
    }
  }
}
