package io.castellan.compat.deployment;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.ThirdParty;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Kubernetes manifests that {@code helm template} renders for a release named "castellan" in
 * the namespace "streams".
 */
record RenderedHelmChart(List<YamlNode> manifests) {
  static final Path DIRECTORY = CastellanLauncher.home().resolve("config/helm/castellan");

  private static final Pattern VARIABLE_REFERENCE = Pattern.compile("\\$\\$|\\$\\((\\w+)\\)");

  static void assumeHelmIsInstalled() {
    ThirdParty.require(ExternalCommand.of("helm", "version").succeeds(), "helm is not installed");
  }

  /**
   * Returns the {@code helm template} command that renders the Helm chart with the given YAML
   * values.
   */
  static ExternalCommand template(String values) {
    return template(DIRECTORY, values);
  }

  private static ExternalCommand template(Path chart, String values) {
    return ExternalCommand.of("helm", "template", "castellan", chart.toString())
        .with("--namespace", "streams", "--values", "-")
        .withInput(values);
  }

  static RenderedHelmChart of(String values) {
    return of(DIRECTORY, values);
  }

  static RenderedHelmChart of(Path chart, String values) {
    return new RenderedHelmChart(YamlNode.parseAll(template(chart, values).output()));
  }

  /** Exports a release's chart from the Git history into a directory, and returns its path. */
  static Path export(ReleasedCastellanBuild release, Path directory) {
    String archive = directory.resolve("chart.tar").toString();
    ThirdParty.require(
        ExternalCommand.of("git", "-C", DIRECTORY.toString(), "archive", "--prefix=released/")
            .with("-o", archive, release.commit())
            .succeeds(),
        "commit " + release.commit() + " is not available");
    ExternalCommand.of("tar", "-xf", archive, "-C", directory.toString()).output();
    return directory.resolve("released");
  }

  List<YamlNode> all(String kind) {
    return manifests.stream().filter(m -> m.exists() && m.get("kind").text().equals(kind)).toList();
  }

  YamlNode named(String kind, String name) {
    return all(kind).stream()
        .filter(manifest -> manifest.get("metadata", "name").text().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("The chart has no " + kind + " " + name));
  }

  YamlNode statefulSetSpec() {
    return named("StatefulSet", "castellan").get("spec");
  }

  YamlNode podSpec() {
    return statefulSetSpec().get("template", "spec");
  }

  YamlNode drainCheck() {
    return named("Job", "castellan-is-drained");
  }

  YamlNode container() {
    return podSpec().get("containers").items().get(0);
  }

  /**
   * Returns a pod's environment variables, with Kubernetes {@code fieldRef} and {@code $(NAME)}
   * references resolved. A key of a Secret has its own name as its value. The pods take turns in
   * three zones.
   */
  Map<String, String> environment(String podName, String nodeAddress) {
    int ordinal = Integer.parseInt(podName.substring(podName.lastIndexOf('-') + 1));
    Map<String, String> fields =
        Map.of(
            "metadata.name",
            podName,
            "status.hostIP",
            nodeAddress,
            "metadata.labels['topology.kubernetes.io/zone']",
            "zone-" + ordinal % 3);
    Map<String, String> environment = new LinkedHashMap<>();
    for (YamlNode variable : container().get("env").items()) {
      YamlNode field = variable.get("valueFrom", "fieldRef", "fieldPath");
      YamlNode secretKey = variable.get("valueFrom", "secretKeyRef", "key");
      environment.put(
          variable.get("name").text(),
          secretKey.exists()
              ? secretKey.text()
              : field.exists()
                  ? Objects.requireNonNull(fields.get(field.text()))
                  : expand(variable.get("value").text(), environment));
    }
    return environment;
  }

  private static String expand(String value, Map<String, String> earlier) {
    return VARIABLE_REFERENCE
        .matcher(value)
        .replaceAll(match ->
            Matcher.quoteReplacement(
                match.group(1) == null
                    ? "$"
                    : earlier.getOrDefault(match.group(1), match.group())));
  }
}
