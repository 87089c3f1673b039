package io.castellan.server.tool.migrate;

import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.QuorumVoter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command-line options of {@code castellan migrate}. */
@Command(
    name = "migrate",
    customSynopsis = {
      "castellan migrate --to kraft --server-properties FILE… [--export FILE | --import FILE] [OPTION]…",
      "       castellan migrate --revert --server-properties FILE… [--dry-run]"
    },
    description = {
      "Converts a stopped ZooKeeper-mode or castellan-1 cluster to KRaft, or back. If all nodes are on this machine, name them all.",
      "Otherwise run it with --export once, copy that file, and run it with --import on every machine. After an interruption, run it again."
    },
    footer = "Exit codes: 0 success, 1 refused or failed, 2 invalid arguments or configuration.")
public final class MigrateOptions implements CommandAction {
  @Option(names = "--to", paramLabel = "kraft", description = "Convert to KRaft")
  @Nullable String target;

  @Option(names = "--revert", arity = "0", description = "Go back to the previous mode")
  boolean revert;

  @Option(
      names = "--server-properties",
      paramLabel = "FILE",
      description = "A node's config, which is rewritten (repeatable)")
  List<Path> serverProperties = new ArrayList<>();

  @Option(
      names = "--from-env",
      arity = "0",
      description = "Read the node's config from the variables of the container images")
  boolean fromEnv;

  @Option(
      names = "--zoo-cfg",
      paramLabel = "FILE",
      description =
          "Read the data of this stopped ZooKeeper server, and do not connect to zookeeper.connect")
  @Nullable Path zooCfg;

  @Option(
      names = "--voters",
      paramLabel = "ID@HOST:PORT,…",
      description =
          "The controllers of a cluster that comes from ZooKeeper mode. A broker with one of these ids gets both roles")
  @Nullable String voters;

  @Option(
      names = "--release-version",
      paramLabel = "VERSION",
      description =
          "The oldest Apache Kafka release that can run the result, such as 3.9 (default: the latest)")
  @Nullable String releaseVersion;

  @Option(
      names = "--export",
      paramLabel = "FILE",
      description = "Only write the cluster's metadata to this file")
  @Nullable Path exportFile;

  @Option(
      names = "--import",
      paramLabel = "FILE",
      description = "Convert the nodes with the metadata in this file")
  @Nullable Path importFile;

  @Option(
      names = "--dry-run",
      arity = "0",
      description = "Check everything and print the steps, but change nothing")
  boolean dryRun;

  @Override
  public int run(Invocation call) {
    return MigrateTool.run(this, call.environment(), call.terminal().out(), call.terminal().err());
  }

  /** Rejects options that are missing or contradict each other. */
  void check() {
    require(revert == (target == null), "Give either --to kraft or --revert");
    require(revert || "kraft".equals(target), "--to must be kraft. To go back, use --revert");
    require(fromEnv == serverProperties.isEmpty(), "Give either --server-properties or --from-env");
    require(exportFile == null || importFile == null, "Give either --export or --import");
    boolean convertsMetadata =
        zooCfg != null || voters != null || releaseVersion != null || exportFile != null;
    require(
        !revert || (!convertsMetadata && importFile == null),
        "--revert takes only --server-properties, --from-env and --dry-run");
    require(
        importFile == null || !convertsMetadata,
        "--zoo-cfg, --voters and --release-version belong to --export, not to --import");
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new ConfigException(problem + ". Run castellan migrate --help for the options");
    }
  }

  MetadataVersion version() {
    try {
      return releaseVersion == null
          ? MetadataVersion.LATEST
          : MetadataVersion.parse(releaseVersion);
    } catch (IllegalArgumentException e) {
      throw new ConfigException("--release-version: " + e.getMessage());
    }
  }

  List<QuorumVoter> voters() {
    return voters == null
        ? List.of()
        : QuorumVoter.parseList("--voters", List.of(voters.split(",", -1)));
  }
}
