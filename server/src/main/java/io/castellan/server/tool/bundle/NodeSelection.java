package io.castellan.server.tool.bundle;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say which nodes of this machine a bundle covers. */
final class NodeSelection {
  private static final String PACKAGE_HOME = "usr/share/castellan";
  private static final Pattern SERVICE_VARIABLE =
      Pattern.compile("(?m)^\\h*(\\w+)\\h*=\\h*(\"[^\"]*\"|'[^']*'|.*)");

  @Option(
      names = "--pid",
      paramLabel = "PID",
      description = "The server with this process id (repeatable)")
  List<Long> pids = new ArrayList<>();

  @Option(
      names = LocalNode.ZOO_CFG,
      paramLabel = "FILE",
      description = "The node with this zoo.cfg, running or not")
  @Nullable Path zooCfg;

  @Option(
      names = LocalNode.SERVER_PROPERTIES,
      paramLabel = "FILE",
      description = "The node with this server.properties, running or not")
  @Nullable Path serverProperties;

  @Option(
      names = LocalNode.RABBITMQ_CONF,
      paramLabel = "FILE",
      description = "A stopped node's rabbitmq.conf")
  @Nullable Path rabbitConf;

  @Option(
      names = LocalNode.FROM_ENV,
      description = "The node that this container's variables configure, running or not")
  boolean fromEnv;

  @Option(names = "--no-nodes", description = "Leave out the nodes of this machine")
  boolean none;

  /**
   * Returns the nodes that the options name, or else the installation's running servers.
   *
   * @param orDefault whether to take the node with the default files if none is running
   */
  List<LocalNode> select(@Nullable Path home, Map<String, String> environment, boolean orDefault)
      throws IOException {
    List<String> arguments = new ArrayList<>();
    addFile(arguments, LocalNode.ZOO_CFG, zooCfg);
    addFile(arguments, LocalNode.SERVER_PROPERTIES, serverProperties);
    addFile(arguments, LocalNode.RABBITMQ_CONF, rabbitConf);
    if (Collections.frequency(List.of(none, fromEnv, !pids.isEmpty(), !arguments.isEmpty()), true)
        > 1) {
      throw new ConfigException(
          "Give only one of --pid, --from-env, --no-nodes and a node's files");
    } else if (none || !pids.isEmpty()) {
      return pids.stream()
          .distinct()
          .map(pid ->
              LocalNode.of(pid)
                  .orElseThrow(() ->
                      new ConfigException(
                          "Process "
                              + pid
                              + " is not a server. If it is in a container, run this command there")))
          .toList();
    } else if (fromEnv) {
      arguments.add(LocalNode.FROM_ENV);
    }
    List<LocalNode> running = home == null ? List.of() : LocalNode.running(home);
    if (arguments.isEmpty()) {
      return running.isEmpty() && orDefault && home != null
          ? List.of(defaultNode(home, environment))
          : running;
    }
    LocalNode named = stopped(Path.of("").toAbsolutePath(), arguments, home, environment);
    List<LocalNode> matching = new ArrayList<>();
    for (LocalNode node : running) {
      if (node.matches(named)) {
        matching.add(node);
      }
    }
    return matching.isEmpty() ? List.of(named) : matching;
  }

  private static void addFile(List<String> arguments, String option, @Nullable Path file) {
    if (file != null) {
      if (!Files.isReadable(file)) {
        throw new ConfigException(
            option + ": " + file + " does not exist, or this user may not read it");
      }
      arguments.addAll(List.of(option, file.toString()));
    }
  }

  /**
   * Returns what a start without options would run: the package's service, the image's server or
   * the samples.
   */
  private static LocalNode defaultNode(Path home, Map<String, String> environment)
      throws IOException {
    Path root = home.resolve("../../..").normalize();
    if (!home.endsWith(PACKAGE_HOME) || !Files.isDirectory(root.resolve("etc/castellan"))) {
      return stopped(
          dataParent(home, environment),
          Files.isDirectory(home.resolve("docker"))
              ? List.of(LocalNode.FROM_ENV)
              : files(home.resolve("config")),
          home,
          environment);
    }
    Path defaults = root.resolve("etc/default/castellan");
    String text = Files.exists(defaults) ? Files.readString(defaults).replace("\\\n", "") : "";
    Map<String, String> variables =
        LocalNode.pairs(
            SERVICE_VARIABLE
                .matcher(text)
                .results()
                .map(line -> line.group(1) + "=" + unquote(line.group(2))));
    String listed = variables.get("CASTELLAN_ARGS");
    List<String> arguments =
        listed == null
            ? files(root.resolve("etc/castellan"))
            : Pattern.compile("\"[^\"]*\"|'[^']*'|\\S+")
                .matcher(listed)
                .results()
                .map(word -> unquote(word.group()))
                .toList();
    return new LocalNode(null, root.resolve("var/lib/castellan"), arguments, variables);
  }

  private static String unquote(String text) {
    return text.replaceFirst("(?s)^([\"'])(.*)\\1$", "$2");
  }

  private static List<String> files(Path directory) {
    return List.of(
        LocalNode.ZOO_CFG,
        directory + "/zoo.cfg",
        LocalNode.SERVER_PROPERTIES,
        directory + "/server.properties");
  }

  /** Adds the properties that {@code bin/castellan} would. */
  private static LocalNode stopped(
      Path directory,
      List<String> arguments,
      @Nullable Path home,
      Map<String, String> environment) {
    List<String> all = new ArrayList<>(arguments);
    if (home != null) {
      Path parent = dataParent(home, environment);
      all.addAll(
          List.of(
              "-Dcastellan.sample.dir=" + parent,
              "-Dcastellan.default.data.dir=" + parent + "/data"));
    }
    return new LocalNode(null, directory, all, environment);
  }

  /**
   * A read-only installation keeps {@code data/} and {@code logs/} in the user's state directory.
   */
  private static Path dataParent(Path home, Map<String, String> environment) {
    return Files.isWritable(home) || Files.isDirectory(home.resolve("data"))
        ? home
        : Path.of(
            environment.getOrDefault("XDG_STATE_HOME", environment.get("HOME") + "/.local/state"),
            "castellan");
  }
}
