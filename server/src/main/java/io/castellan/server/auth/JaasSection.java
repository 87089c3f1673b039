package io.castellan.server.auth;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TextFile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.URIParameter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One section of a JAAS file: the modules by which a server gets its keys or its users.
 *
 * @param name the section's name
 * @param modules in the order of the file
 * @param configuration the whole file, as JAAS itself wants it
 */
public record JaasSection(String name, List<Module> modules, Configuration configuration) {
  private static final Logger log = LoggerFactory.getLogger(JaasSection.class);

  /** The warnings already logged: a file is read once for each listener and mechanism. */
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  /**
   * One module of a section.
   *
   * @param className the class that the file names, which need not exist here
   * @param options its options, with passwords among them
   */
  public record Module(String className, Map<String, String> options) {
    /** The names of the options, without their values. */
    @Override
    public String toString() {
      return className + options.keySet();
    }
  }

  /**
   * Reads a section.
   *
   * @param file the path or URL that {@code java.security.auth.login.config} gives, or null for
   *     where else the JVM looks
   * @return null when there is no such section, or no file and none was named
   * @throws IOException naming the file, when it cannot be read or understood
   */
  public static @Nullable JaasSection read(@Nullable String file, String name) throws IOException {
    Configuration configuration = configuration(file);
    AppConfigurationEntry[] entries =
        configuration == null ? null : configuration.getAppConfigurationEntry(name);
    if (configuration == null || entries == null) {
      return null;
    }
    return new JaasSection(
        name, List.of(entries).stream().map(JaasSection::module).toList(), configuration);
  }

  /**
   * Reads the inside of a section.
   *
   * @param name what to call it
   * @throws IllegalArgumentException in words that tell nothing secret
   */
  public static JaasSection parse(String name, String text) {
    JaasText parser = JaasText.ofSection(text);
    List<AppConfigurationEntry> entries = parser.modules();
    parser.duplicates().forEach(warning -> warnOnce("sasl.jaas.config: " + warning));
    if (!parser.extensions().isEmpty()) {
      warnOnce(
          "sasl.jaas.config: Apache Kafka would not accept this value ("
              + String.join("; ", parser.extensions())
              + ")");
    }
    return new JaasSection(
        name,
        entries.stream().map(JaasSection::module).toList(),
        JaasText.configuration(any -> entries));
  }

  private static @Nullable Configuration configuration(@Nullable String file) throws IOException {
    if (file == null) {
      try {
        return Configuration.getConfiguration();
      } catch (SecurityException noFile) {
        return null;
      }
    }
    // "==file" asks the JVM to forget its other files; here it is the only one anyway.
    String text = file.startsWith("=") ? file.substring(1) : file;
    try {
      URI uri = Files.exists(Path.of(text)) ? Path.of(text).toUri() : uriOf(text);
      Configuration extended = "file".equals(uri.getScheme()) ? extended(uri) : null;
      if (extended != null) {
        return extended;
      }
      return Configuration.getInstance("JavaLoginConfig", new URIParameter(uri));
    } catch (InvalidPathException e) {
      throw new IOException("java.security.auth.login.config: " + ConfigException.describe(e), e);
    } catch (NoSuchAlgorithmException | RuntimeException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "java.security.auth.login.config: " + text + " (" + cause.getMessage() + ")", e);
    }
  }

  private static URI uriOf(String text) {
    if (!text.contains(":")) {
      throw new IllegalArgumentException("no such file");
    }
    return URI.create(text);
  }

  /** Parses a file that the JDK would misread or reject; null for one that is left to the JDK. */
  private static @Nullable Configuration extended(URI uri) {
    Path file = Path.of(uri.isOpaque() ? uri.getSchemeSpecificPart() : uri.getPath());
    if (!Files.isRegularFile(file)) {
      return null;
    }
    JaasText parser = JaasText.ofFile(TextFile.read(file));
    Map<String, List<AppConfigurationEntry>> sections;
    try {
      sections = parser.sections();
    } catch (IllegalArgumentException e) {
      if (parser.extensions().isEmpty()) {
        return null;
      }
      throw e;
    }
    parser.duplicates().forEach(warning -> warnOnce(file + ": " + warning));
    if (parser.undecodableLine() > 0) {
      warnOnce(
          file
              + ": line "
              + parser.undecodableLine()
              + ": a name or password is not UTF-8, which JAAS files are read as, so clients may"
              + " fail to authenticate with it. Save the file as UTF-8");
    }
    if (parser.extensions().isEmpty()) {
      return null;
    }
    warnOnce(TextFile.differenceWarning(file, "Apache Kafka or ZooKeeper", parser.extensions()));
    return JaasText.configuration(sections::get);
  }

  private static void warnOnce(String warning) {
    if (WARNED.add(warning)) {
      log.warn("{}", warning);
    }
  }

  private static Module module(AppConfigurationEntry entry) {
    Map<String, String> options = new TreeMap<>();
    entry.getOptions().forEach((key, value) -> options.put(key, String.valueOf(value)));
    return new Module(entry.getLoginModuleName(), Map.copyOf(options));
  }

  /** The users of the modules' options {@code user_NAME="password"}. */
  public Map<String, String> users() {
    Map<String, String> users = new TreeMap<>();
    for (Module module : modules) {
      module
          .options()
          .forEach(
              (key, value) -> {
                if (key.startsWith("user_")) {
                  users.put(key.substring("user_".length()), value);
                }
              });
    }
    return users;
  }

  /** An option of the first module that has it; null for none. */
  public @Nullable String option(String name) {
    for (Module module : modules) {
      String value = module.options().get(name);
      if (value != null) {
        return value;
      }
    }
    return null;
  }

  /** Whether a module of this class is in the section. */
  public boolean has(String className) {
    return modules.stream().anyMatch(module -> module.className().equals(className));
  }

  /** The modules by name; their options may be secret. */
  @Override
  public String toString() {
    return name + modules;
  }
}
