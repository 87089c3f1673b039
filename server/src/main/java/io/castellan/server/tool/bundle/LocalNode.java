package io.castellan.server.tool.bundle;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.PortOffset;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a server on this machine was started, or would be.
 *
 * @param pid null if it is not running
 * @param arguments those of the JVM and of the server
 */
record LocalNode(
    @Nullable Long pid, Path directory, List<String> arguments, Map<String, String> environment) {
  static final String ZOO_CFG = "--zoo-cfg";
  static final String SERVER_PROPERTIES = "--server-properties";
  static final String RABBITMQ_CONF = "--rabbitmq-conf";
  static final String FROM_ENV = "--from-env";

  /** Apache's main classes, which take the file as their first argument. */
  private static final Map<String, String> MAIN_CLASSES =
      Map.of(
          "kafka.Kafka",
          SERVER_PROPERTIES,
          "org.apache.zookeeper.server.quorum.QuorumPeerMain",
          ZOO_CFG,
          "org.apache.zookeeper.server.ZooKeeperServerMain",
          ZOO_CFG);

  /** Returns the running servers of an installation. */
  static List<LocalNode> running(Path home) {
    return ProcessHandle.allProcesses()
        .map(process -> of(process.pid()))
        .flatMap(Optional::stream)
        .filter(node -> home.equals(node.home()))
        .toList();
  }

  /** Returns the server with this pid, unless it sees other files, as in a container. */
  static Optional<LocalNode> of(long pid) {
    Path proc = proc(pid);
    List<String> arguments =
        Files.exists(proc)
            ? strings(proc.resolve("cmdline")).skip(1).toList()
            : ProcessHandle.of(pid)
                .flatMap(process -> process.info().arguments())
                .map(List::of)
                .orElse(List.of());
    if (!isServer(arguments)
        || !ProcessHandle.of(pid)
            .flatMap(process -> process.info().command())
            .orElse("")
            .contains("java")) {
      return Optional.empty();
    }
    Path directory;
    try {
      if (!Files.isSameFile(proc.resolve("root"), Path.of("/"))) {
        return Optional.empty();
      }
      directory = proc.resolve("cwd").toRealPath();
    } catch (IOException unknown) {
      directory = proc.resolve("cwd"); // Relative paths then fail, and name no other node's files.
    }
    return Optional.of(
        new LocalNode(pid, directory, arguments, pairs(strings(proc.resolve("environ")))));
  }

  private static boolean isServer(List<String> arguments) {
    for (int i = 1; i < arguments.size(); i++) {
      if (MAIN_CLASSES.containsKey(arguments.get(i))
          || arguments.get(i).equals("io.castellan.server.main.RabbitServer")
          || (arguments.get(i).matches("run|rabbitmq-server")
              && arguments
                  .get(i - 1)
                  .matches(".*castellan[^/]*\\.jar|io\\.castellan\\.server\\.Castellan"))) {
        return true;
      }
    }
    return false;
  }

  static Path proc(long pid) {
    return Path.of("/proc", Long.toString(pid));
  }

  private static Stream<String> strings(Path file) {
    try {
      return Stream.of(new String(Files.readAllBytes(file), UTF_8).split("\0"));
    } catch (IOException endedOrForeign) {
      return Stream.empty();
    }
  }

  static Map<String, String> pairs(Stream<String> assignments) {
    Map<String, String> pairs = new TreeMap<>();
    assignments
        .map(text -> text.split("=", 2))
        .forEach(pair -> pairs.put(pair[0].strip(), pair.length > 1 ? pair[1] : ""));
    return pairs;
  }

  /** Returns the installation that a class path belongs to, or null. */
  static @Nullable Path homeOf(Path directory, String classPath) {
    for (String entry : classPath.split(":", -1)) {
      for (Path path = directory.resolve(entry).getParent();
          path != null;
          path = path.getParent()) {
        if (Files.exists(path.resolve("libexec/castellan-env.sh"))) {
          try {
            return path.toRealPath();
          } catch (IOException removed) {
            return null;
          }
        }
      }
    }
    return null;
  }

  private @Nullable Path home() {
    return homeOf(
        directory,
        Stream.of("-jar", "-cp", "-classpath")
            .flatMap(option -> values(option).stream())
            .collect(Collectors.joining(":")));
  }

  /** Returns the node's directory in the archive. */
  String name() {
    return pid == null ? "node-stopped" : "node-" + pid;
  }

  List<String> values(String option) {
    List<String> values = new ArrayList<>();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (argument.startsWith(option + "=")) {
        values.add(argument.substring(option.length() + 1));
      } else if (MAIN_CLASSES.getOrDefault(argument, argument).equals(option)
          && i + 1 < arguments.size()) {
        values.add(arguments.get(i + 1));
      }
    }
    return values;
  }

  @Nullable Path file(String option) {
    List<String> values = values(option);
    return values.isEmpty() ? null : directory.resolve(values.get(values.size() - 1)).normalize();
  }

  /** Returns where its config comes from. */
  List<String> sources() {
    return isFromEnv()
        ? List.of(FROM_ENV)
        : Stream.of(ZOO_CFG, SERVER_PROPERTIES, RABBITMQ_CONF)
            .flatMap(option -> values(option).stream())
            .toList();
  }

  PortOffset portOffset() {
    return values("--port-offset").stream()
        .map(PortOffset::parse)
        .findFirst()
        .orElse(PortOffset.NONE);
  }

  boolean isFromEnv() {
    return arguments.contains(FROM_ENV);
  }

  boolean isAmqpOnly() {
    return !isFromEnv()
        && file(ZOO_CFG) == null
        && file(SERVER_PROPERTIES) == null
        && (arguments.contains(RABBITMQ_CONF)
            || arguments.stream()
                .anyMatch(argument -> argument.matches("rabbitmq-server|.*\\.RabbitServer")));
  }

  /** Returns whether this node has every config that the other names. */
  boolean matches(LocalNode named) throws IOException {
    for (String option : List.of(ZOO_CFG, SERVER_PROPERTIES)) {
      Path wanted = named.file(option);
      Path own = file(option);
      if (wanted != null && (own == null || !Files.exists(own) || !Files.isSameFile(own, wanted))) {
        return false;
      }
    }
    return isFromEnv() == named.isFromEnv() && isAmqpOnly() == named.isAmqpOnly();
  }

  Map<String, String> systemProperties() {
    String variables =
        pid == null ? "(CASTELLAN|KAFKA)_OPTS|(SERVER_)?JVMFLAGS" : "(JAVA_TOOL|JDK_JAVA)_OPTIONS";
    Stream<String> inherited =
        environment.entrySet().stream()
            .filter(variable -> variable.getKey().matches(variables))
            .flatMap(variable -> Stream.of(variable.getValue().split("\\s+")));
    return pairs(
        Stream.concat(inherited, arguments.stream())
            .filter(option -> option.startsWith("-D"))
            .map(option -> option.substring(2)));
  }

  /** Leaves out the arguments and the environment, which hold secrets. */
  @Override
  public String toString() {
    return name();
  }
}
