package io.castellan.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Where and how the web console mails its alerts.
 *
 * @param tls null to trust what the JVM trusts
 * @param username null if the server needs no login
 */
public record ConsoleMailConfig(
    List<String> to,
    String from,
    HostPort server,
    Security security,
    @Nullable TlsSettings tls,
    @Nullable String username,
    String password) {
  private static final String PREFIX = ConsoleConfig.PREFIX + "alert.mail.";
  static final String TO = PREFIX + "to";

  /** How the connection to the SMTP server is encrypted. */
  public enum Security {
    STARTTLS(587),
    TLS(465),
    NONE(25);

    private final int defaultPort;

    Security(int defaultPort) {
      this.defaultPort = defaultPort;
    }
  }

  /** Returns null if there is no recipient. */
  static @Nullable ConsoleMailConfig of(Settings settings) {
    List<String> to = settings.getList(TO);
    if (to.isEmpty()) {
      return null;
    }
    to.forEach(address -> checkAddress(TO, address));
    String from = required(settings, "from");
    checkAddress(PREFIX + "from", from);
    Security security =
        Security.valueOf(settings.getText(PREFIX + "security").toUpperCase(Locale.ROOT));
    boolean logsIn = isGiven(settings, "username") || isGiven(settings, "password");
    if (logsIn && security == Security.NONE) {
      throw new ConfigException(
          PREFIX
              + "security: with none, the password would cross the network unencrypted. Use starttls or tls");
    }
    return new ConsoleMailConfig(
        to,
        from,
        HostPort.parse(PREFIX + "server", required(settings, "server"), security.defaultPort),
        security,
        isGiven(settings, "ssl.truststore.location") ? trust(settings) : null,
        logsIn ? required(settings, "username") : null,
        logsIn ? required(settings, "password") : "");
  }

  private static TlsSettings trust(Settings settings) {
    Map<String, String> entries = new TreeMap<>();
    settings
        .originals()
        .forEach((key, value) -> {
          if (key.startsWith(PREFIX + "ssl.")) {
            entries.put(key.substring(PREFIX.length()), value);
          }
        });
    return KafkaClientSecurityConfig.readTls(entries);
  }

  private static boolean isGiven(Settings settings, String key) {
    String value = settings.getString(PREFIX + key);
    return value != null && !value.isBlank();
  }

  private static String required(Settings settings, String key) {
    if (!isGiven(settings, key)) {
      throw new ConfigException(PREFIX + key + " is missing. The alert mails need it");
    }
    return settings.getText(PREFIX + key).strip();
  }

  private static void checkAddress(String key, String address) {
    if (!address.matches("[\\w.!#$%&'*+/=?^`{|}~-]+@[\\w.-]+")) {
      throw new ConfigException(
          key + ": " + address + " is not a mail address such as ops@example.com");
    }
  }

  @Override
  public String toString() {
    return "ConsoleMailConfig[" + server + "]";
  }
}
