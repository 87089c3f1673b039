package io.castellan.server.tool.migrate;

import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooDisk;
import io.castellan.server.config.env.ServerConfigFromEnvVars;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The {@code castellan migrate} command. */
final class MigrateTool {
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;

  private final MigrateOptions options;
  private final PrintStream out;
  private final List<NodeConfig> configs = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private @Nullable ZooDisk stoppedZooKeeper;

  private MigrateTool(MigrateOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /**
   * Runs the command.
   *
   * @param environment the variables that {@code --from-env} reads
   * @return the exit code: 0 on success, 1 if refused or failed, 2 for invalid arguments or config
   */
  static int run(
      MigrateOptions options, Map<String, String> environment, PrintStream out, PrintStream err) {
    try (Closer locks = new Closer()) {
      options.check();
      MigrateTool tool = new MigrateTool(options, out);
      tool.loadConfigs(environment);
      tool.run(tool.openNodes(locks));
      return 0;
    } catch (ConfigException e) {
      return fail(err, e.getMessage(), EXIT_USAGE);
    } catch (MigrationException | StorageException | MalformedKafkaZnodeException e) {
      return fail(err, e.getMessage(), EXIT_FAILURE);
    } catch (IOException e) {
      return fail(err, e.toString(), EXIT_FAILURE);
    }
  }

  private static int fail(PrintStream err, @Nullable String message, int exitCode) {
    err.println("castellan: " + LogMessageEscaper.escape(String.valueOf(message)));
    return exitCode;
  }

  private void loadConfigs(Map<String, String> environment) throws IOException {
    Map<String, String> properties = new HashMap<>();
    System.getProperties()
        .forEach((key, value) -> properties.put(key.toString(), value.toString()));
    for (Path file : options.serverProperties) {
      configs.add(NodeConfig.load(file));
    }
    if (options.fromEnv) {
      ServerConfigFromEnvVars variables =
          ServerConfigFromEnvVars.read(environment, List.of(), properties, Path.of("/"));
      if (variables.broker() == null) {
        throw new ConfigException("The environment variables configure no Kafka node");
      }
      variables.setup().installJaas();
      configs.add(
          NodeConfig.of(null, false, ServerPropertiesParser.of(variables.broker().values())));
      if (variables.zooKeeper() != null) {
        stoppedZooKeeper =
            ZooCfg.of(
                    variables.zooKeeper().values(),
                    variables.setup().systemProperties(),
                    variables.myId())
                .disk();
      }
    }
    if (options.zooCfg != null) {
      stoppedZooKeeper = ZooCfg.load(options.zooCfg, properties).disk();
    }
  }

  /** For an export, the files after the first only supply the secrets of brokers elsewhere. */
  private List<StoppedNode> openNodes(Closer locks) throws IOException {
    List<StoppedNode> nodes = new ArrayList<>();
    for (NodeConfig config : options.exportFile == null ? configs : configs.subList(0, 1)) {
      nodes.add(StoppedNode.open(config, locks));
    }
    return nodes;
  }

  private void run(List<StoppedNode> nodes) throws IOException {
    List<MigrationStep> steps = options.revert ? planRevert(nodes) : planConversion(nodes);
    for (MigrationStep step : steps) {
      out.println(step.description());
      if (!options.dryRun) {
        step.action().run();
      }
    }
    notes.forEach(note -> out.println("Note: " + note));
    out.println(steps.isEmpty() ? "There is nothing to revert." : outcome());
  }

  private String outcome() {
    if (options.dryRun) {
      return "This was a dry run. Nothing was changed.";
    } else if (options.exportFile != null) {
      return "Done. Copy the file, which holds secrets, to every node, and run this there with --import.";
    }
    return "Done. Start the nodes when all of them are "
        + (options.revert ? "reverted." : "converted.");
  }

  private List<MigrationStep> planRevert(List<StoppedNode> nodes) throws IOException {
    List<MigrationStep> steps = new ArrayList<>();
    for (StoppedNode node : nodes) {
      steps.addAll(NodeRevert.plan(node, notes::add));
    }
    return steps;
  }

  private List<MigrationStep> planConversion(List<StoppedNode> nodes) throws IOException {
    for (StoppedNode node : nodes) {
      NodeConversion.checkNotInKraft(node);
    }
    List<Settings> secrets = configs.stream().map(NodeConfig::settings).toList();
    ClusterExport export =
        options.importFile != null
            ? ClusterExport.read(options.importFile)
            : new MetadataExporter(nodes, secrets, options, notes::add).export(stoppedZooKeeper);
    out.println(export.summary());
    if (options.importFile == null && options.exportFile == null) {
      checkAllAreHere(nodes, export);
    }
    List<MigrationStep> steps = new ArrayList<>();
    for (StoppedNode node : nodes) {
      // An export only checks its node, whose notes are printed at the import.
      steps.addAll(
          NodeConversion.plan(node, export, options.exportFile == null ? notes::add : note -> {}));
    }
    Path file = options.exportFile;
    return file == null
        ? steps
        : List.of(new MigrationStep("Write the metadata to " + file, () -> export.write(file)));
  }

  private static void checkAllAreHere(List<StoppedNode> nodes, ClusterExport export) {
    Set<Integer> missing = new TreeSet<>(QuorumVoter.ids(export.voters()));
    export
        .records(PartitionRecord.class)
        .forEach(partition -> missing.addAll(partition.replicas()));
    nodes.forEach(node -> missing.remove(node.id()));
    if (!missing.isEmpty()) {
      throw new MigrationException(
          "The cluster also has the nodes %s. Add their --server-properties if they are on this machine. Otherwise use --export, and --import on every machine",
          missing);
    }
  }
}
