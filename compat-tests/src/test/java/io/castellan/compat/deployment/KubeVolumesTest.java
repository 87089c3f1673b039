package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Grows and replaces the chart's volumes, with the steps of docs/guide/kubernetes-operations.md.
 */
@OnKubernetes
class KubeVolumesTest {
  private static final String SMALL =
      "persistence: {size: 1Gi, zookeeperSize: 1Gi, metadataSize: 1Gi}";
  private static final String OF_SERVERS = "--selector=app.kubernetes.io/name=castellan";

  @RegisterExtension final KubeNamespace namespace = new KubeNamespace();
  private final HelmRelease release = namespace.release("castellan");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumesGrowAndLostOnesAreRefilledUnderLoad(boolean kraft) {
    String metadata = kraft ? "metadata" : "zookeeper";
    release.install(HelmRelease.mode(kraft), HelmRelease.AMQP, SMALL);
    ChartLoad load = release.startLoad();
    Map<Integer, String> containers = release.containerIds();
    String set = uid("statefulset/castellan");
    String size = canExpand() ? "2Gi" : "1Gi";
    String grown = "persistence: {size: %2$s, %1$sSize: %2$s}".formatted(metadata, size);

    release.upgrade(grown);
    assertEquals(Set.of(size), claimSizes());
    assertEquals(containers, release.containerIds());
    assertEquals(set, uid("statefulset/castellan"));
    load.assertNoOutage();

    lose(0, "data");
    lose(1, metadata);
    lose(2, "data", metadata);

    awaitClaimSizes(size);
    load.stop();
    load.verify();
    // A killed pod's address goes silent, so the clients' timeouts add to the failover.
    Duration pause = load.longestPause();
    assertTrue(pause.compareTo(Await.scaledTimeout(60)) < 0, "A write waited for " + pause);
  }

  @Test
  void growthCanBeRefusedRepeatedAndRolledBack() {
    release.installReleased("replicaCount: 1", SMALL);
    assumeTrue(canExpand(), "The default storage class cannot expand volumes");
    release.upgrade("persistence: {size: 1024Mi}");
    Map<Integer, String> containers = release.containerIds();
    String set = uid("statefulset/castellan");

    assertRefused("persistence: {size: 1G}", "persistence.size is 1G, but castellan has 1024Mi");
    assertRefused("persistence: {storageClass: other}", "cannot change its class");
    assertRefused("persistence: {enabled: false}", "persistence.enabled has changed");
    assertRefused("persistence: {size: 2Gi, resize: {enabled: false}}", "grows volumes is off");
    namespace.create(
        """
        apiVersion: v1
        kind: LimitRange
        metadata: {name: claims}
        spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 3Gi}}]}
        """);
    assertRefused(
        "persistence: {size: 2Gi, zookeeperSize: 4Gi}", "zookeeper-castellan-0 cannot grow");
    assertEquals(Set.of("1Gi"), claimSizes());
    assertEquals(set, uid("statefulset/castellan"));

    // Kubernetes refuses the new revision after the hook has run.
    String grown = "persistence: {size: 2Gi, zookeeperSize: 2Gi}";
    assertRefused(grown + "\npodAnnotations: {not valid: a}", "not valid");
    assertEquals(set, uid("statefulset/castellan"));
    release.upgrade(grown);
    assertRefused("persistence: {size: 1536Mi}", "castellan has 2Gi, and a volume cannot shrink");

    release.rollback(2);
    assertEquals(Set.of("2Gi"), claimSizes());

    ExternalCommand.Result atomic =
        release.upgradeCommand(grown, "podAnnotations: {not valid: a}").with("--atomic").run();
    assertTrue(atomic.err().contains("has been rolled back"), atomic.err());
    release.upgrade(grown, "brokerCount: 2");
    awaitClaimSizes("2Gi");
    assertEquals(containers.get(0), release.containerIds().get(0));
    assertFalse(namespace.kubectl("get", "rolebindings,secrets").output().contains("resize"));

    release.rollback(1);
    assertEquals(set, uid("statefulset/castellan"));
    assertEquals("1Gi 1Gi", templateSizes());
  }

  /** Takes the steps of Argo CD, which has no lookup, and then those of the manual. */
  @Test
  void volumesGrowWithoutLookupAndByHand() {
    apply(SMALL);
    assumeTrue(canExpand(), "The default storage class cannot expand volumes");
    Map<Integer, String> containers = release.containerIds();
    String set = uid("statefulset/castellan");

    String raised = "persistence: {size: 2Gi, zookeeperSize: 1Gi}";
    runHook("Also set persistence.initialSizes.data=1Gi", raised);
    assertEquals(Set.of("1Gi"), claimSizes());
    String initial = "persistence: {initialSizes: {data: 1Gi, zookeeper: 1Gi}}";
    runHook("data-castellan-0 now requests 2Gi", initial, raised);
    apply(initial, raised);
    for (YamlNode object : namespace.get("pvc,pod", OF_SERVERS).get("items").items()) {
      assertTrue(object.get("metadata", "annotations").text().contains("Prune=false"));
    }

    namespace
        .kubectl("patch", "pvc", "data-castellan-0", "zookeeper-castellan-0", "-p")
        .with("{\"spec\": {\"resources\": {\"requests\": {\"storage\": \"3Gi\"}}}}")
        .output();
    apply(initial, "persistence: {size: 3Gi, zookeeperSize: 3Gi, resize: {enabled: false}}");
    assertEquals(Set.of("3Gi"), claimSizes());
    assertEquals(set, uid("statefulset/castellan"));

    namespace
        .kubectl("annotate", "pvc,pod", "-l", "app.kubernetes.io/instance=castellan", "--overwrite")
        .with("argocd.argoproj.io/sync-options=Delete=false,Prune=false")
        .output();
    namespace.kubectl("delete", "statefulset", "castellan", "--cascade=orphan").output();
    apply("persistence: {size: 500Mi, zookeeperSize: 500Mi}");
    assertEquals("500Mi 500Mi", templateSizes());
    assertEquals(containers, release.containerIds());
  }

  private void apply(String... values) {
    String manifests =
        release.templateCommand(values).with("--set=replicaCount=1", "--no-hooks").output();
    namespace.kubectl("apply", "--filename=-").withInput(manifests).output();
    release.awaitSettled();
  }

  private void runHook(String expectedLog, String... values) {
    String hook =
        release
            .templateCommand(values)
            .with("--set=replicaCount=1", "--show-only=templates/resize.yaml")
            .output();
    namespace.create(hook);
    KubeNamespace.await(
        "the hook to log: " + expectedLog,
        () -> namespace.kubectl("logs", "job/castellan-resize").run().out().contains(expectedLog));
    namespace.kubectl("delete", "--cascade=foreground", "--filename=-").withInput(hook).run();
  }

  private void awaitClaimSizes(String size) {
    KubeNamespace.await("all claims to request " + size, () -> claimSizes().equals(Set.of(size)));
  }

  private void lose(int ordinal, String... volumes) {
    String pod = release.pod(ordinal);
    List<String> claims = List.of(volumes).stream().map(name -> "pvc/" + name + "-" + pod).toList();
    List<String> lost = claims.stream().map(this::uid).toList();
    namespace.log("losing " + claims);

    namespace.kubectl("delete", "--wait=false").with(claims).output();
    namespace.kubectl("delete", "pod", pod, "--grace-period=1").output();
    release.awaitSettled();

    claims.forEach(claim -> assertFalse(lost.contains(uid(claim)), claim));
    ChartClient client = release.client();
    KubeNamespace.await(
        "full ISRs", () -> Set.copyOf(client.isrs(ChartLoad.TOPIC)).equals(Set.of("[0, 1, 2]")));
  }

  private void assertRefused(String values, String reason) {
    ExternalCommand.Result result = release.upgradeCommand(values).run();
    assertNotEquals(0, result.exitCode());
    assertTrue(result.toString().contains(reason), result.toString());
  }

  private boolean canExpand() {
    String name = namespace.get("pvc/data-castellan-0").get("spec", "storageClassName").text();
    return namespace
        .get("storageclass/" + name)
        .get("allowVolumeExpansion")
        .equals(new YamlNode(true));
  }

  private Set<String> claimSizes() {
    return Set.copyOf(List.of(sizes("pvc", ".items").split(" ", -1)));
  }

  private String templateSizes() {
    return sizes("statefulset/castellan", ".spec.volumeClaimTemplates");
  }

  private String sizes(String resource, String claims) {
    return namespace
        .kubectl(
            "get",
            resource,
            "--output=jsonpath={" + claims + "[*].spec.resources.requests.storage}")
        .output();
  }

  private String uid(String resource) {
    return namespace.get(resource).get("metadata", "uid").text();
  }
}
