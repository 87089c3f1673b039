package io.castellan.server.ops.health;

import java.util.Map;
import java.util.Set;

/**
 * The {@code min.insync.replicas} of some topics. A topic that sets none has that of each
 * partition's leader, and the brokers' values differ during a rolling change.
 *
 * @param byTopic as one broker describes it
 * @param inheriting the topics that set none
 * @param byBroker the values that those inherit
 */
public record MinIsrValues(
    Map<String, Integer> byTopic, Set<String> inheriting, Map<Integer, Integer> byBroker) {

  /** Returns the value that a leader applies, or 1 if the topic's is not known. */
  int of(String topic, int leader) {
    int described = byTopic.getOrDefault(topic, 1);
    return inheriting.contains(topic) ? byBroker.getOrDefault(leader, described) : described;
  }
}
