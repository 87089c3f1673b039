package io.castellan.server.config;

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
 * @param zooKeeper has no servers if {@code kraft} is set
 * @param kraft null unless the metadata is in a KRaft log. It is therefore also null on a node
 *     whose controllers run the embedded ZooKeeper ensemble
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
    ClientSettings clients,
    @Nullable KraftSettings kraft) {
  static final String PRODUCT = "Apache Kafka";

  /** Creates the config of a broker whose metadata is in ZooKeeper. */
  public BrokerConfig(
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
    this(
        settings,
        identity,
        listeners,
        authorizer,
        sockets,
        zooKeeper,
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
        clients,
        null);
  }

  /**
   * Reads a server.properties file.
   *
   * @param overrides {@code key=value} pairs from the command line, which take precedence over the
   *     file
   * @throws ConfigException with a one-line message that names the file or key
   */
  public static BrokerConfig load(Path file, List<String> overrides) {
    return ServerPropertiesParser.load(file, overrides, BrokerConfig::ofZooKeeperMode);
  }

  /**
   * Parses the entries of a server.properties file.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static BrokerConfig of(Map<String, String> entries) {
    return ofZooKeeperMode(ServerPropertiesParser.of(entries));
  }

  private static BrokerConfig ofZooKeeperMode(Settings settings) {
    if (ServerPropertiesParser.isKraftStyle(settings)) {
      throw new ConfigException(
          "process.roles: "
              + settings.text("process.roles")
              + " selects KRaft mode, which configures more than a broker. Parse it with"
              + " KraftConfig, or remove process.roles and set zookeeper.connect");
    }
    return of(settings);
  }

  /**
   * Parses a broker config. The config is either a ZooKeeper-mode server.properties or the
   * translation of a KRaft-style one.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static BrokerConfig of(Settings settings) {
    return of(settings, null);
  }

  /**
   * Parses a broker config like {@link #of(Settings)}, for a KRaft node if {@code kraft} is set.
   */
  public static BrokerConfig of(Settings settings, @Nullable KraftSettings kraft) {
    UnsupportedPluginCheck.reject(settings);
    validateInitialTopicsAndUsers(settings);
    return new BrokerConfig(
        settings,
        BrokerIdentity.of(settings),
        ListenerSettings.of(settings),
        AuthorizerSettings.of(settings),
        SocketLimits.of(settings),
        kraft == null ? ZooKeeperConnect.of(settings) : ZooKeeperConnect.NONE,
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
        ShareGroupSettings.of(settings, kraft != null),
        ShareStateSettings.of(settings),
        ClientSettings.of(settings),
        kraft);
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
    BrokerConfig literal = of(ServerPropertiesParser.withEntries(settings, entries));
    boolean waits = zooKeeper.equals(zooKeeper.withoutConnectionTimeout());
    return waits ? literal.waitingForZooKeeper() : literal;
  }

  /**
   * Returns the cluster id from meta.properties in the log directories, or null if they are new.
   */
  public @Nullable String storedClusterId() {
    return ApacheValueFallback.readMetaProperty(logs.dirs(), "cluster.id");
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
        clients,
        kraft);
  }

  /**
   * Validates the configured topics and SCRAM users that the broker creates at startup. They are
   * created late in startup, but an invalid value must stop the broker before it writes any data.
   */
  private static void validateInitialTopicsAndUsers(Settings settings) {
    String topics = settings.originals().get(StartupTopicSpec.KEY);
    if (topics != null) {
      StartupTopicSpec.parseAll(StartupTopicSpec.KEY, topics);
    }
    String users = settings.originals().get(InitialScramUsers.KEY);
    if (users != null) {
      InitialScramUsers.parse(users);
    }
    if (ServerPropertiesParser.isKraftStyle(settings)) {
      InitialScramUsers.credentials(settings);
    }
  }

  /** Returns the warnings about the keys in server.properties, which the broker logs at startup. */
  public KeyReport report() {
    return KeyReport.of(settings, listeners);
  }
}
