package io.castellan.server.command.records;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.schemas.RegistryConnection;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that choose a cluster and its schema registry. It connects to each on first use. */
final class RegistryOptions {
  private static final String OPTION = "--schema-registry";
  private static final long LOOKUP_MS = 5_000;

  @Mixin ClusterOptions clusterOptions = new ClusterOptions();

  @Option(
      names = OPTION,
      paramLabel = "URL",
      description =
          "The schema registry (default: the profile's schema.registry.url, or that of a broker on this machine)")
  @Nullable String urls;

  private @Nullable ClusterTarget target;
  private @Nullable ClusterClient cluster;
  private @Nullable RegistryConnection registry;
  private boolean searched;
  private @Nullable List<String> subjects;

  ClusterTarget target(Invocation call) {
    if (target == null) {
      givenUrls();
      target = clusterOptions.resolve(call);
    }
    return target;
  }

  ClusterClient cluster(Invocation call) {
    if (cluster == null) {
      try {
        cluster = call.connect(target(call));
      } catch (IOException e) {
        throw OperationException.unavailable(String.valueOf(e.getMessage()));
      }
    }
    return cluster;
  }

  /** Returns the registry, or fails if none is known. */
  RegistryConnection require(Invocation call) {
    RegistryConnection found = find(call);
    if (found == null) {
      throw OperationException.notFound(
          "No schema registry is known for "
              + target(call)
              + ". Add "
              + OPTION
              + " URL, or set "
              + RegistryConnection.URL_KEY
              + " in the profile.");
    }
    return found;
  }

  @Nullable RegistryClient clientOrNull(Invocation call) {
    RegistryConnection found = find(call);
    return found == null ? null : found.client();
  }

  /**
   * Returns whether a topic's key or value has this subject. It serves only a warning, so a
   * registry that fails or is slow counts as having none.
   */
  boolean hasSubject(Invocation call, String topic, String subject) {
    if (subjects == null) {
      cluster(call); // The worker then only reads this object.
      var found = new CompletableFuture<List<String>>();
      var worker = new BoundedWorkerPool("subjects", 1, 1);
      worker.tryExecute(() -> {
        try {
          RegistryConnection own = search(call);
          found.complete(
              Stream.of(topic + "-key", topic + "-value")
                  .filter(name -> own != null && exists(own.client(), name))
                  .toList());
        } catch (OperationException | ConfigException e) {
          found.complete(List.of());
        }
      });
      try {
        subjects =
            ClusterClient.await(
                found.completeOnTimeout(List.of(), LOOKUP_MS, TimeUnit.MILLISECONDS));
      } finally {
        worker.shutdown();
      }
    }
    return subjects.contains(subject);
  }

  private static boolean exists(RegistryClient registry, String subject) {
    try {
      return !registry.versions(subject).isEmpty();
    } catch (OperationException e) {
      return false;
    }
  }

  private @Nullable RegistryConnection find(Invocation call) {
    if (!searched) {
      registry = search(call);
      searched = true;
    }
    return registry;
  }

  private @Nullable RegistryConnection search(Invocation call) {
    Map<String, String> properties = target(call).properties();
    var connection =
        RegistryConnection.of(
            givenUrls(), properties, target(call).source() == ClusterTarget.Source.AMBIENT);
    if (connection != null) {
      if (urls == null && cluster == null) {
        call.terminal().notice("using the schema registry " + connection);
      }
      return connection;
    }
    return target(call).servers().stream()
            .map(HostPort::host)
            .allMatch(RegistryConnection::isLoopback)
        ? RegistryConnection.findLocal(cluster(call), properties)
        : null;
  }

  private List<HttpUrl> givenUrls() {
    return RegistryConnection.parseOption(OPTION, urls);
  }
}
