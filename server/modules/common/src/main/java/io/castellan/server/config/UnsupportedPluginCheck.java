package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Rejects custom plugin classes that restrict what clients may do. Castellan cannot load them, and
 * ignoring them would silently remove those restrictions as a cluster migrates broker by broker, so
 * the broker refuses to start.
 */
public final class UnsupportedPluginCheck {
  /** The system property by which the image says that the Strimzi operator runs this node. */
  public static final String STRIMZI_PROPERTY = "castellan.strimzi";

  /**
   * Maps each plugin config key to what would happen if its class were ignored, for use in the
   * error message.
   */
  private static final Map<String, String> CONSEQUENCE_BY_KEY =
      new TreeMap<>(
          Map.of(
              "alter.config.policy.class.name", "allow any config change",
              "client.quota.callback.class", "change client quotas",
              "create.topic.policy.class.name", "allow any topic to be created",
              "principal.builder.class", "change client principals and their permissions"));

  /** Apache Kafka's default principal builder, under its current and former name, and Strimzi's. */
  private static final List<String> BUILT_IN_CLASSES =
      List.of(
          "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
          "org.apache.kafka.common.security.auth.DefaultPrincipalBuilder",
          StrimziHandlers.PRINCIPAL_BUILDER);

  private UnsupportedPluginCheck() {}

  /**
   * Fails if the config names a custom policy, quota callback or principal builder class, for the
   * whole broker or for one listener.
   *
   * @throws ConfigException with a one-line message that states the consequence of ignoring the
   *     class
   */
  public static void reject(Settings settings) {
    settings
        .originals()
        .forEach((name, text) -> {
          String consequence = CONSEQUENCE_BY_KEY.get(Settings.withoutListener(name));
          if (consequence != null && !text.isBlank() && !BUILT_IN_CLASSES.contains(text.trim())) {
            throw new ConfigException(
                    name
                        + ": "
                        + text
                        + " is not supported. Castellan cannot load Apache Kafka plugins, and"
                        + " ignoring this one would "
                        + consequence
                        + ". Remove the key to run without it")
                .forPlugin(name);
          }
        });
  }

  /**
   * Under Strimzi, fails if a dynamic config gets a metrics reporter that is not built in. Every
   * pod would refuse it at its next start. After this failure the operator restarts only one.
   */
  public static void rejectChange(Map<String, String> before, Map<String, String> after) {
    String reporters = after.getOrDefault(KeyReport.REPORTERS, "");
    if (!Boolean.getBoolean(STRIMZI_PROPERTY)
        || reporters.equals(before.get(KeyReport.REPORTERS))) {
      return;
    }
    for (String name : reporters.split(",", -1)) {
      if (!name.isBlank() && !KeyReport.BUILT_IN_REPORTERS.contains(name.trim())) {
        throw new ConfigException(
            KeyReport.REPORTERS + ": " + name.trim() + " is not built into Castellan");
      }
    }
  }
}
