package io.castellan.server.config;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The config of the web console's HTTP listener, and of the cluster that the console shows.
 *
 * @param settings the {@code castellan.console.*} keys
 * @param address the address to bind
 * @param tls null for plain HTTP
 * @param allowedHosts the host names that a request's Host header may have, in lower case
 * @param kafka how to connect to Kafka, or null if there is no broker
 * @param zooKeeper how to connect to ZooKeeper, or null if its address is not known
 * @param history how the cluster is sampled and where its history is stored
 * @param alerts the alert rules
 * @param clusters the further clusters of a standalone console, each under a path of its own
 */
public record ConsoleConfig(
    Settings settings,
    InetSocketAddress address,
    @Nullable TlsSettings tls,
    Set<String> allowedHosts,
    @Nullable ConsoleKafkaConnectionConfig kafka,
    @Nullable WebConsoleZkConnectionConfig zooKeeper,
    ConsoleMetricHistoryConfig history,
    ConsoleAlertConfig alerts,
    List<ConsoleConfig> clusters) {

  /** The prefix of all console keys. */
  public static final String PREFIX = "castellan.console.";

  /** The key that enables the console. */
  public static final String LISTENER = PREFIX + "listener";

  /** The key that names a remote management API for the AMQP section. */
  public static final String AMQP_URL = PREFIX + "amqp.url";

  /** The key that names a schema registry in another process. */
  public static final String REGISTRY_URL = PREFIX + "schema.registry.url";

  /** The key that names a Kafka Connect worker. */
  public static final String CONNECT_URL = PREFIX + "connect.url";

  /** The key that gives the cluster a name. */
  public static final String CLUSTER_NAME = PREFIX + "cluster.name";

  static final String ALLOW_ANONYMOUS = PREFIX + "allow.anonymous";
  static final String COMMAND_CONFIG = PREFIX + "command.config";

  private static final String SOURCE_ADDRESSES = PREFIX + "kafka.source.addresses";
  private static final String UI_ENABLED = PREFIX + "ui.enabled";

  /**
   * The prefix that {@link ZooCfg} adds to the web console's config keys when they are set in
   * zoo.cfg.
   */
  private static final String ZOO_PREFIX = "zookeeper.";

  /**
   * Reads the console config of a server from zoo.cfg and server.properties.
   *
   * @param defaultListener the listener to use if neither file has the key, or null for none
   * @return null if the console is not enabled
   * @throws ConfigException naming the key that is unknown, invalid, unsafe or in conflict
   */
  public static @Nullable ConsoleConfig ofServer(
      @Nullable ZooCfg zooKeeper, @Nullable BrokerConfig broker, @Nullable String defaultListener) {
    return ofNode(
        entries(zooKeeper, broker == null ? null : broker.settings()),
        broker,
        () -> WebConsoleZkConnectionConfig.ofServer(zooKeeper, broker),
        defaultListener);
  }

  /**
   * Reads the web console config of a node with a KRaft-style config; compare {@link #ofServer}.
   * The console does not show the embedded ZooKeeper ensemble, because only brokers and controllers
   * may connect to it. A controller-only node therefore serves only metrics and health checks.
   *
   * @param settings the keys of server.properties
   */
  public static @Nullable ConsoleConfig ofKraftNode(
      Settings settings, @Nullable BrokerConfig broker, @Nullable String defaultListener) {
    Map<String, String> entries = entries(null, settings);
    if (broker == null) {
      entries.put(UI_ENABLED, "false");
      // A controller-only node sends no alerts; the consoles on the brokers do.
      ConsoleAlertConfig.removeReceivers(entries);
    }
    return ofNode(entries, broker, () -> null, defaultListener);
  }

  private static @Nullable ConsoleConfig ofNode(
      Map<String, String> entries,
      @Nullable BrokerConfig broker,
      Supplier<@Nullable WebConsoleZkConnectionConfig> zooKeeper,
      @Nullable String defaultListener) {
    if (defaultListener != null) {
      entries.putIfAbsent(LISTENER, defaultListener);
    }
    if (entries.isEmpty()) {
      return null;
    }
    Settings settings = settings(entries);
    if (entries.getOrDefault(LISTENER, "").isBlank()) {
      String receiver = ConsoleAlertConfig.receiverKey(settings);
      if (receiver != null) {
        throw new ConfigException(
            receiver
                + ": alerts are sent by the console, which is not enabled. Set "
                + LISTENER
                + ", for example to 127.0.0.1:8048");
      }
      return null;
    }
    if (!settings.getBoolean(UI_ENABLED)) {
      return create(settings, List.of(), null, null, List.of());
    }
    List<String> hosts = new ArrayList<>();
    if (broker != null) {
      broker.listeners().advertised().forEach(endpoint -> hosts.add(endpoint.host()));
    }
    return create(
        settings,
        hosts,
        broker == null ? null : ConsoleKafkaConnectionConfig.ofBroker(settings, broker),
        zooKeeper.get(),
        broker == null ? List.of() : LogSettings.dirs(broker.settings()));
  }

  /**
   * Creates the config of a standalone web console, whose process runs no broker or ZooKeeper
   * server.
   *
   * @param entries the {@code castellan.console.*} keys, including the listener
   * @param bootstrapServers the brokers, or empty to show only ZooKeeper
   * @throws ConfigException naming the key that is unknown, invalid or unsafe
   */
  public static ConsoleConfig standalone(
      Map<String, String> entries,
      List<HostPort> bootstrapServers,
      @Nullable WebConsoleZkConnectionConfig zooKeeper) {
    Settings settings = settings(entries);
    return create(
        settings,
        List.of(),
        bootstrapServers.isEmpty()
            ? null
            : ConsoleKafkaConnectionConfig.remote(settings, bootstrapServers),
        zooKeeper,
        List.of());
  }

  private static Map<String, String> entries(
      @Nullable ZooCfg zooKeeper, @Nullable Settings broker) {
    Map<String, String> entries = new TreeMap<>();
    if (zooKeeper != null) {
      for (Map.Entry<String, String> entry : zooKeeper.settings().originals().entrySet()) {
        if (entry.getKey().startsWith(ZOO_PREFIX + PREFIX)) {
          entries.put(entry.getKey().substring(ZOO_PREFIX.length()), entry.getValue());
        }
      }
    }
    if (broker != null) {
      for (Map.Entry<String, String> entry : broker.originals().entrySet()) {
        if (entry.getKey().startsWith(PREFIX)) {
          String inZooCfg = entries.put(entry.getKey(), entry.getValue());
          if (inZooCfg != null && !inZooCfg.equals(entry.getValue().trim())) {
            throw new ConfigException(
                entry.getKey()
                    + " has different values in zoo.cfg and server.properties. Set it in one file");
          }
        }
      }
    }
    return entries;
  }

  /** Rejects unknown keys, because a misspelled key could leave the console unprotected. */
  static Settings settings(Map<String, String> entries) {
    ConfigTable table = ConfigTable.console();
    for (String name : entries.keySet()) {
      if (table.find(name) == null) {
        String nearest = table.nearest(name);
        throw new ConfigException(
            name
                + " is not a console key. "
                + (nearest == null ? "Remove it" : "Did you mean " + nearest + "?"));
      }
    }
    return Settings.of(table, entries);
  }

  private static ConsoleConfig create(
      Settings settings,
      List<String> advertisedHosts,
      @Nullable ConsoleKafkaConnectionConfig kafka,
      @Nullable WebConsoleZkConnectionConfig zooKeeper,
      List<Path> logDirs) {
    InetSocketAddress address = parseAddress(LISTENER, settings.getText(LISTENER), 8048);
    Set<String> hosts = new HashSet<>(List.of("localhost"));
    hosts.add(address.getHostString().toLowerCase(Locale.ROOT));
    for (List<String> names :
        List.of(advertisedHosts, settings.getList(PREFIX + "allowed.hosts"))) {
      names.forEach(name -> hosts.add(name.toLowerCase(Locale.ROOT)));
    }
    hosts.remove("");
    ConsoleConfig config =
        new ConsoleConfig(
            settings,
            address,
            tls(settings),
            Set.copyOf(hosts),
            kafka,
            zooKeeper,
            ConsoleMetricHistoryConfig.of(settings, logDirs),
            ConsoleAlertConfig.of(settings, kafka),
            List.of());
    String name = config.clusterName();
    // The name becomes part of paths, cookie names and a directory name.
    if (name != null && !name.matches("[\\w-]{1,40}")) {
      throw new ConfigException(
          CLUSTER_NAME
              + ": "
              + name
              + " is not a valid name. Use up to 40 letters, digits, underscores and hyphens");
    }
    if (config.connectUrl() != null && kafka == null && config.isUiEnabled()) {
      throw new ConfigException(
          CONNECT_URL
              + ": the console must show a Kafka cluster too, whose ACLs decide who may use Connect");
    }
    HttpUrl amqp = config.amqpUrl();
    if (amqp != null && (amqp.userInfo() != null || amqp.target().contains("?"))) {
      throw new ConfigException(
          AMQP_URL + ": remove the credentials and the query. Each user logs in to the console");
    }
    HttpUrl registry = config.registryUrl();
    if (registry != null && registry.target().contains("?")) {
      throw new ConfigException(REGISTRY_URL + ": remove the query");
    }
    for (String source : config.kafkaSourceAddresses()) {
      if (!NetUtil.isValidIpV4Address(source) && !NetUtil.isValidIpV6Address(source)) {
        throw new ConfigException(
            SOURCE_ADDRESSES
                + ": "
                + source
                + " is not an IP address. List the addresses from which brokers see the console");
      }
    }
    if (config.isOpenToNetworkWithoutLogin() && !settings.getBoolean(ALLOW_ANONYMOUS)) {
      throw new ConfigException(
          LISTENER
              + ": "
              + settings.getText(LISTENER)
              + " would open the console to the network without a login. Use a loopback address,"
              + " add a SASL listener that users can log in to, set "
              + UI_ENABLED
              + "=false to serve only /metrics and /health, or set "
              + ALLOW_ANONYMOUS
              + "=true");
    }
    return config;
  }

  /** Parses {@code HOST:PORT}. An empty host means all interfaces, and port 0 a free port. */
  static InetSocketAddress parseAddress(String key, String text, int usualPort) {
    int colon = text.lastIndexOf(':');
    String port = text.substring(colon + 1);
    if (colon < 0
        || text.contains("/")
        || !port.matches("\\d{1,5}")
        || Integer.parseInt(port) > 65535) {
      throw new ConfigException(
          key
              + ": "
              + text
              + " is not a valid address. Use HOST:PORT, such as 127.0.0.1:"
              + usualPort);
    }
    if (colon == 0) {
      return new InetSocketAddress(Integer.parseInt(port));
    }
    String host = text.substring(0, colon);
    // A name that does not resolve yet is no config error. It fails to bind, like a port in use.
    return new InetSocketAddress(host, Integer.parseInt(port));
  }

  private static @Nullable TlsSettings tls(Settings settings) {
    String store = PREFIX + "ssl.keystore";
    String location = settings.getString(store + ".location");
    if (location == null || location.isEmpty()) {
      return null;
    }
    Map<String, String> entries = settings.originals();
    return new TlsSettings(
        new TlsStore(
            store,
            location,
            settings.getText(store + ".type"),
            entries.getOrDefault(store + ".password", "").trim(),
            "",
            entries.getOrDefault(PREFIX + "ssl.key.password", "").trim(),
            ""),
        noStore(),
        List.of(),
        List.of(),
        TlsSettings.ClientCertificates.NONE,
        new TlsSettings.Names(false, false, false),
        new TlsSettings.Revocation(false, false),
        true);
  }

  /** Returns a client TLS config that trusts the same servers but presents no certificate. */
  static @Nullable TlsSettings withoutKeyStore(@Nullable TlsSettings tls) {
    return tls == null
        ? null
        : new TlsSettings(
            noStore(),
            tls.trust(),
            tls.protocols(),
            tls.cipherSuites(),
            TlsSettings.ClientCertificates.NONE,
            tls.names(),
            tls.revocation(),
            tls.reloads(),
            tls.algorithms());
  }

  private static TlsStore noStore() {
    return new TlsStore(PREFIX + "ssl", "", "", "", "", "", "");
  }

  static @Nullable KafkaClientSecurityConfig commandConfig(Settings settings) {
    String file = settings.getString(COMMAND_CONFIG);
    return file == null || file.isEmpty() ? null : KafkaClientSecurityConfig.read(Path.of(file));
  }

  /**
   * Returns whether the web console serves its HTML pages and JSON API. If not, it serves only
   * metrics and health checks.
   */
  public boolean isUiEnabled() {
    return settings.getBoolean(UI_ENABLED);
  }

  /** Returns whether the web console is read-only. */
  public boolean isReadOnly() {
    return settings.getBoolean(PREFIX + "read.only");
  }

  /** Returns whether a node's files make its console read-only, even if they set no listener. */
  public static boolean isReadOnly(@Nullable ZooCfg zooKeeper, @Nullable Settings broker) {
    Map<String, String> entries = entries(zooKeeper, broker);
    return !entries.isEmpty() && settings(entries).getBoolean(PREFIX + "read.only");
  }

  /** Returns whether anyone who reaches the listener may read the metrics. */
  public boolean hasPublicMetrics() {
    return !isUiEnabled() || settings.getBoolean(PREFIX + "public.metrics");
  }

  /** Returns whether anyone who reaches the listener may read why a health check fails. */
  public boolean hasPublicHealthReasons() {
    return settings.getBoolean(PREFIX + "public.health.reasons");
  }

  /** Returns whether Kafka ACLs that name a host are checked against the browser's address. */
  public boolean checksHostAcls() {
    return settings.getBoolean(PREFIX + "kafka.host.acl.check.enabled");
  }

  /** Returns the addresses from which brokers see the console, or none if they are not known. */
  public List<String> kafkaSourceAddresses() {
    return settings.getList(SOURCE_ADDRESSES);
  }

  /** Returns the address of a remote RabbitMQ or Castellan management API, or null. */
  public @Nullable HttpUrl amqpUrl() {
    return url(AMQP_URL, "http://rabbit:15672");
  }

  /** Returns the address of a schema registry in another process, or null. */
  public @Nullable HttpUrl registryUrl() {
    return url(REGISTRY_URL, "http://registry:8081");
  }

  /**
   * Reads the client file's {@code schema.registry.ssl.*} keys. Returns null if there are none, or
   * if they are for another registry.
   */
  public @Nullable TlsSettings registryTls() {
    return clientTls(registryUrl(), "schema.registry.url", "schema.registry.");
  }

  /**
   * Reads the client file's {@code ssl.*} keys. Returns null if there are none, or if its {@code
   * amqp.url} does not name this management API.
   */
  public @Nullable TlsSettings amqpTls() {
    return clientTls(amqpUrl(), "amqp.url", "");
  }

  /** Returns the entries of the command config. A pipe has been read already, and gives none. */
  public Map<String, String> clientProperties() {
    String file = settings.getString(COMMAND_CONFIG);
    return file == null || !Files.isRegularFile(Path.of(file))
        ? Map.of()
        : KafkaClientSecurityConfig.entries(Path.of(file));
  }

  private @Nullable TlsSettings clientTls(@Nullable HttpUrl url, String urlKey, String prefix) {
    if (url == null || !url.secure()) {
      return null;
    }
    Map<String, String> client = clientProperties();
    Map<String, String> keys = new TreeMap<>();
    client.forEach((key, value) -> {
      if (key.startsWith(prefix + "ssl.")) {
        keys.put(key.substring(prefix.length()), value);
      }
    });
    return keys.isEmpty() || !client.getOrDefault(urlKey, "").contains(url.authority())
        ? null
        : KafkaClientSecurityConfig.readTls(keys);
  }

  /** Returns whether the registry at {@link #registryUrl} may see the users' Kafka credentials. */
  public boolean forwardsLoginToRegistry() {
    return settings.getBoolean(PREFIX + "schema.registry.forward.login");
  }

  private @Nullable HttpUrl url(String key, String example) {
    String text = settings.originals().getOrDefault(key, "").strip();
    if (text.isEmpty()) {
      return null;
    }
    HttpUrl url;
    try {
      url = HttpUrl.of(new URI(text.strip()));
    } catch (URISyntaxException e) {
      url = null;
    }
    if (url == null) {
      // The value is not quoted, because it may contain a password.
      throw new ConfigException(key + " must be a URL such as " + example);
    }
    return url;
  }

  /** Returns the address of a Kafka Connect worker, or null. */
  public @Nullable HttpUrl connectUrl() {
    return url(CONNECT_URL, "http://connect:8083");
  }

  /** Returns the name that the operator gave the cluster, or null. */
  public @Nullable String clusterName() {
    String name = settings.getString(CLUSTER_NAME);
    return name == null || name.isEmpty() ? null : name;
  }

  /**
   * Returns false for a standalone console that has only {@linkplain #clusters further clusters}.
   */
  public boolean hasCluster() {
    return kafka != null || zooKeeper != null || amqpUrl() != null;
  }

  ConsoleConfig withClusters(List<ConsoleConfig> further) {
    return new ConsoleConfig(
        settings,
        address,
        tls,
        allowedHosts,
        kafka,
        zooKeeper,
        history,
        alerts,
        List.copyOf(further));
  }

  /** Returns whether users must log in with their Kafka credentials. */
  public boolean requiresLogin() {
    return kafka != null && !kafka.loginMechanisms().isEmpty();
  }

  /** Returns whether other machines can use the pages and the API without logging in. */
  public boolean isOpenToNetworkWithoutLogin() {
    // The AMQP section has a login of its own.
    return isUiEnabled()
        && (kafka != null || zooKeeper != null)
        && !requiresLogin()
        && !address.isUnresolved()
        && !address.getAddress().isLoopbackAddress();
  }
}
