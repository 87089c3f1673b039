package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.InitialScramUsers;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates the users and passwords of Bitnami's Kafka image into JAAS configs and SCRAM users.
 */
final class BrokerSaslEnvVarTranslator {
  private static final String PLAIN = "PLAIN";
  private static final String DEFAULT_USER = "user";
  private static final String CONTROLLER_USER = "controller_user";
  private static final String MECHANISMS = "sasl.enabled.mechanisms";
  private static final String INTER_BROKER_MECHANISM = "sasl.mechanism.inter.broker.protocol";
  private static final String CONTROLLER_MECHANISM = "sasl.mechanism.controller.protocol";
  private static final String MODULE_PACKAGE = "org.apache.kafka.common.security.";

  private final EnvironmentVariables variables;
  private final OriginTrackedProperties config;
  private final EnvironmentDrivenServerSetup setup;
  private final String usersName;
  private final String passwordsName;
  private final Map<String, String> scramUsers = new LinkedHashMap<>();

  BrokerSaslEnvVarTranslator(
      EnvironmentVariables variables,
      OriginTrackedProperties config,
      EnvironmentDrivenServerSetup setup) {
    this.variables = variables;
    this.config = config;
    this.setup = setup;
    this.passwordsName =
        variables.firstSet(
            "KAFKA_CLIENT_PASSWORDS", "KAFKA_BROKER_PASSWORD", "KAFKA_CLIENT_PASSWORD");
    this.usersName =
        variables.firstSet(
            "KAFKA_CLIENT_USERS",
            passwordsName.equals("KAFKA_CLIENT_PASSWORD")
                ? "KAFKA_CLIENT_USER"
                : "KAFKA_BROKER_USER");
  }

  void apply(DockerVolumePathFinder volumes) {
    Path jaasFile =
        volumes.firstExisting(
            "/opt/bitnami/kafka/config/kafka_jaas.conf", "/bitnami/kafka/config/kafka_jaas.conf");
    if (jaasFile != null) {
      setup.addSystemProperty(EnvironmentDrivenServerSetup.JAAS_FILE_PROPERTY, jaasFile.toString());
    }
    addZooKeeperLogin();
    List<String> controllers =
        EnvironmentVariables.split(
            config.get("controller.listener.names").toUpperCase(Locale.ROOT), ",");
    // A broker-only node logs in to the controllers' listener without binding it.
    boolean connects = config.has("process.roles") && !controllers.isEmpty();
    List<String> listeners =
        ConfiguredListeners.of(config, connects ? controllers.subList(0, 1) : List.of()).withSasl();
    Map<String, String> clients = Map.of();
    if (!listeners.isEmpty()) {
      clients = SaslUserPassword.readAll(variables, usersName, passwordsName, DEFAULT_USER);
    } else if (variables.isSet(usersName) || variables.isSet(passwordsName)) {
      variables.warn(
          usersName
              + ": ignored, because no listener uses SASL, so clients need no password. Map a listener"
              + " to SASL_PLAINTEXT or SASL_SSL in KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP");
    }
    for (String listener : listeners) {
      config.setDefault(MECHANISMS, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
      if (controllers.contains(listener)) {
        addControllerListener(listener);
      } else {
        addBrokerListener(listener, clients);
      }
    }
    if (!scramUsers.isEmpty()) {
      config.derive(InitialScramUsers.KEY, InitialScramUsers.format(scramUsers), usersName);
    }
    variables.ignore(
        Pattern.compile("KAFKA_(INTER_BROKER|CONTROLLER)_(USER|PASSWORD)"),
        "that listener does not use SASL");
    variables.ignore(
        Pattern.compile("KAFKA_(KRAFT|ZOOKEEPER)_BOOTSTRAP_SCRAM_USERS"),
        "the users of a SCRAM listener are always stored");
    variables.ignore(
        Pattern.compile("KAFKA_CLIENT_(LISTENER(_NAME)?|SASL_MECHANISM)"),
        "Castellan writes no producer.properties or consumer.properties");
  }

  private void addZooKeeperLogin() {
    boolean required = BrokerTlsEnvVarTranslator.zooKeeperProtocol(variables).startsWith("SASL");
    if (!required
        && variables.isSet("KAFKA_ZOOKEEPER_USER") != variables.isSet("KAFKA_ZOOKEEPER_PASSWORD")) {
      variables.ignore(
          Pattern.compile("KAFKA_ZOOKEEPER_(USER|PASSWORD)"),
          "a login needs a user and a password");
      return;
    }
    // Log in to ZooKeeper whenever KAFKA_ZOOKEEPER_USER is set, even if KAFKA_ZOOKEEPER_PROTOCOL is
    // not SASL, as older Bitnami images did.
    SaslUserPassword login =
        SaslUserPassword.read(variables, "KAFKA_ZOOKEEPER_USER", "KAFKA_ZOOKEEPER_PASSWORD", null);
    if (login == null) {
      if (required && !setup.hasJaasFile()) {
        throw new ConfigException(
            "KAFKA_ZOOKEEPER_PROTOCOL uses SASL, but there is no user. Set KAFKA_ZOOKEEPER_USER and"
                + " KAFKA_ZOOKEEPER_PASSWORD");
      }
    } else if (setup.hasJaasFile()) {
      variables.warn(
          "KAFKA_ZOOKEEPER_USER: ignored, because the JAAS file's Client section is used");
    } else {
      setup.addDigestLogin("Client", login.user(), login.password());
    }
  }

  private void addControllerListener(String listener) {
    String name = "KAFKA_CONTROLLER_USER";
    String passwordName = "KAFKA_CONTROLLER_PASSWORD";
    config.setDefault(CONTROLLER_MECHANISM, PLAIN);
    String mechanism = config.get(CONTROLLER_MECHANISM);
    config.setDefault(ConfiguredListeners.keyPrefix(listener) + MECHANISMS, mechanism);
    SaslUserPassword login = SaslUserPassword.read(variables, name, passwordName, CONTROLLER_USER);
    if (login == null && needsUsers(listener, mechanism)) {
      login =
          new SaslUserPassword(
              CONTROLLER_USER, SaslUserPassword.defaultPassword(variables, passwordName));
    }
    if (login != null) {
      addJaas(listener, mechanism, login, Map.of(login.user(), login.password()), name);
      if (mechanism.startsWith("SCRAM")) {
        scramUsers.put(login.user(), login.password());
      }
    }
  }

  private void addBrokerListener(String listener, Map<String, String> clients) {
    String ownKey = ConfiguredListeners.keyPrefix(listener) + MECHANISMS;
    List<String> mechanisms =
        EnvironmentVariables.split(config.get(config.has(ownKey) ? ownKey : MECHANISMS), ",");
    Map<String, String> users = new LinkedHashMap<>(clients);
    SaslUserPassword login = null;
    boolean interBroker = listener.equalsIgnoreCase(interBrokerListener()) && !mechanisms.isEmpty();
    if (interBroker) {
      config.setDefault(INTER_BROKER_MECHANISM, mechanisms.get(0));
      login = interBrokerLogin(clients);
      if (login != null) {
        users.put(login.user(), login.password());
      }
    }
    if (users.isEmpty()
        && ((mechanisms.contains(PLAIN) && needsUsers(listener, PLAIN))
            || (interBroker && needsUsers(listener, config.get(INTER_BROKER_MECHANISM))))) {
      users.put(DEFAULT_USER, SaslUserPassword.defaultPassword(variables, passwordsName));
      login = interBroker ? SaslUserPassword.first(users) : null;
    }
    if (users.isEmpty()) {
      return;
    }
    for (String mechanism : mechanisms) {
      addJaas(
          listener,
          mechanism,
          login,
          users,
          clients.isEmpty() ? "KAFKA_INTER_BROKER_USER" : usersName);
      if (mechanism.startsWith("SCRAM")) {
        clients.forEach(scramUsers::putIfAbsent);
        users.forEach(scramUsers::putIfAbsent);
        if (login != null && mechanism.equals(config.get(INTER_BROKER_MECHANISM))) {
          scramUsers.put(login.user(), login.password());
        }
      }
    }
  }

  private String interBrokerListener() {
    String key = "inter.broker.listener.name";
    return config.get(config.has(key) ? key : "security.inter.broker.protocol");
  }

  /**
   * Returns the SASL credentials for inter-broker connections. If no inter-broker user is
   * configured, the first client user is used.
   */
  private @Nullable SaslUserPassword interBrokerLogin(Map<String, String> clients) {
    SaslUserPassword login =
        SaslUserPassword.read(
            variables, "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD", DEFAULT_USER);
    if (login == null) {
      return clients.isEmpty() ? null : SaslUserPassword.first(clients);
    }
    if (!clients.getOrDefault(login.user(), login.password()).equals(login.password())) {
      variables.warn(
          "KAFKA_INTER_BROKER_PASSWORD and %s give the user %s different passwords, and the brokers' wins where they log in. Use the same password, or another KAFKA_INTER_BROKER_USER"
              .formatted(passwordsName, login.user()));
    }
    return login;
  }

  private boolean needsUsers(String listener, String mechanism) {
    return (mechanism.equals(PLAIN) || mechanism.startsWith("SCRAM"))
        && !hasOwnJaas(listener, mechanism);
  }

  private boolean hasOwnJaas(String listener, String mechanism) {
    return setup.hasJaasFile() || config.has(jaasKey(listener, mechanism));
  }

  private static String jaasKey(String listener, String mechanism) {
    return ConfiguredListeners.keyPrefix(listener)
        + mechanism.toLowerCase(Locale.ROOT)
        + ".sasl.jaas.config";
  }

  private void addJaas(
      String listener,
      String mechanism,
      @Nullable SaslUserPassword login,
      Map<String, String> users,
      String variable) {
    boolean plain = mechanism.equals(PLAIN);
    if (!plain && !mechanism.startsWith("SCRAM")) {
      return;
    }
    if (hasOwnJaas(listener, mechanism)) {
      variables.warn(
          "%s: not used for %s on listener %s, which has its own JAAS config"
              .formatted(variable, plain ? PLAIN : "the " + mechanism + " login", listener));
      return;
    }
    StringBuilder jaas = new StringBuilder(MODULE_PACKAGE);
    jaas.append(plain ? "plain.PlainLoginModule" : "scram.ScramLoginModule").append(" required");
    if (login != null) {
      appendOption(jaas, "username", login.user());
      appendOption(jaas, "password", login.password());
    }
    if (plain) {
      users.forEach((user, password) -> appendOption(jaas, "user_" + user, password));
    }
    config.derive(jaasKey(listener, mechanism), jaas.append(';').toString(), variable);
  }

  private static void appendOption(StringBuilder jaas, String name, String value) {
    String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"");
    jaas.append(' ').append(name).append("=\"").append(escaped).append('"');
  }
}
