package io.castellan.server.balance;

import static io.castellan.server.kafkaclient.BulkConfigRequests.BROKER;
import static io.castellan.server.kafkaclient.BulkConfigRequests.TOPIC;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.server.kafkaclient.BulkConfigRequests;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.lane.Clock;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Reads and changes dynamic configs. A change waits a little for the brokers to apply it. */
public final class ConfigAdmin {
  private static final byte DYNAMIC_BROKER_SOURCE = 2;
  private static final int TOPICS_PER_REQUEST = 1_000;
  private static final int POLL_MS = 50;
  private static final int PROPAGATION_MS = 5_000;

  private final ClusterClient client;

  public ConfigAdmin(ClusterClient client) {
    this.client = client;
  }

  /** Returns the keys of the default dynamic config of all brokers. */
  Set<String> defaultKeys() {
    return keys(client.sendToAnyBroker(describeBroker("")), config -> true);
  }

  /** Changes the default config of all brokers. An empty value deletes its key. */
  void alterDefaults(Map<String, String> values) {
    if (!values.isEmpty()) {
      // In ZooKeeper mode, Apache's brokers can overwrite each other's changes.
      check(client.sendToController(alterBroker("", values)), "the brokers");
      await(
          client.liveBrokers(),
          id -> describeBroker(""),
          response -> shows(response, config -> true, values));
    }
  }

  /** Returns the keys of each live broker's own dynamic config. */
  Map<Integer, Set<String>> brokerKeys() {
    Map<Integer, Set<String>> keys = new TreeMap<>();
    client
        .sendToAll(client.liveBrokers(), id -> describeBroker(Integer.toString(id)))
        .forEach((id, response) -> keys.put(id, keys(response, ConfigAdmin::isOwn)));
    return keys;
  }

  /** Changes a broker's own config. An empty value deletes its key. */
  public void alter(int brokerId, Map<String, String> values) {
    String name = Integer.toString(brokerId);
    check(client.send(brokerId, alterBroker(name, values)), "broker ");
    await(
        List.of(brokerId),
        id -> describeBroker(name),
        response -> shows(response, ConfigAdmin::isOwn, values));
  }

  /**
   * Returns the values of some keys, for each topic that exists and whose config the user may read.
   */
  public Map<String, List<String>> topicValues(Collection<String> topics, List<String> keys) {
    Map<String, List<String>> values = new TreeMap<>();
    for (List<String> batch : RequestBatches.of(topics, TOPICS_PER_REQUEST)) {
      for (var result :
          client.sendToAnyBroker(BulkConfigRequests.describe(TOPIC, batch, keys)).results()) {
        boolean denied = result.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code();
        if (!isGone(result.errorCode()) && !denied) {
          ClusterException.check(
              result.errorCode(),
              result.errorMessage(),
              "read the config of topic " + result.resourceName());
          values.put(result.resourceName(), values(result, keys));
        }
      }
    }
    return values;
  }

  /** Gives topics a value for each key, of which an empty one deletes it. */
  public void alterTopics(List<String> keys, Map<String, List<String>> all) {
    for (List<String> batch : RequestBatches.of(all.keySet(), TOPICS_PER_REQUEST)) {
      Map<String, List<String>> values = new TreeMap<>(all);
      values.keySet().retainAll(Set.copyOf(batch));
      check(client.sendToAnyBroker(BulkConfigRequests.alter(TOPIC, keys, values)), "topic ");
      await(
          client.liveBrokers(),
          id -> BulkConfigRequests.describe(TOPIC, batch, keys),
          response ->
              response.results().stream()
                  .allMatch(
                      result ->
                          isGone(result.errorCode())
                              || values(result, keys).equals(values.get(result.resourceName()))));
    }
  }

  /** Fails unless the user may change these topics' key. */
  void requireAlterable(Set<String> topics, String key) {
    Map<String, List<String>> values = new TreeMap<>();
    topics.forEach(topic -> values.put(topic, List.of("")));
    if (!values.isEmpty()) {
      check(
          client.sendToAnyBroker(BulkConfigRequests.alter(TOPIC, List.of(key), values, true)),
          "topic ");
    }
  }

  private static KafkaCall<?, DescribeConfigs.Response> describeBroker(String name) {
    return BulkConfigRequests.describe(BROKER, List.of(name), null);
  }

  private static KafkaCall<?, IncrementalAlterConfigs.Response> alterBroker(
      String name, Map<String, String> values) {
    return BulkConfigRequests.alter(
        BROKER, List.copyOf(values.keySet()), Map.of(name, List.copyOf(values.values())));
  }

  private static boolean isOwn(DescribeConfigs.Response.ResourceResult config) {
    return config.configSource() == DYNAMIC_BROKER_SOURCE;
  }

  /** Returns whether a broker has applied a change. A hidden value counts as the new one. */
  private static boolean shows(
      DescribeConfigs.Response response,
      Predicate<DescribeConfigs.Response.ResourceResult> wanted,
      Map<String, String> values) {
    Set<String> present = keys(response, wanted);
    Set<String> current =
        keys(
            response,
            wanted.and(
                config ->
                    config.value() == null || config.value().equals(values.get(config.name()))));
    return values.entrySet().stream()
        .allMatch(
            e ->
                e.getValue().isEmpty()
                    ? !present.contains(e.getKey())
                    : current.contains(e.getKey()));
  }

  private static Set<String> keys(
      DescribeConfigs.Response response,
      Predicate<DescribeConfigs.Response.ResourceResult> wanted) {
    var result = response.results().get(0);
    ClusterException.check(result.errorCode(), result.errorMessage(), "read the brokers' config");
    return result.configs().stream()
        .filter(wanted)
        .map(config -> config.name())
        .collect(Collectors.toSet());
  }

  private static List<String> values(DescribeConfigs.Response.Result result, List<String> keys) {
    Map<String, String> all = new HashMap<>();
    result
        .configs()
        .forEach(config -> all.put(config.name(), Objects.requireNonNullElse(config.value(), "")));
    return keys.stream().map(key -> all.getOrDefault(key, "")).toList();
  }

  private static boolean isGone(short errorCode) {
    return errorCode == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code();
  }

  private static void check(IncrementalAlterConfigs.Response response, String resource) {
    for (var result : response.responses()) {
      if (!isGone(result.errorCode())) {
        ClusterException.check(
            result.errorCode(),
            result.errorMessage(),
            "change the config of " + resource + result.resourceName());
      }
    }
  }

  /** The change may never show, because another one can follow it. So a timeout is no failure. */
  private <T> void await(
      List<Integer> brokers, IntFunction<KafkaCall<?, T>> read, Predicate<T> showsChange) {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + PROPAGATION_MS;
    Map<Integer, KafkaCall<?, T>> behind = new TreeMap<>();
    brokers.forEach(id -> behind.put(id, read.apply(id)));
    while (true) {
      Map<Integer, T> responses = client.sendToEach(behind, false, down -> {});
      responses.values().removeIf(showsChange);
      behind.keySet().retainAll(responses.keySet());
      if (behind.isEmpty() || Clock.SYSTEM.monotonicMs() > deadlineMs) {
        return;
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ClusterException.unavailable("Castellan is shutting down.");
      }
    }
  }
}
