package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Translates the SASL and TLS variables of Bitnami's ZooKeeper image. */
final class ZkSecurityEnvVarTranslator {
  private static final String CLIENT_AUTH = "ZOO_ENABLE_AUTH";
  private static final String QUORUM_AUTH = "ZOO_ENABLE_QUORUM_AUTH";
  private static final String CLIENT_TLS = "ZOO_TLS_CLIENT_ENABLE";
  private static final String QUORUM_TLS = "ZOO_TLS_QUORUM_ENABLE";

  private final EnvironmentVariables variables;
  private final OriginTrackedProperties config;
  private final EnvironmentDrivenServerSetup setup;

  ZkSecurityEnvVarTranslator(
      EnvironmentVariables variables,
      OriginTrackedProperties config,
      EnvironmentDrivenServerSetup setup) {
    this.variables = variables;
    this.config = config;
    this.setup = setup;
  }

  void apply() {
    if (isEnabled(CLIENT_AUTH, "ZOO_(SERVER_(USERS|PASSWORDS)|CLIENT_(USER|PASSWORD))")) {
      addClientSasl();
    }
    for (String name : List.of("ALLOW_ANONYMOUS_LOGIN", "ALLOW_EMPTY_PASSWORD")) {
      if (!variables.flag(name, true) && !variables.flag(CLIENT_AUTH, false)) {
        throw new ConfigException(
            name
                + " forbids clients without a password, but "
                + CLIENT_AUTH
                + " is off. Set it to yes, with ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS");
      }
    }
    if (isEnabled(QUORUM_AUTH, "ZOO_QUORUM_(LEARNER|SERVER)_(USER|PASSWORD)S?")) {
      addQuorumSasl();
    }
    if (isEnabled(CLIENT_TLS, "ZOO_TLS_(CLIENT_.+|PORT_NUMBER)")) {
      String port = variables.get("ZOO_TLS_PORT_NUMBER");
      config.set("secureClientPort", port, "ZOO_TLS_PORT_NUMBER");
      config.derive("secureClientPort", "3181", CLIENT_TLS);
      addTls("ZOO_TLS_CLIENT_", "ssl.", "ZOO_TLS_CLIENT_AUTH");
    }
    if (isEnabled(QUORUM_TLS, "ZOO_TLS_QUORUM_.+")) {
      config.set("sslQuorum", "true", QUORUM_TLS);
      addTls("ZOO_TLS_QUORUM_", "ssl.quorum.", "ZOO_TLS_QUORUM_CLIENT_AUTH");
    }
  }

  /**
   * Returns whether a feature is enabled by its boolean environment variable, such as {@code
   * ZOO_ENABLE_AUTH}. Throws if client users are defined without it, unless anonymous clients are
   * allowed: Bitnami's image does not start then.
   */
  private boolean isEnabled(String name, String relatedRegex) {
    if (variables.flag(name, false)) {
      return true;
    }
    Pattern related = Pattern.compile(relatedRegex);
    List<String> given = variables.matching(related);
    if (name.equals(CLIENT_AUTH)
        && !variables.isSet(name)
        && !given.isEmpty()
        && !variables.flag("ALLOW_ANONYMOUS_LOGIN", false)
        && !variables.flag("ALLOW_EMPTY_PASSWORD", false)) {
      throw new ConfigException(
          given.get(0)
              + " has no effect unless "
              + name
              + " is yes. Set "
              + name
              + " to yes or no");
    }
    variables.ignore(related, name + " is off");
    return false;
  }

  /**
   * Configures ZooKeeper to require SASL authentication for every session. Bitnami's image sets an
   * ACL on the root znode instead. Castellan does not copy that approach, because it leaves other
   * znodes unprotected and requires a write to the data tree.
   */
  private void addClientSasl() {
    config.derive(
        "authProvider.sasl",
        "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        CLIENT_AUTH);
    config.set("sessionRequireClientSASLAuth", "true", CLIENT_AUTH);
    SaslUserPassword client =
        SaslUserPassword.read(variables, "ZOO_CLIENT_USER", "ZOO_CLIENT_PASSWORD", null);
    Map<String, String> users =
        client == null || setup.hasJaasFile() || variables.isSet("ZOO_SERVER_USERS")
            ? users(CLIENT_AUTH, "ZOO_SERVER_USERS", "ZOO_SERVER_PASSWORDS")
            : Map.of(client.user(), client.password());
    if (!users.isEmpty()) {
      setup.addDigestUsers("Server", users);
      SaslUserPassword login = client == null ? SaslUserPassword.first(users) : client;
      setup.addDigestLogin("Client", login.user(), login.password());
    }
  }

  private void addQuorumSasl() {
    for (String key : List.of("enableSasl", "learnerRequireSasl", "serverRequireSasl")) {
      config.set("quorum.auth." + key, "true", QUORUM_AUTH);
    }
    Map<String, String> users =
        users(QUORUM_AUTH, "ZOO_QUORUM_SERVER_USERS", "ZOO_QUORUM_SERVER_PASSWORDS");
    SaslUserPassword learner =
        SaslUserPassword.read(
            variables, "ZOO_QUORUM_LEARNER_USER", "ZOO_QUORUM_LEARNER_PASSWORD", null);
    if (!users.isEmpty()) {
      setup.addDigestUsers("QuorumServer", users);
      SaslUserPassword login = learner == null ? SaslUserPassword.first(users) : learner;
      setup.addDigestLogin("QuorumLearner", login.user(), login.password());
    }
  }

  /**
   * Reads two environment variables, a list of user names and a list of passwords, and returns the
   * passwords by user name. The result is empty if a JAAS file defines the users instead.
   */
  private Map<String, String> users(String feature, String usersName, String passwordsName) {
    Map<String, String> users = SaslUserPassword.readAll(variables, usersName, passwordsName, null);
    if (users.isEmpty() && !setup.hasJaasFile()) {
      throw new ConfigException(
          feature + " is on, but there are no users. Set " + usersName + " and " + passwordsName);
    }
    if (!users.isEmpty() && setup.hasJaasFile()) {
      throw new ConfigException(
          usersName + " cannot be used together with a JAAS file. Define the users in only one");
    }
    return users;
  }

  private void addTls(String namePrefix, String keyPrefix, String clientAuth) {
    for (String store : List.of("key", "trust")) {
      String name = namePrefix + (store.equals("key") ? "KEYSTORE_" : "TRUSTSTORE_");
      String key = keyPrefix + store + "Store.";
      config.set(key + "location", variables.get(name + "FILE"), name + "FILE");
      config.set(key + "type", variables.get(name + "TYPE"), name + "TYPE");
      config.set(key + "password", variables.raw(name + "PASSWORD"), name + "PASSWORD");
    }
    config.derive(
        keyPrefix + "clientAuth",
        variables.choice(clientAuth, "need", List.of("none", "want", "need")),
        clientAuth);
  }
}
