package io.castellan.server.copy.backup;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.RegistrySide;
import io.castellan.server.kafkaclient.ClusterClient;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name the servers which a backup reads or a restore writes. */
public final class ServerOptions {
  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--amqp",
      paramLabel = "http[s]://HOST:15672",
      description =
          "The management API, for AMQP's definitions. Its login is amqp.user and amqp.password in the profile or file")
  public @Nullable String amqp;

  @Option(
      names = "--zookeeper",
      paramLabel = "HOST:PORT,…[/PATH]",
      description =
          "The ensemble, for the applications' znodes. It uses zookeeper.digest and zookeeper.ssl.* of the profile or file")
  public @Nullable String zooKeeper;

  @Option(
      names = "--schema-registry",
      paramLabel = "URL",
      description =
          "The registry, for schemas that are not in the topic _schemas (default: the profile's schema.registry.url)")
  @Nullable String registry;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description =
          "How long to retry without progress (default: 120), and a backup waits for an open transaction (default: 960)")
  @Nullable Integer waitSeconds;

  private @Nullable ClusterTarget target;

  /** Finds the brokers. The current profile's logins go to no address from the command line. */
  public void resolve(Invocation call) {
    if (zooKeeper != null && zooKeeper.isBlank()) {
      throw new ConfigException("--zookeeper is empty. Is a shell variable not set?");
    }
    target = cluster.resolve(call);
    registry(); // It refuses a wrong URL.

    if (amqp == null && zooKeeper == null) {
      return;
    }
    String doubt =
        "%s may name another cluster than %s. Name the brokers too, with --bootstrap-server or --profile"
            .formatted(amqp == null || !isLocal(zooKeeper) ? "--zookeeper" : "--amqp", target);
    if (target.source() == ClusterTarget.Source.AMBIENT) {
      throw new ConfigException(doubt);
    } else if (target.source() == ClusterTarget.Source.DEFAULT
        && !(isLocal(amqp) && isLocal(zooKeeper))) {
      call.terminal().notice("warning: " + doubt);
    }
  }

  private static boolean isLocal(@Nullable String address) {
    return address == null
        || address.matches("(https?://)?(localhost|127[.\\d]+|\\[::1])([:/,].*)?");
  }

  public long patienceMs() {
    return waitMs(120);
  }

  /** By default, brokers abort a transaction after 15 minutes at the latest. */
  long transactionWaitMs() {
    return waitMs(960);
  }

  private long waitMs(int defaultSeconds) {
    if (waitSeconds != null && waitSeconds < 1) {
      throw new ConfigException("--wait must be at least 1");
    }
    return 1000L * Objects.requireNonNullElse(waitSeconds, defaultSeconds);
  }

  public ClusterClient kafka(String role, CopyContext context) throws IOException {
    return context.connect(role, Objects.requireNonNull(target));
  }

  public RegistrySide registry() {
    return new RegistrySide("--schema-registry", registry, Objects.requireNonNull(target));
  }

  public @Nullable DefinitionsApi amqp() {
    return amqp == null ? null : new DefinitionsApi(amqp, entries());
  }

  public @Nullable ZnodeCopier zooKeeper(CopyContext context) {
    return zooKeeper == null ? null : new ZnodeCopier(zooKeeper, entries(), context);
  }

  private Map<String, String> entries() {
    return Objects.requireNonNull(target).properties();
  }
}
