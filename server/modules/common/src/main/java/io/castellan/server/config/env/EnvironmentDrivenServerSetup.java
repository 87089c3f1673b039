package io.castellan.server.config.env;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * The startup actions that environment variables require in addition to config keys: setting system
 * properties, installing JAAS sections and creating files such as myid. The JAAS sections stay in
 * memory, so no password is written to disk.
 */
public final class EnvironmentDrivenServerSetup {
  static final String JAAS_FILE_PROPERTY = "java.security.auth.login.config";
  private static final String DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";

  private final Map<String, String> systemProperties;
  private final Map<String, AppConfigurationEntry> jaasSections = new HashMap<>();
  private final Map<Path, String> files = new TreeMap<>();
  private boolean jaasFileDropped;

  EnvironmentDrivenServerSetup(Map<String, String> systemProperties) {
    this.systemProperties = new TreeMap<>(systemProperties);
  }

  /**
   * Returns the JVM's system properties, plus the system properties derived from environment
   * variables.
   */
  public Map<String, String> systemProperties() {
    return Collections.unmodifiableMap(systemProperties);
  }

  /**
   * Returns the contents, by path, of the files (such as myid) to create after the config has been
   * validated.
   */
  public Map<Path, String> files() {
    return Collections.unmodifiableMap(files);
  }

  /**
   * Installs the configured JAAS file as the JVM's login configuration. Without such a file,
   * installs the JAAS sections that were built from environment variables.
   */
  public void installJaas() {
    String file = systemProperties.get(JAAS_FILE_PROPERTY);
    if (file != null) {
      System.setProperty(JAAS_FILE_PROPERTY, file);
      return;
    }
    if (jaasFileDropped) {
      System.clearProperty(JAAS_FILE_PROPERTY);
    }
    if (!jaasSections.isEmpty()) {
      Configuration.setConfiguration(
          new Configuration() {
            @Override
            public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String name) {
              AppConfigurationEntry entry = jaasSections.get(name);
              return entry == null ? null : new AppConfigurationEntry[] {entry};
            }
          });
    }
  }

  boolean hasJaasFile() {
    return systemProperties.containsKey(JAAS_FILE_PROPERTY);
  }

  /** Returns whether the JAAS file is a path, not a URL, at which there is nothing. */
  boolean isJaasFileMissing() {
    String file = systemProperties.getOrDefault(JAAS_FILE_PROPERTY, "").replaceFirst("^=", "");
    return !file.isEmpty() && !file.contains(":") && Files.notExists(Path.of(file));
  }

  /** Stops using the JAAS file, and returns its name. */
  String dropJaasFile() {
    jaasFileDropped = true;
    return String.valueOf(systemProperties.remove(JAAS_FILE_PROPERTY));
  }

  void addSystemProperty(String name, String value) {
    systemProperties.putIfAbsent(name, value);
  }

  void addFile(Path file, String text) {
    files.put(file, text);
  }

  /** Adds a JAAS section with which this process logs in to ZooKeeper, unless it exists already. */
  void addDigestLogin(String section, String user, String password) {
    addDigestSection(section, Map.of("username", user, "password", password));
  }

  /** Adds a JAAS section with the passwords of the users who may log in to ZooKeeper. */
  void addDigestUsers(String section, Map<String, String> passwords) {
    Map<String, String> options = new TreeMap<>();
    passwords.forEach((user, password) -> options.put("user_" + user, password));
    addDigestSection(section, options);
  }

  private void addDigestSection(String section, Map<String, String> options) {
    jaasSections.putIfAbsent(
        section,
        new AppConfigurationEntry(DIGEST_MODULE, LoginModuleControlFlag.REQUIRED, options));
  }
}
