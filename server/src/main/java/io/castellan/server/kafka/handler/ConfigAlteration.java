package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.BrokerLayers;
import io.castellan.server.config.CleanerSettings;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.DynamicKeys;
import io.castellan.server.config.DynamicListeners;
import io.castellan.server.config.DynamicUpdate;
import io.castellan.server.config.ReplicationRates;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.config.StoredPasswords;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.admin.TopicSettings;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.net.SlowTasks;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Alters the config of a topic, a group, this broker or the cluster-wide broker default, for both
 * AlterConfigs and IncrementalAlterConfigs. Changes to read-only configs are rejected with Apache
 * Kafka's messages.
 */
final class ConfigAlteration {
  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final BrokerConfig config;
  private final OwnConfigAlteration own;
  private final StoredPasswords passwords;
  private final ListenerTrial trial;

  ConfigAlteration(
      MetadataCache metadataCache, ZkStores zkStores, BrokerConfig config, ListenerTrial trial) {
    this.own = new OwnConfigAlteration(metadataCache, zkStores, config);
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.config = config;
    this.passwords = StoredPasswords.of(config.settings());
    this.trial = trial;
  }

  /** Validates a config before it is written. */
  private interface Check {
    void check(Map<String, String> before, Map<String, String> after) throws RefusedException;
  }

  /** How a config is stored in ZooKeeper: as is, or with its passwords encrypted. */
  private enum Form {
    PLAIN,
    ENCRYPTED
  }

  /** The resource being altered: its entity path, its validator and its storage format. */
  private record Target(String entity, Check check, Form form) {}

  /**
   * Alters one resource.
   *
   * @param context identifies the client
   * @param names the config keys named in the request
   * @param done receives the result, on any thread
   */
  void alter(
      RequestContext context,
      byte type,
      String name,
      Collection<String> names,
      boolean validateOnly,
      EntityChange.Change change,
      Consumer<AdminError> done) {
    Target target;
    try {
      ConfigAccess.check(context, Operation.ALTER_CONFIGS, type, name);
      if (OwnConfigAlteration.isOf(type)) {
        own.alter(type, name, validateOnly, change, done);
        return;
      }
      target = target(type, name, names);
    } catch (RefusedException e) {
      done.accept(e.error());
      return;
    }
    // Password encryption is slow by design, and validation opens key stores, so both run on a
    // background thread.
    Executor executor = target.form == Form.ENCRYPTED ? SlowTasks.executor() : Runnable::run;
    new EntityChange(metadataCache, zkStores, target.entity, executor)
        .apply(stored -> changed(target, stored, change), validateOnly, done);
  }

  private Map<String, String> changed(
      Target target, Map<String, String> stored, EntityChange.Change change)
      throws RefusedException {
    Map<String, String> before = TopicSettings.copy(stored);
    if (target.form == Form.ENCRYPTED) {
      // an undecryptable value is left unchanged
      before.putAll(passwords.decode(stored, unreadable -> {}));
    }
    Map<String, String> after = change.apply(TopicSettings.copy(before));
    target.check.check(before, after);
    return target.form == Form.ENCRYPTED ? encrypted(after, stored) : after;
  }

  private Map<String, String> encrypted(Map<String, String> after, Map<String, String> stored)
      throws RefusedException {
    try {
      return passwords.encode(after, stored);
    } catch (ConfigException e) {
      throw invalid(String.valueOf(metadataCache.brokerId()), String.valueOf(e.getMessage()));
    }
  }

  private Target target(byte type, String name, Collection<String> names) throws RefusedException {
    if (type == ConfigResources.TOPIC) {
      checkTopic(name);
      return new Target(
          "topics/" + name,
          (before, after) -> TopicSettings.checkAltered(name, after, layers().effective()),
          Form.PLAIN);
    }
    if (type == ConfigResources.BROKER) {
      ConfigResources.checkBroker(name, metadataCache.brokerId());
      String broker = name.isEmpty() ? BrokerLayers.DEFAULT_NAME : name;
      return new Target(
          "brokers/" + broker,
          (before, after) -> checkBroker(name, names, before, after),
          Form.ENCRYPTED);
    }
    throw ConfigResources.unsupported(type);
  }

  private BrokerLayers layers() {
    return ConfigResources.layers(metadataCache, config);
  }

  private static void checkDynamic(String broker, Collection<String> names)
      throws RefusedException {
    refuse(names, DynamicKeys::isReadOnly, "Cannot update these configs dynamically");
    refuse(
        names,
        name -> DynamicKeys.isOfStores(name) && !DynamicKeys.acts(name),
        "These security configs can be dynamically updated only per-listener using the listener"
            + " prefix");
    if (broker.isEmpty()) {
      refuse(
          names,
          DynamicKeys::isOfOneBroker,
          "Cannot update these configs at default cluster level, broker id must be specified");
    }
  }

  private static void refuse(Collection<String> names, Predicate<String> which, String why)
      throws RefusedException {
    TreeSet<String> refused = new TreeSet<>(names);
    refused.removeIf(which.negate());
    if (!refused.isEmpty()) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST, why + ": Set(" + String.join(", ", refused) + ")");
    }
  }

  /** Validates a broker config change. Invalid values that were already stored do not block it. */
  private void checkBroker(
      String name, Collection<String> names, Map<String, String> before, Map<String, String> after)
      throws RefusedException {
    // AlterConfigs also names the unchanged keys, so check only those that differ.
    Map<String, String> changed = new TreeMap<>(after);
    changed.entrySet().removeAll(before.entrySet());
    checkDynamic(name, changed.keySet());
    BrokerLayers now = layers();
    try {
      ReplicationRates.check(after);
      BrokerLayers.check(now.file(), after, changed.keySet());
      BrokerLayers.checkProviders(now.file(), before, after);
    } catch (ConfigException e) {
      throw new RefusedException(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
    try {
      BrokerLayers then = replaced(now, name, after);
      DynamicUpdate.check(replaced(now, name, before).effective(), then.effective());
      SocketLimits.of(then.effective());
      TopicConfig.of(Map.of(), then.effective());
      CleanerSettings.checkChange(now.effective(), then.effective());
      Set<String> touched = new HashSet<>(before.keySet());
      touched.removeAll(after.keySet());
      touched.addAll(names);
      if (!name.isEmpty() && touched.stream().anyMatch(DynamicKeys::isOfOneBroker)) {
        trial.check(DynamicListeners.changed(now.file(), before, after));
      }
    } catch (ConfigException e) {
      BrokerLayers stored = ConfigResources.shown(metadataCache, now);
      Map<String, String> other = name.isEmpty() ? stored.dynamicBroker() : stored.dynamicDefault();
      throw invalid(name, BrokerLayers.told(e, now.file(), List.of(after, other)));
    }
  }

  /** The layers with one replaced: a broker's own, or the cluster default for an empty name. */
  private static BrokerLayers replaced(BrokerLayers now, String name, Map<String, String> layer) {
    return BrokerLayers.usable(
        now.file(),
        name.isEmpty() ? layer : now.dynamicDefault(),
        name.isEmpty() ? now.dynamicBroker() : layer,
        skipped -> {});
  }

  private static RefusedException invalid(String broker, String why) {
    return new RefusedException(
        ErrorCode.INVALID_REQUEST,
        "Invalid config value for resource ConfigResource(type=BROKER, name='"
            + broker
            + "'): "
            + why);
  }

  private void checkTopic(String name) throws RefusedException {
    if (name.isEmpty()) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST, "Default topic resources are not allowed.");
    }
    TopicNames.checkForm(name);
    if (metadataCache.image().topic(name) == null) {
      throw new RefusedException(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "The topic '" + name + "' does not exist.");
    }
  }
}
