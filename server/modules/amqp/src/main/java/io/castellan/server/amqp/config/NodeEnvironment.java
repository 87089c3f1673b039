package io.castellan.server.amqp.config;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The {@code RABBITMQ_*} variables of the process and of rabbitmq-env.conf: the node's name and
 * where its files are. The tools use it without reading rabbitmq.conf.
 *
 * <p>The default paths are those of RabbitMQ's packages, below {@code SYS_PREFIX} if that is set.
 */
public final class NodeEnvironment {
  private static final String PREFIX = "RABBITMQ_";
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?:export\\s+)?(\\w+)=(?:'([^']*)'|\"([^\"]*)\"|([^\\s'\"]*));?(?:\\s+#.*)?");
  private static final Pattern OPEN_QUOTE =
      Pattern.compile("(?:export\\s+)?\\w+=(?:'[^']*|\"[^\"]*)");
  private static final Pattern REFERENCE =
      Pattern.compile("\\$\\{(\\w+)}|\\$(\\w+)|\\$\\(hostname\\)|`hostname`|\\$[({]|`");
  private static final Pattern NODE_NAME = Pattern.compile("[\\w.-]+@[\\w.:-]+");

  private final Map<String, String> process;
  private final Map<String, Setting> fromFile = new HashMap<>();

  private NodeEnvironment(Map<String, String> process) {
    this.process = Map.copyOf(process);
  }

  /**
   * Reads rabbitmq-env.conf, if there is one. A variable of the process wins over the file.
   *
   * @throws ConfigException naming the line, if the file has more than assignments
   */
  public static NodeEnvironment load(Map<String, String> variables) {
    NodeEnvironment environment = new NodeEnvironment(variables);
    Path file =
        environment.path("CONF_ENV_FILE", environment.configDir().resolve("rabbitmq-env.conf"));
    if (Files.exists(file)) {
      environment.read(file);
    }
    return environment;
  }

  /** Returns an environment of these variables alone. */
  static NodeEnvironment of(Map<String, String> variables) {
    return new NodeEnvironment(variables);
  }

  /** Returns the name of the local node, such as {@code rabbit@host}. */
  public String nodeName() {
    Setting setting = get("NODENAME").orElse(new Setting(PREFIX + "NODENAME", "rabbit", ""));
    String name = qualify(setting.unquoted());
    if (!NODE_NAME.matcher(name).matches()) {
      throw setting.error("gives the node name " + name + ", but must be NAME or NAME@HOST");
    }
    return name;
  }

  /** Adds this machine's host name to a node name that has none. */
  public String qualify(String nodeName) {
    if (nodeName.contains("@")) {
      return nodeName;
    }
    boolean longName = get("USE_LONGNAME").map(s -> s.is("true") || s.is("1")).orElse(false);
    return nodeName + "@" + (longName ? hostName() : shortHostName());
  }

  public Path dataDir() {
    return path("MNESIA_DIR", dataBase().resolve(nodeName()));
  }

  /** Returns the directory that holds the data directory of each node on this machine. */
  public Path dataBase() {
    return path("MNESIA_BASE", system("var/lib/rabbitmq/mnesia"));
  }

  public Path enabledPluginsFile() {
    return path("ENABLED_PLUGINS_FILE", configDir().resolve("enabled_plugins"));
  }

  public Path cookieFile() {
    String home = process.getOrDefault("HOME", "");
    return Path.of(home.isEmpty() ? System.getProperty("user.home") : home, ".erlang.cookie");
  }

  /**
   * Returns the cookie of {@code RABBITMQ_ERLANG_COOKIE} or {@code -setcookie}, which wins over the
   * file.
   */
  public @Nullable String cookie() {
    return get("ERLANG_COOKIE").map(Setting::value).orElseGet(() -> ErlangArguments.cookie(this));
  }

  /**
   * Returns the bytes of a size as rabbitmq.conf writes it, such as {@code 50MB}.
   *
   * @throws ConfigException if it is not one
   */
  public static long parseBytes(String size) {
    return new Setting("The size", size, "").bytes();
  }

  Optional<Setting> get(String name) {
    String value = process.getOrDefault(PREFIX + name, "");
    return value.isEmpty()
        ? Optional.ofNullable(fromFile.getOrDefault(PREFIX + name, fromFile.get(name)))
            .filter(setting -> !setting.value().isEmpty())
        : Optional.of(new Setting(PREFIX + name, value, ""));
  }

  /** Returns what {@code $(NAME)} in rabbitmq.conf can refer to. */
  Map<String, String> variables() {
    Map<String, String> variables = new HashMap<>();
    fromFile.forEach((name, setting) -> variables.put(name, setting.value()));
    variables.putAll(process);
    return variables;
  }

  Path configBase() {
    return path("CONFIG_FILE", configDir().resolve("rabbitmq"));
  }

  /** Returns the main file, which need not exist. Its variable may leave out the extension. */
  Path configFile() {
    Path file = configBase();
    for (Path candidate : List.of(Path.of(file + ".config"), Path.of(file + ".conf"))) {
      if (!Files.isRegularFile(file) && Files.exists(candidate)) {
        return candidate;
      }
    }
    return get("CONFIG_FILE").isPresent() ? file : Path.of(file + ".conf");
  }

  /**
   * Returns the files of {@code conf.d} in the directory, or those of {@code
   * RABBITMQ_CONFIG_FILES}.
   */
  List<Path> extraConfigFiles(Path directory) {
    Path pattern = path("CONFIG_FILES", directory.resolve("conf.d"));
    return ConfParser.glob(Files.isDirectory(pattern) ? pattern.resolve("*.conf") : pattern);
  }

  Path configDir() {
    return system("etc/rabbitmq");
  }

  Path path(String name, Path fallback) {
    return get(name).map(Setting::path).orElse(fallback);
  }

  private Path system(String path) {
    return new Setting("SYS_PREFIX", process.getOrDefault("SYS_PREFIX", "") + "/" + path, "")
        .path();
  }

  private void read(Path file) {
    List<String> lines = ConfParser.lines(file);
    for (int number = 0; number < lines.size(); ) {
      String line = ConfParser.strip(lines.get(number));
      String origin = file + ": line " + ++number;
      while (OPEN_QUOTE.matcher(line).matches() && number < lines.size()) {
        line =
            (line.endsWith("\\") ? line.substring(0, line.length() - 1) : line + " ")
                + lines.get(number++).stripTrailing();
      }
      if (line.isEmpty() || line.startsWith("#") || line.matches("export \\w+|ulimit .*")) {
        continue;
      }
      Matcher assignment =
          ASSIGNMENT.matcher(
              line.replace("(hostname -s)", "{SHORT_HOSTNAME}")
                  .replace("`hostname -s`", "${SHORT_HOSTNAME}"));
      if (!assignment.matches()) {
        throw notAssignment(origin);
      }
      String value = assignment.group(2);
      if (value == null) {
        value = expand(assignment.group(assignment.group(3) != null ? 3 : 4), origin);
      }
      fromFile.put(assignment.group(1), new Setting(assignment.group(1), value, origin));
    }
  }

  private String expand(String value, String origin) {
    Map<String, String> variables = variables();
    variables.putIfAbsent("HOSTNAME", hostName());
    variables.put("SHORT_HOSTNAME", shortHostName());
    return REFERENCE
        .matcher(value)
        .replaceAll(reference -> {
          String name = reference.group(reference.group(1) != null ? 1 : 2);
          if (name == null && !reference.group().contains("hostname")) {
            throw notAssignment(origin);
          }
          return Matcher.quoteReplacement(
              name == null ? hostName() : variables.getOrDefault(name, ""));
        });
  }

  private static ConfigException notAssignment(String origin) {
    return new ConfigException(
        origin
            + " needs a shell, and this file is not run by one. Write NAME=value, or set the variable before the start");
  }

  private String shortHostName() {
    return hostName().split("\\.", 2)[0];
  }

  /** Avoids the name server, which may be slow or not know this machine. */
  private String hostName() {
    String name = process.getOrDefault("HOSTNAME", "");
    if (!name.isEmpty()) {
      return name;
    }
    try {
      Path kernel = Path.of("/proc/sys/kernel/hostname");
      return Files.exists(kernel)
          ? Files.readAllLines(kernel).get(0)
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      return "localhost";
    }
  }
}
