package io.castellan.compat.deployment;

import static io.castellan.compat.deployment.HelmRelease.AMQP;
import static io.castellan.compat.deployment.HelmRelease.PASSWORD;
import static io.castellan.compat.deployment.HelmRelease.SASL;
import static io.castellan.compat.deployment.HelmRelease.TLS;
import static io.castellan.compat.deployment.HelmRelease.mode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.FullMatrix;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Installs, upgrades, rolls back, grows and shrinks a release. */
@OnKubernetes
class KubeLifeCycleTest {
  private static final String ZONE = "topology.kubernetes.io/zone";

  /** Works on nodes without zones too. */
  private static final String ZONES =
      """
      zones: {enabled: true}
      podLabels: {%1$s: somewhere}
      topologySpreadConstraints: [{topologyKey: %1$s, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
      """
          .formatted(ZONE);

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void lastReleaseUpgradesAndRollsBackUnderLoad(boolean kraft) {
    release.installReleased(mode(kraft), AMQP);
    ChartLoad load = release.startLoad();

    release.upgrade();
    assertStartedOnce(HelmRelease.image());
    load.assertNoOutage();
    load.verify();

    Map<Integer, YamlNode> upgraded = release.pods();
    release.rollback(1);
    upgraded.values().forEach(namespace::assertShutDown);
    assertStartedOnce(HelmRelease.releasedImage());
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void upgradeNotesLeadToTheShortWaitAndBack() {
    release.installReleased(mode(true), "{replicaCount: 1, persistence: {size: 1Gi}}");
    release.castellan("topic", "create", "kept").output();
    YamlNode set = namespace.get("statefulset/castellan").get("metadata", "uid");

    // With the old image, whose own hook would delete the StatefulSet.
    String oldTag = HelmRelease.releasedImage().replaceFirst(".*:", "--set-string=image.tag=");
    String oldRepository = HelmRelease.releasedImage().replaceFirst(":[^:]*$", "");
    String notes =
        release
            .upgradeCommand("persistence: {size: 2Gi}")
            .with(oldTag, "--set=image.repository=" + oldRepository)
            .output();
    assertTrue(notes.contains("rollout.waitSeconds is 86400"), notes);
    assertTrue(namespace.get("pvc/data-castellan-0").get("spec").text().contains("storage=2Gi"));
    release.awaitSettled();

    release.upgradeCommand().with("--reuse-values=false", "--reset-then-reuse-values").output();
    release.awaitSettled();
    assertEquals(
        "720",
        namespace.get("pod/castellan-0").get("spec", "terminationGracePeriodSeconds").text());

    release.downgrade("persistence: {size: 1Gi}");
    assertEquals(set, namespace.get("statefulset/castellan").get("metadata", "uid"));
    assertTrue(release.castellan("topic", "list").output().contains("kept"));
  }

  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void securedReleaseGrowsAndShrinksUnderLoad(boolean kraft) {
    int firstPort = 30100 + Math.floorMod(namespace.name().hashCode(), 2600);
    release.install(
        mode(kraft),
        TLS,
        SASL,
        AMQP,
        ZONES,
        "schemaRegistry: {enabled: true}",
        "external: {enabled: true, firstNodePort: " + firstPort + "}");
    assertStartedOnce(HelmRelease.image());
    Map<Integer, String> voters = release.containerIds();
    ChartLoad load = release.startLoad();
    ChartClient client = release.client();
    assertAdmitsOnlyItsUsers(client);
    release.exec(0, "rabbitmqctl", "add_vhost", "shop").output();

    release.upgrade("brokerCount: 5");
    release.castellan("rebalance", "--execute").output();
    List<String> isrs = client.isrs(ChartLoad.TOPIC);
    assertTrue(isrs.toString().contains("3") && isrs.toString().contains("4"), isrs.toString());
    ChartClient outside = assertAdvertisesNodePortsAndZones(client, firstPort);
    release
        .exec(
            0,
            "curl",
            "-fsS",
            "--cacert",
            "/etc/castellan/tls/ca.crt",
            "--config",
            "-",
            "https://" + release.host(4) + ":15671/api/vhosts/shop")
        .withInput("user = admin:" + ClientPodMain.AMQP_PASSWORD)
        .output();
    assertTrue(release.exec(4, "rabbitmqctl", "list_vhosts").output().contains("shop"));

    release.assertDrainCheckRefuses(release.upgradeCommand("brokerCount: 3"), "Broker 3 still has");
    assertEquals("5", namespace.get("statefulset/castellan").get("spec", "replicas").text());
    release.castellan("drain", "3", "4", "--execute").output();
    YamlNode removed = namespace.get("pod", release.pod(4));
    release.upgrade("brokerCount: 3");
    namespace.assertShutDown(removed);
    assertEquals(voters, release.containerIds());
    load.assertNoOutage();

    // Like a machine that loses power, it closes no connection.
    release.freeze(2);
    load.awaitProgress();
    outside.produce("outside", "b");
    release.kill(2);
    release.awaitSettled();
    KubeNamespace.await(
        "full ISRs", () -> Set.copyOf(client.isrs(ChartLoad.TOPIC)).equals(Set.of("[0, 1, 2]")));
    load.verify();
    assertEquals(List.of("a", "b"), outside.consume("outside"));
    assertFalse(namespace.kubectl("logs", release.pod(0)).output().contains("s3cret"));
  }

  /** Chart 0.3 has no observers, and its single ZooKeeper server is standalone. */
  @FullMatrix
  @ParameterizedTest(name = "kraft={0} voters={1}")
  @CsvSource({"false, 1", "true, 1", "false, 3"})
  void thirdChartUpgradesGrowsAndRollsBack(boolean kraft, int voters) {
    release.installReleased(ReleasedCastellanBuild.THIRD, mode(kraft), "replicaCount: " + voters);
    ChartClient client = release.client();
    client.produce("events", "a");
    if (!kraft) {
      // By these files, start.sh tells the size of the ensemble.
      String files =
          release.exec(0, "find", "/var/lib/zookeeper/data", "/var/lib/zookeeper/log").output();
      assertTrue(files.contains("/log/version-2/log."), files);
      assertEquals(voters == 3, files.contains("/data/version-2/currentEpoch"), files);
    }

    release.upgrade();
    release.upgrade("brokerCount: " + (voters + 1));
    release.upgrade("podAnnotations: {restart: once}");
    client.at(release.host(voters) + ":9092").produce("events", "b");

    release.upgrade("brokerCount: " + voters);
    release.rollback(1);
    client.produce("events", "c");
    assertEquals(List.of("a", "b", "c"), client.consume("events"));

    release.upgrade();
    assertEquals(List.of("a", "b", "c"), client.consume("events"));
  }

  private void assertStartedOnce(String image) {
    for (YamlNode pod : release.pods().values()) {
      YamlNode status = pod.get("status", "containerStatuses").items().get(0);
      assertEquals(image, pod.get("spec", "containers").items().get(0).get("image").text());
      assertEquals("0", status.get("restartCount").text(), status.toString());
    }
  }

  private void assertAdmitsOnlyItsUsers(ChartClient admin) {
    admin
        .as("PLAIN", "admin", PASSWORD + "x")
        .assertCannotRead(ChartLoad.TOPIC, "SaslAuthenticationException");
    admin
        .at(release.host(0) + ":9093")
        .assertCannotRead(ChartLoad.TOPIC, "SaslAuthenticationException");
    admin
        .as("PLAIN", "alice", "alice-secret")
        .assertCannotRead(ChartLoad.TOPIC, "TopicAuthorizationException");
    ExternalCommand connect = admin.pod().exec("nc", "-z", "-w", "5", release.host(0));
    assertTrue(connect.with("9092").succeeds());
    assertFalse(connect.with("2181").succeeds());
  }

  /** Returns a client of the first node port, which has written "a" to the topic "outside". */
  private ChartClient assertAdvertisesNodePortsAndZones(ChartClient inside, int firstPort) {
    List<String> brokers = new ArrayList<>();
    release
        .pods()
        .forEach((id, pod) ->
            brokers.add(
                "%d %s:%d %s"
                    .formatted(
                        id,
                        pod.get("status", "hostIP").text(),
                        firstPort + id,
                        pod.get("metadata", "labels", ZONE).text())));
    // The certificate was issued before the pods had nodes.
    ChartClient outside =
        inside
            .at(brokers.get(0).split(" ", -1)[1])
            .with("ssl.endpoint.identification.algorithm", "");
    assertEquals(brokers, outside.brokers());
    outside.produce("outside", "a");
    return outside;
  }
}
