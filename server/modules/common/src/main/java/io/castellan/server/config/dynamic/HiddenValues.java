package io.castellan.server.config.dynamic;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the values in server.properties that have no effect, because a dynamic config overrides
 * them with another value. Owned by one lane.
 */
public final class HiddenValues {
  private static final String MIN_ISR = "min.insync.replicas";

  /**
   * The keys that only the file can set, in a coarser unit, for each dynamic key in milliseconds.
   */
  private static final Map<String, List<String>> COARSER =
      Map.of(
          "log.retention.ms", List.of("log.retention.minutes", "log.retention.hours"),
          "log.roll.ms", List.of("log.roll.hours"),
          "log.roll.jitter.ms", List.of("log.roll.jitter.hours"));

  private final String nodeId;
  private Set<String> reported = Set.of();

  public HiddenValues(String nodeId) {
    this.nodeId = nodeId;
  }

  /**
   * Returns a warning for each hidden value that the previous call did not find. It ends with the
   * command that makes the file's value apply.
   *
   * @param hasElr whether eligible leader replicas are enabled, with which the cluster's default
   *     for {@code min.insync.replicas} can be changed but not deleted (KIP-966)
   * @param bootstrap a broker's address
   * @param isSecured whether that listener needs TLS or a login
   */
  public List<String> newWarnings(
      BrokerConfigLayers layers, boolean hasElr, String bootstrap, boolean isSecured) {
    // The warnings by their commands, so that another hiding value does not repeat one.
    Map<String, String> found = new LinkedHashMap<>();
    Set<String> keys = new TreeSet<>(layers.dynamicDefault().keySet());
    keys.addAll(layers.dynamicBroker().keySet());
    String cluster = " --bootstrap-server " + bootstrap;
    for (String key : keys) {
      String inFile = keyInFile(layers.file(), key);
      String own = layers.dynamicBroker().get(key);
      if (inFile == null || (own != null && agrees(layers.file(), inFile, key, own))) {
        continue;
      }
      String start = inFile + " in server.properties has no effect, because ";
      String risk =
          key.matches("log\\.(local\\.)?(retention|cleanup)\\..+")
              ? " That may delete records."
              : "";
      String hint =
          isSecured
              ? " The listener is secured, so add --command-config with a client's settings."
              : "";
      if (own != null) {
        found.put(
            "castellan config delete " + key + " --broker " + nodeId + cluster,
            "%sthis broker's dynamic config sets %s. You can remove that.%s%s"
                .formatted(start, values(layers.file(), inFile, key, own), risk, hint));
      }
      String shared = layers.dynamicDefault().get(key);
      if (shared != null && !agrees(layers.file(), inFile, key, shared)) {
        boolean isKept = hasElr && key.equals(MIN_ISR);
        found.put(
            "castellan config "
                + (isKept ? "set " + key + "=" + layers.file().getInt(key) : "delete " + key)
                + " --all-brokers"
                + cluster,
            "%sthe cluster's dynamic default sets %s. You can %s that for all brokers.%s%s"
                .formatted(
                    start,
                    values(layers.file(), inFile, key, shared),
                    isKept ? "change" : "remove",
                    risk,
                    hint));
      }
    }
    List<String> added =
        found.entrySet().stream()
            .filter(warning -> !reported.contains(warning.getKey()))
            .map(warning -> warning.getValue() + " Run: " + warning.getKey())
            .toList();
    reported = found.keySet();
    return added;
  }

  /** Returns a dynamic key with both values, or alone if it is unknown or a secret's. */
  private static String values(Settings file, String inFile, String key, String dynamic) {
    ConfigKey definition = file.table().find(Settings.withoutListener(key));
    return definition == null || definition.isSensitive()
        ? key
        : "%s=%s, where the file has %s=%s"
            .formatted(key, dynamic.strip(), inFile, requireNonNull(file.text(inFile)).strip());
  }

  /** Returns the key by which the file sets what a dynamic key sets, or null if it does not. */
  private static @Nullable String keyInFile(Settings file, String key) {
    return Stream.concat(Stream.of(key), COARSER.getOrDefault(key, List.of()).stream())
        .filter(file::isSet)
        .findFirst()
        .orElse(null);
  }

  private static boolean agrees(Settings file, String inFile, String key, String dynamic) {
    ConfigKey definition = file.table().find(Settings.withoutListener(key));
    String text = requireNonNull(file.text(inFile));
    if (definition == null) {
      return text.strip().equals(dynamic.strip());
    }
    Object value = definition.type().parse(key, dynamic);
    if (inFile.equals(key)) {
      return value.equals(definition.type().parse(key, text));
    }
    long fileMs =
        (inFile.endsWith(".hours") ? TimeUnit.HOURS : TimeUnit.MINUTES)
            .toMillis(file.getLong(inFile));
    // Every negative time means no limit.
    return Math.max(-1, fileMs) == Math.max(-1, ((Number) value).longValue());
  }
}
