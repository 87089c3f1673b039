package io.castellan.server.kafka.security.runtime;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.DelegationTokenLookup;
import io.castellan.server.auth.GssapiSaslMechanism;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosName;
import io.castellan.server.auth.KerberosShortNamer;
import io.castellan.server.auth.PlainSaslMechanism;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.auth.ScramSaslMechanism;
import io.castellan.server.auth.SslPrincipalMapper;
import io.castellan.server.auth.oauth.OAuthBearerClientLogin;
import io.castellan.server.auth.oauth.SignedOAuthBearerMechanism;
import io.castellan.server.auth.oauth.StrimziMechanism;
import io.castellan.server.auth.oauth.UnsecuredOAuthBearerMechanism;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.JwtValidationSettings;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.OAuthLoginSettings;
import io.castellan.server.config.PerListenerConfigResolver;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.network.ListenerSaslConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.kafkaclient.KafkaSaslLoginFactory;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the TLS and SASL setup of listeners and inter-broker connections from their config. */
public final class ListenerSecurityFactory {
  private static final Logger log = LoggerFactory.getLogger(ListenerSecurityFactory.class);
  private static final String JAAS_FILE_PROPERTY = "java.security.auth.login.config";
  private static final String JAAS_SECTION = "KafkaServer";
  private static final String GSSAPI = "GSSAPI";
  private static final String ALLOWED_MODULES = "org.apache.kafka.allowed.login.modules";
  private static final String DISALLOWED_MODULES = "org.apache.kafka.disallowed.login.modules";
  private static final String UNSAFE_MODULES =
      "com.sun.security.auth.module.JndiLoginModule,com.sun.security.auth.module.LdapLoginModule";

  private final ScramCredentialLookup credentials;
  private final DelegationTokenLookup tokens;

  /**
   * Creates a factory.
   *
   * @param credentials the SCRAM credentials of users
   * @param tokens delegation tokens, which also authenticate over SCRAM
   */
  public ListenerSecurityFactory(ScramCredentialLookup credentials, DelegationTokenLookup tokens) {
    this.credentials = credentials;
    this.tokens = tokens;
  }

  /** Returns a factory for controller listeners, which accept no delegation tokens. */
  public static ListenerSecurityFactory forControllers(
      Function<String, Map<String, String>> userConfigs) {
    ScramCredentialLookup credentials = new ScramCredentialLookup();
    credentials.setUserConfigSource(userConfigs);
    return new ListenerSecurityFactory(credentials, DelegationTokenLookup.NONE);
  }

  /**
   * Builds the TLS and SASL setup of one listener. The caller must close its SASL config.
   *
   * @param internal whether the other servers of the cluster connect to it
   * @throws ConfigException if the config is invalid; the message names the key
   * @throws IOException if a file cannot be read or a login fails
   */
  ListenerAuthConfig forListener(String name, ListenerSecurity security, boolean internal)
      throws IOException {
    SslPrincipalMapper principalMapper;
    try {
      principalMapper = SslPrincipalMapper.parse(security.subjectNames());
    } catch (IllegalArgumentException e) {
      throw new ConfigException("Invalid ssl.principal.mapping.rules: " + e.getMessage());
    }
    ListenerSecurity.Sasl sasl = security.sasl();
    return new ListenerAuthConfig(
        security.tls() == null ? null : tlsMode(name, security.tls(), internal),
        principalMapper,
        sasl == null ? null : createSaslMechanisms(name, sasl));
  }

  /** Builds the TLS setup of one listener. */
  static ListenerTlsMode tlsMode(String listener, TlsSettings tls, boolean internal) {
    String endpoint = "listener " + listener;
    return new ListenerTlsMode(
        internal
            ? TlsContext.openForPeers(tls, endpoint)
            : TlsContext.openPreferringBoringSsl(tls, endpoint),
        false);
  }

  /**
   * Builds the security for connections to another broker's listener, from the config of the local
   * listener with the same name.
   *
   * @param config the broker config, which has the keys of the OAUTHBEARER login
   * @param logInNow whether to obtain the credential now instead of for the first connection
   * @throws ConfigException if the config is invalid; the message names the key
   */
  static ChannelSecurityInitializer forInterBrokerConnections(
      Settings config, ListenerSettings listeners, String listener, Codecs codecs, boolean logInNow)
      throws IOException {
    ListenerSecurity security = listeners.security(listener);
    TlsContext tls =
        security.tls() == null
            ? null
            : TlsContext.openForPeers(security.tls(), /* endpoint= */ null);
    ListenerSecurity.Sasl sasl = security.sasl();
    if (sasl == null) {
      return new ClientSecurityInitializer(tls, null, codecs);
    }
    SaslClientLogin login = login(config, listener, sasl);
    if (login != null && logInNow) {
      login.logIn();
    }
    return new ClientSecurityInitializer(tls, login, codecs);
  }

  private static @Nullable SaslClientLogin login(
      Settings config, String listener, ListenerSecurity.Sasl sasl) throws IOException {
    String mechanism = sasl.ofBrokers();
    if (!sasl.mechanisms().contains(mechanism)) {
      throw new ConfigException(
          "sasl.mechanism.inter.broker.protocol is "
              + mechanism
              + ", but must be one of sasl.enabled.mechanisms "
              + sasl.mechanisms());
    }
    if (mechanism.equals(UnsecuredOAuthBearerMechanism.NAME)) {
      return oauthBearerLogin(config, listener, sasl);
    }
    SaslClientLogin login =
        KafkaSaslLoginFactory.create(
            mechanism, loadJaasSection(listener, mechanism, sasl), sasl.kerberosService());
    if (login == null) {
      log.warn(
          "Cannot authenticate to other brokers: the JAAS config of listener {} has no username and"
              + " password for mechanism {}",
          listener,
          mechanism);
    }
    return login;
  }

  private static @Nullable SaslClientLogin oauthBearerLogin(
      Settings config, String listener, ListenerSecurity.Sasl sasl) throws IOException {
    OAuthLoginSettings provider =
        OAuthLoginSettings.of(new PerListenerConfigResolver(config, listener));
    boolean tokenWouldBeRejected =
        provider == null && (sasl.jwtValidation() != null || sasl.strimzi().bearer());
    SaslClientLogin login =
        tokenWouldBeRejected
            ? null
            : OAuthBearerClientLogin.create(
                provider,
                loadJaasSection(listener, sasl.ofBrokers(), sasl),
                InstantSource.system());
    if (login == null) {
      log.warn(
          "Cannot authenticate to other brokers: OAUTHBEARER has no source of tokens. Set {}"
              + " listener={}",
          OAuthLoginSettings.REQUIRED_KEYS,
          listener);
    }
    return login;
  }

  private ListenerSaslConfig createSaslMechanisms(String listener, ListenerSecurity.Sasl sasl)
      throws IOException {
    List<SaslServerMechanism> mechanisms = new ArrayList<>();
    try {
      for (String mechanism : sasl.mechanisms()) {
        mechanisms.add(createMechanism(listener, mechanism, sasl));
      }
    } catch (IOException | RuntimeException e) {
      mechanisms.forEach(SaslServerMechanism::close);
      throw e;
    }
    return new ListenerSaslConfig(
        mechanisms, sasl.maxSessionMs(), sasl.failureDelayMs(), sasl.maxTokenBytes());
  }

  private SaslServerMechanism createMechanism(
      String listener, String mechanism, ListenerSecurity.Sasl sasl) throws IOException {
    ScramHash hash = ScramHash.forMechanismName(mechanism);
    if (hash != null) {
      return new ScramSaslMechanism(hash, credentials.forMechanism(hash), tokens);
    }
    if (sasl.strimzi().validates(mechanism)) {
      StrimziMechanism strimzi = strimziMechanism(listener, mechanism, sasl);
      if (!strimzi.ignoredOptions().isEmpty()) {
        log.warn(
            "OAuth options without effect: {} listener={}", strimzi.ignoredOptions(), listener);
      }
      strimzi.start();
      return strimzi;
    }
    return switch (mechanism) {
      case PlainSaslMechanism.NAME ->
          new PlainSaslMechanism(loadJaasSection(listener, mechanism, sasl).users());
      case GSSAPI ->
          GssapiSaslMechanism.login(
              loadJaasSection(listener, mechanism, sasl),
              kerberosNameMapper(sasl.kerberosNames(), KerberosShortNamer.localRealm()));
      case UnsecuredOAuthBearerMechanism.NAME ->
          createOAuthBearer(
              listener, sasl.jwtValidation(), loadJaasSection(listener, mechanism, sasl));
      default ->
          throw new ConfigException(
              "sasl.enabled.mechanisms contains the unsupported mechanism "
                  + mechanism
                  + ". Use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI or OAUTHBEARER");
    };
  }

  /** Reads the options of one of Strimzi's handlers, and contacts no server. */
  static StrimziMechanism strimziMechanism(
      String listener, String mechanism, ListenerSecurity.Sasl sasl) throws IOException {
    JaasSection section = loadJaasSection(listener, mechanism, sasl);
    try {
      return new StrimziMechanism(
          mechanism, section, sasl.strimzi().principalBuilder(), InstantSource.system());
    } catch (ConfigException e) {
      throw new ConfigException(
          "Invalid OAuth options for %s on listener %s: %s"
              .formatted(mechanism, listener, e.getMessage()));
    }
  }

  private static SaslServerMechanism createOAuthBearer(
      String listener, @Nullable JwtValidationSettings validation, JaasSection section)
      throws IOException {
    if (validation == null) {
      return createUnsecuredOAuthBearer(listener, section);
    }
    if (validation.issuer().isEmpty()) {
      log.warn(
          "OAUTHBEARER does not check the issuer of tokens. Set sasl.oauthbearer.expected.issuer"
              + " listener={}",
          listener);
    }
    if (validation.audiences().isEmpty()) {
      log.warn(
          "sasl.oauthbearer.expected.audience is not set, so OAUTHBEARER on listener {} accepts {}",
          listener,
          validation.anyAudience() ? "tokens for any audience" : "only tokens without an audience");
    }
    return new SignedOAuthBearerMechanism(validation, section, InstantSource.system());
  }

  private static SaslServerMechanism createUnsecuredOAuthBearer(
      String listener, JaasSection section) {
    log.warn(
        "OAUTHBEARER accepts unsigned tokens, so clients of listener {} can claim any principal",
        listener);
    try {
      return new UnsecuredOAuthBearerMechanism(section, InstantSource.system());
    } catch (IllegalArgumentException e) {
      throw new ConfigException("Invalid sasl.jaas.config: " + e.getMessage());
    }
  }

  static JaasSection loadJaasSection(String listener, String mechanism, ListenerSecurity.Sasl sasl)
      throws IOException {
    JaasSection section = findSection(listener, mechanism, sasl);
    if (mechanism.equals(GSSAPI)) {
      // JAAS login modules are executed only for GSSAPI, so the other mechanisms need no check for
      // disallowed modules.
      checkLoginModules(section, System.getProperties());
    }
    return section;
  }

  /**
   * Checks the login modules of a JAAS section against Apache Kafka's lists of allowed and
   * disallowed modules. A client with permission to alter configs could otherwise put the JNDI or
   * LDAP login module in {@code sasl.jaas.config}, and those modules load remote objects
   * (CVE-2025-27819).
   */
  static void checkLoginModules(JaasSection section, Properties system) {
    String allowed = system.getProperty(ALLOWED_MODULES);
    String listed =
        allowed != null ? allowed : system.getProperty(DISALLOWED_MODULES, UNSAFE_MODULES);
    List<String> names = List.of(listed.trim().split("\\s*,\\s*"));
    for (JaasSection.Module module : section.modules()) {
      if (names.contains(module.className().trim()) != (allowed != null)) {
        throw new ConfigException(
            module.className()
                + " is not allowed. Update System property '"
                + (allowed != null ? ALLOWED_MODULES : DISALLOWED_MODULES)
                + "' to allow it");
      }
    }
  }

  /**
   * Finds the JAAS config in Apache Kafka's order: the listener's {@code sasl.jaas.config}, then
   * the listener's section of the JAAS file, then the {@code KafkaServer} section.
   */
  private static JaasSection findSection(
      String listener, String mechanism, ListenerSecurity.Sasl sasl) throws IOException {
    String inline = sasl.jaas().get(mechanism);
    if (inline != null) {
      try {
        return JaasSection.parse(JAAS_SECTION, inline);
      } catch (IllegalArgumentException e) {
        throw new ConfigException("Invalid sasl.jaas.config: " + e.getMessage());
      }
    }
    String file = System.getProperty(JAAS_FILE_PROPERTY);
    String listenerSection = listener.toLowerCase(Locale.ROOT) + "." + JAAS_SECTION;
    @Nullable JaasSection section = JaasSection.read(file, listenerSection);
    if (section == null) {
      section = JaasSection.read(file, JAAS_SECTION);
    }
    if (section == null) {
      throw new ConfigException(
          "sasl.enabled.mechanisms contains "
              + mechanism
              + ", which has no JAAS config. Set listener.name."
              + listener.toLowerCase(Locale.ROOT)
              + "."
              + mechanism.toLowerCase(Locale.ROOT)
              + ".sasl.jaas.config, or add a "
              + JAAS_SECTION
              + " section to the file that -D"
              + JAAS_FILE_PROPERTY
              + " names");
    }
    return section;
  }

  /**
   * Returns the function that maps a Kerberos principal to its short name. As in Apache Kafka, a
   * principal that matches no rule is rejected, because the rules may be all that keeps out users
   * of other realms.
   */
  static UnaryOperator<String> kerberosNameMapper(String rules, String defaultRealm) {
    KerberosShortNamer shortNamer;
    try {
      shortNamer = KerberosShortNamer.parse(rules.replace(',', ' '), defaultRealm);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "Invalid sasl.kerberos.principal.to.local.rules: " + e.getMessage());
    }
    return principal -> {
      String name = shortNamer.shortName(KerberosName.parse(principal));
      if (name == null) {
        throw new IllegalArgumentException(
            "No rule in sasl.kerberos.principal.to.local.rules matches " + principal);
      }
      return name;
    };
  }
}
