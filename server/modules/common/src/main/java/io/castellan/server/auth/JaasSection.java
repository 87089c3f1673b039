package io.castellan.server.auth;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.io.File;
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
 * One section (login context) of a JAAS file. A section provides a server's Kerberos keys or its
 * users.
 *
 * @param name the section name
 * @param modules the login modules, in file order
 * @param configuration the whole JAAS file, as the {@code Configuration} object that a JAAS login
 *     needs
 */
public record JaasSection(String name, List<Module> modules, Configuration configuration) {
  private static final Logger log = LoggerFactory.getLogger(JaasSection.class);

  /**
   * The JAAS warnings that have already been logged. This set prevents duplicates, because the JAAS
   * file is read again for every listener and SASL mechanism.
   */
  private static final Set<String> LOGGED_WARNINGS = ConcurrentHashMap.newKeySet();

  /**
   * One login module of a section.
   *
   * @param className the module's class name, which need not be on the class path
   * @param options the module's options, which may include passwords
   */
  public record Module(String className, Map<String, String> options) {
    /**
     * Returns the login module's class name and option names. Option values are omitted because
     * they may be passwords.
     */
    @Override
    public String toString() {
      return className + options.keySet();
    }
  }

  /**
   * Reads a section from a JAAS file.
   *
   * @param file the path or URL from {@code java.security.auth.login.config}, or null to use the
   *     JVM's default locations
   * @return null if the section does not exist, or if no file was named and none was found
   * @throws IOException naming the file, if it cannot be read or parsed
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
   * Parses the body of a section, as given in {@code sasl.jaas.config}.
   *
   * @param name the name to give the section
   * @throws IllegalArgumentException if the text is malformed; the message contains no secrets
   */
  public static JaasSection parse(String name, String text) {
    JaasParser parser = JaasParser.ofSection(text);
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
        JaasParser.configuration(any -> entries));
  }

  private static @Nullable Configuration configuration(@Nullable String file) throws IOException {
    if (file == null) {
      if (EmbeddedModeFlag.isEnabled()) {
        // Do not load the JVM's default JAAS configuration when embedded in an application. The JVM
        // would cache it and then ignore a JAAS file that the application sets later.
        return null;
      }
      try {
        return Configuration.getConfiguration();
      } catch (SecurityException noFile) {
        return null;
      }
    }
    // A leading "=" (as in -Djava.security.auth.login.config==file) makes the JVM ignore its other
    // JAAS files. Castellan reads only the named file anyway, so the "=" is dropped.
    String text = file.startsWith("=") ? file.substring(1) : file;
    try {
      URI uri = Files.exists(Path.of(text)) ? Path.of(text).toUri() : uriOf(text);
      Configuration extended = "file".equals(uri.getScheme()) ? parseIfExtended(uri) : null;
      if (extended != null) {
        return extended;
      }
      return Configuration.getInstance("JavaLoginConfig", new URIParameter(uri));
    } catch (InvalidPathException e) {
      throw new IOException("java.security.auth.login.config: " + ConfigException.describe(e), e);
    } catch (NoSuchAlgorithmException | RuntimeException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "java.security.auth.login.config: cannot load the JAAS file "
              + text
              + " ("
              + cause.getMessage()
              + ")",
          e);
    }
  }

  private static URI uriOf(String text) {
    if (!text.contains(":")) {
      throw new IllegalArgumentException("no such file");
    }
    return URI.create(text);
  }

  /**
   * Parses a JAAS file with Castellan's lenient parser if the JDK would misread or reject the file.
   * Returns null if the JDK can read it.
   */
  private static @Nullable Configuration parseIfExtended(URI uri) {
    Path file = Path.of(uri.isOpaque() ? uri.getSchemeSpecificPart() : uri.getPath());
    if (!Files.isRegularFile(file)) {
      return null;
    }
    JaasParser parser = JaasParser.ofFile(ConfigFileCharsetDecoder.read(file));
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
    warnOnce(
        ConfigFileCharsetDecoder.differenceWarning(
            file, "Apache Kafka or ZooKeeper", parser.extensions()));
    return JaasParser.configuration(sections::get);
  }

  private static void warnOnce(String warning) {
    if (LOGGED_WARNINGS.add(warning)) {
      log.warn("Problem in the JAAS configuration: {}", warning);
    }
  }

  private static Module module(AppConfigurationEntry entry) {
    Map<String, String> options = new TreeMap<>();
    entry.getOptions().forEach((key, value) -> options.put(key, String.valueOf(value)));
    return new Module(entry.getLoginModuleName(), Map.copyOf(options));
  }

  /** Returns the passwords by user name, from the options {@code user_NAME="password"}. */
  public Map<String, String> users() {
    Map<String, String> users = new TreeMap<>();
    for (Module module : modules) {
      module
          .options()
          .forEach((key, value) -> {
            if (key.startsWith("user_")) {
              users.put(key.substring("user_".length()), value);
            }
          });
    }
    return users;
  }

  /** Returns an option's value from the first module that sets it, or null. */
  public @Nullable String option(String name) {
    for (Module module : modules) {
      String value = module.options().get(name);
      if (value != null) {
        return value;
      }
    }
    return null;
  }

  /**
   * Checks the keytab of a Kerberos login, without contacting the KDC.
   *
   * @throws ConfigException if the login cannot succeed without a keytab that is not readable
   */
  public void checkKeytab() {
    String keytab = option("keyTab");
    if (keytab != null
        && modules.size() == 1
        && Boolean.parseBoolean(option("useKeyTab"))
        && !Boolean.parseBoolean(option("useTicketCache"))
        && !"false".equalsIgnoreCase(option("isInitiator"))
        && !new File(keytab.replaceFirst("(?i)^(any:)?file:", "")).canRead()) {
      throw new ConfigException(
          "JAAS section %s: cannot read the keytab %s. Check its path and permissions"
              .formatted(name, keytab));
    }
  }

  /** Returns whether the section has a login module of this class. */
  public boolean hasModule(String className) {
    return modules.stream().anyMatch(module -> module.className().equals(className));
  }

  /**
   * Returns the JAAS section's name and login modules. Option values are omitted because they may
   * be passwords.
   */
  @Override
  public String toString() {
    return name + modules;
  }
}
