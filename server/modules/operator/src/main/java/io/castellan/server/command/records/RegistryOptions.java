package io.castellan.server.command.records;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.schemas.RegistryConnection;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that choose a cluster and its schema registry. It connects to each on first use. */
final class RegistryOptions {
  private static final String OPTION = "--schema-registry";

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

  private @Nullable RegistryConnection find(Invocation call) {
    if (!searched) {
      registry = search(call);
      searched = true;
    }
    return registry;
  }

  private @Nullable RegistryConnection search(Invocation call) {
    Map<String, String> properties = target(call).properties();
    String setting = properties.getOrDefault(RegistryConnection.URL_KEY, "");
    List<HttpUrl> saved =
        setting.isBlank()
            ? List.of()
            : RegistryConnection.parseUrls(RegistryConnection.URL_KEY, setting);
    List<HttpUrl> given = givenUrls();
    if (!given.isEmpty()) {
      // The login of a profile that the command line does not name goes only to that profile's
      // registry.
      boolean trusted =
          target(call).source() != ClusterTarget.Source.AMBIENT || saved.containsAll(given);
      return new RegistryConnection(given, trusted ? properties : Map.of());
    } else if (!saved.isEmpty()) {
      var connection = new RegistryConnection(saved, properties);
      if (cluster == null) {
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
    List<HttpUrl> given = urls == null ? List.of() : RegistryConnection.parseUrls(OPTION, urls);
    if (given.stream().anyMatch(url -> url.userInfo() != null)) {
      throw new ConfigException(
          OPTION
              + " must not have a password, which other users could see. Set basic.auth.user.info in the profile");
    }
    return given;
  }
}
