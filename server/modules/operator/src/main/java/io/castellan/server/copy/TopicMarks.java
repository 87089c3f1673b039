package io.castellan.server.copy;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sets and removes {@code castellan.copy.of}, the mark with which a topic refuses other producers.
 */
public final class TopicMarks {
  private static final long PROPAGATION_MS = 10_000;

  private TopicMarks() {}

  /** Returns those of the topics that have a mark. */
  public static Set<String> marked(ClusterClient client, Collection<String> topics) {
    Set<String> marked = new HashSet<>();
    for (List<String> some : RequestBatches.of(topics, ClusterTopics.TOPICS_PER_REQUEST)) {
      client
          .sendToAnyBroker(ConfigCalls.describeTopics(some, List.of(TopicConfig.COPY_KEY)))
          .stream()
          .filter(config -> config.value(TopicConfig.COPY_KEY).isPresent())
          .forEach(config -> marked.add(config.target().name()));
    }
    return marked;
  }

  /** Makes the topics ordinary ones. */
  public static void release(ClusterClient client, Collection<String> topics)
      throws InterruptedException {
    set(client, topics, name -> null);
  }

  /** Returns once the brokers that respond have the change, or after some seconds. */
  static void set(
      ClusterClient client, Collection<String> topics, Function<String, @Nullable String> mark)
      throws InterruptedException {
    Map<String, List<ConfigEdit>> changes = new TreeMap<>();
    topics.forEach(
        name -> changes.put(name, List.of(new ConfigEdit(TopicConfig.COPY_KEY, mark.apply(name)))));
    Collection<String> failures = alter(client, changes).values();
    if (!failures.isEmpty()) {
      throw ClusterException.unavailable(failures.iterator().next());
    }
    Predicate<DescribedConfig> shows =
        config -> config.entries().isEmpty() == (mark.apply(config.target().name()) == null);
    new ChangeBarrier(client, PROPAGATION_MS, late -> {})
        .await(
            ConfigCalls.describeTopics(topics, List.of(TopicConfig.COPY_KEY)),
            configs -> configs.stream().allMatch(shows));
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  /** Changes topics' configs, and returns the reason for each that failed. */
  static Map<String, String> alter(ClusterClient client, Map<String, List<ConfigEdit>> changes) {
    Map<String, String> failures = new TreeMap<>();
    for (var some : RequestBatches.of(changes.entrySet(), ClusterTopics.TOPICS_PER_REQUEST)) {
      var edits = some.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
      var errors = client.sendToAnyBroker(ConfigCalls.alterTopics(edits, false));
      errors.values().removeIf(error -> !error.failed());
      errors.forEach((name, e) ->
          failures.put(name, e.describe("change the config of topic " + name + " in the target")));
    }
    return failures;
  }
}
