package io.castellan.server.amqp.config;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.PortOffset;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.net.ServerSocketListener.SocketOptions;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * The checked, immutable configuration of an AMQP node. The factories throw a {@link
 * ConfigException} that names the file, the line and the key.
 */
public final class AmqpConfig {
  /** A port to listen on, with TLS unless that is null. Port 0 asks for any free one. */
  public record Listener(InetSocketAddress address, @Nullable TlsSettings tls) {}

  private static final int CLUSTER_PORT_OFFSET = 20_000;
  private static final String OFFSET_VARIABLE = "castellan.port.offset";
  private static final int MAX = Integer.MAX_VALUE;

  private final String nodeName;
  private final @Nullable String clusterName;
  private final List<Listener> listeners;
  private final List<Listener> managementListeners;
  private final List<Listener> prometheusListeners;
  private final InetSocketAddress clusterAddress;
  private final DistributionTls clusterTls;
  private final SocketOptions socketOptions;
  private final boolean proxyProtocol;
  private final Set<String> plugins;
  private final PluginKeys pluginKeys;
  private final int frameMax;
  private final int initialFrameMax;
  private final int channelMax;
  private final int heartbeatSeconds;
  private final long maxMessageSize;
  private final int handshakeTimeoutMs;
  private final long consumerTimeoutMs;
  private final int connectionMax;
  private final int consumerMaxPerChannel;
  private final List<String> authMechanisms;
  private final String certLoginFrom;
  private final String certLoginSanType;
  private final int certLoginSanIndex;
  private final Set<String> loopbackUsers;
  private final @Nullable String anonymousUser;
  private final String anonymousPassword;
  private final String defaultUser;
  private final String defaultPassword;
  private final String defaultVhost;
  private final List<String> defaultUserTags;
  private final List<String> defaultPermissions;
  private final String defaultQueueType;
  private final String passwordHashing;
  private final List<Path> definitions;
  private final boolean skipsUnchangedDefinitions;
  private final int defaultPrefetch;
  private final boolean relaxedRedeclaration;
  private final @Nullable Boolean overwritesTimestamp;
  private final @Nullable Boolean overwritesRoutingNode;
  private final double memoryWatermark;
  private final long memoryLimitBytes;
  private final long diskFreeLimit;
  private final int statisticsIntervalMs;
  private final int maxHttpBodySize;
  private final boolean prometheusPerObject;
  private final boolean publicHealthReasons;
  private final String managementPathPrefix;
  private final ClusterFormation formation;
  private final Map<String, ErlangTerm> terms;
  private final boolean shovelsPredeclared;
  private final Path dataDir;
  private final Path pidFile;
  private final Path enabledPluginsFile;
  private final Path cookieFile;
  private final @Nullable String cookie;
  private final List<String> warnings;
  private final List<Path> configFiles;
  private final Map<String, String> environment;
  private final Supplier<AmqpConfig> source;

  private AmqpConfig(
      AmqpSettings settings, NodeEnvironment environment, Supplier<AmqpConfig> source) {
    this.source = source;
    this.environment = Map.copyOf(environment.variables());
    configFiles = settings.files();
    nodeName = environment.nodeName();
    clusterName = settings.get("cluster_name").map(Setting::unquoted).orElse(null);
    dataDir = environment.dataDir();
    pidFile = environment.path("PID_FILE", Path.of(dataDir + ".pid"));
    enabledPluginsFile = environment.enabledPluginsFile();
    cookieFile = environment.cookieFile();
    cookie = environment.cookie();
    Set<String> enabled = readPlugins(settings, environment);
    formation = ClusterFormation.read(settings, environment);

    ListenerKeys addresses = new ListenerKeys(settings, settings.get("castellan.default_ip"));
    PortOffset offset = PortOffset.parse(this.environment.getOrDefault(OFFSET_VARIABLE, "0"));
    listeners = move(addresses.amqp(environment), offset);
    managementListeners = move(addresses.management(), offset);
    prometheusListeners = move(addresses.prometheus(), offset);
    Optional<Setting> clusterPort =
        settings.get(
            "distribution.listener.port_range.min", "distribution.listener.port_range.max");
    clusterAddress =
        addresses.address(
            settings.get("distribution.listener.interface"),
            environment
                .get("DIST_PORT")
                .or(() -> clusterPort)
                .map(Setting::port)
                .orElse(defaultClusterPort(listeners)));
    clusterTls = DistributionTls.ofNode(environment, settings);
    socketOptions = addresses.socketOptions("tcp_listen_options");
    proxyProtocol = settings.flag("proxy_protocol", false);

    frameMax =
        settings
            .get("frame_max")
            .map(s -> s.is("0") ? 0 : (int) s.number(8192, MAX))
            .orElse(131_072);
    initialFrameMax = settings.number("initial_frame_max", 8192, 4096, 1 << 20);
    channelMax = settings.number("channel_max", 2047, 0, 65_535);
    heartbeatSeconds = settings.number("heartbeat", 60, 0, 65_535);
    maxMessageSize = settings.number("max_message_size", 16 << 20, 1, 512 << 20);
    handshakeTimeoutMs = settings.number("handshake_timeout", 10_000, 1, MAX);
    consumerTimeoutMs = limit(settings, "consumer_timeout", 1_800_000, 1, Long.MAX_VALUE);
    connectionMax = (int) limit(settings, "connection_max", MAX, 0, MAX);
    consumerMaxPerChannel = (int) limit(settings, "consumer_max_per_channel", MAX, 1, MAX);

    checkAuthBackends(settings);
    authMechanisms = readMechanisms(settings);
    certLoginFrom =
        settings
            .choice(
                "ssl_cert_login_from",
                List.of(
                    "distinguished_name",
                    "common_name",
                    "subject_alternative_name",
                    "subject_alt_name"))
            .replace("_alt_", "_alternative_");
    certLoginSanType =
        settings.choice("ssl_cert_login_san_type", List.of("dns", "ip", "email", "uri"));
    certLoginSanIndex = settings.number("ssl_cert_login_san_index", 0, 0, MAX);
    loopbackUsers = Set.copyOf(switchedOn(settings, "loopback_users", "guest"));
    String anonymous = settings.text("anonymous_login_user", "guest");
    anonymousUser = anonymous.equals("none") ? null : anonymous;
    anonymousPassword = settings.text("anonymous_login_pass", "guest");
    passwordHashing =
        settings.choice(
            "password_hashing_module",
            List.of(
                "rabbit_password_hashing_sha256",
                "rabbit_password_hashing_sha512",
                "rabbit_password_hashing_md5"));

    defaultUser = settings.text("default_user", "guest");
    defaultPassword = settings.text("default_pass", "guest");
    defaultVhost = settings.text("default_vhost", "/");
    defaultUserTags = switchedOn(settings, "default_user_tags", "administrator");
    defaultPermissions =
        List.of(
            permission(settings, "configure"),
            permission(settings, "write"),
            permission(settings, "read"));
    defaultQueueType =
        settings.choice("default_queue_type", List.of("classic", "quorum", "stream"));
    definitions = readDefinitions(settings);
    skipsUnchangedDefinitions = settings.flag("definitions.skip_if_unchanged", false);
    defaultPrefetch = settings.number("default_consumer_prefetch.count", 0, 0, 65_535);

    relaxedRedeclaration =
        settings.flag("quorum_queue.property_equivalence.relaxed_checks_on_redeclaration", false);
    overwritesTimestamp = interceptor(settings, "set_header_timestamp");
    overwritesRoutingNode = interceptor(settings, "set_header_routing_node");
    memoryWatermark =
        settings.get("vm_memory_high_watermark.relative").map(s -> s.fraction(1)).orElse(0.6);
    memoryLimitBytes =
        settings.get("vm_memory_high_watermark.absolute").map(Setting::bytes).orElse(-1L);
    Optional<Long> relativeDiskLimit =
        settings
            .get("disk_free_limit.relative")
            .map(s -> (long) (s.fraction(1000) * totalMemory()));
    diskFreeLimit =
        settings
            .get("disk_free_limit.absolute")
            .map(Setting::bytes)
            .or(() -> relativeDiskLimit)
            .orElse(50_000_000L);

    statisticsIntervalMs = settings.number("collect_statistics_interval", 5000, 1, MAX);
    maxHttpBodySize = settings.number("management.http.max_body_size", 20 << 20, 1, MAX);
    prometheusPerObject = settings.flag("prometheus.return_per_object_metrics", false);
    publicHealthReasons = settings.flag("castellan.public_health_reasons", true);
    managementPathPrefix =
        settings
            .get("management.path_prefix")
            .map(s -> ("/" + s.unquoted()).replaceAll("/+", "/").replaceAll("/$", ""))
            .orElse("");

    pluginKeys = new PluginKeys(settings, addresses, offset, anonymousUser, anonymousPassword);
    Map<String, List<Listener>> taken =
        new HashMap<>(
            Map.of(
                Plugins.MANAGEMENT, managementListeners, Plugins.PROMETHEUS, prometheusListeners));
    taken.keySet().retainAll(enabled);
    taken.put("AMQP", listeners);
    taken.put("the listener for nodes and tools", List.of(new Listener(clusterAddress, null)));
    plugins = pluginKeys.usable(enabled, Plugins.fixed(this.environment), taken);

    terms = settings.terms();
    shovelsPredeclared = settings.flag("shovel.topology.predeclared", false);
    if (plugins.contains(Plugins.SHOVEL)) {
      ShovelSettings.read(terms, settings::warn);
    } else if (terms.containsKey(ShovelSettings.SHOVELS)) {
      settings.warn("The static shovels do not run, because " + Plugins.SHOVEL + " is not enabled");
    }
    UnsupportedKeys.check(settings, "");
    warnings = settings.warnings();
  }

  /** Finds and reads the files as {@code rabbitmq-server} does. None of them has to exist. */
  public static AmqpConfig load(Map<String, String> variables) {
    NodeEnvironment environment = NodeEnvironment.load(variables);
    return new AmqpConfig(ConfigSources.read(environment), environment, () -> load(variables));
  }

  /**
   * Reads this rabbitmq.conf, and the other files from its directory unless a variable names them.
   */
  public static AmqpConfig load(Path file, Map<String, String> variables) {
    NodeEnvironment environment = environmentBeside(file, variables);
    return new AmqpConfig(
        ConfigSources.read(file, file.resolveSibling(""), environment),
        environment,
        () -> load(file, variables));
  }

  /**
   * Returns the configuration of {@code rabbit@localhost} with these keys, whose cookie and {@code
   * enabled_plugins} are in the data directory. A key that starts with {@code RABBITMQ_} is a
   * variable.
   */
  public static AmqpConfig of(Map<String, String> keys, Path dataDir) {
    Map<String, String> variables = new HashMap<>();
    variables.put("HOME", dataDir.toString());
    variables.put("HOSTNAME", "localhost");
    variables.put("RABBITMQ_MNESIA_DIR", dataDir.toString());
    variables.put("RABBITMQ_ENABLED_PLUGINS_FILE", dataDir.resolve("enabled_plugins").toString());
    AmqpSettings settings = new AmqpSettings();
    keys.forEach((key, value) -> {
      if (key.startsWith("RABBITMQ_")) {
        variables.put(key, value);
      } else {
        settings.put(new Setting(key, value, ""));
      }
    });
    NodeEnvironment environment = NodeEnvironment.of(variables);
    ConfigSources.addVariables(environment, settings);
    return new AmqpConfig(settings, environment, () -> of(keys, dataDir));
  }

  /**
   * Reads the configuration of AMQP beside a Kafka broker. Unlike {@code rabbitmq-server}, such a
   * node has management on unless an {@code enabled_plugins} file says otherwise.
   *
   * @param file rabbitmq.conf, or null to look where the variables say
   */
  public static AmqpConfig besideBroker(
      @Nullable Path file, Path dataDir, Map<String, String> variables) {
    Map<String, String> all = new HashMap<>(variables);
    all.put("RABBITMQ_MNESIA_DIR", dataDir.toString());
    NodeEnvironment environment = NodeEnvironment.load(all);
    Path plugins =
        file == null
            ? environment.enabledPluginsFile()
            : environment.path("ENABLED_PLUGINS_FILE", file.resolveSibling("enabled_plugins"));
    if (!Files.exists(plugins)) {
      plugins = environment.path("ENABLED_PLUGINS_FILE", dataDir.resolve("enabled_plugins"));
      all.put("RABBITMQ_ENABLED_PLUGINS_FILE", plugins.toString());
    }
    if (!Files.exists(plugins)) {
      all.putIfAbsent("RABBITMQ_ENABLED_PLUGINS", Plugins.MANAGEMENT);
    }
    NodeEnvironment completed =
        file == null ? NodeEnvironment.load(all) : environmentBeside(file, all);
    AmqpSettings settings =
        file == null
            ? ConfigSources.read(completed)
            : ConfigSources.read(file, file.resolveSibling(""), completed);
    return new AmqpConfig(settings, completed, () -> besideBroker(file, dataDir, variables));
  }

  /** Returns the variables for a node whose ports are moved. It also gets a name of its own. */
  public static Map<String, String> withOffset(Map<String, String> variables, PortOffset offset) {
    if (offset.value() == 0) {
      return variables;
    }
    Map<String, String> all = new HashMap<>(variables);
    all.put(OFFSET_VARIABLE, Integer.toString(offset.value()));
    all.putIfAbsent("RABBITMQ_NODENAME", "rabbit-" + offset.value() + "@localhost");
    all.putIfAbsent("RABBITMQ_DIST_PORT", "0"); // The tools look the port up by the node's name.
    return all;
  }

  static List<Listener> move(List<Listener> listeners, PortOffset offset) {
    if (offset.value() == 0) {
      return listeners;
    }
    List<Listener> moved = new ArrayList<>();
    for (Listener listener : listeners) {
      InetSocketAddress address = listener.address();
      moved.add(
          new Listener(
              new InetSocketAddress(address.getHostString(), offset.move(address.getPort())),
              listener.tls()));
    }
    return List.copyOf(moved);
  }

  private static NodeEnvironment environmentBeside(Path file, Map<String, String> variables) {
    if (!ConfParser.mayExist(file)) {
      throw new ConfigException(file + ": no such file");
    }
    Map<String, String> all = new HashMap<>(variables);
    all.putIfAbsent("RABBITMQ_CONF_ENV_FILE", file.resolveSibling("rabbitmq-env.conf").toString());
    all.putIfAbsent(
        "RABBITMQ_ENABLED_PLUGINS_FILE", file.resolveSibling("enabled_plugins").toString());
    return NodeEnvironment.load(all);
  }

  /** Returns the variables of the process and of rabbitmq-env.conf that this was read with. */
  public Map<String, String> environment() {
    return environment;
  }

  /** Returns whether the probes that need no login say why they fail. */
  public boolean hasPublicHealthReasons() {
    return publicHealthReasons;
  }

  /** Reads the same files again. */
  public AmqpConfig reload() {
    return source.get();
  }

  /**
   * Refuses a data directory that RabbitMQ has used. Starting empty beside its files would look as
   * if the queues were lost.
   */
  public void checkDataDir() {
    for (String name : List.of("msg_stores", "node-type.txt", "schema.DAT")) {
      if (Files.exists(dataDir.resolve(name))) {
        throw new ConfigException(
            dataDir
                + " holds RabbitMQ's data, which Castellan cannot read. Set RABBITMQ_MNESIA_BASE to another directory, and import from the running RabbitMQ (docs/guide/from-rabbitmq.md)");
      }
    }
  }

  /** Returns the configuration files that were read. */
  public List<Path> configFiles() {
    return configFiles;
  }

  public String nodeName() {
    return nodeName;
  }

  public @Nullable String clusterName() {
    return clusterName;
  }

  /** Returns the AMQP listeners, the plain ones first. */
  public List<Listener> listeners() {
    return listeners;
  }

  /** Returns the listeners to open while {@link Plugins#MANAGEMENT} is enabled. */
  public List<Listener> managementListeners() {
    return managementListeners;
  }

  /** Returns the listeners to open while {@link Plugins#PROMETHEUS} is enabled. */
  public List<Listener> prometheusListeners() {
    return prometheusListeners;
  }

  /** Returns where the tools and other nodes reach this node. */
  public InetSocketAddress clusterAddress() {
    return clusterAddress;
  }

  public DistributionTls clusterTls() {
    return clusterTls;
  }

  public SocketOptions socketOptions() {
    return socketOptions;
  }

  public PluginKeys pluginKeys() {
    return pluginKeys;
  }

  public boolean proxyProtocol() {
    return proxyProtocol;
  }

  /** Returns the supported plug-ins that were enabled, also implicitly, at the start. */
  public Set<String> plugins() {
    return plugins;
  }

  /** Returns the largest frame in bytes, or 0 for no limit. */
  public int frameMax() {
    return frameMax;
  }

  /** Returns the largest frame before the login, in bytes. */
  public int initialFrameMax() {
    return initialFrameMax;
  }

  /** Returns the most channels of a connection, or 0 for no limit. */
  public int channelMax() {
    return channelMax;
  }

  public int heartbeatSeconds() {
    return heartbeatSeconds;
  }

  public long maxMessageSize() {
    return maxMessageSize;
  }

  public int handshakeTimeoutMs() {
    return handshakeTimeoutMs;
  }

  /** Returns how long a delivery may stay unacknowledged, or Long.MAX_VALUE for no limit. */
  public long consumerTimeoutMs() {
    return consumerTimeoutMs;
  }

  /** Returns the most connections of this node, or Integer.MAX_VALUE for no limit. */
  public int connectionMax() {
    return connectionMax;
  }

  /** Returns the most consumers of a channel, or Integer.MAX_VALUE for no limit. */
  public int consumerMaxPerChannel() {
    return consumerMaxPerChannel;
  }

  public List<String> authMechanisms() {
    return authMechanisms;
  }

  /** Returns distinguished_name, common_name or subject_alternative_name. */
  public String certLoginFrom() {
    return certLoginFrom;
  }

  /** Returns dns, ip, email or uri. */
  public String certLoginSanType() {
    return certLoginSanType;
  }

  /** Returns which of the alternative names of that type is the user, from 0. */
  public int certLoginSanIndex() {
    return certLoginSanIndex;
  }

  public Set<String> loopbackUsers() {
    return loopbackUsers;
  }

  /** Returns the user of the ANONYMOUS mechanism, or null if it is off. */
  public @Nullable String anonymousUser() {
    return anonymousUser;
  }

  public String anonymousPassword() {
    return anonymousPassword;
  }

  public String defaultUser() {
    return defaultUser;
  }

  public String defaultPassword() {
    return defaultPassword;
  }

  public String defaultVhost() {
    return defaultVhost;
  }

  public List<String> defaultUserTags() {
    return defaultUserTags;
  }

  /** Returns the default user's patterns for configure, write and read. */
  public List<String> defaultPermissions() {
    return defaultPermissions;
  }

  public String defaultQueueType() {
    return defaultQueueType;
  }

  /** Returns RabbitMQ's name of the algorithm, such as rabbit_password_hashing_sha256. */
  public String passwordHashing() {
    return passwordHashing;
  }

  /** Returns the JSON files, or the directories of them, to import at the start. */
  public List<Path> definitions() {
    return definitions;
  }

  public boolean skipsUnchangedDefinitions() {
    return skipsUnchangedDefinitions;
  }

  /** Returns the prefetch limit of a channel's consumers before any basic.qos, or 0 for none. */
  public int defaultPrefetch() {
    return defaultPrefetch;
  }

  /** Returns whether a client may declare an existing quorum queue as a classic one. */
  public boolean relaxedRedeclaration() {
    return relaxedRedeclaration;
  }

  /** Returns whether a publisher's timestamp is replaced, or null if the server sets none. */
  public @Nullable Boolean overwritesTimestamp() {
    return overwritesTimestamp;
  }

  /** Like {@link #overwritesTimestamp}, for the header {@code x-routed-by}. */
  public @Nullable Boolean overwritesRoutingNode() {
    return overwritesRoutingNode;
  }

  /** Returns the share of memory that raises the alarm, unless there is an absolute limit. */
  public double memoryWatermark() {
    return memoryWatermark;
  }

  /** Returns the absolute limit, or -1. */
  public long memoryLimitBytes() {
    return memoryLimitBytes;
  }

  public long diskFreeLimit() {
    return diskFreeLimit;
  }

  public int statisticsIntervalMs() {
    return statisticsIntervalMs;
  }

  public boolean prometheusPerObject() {
    return prometheusPerObject;
  }

  public int maxHttpBodySize() {
    return maxHttpBodySize;
  }

  /** Returns an empty text, or a path that starts with a slash and does not end with one. */
  public String managementPathPrefix() {
    return managementPathPrefix;
  }

  public ClusterFormation formation() {
    return formation;
  }

  /**
   * Reads the static shovels. They have been checked if the plug-in was enabled at the start.
   *
   * @param later gets their warnings otherwise
   */
  public ShovelSettings shovels(Consumer<String> later) {
    return ShovelSettings.read(terms, plugins.contains(Plugins.SHOVEL) ? warning -> {} : later);
  }

  /** Returns whether dynamic shovels leave it to others to declare their queues. */
  public boolean shovelsPredeclared() {
    return shovelsPredeclared;
  }

  public Path dataDir() {
    return dataDir;
  }

  public Path pidFile() {
    return pidFile;
  }

  public Path enabledPluginsFile() {
    return enabledPluginsFile;
  }

  public Path cookieFile() {
    return cookieFile;
  }

  /** Returns the cookie of the variables, which wins over the file. */
  public @Nullable String cookie() {
    return cookie;
  }

  /** Returns the lines to log at the start. */
  public List<String> warnings() {
    return warnings;
  }

  public int clusterPort() {
    return clusterAddress.getPort();
  }

  private static int defaultClusterPort(List<Listener> listeners) {
    int port =
        listeners.isEmpty() || listeners.get(0).tls() != null
            ? 5672
            : listeners.get(0).address().getPort();
    return port == 0
        ? 0
        : CLUSTER_PORT_OFFSET + (port + CLUSTER_PORT_OFFSET > 65_535 ? 5672 : port);
  }

  static long limit(AmqpSettings settings, String key, long fallback, long min, long none) {
    return settings
        .get(key)
        .map(s ->
            s.is("infinity") || s.is("undefined") || s.is("false") ? none : s.number(min, none))
        .orElse(fallback);
  }

  /** Reads {@code prefix.NAME = true}. As in RabbitMQ, one such key replaces the default list. */
  private static List<String> switchedOn(AmqpSettings settings, String prefix, String fallback) {
    Map<String, Setting> flags = settings.below(prefix);
    if (settings.isNone(prefix)) {
      return List.of();
    }
    return flags.isEmpty()
        ? List.of(fallback)
        : flags.entrySet().stream()
            .filter(flag -> flag.getValue().flag())
            .map(Map.Entry::getKey)
            .toList();
  }

  private static @Nullable Boolean interceptor(AmqpSettings settings, String name) {
    return settings
        .get("message_interceptors.incoming." + name + ".overwrite")
        .map(Setting::flag)
        .orElse(null);
  }

  private static String permission(AmqpSettings settings, String kind) {
    Setting setting = settings.get("default_permissions." + kind).orElse(null);
    if (setting == null) {
      return ".*";
    }
    try {
      return Pattern.compile(setting.unquoted()).pattern();
    } catch (PatternSyntaxException e) {
      throw setting.invalid("a regular expression (" + e.getDescription() + ")");
    }
  }

  private static Set<String> readPlugins(AmqpSettings settings, NodeEnvironment environment) {
    Optional<Setting> variable = environment.get("ENABLED_PLUGINS");
    Path file = environment.enabledPluginsFile();
    String origin = variable.map(Setting::key).orElse(file.toString());
    Set<String> supported = Plugins.fixed(environment.variables());
    for (String name :
        Plugins.withDependencies(
            variable.map(s -> Plugins.split(s.value())).orElseGet(() -> Plugins.read(file)))) {
      if (Plugins.isSupported(name)) {
        supported.add(name);
      } else if (name.equals(Plugins.TRUST_STORE)) {
        throw new ConfigException(origin + ": " + Plugins.TRUST_STORE_REFUSAL);
      } else {
        settings.warn(origin + ": " + Plugins.whyUnsupported(name) + " and is ignored");
      }
    }
    return Set.copyOf(supported);
  }

  private static void checkAuthBackends(AmqpSettings settings) {
    List<Setting> backends = new ArrayList<>(settings.below("auth_backends").values());
    backends.addAll(settings.below("http_dispatch.auth_backends").values());
    for (Setting backend : backends) {
      if (!backend.is("internal") && !backend.is("rabbit_auth_backend_internal")) {
        throw backend.error(
            "is "
                + backend.value()
                + ", which is not supported. Only the internal user database authenticates and authorizes");
      }
    }
  }

  private static List<String> readMechanisms(AmqpSettings settings) {
    List<String> mechanisms = new ArrayList<>();
    for (Setting mechanism : settings.below("auth_mechanisms").values()) {
      mechanisms.add(
          mechanism.oneOf(List.of("PLAIN", "AMQPLAIN", "ANONYMOUS", "EXTERNAL", "RABBIT-CR-DEMO")));
    }
    return mechanisms.isEmpty()
        ? List.of("PLAIN", "AMQPLAIN", "ANONYMOUS")
        : mechanisms.stream().distinct().toList();
  }

  private static List<Path> readDefinitions(AmqpSettings settings) {
    settings.choice(
        "definitions.import_backend",
        List.of("local_filesystem", "local", "rabbit_definitions_import_local_filesystem"));
    List<Path> paths = new ArrayList<>();
    for (String key :
        List.of("load_definitions", "management.load_definitions", "definitions.local.path")) {
      Setting setting = settings.get(key).orElse(null);
      if (setting == null || setting.is("none")) {
        continue;
      }
      if (setting.unquoted().isEmpty() || !Files.isReadable(setting.path())) {
        throw setting.error("names " + setting.path() + ", which does not exist or cannot be read");
      }
      paths.add(setting.path());
    }
    return paths.stream().distinct().toList();
  }

  private static long totalMemory() {
    return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getTotalMemorySize();
  }
}
