package io.castellan.server.tool.inspect;

import io.castellan.server.config.ConfigException;
import io.castellan.server.startup.EnvVarConfigLoader;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.server.startup.ServerConfig;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.DirectoryReport.Loss;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Prints the reports on a node's directories, and accepts the losses in them. */
public final class InspectCommand {
  public static final List<String> NAMES = List.of("inspect", "accept-loss");

  private static final int EXIT_FAILED = 1;
  private static final int EXIT_WAITING = 3;

  private InspectCommand() {}

  /**
   * Runs a command, and returns its exit code.
   *
   * @param arguments one of {@link #NAMES}, and then directories or the options of {@code run}
   * @throws ConfigException if the arguments or the config are invalid
   */
  public static int run(
      List<String> arguments,
      Map<String, String> environment,
      Map<String, String> properties,
      Consumer<String> out) {
    List<String> target = new ArrayList<>(arguments);
    boolean accepts = target.remove(0).equals("accept-loss");
    boolean executes = accepts && target.removeIf("--execute"::equals);
    try {
      List<DirectoryReport> reports = reports(target, environment, properties);
      reports.forEach(report -> print(report, accepts, out));
      List<Loss> losses = reports.stream().flatMap(report -> report.losses().stream()).toList();
      if (losses.isEmpty()) {
        out.accept(
            accepts
                ? "There is no loss to accept. Nothing was changed."
                : "These directories record no loss. If the node waits for other nodes, its log says why.");
      } else if (executes) {
        losses.forEach(loss -> loss.accept().run());
        out.accept("The loss is accepted. Start the node if it is not running.");
      } else if (accepts) {
        out.accept(
            "Nothing was changed. To accept this loss, run the command again with --execute.");
      } else {
        out.accept(
            "If the data is gone for good, run castellan accept-loss with the same arguments.");
        return EXIT_WAITING;
      }
      return 0;
    } catch (StorageException e) {
      out.accept("Failed: " + e.getMessage());
      return EXIT_FAILED;
    }
  }

  private static List<DirectoryReport> reports(
      List<String> target, Map<String, String> environment, Map<String, String> properties) {
    if (target.isEmpty()) {
      throw new ConfigException(
          "Name the node's directories, or pass --zoo-cfg FILE, --server-properties FILE or --from-env");
    }
    if (target.stream().noneMatch(argument -> argument.startsWith("-"))) {
      List<Path> directories = target.stream().map(Path::of).toList();
      if (!Files.isDirectory(directories.get(0))) {
        throw new ConfigException(directories.get(0) + " is not a directory");
      }
      return NodeReports.of(directories);
    }
    ServerCommandLineOptions options = ServerCommandLineOptions.parse(target);
    return NodeReports.of(
        options.fromEnv()
            ? EnvVarConfigLoader.load(options, environment, properties).config()
            : ServerConfig.load(options, environment, properties));
  }

  private static void print(DirectoryReport report, boolean accepts, Consumer<String> out) {
    out.accept(report.directory().toAbsolutePath().normalize() + ": " + report.kind());
    report.facts().forEach(fact -> out.accept("  " + fact));
    for (Loss loss : report.losses()) {
      out.accept("  Problem: " + loss.problem());
      if (accepts) {
        out.accept("  Loss: " + loss.consequence());
      }
    }
  }
}
