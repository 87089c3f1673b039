package io.castellan.server.tool.bundle;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.command.OutputOptions;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.ops.health.HealthTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code castellan bundle}. */
@Command(
    name = "bundle",
    description = {
      "Collects configs, logs, metrics and thread dumps for a bug report, without secrets or records.",
      "It covers this installation's running servers, or else its default node, and their cluster. Run it as the servers' user or as root."
    },
    footer =
        "Exit codes: 0 complete, 1 failure or something is missing from the archive, 2 invalid arguments.")
public final class BundleCommand implements CommandAction {
  /** A file is redacted in memory. */
  private static final int MAX_LOG_MIB = 16;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FILE",
      description = "The new archive (default: castellan-bundle-TIME.zip)")
  @Nullable Path file;

  @Mixin NodeSelection selection = new NodeSelection();

  @Option(
      names = "--logs",
      paramLabel = "PATH",
      description = "A further log file or directory, or - for standard input (repeatable)")
  List<Path> logs = new ArrayList<>();

  @Option(
      names = "--log-size",
      paramLabel = "MIB",
      description = "How much to take from the end of each log, from 1 to 16 (default: 4)")
  int logMib = 4;

  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(names = "--no-cluster", description = "Leave out the cluster's health and metadata")
  boolean noCluster;

  @Mixin OutputOptions output = new OutputOptions();

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    if (logMib < 1 || logMib > MAX_LOG_MIB) {
      throw new ConfigException("--log-size must be from 1 to " + MAX_LOG_MIB);
    }
    if (file != null && file.toString().matches("-|.*\\.(tar|tgz|gz|xz|zst)")) {
      throw new ConfigException("--output names a new ZIP file, such as bundle.zip");
    }
    ClusterTarget target = cluster.resolve(call);
    Path home =
        LocalNode.homeOf(Path.of("").toAbsolutePath(), System.getProperty("java.class.path"));
    List<LocalNode> nodes = selection.select(home, call.environment(), !cluster.isGiven());
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    Path path =
        requireNonNullElse(
            file, Path.of("castellan-bundle-" + now.toString().replaceAll("[-:]", "") + ".zip"));
    var redactor = new Redactor();
    redactor.learn(call.environment());
    redactor.learn(target.properties());
    try (var archive = new BundleArchive(path, redactor)) {
      List<NodeSettings> settings = new ArrayList<>();
      for (LocalNode node : nodes) {
        Stream.ofNullable(archive.attempt(node.name(), () -> new NodeSettings(node, redactor)))
            .forEach(settings::add);
      }
      if (nodes.isEmpty() && !selection.none) {
        archive.note(
            "no server of this installation is running. Name a stopped one with --server-properties, --zoo-cfg or --from-env");
      }
      archive.write("versions.txt", versions(now));
      var metrics = new MetricsCollector(archive, target.properties());
      var logFiles = new LogCollector(archive, logMib << 20);
      for (NodeSettings node : settings) {
        addNode(archive, node, metrics, logFiles);
      }
      for (Path log : logs) {
        logFiles.addNamed(log, call.terminal().in());
      }
      ClusterTarget chosen = noCluster ? null : clusterOf(archive, settings, target);
      ClusterClient client =
          chosen == null
              ? null
              : archive.attempt("cluster", () -> call.connect(chosen, HealthTarget.CLIENT));
      if (client != null) {
        archive.note("the cluster is " + chosen);
        new ClusterCollector(archive, redactor, client)
            .add(new HealthTarget(call.transport(), client, target.properties(), Set.of()));
        metrics.addConsole();
      }
      BundleArchive.Contents contents = archive.finish();
      output.print(call.terminal(), contents, () -> print(call.terminal(), contents));
      return contents.missing().isEmpty() ? 0 : 1;
    }
  }

  private void addNode(
      BundleArchive archive, NodeSettings settings, MetricsCollector metrics, LogCollector logFiles)
      throws IOException, InterruptedException {
    LocalNode node = settings.node();
    settings.addTo(archive);
    Long pid = node.pid();
    if (pid == null) {
      archive.note(
          "no server of this installation runs with "
              + String.join(" and ", node.sources())
              + ", so "
              + node
              + " has no threads or metrics");
    } else {
      NodeCollector.addProcess(archive, node.name(), pid);
      metrics.addNode(settings);
    }
    NodeCollector.addDirectories(archive, settings);
    if (!logFiles.addNode(settings) && logs.isEmpty()) {
      archive.missing(
          node + "/logs",
          "no log file was found. Name one with --logs, or pipe a container's log into --logs -");
    }
  }

  /**
   * Unless the user names a cluster, it is that of the nodes, and not whatever is on the default
   * port.
   */
  private static @Nullable ClusterTarget clusterOf(
      BundleArchive archive, List<NodeSettings> nodes, ClusterTarget given) {
    if (given.source() != ClusterTarget.Source.DEFAULT || nodes.isEmpty()) {
      return given;
    }
    String protocol = given.properties().getOrDefault("security.protocol", "PLAINTEXT");
    List<NodeSettings> brokers =
        nodes.stream().filter(node -> node.hasKafka() && node.node().pid() != null).toList();
    List<HostPort> addresses =
        brokers.stream().flatMap(node -> node.listener(protocol).stream()).toList();
    if (!addresses.isEmpty()) {
      return new ClusterTarget(
          addresses, given.security(), given.properties(), "this machine's brokers");
    } else if (brokers.isEmpty()) {
      archive.note(
          "no broker is running here. To add a cluster, name it with --profile or --bootstrap-server");
    } else {
      archive.missing(
          "cluster",
          "no node has a "
              + protocol
              + " listener for clients. Name the cluster and a login with --profile");
    }
    return null;
  }

  private static String versions(Instant now) {
    StringBuilder text =
        new StringBuilder(
            "time="
                + now
                + "\ncastellan.version="
                + CastellanVersion.TEXT
                + "\nprocessors="
                + Runtime.getRuntime().availableProcessors()
                + "\n");
    for (String key :
        List.of("java.runtime.version", "java.vendor", "os.name", "os.version", "os.arch")) {
      text.append(key).append('=').append(System.getProperty(key)).append('\n');
    }
    return text.toString();
  }

  private static void print(Terminal terminal, BundleArchive.Contents contents) {
    terminal.print(
        "Wrote "
            + contents.archive()
            + (contents.missing().isEmpty() ? ":" : ", which is incomplete:"));
    contents.lines().forEach(terminal::print);
    terminal.print("It names your hosts, users, topics and groups. Read it before you share it.");
  }
}
