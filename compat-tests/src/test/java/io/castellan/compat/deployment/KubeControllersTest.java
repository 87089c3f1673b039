package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs releases with dedicated KRaft controllers. */
@OnKubernetes
class KubeControllersTest {
  private static final String DEDICATED = "kraft: {enabled: true, dedicatedControllers: true}";

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @Test
  void securedReleaseRollsItsControllersGrowsAndShrinksUnderLoad() {
    release.issueCertificate(
        "DNS:*.castellan-controller-headless." + namespace.name() + ".svc.cluster.local");
    release.install(
        DEDICATED,
        HelmRelease.TLS,
        HelmRelease.SASL,
        HelmRelease.AMQP,
        """
        zones: {enabled: true}
        podLabels: {topology.kubernetes.io/zone: a}
        external: {enabled: true, firstNodePort: 31692}
        # The default constraints need nodes that have a zone.
        topologySpreadConstraints: &any [{topologyKey: zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
        controller: {topologySpreadConstraints: *any}
        """);
    ChartLoad load = release.startLoad();
    Map<Integer, String> brokers = release.containerIds();

    // The rollout replaces this pod first, and needs its vote for the next two.
    namespace.kubectl("delete", "pvc", "metadata-castellan-controller-2", "--wait=false").output();
    release.upgrade("controller: {resources: {requests: {cpu: 10m}, limits: {memory: 512Mi}}}");
    release.upgrade("brokerCount: 4");
    assertEquals(4, release.client().brokers().size());
    release.castellan("drain", "3", "--execute").output();
    release.upgrade("brokerCount: 3");

    assertEquals(brokers, release.containerIds());
    load.assertNoOutage();
    load.stop();
    load.verify();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void switchIsRefusedAlsoWithoutLookup(boolean dedicated) {
    String values = "{replicaCount: 1, kraft: {enabled: true, dedicatedControllers: %s}}";
    String other = values.formatted(!dedicated);
    String reason = "kraft.dedicatedControllers is " + !dedicated;
    release.install(values.formatted(dedicated));
    release.castellan("topic", "create", "kept").output();

    assertRefused(release.upgradeCommand(other), reason);
    assertRefused(
        namespace
            .kubectl("apply", "--dry-run=server", "--filename=-")
            .withInput(render(other, "statefulset")),
        "castellan\" is invalid");
    namespace.create(render(other, "drain-check"));
    KubeNamespace.await(
        "the hook to refuse",
        () ->
            namespace
                .kubectl("logs", "job/castellan-is-drained")
                .run()
                .out()
                .contains("kraft.dedicatedControllers cannot be changed"));

    namespace.helm("uninstall", "castellan").output();
    KubeNamespace.await("the pods to stop", () -> release.pods().isEmpty());
    assertRefused(release.installCommand(other), reason);
    String manifests = render(other, "statefulset", "start-script", "services");
    namespace.create(manifests);
    release.awaitLog(0, "kraft.dedicatedControllers has changed");
    namespace.kubectl("delete", "--filename=-").withInput(manifests).output();

    release.install(values.formatted(dedicated));
    assertTrue(release.castellan("topic", "list").output().contains("kept"));
  }

  private String render(String values, String... templates) {
    return release
        .templateCommand(values)
        .with(
            List.of(templates).stream()
                .map(name -> "--show-only=templates/" + name + ".yaml")
                .toList())
        .output();
  }

  private static void assertRefused(ExternalCommand command, String reason) {
    ExternalCommand.Result result = command.run();
    assertNotEquals(0, result.exitCode());
    assertTrue(result.err().contains(reason), result.err());
  }
}
