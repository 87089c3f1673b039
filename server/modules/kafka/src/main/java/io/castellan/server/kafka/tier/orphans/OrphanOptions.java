package io.castellan.server.kafka.tier.orphans;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.env.OriginTrackedProperties;
import io.castellan.server.config.env.ServerConfigFromEnvVars;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options of {@code castellan remote-orphans}. */
@Command(
    name = "remote-orphans",
    description = {
      "Lists the segments in tiered storage that a running cluster does not refer to. Only --execute removes them.",
      "The cluster has no default here: name the one that the config belongs to.",
      "They may be the only copy of their records: do not remove them while a disk is missing, the cluster runs on a backup, or a clone of it uses the same store."
    },
    footer = "Exit codes: 0 success, 1 refused or failed, 2 invalid arguments or configuration.")
public final class OrphanOptions implements CommandAction {
  @Option(
      names = "--server-properties",
      paramLabel = "FILE",
      description = "A broker's config, which names the store")
  @Nullable Path serverProperties;

  @Option(
      names = "--from-env",
      arity = "0",
      description = "Read that config from the variables of the container images")
  boolean fromEnv;

  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(names = "--topic", paramLabel = "TOPIC", description = "Look only at topics of this name")
  @Nullable String topic;

  @Option(
      names = "--unknown-topic-id",
      paramLabel = "ID",
      description = "Also remove this topic, of which the cluster has no trace (repeatable)")
  List<String> unknownTopicIds = new ArrayList<>();

  @Option(names = "--execute", arity = "0", description = "Remove what is listed as removable")
  boolean execute;

  @Option(names = "--dry-run", arity = "0", description = "Change nothing (the default)")
  boolean dryRun;

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    Settings settings = settings(call.environment());
    // The config names the store. To any other cluster, all its segments are orphans.
    ClusterTarget target = cluster.isGiven() ? cluster.resolve(call) : null;
    require(
        target != null && target.source() != ClusterTarget.Source.DEFAULT,
        "Give --bootstrap-server or --profile");
    OrphanTool.run(this, settings, Objects.requireNonNull(target), call);
    return 0;
  }

  /** Checks the options, and returns the broker's config. */
  private Settings settings(Map<String, String> environment) {
    require(fromEnv == (serverProperties == null), "Give either --server-properties or --from-env");

    require(!(execute && dryRun), "Give either --execute or --dry-run");
    require(topic == null || topic.matches("[\\w.-]{1,249}"), "--topic is not a topic's name");
    if (serverProperties != null) {
      return ServerPropertiesParser.load(serverProperties, List.of(), settings -> settings);
    }
    OriginTrackedProperties broker =
        ServerConfigFromEnvVars.read(environment, List.of(), Map.of(), Path.of("/")).broker();
    return ServerPropertiesParser.of(broker == null ? Map.of() : broker.values());
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new ConfigException(problem + ". Run castellan remote-orphans --help for the options");
    }
  }
}
