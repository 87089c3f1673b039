package io.castellan.server.copy.mirror;

import io.castellan.server.cli.ClusterArguments;
import io.castellan.server.cli.ClusterArguments.Argument;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a mirror's two clusters. */
final class MirrorClusters {
  @Option(
      names = "--from",
      paramLabel = "HOST:PORT,…",
      description = "Brokers of the source, Kafka 2.1 or later. It is only read")
  @Nullable String from;

  @Option(
      names = "--to",
      paramLabel = "HOST:PORT,…",
      description = "Brokers of the target, a Castellan cluster")
  @Nullable String to;

  @Option(
      names = "--from-config",
      paramLabel = "FILE",
      description =
          "The source's client properties, as for Apache Kafka's tools: bootstrap.servers, security.protocol, ssl.* and sasl.*")
  @Nullable String fromConfig;

  @Option(names = "--to-config", paramLabel = "FILE", description = "The same for the target")
  @Nullable String toConfig;

  @Option(
      names = "--from-profile",
      paramLabel = "PROFILE",
      description = "The source and its login, in place of --from and --from-config")
  @Nullable String fromProfile;

  @Option(names = "--to-profile", paramLabel = "PROFILE", description = "The same for the target")
  @Nullable String toProfile;

  ClusterClient source(CopyContext context) throws IOException {
    return context.connect("Source", resolve("--from", from, fromConfig, fromProfile, context));
  }

  ClusterClient target(CopyContext context) throws IOException {
    return context.connect("Target", resolve("--to", to, toConfig, toProfile, context));
  }

  /** Neither side has a default, because the current profile could be meant for either. */
  private static ClusterTarget resolve(
      String side,
      @Nullable String servers,
      @Nullable String config,
      @Nullable String profile,
      CopyContext context) {
    var choice =
        new ClusterArguments(
            new Argument(side, servers),
            new Argument(side + "-config", config),
            new Argument(side + "-profile", profile));
    ClusterTarget cluster = choice.isGiven() ? choice.resolve(context.call()) : null;
    if (cluster == null || cluster.source() == ClusterTarget.Source.DEFAULT) {
      throw new ConfigException("Give " + side + " or " + side + "-profile");
    }
    return cluster;
  }

  /** Returns a cluster's id. A failure says which of the two it is. */
  static @Nullable String idOf(ClusterClient client, String option) {
    try {
      return client.metadata(List.of()).clusterId();
    } catch (ClusterException e) {
      throw new ClusterException(
          e.error(),
          e.getMessage()
              + " Check "
              + option
              + " and "
              + option
              + "-config, or "
              + option
              + "-profile.");
    }
  }
}
