package io.castellan.server.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileCharsetDecoder;
import io.castellan.server.config.StandaloneRegistryConfig;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The users of {@code authentication.method=BASIC}, in the format of Jetty's
 * PropertyFileLoginModule: {@code name: password,role,…}. Immutable.
 */
public final class PasswordFile {
  private static final String JAAS_PROPERTY = "java.security.auth.login.config";

  /** The stored password is a hexadecimal digest if it is hashed. */
  private record Account(String password, boolean hashed, boolean hasRole) {}

  private final Map<String, Account> accounts = new HashMap<>();

  /**
   * Reads the file that the realm's section of the JVM's JAAS file names.
   *
   * @return null if the config asks for no passwords
   */
  public static @Nullable PasswordFile of(StandaloneRegistryConfig config) throws IOException {
    String realm = config.realm();
    if (realm == null) {
      return null;
    }
    JaasSection section = JaasSection.read(System.getProperty(JAAS_PROPERTY), realm);
    if (section == null) {
      throw new ConfigException(
          "authentication.realm: there is no JAAS section %s. Name its file with -D%s in SCHEMA_REGISTRY_OPTS"
              .formatted(realm, JAAS_PROPERTY));
    }
    String file = section.option("file");
    if (file == null
        || section.modules().size() != 1
        || !section.modules().get(0).className().endsWith(".PropertyFileLoginModule")) {
      throw new ConfigException(
          "authentication.realm: the JAAS section %s must have only a PropertyFileLoginModule, with the option file"
              .formatted(realm));
    }
    return new PasswordFile(Path.of(file), config.roles());
  }

  /** The role {@code *} stands for any role, and {@code **} admits users without one too. */
  PasswordFile(Path file, List<String> roles) throws IOException {
    Properties lines = new Properties();
    try {
      lines.load(
          new StringReader(
              ConfigFileCharsetDecoder.read(file).lines().stream()
                  .map(ConfigFileCharsetDecoder.Line::text)
                  .collect(Collectors.joining("\n"))));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(file + ": an escape is malformed. Write a backslash twice");
    }
    for (String user : lines.stringPropertyNames()) {
      List<String> fields = List.of(lines.getProperty(user).strip().split("\\s*,\\s*", -1));
      String password = fields.get(0);
      if (password.matches("(CRYPT|OBF|MD):.*")) {
        throw new ConfigException(
            "%s: the password of %s has an unsupported format. Give it as plain text, or as MD5:DIGEST"
                .formatted(file, user));
      }
      boolean hashed = password.startsWith("MD5:");
      boolean hasRole =
          roles.contains("**")
              || fields.stream()
                  .skip(1)
                  .anyMatch(
                      role -> !role.isEmpty() && (roles.contains("*") || roles.contains(role)));
      if (!password.isEmpty()) {
        accounts.put(
            user,
            new Account(
                hashed ? password.substring(4).toLowerCase(Locale.ROOT) : password,
                hashed,
                hasRole));
      }
    }
  }

  boolean accepts(String user, String password) {
    Account account = accounts.get(user);
    return account != null
        && MessageDigest.isEqual(
            (account.hashed ? md5(password) : password).getBytes(UTF_8),
            account.password.getBytes(UTF_8));
  }

  boolean hasRole(String user) {
    Account account = accounts.get(user);
    return account != null && account.hasRole;
  }

  private static String md5(String password) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("MD5").digest(password.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
