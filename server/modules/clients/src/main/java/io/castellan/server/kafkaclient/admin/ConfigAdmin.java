package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.RequestBatches;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads and changes dynamic configs. The changes that take a map wait a little for the brokers to
 * apply them. Thread-safe.
 */
public final class ConfigAdmin {
  private static final int TOPICS_PER_REQUEST = 1_000;
  private static final int PROPAGATION_MS = 5_000;
  private static final ErrorCode GONE = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

  private final ClusterClient client;

  public ConfigAdmin(ClusterClient client) {
    this.client = client;
  }

  /** Returns all keys of a resource, with their documentation. */
  public DescribedConfig describe(ConfigTarget target) {
    return askOwner(target, ConfigCalls.document(target))
        .orThrow("describe the config of " + target);
  }

  /**
   * Applies all edits or none, and does not wait for the brokers. Before Kafka 2.3, it can undo a
   * concurrent change of a topic.
   */
  public void alter(ConfigTarget target, List<ConfigEdit> edits) {
    AdminError error;
    try {
      error = askOwner(target, ConfigCalls.alter(target, edits));
    } catch (ClusterException e) {
      // A broker's config has passwords, which cannot be read and so would be lost.
      if (e.error() != ErrorCode.UNSUPPORTED_VERSION || target.type() != ConfigTarget.Type.TOPIC) {
        throw e;
      }
      Map<String, String> config = new TreeMap<>();
      for (DescribedConfig.Entry entry : describe(target).own()) {
        if (entry.value() == null) {
          throw e;
        }
        config.put(entry.name(), entry.value());
      }
      edits.forEach(edit -> config.compute(edit.key(), (key, old) -> edit.value()));
      error = askOwner(target, ConfigCalls.replace(target, config));
    }
    error.check(
        "change " + (edits.size() == 1 ? edits.get(0).key() : "the config") + " of " + target);
  }

  /** Returns the value of one key, which is empty if it has none. */
  public String value(ConfigTarget target, String key) {
    return askOwner(target, ConfigCalls.describe(target, List.of(key)))
        .orThrow("read " + key + " of " + target)
        .value(key)
        .orElse("");
  }

  /** Returns the keys of the default dynamic config of all brokers. */
  public Set<String> defaultKeys() {
    return keys(client.sendToAnyBroker(allKeys(ConfigTarget.ALL_BROKERS)));
  }

  /** Returns the defaults that have a prefix, as each broker that responds describes them. */
  public Stream<DescribedConfig.Entry> describedByEach(String prefix) {
    Map<Integer, KafkaCall<?, DescribedConfig>> calls = new TreeMap<>();
    client
        .liveBrokers()
        .forEach(id -> calls.put(id, ConfigCalls.document(ConfigTarget.ALL_BROKERS)));
    return client.sendToEach(calls, false, silent -> {}).values().stream()
        .flatMap(config -> config.entries().stream())
        .filter(entry -> entry.name().startsWith(prefix));
  }

  /** Deletes a key of a live broker's own config, and returns whether it was set. */
  public boolean delete(int brokerId, String key) {
    boolean isSet =
        client.liveBrokers().contains(brokerId)
            && keys(client.send(brokerId, allKeys(ConfigTarget.broker(brokerId)))).contains(key);
    if (isSet) {
      alterBroker(brokerId, Map.of(key, ""));
    }
    return isSet;
  }

  /** Changes the default config of all brokers. An empty value deletes its key. */
  public void alterDefaults(Map<String, String> values) {
    if (!values.isEmpty()) {
      // In ZooKeeper mode, Apache's brokers can overwrite each other's changes.
      client
          .sendToController(ConfigCalls.alter(ConfigTarget.ALL_BROKERS, edits(values)))
          .check("change the config of the brokers");
      awaitBrokers(ConfigTarget.ALL_BROKERS, values);
    }
  }

  /** Returns the keys of each live broker's own dynamic config. */
  public Map<Integer, Set<String>> brokerKeys() {
    Map<Integer, Set<String>> keys = new TreeMap<>();
    client
        .sendToAll(client.liveBrokers(), id -> allKeys(ConfigTarget.broker(id)))
        .forEach((id, config) -> keys.put(id, keys(config)));
    return keys;
  }

  /** Changes a broker's own config. An empty value deletes its key. */
  public void alterBroker(int brokerId, Map<String, String> values) {
    ConfigTarget broker = ConfigTarget.broker(brokerId);
    client
        .send(brokerId, ConfigCalls.alter(broker, edits(values)))
        .check("change the config of " + broker);
    awaitBrokers(broker, values);
  }

  /**
   * Returns the values of some keys, for each topic that exists and whose config the user may read.
   */
  public Map<String, List<String>> topicValues(Collection<String> topics, List<String> keys) {
    Map<String, List<String>> values = new TreeMap<>();
    for (List<String> batch : RequestBatches.of(topics, TOPICS_PER_REQUEST)) {
      for (var config : client.sendToAnyBroker(ConfigCalls.describeTopics(batch, keys))) {
        if (!config.error().is(GONE, ErrorCode.TOPIC_AUTHORIZATION_FAILED)) {
          config.error().check("read the config of " + config.target());
          values.put(config.target().name(), values(config, keys));
        }
      }
    }
    return values;
  }

  /** Gives topics a value for each key, of which an empty one deletes it. */
  public void alterTopics(List<String> keys, Map<String, List<String>> all) {
    for (List<String> batch : RequestBatches.of(all.keySet(), TOPICS_PER_REQUEST)) {
      Map<String, List<ConfigEdit>> edits = new TreeMap<>();
      for (String topic : batch) {
        var row = Objects.requireNonNull(all.get(topic)).iterator();
        edits.put(
            topic, keys.stream().map(key -> ConfigEdit.setOrDelete(key, row.next())).toList());
      }
      send(edits, false);
      Predicate<DescribedConfig> applied =
          c -> c.error().is(GONE) || values(c, keys).equals(all.get(c.target().name()));
      barrier()
          .await(
              ConfigCalls.describeTopics(batch, keys),
              configs -> configs.stream().allMatch(applied));
    }
  }

  /** Fails unless the user may change these topics' key. */
  public void requireAlterable(Set<String> topics, String key) {
    Map<String, List<ConfigEdit>> edits = new TreeMap<>();
    topics.forEach(topic -> edits.put(topic, List.of(new ConfigEdit(key, null))));
    if (!edits.isEmpty()) {
      send(edits, true);
    }
  }

  private <T> T askOwner(ConfigTarget target, KafkaCall<?, T> call) {
    return target.isOfOneBroker()
        ? client.send(Integer.parseInt(target.name()), call)
        : client.sendToAnyBroker(call);
  }

  private void send(Map<String, List<ConfigEdit>> edits, boolean validateOnly) {
    client
        .sendToAnyBroker(ConfigCalls.alterTopics(edits, validateOnly))
        .forEach((topic, e) -> e.ignoring(GONE).check("change the config of topic " + topic));
  }

  private static KafkaCall<?, DescribedConfig> allKeys(ConfigTarget brokers) {
    return ConfigCalls.describe(brokers, null);
  }

  private static DescribedConfig checked(DescribedConfig config) {
    return config.orThrow("read the brokers' config");
  }

  private static List<ConfigEdit> edits(Map<String, String> values) {
    return values.entrySet().stream()
        .map(e -> ConfigEdit.setOrDelete(e.getKey(), e.getValue()))
        .toList();
  }

  private static Set<String> keys(DescribedConfig config) {
    return checked(config).own().stream().map(entry -> entry.name()).collect(Collectors.toSet());
  }

  private static List<String> values(DescribedConfig config, List<String> keys) {
    return keys.stream().map(key -> config.value(key).orElse("")).toList();
  }

  private void awaitBrokers(ConfigTarget target, Map<String, String> values) {
    barrier().await(target, config -> edits(values).stream().allMatch(checked(config)::shows));
  }

  /** The change may never show, because another one can follow it. So a timeout is no failure. */
  private ChangeBarrier barrier() {
    return new ChangeBarrier(client, PROPAGATION_MS, late -> {});
  }
}
