package io.castellan.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's security config in the format of Apache Kafka's clients: {@code security.protocol} and
 * the {@code ssl.} and {@code sasl.} keys that it requires.
 *
 * @param tls null for plaintext connections
 * @param mechanism the SASL mechanism, or null without SASL
 * @param jaas {@code sasl.jaas.config}, which is secret; null to use the JVM's JAAS file
 * @param kerberosService the service name in the brokers' Kerberos principals, or empty
 * @param oauthLogin how OAUTHBEARER tokens are obtained; null without an identity provider
 * @param awsIam whether the login is that of Amazon MSK, with either of its mechanisms
 */
public record KafkaClientSecurityConfig(
    @Nullable TlsSettings tls,
    @Nullable String mechanism,
    @Nullable String jaas,
    String kerberosService,
    @Nullable OAuthLoginSettings oauthLogin,
    boolean awsIam) {

  /** Plaintext connections without authentication. */
  public static final KafkaClientSecurityConfig NONE =
      new KafkaClientSecurityConfig(null, null, null, "", null, false);

  public static final String IAM_MECHANISM = "AWS_MSK_IAM";

  private static final String IAM_OAUTH_HANDLER =
      "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  /**
   * Reads a file in the format that Apache Kafka's tools accept for {@code --command-config}.
   *
   * @throws ConfigException with a one-line message that names the file or key
   */
  public static KafkaClientSecurityConfig read(Path file) {
    return read(file, warning -> {});
  }

  /** Reads a {@code --command-config} file and reports syntax warnings to the given consumer. */
  public static KafkaClientSecurityConfig read(Path file, Consumer<String> warnings) {
    return ClientProperties.read(file, System.getenv(), warnings).security();
  }

  /** Returns all entries of a properties file, with its config providers applied. */
  public static Map<String, String> entries(Path file) {
    return ConfigProviderResolver.resolve(ConfigFile.ofKafka(file).values(), System.getenv());
  }

  /** Reads the entries of a client config. */
  public static KafkaClientSecurityConfig of(Map<String, String> entries) {
    String protocol =
        entries.getOrDefault("security.protocol", "PLAINTEXT").trim().toUpperCase(Locale.ROOT);
    if (!PROTOCOLS.contains(protocol)) {
      throw new ConfigException(
          "security.protocol: "
              + protocol
              + " is not a security protocol. Use one of "
              + PROTOCOLS);
    }
    PerListenerConfigResolver keys = securityKeys(entries);
    String mechanism =
        protocol.startsWith("SASL")
            ? entries.getOrDefault("sasl.mechanism", "GSSAPI").trim()
            : null;
    boolean oauth = OAuthBearerConfigResolver.MECHANISM.equals(mechanism);
    boolean awsIam =
        IAM_MECHANISM.equals(mechanism)
            || (oauth
                && keys.textOrEmpty("sasl.login.callback.handler.class").equals(IAM_OAUTH_HANDLER));
    return new KafkaClientSecurityConfig(
        protocol.endsWith("SSL") ? KafkaTlsConfigReader.of(keys, protocol) : null,
        mechanism,
        keys.text("sasl.jaas.config"),
        keys.textOrEmpty("sasl.kerberos.service.name"),
        oauth && !awsIam ? OAuthLoginSettings.of(keys) : null,
        awsIam);
  }

  /** Reads the {@code ssl.} keys of a client, such as those among the options of a JAAS module. */
  public static TlsSettings readTls(Map<String, String> entries) {
    return KafkaTlsConfigReader.of(securityKeys(entries), "SSL");
  }

  private static PerListenerConfigResolver securityKeys(Map<String, String> entries) {
    // Clients and brokers have the same ssl.* and sasl.* config keys, so parse them with the
    // broker's key definitions.
    Map<String, String> security = new TreeMap<>(entries);
    security.keySet().removeIf(key -> !key.startsWith("ssl.") && !key.startsWith("sasl."));
    return new PerListenerConfigResolver(Settings.of(ConfigTable.broker(), security), "none");
  }

  /** Returns a description that contains no secrets. */
  @Override
  public String toString() {
    return "KafkaClientSecurityConfig[" + tls + ", " + mechanism + "]";
  }
}
