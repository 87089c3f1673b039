package io.castellan.compat.deployment;

import static io.castellan.compat.deployment.HelmRelease.AMQP;
import static io.castellan.compat.deployment.HelmRelease.mode;
import static java.util.Comparator.comparing;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ReleasedCastellanBuild;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Planned stops beside a pod that is unwell. */
@OnKubernetes
class KubeRolloutTest {
  private static final String WAITS = "waits before it stops: cannot stop now";
  private static final String BROKERS = "--selector=app.kubernetes.io/name=castellan";

  /** Kubernetes does not try to pull a name with capitals. */
  private static final String BAD_IMAGE = "Invalid";

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @ParameterizedTest(name = "kraft={0}")
  @ValueSource(booleans = {false, true})
  void noPlannedStopCostsAvailability(boolean kraft) {
    release.install(mode(kraft), AMQP);
    ChartLoad load = release.startLoad();

    evictBesideAFrozenPod(load);
    upgradeBesideAMissingPod(load);

    breakPod(1);
    release.rollback(1);
    load.assertNoOutage();
    load.verify();
  }

  /** The disruption budget does not know of the fault yet. */
  private void evictBesideAFrozenPod(ChartLoad load) {
    String evicted = release.containerIds().get(1);
    release.freeze(0);
    release.evict(1).output();
    release.awaitLog(1, WAITS);
    assertEquals(evicted, release.containerIds().get(1));
    release.thaw(0);
    release.awaitSettled();
    load.awaitProgress();
    load.longestPause(); // The frozen pod's clients have waited for it.
  }

  /** A finalizer keeps the pod from being replaced, as a dead node does. */
  private void upgradeBesideAMissingPod(ChartLoad load) {
    setFinalizers("[castellan.io/test]");
    try {
      namespace.kubectl("delete", "pod", release.pod(0), "--wait=false").output();
      KubeNamespace.await("the server to stop", () -> !release.exec(0, "true").succeeds());
      release.awaitReady(1, 2);
      assertTrue(release.evict(1).run().err().contains("disruption budget"));

      release.upgradeCommand("podAnnotations: {restart: once}").output();
      release.awaitLog(2, WAITS);
      load.verify();
      release.exec(2, "castellan-health").output();
    } finally {
      setFinalizers("null");
    }
    release.awaitSettled();
    load.assertNoOutage();
  }

  private void setFinalizers(String yaml) {
    namespace
        .kubectl("patch", "pod", release.pod(0), "--patch=metadata: {finalizers: " + yaml + "}")
        .output();
  }

  @Test
  void upgradeStartsAClusterThatIsDownAndAllPodsStopOnlyWhenTold() {
    release.installCommand(mode(true), "image: {repository: " + BAD_IMAGE + "}").output();
    KubeNamespace.await("the pods", () -> release.pods().size() == 3);
    release.upgrade();
    release.client().produce("events", "a");

    namespace.kubectl("delete", "pod", release.pod(0), release.pod(1), "--wait=false").output();
    KubeNamespace.await("one to wait", () -> (release.log(0) + release.log(1)).contains(WAITS));
    release.awaitSettled();

    namespace.kubectl("delete", "pods", BROKERS, "--grace-period=120", "--timeout=90s").output();
    release.awaitSettled();
    namespace.kubectl("scale", "statefulset/castellan", "--replicas=0").output();
    awaitNoPods();
    namespace.kubectl("scale", "statefulset/castellan", "--replicas=3").output();
    release.awaitSettled();
    namespace
        .kubectl("delete", "statefulset/castellan", "--cascade=foreground", "--timeout=90s")
        .output();
    release.upgrade();
    assertEquals(List.of("a"), release.client().consume("events"));

    breakPod(0);
    namespace.helm("uninstall", release.name()).output();
    awaitNoPods();
  }

  /** Karpenter deletes pods in this way when their machines expire together. */
  @ParameterizedTest(name = "rbac={0}")
  @ValueSource(booleans = {true, false})
  void podsThatAreDeletedTogetherTakeTurns(boolean rbac) {
    release.install(mode(rbac), "rollout: {rbac: " + rbac + "}");
    ChartLoad load = release.startLoad();

    namespace.kubectl("delete", "pods", BROKERS, "--grace-period=3600", "--wait=false").output();
    release.awaitSettled();

    List<YamlNode> pods =
        release.pods().values().stream().sorted(comparing(KubeRolloutTest::created)).toList();
    for (int i = 1; i < pods.size(); i++) {
      YamlNode previous = pods.get(i - 1).get("status", "containerStatuses").items().get(0);
      Instant started = Instant.parse(previous.get("state", "running", "startedAt").text());
      assertTrue(started.isBefore(created(pods.get(i))), "Two servers were down together");
    }
    load.assertNoOutage();
    load.verify();
  }

  @Test
  void deletingTheNamespaceStopsAllPods() {
    release.install(mode(true));
    List<YamlNode> pods = List.copyOf(release.pods().values());

    namespace.kubectl("delete", "namespace", namespace.name(), "--wait=false").output();

    awaitNoPods();
    pods.forEach(namespace::assertShutDown);
  }

  private static Instant created(YamlNode pod) {
    return Instant.parse(pod.get("metadata", "creationTimestamp").text());
  }

  private void awaitNoPods() {
    KubeNamespace.await("the pods to stop", () -> release.pods().isEmpty());
  }

  @Test
  void fourthChartWithABrokenPodIsUpgradedAsTheRefusalSays() {
    release.installReleased(ReleasedCastellanBuild.FOURTH, mode(true));
    ChartLoad load = release.startLoad();
    breakPod(0);
    String refusal = release.upgradeCommand().run().err();
    assertTrue(refusal.contains("--set rollout.manual=true, and delete castellan-0"), refusal);

    release.upgradeCommand("rollout: {manual: true}").output();
    namespace.kubectl("delete", "pod", release.pod(0)).output();
    release.awaitReady(0, 1, 2);
    release.upgrade("rollout: {manual: false}");
    load.assertNoOutage();
    load.verify();
  }

  /** Keeps a pod down until it is replaced. */
  private void breakPod(int ordinal) {
    namespace
        .kubectl("set", "image", "pod/" + release.pod(ordinal), "castellan=" + BAD_IMAGE)
        .output();
    KubeNamespace.await("the pod to fail", () -> !release.ready().contains(ordinal));
  }
}
