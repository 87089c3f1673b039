package io.castellan.server.config.dynamic;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigProviderResolver;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Kafka4Keys;
import io.castellan.server.config.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The three layers of a broker's config (server.properties, cluster-wide defaults and per-broker
 * overrides) and the resulting effective values. Immutable.
 */
public final class BrokerConfigLayers {
  /**
   * Stand-ins for values that a config provider cannot supply. The static value, such as a week's
   * retention, could delete records that the real one keeps.
   */
  private static final Map<String, String> KEEPS_RECORDS =
      Map.of(
          "log.retention.ms", "-1",
          "log.retention.bytes", "-1",
          "log.cleanup.policy", "",
          "log.cleaner.min.compaction.lag.ms", String.valueOf(Long.MAX_VALUE / 2),
          "log.cleaner.delete.retention.ms", String.valueOf(Long.MAX_VALUE / 2));

  private final Settings file;
  private final Map<String, String> dynamicDefault;
  private final Map<String, String> dynamicBroker;
  private final Settings effective;
  private final boolean kafka4;

  /**
   * Merges the three layers.
   *
   * @param file server.properties
   * @param dynamicDefault the cluster-wide dynamic config
   * @param dynamicBroker this broker's dynamic config
   * @throws ConfigException if a dynamic value is invalid
   */
  public BrokerConfigLayers(
      Settings file, Map<String, String> dynamicDefault, Map<String, String> dynamicBroker) {
    this(file, dynamicDefault, dynamicBroker, merged(file, dynamicDefault, dynamicBroker), false);
  }

  private BrokerConfigLayers(
      Settings file,
      Map<String, String> dynamicDefault,
      Map<String, String> dynamicBroker,
      Settings effective,
      boolean kafka4) {
    this.kafka4 = kafka4;
    this.file = file;
    this.dynamicDefault = dynamicDefault;
    this.dynamicBroker = dynamicBroker;
    this.effective = effective;
  }

  private static Settings merged(
      Settings file, Map<String, String> dynamicDefault, Map<String, String> dynamicBroker) {
    if (dynamicDefault.isEmpty() && dynamicBroker.isEmpty()) {
      return file;
    }
    Map<String, String> merged = new TreeMap<>(file.originals());
    merged.putAll(dynamicDefault);
    merged.putAll(dynamicBroker);
    DynamicListenerConfig.removeControllerListeners(file, merged);
    return Settings.of(file.table(), merged);
  }

  /** Returns a broker config that consists only of server.properties, without dynamic overrides. */
  public static BrokerConfigLayers of(Settings file) {
    return new BrokerConfigLayers(file, Map.of(), Map.of());
  }

  /**
   * Combines server.properties with the dynamic configs, resolving config provider references.
   * Values that are invalid, alone or together, are skipped so that they do not block the valid
   * ones. They come from other tools or releases, or from a file that has gone.
   *
   * @param onProblem receives a one-line message with the key and value of each skipped entry
   */
  public static BrokerConfigLayers withoutInvalid(
      Settings file,
      Map<String, String> dynamicDefault,
      Map<String, String> dynamicBroker,
      Consumer<String> onProblem) {
    BrokerConfigLayers layers =
        new BrokerConfigLayers(
            file,
            withoutInvalid(file, StoredBrokerConfig.requested(dynamicDefault), onProblem),
            withoutInvalid(file, StoredBrokerConfig.requested(dynamicBroker), onProblem));
    if (layers.effective == file || layers.problem() == null || of(file).problem() != null) {
      return layers;
    }
    // Add one value at a time. A value may need another one, so repeat while any more fit.
    Map<String, String> defaults = new TreeMap<>();
    Map<String, String> own = new TreeMap<>();
    List<ConfigException> problems = new ArrayList<>();
    Supplier<BrokerConfigLayers> accepted = () -> new BrokerConfigLayers(file, defaults, own);
    for (int count = -1; count < defaults.size() + own.size(); ) {
      count = defaults.size() + own.size();
      problems.clear();
      addUsable(layers.dynamicBroker, own, accepted, problems);
      addUsable(layers.dynamicDefault, defaults, accepted, problems);
    }
    problems.forEach(
        e -> onProblem.accept(redactedMessage(e, file, List.of(dynamicDefault, dynamicBroker))));
    return accepted.get();
  }

  private static void addUsable(
      Map<String, String> from,
      Map<String, String> to,
      Supplier<BrokerConfigLayers> accepted,
      List<ConfigException> problems) {
    Map<String, String> candidates = new TreeMap<>(from);
    candidates.keySet().removeAll(to.keySet());
    // Unknown keys can be many, and no check reads them.
    candidates.keySet().stream()
        .filter(name -> ConfigTable.broker().find(Settings.withoutListener(name)) == null)
        .forEach(name -> to.put(name, from.get(name)));
    candidates.forEach((name, text) -> {
      ConfigException problem = to.put(name, text) == null ? accepted.get().problem() : null;
      if (problem != null) {
        to.remove(name);
        problems.add(problem);
      }
    });
  }

  private @Nullable ConfigException problem() {
    try {
      DynamicConfigUpdateValidator.checkUsable(file, effective);
      return null;
    } catch (ConfigException e) {
      return e;
    }
  }

  /**
   * Returns a copy that also lists the invalid dynamic config values stored in ZooKeeper, so that
   * an operator can see and remove them. The effective config is unchanged.
   */
  public BrokerConfigLayers withStoredValues(
      Map<String, String> storedDefault, Map<String, String> storedBroker) {
    return new BrokerConfigLayers(
        file,
        StoredBrokerConfig.requested(storedDefault),
        StoredBrokerConfig.requested(storedBroker),
        effective,
        kafka4);
  }

  /** Returns a copy that is described with the keys and defaults of Apache Kafka 4, or of 3.9. */
  public BrokerConfigLayers describedAs(boolean isKafka4) {
    return new BrokerConfigLayers(file, dynamicDefault, dynamicBroker, effective, isKafka4);
  }

  boolean isKafka4() {
    return kafka4;
  }

  /** Returns whether a broker or topic key is described even if it is not set. */
  boolean lists(ConfigKey key) {
    return key.line().equals("3.9") || (kafka4 && Kafka4Keys.isAdded(key));
  }

  /** Returns the definition with which a broker key is described, or null if it is unknown. */
  @Nullable ConfigKey definition(String name) {
    ConfigKey key = file.table().find(name);
    return key != null && kafka4 ? Kafka4Keys.of(key) : key;
  }

  private static Map<String, String> withoutInvalid(
      Settings file, Map<String, String> stored, Consumer<String> onProblem) {
    Map<String, String> valid = new TreeMap<>();
    ConfigProviderResolver providers = ConfigProviderResolver.forDynamicConfig(file, stored);
    stored.forEach((name, text) -> {
      if (DynamicBrokerConfigKeys.isReadOnly(name)) {
        return;
      }
      try {
        valid.put(name, providers.resolveAndValidate(file, name, text));
      } catch (ConfigException e) {
        String standIn = providers.hasReference(name, text) ? KEEPS_RECORDS.get(name) : null;
        if (standIn != null) {
          valid.put(name, standIn);
        }
        onProblem.accept(
            e.getMessage() + (standIn == null ? "" : ". Keeping all records meanwhile"));
      }
    });
    return valid;
  }

  /**
   * Validates dynamic broker config values, using server.properties as the base config.
   *
   * @param stored all entries of one dynamic config (per-broker or cluster-wide)
   * @param names the keys to validate
   * @throws ConfigException with a one-line message that names the key
   */
  public static void check(Settings file, Map<String, String> stored, Set<String> names) {
    ConfigProviderResolver providers = ConfigProviderResolver.forDynamicConfig(file, stored);
    stored.forEach((name, text) -> {
      if (names.contains(name)) {
        providers.resolveAndValidate(file, name, text);
      }
    });
  }

  /**
   * Checks that all config provider references can still be resolved after an update changes the
   * config providers.
   *
   * @param before the entries of one dynamic config (per-broker or cluster-wide)
   * @param after the entries of that config after the update
   * @throws ConfigException with a one-line message that names the key
   */
  public static void checkProviders(
      Settings file, Map<String, String> before, Map<String, String> after) {
    if (Stream.concat(before.keySet().stream(), after.keySet().stream())
        .filter(ConfigProviderResolver::isProviderKey)
        .allMatch(name -> Objects.equals(before.get(name), after.get(name)))) {
      return;
    }
    Set<String> stillProviderBacked = providerBackedKeys(file, after);
    for (String name : providerBackedKeys(file, before)) {
      if (!stillProviderBacked.contains(name)
          && Objects.equals(before.get(name), after.get(name))) {
        throw new ConfigException(
            name
                + ": its config provider would be removed. Change or delete this key in the same"
                + " request");
      }
    }
    check(file, after, stillProviderBacked);
  }

  /** Returns the keys whose values contain a config provider reference. */
  private static Set<String> providerBackedKeys(Settings file, Map<String, String> stored) {
    ConfigProviderResolver providers = ConfigProviderResolver.forDynamicConfig(file, stored);
    return stored.entrySet().stream()
        .filter(entry -> providers.hasReference(entry.getKey(), entry.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns a config validation error message that is safe to send to a client. The original
   * message may quote a value that a config provider read from a secret file. If any dynamic value
   * comes from a config provider, the result therefore names only the keys of such values.
   * Passwords do not trigger this, because error messages never quote them.
   *
   * @param stored the entries of each dynamic config (per-broker and cluster-wide)
   */
  public static String redactedMessage(
      Exception problem, Settings file, List<Map<String, String>> stored) {
    Set<String> providerBacked = new TreeSet<>();
    stored.forEach(each -> providerBacked.addAll(providerBackedKeys(file, each)));
    providerBacked.removeIf(name -> name.endsWith(".password"));
    return providerBacked.isEmpty()
        ? String.valueOf(problem.getMessage())
        : String.join(", ", providerBacked)
            + ": a value from a config provider, or another value, is invalid";
  }

  /** Returns the static config from server.properties. */
  public Settings file() {
    return file;
  }

  /** Returns the cluster-wide dynamic config. */
  public Map<String, String> dynamicDefault() {
    return dynamicDefault;
  }

  /** Returns this broker's dynamic config. */
  public Map<String, String> dynamicBroker() {
    return dynamicBroker;
  }

  /** Returns the effective broker config: server.properties merged with the dynamic configs. */
  public Settings effective() {
    return effective;
  }
}
