package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.KeyEffect;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ValueType;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates the {@code ZOO_*} variables of the official and Bitnami images and the {@code
 * ZOOKEEPER_*} variables of cp-zookeeper into zoo.cfg keys.
 */
final class ZooKeeperEnvVarTranslator {
  private static final String PROPERTY_PREFIX = "zookeeper.";
  private static final String DEFAULT_CLIENT_PORT = "2181";

  /**
   * The zoo.cfg keys of the environment variables whose key cannot be derived from the variable
   * name.
   */
  private static final Map<String, String> IRREGULAR_NAMES =
      Map.ofEntries(
          Map.entry("ZOO_PORT", "clientPort"),
          Map.entry("ZOO_PORT_NUMBER", "clientPort"),
          Map.entry("ZOO_ADMINSERVER_ENABLED", "admin.enableServer"),
          Map.entry("ZOO_ENABLE_ADMIN_SERVER", "admin.enableServer"),
          Map.entry("ZOO_ADMIN_SERVER_PORT_NUMBER", "admin.serverPort"),
          Map.entry("ZOO_AUTOPURGE_INTERVAL", "autopurge.purgeInterval"),
          Map.entry("ZOO_AUTOPURGE_RETAIN_COUNT", "autopurge.snapRetainCount"),
          Map.entry("ZOO_LISTEN_ALLIPS_ENABLED", "quorumListenOnAllIPs"),
          Map.entry("ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "metricsProvider.httpPort"),
          Map.entry("ZOOKEEPER_SSL_OCPS", "ssl.ocsp"),
          Map.entry("ZOOKEEPER_SSL_QUORUM_OCPS", "ssl.quorum.ocsp"));

  /**
   * Matches environment variables, such as {@code ZOO_MY_ID}, that have no equivalent zoo.cfg key
   * but show that the container should run a ZooKeeper server.
   */
  private static final Pattern SELECTING =
      Pattern.compile(
          "ZOO_(MY_ID|SERVER_ID|LOG_LEVEL|LOG4J_PROP|ENABLE_.+|TLS_.+|(QUORUM_)?SERVER_USERS)"
              + "|ZOOKEEPER_SERVER_ID");

  /** The keys that ZooKeeper reads only from system properties. */
  private static final Set<String> SYSTEM_PROPERTIES =
      Set.of("jute.maxbuffer", "readonlymode.enabled");

  /**
   * Matches a {@code -D} option for authentication or TLS in a shell script, unless it is commented
   * out.
   */
  private static final Pattern SECURITY_OPTION =
      Pattern.compile(
          "(?im)^[^#\\n]*-D(java\\.security|zookeeper\\.)[\\w.]*(auth|sasl|ssl|secure)");

  private final EnvironmentVariables variables;
  private final DockerVolumePathFinder volumes;
  private final EnvironmentDrivenServerSetup setup;
  private final OriginTrackedProperties config = new OriginTrackedProperties(ConfigTable.zoo());
  private final Map<String, String> keysByLetters = new HashMap<>();
  private @Nullable String selectedBy;
  private List<ServerLine> servers = List.of();
  private long myId;

  ZooKeeperEnvVarTranslator(
      EnvironmentVariables variables,
      DockerVolumePathFinder volumes,
      EnvironmentDrivenServerSetup setup) {
    this.variables = variables;
    this.volumes = volumes;
    this.setup = setup;
    for (String name : variables.unread("ZOO")) {
      if (variables.isSet(name)) {
        addVariable(name);
      }
    }
    addExtraEntries();
    EnsembleEnvVarTranslator.addServers(variables, config);
    Path mounted = mountedFile("zoo.cfg");
    if (mounted != null) {
      config.addFile(mounted);
    }
    for (String key : config.values().keySet()) {
      ConfigKey definition = definition(key);
      if (definition == null || definition.effect() != KeyEffect.CLIENT) {
        selectedBy = config.source(key);
      }
    }
    variables.matching(SELECTING).forEach(name -> selectedBy = name);
  }

  private @Nullable Path mountedFile(String name) {
    return volumes.firstExisting(
        "/conf/" + name,
        "/opt/bitnami/zookeeper/conf/" + name,
        "/opt/zookeeper-3.4.13/conf/" + name);
  }

  /**
   * Returns the name of an environment variable that enables the ZooKeeper server, or null if none
   * is set.
   */
  @Nullable String selectedBy() {
    return selectedBy;
  }

  OriginTrackedProperties config() {
    return config;
  }

  private void addVariable(String name) {
    String key = keyOf(name);
    if (key == null) {
      return;
    }
    ConfigKey definition = definition(key);
    String value =
        definition != null && definition.type() == ValueType.BOOLEAN
            ? Boolean.toString(variables.flag(name, false))
            : PropertiesEscapes.resolve(key, variables.get(name, ""));
    if (SYSTEM_PROPERTIES.contains(key)) {
      setup.addSystemProperty(key, checked(name, key, value));
    } else {
      config.set(key, value, name);
    }
  }

  private static String checked(String variable, String key, String value) {
    try {
      ConfigTable.zoo().get(key).parse(value);
      return value;
    } catch (ConfigException e) {
      throw new ConfigException(variable + ": " + e.getMessage());
    }
  }

  /**
   * Returns the zoo.cfg key that an environment variable sets, or null. Case and separators are
   * ignored when matching, because variable names use underscores and zoo.cfg keys use camel case.
   */
  private @Nullable String keyOf(String name) {
    String irregular = IRREGULAR_NAMES.get(name);
    if (irregular != null) {
      return irregular;
    }
    if (keysByLetters.isEmpty()) {
      for (String known : ConfigTable.zoo().names()) {
        String key =
            known.startsWith(PROPERTY_PREFIX) ? known.substring(PROPERTY_PREFIX.length()) : known;
        keysByLetters.put(letters(key), key);
      }
    }
    String rest = name.replaceFirst("^(ZOO_CFG|ZOO|ZOOKEEPER)_", "");
    if (rest.matches("(?i)AUTH_?PROVIDER[_.]\\w+")) {
      return "authProvider."
          + rest.replaceFirst("(?i)AUTH_?PROVIDER.", "").toLowerCase(Locale.ROOT);
    }
    return keysByLetters.get(letters(rest));
  }

  private static String letters(String name) {
    return name.replace("_", "").replace(".", "").replace("-", "").toLowerCase(Locale.ROOT);
  }

  private static @Nullable ConfigKey definition(String key) {
    ConfigKey definition = ConfigTable.zoo().find(key);
    return definition != null ? definition : ConfigTable.zoo().find(PROPERTY_PREFIX + key);
  }

  /**
   * Adds the entries of {@code ZOO_CFG_EXTRA} to zoo.cfg. They override other values, as in the
   * official ZooKeeper image.
   */
  private void addExtraEntries() {
    String name = "ZOO_CFG_EXTRA";
    List<String> entries =
        EnvironmentVariables.split(EnvironmentVariables.unquoted(variables.get(name, "")), "\\s+");
    for (int i = 0; i < entries.size(); i++) {
      String entry = entries.get(i);
      int equals = entry.indexOf('=');
      if (equals <= 0) {
        // The error message omits the entry's text, which may be part of a password.
        throw new ConfigException(
            "%s: entry %d is not in the format key=value. Spaces separate the entries, so a value cannot contain one"
                .formatted(name, i + 1));
      }
      String key = entry.substring(0, equals);
      config.remove(key);
      config.set(key, PropertiesEscapes.resolve(key, entry.substring(equals + 1)), name);
    }
  }

  /**
   * Adds the remaining ZooKeeper config, such as the directories, server list and client port.
   * Called only if this process will run a ZooKeeper server.
   *
   * @param brokerLogDir the first log directory of the broker in this process, or null
   */
  void complete(String hostName, @Nullable Path brokerLogDir) {
    if (config.has("dynamicConfigFile")) {
      throw new ConfigException(
          config.source("dynamicConfigFile")
              + ": dynamicConfigFile cannot be used with --from-env. Start with --zoo-cfg FILE");
    }
    checkMountedScripts();
    addDirectories(brokerLogDir);
    servers = EnsembleEnvVarTranslator.servers(config);
    myId =
        EnsembleEnvVarTranslator.myId(
            variables, servers, Path.of(config.get("dataDir")), hostName, setup);
    ServerLine.Client own = ownClientAddress();
    if (own != null
        && config.source("clientPort").equals("ZOO_PORT")
        && !config.get("clientPort").equals(Integer.toString(own.port()))) {
      // The official image stopped reading ZOO_PORT when server lines got a client port.
      variables.warn("ZOO_PORT: ignored, because this server's line has the client port");
      config.remove("clientPort");
    }
    if (own == null && !isTlsOnly()) {
      config.setDefault("clientPort", DEFAULT_CLIENT_PORT);
    }
    config.setDefault("tickTime", "2000");
    setDefaultProperty("4lw.commands.whitelist", "srvr,ruok,stat,conf,mntr,isro,link");
    if (!servers.isEmpty()) {
      config.setDefault("initLimit", "10");
      config.setDefault("syncLimit", "5");
      // Retry binding the election port indefinitely, because a container's own host name may not
      // resolve right after the container starts.
      setDefaultProperty("electionPortBindRetry", "0");
    }
    if (variables.flag("ZOO_ENABLE_PROMETHEUS_METRICS", false)) {
      config.set(
          "metricsProvider.className",
          "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
          "ZOO_ENABLE_PROMETHEUS_METRICS");
    }
    if (config.get("reconfigEnabled").equals("true") && servers.size() > 1) {
      variables.warn(
          config.source("reconfigEnabled")
              + ": a reconfig is not saved, because there is no zoo.cfg. After one, update the"
              + " server list in the variables before any server restarts");
    }
    new ZkSecurityEnvVarTranslator(variables, config, setup).apply();
  }

  /**
   * Checks for a mounted java.env or zookeeper-env.sh, which other ZooKeeper images run and
   * Castellan does not. A script with SASL or TLS options is an error, and any other script causes
   * a warning.
   */
  private void checkMountedScripts() {
    for (String name : List.of("java.env", "zookeeper-env.sh")) {
      Path script = mountedFile(name);
      if (script == null) {
        continue;
      }
      String remedy = "Set its JVM options in SERVER_JVMFLAGS, and do not mount it";
      if (SECURITY_OPTION.matcher(EnvironmentVariables.readFile(name, script)).find()) {
        throw new ConfigException(
            script + " has security options, but --from-env does not run shell scripts. " + remedy);
      }
      variables.warn(
          script + ": ignored, because --from-env does not run shell scripts. " + remedy);
    }
  }

  /**
   * Sets a default in zoo.cfg unless the matching system property is set. A zoo.cfg key would
   * override that property.
   */
  private void setDefaultProperty(String key, String value) {
    if (!setup.systemProperties().containsKey(PROPERTY_PREFIX + key)) {
      config.setDefault(key, value);
    }
  }

  private void addDirectories(@Nullable Path brokerLogDir) {
    Path dataLogDir;
    if (config.has("dataDir")) {
      dataLogDir = volumes.dataLogDirOf(Path.of(config.get("dataDir")));
    } else {
      DockerVolumePathFinder.ZooKeeperDirs dirs =
          volumes.zooKeeperDirs(brokerLogDir, selectedBy == null);
      config.setDefault("dataDir", dirs.dataDir().toString());
      dataLogDir = dirs.dataLogDir();
    }
    Path dataDir = Path.of(config.get("dataDir"));
    if (!dataLogDir.equals(dataDir)) {
      config.setDefault("dataLogDir", dataLogDir.toString());
    }
    if (!config.has("dataLogDir")
        && DockerVolumePathFinder.holdsZooKeeperFiles(dataDir, "snapshot.*")
        && !DockerVolumePathFinder.holdsZooKeeperFiles(dataDir, "log.*")) {
      variables.warn(
          dataDir
              + " has snapshots but no transaction log. If the log was on another volume, such as"
              + " /datalog, stop the server and mount that volume, or the latest changes are lost");
    }
  }

  private ServerLine.@Nullable Client ownClientAddress() {
    for (ServerLine server : servers) {
      if (server.id() == myId || servers.size() == 1) {
        return server.client();
      }
    }
    return null;
  }

  /**
   * Returns whether the ZooKeeper server should open only its TLS client port, and not the default
   * plaintext port. Returns false for a standalone server configured with {@code ZOO_*} variables,
   * because the official and Bitnami Docker images then open both ports.
   */
  private boolean isTlsOnly() {
    return config.has("secureClientPort")
        && !(servers.isEmpty() && config.source("secureClientPort").startsWith("ZOO_"));
  }

  long myId() {
    return myId;
  }

  /**
   * Returns the number of servers in the ZooKeeper ensemble, which is 1 for a standalone server.
   */
  int size() {
    return Math.max(1, servers.size());
  }

  /** Returns the zookeeper.connect of a broker in the same process. */
  String connectString() {
    ServerLine.Client own = ownClientAddress();
    String port = own == null ? config.get("clientPort") : Integer.toString(own.port());
    if (port.isEmpty()) {
      throw new ConfigException(
          "KAFKA_ZOOKEEPER_CONNECT is not set, and ZooKeeper has no plaintext client port. Set it"
              + " to the TLS port, together with the broker's KAFKA_ZOOKEEPER_SSL_* variables");
    }
    if (servers.size() <= 1) {
      return address(own == null ? config.get("clientPortAddress") : own.host(), port);
    }
    StringJoiner addresses = new StringJoiner(",");
    for (ServerLine server : servers) {
      ServerLine.Client client = server.client();
      addresses.add(
          address(
              server.addresses().get(0).host(),
              client == null ? port : Integer.toString(client.port())));
    }
    return addresses.toString();
  }

  private static String address(String host, String port) {
    if (host.isEmpty() || host.equals("0.0.0.0") || host.equals("::")) {
      return "localhost:" + port;
    }
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
