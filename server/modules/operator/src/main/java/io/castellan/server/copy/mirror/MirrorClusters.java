package io.castellan.server.copy.mirror;

import io.castellan.server.copy.CopyContext;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a mirror's two clusters. */
final class MirrorClusters {
  @Option(
      names = "--from",
      required = true,
      paramLabel = "HOST:PORT,…",
      description = "Brokers of the source, Kafka 2.1 or later. It is only read")
  String from = "";

  @Option(
      names = "--to",
      required = true,
      paramLabel = "HOST:PORT,…",
      description = "Brokers of the target, a Castellan cluster")
  String to = "";

  @Option(names = "--from-config", paramLabel = "FILE", description = CopyContext.CLIENT_CONFIG)
  @Nullable Path fromConfig;

  @Option(names = "--to-config", paramLabel = "FILE", description = "The same for the target")
  @Nullable Path toConfig;

  ClusterClient source(CopyContext context) throws IOException {
    return context.connect("--from", from, fromConfig);
  }

  ClusterClient target(CopyContext context) throws IOException {
    return context.connect("--to", to, toConfig);
  }

  /** Returns a cluster's id. A failure says which of the two it is. */
  static @Nullable String idOf(ClusterClient client, String option) {
    try {
      return client.metadata(List.of()).clusterId();
    } catch (ClusterException e) {
      throw new ClusterException(
          e.error(), e.getMessage() + " Check " + option + " and " + option + "-config.");
    }
  }
}
