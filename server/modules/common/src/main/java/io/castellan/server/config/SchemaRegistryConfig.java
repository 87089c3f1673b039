package io.castellan.server.config;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The config of the schema registry. It is as secure as its broker: if a listener asks for
 * credentials, so does the registry.
 *
 * @param cors the pages of other sites that browsers may let use the API
 * @param principalRules the rules that map a client certificate to a user
 * @param loginListeners the Kafka listeners whose users log in with a password or a token
 * @param allowsAnonymous whether a request without credentials is served, as {@code User:ANONYMOUS}
 * @param group the group in which another registry of the topic would elect its writer
 */
public record SchemaRegistryConfig(
    List<Listener> listeners,
    Cors cors,
    String principalRules,
    List<String> loginListeners,
    boolean allowsAnonymous,
    String topic,
    String group,
    Policy policy) {

  /**
   * A port of the registry.
   *
   * @param tls null for plain HTTP
   */
  public record Listener(InetSocketAddress address, @Nullable TlsSettings tls) {}

  /** The origins, or {@code *}, and the methods of cross-origin requests. */
  public record Cors(List<String> origins, List<String> methods) {}

  /** What applies where the topic has no config, and whether clients may change modes. */
  public record Policy(
      String compatibilityLevel,
      boolean validateFields,
      boolean validateNewSchemas,
      boolean mutableModes) {
    public static final Policy DEFAULT = new Policy("BACKWARD", false, true, true);
  }

  public static final String PREFIX = "castellan.schema.registry.";

  /** The key that enables the registry. */
  public static final String LISTENER = PREFIX + "listener";

  /** The key that names a schema-registry.properties, which also enables the registry. */
  public static final String FILE = PREFIX + "config.file";

  /**
   * The listener of {@code --schema-registry --from-env}. Nobody reaches a container's loopback.
   */
  public static final String CONTAINER_LISTENER = ":8081";

  /** The name under which {@code listener.name.} overrides the broker's {@code ssl.} keys. */
  static final String LISTENER_NAME = "registry";

  private static final String LOGIN_LISTENER = PREFIX + "kafka.listener.name";
  private static final String ALLOW_ANONYMOUS = PREFIX + "allow.anonymous";

  /**
   * Reads the config of a broker that has {@link #LISTENER}.
   *
   * @throws ConfigException naming the key that is invalid or unsafe
   */
  public static SchemaRegistryConfig of(BrokerConfig broker) {
    Map<String, ListenerSecurity> listeners = new TreeMap<>(broker.listeners().security());
    listeners
        .keySet()
        .retainAll(broker.listeners().advertised().stream().map(Endpoint::name).toList());
    return of(broker.settings(), listeners);
  }

  /** Takes the advertised listeners of the broker in this process, if there is one. */
  static SchemaRegistryConfig of(Settings settings, Map<String, ListenerSecurity> listeners) {
    List<String> logins = loginListeners(settings.getString(LOGIN_LISTENER), listeners);
    boolean hasLogin = !logins.isEmpty();
    List<String> urls = urls(settings.getText(LISTENER));
    PerListenerConfigResolver keys = new PerListenerConfigResolver(settings, LISTENER_NAME);
    TlsSettings tls =
        urls.stream().anyMatch(url -> url.startsWith("https://"))
            ? KafkaTlsConfigReader.of(keys, hasLogin ? "SASL_SSL" : "SSL")
            : null;
    if (tls != null && !tls.keys().isGiven()) {
      throw new ConfigException(
          LISTENER
              + ": HTTPS needs a key store. Set ssl.keystore.location"
              + (listeners.isEmpty() ? "" : " or listener.name.registry.ssl.keystore.location"));
    }
    boolean hasCertificates =
        tls != null && tls.clientCertificates() != TlsSettings.ClientCertificates.NONE;
    boolean secured =
        listeners.values().stream().anyMatch(ConsoleKafkaConnectionConfig::requiresCredentials);
    boolean allowsAnonymous = !secured || settings.getBoolean(ALLOW_ANONYMOUS);
    if (!allowsAnonymous && !hasLogin && !hasCertificates) {
      throw new ConfigException(
          LISTENER
              + ": Kafka's clients need credentials, but nobody could log in to the registry. Add a"
              + " SCRAM, PLAIN or OAUTHBEARER listener, use https:// with ssl.client.auth, or set "
              + ALLOW_ANONYMOUS
              + "=true");
    }
    String topic = settings.getText(PREFIX + "topic");
    if (!topic.matches("(?!\\.\\.?$)[\\w.-]{1,249}")) {
      throw new ConfigException(PREFIX + "topic: " + topic + " is not a valid topic name");
    }
    return new SchemaRegistryConfig(
        urls.stream()
            .map(url ->
                new Listener(
                    ConsoleConfig.parseAddress(LISTENER, url.replaceFirst("^https?://", ""), 8081),
                    url.startsWith("https://") ? tls : null))
            .toList(),
        new Cors(
            settings.getList(PREFIX + "cors.origins"),
            settings.getList(PREFIX + "cors.methods").stream()
                .map(method -> method.toUpperCase(Locale.ROOT))
                .toList()),
        keys.textOrEmpty("ssl.principal.mapping.rules"),
        logins,
        allowsAnonymous,
        topic,
        settings.getText(PREFIX + "group.id"),
        new Policy(
            settings.getText(PREFIX + "compatibility.level").toUpperCase(Locale.ROOT),
            settings.getBoolean(PREFIX + "validate.fields"),
            settings.getBoolean(PREFIX + "validate.new.schemas"),
            settings.getBoolean(PREFIX + "mode.mutability")));
  }

  static List<String> urls(String list) {
    return List.of(list.strip().split("\\s*,\\s*", -1));
  }

  /** A password alone must not open what also needs a certificate, unless the operator says so. */
  private static List<String> loginListeners(
      @Nullable String chosen, Map<String, ListenerSecurity> listeners) {
    if (chosen != null && listeners.keySet().stream().noneMatch(chosen::equalsIgnoreCase)) {
      throw new ConfigException(
          LOGIN_LISTENER
              + ": "
              + chosen
              + " is not an advertised listener. Use one of "
              + listeners.keySet());
    }
    return listeners.entrySet().stream()
        .filter(listener ->
            !ConsoleKafkaConnectionConfig.loginMechanisms(listener.getValue()).isEmpty())
        .filter(listener ->
            chosen == null
                ? !ConsoleKafkaConnectionConfig.requiresCertificate(listener.getValue())
                : chosen.equalsIgnoreCase(listener.getKey()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
