package io.castellan.server.copy.backup;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.kafkaclient.ClusterClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name the servers which a backup reads or a restore writes. */
final class ServerOptions {
  private static final int ZOOKEEPER_PORT = 2181;

  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--amqp",
      paramLabel = "http[s]://HOST:15672",
      description =
          "The management API, for AMQP's definitions. Its login is amqp.user and amqp.password in the profile or file")
  @Nullable String amqp;

  @Option(
      names = "--zookeeper",
      paramLabel = "HOST:PORT,…[/PATH]",
      description =
          "The ensemble, for the applications' znodes. It uses zookeeper.digest and zookeeper.ssl.* of the profile or file")
  @Nullable String zooKeeper;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "How long to retry without progress (default: 120)")
  int waitSeconds = 120;

  private @Nullable ClusterTarget target;

  /** Finds the brokers. They get no default if the other servers could be another cluster's. */
  void resolve(Invocation call) {
    if (zooKeeper != null && zooKeeper.isBlank()) {
      throw new ConfigException("--zookeeper is empty. Is a shell variable not set?");
    }
    target = cluster.resolve(call);

    if (amqp != null) {
      requireSameCluster(target, List.of(DefinitionsApi.parse(amqp).address()));
    }
    if (zooKeeper != null) {
      requireSameCluster(
          target,
          Stream.of(zooKeeper.split("/", 2)[0].split(","))
              .filter(server -> !server.isBlank())
              .map(server -> HostPort.parse("--zookeeper", server.strip(), ZOOKEEPER_PORT))
              .toList());
    }
  }

  private static void requireSameCluster(ClusterTarget target, List<HostPort> others) {
    boolean guessed =
        switch (target.source()) {
          case ADDRESS, FILE -> false;
          case AMBIENT -> true;
          case DEFAULT -> others.stream().noneMatch(ServerOptions::isLocal);
        };
    if (guessed && !others.isEmpty()) {
      throw new ConfigException(
          "%s may belong to another cluster than %s. Name the brokers too, with --bootstrap-server or --profile"
              .formatted(others.get(0), target));
    }
  }

  private static boolean isLocal(HostPort server) {
    try {
      InetAddress address = InetAddress.getByName(server.host());
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (IOException e) {
      return false;
    }
  }

  long patienceMs() {
    if (waitSeconds < 1) {
      throw new ConfigException("--wait must be at least 1");
    }
    return 1000L * waitSeconds;
  }

  ClusterClient kafka(String role, CopyContext context) throws IOException {
    return context.connect(role, Objects.requireNonNull(target));
  }

  @Nullable DefinitionsApi amqp() {
    return amqp == null ? null : new DefinitionsApi(amqp, entries());
  }

  @Nullable ZnodeCopier zooKeeper(CopyContext context) {
    return zooKeeper == null ? null : new ZnodeCopier(zooKeeper, entries(), context);
  }

  private Map<String, String> entries() {
    return Objects.requireNonNull(target).properties();
  }
}
