package io.castellan.server.copy;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import io.castellan.server.config.TopicConfig;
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
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sets and removes {@code castellan.copy.of}, the mark with which a topic refuses other producers.
 */
public final class TopicMarks {
  private static final long PROPAGATION_MS = 10_000;
  private static final long POLL_MS = 50;

  private TopicMarks() {}

  /** Makes the topics ordinary ones. */
  public static void release(ClusterClient client, Collection<String> topics)
      throws InterruptedException {
    set(client, topics, name -> null);
  }

  /** Returns once the brokers that respond have the change, or after some seconds. */
  static void set(
      ClusterClient client, Collection<String> topics, Function<String, @Nullable String> mark)
      throws InterruptedException {
    Map<String, List<AlterableConfig>> changes = new TreeMap<>();
    topics.forEach(
        name -> changes.put(name, List.of(change(TopicConfig.COPY_KEY, mark.apply(name)))));
    Collection<String> failures = alter(client, changes).values();
    if (!failures.isEmpty()) {
      throw ClusterException.unavailable(failures.iterator().next());
    }
    var applied =
        BulkConfigRequests.describe(
                BulkConfigRequests.TOPIC, List.copyOf(topics), List.of(TopicConfig.COPY_KEY))
            .map(
                response ->
                    response.results().stream()
                        .allMatch(
                            result ->
                                result.configs().isEmpty()
                                    == (mark.apply(result.resourceName()) == null)));
    Map<Integer, KafkaCall<?, Boolean>> calls = new HashMap<>();
    client.liveBrokers().forEach(broker -> calls.put(broker, applied));
    long deadlineMs = Clock.SYSTEM.monotonicMs() + PROPAGATION_MS;
    while (client.sendToEach(calls, false, down -> {}).containsValue(false)
        && Clock.SYSTEM.monotonicMs() < deadlineMs) {
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
  }

  /** Returns the operation that sets a key, or deletes it for null. */
  static AlterableConfig change(String key, @Nullable String value) {
    return new AlterableConfig(key, (byte) (value == null ? 1 : 0), value);
  }

  /** Changes topics' configs, and returns the reason for each that failed. */
  static Map<String, String> alter(
      ClusterClient client, Map<String, List<AlterableConfig>> changes) {
    Map<String, String> failures = new TreeMap<>();
    for (var some : RequestBatches.of(changes.entrySet(), ClusterTopics.TOPICS_PER_REQUEST)) {
      var resources =
          some.stream()
              .map(
                  each ->
                      new IncrementalAlterConfigs.Request.AlterConfigsResource(
                          BulkConfigRequests.TOPIC, each.getKey(), each.getValue()))
              .toList();
      for (var result :
          client
              .sendToAnyBroker(
                  KafkaCall.of(
                      new IncrementalAlterConfigs.Request(resources, false),
                      IncrementalAlterConfigs.Response.class))
              .responses()) {
        if (result.errorCode() != ErrorCode.NONE.code()) {
          failures.put(
              result.resourceName(),
              ClusterException.describe(
                  result.errorCode(),
                  result.errorMessage(),
                  "change the config of topic " + result.resourceName() + " in the target"));
        }
      }
    }
    return failures;
  }
}
