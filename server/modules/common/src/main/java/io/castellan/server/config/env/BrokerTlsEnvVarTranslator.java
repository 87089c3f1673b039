package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates the environment variables that Kafka container images use for a broker's TLS key
 * stores and their passwords.
 */
final class BrokerTlsEnvVarTranslator {
  private static final String SECRETS_DIR = "/etc/kafka/secrets";
  private static final String BITNAMI_CERTS_DIR = "/opt/bitnami/kafka/config/certs/";
  private static final String BITNAMI_MOUNTED_CERTS_DIR = "/bitnami/kafka/config/certs/";
  private static final List<String> STORE_TYPES = List.of("JKS", "PEM", "PKCS12");
  private static final List<String> CLIENT_AUTH = List.of("none", "requested", "required");

  private final EnvironmentVariables variables;
  private final OriginTrackedProperties config;
  private final DockerVolumePathFinder volumes;

  BrokerTlsEnvVarTranslator(
      EnvironmentVariables variables,
      OriginTrackedProperties config,
      DockerVolumePathFinder volumes) {
    this.variables = variables;
    this.config = config;
    this.volumes = volumes;
  }

  void apply(boolean bitnami) {
    ConfiguredListeners listeners = ConfiguredListeners.of(config);
    if (listeners.withTls().isEmpty()) {
      variables.ignore(
          Pattern.compile(
              "KAFKA_(SSL_\\w+_(FILENAME|CREDENTIALS)|(CFG_)?TLS_.+|CERTIFICATE_PASSWORD)"),
          "no listener uses TLS");
    } else {
      addSecretsDirectory();
      if (bitnami) {
        addBitnamiListeners(listeners);
      }
    }
    if (!variables.flag("ALLOW_PLAINTEXT_LISTENER", true) && listeners.arePlaintext()) {
      throw new ConfigException(
          "ALLOW_PLAINTEXT_LISTENER is off, but no listener uses TLS or SASL. Secure the listeners"
              + " in KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP, or set it to yes");
    }
    if (zooKeeperProtocol(variables).endsWith("SSL")) {
      addBitnamiZooKeeperClient();
    } else {
      variables.ignore(
          Pattern.compile("KAFKA_ZOOKEEPER_TLS_.+"), "KAFKA_ZOOKEEPER_PROTOCOL does not use TLS");
    }
  }

  static String zooKeeperProtocol(EnvironmentVariables variables) {
    return variables.choice(
        "KAFKA_ZOOKEEPER_PROTOCOL", "PLAINTEXT", List.of("PLAINTEXT", "SASL", "SSL", "SASL_SSL"));
  }

  /**
   * Translates the apache/kafka and cp-kafka variables that name key stores, trust stores and
   * password files in the secrets directory.
   */
  private void addSecretsDirectory() {
    for (String part : List.of("keystore", "truststore", "key")) {
      String prefix = "KAFKA_SSL_" + part.toUpperCase(Locale.ROOT);
      String store = part.equals("key") ? null : variables.get(prefix + "_FILENAME");
      if (part.equals("truststore") && store != null && isIdleTrustStore(secret(store))) {
        variables.get(prefix + "_CREDENTIALS");
        variables.warn(prefix + "_FILENAME: ignored, because " + secret(store) + " does not exist");
        continue;
      }
      if (store != null) {
        addStoreKey("ssl." + part + ".location", secret(store).toString(), prefix + "_FILENAME");
      }
      String name = prefix + "_CREDENTIALS";
      String key = "ssl." + part + ".password";
      String passwordFile = variables.get(name);
      if (passwordFile == null) {
        continue;
      }
      boolean needed =
          !config.has(key) && (!part.equals("truststore") || config.has("ssl.truststore.location"));
      if (needed || Files.exists(secret(passwordFile))) {
        addStoreKey(key, EnvironmentVariables.readFile(name, secret(passwordFile)), name);
      } else {
        variables.warn(name + ": ignored, because it names no file in " + SECRETS_DIR);
      }
    }
  }

  /** The original images look at the trust store only if clients are asked for certificates. */
  private boolean isIdleTrustStore(Path file) {
    return !Files.exists(file)
        && config.values().entrySet().stream()
            .noneMatch(entry ->
                entry.getKey().endsWith("ssl.client.auth")
                    && !entry.getValue().equalsIgnoreCase("none"));
  }

  private void addStoreKey(String key, String value, String variable) {
    config.derive(key, value, variable);
    config.setFallback(key, value, variable);
  }

  private Path secret(String fileName) {
    return volumes.path(SECRETS_DIR).resolve(fileName);
  }

  private void addBitnamiListeners(ConfiguredListeners listeners) {
    String clientAuth = variables.firstSet("KAFKA_TLS_CLIENT_AUTH", "KAFKA_CFG_TLS_CLIENT_AUTH");
    if (variables.isSet(clientAuth)) {
      config.derive("ssl.client.auth", variables.choice(clientAuth, "", CLIENT_AUTH), clientAuth);
    }
    config.setDefault("ssl.client.auth", "required");
    for (String listener : listeners.withTls()) {
      String name = "KAFKA_TLS_" + listener + "_CLIENT_AUTH";
      if (variables.isSet(name)) {
        config.derive(
            ConfiguredListeners.keyPrefix(listener) + "ssl.client.auth",
            variables.choice(name, "", CLIENT_AUTH),
            name);
      }
    }
    String typeName = variables.firstSet("KAFKA_TLS_TYPE", "KAFKA_CFG_TLS_TYPE");
    String type = variables.choice(typeName, "JKS", STORE_TYPES);
    boolean pem = type.equals("PEM");
    String passwordName = "KAFKA_CERTIFICATE_PASSWORD";
    String password = variables.raw(passwordName);
    config.derive("ssl.key.password", password, passwordName);
    if (!pem) {
      config.derive("ssl.keystore.password", password, passwordName);
      config.derive("ssl.truststore.password", password, passwordName);
    }
    boolean hasKeyStore =
        config.values().keySet().stream()
            .anyMatch(key ->
                key.matches(".*ssl\\.keystore\\.(location|key)") && !key.startsWith("zookeeper."));
    if (!hasKeyStore) {
      config.derive("ssl.keystore.type", type, typeName);
      if (pem) {
        addText("ssl.keystore.key", requiredFile(typeName, "kafka.keystore.key"), typeName);
        addText(
            "ssl.keystore.certificate.chain",
            requiredFile(typeName, "kafka.keystore.pem"),
            typeName);
      } else {
        config.derive(
            "ssl.keystore.location",
            requiredFile(typeName, "kafka.keystore.jks").toString(),
            typeName);
      }
    }
    if (!config.has("ssl.truststore.location") && !config.has("ssl.truststore.certificates")) {
      String name = "KAFKA_TLS_TRUSTSTORE_FILE";
      String file = pem ? "kafka.truststore.pem" : "kafka.truststore.jks";
      // Use the trust store file of the Bitnami image. Otherwise the JVM's default trust store
      // would apply, and it accepts client certificates from any public CA.
      if (!hasKeyStore || variables.isSet(name) || bitnamiFile(file) != null) {
        config.derive("ssl.truststore.location", trustStore(name, file), name);
        config.derive("ssl.truststore.type", type, typeName);
      }
    }
  }

  private void addBitnamiZooKeeperClient() {
    String prefix = "KAFKA_ZOOKEEPER_TLS_";
    config.set("zookeeper.ssl.client.enable", "true", "KAFKA_ZOOKEEPER_PROTOCOL");
    boolean pem = variables.choice(prefix + "TYPE", "JKS", STORE_TYPES).equals("PEM");
    String extension = pem ? ".pem" : ".jks";
    config.derive(
        "zookeeper.ssl.truststore.location",
        trustStore(prefix + "TRUSTSTORE_FILE", "zookeeper.truststore" + extension),
        prefix + "TRUSTSTORE_FILE");
    Path keyStore = bitnamiFile("zookeeper.keystore" + extension);
    if (keyStore != null) {
      if (pem
          && !EnvironmentVariables.readFile(prefix + "TYPE", keyStore).contains("PRIVATE KEY")) {
        throw new ConfigException(
            prefix
                + "TYPE is PEM, but "
                + keyStore
                + " has no private key. Append the key to that file");
      }
      config.derive("zookeeper.ssl.keystore.location", keyStore.toString(), prefix + "TYPE");
    }
    for (String store : List.of("KEYSTORE", "TRUSTSTORE")) {
      String name = prefix + store + "_PASSWORD";
      config.derive(
          "zookeeper.ssl." + store.toLowerCase(Locale.ROOT) + ".password",
          variables.raw(name),
          name);
    }
    if (!variables.flag(prefix + "VERIFY_HOSTNAME", true)) {
      config.derive(
          "zookeeper.ssl.endpoint.identification.algorithm", "", prefix + "VERIFY_HOSTNAME");
    }
  }

  private String trustStore(String variable, String defaultFile) {
    String given = variables.get(variable);
    return given != null ? given : requiredFile(variable, defaultFile).toString();
  }

  private void addText(String key, Path file, String variable) {
    config.derive(key, EnvironmentVariables.readFile(variable, file), variable);
  }

  private @Nullable Path bitnamiFile(String name) {
    return volumes.firstExisting(BITNAMI_CERTS_DIR + name, BITNAMI_MOUNTED_CERTS_DIR + name);
  }

  private Path requiredFile(String variable, String name) {
    Path file = bitnamiFile(name);
    if (file == null) {
      throw new ConfigException(
          "%s: TLS needs the file %s. Mount it in %s or %s"
              .formatted(variable, name, BITNAMI_CERTS_DIR, BITNAMI_MOUNTED_CERTS_DIR));
    }
    return file;
  }
}
