package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Apache Kafka's clients in a {@link ClientPod}. A failure is an {@link IllegalStateException}. */
record ChartClient(ClientPod pod, Map<String, String> settings) {
  ChartClient with(String key, String value) {
    Map<String, String> changed = new HashMap<>(settings);
    changed.put(key, value);
    return new ChartClient(pod, changed);
  }

  ChartClient without(String keyPrefix) {
    Map<String, String> changed = new HashMap<>(settings);
    changed.keySet().removeIf(key -> key.startsWith(keyPrefix));
    return new ChartClient(pod, changed);
  }

  ChartClient at(String bootstrapServers) {
    return with("bootstrap.servers", bootstrapServers);
  }

  ChartClient as(String mechanism, String user, String password) {
    String module = mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram";
    return with("sasl.mechanism", mechanism)
        .with(
            "sasl.jaas.config",
            "org.apache.kafka.common.security.%sLoginModule required username=\"%s\" password=\"%s\";"
                .formatted(module, user, password.replace("\\", "\\\\").replace("\"", "\\\"")));
  }

  /** Writes a line to a topic's first partition, with acks=all. */
  void produce(String topic, String value) {
    call("produce", topic + " " + value);
  }

  /** Returns all values of a topic, one partition after another. */
  List<String> consume(String topic) {
    return call("consume", topic).lines().toList();
  }

  void assertCannotRead(String topic, String exception) {
    String error = assertThrows(IllegalStateException.class, () -> consume(topic)).toString();
    assertTrue(error.contains(exception), error);
  }

  /** Returns "ID HOST:PORT RACK" for each broker, by id. */
  List<String> brokers() {
    return call("brokers", "").lines().toList();
  }

  /** Returns the ISR of each partition, in the form "[0, 1, 2]". */
  List<String> isrs(String topic) {
    return call("isrs", topic).lines().toList();
  }

  String call(String operation, String argument) {
    return pod.call(operation, argument, settings);
  }
}
