package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How the web console connects to Kafka. Console users never act with the broker's own credentials.
 *
 * @param listenerName the local broker's listener to connect to; null for a remote cluster
 * @param bootstrapServers the brokers of a remote cluster; empty for the local broker
 * @param users the security config of users' connections. If users log in, only its TLS part
 *     applies
 * @param loginMechanisms the SASL mechanisms that users log in with; empty if there is no login
 * @param background the security config for background work, such as sampling metrics; null if the
 *     cluster requires credentials and none are configured
 * @param restrictsAccess whether the cluster may deny requests. True if it has authentication or an
 *     authorizer, and always true for a remote cluster
 */
public record ConsoleKafkaConnectionConfig(
    @Nullable String listenerName,
    List<HostPort> bootstrapServers,
    KafkaClientSecurityConfig users,
    List<String> loginMechanisms,
    @Nullable KafkaClientSecurityConfig background,
    boolean restrictsAccess) {

  private static final String LISTENER_NAME = ConsoleConfig.PREFIX + "kafka.listener.name";
  private static final String MECHANISMS = ConsoleConfig.PREFIX + "login.mechanisms";

  /** The mechanisms whose credentials can be typed into a login form, most preferred first. */
  private static final List<String> LOGIN_MECHANISMS =
      List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER");

  static ConsoleKafkaConnectionConfig ofBroker(Settings settings, BrokerConfig broker) {
    String name = chooseListener(settings, broker.listeners());
    ListenerSecurity listener = Objects.requireNonNull(broker.listeners().security().get(name));
    boolean restricts = broker.authorizer() != null || requiresCredentials(listener);
    KafkaClientSecurityConfig configured = ConsoleConfig.commandConfig(settings);
    if (configured != null) {
      return fromCommandConfig(
          settings, configured, name, List.of(), loginMechanisms(listener), restricts);
    }
    if (requiresCertificate(listener)
        || (listener.sasl() != null && loginMechanisms(listener).isEmpty())) {
      throw new ConfigException(
          ConsoleConfig.LISTENER
              + ": users cannot log in to the console, because listener "
              + name
              + " requires a client certificate or Kerberos. Name a SCRAM, PLAIN or OAUTHBEARER"
              + " listener in "
              + LISTENER_NAME
              + ", or give the console its own credentials in "
              + ConsoleConfig.COMMAND_CONFIG);
    }
    KafkaClientSecurityConfig noCredentials =
        new KafkaClientSecurityConfig(
            ConsoleConfig.withoutKeyStore(listener.tls()), null, null, "", null, false);
    return new ConsoleKafkaConnectionConfig(
        name,
        List.of(),
        noCredentials,
        loginMechanisms(listener),
        listener.sasl() == null ? noCredentials : null,
        restricts);
  }

  static ConsoleKafkaConnectionConfig remote(Settings settings, List<HostPort> bootstrapServers) {
    KafkaClientSecurityConfig configured =
        Objects.requireNonNullElse(
            ConsoleConfig.commandConfig(settings), KafkaClientSecurityConfig.NONE);
    List<String> chosen = settings.getList(MECHANISMS);
    if (!chosen.isEmpty() && configured.mechanism() == null) {
      throw new ConfigException(
          MECHANISMS + ": the client properties do not select SASL. Set security.protocol there");
    }
    List<String> mechanisms =
        LOGIN_MECHANISMS.stream()
            .filter(name ->
                chosen.isEmpty()
                    ? name.equals(configured.mechanism())
                    : chosen.stream().anyMatch(name::equalsIgnoreCase))
            .toList();
    return fromCommandConfig(settings, configured, null, bootstrapServers, mechanisms, true);
  }

  /**
   * Builds the console's Kafka connection config from the client properties file in {@code
   * castellan.console.command.config}. Console users act with that file's credentials only if the
   * operator has explicitly allowed it.
   */
  private static ConsoleKafkaConnectionConfig fromCommandConfig(
      Settings settings,
      KafkaClientSecurityConfig configured,
      @Nullable String listenerName,
      List<HostPort> servers,
      List<String> mechanisms,
      boolean restricts) {
    boolean hasSaslCredentials =
        configured.mechanism() != null && (configured.jaas() != null || mechanisms.isEmpty());
    boolean hasCredentials =
        configured.mechanism() == null
            ? configured.tls() != null && configured.tls().keys().isGiven()
            : hasSaslCredentials;
    boolean shared = hasCredentials && settings.getBoolean(ConsoleConfig.ALLOW_ANONYMOUS);
    if (hasCredentials && !shared && mechanisms.isEmpty()) {
      throw new ConfigException(
          ConsoleConfig.COMMAND_CONFIG
              + ": every user of the console would act with the credentials in this file, without"
              + " logging in. Set "
              + ConsoleConfig.ALLOW_ANONYMOUS
              + "=true to allow that");
    }
    return new ConsoleKafkaConnectionConfig(
        listenerName,
        servers,
        configured,
        shared ? List.of() : mechanisms,
        hasCredentials || mechanisms.isEmpty() ? configured : null,
        restricts);
  }

  /**
   * Chooses the broker listener that the console connects to, preferring one that users can log in
   * to. The inter-broker listener wins a tie, because this machine can reach every broker on it.
   */
  private static String chooseListener(Settings settings, ListenerSettings listeners) {
    List<String> names = new ArrayList<>(List.of(listeners.interBroker()));
    listeners.advertised().stream()
        .map(Endpoint::name)
        .filter(name -> !name.equals(listeners.interBroker()) && !name.equals(listeners.control()))
        .forEach(names::add);
    String configured = settings.getString(LISTENER_NAME);
    if (configured != null) {
      return names.stream()
          .filter(configured::equalsIgnoreCase)
          .findFirst()
          .orElseThrow(() ->
              new ConfigException(
                  LISTENER_NAME
                      + ": "
                      + configured
                      + " is not an advertised listener. Use one of "
                      + names));
    }
    for (String name : names) {
      ListenerSecurity security = Objects.requireNonNull(listeners.security().get(name));
      if (!loginMechanisms(security).isEmpty() && !requiresCertificate(security)) {
        return name;
      }
    }
    return listeners.interBroker();
  }

  static List<String> loginMechanisms(ListenerSecurity listener) {
    ListenerSecurity.Sasl sasl = listener.sasl();
    return sasl == null
        ? List.of()
        : LOGIN_MECHANISMS.stream().filter(sasl.mechanisms()::contains).toList();
  }

  static boolean requiresCertificate(ListenerSecurity listener) {
    return listener.tls() != null
        && listener.tls().clientCertificates() == TlsSettings.ClientCertificates.NEEDED;
  }

  static boolean requiresCredentials(ListenerSecurity listener) {
    return listener.sasl() != null || requiresCertificate(listener);
  }
}
