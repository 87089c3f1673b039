package io.castellan.server.startup;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.ZooAdmin;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooQuorumSasl;
import io.castellan.server.config.ZooTls;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.kafka.metrics.cruisecontrol.CruiseControlReporter;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.security.runtime.ListenerAuthCheck;
import io.castellan.server.storage.StorageException;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zk.ZkSaslAuthenticator;
import io.castellan.server.zk.pipeline.QuorumSecurityInitializer;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks what a parsed config refers to: data directories, key stores and JAAS sections. It binds
 * no port, writes nothing and does not contact ZooKeeper, a Kerberos KDC or an identity provider.
 */
final class ConfigChecker {
  private ConfigChecker() {}

  /**
   * Checks the server config and returns warnings about its non-fatal problems.
   *
   * @throws ConfigException for the first problem that would prevent startup
   */
  static List<String> check(ServerConfig config) {
    try {
      return checkServers(config);
    } catch (IOException | StorageException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  private static List<String> checkServers(ServerConfig config) throws IOException {
    ZooCfg zooKeeper = config.zooKeeper();
    BrokerConfig broker = config.broker();
    KraftConfig kraft = config.kraft();
    if (kraft != null) {
      checkKraft(kraft);
    }
    List<String> warnings = new ArrayList<>();
    if (zooKeeper != null) {
      checkZooKeeper(zooKeeper);
    }
    if (broker != null) {
      checkBroker(broker, warnings);
      if (kraft == null) {
        ZkClientSaslLoginLoader.check();
      }
    }
    AmqpConfig amqp = config.amqp();
    if (amqp != null) {
      for (var listeners :
          List.of(amqp.listeners(), amqp.managementListeners(), amqp.prometheusListeners())) {
        for (AmqpConfig.Listener listener : listeners) {
          open(listener.tls());
        }
      }
      checkPlugins(amqp, warnings);
    }
    SchemaRegistryConfig registry = config.schemaRegistry();
    if (registry != null) {
      for (SchemaRegistryConfig.Listener listener : registry.listeners()) {
        open(listener.tls());
      }
    }
    ConsoleConfig console = config.console(null);
    if (console != null) {
      open(console.tls());
    }
    return warnings;
  }

  private static void checkPlugins(AmqpConfig amqp, List<String> warnings) {
    for (String plugin : amqp.plugins()) {
      try {
        amqp.pluginKeys().listeners(List.of(plugin)).forEach(listener -> open(listener.tls()));
      } catch (ConfigException e) {
        if (Plugins.fixed(amqp.environment()).contains(plugin)) {
          throw e;
        }
        warnings.add("The node runs without " + plugin + ": " + e.getMessage());
      }
    }
  }

  private static void checkKraft(KraftConfig config) throws IOException {
    requireDirectory("metadata.log.dir or log.dirs", config.node().metadataDir(), true);
    if (config.raft() != null) {
      var _ = new FirstStart(config); // Finds the first voters, which may fail.
    }
    checkListeners(
        config.settings(),
        config.node().listeners().asListenerSettings(),
        !config.isOnlyController());
  }

  private static void checkZooKeeper(ZooCfg config) throws IOException {
    requireDirectory("dataDir", config.disk().dataDir(), config.disk().createDirs());
    requireDirectory("dataLogDir", config.disk().dataLogDir(), config.disk().createDirs());
    if (config.tls().isServed()) {
      open(config.tls().clients());
    }
    ZooAdmin.Https https = config.admin().https();
    if (config.admin().enabled() && https != null) {
      open(https.tls());
    }
    ZkSaslAuthenticator.check(config.auth().sasl());
    if (config.ensemble() != null) {
      ZooTls.Quorum tls = config.tls().quorum();
      if (tls.speaksTls() || tls.acceptsPlain()) {
        open(tls.tls());
      }
      ZooQuorumSasl sasl = config.auth().betweenServers();
      if (sasl != null) {
        QuorumSecurityInitializer.check(sasl, config.ensemble().membership());
      }
    }
  }

  private static void checkBroker(BrokerConfig config, List<String> warnings) throws IOException {
    String key =
        config.settings().isSet("log.dir") && !config.settings().isSet("log.dirs")
            ? "log.dir"
            : "log.dirs";
    List<String> unusable = new ArrayList<>();
    for (Path dir : config.logs().dirs()) {
      String problem = directoryProblem(dir, true);
      if (problem != null) {
        unusable.add(key + ": " + problem);
      }
    }
    // The broker starts as long as one log directory is usable.
    if (unusable.size() == config.logs().dirs().size() && !unusable.isEmpty()) {
      throw new ConfigException(unusable.get(0));
    }
    warnings.addAll(unusable);
    var _ = PrometheusAddress.parse(System::getProperty);
    if (config.zooKeeper().tls() != null) {
      TlsContext.open(config.zooKeeper().tls());
    }
    KafkaResourceLimits.get();
    if (config.settings().getList("metric.reporters").contains(CruiseControlSettings.REPORTER)) {
      CruiseControlReporter.check(config.settings());
    }
    try {
      checkListeners(config.settings(), config.listeners(), true);
    } catch (ConfigException e) {
      KraftSettings kraft = config.kraft();
      boolean mayHavePasswords =
          kraft == null
              ? config.settings().isSet("password.encoder.secret")
              : Files.exists(
                  kraft.metadataDir().resolve(SnapshotFile.DIRECTORY).resolve("quorum-state"));
      if (!mayHavePasswords) {
        throw e;
      }
      warnings.add(
          e.getMessage()
              + ". The dynamic config in "
              + (kraft == null ? "ZooKeeper" : "the metadata log")
              + " may correct this");
    }
  }

  /**
   * Checks that the log directories belong to the configured broker. A start does this itself, once
   * it holds their locks.
   */
  static void checkBrokerId(BrokerConfig config) {
    int id = config.settings().getInt("broker.id");
    for (Path dir : config.logs().dirs()) {
      String stored;
      try {
        stored = KraftMetaProperties.read(dir).nodeId();
      } catch (IOException offlineDirectory) {
        continue;
      }
      if (id >= 0
          && stored != null
          && stored.matches("\\d+")
          && !stored.equals(Integer.toString(id))) {
        throw new ConfigException(
            "broker.id is %d, but %s belongs to broker %s. Set broker.id=%s, or use an empty log.dirs"
                .formatted(id, dir, stored, stored));
      }
    }
  }

  /** Checks that a KRaft node can read its metadata log. A start does this itself. */
  static void checkMetadataLog(KraftConfig config) {
    BrokerConfig raft = config.raft();
    if (raft != null && config.directories().isRaft()) {
      try {
        KraftNode.check(Objects.requireNonNull(raft.kraft()));
      } catch (StorageException | BrokerClusterJoinException e) {
        throw new ConfigException(String.valueOf(e.getMessage()));
      }
    }
  }

  private static void checkListeners(
      Settings config, ListenerSettings listeners, boolean connectsToPeers) throws IOException {
    for (Endpoint listener : listeners.listeners()) {
      ListenerSecurity security = listeners.security(listener.name());
      open(security.tls());
      ListenerAuthCheck.accepting(listener.name(), security);
    }
    if (connectsToPeers) {
      for (String name : new TreeSet<>(List.of(listeners.interBroker(), listeners.control()))) {
        ListenerSecurity security = listeners.security(name);
        if (listeners.listeners().isEmpty()) {
          open(security.tls()); // A broker-only node binds no controller listener.
        }
        ListenerAuthCheck.connecting(config, name, security);
      }
    }
  }

  private static void open(@Nullable TlsSettings tls) {
    if (tls != null) {
      TlsContext.openServer(tls);
    }
  }

  private static void requireDirectory(String key, Path dir, boolean mayCreate) {
    String problem = directoryProblem(dir, mayCreate);
    if (problem != null) {
      throw new ConfigException(key + ": " + problem);
    }
  }

  /**
   * Checks that a data directory is usable or can be created. Returns a description of the problem,
   * or null if there is none.
   */
  private static @Nullable String directoryProblem(Path dir, boolean mayCreate) {
    Path wanted = dir.toAbsolutePath();
    if (wanted.toString().chars().anyMatch(Character::isISOControl)) {
      return "the path contains a line break or another control character. Remove it";
    }
    Path existing = wanted;
    while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    boolean exists = existing.equals(wanted);
    if (!exists && !mayCreate) {
      return wanted + " does not exist, and zookeeper.datadir.autocreate is false. Create it";
    }
    String subject =
        exists ? wanted.toString() : wanted + " cannot be created, because " + existing;
    if (!Files.isDirectory(existing)) {
      return subject + " is not a directory. Choose another path";
    }
    if (!Files.isWritable(existing) || !Files.isExecutable(existing)) {
      return subject
          + " is not writable for user "
          + System.getProperty("user.name")
          + ". Change its owner or permissions, or use a writable volume";
    }
    return null;
  }
}
