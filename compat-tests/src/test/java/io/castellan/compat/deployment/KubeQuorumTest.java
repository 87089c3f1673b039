package io.castellan.compat.deployment;

import static io.castellan.compat.deployment.HelmRelease.SASL;
import static io.castellan.compat.deployment.HelmRelease.mode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.FullMatrix;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs only some of a release's pods, to see which of them form a quorum. */
@OnKubernetes
class KubeQuorumTest {
  private static final String STOP_AT_ONCE = "rollout: {waitSeconds: 0}";

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @Test
  void podIsReadyOnlyInAMajorityThatSharesItsPassword() {
    // No pod starts before the Secret exists.
    release.installCommand(SASL, STOP_AT_ONCE, "clusterSecret: nodes").output();
    patch("{replicas: 1}");
    KubeNamespace.await("one pod", () -> release.pods().size() == 1);
    namespace.putSecret("nodes", Map.of("password", "first"));
    release.awaitLog(0, "Refusing a Zoo");
    assertFalse(passes(0, "readinessProbe"));
    assertTrue(passes(0, "livenessProbe"));

    patch("{replicas: 2}");
    release.awaitReady(0, 1);

    namespace.putSecret("nodes", Map.of("password", "second"));
    patch("{replicas: 3}");
    release.awaitLog(0, "Rejected an unauthenticated quorum peer");
    assertFalse(passes(2, "readinessProbe"));

    release.exec(0, "bash", "-c", "kill -TERM 1").run();
    KubeNamespace.await("a restart", () -> lastExitCode(0).exists());
    assertEquals("143", lastExitCode(0).text());
  }

  @FullMatrix
  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void fiveVotersSurviveTheLossOfTwo(boolean kraft) {
    release.install(mode(kraft), STOP_AT_ONCE, "replicaCount: 5");

    patch("{replicas: 3, ordinals: {start: 2}}");
    release.awaitSettled();

    assertEquals(Set.of(2, 3, 4), release.pods().keySet());
    ChartClient client = release.client();
    KubeNamespace.await("three brokers", () -> client.brokers().size() == 3);
    client.produce("events", "a");
    assertEquals(List.of("a"), client.consume("events"));
  }

  @FullMatrix
  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void emptyPodsCannotOutvoteTheOnlyVoter(boolean kraft) {
    release.install(mode(kraft), STOP_AT_ONCE, "replicaCount: 1");
    ChartClient client = release.client();
    client.produce("events", "a");
    String refusal = release.upgradeCommand("replicaCount: 3").run().err();
    assertTrue(refusal.contains("Set replicaCount=1"), refusal);

    patch("{ordinals: {start: 1}}");
    release.awaitLog(1, "Scale the StatefulSet back");
    KubeNamespace.await("the voter to stop", () -> !release.pods().containsKey(0));
    release.upgradeCommand("brokerCount: 3").output();
    namespace.kubectl("delete", "pod", release.pod(1)).output();
    release.assertDrainCheckRefuses(
        release.upgradeCommand("brokerCount: 1"), "castellan drain 1 2 --execute");
    assertTrue(passes(1, "livenessProbe") && passes(2, "livenessProbe"));
    assertEquals(Set.of(), release.ready());

    patch("{ordinals: {start: 0}}");
    release.awaitReady(0, 1, 2);
    assertEquals(List.of("a"), client.at(release.host(2) + ":9092").consume("events"));
  }

  private void patch(String spec) {
    namespace.kubectl("patch", "statefulset/castellan", "--patch", "spec: " + spec).output();
  }

  private boolean passes(int ordinal, String probe) {
    YamlNode container =
        namespace.get("pod", release.pod(ordinal)).get("spec", "containers").items().get(0);
    return release.exec(ordinal).with(container.get(probe, "exec", "command").texts()).succeeds();
  }

  private YamlNode lastExitCode(int ordinal) {
    return namespace
        .get("pod", release.pod(ordinal))
        .get("status", "containerStatuses")
        .items()
        .get(0)
        .get("lastState", "terminated", "exitCode");
  }
}
