package io.castellan.server.kafka.handler.config;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.CleanerSettings;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.CordonSettings;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Settings;
import io.castellan.server.config.UnsupportedPluginCheck;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.DynamicConfigPasswordCipher;
import io.castellan.server.config.dynamic.DynamicConfigUpdateValidator;
import io.castellan.server.config.dynamic.DynamicListenerConfig;
import io.castellan.server.config.dynamic.ReplicationThrottleConfigKeys;
import io.castellan.server.config.dynamic.StoredBrokerConfig;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.admin.TieringValidator;
import io.castellan.server.kafka.admin.TopicConfigValidator;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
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
import org.jspecify.annotations.Nullable;

/**
 * Alters the config of a topic, a group, this broker or the cluster-wide broker default, for both
 * AlterConfigs and IncrementalAlterConfigs. Changes to read-only configs are rejected with Apache
 * Kafka's messages.
 */
final class AlterConfigsProcessor {
  private final MetadataCache metadataCache;
  private final ConfigStore configStore;
  private final UnsupportedTopics unsupported;
  private final BrokerConfig config;
  private final EntityConfigAlterer entityAlterer;
  private final DynamicConfigPasswordCipher passwords;
  private final @Nullable ListenerConfigValidator listenerValidator;

  AlterConfigsProcessor(
      MetadataCache metadataCache,
      ConfigStore configStore,
      UnsupportedTopics unsupported,
      BrokerConfig config,
      @Nullable ListenerConfigValidator listenerValidator) {
    this.entityAlterer = new EntityConfigAlterer(metadataCache, configStore, config);
    this.metadataCache = metadataCache;
    this.configStore = configStore;
    this.unsupported = unsupported;
    this.config = config;
    this.passwords = DynamicConfigPasswordCipher.of(config);
    this.listenerValidator = listenerValidator;
  }

  /** How a config is stored in ZooKeeper: as is, or with its passwords encrypted. */
  private enum StorageFormat {
    PLAIN,
    ENCRYPTED
  }

  /**
   * The config resource being altered.
   *
   * @param change applies and validates the request, from one stored form to the next
   */
  private record Target(
      ConfigEntity entity, EntityConfigUpdater.Change change, StorageFormat format) {}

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
      EntityConfigUpdater.Change change,
      Consumer<KafkaAdminApiError> done) {
    Target target;
    try {
      ConfigResourceAuthorizer.check(context, KafkaAclOperation.ALTER_CONFIGS, type, name);
      if (EntityConfigAlterer.supports(type)) {
        entityAlterer.alter(type, name, validateOnly, change, done);
        return;
      }
      target = withNodeCheck(target(context, type, name, names, change), names);
    } catch (InvalidAdminRequestException e) {
      done.accept(e.error());
      return;
    }
    // Password encryption is slow by design, and validation opens key stores, so both run on a
    // background thread.
    Executor executor =
        target.format == StorageFormat.ENCRYPTED ? BlockingTaskThreadPools.cpu() : Runnable::run;
    new EntityConfigUpdater(metadataCache, configStore, target.entity, executor)
        .apply(
            stored -> applyChange(target, stored),
            validateOnly,
            error -> {
              // A KRaft broker only validates here, and waits after it has forwarded the request.
              if (config.kraft() == null
                  && error.code() == ErrorCode.NONE
                  && names.contains(CordonSettings.KEY)) {
                CordonUpdate.whenPublished(metadataCache, config, () -> done.accept(error));
              } else {
                done.accept(error);
              }
            });
  }

  /** Adds the checks of the controller listener, if the target is this node's own config. */
  private Target withNodeCheck(Target target, Collection<String> names) {
    String id = Integer.toString(metadataCache.brokerId());
    if (!target.entity.equals(ConfigEntity.broker(id))) {
      return target;
    }
    return new Target(
        target.entity,
        before -> {
          Map<String, String> after = target.change.apply(new TreeMap<>(before));
          try {
            if (config.kraft() == null) {
              DynamicListenerConfig.checkEnsembleListener(config.settings(), before, after);
            }
            configStore.nodeCheck().check(before, after, names);
          } catch (ConfigException e) {
            throw invalidBrokerConfig(id, String.valueOf(e.getMessage()));
          }
          return after;
        },
        StorageFormat.ENCRYPTED);
  }

  private Map<String, String> applyChange(Target target, Map<String, String> stored)
      throws InvalidAdminRequestException {
    Map<String, String> before = TopicConfigValidator.mutableCopy(stored);
    if (target.format == StorageFormat.ENCRYPTED) {
      // Decrypt the stored passwords. A password that cannot be decrypted is left in its encrypted
      // form.
      before.putAll(passwords.decode(stored, unreadable -> {}));
    }
    Map<String, String> after = target.change.apply(before);
    if (config.kraft() != null
        && after.values().stream()
            .anyMatch(value -> ByteBufUtil.utf8Bytes(value) > Short.MAX_VALUE)) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG,
          "The configuration value cannot be added because it exceeds the maximum value size of 32767 bytes.");
    }
    return target.format == StorageFormat.ENCRYPTED ? encrypt(after, stored) : after;
  }

  private Map<String, String> encrypt(Map<String, String> after, Map<String, String> stored)
      throws InvalidAdminRequestException {
    try {
      return passwords.encode(after, stored);
    } catch (ConfigException e) {
      throw invalidBrokerConfig(
          String.valueOf(metadataCache.brokerId()), String.valueOf(e.getMessage()));
    }
  }

  private Target target(
      RequestContext context,
      byte type,
      String name,
      Collection<String> names,
      EntityConfigUpdater.Change change)
      throws InvalidAdminRequestException {
    if (type == ConfigResourceTypes.TOPIC) {
      checkTopic(name);
      return new Target(
          ConfigEntity.topic(name),
          stored -> {
            Map<String, String> before =
                names.contains(StoredConfigs.INTERNAL_SEGMENT_BYTES)
                    ? stored
                    : StoredConfigs.requested(stored);
            Map<String, String> after = change.apply(new TreeMap<>(before));
            if (context.isFencedFrom(before) && context.isFencedFrom(after)) {
              throw new InvalidAdminRequestException(
                  ErrorCode.POLICY_VIOLATION, "Topic " + name + " has been promoted.");
            }
            TopicConfigValidator.validateAltered(
                name, after, layers().effective(), config.kraft() != null);
            TieringValidator.validate(
                before, after, layers().effective(), unsupported.isTiered(name, before));
            // A size that Apache Kafka 3 may have stored stays as it is while that release may
            // return.
            ClusterImage image = metadataCache.image();
            return StoredConfigs.stored(
                ConfigEntity.topic(name),
                after,
                image.isKafka4()
                    || (image.isKraft() && StoredConfigs.resizesSegments(stored, after)));
          },
          StorageFormat.PLAIN);
    }
    if (type == ConfigResourceTypes.BROKER) {
      if (listenerValidator == null) {
        return controllerTarget(context, name, names, change);
      }
      ConfigResourceTypes.checkBroker(name, metadataCache.brokerId());
      return new Target(
          ConfigEntity.broker(name),
          stored -> {
            Map<String, String> before = StoredBrokerConfig.requested(stored);
            Map<String, String> after = change.apply(new TreeMap<>(before));
            checkBroker(name, names, before, after);
            return StoredBrokerConfig.stored(
                config, metadataCache.image().isKafka4(), stored, after);
          },
          StorageFormat.ENCRYPTED);
    }
    throw ConfigResourceTypes.unsupported(type);
  }

  /** On a KRaft controller: the broker that forwarded the request has validated the values. */
  private Target controllerTarget(
      RequestContext context,
      String name,
      Collection<String> names,
      EntityConfigUpdater.Change change)
      throws InvalidAdminRequestException {
    if (!name.matches("\\d{0,10}")) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "Unable to parse broker name as a base 10 number.");
    }
    return new Target(
        ConfigEntity.broker(name),
        stored -> {
          names.forEach(key -> stored.remove(StoredBrokerConfig.PREFIX + key));
          String cordon = stored.get(CordonSettings.KEY);
          Map<String, String> before = new TreeMap<>(stored);
          Map<String, String> after = change.apply(stored);
          try {
            UnsupportedPluginCheck.rejectChange(before, after);
          } catch (ConfigException e) {
            throw invalidBrokerConfig(name, String.valueOf(e.getMessage()));
          }
          CordonUpdate.check(
              metadataCache.image(), cordon, after.get(CordonSettings.KEY), context.isForwarded());
          String minIsr = after.get("min.insync.replicas");
          boolean hasElr =
              metadataCache
                  .image()
                  .features()
                  .levels()
                  .containsKey(Feature.ELIGIBLE_LEADER_REPLICAS_VERSION.featureName());
          if (hasElr && name.isEmpty() == (minIsr == null)) {
            throw new InvalidAdminRequestException(
                ErrorCode.INVALID_CONFIG,
                name.isEmpty()
                    ? "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."
                    : "Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
          }
          return after;
        },
        StorageFormat.PLAIN);
  }

  private BrokerConfigLayers layers() {
    return ConfigResourceTypes.layers(metadataCache, config);
  }

  private void checkDynamic(String broker, Collection<String> names)
      throws InvalidAdminRequestException {
    rejectMatching(
        names,
        name ->
            DynamicBrokerConfigKeys.isReadOnly(name) || name.startsWith(StoredBrokerConfig.PREFIX),
        "Cannot update these configs dynamically");
    rejectMatching(
        names,
        name ->
            DynamicBrokerConfigKeys.isStoreKey(name) && !DynamicBrokerConfigKeys.takesEffect(name),
        "These security configs can be dynamically updated only per-listener using the listener"
            + " prefix");
    if (broker.isEmpty()) {
      rejectMatching(
          names,
          DynamicBrokerConfigKeys::isPerBrokerOnly,
          "Cannot update these configs at default cluster level, broker id must be specified");
    }
  }

  private void rejectMatching(Collection<String> names, Predicate<String> filter, String reason)
      throws InvalidAdminRequestException {
    TreeSet<String> rejected = new TreeSet<>(names);
    rejected.removeIf(filter.negate());
    if (!rejected.isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          reason
              + (config.kraft() != null ? ": [%s]" : ": Set(%s)")
                  .formatted(String.join(", ", rejected)));
    }
  }

  /** Validates a broker config change. Invalid values that were already stored do not block it. */
  private void checkBroker(
      String name, Collection<String> names, Map<String, String> before, Map<String, String> after)
      throws InvalidAdminRequestException {
    // An AlterConfigs request also lists the unchanged keys, so validate only the keys whose values
    // differ from the stored ones.
    Map<String, String> changed = new TreeMap<>(after);
    changed.entrySet().removeAll(before.entrySet());
    checkDynamic(name, changed.keySet());
    BrokerConfigLayers current = layers();
    try {
      ReplicationThrottleConfigKeys.check(after);
      BrokerConfigLayers.check(current.file(), after, changed.keySet());
      BrokerConfigLayers.checkProviders(current.file(), before, after);
      UnsupportedPluginCheck.rejectChange(before, after);
    } catch (ConfigException e) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
    try {
      List<String> oldProblems = new ArrayList<>();
      List<String> newProblems = new ArrayList<>();
      Settings previous = withLayer(current, name, before, oldProblems).effective();
      Settings updated = withLayer(current, name, after, newProblems).effective();
      oldProblems.forEach(newProblems::remove);
      if (!newProblems.isEmpty()) {
        throw new ConfigException(newProblems.get(0));
      }
      DynamicConfigUpdateValidator.check(previous, updated);
      CleanerSettings.checkChange(current.effective(), updated);
      if (changed.containsKey(CordonSettings.KEY)) {
        CordonSettings.check(updated);
      }
      Set<String> modifiedKeys = new HashSet<>(before.keySet());
      modifiedKeys.removeAll(after.keySet());
      modifiedKeys.addAll(names);
      if (!name.isEmpty()
          && modifiedKeys.stream().anyMatch(DynamicBrokerConfigKeys::isPerBrokerOnly)) {
        checkListeners(current.file(), before, after);
      }
    } catch (ConfigException e) {
      BrokerConfigLayers stored =
          ConfigResourceTypes.layersIncludingInvalid(
              metadataCache.image(), metadataCache.brokerId(), current);
      Map<String, String> other = name.isEmpty() ? stored.dynamicBroker() : stored.dynamicDefault();
      throw invalidBrokerConfig(
          name, BrokerConfigLayers.redactedMessage(e, current.file(), List.of(after, other)));
    }
  }

  /** Validates listener changes. Values of an unusable config may be deleted one at a time. */
  private void checkListeners(
      Settings file, Map<String, String> before, Map<String, String> after) {
    try {
      requireNonNull(listenerValidator)
          .check(DynamicListenerConfig.validateChange(file, before, after));
    } catch (ConfigException e) {
      boolean onlyDeletes =
          after.size() < before.size() && before.entrySet().containsAll(after.entrySet());
      if (!onlyDeletes || isUsable(file, before)) {
        throw e;
      }
    }
  }

  private boolean isUsable(Settings file, Map<String, String> brokerConfig) {
    try {
      requireNonNull(listenerValidator).check(DynamicListenerConfig.of(file, brokerConfig));
      return true;
    } catch (ConfigException e) {
      return false;
    }
  }

  /**
   * Returns the broker's config as it would be with a new dynamic config. The new config replaces
   * the cluster-wide defaults if {@code name} is empty, and the per-broker config otherwise.
   */
  private static BrokerConfigLayers withLayer(
      BrokerConfigLayers current, String name, Map<String, String> layer, List<String> problems) {
    return BrokerConfigLayers.withoutInvalid(
        current.file(),
        name.isEmpty() ? layer : current.dynamicDefault(),
        name.isEmpty() ? current.dynamicBroker() : layer,
        problems::add);
  }

  private static InvalidAdminRequestException invalidBrokerConfig(String broker, String reason) {
    return new InvalidAdminRequestException(
        ErrorCode.INVALID_REQUEST,
        "Invalid config value for resource ConfigResource(type=BROKER, name='"
            + broker
            + "'): "
            + reason);
  }

  private void checkTopic(String name) throws InvalidAdminRequestException {
    if (name.isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "Default topic resources are not allowed.");
    }
    TopicNames.validateName(name);
    if (metadataCache.image().topic(name) == null) {
      throw new InvalidAdminRequestException(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "The topic '" + name + "' does not exist.");
    }
  }
}
