package io.castellan.server.cli;

import io.castellan.server.config.KafkaClientSecurityConfig;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which every command finds its cluster and its login. */
public final class ClusterOptions {
  private static final String SERVERS_KEY = "bootstrap.servers";

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT",
      description = "Brokers of the cluster, separated by commas")
  @Nullable String servers;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description = "Client properties, as for Apache Kafka's tools")
  @Nullable Path config;

  /** Returns the cluster that the user has chosen. */
  public ClusterTarget resolve(Invocation call) {
    Map<String, String> properties =
        config == null ? Map.of() : KafkaClientSecurityConfig.entries(config);
    KafkaClientSecurityConfig security =
        config == null
            ? KafkaClientSecurityConfig.NONE
            : KafkaClientSecurityConfig.read(config, call.terminal()::notice);
    if (servers != null) {
      return new ClusterTarget(
          CommandLineParser.brokers(servers), security, properties, "--bootstrap-server");
    }
    String listed = properties.get(SERVERS_KEY);
    return listed == null
        ? new ClusterTarget(
            CommandLineParser.brokers("localhost"), security, properties, "the default")
        : new ClusterTarget(
            CommandLineParser.brokers(SERVERS_KEY, listed),
            security,
            properties,
            String.valueOf(config));
  }
}
