package io.castellan.server.copy.mirror;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyRate;
import io.castellan.server.copy.PositionChoice;
import io.castellan.server.copy.TargetOptions;
import io.castellan.server.copy.TopicChoice;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan mirror}. */
@Command(
    name = "mirror",
    subcommands = {Promotion.Status.class, Promotion.Promote.class},
    description =
        "Follows topics of another cluster, with the same offsets, until they are promoted. It can be killed and started again.",
    footer = CopyContext.EXIT_CODES)
public final class MirrorTool implements CopyContext.Action {
  @Mixin MirrorClusters clusters = new MirrorClusters();
  @Mixin TopicChoice topics = new TopicChoice();

  @Option(
      names = "--schemas",
      arity = "0",
      description =
          "Also copy the schemas: the topic _schemas, or else those of the source's schema.registry.url")
  boolean schemas;

  @Option(names = "--acls", arity = "0", description = "Also add the source's ACLs to the target's")
  boolean acls;

  @Mixin CopyRate rate = new CopyRate();
  @Mixin TargetOptions target = new TargetOptions();

  @Option(
      names = "--use-empty-topics",
      arity = "0",
      description = "Use a topic that the target has already, if it has never had a record")
  boolean takesEmpty;

  @Option(
      names = "--skip-gaps",
      arity = "0",
      description = "Go on if the source deletes records before they are copied")
  boolean skipsGaps;

  @Mixin PositionChoice positions = new PositionChoice();

  @Option(
      names = "--interval",
      paramLabel = "SECONDS",
      description = "How often to copy new topics, configs and groups' offsets (default: 10)")
  double intervalSeconds = 10;

  @Option(
      names = "--metrics",
      paramLabel = "HOST:PORT",
      description = "Serve Prometheus metrics at /metrics")
  @Nullable String metrics;

  @Override
  public boolean run(CopyContext context) throws IOException, InterruptedException {
    if (!(intervalSeconds >= 0.1 && intervalSeconds <= 86_400)) {
      throw new ConfigException("--interval must be from 0.1 to 86400");
    }
    return new Mirror(this, context).follow();
  }
}
