package io.castellan.server.tool.storagetool;

import io.castellan.server.config.ConfigException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The options of a {@code kafka-storage.sh} command. */
final class StorageToolOptions {
  /**
   * A command-line option of {@code kafka-storage.sh}, with the same long and short name as in
   * Apache Kafka.
   */
  enum Option {
    HELP("--help", "-h", false),
    CONFIG("--config", "-c", true),
    CLUSTER_ID("--cluster-id", "-t", true),
    ADD_SCRAM("--add-scram", "-S", true),
    IGNORE_FORMATTED("--ignore-formatted", "-g", false),
    RELEASE_VERSION("--release-version", "-r", true),
    FEATURE("--feature", "-f", true),
    STANDALONE("--standalone", "-s", false),
    NO_INITIAL_CONTROLLERS("--no-initial-controllers", "-N", false),
    INITIAL_CONTROLLERS("--initial-controllers", "-I", true);

    private final String longName;
    private final String shortName;
    private final boolean takesValue;

    Option(String longName, String shortName, boolean takesValue) {
      this.longName = longName;
      this.shortName = shortName;
      this.takesValue = takesValue;
    }

    @Override
    public String toString() {
      return longName + "/" + shortName;
    }
  }

  private final Map<Option, List<String>> values = new EnumMap<>(Option.class);

  /**
   * Parses the arguments that follow the command.
   *
   * @throws ConfigException if an option is not one of {@code allowed} or lacks its value
   */
  StorageToolOptions(List<String> arguments, Set<Option> allowed) {
    int next = 0;
    while (next < arguments.size()) {
      String argument = arguments.get(next++);
      String name = argument;
      String value = null;
      if (argument.startsWith("--") && argument.contains("=")) {
        name = argument.substring(0, argument.indexOf('='));
        value = argument.substring(name.length() + 1);
      } else if (argument.matches("-[^-].+")) {
        name = argument.substring(0, 2);
        value = argument.substring(argument.charAt(2) == '=' ? 3 : 2);
      }
      Option option = find(name, allowed);
      if (option.takesValue && value == null) {
        // Do not take the next option as this option's value. The value may be missing because a
        // shell variable was unset.
        if (next == arguments.size() || arguments.get(next).matches("--.*|-[a-zA-Z]")) {
          throw usageError("argument " + option + ": expected one argument");
        }
        value = arguments.get(next++);
      } else if (!option.takesValue && value != null) {
        throw usageError("argument " + option + ": expected no argument");
      }
      values.computeIfAbsent(option, key -> new ArrayList<>()).add(value == null ? "" : value);
    }
  }

  private static Option find(String name, Set<Option> allowed) {
    for (Option option : allowed) {
      if (option.longName.equals(name) || option.shortName.equals(name)) {
        return option;
      }
    }
    // Omit everything after the first equals sign from the error, because a misplaced SCRAM
    // credential would have its password there.
    throw usageError("unrecognized arguments: '" + name.split("=", 2)[0] + "'");
  }

  static ConfigException usageError(String problem) {
    return new ConfigException(
        "kafka-storage: error: " + problem + ". See kafka-storage.sh --help");
  }

  boolean has(Option option) {
    return values.containsKey(option);
  }

  /** Returns the values of an option that may be repeated. */
  List<String> all(Option option) {
    return values.getOrDefault(option, List.of());
  }

  /** Returns an option's last value, or null if it is not given. */
  @Nullable String optional(Option option) {
    List<String> given = all(option);
    return given.isEmpty() ? null : given.get(given.size() - 1);
  }

  String required(Option option) {
    String value = optional(option);
    if (value == null) {
      throw usageError("argument " + option + " is required");
    }
    return value;
  }
}
