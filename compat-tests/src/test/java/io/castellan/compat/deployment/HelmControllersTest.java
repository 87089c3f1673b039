package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Renders the chart with dedicated controllers. {@link KubeControllersTest} runs them. */
class HelmControllersTest {
  private static final String DEDICATED = "kraft: {enabled: true, dedicatedControllers: true}\n";

  @BeforeAll
  static void requireHelm() {
    RenderedHelmChart.assumeHelmIsInstalled();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          false | kraft: {dedicatedControllers: true}         | kraft.enabled is false
          false | controller: {jvmOptions: -Xmx1g}            | controller.jvmOptions is set
          true  | brokerCount: 2                              | topics get 3 replicas
          true  | controller: {replicaCount: 3}               | replicaCount
          true  | controller: {config: {ssl.key.password: x}} | controller.config sets
          """)
  void rejectsInvalidValues(boolean dedicated, String values, String error) {
    ExternalCommand.Result result =
        RenderedHelmChart.template((dedicated ? DEDICATED : "") + values).run();

    assertNotEquals(0, result.exitCode());
    assertTrue(result.err().contains(error), result.err());
  }

  @Test
  void controllersHaveTheirOwnValuesAndNoClients() {
    RenderedHelmChart chart =
        RenderedHelmChart.of(
            DEDICATED
                + """
                amqp: {enabled: true, existingSecret: user}
                priorityClassName: high
                nodeSelector: {disk: large}
                affinity: {nodeAffinity: {}}
                controller:
                  nodeSelector: {pool: small}
                  persistence: {size: 7Gi, storageClass: fast}
                  podDisruptionBudget: {enabled: false}
                """);
    YamlNode set = chart.named("StatefulSet", "castellan-controller").get("spec");
    YamlNode pod = set.get("template", "spec");
    List<YamlNode> claims = set.get("volumeClaimTemplates").items();

    assertEquals("high", pod.get("priorityClassName").text());
    assertEquals("{pool=small}", pod.get("nodeSelector").text());
    assertEquals("{disk=large}", chart.podSpec().get("nodeSelector").text());
    assertEquals(Set.of("podAntiAffinity"), pod.get("affinity").entries().keySet());
    assertEquals(1, claims.size());
    assertEquals("7Gi", claims.get(0).get("spec", "resources", "requests", "storage").text());
    assertEquals("fast", claims.get(0).get("spec", "storageClassName").text());
    assertEquals(
        List.of(chart.named("PodDisruptionBudget", "castellan")), chart.all("PodDisruptionBudget"));
    assertFalse(pod.text().contains("AMQP"), pod.text());
    assertFalse(
        set.get("template", "metadata", "labels")
            .entries()
            .entrySet()
            .containsAll(
                chart.named("Service", "castellan").get("spec", "selector").entries().entrySet()));
    assertTrue(chart.named("Role", "castellan-rollout").text().contains("castellan-controller-2"));
    assertNotEquals(
        RenderedHelmChart.of("kraft: {enabled: true}").statefulSetSpec().get("selector"),
        chart.statefulSetSpec().get("selector"));
  }

  @Test
  void addingBrokersRestartsNoPodEvenIfThereWereFewerThanVoters() {
    String values =
        DEDICATED + "replicaCount: 5\nbrokerCount: %d\nexternal: {enabled: true, hosts: %s}";
    RenderedHelmChart three = RenderedHelmChart.of(values.formatted(3, "[a, b, c]"));
    RenderedHelmChart four = RenderedHelmChart.of(values.formatted(4, "[a, b, c, d]"));

    assertEquals(three.statefulSetSpec().get("template"), four.statefulSetSpec().get("template"));
    assertEquals(
        three.named("StatefulSet", "castellan-controller"),
        four.named("StatefulSet", "castellan-controller"));
    assertEquals(2, three.all("PodDisruptionBudget").size());
  }

  @Test
  void longNameLeavesRoomForTheRevisionLabel() {
    assertEquals(
        List.of(52, 52),
        RenderedHelmChart.of(DEDICATED + "fullnameOverride: " + "a".repeat(41) + "-controller")
            .all("StatefulSet")
            .stream()
            .map(set -> set.get("metadata", "name").text())
            .distinct()
            .map(String::length)
            .toList());
  }
}
