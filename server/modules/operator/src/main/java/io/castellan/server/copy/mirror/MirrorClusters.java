package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.server.cli.ClusterArguments;
import io.castellan.server.cli.ClusterArguments.Argument;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.RegistrySide;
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

  @Option(
      names = "--from-schema-registry",
      paramLabel = "URL",
      description =
          "Take the schemas from this registry's API (default: the source's schema.registry.url, if it has no topic _schemas)")
  @Nullable String fromRegistry;

  @Option(
      names = "--to-schema-registry",
      paramLabel = "URL",
      description =
          "The registry that gets them (default: the target's schema.registry.url, or that of a broker on this machine)")
  @Nullable String toRegistry;

  private @Nullable ClusterTarget targetCluster;
  private @Nullable RegistrySide sourceRegistry;
  private @Nullable RegistrySide targetRegistry;

  ClusterClient source(CopyContext context) throws IOException {
    ClusterTarget cluster = resolve("--from", from, fromConfig, fromProfile, context);
    sourceRegistry = new RegistrySide("--from-schema-registry", fromRegistry, cluster);
    return context.connect("Source", cluster);
  }

  ClusterClient target(CopyContext context) throws IOException {
    ClusterTarget cluster = resolve("--to", to, toConfig, toProfile, context);
    targetRegistry = new RegistrySide("--to-schema-registry", toRegistry, cluster);
    targetCluster = cluster;
    return context.connect("Target", cluster);
  }

  /** Returns a client that cannot change a promoted topic. Call it after {@link #target}. */
  ClusterClient fencedTarget(CopyContext context) throws IOException {
    return context.connectFenced(requireNonNull(targetCluster));
  }

  /** Call it after {@link #source} and {@link #target}, with their clients. */
  MirrorSchemas schemas(ClusterClient source, ClusterClient target) {
    return new MirrorSchemas(
        requireNonNull(sourceRegistry), source, requireNonNull(targetRegistry), target);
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
