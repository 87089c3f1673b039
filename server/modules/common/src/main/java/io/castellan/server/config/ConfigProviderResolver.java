package io.castellan.server.config;

import io.castellan.server.regex.Backtracking;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves {@code ${name:path:key}} and {@code ${name:key}} references in server.properties and
 * dynamic configs (KIP-226) for the providers listed in {@code config.providers}, as Apache Kafka
 * does since 2.3 (KIP-421). Supports the three built-in providers: properties file, directory with
 * one file per key (KIP-632) and environment variables (KIP-887). Strimzi's provider for Kubernetes
 * Secrets is built in too, but only for files.
 *
 * <p>Apache Kafka leaves an unresolved reference in place, so the reference text itself could
 * become a password. Castellan refuses to start instead.
 */
public final class ConfigProviderResolver {
  private static final String PROVIDERS_KEY = "config.providers";
  private static final String PROVIDER_PACKAGE = "org.apache.kafka.common.config.provider.";
  private static final String SECRET_PROVIDER = "io.strimzi.kafka.KubernetesSecretConfigProvider";

  /**
   * System property that lists the allowed provider classes. If unset, all are allowed, as in
   * Apache Kafka since 3.8.
   */
  private static final String ALLOWED_CLASSES = "org.apache.kafka.automatic.config.providers";

  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final int MAX_MATCH_STEPS = 100_000;
  private static final String ALLOWED_PATHS_SUFFIX = ".param.allowed.paths";
  private static final String ALLOWLIST_SUFFIX = ".param.allowlist.pattern";

  private static final Pattern REFERENCE =
      Pattern.compile("\\$\\{(?<name>[^}:]*):(?:(?<path>[^}:]*):)?(?<key>[^}]*)}");

  /** A config provider that is listed in {@code config.providers}. */
  public interface Provider {
    /**
     * Returns the value that this config provider has for a path and key, or null if it has none.
     */
    @Nullable String find(String path, String key) throws IOException;
  }

  /**
   * Creates the provider for Kubernetes Secrets. It is a service, because it needs the HTTP client,
   * which depends on this package.
   */
  public interface SecretProviderFactory {
    /**
     * Returns a provider that reads each Secret at most once.
     *
     * @param separator joins the values of several keys
     */
    Provider create(String separator, Map<String, String> environment);
  }

  /**
   * Looks up the value of {@code config.providers} and of the keys that define each config
   * provider.
   */
  private final Function<String, @Nullable String> entries;

  private final Map<String, String> environment;
  private final boolean isDynamic;
  private final List<String> names;
  private final Map<String, Provider> providers = new LinkedHashMap<>();

  private ConfigProviderResolver(
      Function<String, @Nullable String> entries,
      Map<String, String> environment,
      boolean isDynamic) {
    this.entries = entries;
    this.isDynamic = isDynamic;
    this.environment = environment;
    this.names = list(entries.apply(PROVIDERS_KEY));
  }

  /**
   * Returns the config entries with references to the providers in {@code config.providers}
   * resolved. References to other providers are left unchanged.
   *
   * @throws ConfigException naming the key whose reference cannot be resolved
   */
  static Map<String, String> resolve(Map<String, String> entries, Map<String, String> environment) {
    ConfigProviderResolver providers = new ConfigProviderResolver(entries::get, environment, false);
    if (providers.names.isEmpty()) {
      return entries;
    }
    Map<String, String> resolved = new TreeMap<>(entries);
    resolved.replaceAll(providers::resolve);
    return resolved;
  }

  /**
   * Returns the config providers that a dynamic broker config may use. These are the providers in
   * server.properties and those that the dynamic config defines. If server.properties restricts
   * what providers may read, only its own providers are used, so that a dynamic config cannot
   * bypass the restriction.
   *
   * @param stored all entries of one dynamic config (per-broker or cluster-wide)
   */
  public static ConfigProviderResolver forDynamicConfig(Settings file, Map<String, String> stored) {
    Map<String, String> staticConfig = file.originals();
    boolean restricted =
        staticConfig.keySet().stream().anyMatch(ConfigProviderResolver::isRestrictionKey);
    return new ConfigProviderResolver(
        name ->
            restricted && isProviderDefinitionKey(name)
                ? staticValue(staticConfig, name)
                : stored.getOrDefault(name, staticConfig.get(name)),
        System.getenv(),
        true);
  }

  /** Returns whether a value, as written among the given entries, refers to a Kubernetes Secret. */
  public static boolean refersToSecret(Map<String, String> written, String text) {
    return REFERENCE
        .matcher(text)
        .results()
        .map(found -> written.getOrDefault(PROVIDERS_KEY + "." + found.group(1) + ".class", ""))
        .anyMatch(type -> type.trim().equals(SECRET_PROVIDER));
  }

  private static boolean isRestrictionKey(String key) {
    return isProviderDefinitionKey(key)
        && (key.endsWith(ALLOWED_PATHS_SUFFIX) || key.endsWith(ALLOWLIST_SUFFIX));
  }

  private static @Nullable String staticValue(Map<String, String> staticConfig, String name) {
    if (name.endsWith(".class") && !staticConfig.containsKey(name)) {
      throw new ConfigException(
          name
              + ": the provider must be defined in server.properties, because that file restricts"
              + " what providers may read");
    }
    return staticConfig.get(name);
  }

  /** Returns whether a value contains a reference to a listed provider. */
  public boolean hasReference(String key, String text) {
    return !isProviderDefinitionKey(key)
        && REFERENCE.matcher(text).results().anyMatch(found -> names.contains(found.group(1)));
  }

  /**
   * Resolves and validates a value.
   *
   * @param text the value as configured
   * @throws ConfigException if the value cannot be resolved or is invalid; the message omits the
   *     resolved value
   */
  public String resolveAndValidate(Settings file, String key, String text) {
    String value = resolve(key, text);
    try {
      file.check(key, value);
    } catch (ConfigException e) {
      throw value.equals(text)
          ? e
          : new ConfigException(
              key + ": " + text + ": the resolved value is not valid for this key");
    }
    return value;
  }

  /** Returns whether a key is {@code config.providers} or defines a provider. */
  public static boolean isProviderKey(String key) {
    return key.equals(PROVIDERS_KEY) || isProviderDefinitionKey(key);
  }

  /**
   * Returns whether a key starts with {@code config.providers.} and so defines a config provider.
   * Such keys contain a name chosen by the operator, so they have no predefined definition.
   */
  static boolean isProviderDefinitionKey(String key) {
    return key.startsWith(PROVIDERS_KEY + ".");
  }

  private static List<String> list(@Nullable String text) {
    return text == null
        ? List.of()
        : Stream.of(text.split(",", -1)).map(String::trim).filter(name -> !name.isEmpty()).toList();
  }

  private String resolve(String key, String text) {
    if (names.isEmpty() || isProviderDefinitionKey(key) || !text.contains("${")) {
      return text;
    }
    Matcher reference = REFERENCE.matcher(text);
    StringBuilder resolved = new StringBuilder();
    while (reference.find()) {
      String name = reference.group("name");
      String value = names.contains(name) ? fetch(key, name, reference) : reference.group();
      reference.appendReplacement(resolved, Matcher.quoteReplacement(value));
    }
    return reference.appendTail(resolved).toString();
  }

  private String fetch(String key, String name, Matcher reference) {
    String path = reference.group("path");
    String reason = "the value does not exist, or the provider is not allowed to read it";
    try {
      String value =
          providers
              .computeIfAbsent(name, this::createProvider)
              .find(path == null ? "" : path, reference.group("key"));
      if (value != null) {
        return value;
      }
    } catch (IOException | InvalidPathException e) {
      reason = "cannot be read: " + e;
    }
    throw new ConfigException(key + ": " + reference.group() + ": " + reason);
  }

  private Provider createProvider(String name) {
    String classKey = PROVIDERS_KEY + "." + name + ".class";
    String type = entry(classKey);
    String allowed = System.getProperty(ALLOWED_CLASSES);
    if (allowed != null && !list(allowed).contains(type)) {
      throw new ConfigException(
          classKey
              + ": "
              + type
              + " is not allowed. Add the class to -D"
              + ALLOWED_CLASSES
              + "="
              + allowed);
    }
    return switch (type) {
      case PROVIDER_PACKAGE + "FileConfigProvider" -> fileProvider(allowedPaths(name));
      case PROVIDER_PACKAGE + "DirectoryConfigProvider" -> directoryProvider(allowedPaths(name));
      case PROVIDER_PACKAGE + "EnvVarConfigProvider" -> envVarProvider(name);
      case SECRET_PROVIDER -> secretProvider(name);
      default ->
          throw new ConfigException(
                  classKey
                      + ": "
                      + (type.isEmpty() ? "not set" : type + " is not supported")
                      + ". Castellan cannot load custom config providers; use FileConfigProvider,"
                      + " DirectoryConfigProvider or EnvVarConfigProvider from "
                      + PROVIDER_PACKAGE
                      + "*, or "
                      + SECRET_PROVIDER)
              .forPlugin(classKey);
    };
  }

  /** The node may read its own private key, which a client must not obtain through its configs. */
  private Provider secretProvider(String name) {
    if (isDynamic) {
      throw new ConfigException(
          "The config provider "
              + name
              + " reads Kubernetes Secrets, so only server.properties may refer to it");
    }
    String separator = entries.apply(PROVIDERS_KEY + "." + name + ".param.separator");
    return ServiceLoader.load(SecretProviderFactory.class, getClass().getClassLoader())
        .findFirst()
        .orElseThrow()
        .create(separator == null ? "\n" : separator, environment);
  }

  private static Provider fileProvider(List<Path> allowed) {
    return (path, key) -> {
      Path file = resolveIfAllowed(path, allowed);
      if (file == null) {
        return null;
      }
      Properties properties = new Properties();
      try {
        properties.load(new StringReader(read(file)));
      } catch (IllegalArgumentException e) {
        throw new IOException("the file is not in properties syntax", e);
      }
      return properties.getProperty(key);
    };
  }

  /**
   * Returns a provider that reads one file per key from a directory. As in Apache Kafka, the value
   * is the whole file, including any trailing line break.
   */
  private static Provider directoryProvider(List<Path> allowed) {
    return (path, key) -> {
      Path directory = resolveIfAllowed(path, allowed);
      if (directory == null) {
        return null;
      }
      Path file = directory.resolve(key);
      return directory.equals(file.getParent()) && Files.isRegularFile(file) ? read(file) : null;
    };
  }

  /**
   * Reads a file, rejecting it unless it is a small regular file. Any client that may alter configs
   * can choose the path, so it could name a log segment, a pipe or /dev/zero.
   */
  private static String read(Path file) throws IOException {
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    if (attributes.isRegularFile()) {
      try (InputStream in = Files.newInputStream(file)) {
        // Limit the read instead of checking the size, because files in /proc report no size.
        byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
        if (bytes.length <= MAX_FILE_BYTES) {
          return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        }
      }
    }
    throw new IOException("not a regular file of at most " + MAX_FILE_BYTES + " bytes");
  }

  private Provider envVarProvider(String name) {
    String pattern = entry(PROVIDERS_KEY + "." + name + ALLOWLIST_SUFFIX);
    try {
      Pattern allowed = Pattern.compile(pattern.isEmpty() ? ".*" : pattern);
      return (path, key) -> path.isEmpty() && isAllowed(allowed, key) ? environment.get(key) : null;
    } catch (PatternSyntaxException e) {
      throw new ConfigException(
          PROVIDERS_KEY
              + "."
              + name
              + ALLOWLIST_SUFFIX
              + ": "
              + pattern
              + " ("
              + e.getDescription()
              + ")");
    }
  }

  /** Returns the paths that a provider is restricted to (KIP-993). */
  private List<Path> allowedPaths(String name) {
    String paths = entry(PROVIDERS_KEY + "." + name + ALLOWED_PATHS_SUFFIX);
    try {
      return Arrays.stream(paths.isEmpty() ? new String[0] : paths.split(",", -1))
          .map(String::trim)
          .map(Path::of)
          .map(ConfigProviderResolver::realPath)
          .toList();
    } catch (InvalidPathException e) {
      throw new ConfigException(
          PROVIDERS_KEY
              + "."
              + name
              + ALLOWED_PATHS_SUFFIX
              + ": "
              + paths
              + " ("
              + e.getReason()
              + ")");
    }
  }

  private static Path realPath(Path path) {
    try {
      if (path.isAbsolute()) {
        return path.toRealPath();
      }
    } catch (IOException e) {
      // The path cannot be resolved. Fall through to the InvalidPathException below.
    }
    throw new InvalidPathException(path.toString(), "each path must be absolute and must exist");
  }

  /** Resolves a path, or returns null if it is empty or outside the allowed paths. */
  private static @Nullable Path resolveIfAllowed(String path, List<Path> allowed)
      throws IOException {
    if (path.isEmpty()) {
      return null;
    }
    if (allowed.isEmpty()) {
      return Path.of(path);
    }
    Path real = Path.of(path).toRealPath();
    return allowed.stream().anyMatch(real::startsWith) ? real : null;
  }

  private String entry(String key) {
    String text = entries.apply(key);
    return text == null ? "" : text.trim();
  }

  private static boolean isAllowed(Pattern allowlist, String variable) {
    try {
      return Backtracking.match(allowlist, variable, MAX_MATCH_STEPS, Matcher::matches);
    } catch (IllegalArgumentException e) {
      throw new ConfigException("allowlist.pattern: " + e.getMessage());
    }
  }
}
