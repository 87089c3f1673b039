package io.castellan.server.config.env;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The environment variables that may configure a server. Tracks which variables have been read, so
 * that the rest can be reported as ignored. An empty variable counts as unset, because Docker
 * Compose expands an undefined {@code ${NAME}} to an empty string.
 */
final class EnvironmentVariables {
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final String FILE_SUFFIX = "_FILE";

  private static final Pattern CONFIG_NAME =
      Pattern.compile(
          "(KAFKA|ZOO|ZOOKEEPER|CONFLUENT|CASTELLAN_(CONSOLE|AMQP|MQTT|STOMP)|(CASTELLAN_)?SCHEMA_REGISTRY)_.+"
              + "|ALLOW_(PLAINTEXT_LISTENER"
              + "|ANONYMOUS_LOGIN|EMPTY_PASSWORD)(_FILE)?|(HOSTNAME|PORT|RACK|BROKER_ID)_COMMAND"
              + "|CUSTOM_INIT_SCRIPT|STORAGE_FORMAT_ARGS");

  /**
   * Matches the variables that Kubernetes injects for each Service and that Docker injects for each
   * legacy link.
   */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          ".*_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)"
              + "|(KAFKA|ZOO|ZOOKEEPER)(_?\\d+)?_(ENV_.+|NAME)");

  private static final Pattern SERVICE_LINK_VALUE = Pattern.compile("(tcp|udp|sctp)://.*");

  /**
   * Matches the environment variables of container images that are not server config, such as JVM
   * options, version strings and settings for scripts.
   */
  private static final Pattern NOT_CONFIG =
      Pattern.compile(
          "(KAFKA|ZOO|ZOOKEEPER)_(HOME|VERSION|DEBUG|.*OPTS|JMX_.+|TOOLS_LOG4J_.+|HEAP_SIZE"
              + "|DAEMON_USER|DAEMON_GROUP|BASE_DIR|CONF_DIR)|ZOO_(LOG_DIR|LOG_FILE|USER|HC_TIMEOUT)"
              + "|ZOOKEEPER_SASL_ENABLED|KAFKA_SKIP_KRAFT_STORAGE_INIT"
              + "|SCHEMA_REGISTRY_(URL|HOST|HOME|VERSION|.*OPTS|JMX_.+|TOOLS_LOG4J_.+|LOG4J_(?!ROOT_LOGLEVEL$).+|CUB_.+|ENV_.+|NAME)");

  /**
   * Matches the *_FILE environment variables whose config value is the path itself. For any other
   * *_FILE variable, the config value is the content of the named file.
   */
  private static final Pattern PATH_VALUE =
      Pattern.compile(
          "CASTELLAN_.*|CONFLUENT_.*|.*(STORE|_LOG|_CONF|_PID|_TRACE|DYNAMIC_CONFIG)_FILE"
              + "|.*RSM_CONFIG_.*(CREDENTIALS|PUBLIC_KEY|PRIVATE_KEY)_FILE");

  private static final Pattern SECURITY_NAME =
      Pattern.compile(
          "SSL|TLS|SASL|AUTH|_ACLS?(_|$)|PASSWORD|SECUR|JAAS|KEYSTORE|TRUSTSTORE|KERBEROS|SUPER"
              + "|CERTIFICATE|_USERS");

  private final Map<String, String> values = new TreeMap<>();
  private final Map<String, ConfigException> unreadable = new TreeMap<>();
  private final Set<String> used = new HashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();

  EnvironmentVariables(Map<String, String> environment) {
    Map<String, String> files = new TreeMap<>();
    environment.forEach((name, value) -> {
      if (isConfig(name, value)) {
        (namesFileWithValue(name) && !value.isBlank() ? files : values).put(name, value);
      }
    });
    files.forEach((name, file) -> {
      String target = name.substring(0, name.length() - FILE_SUFFIX.length());
      if (NOT_CONFIG.matcher(target).matches()) {
        throw new ConfigException(name + " is not supported. Set " + target + " itself");
      }
      Path path = Path.of(file.trim());
      try {
        values.put(target, readFile(name, path));
      } catch (ConfigException e) {
        // An error only if the variable is used: the name may mean nothing to the image.
        values.put(target, file);
        unreadable.put(target, e);
      }
    });
  }

  private static boolean isConfig(String name, String value) {
    return CONFIG_NAME.matcher(name).matches()
        && !NOT_CONFIG.matcher(name).matches()
        && !SERVICE_LINK.matcher(name).matches()
        && !(name.endsWith("_PORT") && SERVICE_LINK_VALUE.matcher(value).matches());
  }

  private static boolean namesFileWithValue(String name) {
    return name.endsWith(FILE_SUFFIX)
        && !PATH_VALUE.matcher(name).matches()
        && ConfigTable.broker().find(toKey(name.replaceFirst("^KAFKA_(CFG_)?", ""))) == null;
  }

  /**
   * Converts a variable name without its prefix to a config key. One underscore becomes a dot, two
   * become an underscore, and three become a hyphen.
   */
  static String toKey(String name) {
    return name.toLowerCase(Locale.ROOT).replace('_', '.').replace("...", "-").replace("..", "_");
  }

  /** Returns the text of a file that a variable names, without the final line breaks. */
  static String readFile(String variable, Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw new ConfigException(variable + ": " + file + " is larger than 1 MiB. Check the path");
      }
      int end = bytes.length;
      while (end > 0 && (bytes[end - 1] == '\n' || bytes[end - 1] == '\r')) {
        end--;
      }
      return new String(bytes, 0, end, UTF_8);
    } catch (IOException e) {
      throw new ConfigException(
          variable
              + ": cannot read "
              + file
              + (Files.exists(file)
                  ? ". It must be a file that this user may read"
                  : ", which does not exist. Mount the file or correct the path"));
    }
  }

  /**
   * Returns the names of the environment variables with the given prefix that have not been read
   * yet, including variables with an empty value.
   */
  List<String> unread(String prefix) {
    return values.keySet().stream()
        .filter(name -> name.startsWith(prefix) && !used.contains(name))
        .toList();
  }

  /** Returns whether a variable is set, without marking it as read. */
  boolean isSet(String name) {
    return !values.getOrDefault(name, "").isBlank();
  }

  /** Returns the names of the variables that are set and match a pattern. */
  List<String> matching(Pattern names) {
    return values.keySet().stream()
        .filter(name -> isSet(name) && names.matcher(name).matches())
        .toList();
  }

  /**
   * Returns the name of the first of these equivalent variables that is set. If none is set,
   * returns the first name.
   */
  String firstSet(String... names) {
    used.addAll(List.of(names));
    for (String name : names) {
      if (isSet(name)) {
        return name;
      }
    }
    return names[0];
  }

  /**
   * Returns the untrimmed value of an environment variable, as needed for passwords, or null if it
   * is unset.
   */
  @Nullable String raw(String name) {
    used.add(name);
    ConfigException failure = unreadable.get(name);
    if (failure != null) {
      throw failure;
    }
    return isSet(name) ? values.get(name) : null;
  }

  /** Returns the trimmed value of an environment variable, or null if it is unset. */
  @Nullable String get(String name) {
    String value = raw(name);
    return value == null ? null : value.trim();
  }

  String get(String name, String defaultValue) {
    String value = get(name);
    return value == null ? defaultValue : value;
  }

  /** Returns the elements of a list that commas, semicolons or white space separate. */
  List<String> list(String name) {
    return split(get(name, ""), "[,;\\s]+");
  }

  static List<String> split(String text, String separatorRegex) {
    return Pattern.compile(separatorRegex)
        .splitAsStream(text)
        .map(String::trim)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  /** Parses a boolean environment variable, which may be yes, true, 1, no, false or 0. */
  boolean flag(String name, boolean defaultValue) {
    String value = get(name);
    if (value == null) {
      return defaultValue;
    }
    return switch (unquoted(value).toLowerCase(Locale.ROOT)) {
      case "yes", "true", "1" -> true;
      case "no", "false", "0" -> false;
      default -> throw new ConfigException(name + ": " + value + " is not valid. Use yes or no");
    };
  }

  /**
   * Returns the element of {@code allowed} that equals the environment variable's value, ignoring
   * case. Throws a ConfigException if there is none.
   */
  String choice(String name, String defaultValue, List<String> allowed) {
    String value = get(name, defaultValue);
    for (String word : allowed) {
      if (word.equalsIgnoreCase(value)) {
        return word;
      }
    }
    throw new ConfigException(name + ": " + value + " is not valid. Use one of " + allowed);
  }

  /**
   * Removes the quotes around an environment variable's value. Docker Compose treats them as part
   * of the value in the list syntax {@code - NAME="value"}.
   */
  static String unquoted(String value) {
    return value.matches("(?s)\".*\"|'.*'") ? value.substring(1, value.length() - 1) : value;
  }

  void warn(String warning) {
    warnings.add(warning);
  }

  /**
   * Warns that the environment variables matching the pattern are ignored, giving the reason.
   * Variables that have already been read are left out of the warning.
   */
  void ignore(Pattern names, String reason) {
    List<String> ignored = matching(names).stream().filter(used::add).toList();
    if (!ignored.isEmpty()) {
      warn(String.join(", ", ignored) + ": ignored, because " + reason);
    }
  }

  /**
   * Returns all warnings, including those about unrecognized variables. The original images ignore
   * these too. One that looks like a security setting gets its own warning, because the server may
   * be less protected than the operator believes.
   */
  List<String> finish() {
    List<String> unknown = new ArrayList<>();
    for (String name : unread("").stream().filter(this::isSet).toList()) {
      if (SECURITY_NAME.matcher(name).find() && !name.contains("CONFLUENT_")) {
        warn(
            name
                + ": ignored. It looks like a security setting, but there is none of this name, so"
                + " it protects nothing. Correct its name or remove it");
      } else {
        unknown.add(name);
      }
    }
    if (!unknown.isEmpty()) {
      warn(String.join(", ", unknown) + ": ignored, because Castellan has no such setting");
    }
    return List.copyOf(warnings);
  }
}
