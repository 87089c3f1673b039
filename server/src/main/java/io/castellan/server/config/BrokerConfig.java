package io.castellan.server.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The parsed server.properties. Each group of related config keys is exposed as a Java record.
 *
 * @param settings all keys as configured, used for DescribeConfigs and for keys that belong to none
 *     of those groups
 * @param authorizer the authorizer config, or null if all requests are allowed
 */
public record BrokerConfig(
    Settings settings,
    BrokerIdentity identity,
    ListenerSettings listeners,
    @Nullable AuthorizerSettings authorizer,
    SocketLimits sockets,
    ZooKeeperConnect zooKeeper,
    LogSettings logs,
    CleanerSettings cleaner,
    TopicConfig topicDefaults,
    TopicCreation topicCreation,
    ControllerSettings controller,
    FetchLimits fetch,
    ReplicationSettings replication,
    ProducerStateSettings producers,
    GroupSettings groups,
    ConsumerGroupSettings consumerGroups,
    StreamsGroupSettings streamsGroups,
    OffsetsSettings offsets,
    TransactionSettings transactions,
    ShareGroupSettings shareGroups,
    ShareStateSettings shareState,
    ClientSettings clients) {
  static final String PRODUCT = "Apache Kafka";

  /**
   * Reads a server.properties file.
   *
   * @param overrides {@code key=value} pairs from the command line, which take precedence over the
   *     file
   * @throws ConfigException with a one-line message that names the file or key
   */
  public static BrokerConfig load(Path file, List<String> overrides) {
    ConfigFile source = ConfigFile.ofKafka(file);
    for (String override : overrides) {
      int equals = override.indexOf('=');
      if (equals <= 0) {
        throw new ConfigException("--override: " + override + " is not in the format key=value");
      }
      source.override(override.substring(0, equals).trim(), override.substring(equals + 1));
    }
    try {
      ApacheConfigParsingFallback.resolveBroker(source);
      return ofResolved(
          ConfigProviderResolver.resolve(source.values(), System.getenv()),
          source.diagnostics(PRODUCT, ApacheConfigParsingFallback.literalChroot(source)));
    } catch (ConfigException e) {
      throw source.failure(String.valueOf(e.getMessage()), KeyReport::suggestion);
    } catch (InvalidPathException e) {
      throw new ConfigException(file + ": " + ConfigException.describe(e));
    }
  }

  /**
   * Parses the entries of a server.properties file.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static BrokerConfig of(Map<String, String> entries) {
    return ofResolved(
        ConfigProviderResolver.resolve(entries, System.getenv()), ConfigFileDiagnostics.NONE);
  }

  private static BrokerConfig ofResolved(
      Map<String, String> entries, ConfigFileDiagnostics diagnostics) {
    Settings settings = Settings.ofFile(ConfigTable.broker(), withBothIds(entries), diagnostics);
    if (settings.isSet("process.roles")) {
      throw new ConfigException(
          "process.roles: "
              + entries.get("process.roles")
              + " selects KRaft mode, which Castellan does not support. Remove process.roles and"
              + " set zookeeper.connect");
    }
    UnsupportedPluginCheck.reject(settings);
    return new BrokerConfig(
        settings,
        BrokerIdentity.of(settings),
        ListenerSettings.of(settings),
        AuthorizerSettings.of(settings),
        SocketLimits.of(settings),
        ZooKeeperConnect.of(settings),
        LogSettings.of(settings),
        CleanerSettings.of(settings),
        TopicConfig.of(Map.of(), settings),
        TopicCreation.of(settings),
        ControllerSettings.of(settings),
        FetchLimits.of(settings),
        ReplicationSettings.of(settings),
        ProducerStateSettings.of(settings),
        GroupSettings.of(settings),
        ConsumerGroupSettings.of(settings),
        StreamsGroupSettings.of(settings),
        OffsetsSettings.of(settings),
        TransactionSettings.of(settings),
        ShareGroupSettings.of(settings),
        ShareStateSettings.of(settings),
        ClientSettings.of(settings));
  }

  /**
   * Copies broker.id to node.id or the reverse. They are synonyms, and Apache Kafka reports both
   * when one is set.
   */
  private static Map<String, String> withBothIds(Map<String, String> entries) {
    Map<String, String> all = new TreeMap<>(entries);
    String brokerId = entries.get("broker.id");
    String nodeId = entries.get("node.id");
    if (brokerId != null) {
      all.putIfAbsent("node.id", brokerId);
    } else if (nodeId != null) {
      all.put("broker.id", nodeId);
    }
    return all;
  }

  /**
   * Returns a copy of this config that uses the ZooKeeper chroot as Apache Kafka would parse it.
   * Apache Kafka treats a trailing comment on the zookeeper.connect line as part of the chroot
   * path. Returns null if that path is the same as the chroot in {@link #zooKeeper}.
   */
  public @Nullable BrokerConfig withLiteralChroot() {
    ConfigFileDiagnostics diagnostics = settings.diagnostics();
    if (diagnostics.literalChroot() == null) {
      return null;
    }
    Map<String, String> entries = new TreeMap<>(settings.originals());
    String servers = settings.getText("zookeeper.connect").split("/", 2)[0];
    entries.put("zookeeper.connect", servers + diagnostics.literalChroot());
    BrokerConfig literal =
        ofResolved(
            entries, new ConfigFileDiagnostics(diagnostics.lines(), diagnostics.warnings(), null));
    boolean waits = zooKeeper.equals(zooKeeper.withoutConnectionTimeout());
    return waits ? literal.waitingForZooKeeper() : literal;
  }

  /**
   * Returns the cluster id from meta.properties in the log directories, or null if they are new.
   */
  public @Nullable String storedClusterId() {
    return ApacheConfigParsingFallback.readMetaProperty(logs.dirs(), "cluster.id");
  }

  /**
   * Returns a copy of this config in which the broker waits indefinitely for its ZooKeeper
   * connection.
   */
  public BrokerConfig waitingForZooKeeper() {
    return new BrokerConfig(
        settings,
        identity,
        listeners,
        authorizer,
        sockets,
        zooKeeper.withoutConnectionTimeout(),
        logs,
        cleaner,
        topicDefaults,
        topicCreation,
        controller,
        fetch,
        replication,
        producers,
        groups,
        consumerGroups,
        streamsGroups,
        offsets,
        transactions,
        shareGroups,
        shareState,
        clients);
  }

  /** Returns the warnings about the keys in server.properties, which the broker logs at startup. */
  public KeyReport report() {
    return KeyReport.of(settings, listeners);
  }
}
