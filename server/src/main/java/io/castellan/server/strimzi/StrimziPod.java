package io.castellan.server.strimzi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigProviderResolver;
import io.castellan.server.config.ConfigSecrets;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.KeyEffect;
import io.castellan.server.config.PortOffset;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.config.UnsupportedPluginCheck;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.service.NodeHealth;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.storage.StorageException;
import io.castellan.server.tool.storagetool.StorageTool;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares a node from the files that the operator mounts. The operator waits for each pod that it
 * restarts, so a refusal here leaves the other pods running. Used by the startup thread.
 */
public final class StrimziPod {
  /** The system property by which the image's script says that the operator runs this node. */
  public static final String PROPERTY = UnsupportedPluginCheck.STRIMZI_PROPERTY;

  static final String CONFIG_DIR = "/opt/kafka/custom-config/";
  static final String LOGGING = "log4j2.properties";
  static final String EXPORTER_RULES = "metrics-config.json";

  private static final Logger log = LoggerFactory.getLogger(StrimziPod.class);

  private static final String CONFIG = "server.config";
  private static final String CLUSTER_ID = "cluster.id";
  private static final String METADATA_VERSION = "metadata.version";
  private static final List<String> FILES = List.of(CONFIG, CLUSTER_ID, METADATA_VERSION, LOGGING);
  private static final String AGENT_CONFIG = "agent.config";
  private static final List<String> OPTIONAL_FILES = List.of(EXPORTER_RULES, AGENT_CONFIG);
  private static final String AGENT_TRUST = "sslTrustStoreSecretName";
  private static final Set<String> AGENT_KEYS =
      Set.of("namespace", "sslKeyStoreSecretName", AGENT_TRUST);
  private static final String CONTROL_PLANE_TRUST =
      "listener.name.controlplane-9090.ssl.truststore.certificates";

  private final Path directory;
  private final Path terminationLog;

  /**
   * Describes a pod's files.
   *
   * @param terminationLog where Kubernetes reads why a container has ended
   */
  StrimziPod(Path directory, Path terminationLog) {
    this.directory = directory;
    this.terminationLog = terminationLog;
  }

  public static StrimziPod inImage() {
    return new StrimziPod(Path.of(CONFIG_DIR), Path.of("/dev/termination-log"));
  }

  /**
   * Checks the operator's config, completes the volumes, and returns the node's config.
   *
   * @throws ConfigException naming the field of the Kafka resource that needs a change
   */
  public ServerConfig prepare(Map<String, String> variables, Map<String, String> properties) {
    try {
      Map<String, String> written = readKnownContract();
      rejectDynamicSecrets(written);
      String clusterId = Files.readString(directory.resolve(CLUSTER_ID)).strip();
      MetadataLogMove.run(written, clusterId);
      Map<String, String> environment = new HashMap<>(variables);
      environment.put("CLUSTER_ID", clusterId);
      ServerConfig config = load(environment, properties);
      KraftConfig kraft = requireNonNull(config.kraft());
      rejectIgnoredPlugins(kraft);
      if (kraft.directories().contents().values().stream().allMatch(KraftMetaProperties::exists)) {
        return config;
      }
      format(clusterId);
      return config.withKraft(kraft.reload());
    } catch (ConfigException e) {
      throw reported(e);
    } catch (IOException | StorageException e) {
      throw reported(new ConfigException("Cannot prepare the pod's files: " + e));
    }
  }

  /** Starts to answer the operator and the readiness probe. */
  public AutoCloseable startAgent(ServerConfig config, NodeHealth health) throws IOException {
    return StrimziAgent.start(
        requireNonNull(config.kraft()).node(),
        health,
        StrimziAgent.STATE_PORT,
        StrimziAgent.READY_PORT);
  }

  /** A pod is not told its operator's release, so the files have to show it. */
  private Map<String, String> readKnownContract() throws IOException {
    for (String file : FILES) {
      if (!Files.exists(directory.resolve(file))) {
        throw unknownOperator(directory.resolve(file) + " is missing");
      }
    }
    Set<String> unknown = new TreeSet<>();
    try (Stream<Path> files = Files.list(directory)) {
      files.forEach(file -> unknown.add(String.valueOf(file.getFileName())));
    }
    // The names with two dots are the kubelet's.
    unknown.removeIf(
        file -> FILES.contains(file) || OPTIONAL_FILES.contains(file) || file.startsWith(".."));
    if (!unknown.isEmpty()) {
      throw unknownOperator(
          "it has mounted " + String.join(" and ", unknown) + ", as a later release does");
    }
    checkAgentConfig();
    Map<String, String> written =
        ConfigSecrets.readKafka(directory.resolve(CONFIG), PortOffset.NONE);
    if (!written.keySet().containsAll(Set.of("process.roles", "log.dirs", "metadata.log.dir"))) {
      throw unknownOperator("its config is not that of a KRaft node");
    } else if (!written
        .getOrDefault(CONTROL_PLANE_TRUST, "")
        .endsWith("-trustbundle:cluster-ca.crt}")) {
      throw unknownOperator("the controllers' listener does not trust the Secret NAME-trustbundle");
    } else if (written.values().stream()
        .anyMatch(value -> value.contains(":CERTS_STORE_PASSWORD}"))) {
      throw unknownOperator("it expects the image to build key stores, as an earlier release does");
    }
    return written;
  }

  /** Releases from 1.3 on say in this file how they call the agent, which needs mutual TLS here. */
  private void checkAgentConfig() {
    Path file = directory.resolve(AGENT_CONFIG);
    if (!Files.exists(file)) {
      return;
    }
    Set<String> keys = new TreeSet<>(ConfigSecrets.readKafka(file, PortOffset.NONE).keySet());
    if (!keys.contains(AGENT_TRUST)) {
      throw new ConfigException(
          "Castellan needs mutual TLS inside a Strimzi cluster, but agent.config has no sslTrustStoreSecretName. Check the annotation strimzi.io/internal-cluster-security of the Kafka resource. Remove spec.kafka.image to run Strimzi's image");
    } else if (!keys.equals(AGENT_KEYS)) {
      throw unknownOperator(AGENT_CONFIG + " has the keys " + String.join(", ", keys));
    }
  }

  private static ConfigException unknownOperator(String sign) {
    return new ConfigException(
        "Castellan runs under Strimzi 1.0 to 1.4, but this operator differs: "
            + sign
            + ". Remove spec.kafka.image from the Kafka resource to run Strimzi's image, or use one of those releases");
  }

  /**
   * The operator sends a key's text as a dynamic config if it differs from the described value, as
   * a reference does. That may not read a Secret, so the operator would restart the pod without
   * end.
   */
  private static void rejectDynamicSecrets(Map<String, String> written) {
    written.forEach((key, text) -> {
      if (ConfigProviderResolver.refersToSecret(written, text)
          && !key.startsWith("castellan.")
          && ConfigTable.broker().find(key) != null
          && !DynamicBrokerConfigKeys.isReadOnly(key)) {
        throw new ConfigException(
            "spec.kafka.config of the Kafka resource takes "
                + key
                + " from a Secret. The operator sets that key as a dynamic config, which may not read Secrets. Give the value itself");
      }
    });
  }

  private ServerConfig load(Map<String, String> environment, Map<String, String> properties) {
    List<String> arguments = List.of("--server-properties", directory.resolve(CONFIG).toString());
    try {
      return ServerConfig.load(ServerCommandLineOptions.parse(arguments), environment, properties);
    } catch (ConfigException e) {
      String key = e.pluginKey();
      throw key == null ? e : notBuiltIn(fieldOf(key), String.valueOf(e.getMessage()));
    }
  }

  /**
   * Elsewhere these only cause warnings. Here nobody would read them before the operator has
   * replaced every pod.
   */
  private static void rejectIgnoredPlugins(KraftConfig kraft) {
    Settings settings = kraft.settings();
    String noTiering = TieredStorageSettings.reasonOff(settings);
    if (noTiering != null && settings.getBoolean(TieredStorageSettings.SYSTEM_KEY)) {
      throw notBuiltIn("spec.kafka.tieredStorage", noTiering);
    }
    Map<KeyEffect, List<String>> withoutEffect = kraft.report().withoutEffect();
    List<String> ignored =
        new ArrayList<>(withoutEffect.getOrDefault(KeyEffect.PLUGINS, List.of()));
    ignored.removeIf(
        key -> key.endsWith(".class.path")); // Also set for the built-in tiered storage.
    String yammer = "kafka.metrics.reporters";
    if (withoutEffect.getOrDefault(KeyEffect.METRICS, List.of()).contains(yammer)
        && !settings.getList(yammer).isEmpty()) {
      ignored.add(yammer);
    }
    if (!ignored.isEmpty()) {
      throw notBuiltIn("spec.kafka.config", String.join(", ", ignored));
    }
  }

  /** Returns the field of the Kafka resource from which the operator has written a key. */
  private static String fieldOf(String key) {
    String listener = Settings.listenerOf(key);
    if (listener != null) {
      // The operator appends the port to a listener's name.
      return "spec.kafka.listeners[name="
          + listener.replaceFirst("-\\d+$", "")
          + "].authentication";
    }
    return switch (key) {
      case "authorizer.class.name" -> "spec.kafka.authorization";
      case "client.quota.callback.class" -> "spec.kafka.quotas";
      default -> "spec.kafka.config";
    };
  }

  private static ConfigException notBuiltIn(String field, String detail) {
    return new ConfigException(
        field
            + " of the Kafka resource needs a plug-in that Castellan does not have. Change that field, or remove spec.kafka.image to run Strimzi's image. The cause: "
            + detail);
  }

  private void format(String clusterId) throws IOException {
    String version = Files.readString(directory.resolve(METADATA_VERSION)).strip();
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream printer = new PrintStream(output, true, UTF_8);
    List<String> command =
        List.of(
            "format",
            "--ignore-formatted",
            "--config=" + directory.resolve(CONFIG),
            "--cluster-id=" + clusterId,
            "--release-version=" + version);
    if (StorageTool.run(command, printer, printer) != 0) {
      throw new ConfigException(
          "Cannot format the volumes with spec.kafka.metadataVersion "
              + version
              + ": "
              + output.toString(UTF_8).strip());
    }
    output.toString(UTF_8).lines().forEach(line -> log.info("{}", line));
  }

  /** Makes {@code kubectl describe pod} show a failure. */
  private ConfigException reported(ConfigException failure) {
    try {
      if (Files.exists(terminationLog)) {
        Files.writeString(terminationLog, String.valueOf(failure.getMessage()));
      }
    } catch (IOException e) {
      failure.addSuppressed(e); // The log has the message too.
    }
    return failure;
  }
}
