package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.deployment.NetworkPolicies.NetworkPeer;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.yaml.snakeyaml.Yaml;

/**
 * Renders the chart's console, monitoring, network policies and certificates, and its example for
 * production.
 */
class HelmProductionTest {
  private static final Path CHART = RenderedHelmChart.DIRECTORY;
  private static final String JOB = "castellan/streams/castellan";
  private static final String SASL = "sasl: {enabled: true, existingSecret: users}\n";
  private static final List<Integer> PORTS =
      List.of(2181, 2888, 3888, 5671, 8048, 8081, 9092, 9093, 9094, 9095, 9404, 15671);

  @TempDir Path directory;

  @BeforeAll
  static void requireHelm() {
    RenderedHelmChart.assumeHelmIsInstalled();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          console: {enabled: false}                                     | console.enabled is false
          console: {ingress: {hostname: ""}}                            | hostname is empty
          console: {ingress: {hostname: "https://a"}}                   | hostname
          console: {config: {castellan.console.allow.anonymous: true}}  | which the chart manages
          console: {config: {castellan.console.alert.webhook.url: x}}   | console.configSecret
          sasl: {mechanisms: [SCRAM-SHA-512]}                           | console.username would log in with PLAIN
          metrics: {enabled: false}                                     | metrics.enabled is false
          metrics: {serviceMonitor: {enabled: false}}                   | metrics.jobName
          metrics: {serviceMonitor: {scrapeTimeout: 1m}}                | longer than the interval
          metrics: {prometheusRule: {disabledAlerts: [Down]}}           | disabledAlerts has Down
          jvmOptions: -Dcastellan.metrics.port=9404                     | metrics.port is 9404
          extraEnv: [{name: CASTELLAN_CONSOLE_LISTENER, value: x}]      | console listener
          networkPolicy: {enabled: false}                               | everyone could connect
          networkPolicy: {clients: {from: [{podSelector: {app: a}}]}}   | podSelector
          networkPolicy: {extraEgress: [{}]}                            | egress is not restricted
          tls: {existingSecret: own}                                    | tls.existingSecret is set too
          tls: {certManager: {renewBefore: 2160h}}                      | renewBefore must be shorter
          tls: {certManager: {issuerRef: {kind: ClusterIssuer}}}        | issuerRef has no name
          tls: {certManager: {issuerRef: {name: a, kind: Cluster}}}     | issuerRef.kind
          console: {username: castellan-node}                           | reserved for the nodes
          metrics: {prometheusRule: {alertLabels: {a-b: c}}}            | alertLabels
          networkPolicy: {extraIngress: [{ports: [{number: 9999}]}]}    | extraIngress
          networkPolicy: {clients: {from: [{ipBlock: {cidr: 10/8}}]}}   | cidr
          external: {enabled: true}                                     | tls.certManager.ipAddresses
          """)
  void rejectsInvalidValuesAndNamesTheCause(String values, String expectedError) {
    assertRejected(productionCommand(values), expectedError);
  }

  @Test
  void consoleNeedsALogin() {
    assertRejected(RenderedHelmChart.template("console: {enabled: true}"), "sasl.enabled is false");
  }

  @Test
  void consoleHasOnlyItsOwnPasswordAndTheCa() {
    YamlNode pod =
        production("console: {tls: {enabled: false}}")
            .named("Deployment", "castellan-console")
            .get("spec", "template", "spec");

    assertEquals(
        List.of(List.of("ca.crt", "tls.crt"), List.of("console")),
        pod.get("volumes").items().stream()
            .map(volume -> volume.get("secret"))
            .filter(YamlNode::exists)
            .map(secret ->
                secret.get("items").items().stream().map(item -> item.get("key").text()).toList())
            .toList());
  }

  @Test
  void consoleAndPoliciesRestartNoBroker() {
    assertEquals(
        RenderedHelmChart.of(SASL).statefulSetSpec(),
        RenderedHelmChart.of(SASL + "console: {enabled: true}\nnetworkPolicy: {enabled: true}")
            .statefulSetSpec());
  }

  /** That is what "helm upgrade --reuse-values" does. */
  @ParameterizedTest
  @EnumSource(from = "FOURTH")
  void featuresAreTheSameWithAReleasesDefaults(ReleasedCastellanBuild release) throws IOException {
    Path chart = directory.resolve("chart");
    ExternalCommand.of("cp", "-r", CHART.toString(), chart.toString()).output();
    Files.copy(
        RenderedHelmChart.export(release, directory).resolve("values.yaml"),
        chart.resolve("values.yaml"),
        StandardCopyOption.REPLACE_EXISTING);
    String values =
        SASL
            + """
            clusterSecret: nodes
            tls: {enabled: true, certManager: {enabled: true}}
            console: {enabled: true, ingress: {enabled: true, hostname: a.example.org}}
            networkPolicy: {enabled: true, allowExternalEgress: false}
            metrics:
              enabled: true
              serviceMonitor: {enabled: true}
              prometheusRule: {enabled: true}
              dashboard: {enabled: true}
            """;

    // The chart cannot tell this default from a value that the user has set.
    String kept = release == ReleasedCastellanBuild.FIFTH ? "rollout: {waitSeconds: 86400}" : "";

    assertEquals(RenderedHelmChart.of(values + kept), RenderedHelmChart.of(chart, values));
  }

  @Test
  void certificateHasEveryNameAndTheCaKeepsItsKey() {
    RenderedHelmChart chart =
        production("external: {enabled: true, hosts: [a.example.org, 192.0.2.1, '2001:db8::1']}");
    YamlNode certificate = chart.named("Certificate", "castellan").get("spec");
    List<String> names = certificate.get("dnsNames").texts();

    for (YamlNode set : chart.all("StatefulSet")) {
      assertTrue(
          names.contains(
              "*." + set.get("spec", "serviceName").text() + ".streams.svc.cluster.local"),
          names::toString);
      assertTrue(
          set.get("spec", "template", "spec", "volumes").items().stream()
              .anyMatch(volume ->
                  volume.get("secret", "secretName").equals(certificate.get("secretName"))));
    }
    assertTrue(
        names.containsAll(
            List.of(
                "castellan",
                "castellan.streams",
                "castellan-console.streams.svc",
                "a.example.org")));
    assertEquals(List.of("192.0.2.1", "2001:db8::1"), certificate.get("ipAddresses").texts());
    YamlNode ca = chart.named("Certificate", "castellan-ca").get("spec");
    assertEquals(
        ca.get("secretName"),
        chart
            .named("Issuer", certificate.get("issuerRef", "name").text())
            .get("spec", "ca", "secretName"));
    assertEquals("Never", ca.get("privateKey", "rotationPolicy").text());
  }

  @Test
  void ownIssuerReplacesTheChartsCa() {
    RenderedHelmChart chart =
        production("tls: {certManager: {issuerRef: {name: own, kind: ClusterIssuer}}}");

    assertEquals(List.of(), chart.all("Issuer"));
    assertEquals(
        List.of(YamlNode.parse("{name: own, kind: ClusterIssuer, group: cert-manager.io}")),
        chart.all("Certificate").stream().map(each -> each.get("spec", "issuerRef")).toList());
  }

  @Test
  void chartHasCopiesOfTheRulesAndTheDashboard() throws IOException {
    for (String file : List.of("alerts.yml", "grafana-dashboard.json")) {
      assertEquals(
          -1,
          Files.mismatch(CHART.resolve("../../monitoring/" + file), CHART.resolve("files/" + file)),
          "Copy config/monitoring/" + file + " to the chart's files/");
    }
  }

  @Test
  void serviceMonitorGivesEveryServerTheDashboardsJob() {
    RenderedHelmChart chart = production("metrics: {dashboard: {namespace: grafana}}");
    YamlNode monitor = chart.named("ServiceMonitor", "castellan").get("spec");
    YamlNode service = chart.named("Service", "castellan-metrics");
    YamlNode endpoint = monitor.get("endpoints").items().get(0);
    var selector = service.get("spec", "selector").entries().entrySet();

    assertEquals(
        List.of(service),
        chart.all("Service").stream()
            .filter(each ->
                NetworkPolicies.selects(monitor.get("selector"), each.get("metadata", "labels")))
            .toList());
    assertEquals(
        chart.all("StatefulSet"),
        workloads(chart).stream()
            .filter(
                each -> NetworkPeer.of(each).labels().entries().entrySet().containsAll(selector))
            .toList());
    assertEquals(service.get("spec", "ports").items().get(0).get("name"), endpoint.get("port"));
    assertEquals(JOB, endpoint.get("relabelings").items().get(1).get("replacement").text());
    YamlNode dashboard =
        YamlNode.parse(
            chart
                .named("ConfigMap", "streams-castellan-dashboard")
                .get("data", "streams.castellan.json")
                .text());
    assertEquals(JOB, dashboard.get("templating", "list").items().get(1).get("query").text());
  }

  /** Two releases have the same faults. Only the chart's alerts have the label namespace. */
  @Test
  void rulesFireLikeTheOriginalsButOnlyForTheirRelease() throws IOException {
    ThirdParty.require(
        ExternalCommand.of("promtool", "--version").succeeds(), "promtool is not installed");
    YamlNode rules =
        production("metrics: {prometheusRule: {disabledAlerts: [AmqpDiskAlarm]}}")
            .named("PrometheusRule", "castellan")
            .get("spec");
    Files.writeString(directory.resolve("chart.yml"), new Yaml().dump(rules.value()));
    String originals =
        Files.readString(
            Files.copy(CHART.resolve("files/alerts.yml"), directory.resolve("alerts.yml")));
    var series = new StringBuilder();
    for (String metric :
        Pattern.compile("\\b(?!group_)(up|[a-z]+_\\w+)\\b")
            .matcher(originals)
            .results()
            .map(MatchResult::group)
            .distinct()
            .toList()) {
      for (String job : List.of(JOB, "castellan/other/castellan")) {
        Map.of("zero", "0x10", "negative", "-1x10", "growing", "0+10000x10")
            .forEach((pod, values) ->
                series.append(
                    "{series: '%s{job=\"%s\",instance=\"%s\"}', values: '%s'},"
                        .formatted(metric, job, pod, values)));
      }
    }
    String tests =
        """
        evaluation_interval: 10m
        rule_files: [chart.yml, alerts.yml]
        tests:
          - interval: 1m
            input_series: [%2$s]
            promql_expr_test:
              - expr: count(count by (alertname) (ALERTS{namespace="streams"})) > bool 35
                eval_time: 10m
                exp_samples: [{labels: '{}', value: 1}]
              - expr: group by (alertname) (ALERTS{job="%1$s"} unless ignoring (namespace) ALERTS{namespace="streams"})
                eval_time: 10m
                exp_samples: [{labels: '{alertname="AmqpDiskAlarm"}', value: 1}]
              - expr: group by (alertname) (ALERTS{namespace="streams"} unless ignoring (namespace) ALERTS{job="%1$s",namespace=""})
                eval_time: 10m
                exp_samples: [{labels: '{alertname="CastellanPodsMissing"}', value: 1}]
          - interval: 1m
            promql_expr_test:
              - expr: group by (alertname, job) (ALERTS)
                eval_time: 10m
                exp_samples: [{labels: '{alertname="CastellanPodsMissing",job="%1$s"}', value: 1}]
        """
            .formatted(JOB, series);

    ExternalCommand.of(
            "promtool",
            "test",
            "rules",
            Files.writeString(directory.resolve("tests.yml"), tests).toString())
        .output();
  }

  @ParameterizedTest
  @EnumSource(from = "FOURTH")
  void policyByItselfClosesOnlyTheInternalPorts(ReleasedCastellanBuild release) {
    RenderedHelmChart chart = RenderedHelmChart.of("networkPolicy: {enabled: true}");
    NetworkPeer broker = NetworkPeer.of(chart.named("StatefulSet", "castellan"));
    RenderedHelmChart released =
        RenderedHelmChart.of(RenderedHelmChart.export(release, directory), "{}");

    for (YamlNode own :
        List.of(released.drainCheck(), released.named("StatefulSet", "castellan"))) {
      assertEquals(PORTS, openPorts(chart, NetworkPeer.of(own), broker));
    }
    for (NetworkPeer stranger :
        List.of(
            new NetworkPeer("other", broker.labels(), ""),
            NetworkPeer.pod(
                "streams",
                "{app.kubernetes.io/name: castellan, app.kubernetes.io/instance: second}"),
            NetworkPeer.pod(
                "streams",
                "{app.kubernetes.io/name: shop, app.kubernetes.io/instance: castellan}"))) {
      assertEquals(List.of(2181, 9092), openPorts(chart, stranger, broker));
      assertEquals(PORTS, openPorts(chart, broker, stranger));
    }
  }

  @Test
  void eachPeerReachesOnlyItsPorts() {
    RenderedHelmChart chart =
        production(
            """
            external: {enabled: true, hosts: [a.example.org]}
            networkPolicy:
              clients: {from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}}]}
              external: {from: [{ipBlock: {cidr: 192.0.2.1/32}}]}
            """);
    NetworkPeer broker = NetworkPeer.of(chart.named("StatefulSet", "castellan"));
    NetworkPeer controller = NetworkPeer.of(chart.named("StatefulSet", "castellan-controller"));
    NetworkPeer console = NetworkPeer.of(chart.named("Deployment", "castellan-console"));

    for (NetworkPeer client :
        List.of(
            console,
            NetworkPeer.pod("shop", "{}"),
            NetworkPeer.pod("streams", "castellan-client: 'true'"))) {
      assertEquals(List.of(5671, 8081, 9092, 15671), openPorts(chart, client, broker));
    }
    assertEquals(List.of(9094), openPorts(chart, NetworkPeer.host("192.0.2.1"), broker));
    assertEquals(List.of(9404), openPorts(chart, NetworkPeer.pod("monitoring", "{}"), controller));
    assertEquals(List.of(8048), openPorts(chart, NetworkPeer.pod("ingress-nginx", "{}"), console));
    for (NetworkPeer target : List.of(broker, controller, console)) {
      assertEquals(List.of(), openPorts(chart, NetworkPeer.pod("streams", "{}"), target));
      assertEquals(
          List.of(),
          openPorts(chart, NetworkPeer.pod("other", "castellan-client: 'true'"), target));
    }
  }

  @Test
  void withoutEgressEveryPodStillReachesTheServersDnsAndTheApiServer() {
    RenderedHelmChart chart = production("networkPolicy: {allowExternalEgress: false}");
    var policies = new NetworkPolicies(chart.all("NetworkPolicy"));
    NetworkPeer outside = NetworkPeer.host("192.0.2.1");

    for (YamlNode workload : workloads(chart)) {
      NetworkPeer pod = NetworkPeer.of(workload);
      String name = workload.get("metadata", "name").text();
      for (YamlNode set : chart.all("StatefulSet")) {
        assertTrue(policies.allow(pod, NetworkPeer.of(set), "TCP", 9092), name);
        assertEquals(
            !name.equals("castellan-console"),
            openPorts(chart, pod, NetworkPeer.of(set)).equals(PORTS),
            name);
      }
      assertTrue(policies.allow(pod, NetworkPeer.pod("kube-system", "{}"), "UDP", 53), name);
      assertTrue(policies.allow(pod, outside, "TCP", 6443), name);
      assertEquals(List.of(), openPorts(chart, pod, outside), name);
    }
  }

  private static List<Integer> openPorts(
      RenderedHelmChart chart, NetworkPeer from, NetworkPeer to) {
    var policies = new NetworkPolicies(chart.all("NetworkPolicy"));
    return PORTS.stream().filter(port -> policies.allow(from, to, "TCP", port)).toList();
  }

  private static List<YamlNode> workloads(RenderedHelmChart chart) {
    return Stream.of("StatefulSet", "Deployment", "Job", "CronJob", "Pod")
        .flatMap(kind -> chart.all(kind).stream())
        .toList();
  }

  private static void assertRejected(ExternalCommand template, String expectedError) {
    ExternalCommand.Result result = template.run();
    assertNotEquals(0, result.exitCode());
    assertTrue(result.err().contains(expectedError), result.err());
  }

  private static RenderedHelmChart production(String changes) {
    return new RenderedHelmChart(YamlNode.parseAll(productionCommand(changes).output()));
  }

  private static ExternalCommand productionCommand(String changes) {
    return ExternalCommand.of(
            "helm", "template", "castellan", CHART.toString(), "--namespace=streams")
        .with("--values=" + CHART.resolve("values-production.yaml"), "--values=-")
        .withInput(changes);
  }
}
