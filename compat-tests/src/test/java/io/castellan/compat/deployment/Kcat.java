package io.castellan.compat.deployment;

import java.util.List;

/** A Kafka client on the host of a {@link ContainerNetwork}, for the topic "events". */
record Kcat(ExternalCommand command) {
  static Kcat of(ContainerNetwork network, String bootstrapServers) {
    return new Kcat(network.onHost("kcat", "-b", bootstrapServers));
  }

  Kcat with(String... properties) {
    ExternalCommand configured = command;
    for (String property : properties) {
      configured = configured.with("-X", property);
    }
    return new Kcat(configured);
  }

  void produce(String value) {
    command.with("-P", "-t", "events", "-X", "acks=all").withInput(value + "\n").output();
  }

  /** Returns the distinct values in sorted order. A retry may have written a value twice. */
  List<String> consume() {
    String values = command.with("-C", "-t", "events", "-e", "-q").output();
    return values.lines().distinct().sorted().toList();
  }

  ExternalCommand metadata() {
    return command.with("-L");
  }
}
