package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Metadata;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends DescribeConfigs requests for topics and brokers, and records the responses. */
final class DescribeConfigsTestCases {
  private static final byte TOPIC = 2;
  private static final byte BROKER = 4;
  private static final String TOPIC_NAME = "with-settings";

  private final RawKafkaConnection connection;
  private final String brokerId;
  private final ApiResponseTranscript table = new ApiResponseTranscript();

  DescribeConfigsTestCases(RawKafkaConnection connection) throws IOException {
    this.connection = connection;
    RawProtocolTopicCreator.create(
        connection, Map.of(TOPIC_NAME, Map.of("cleanup.policy", "compact")), 1);
    this.brokerId =
        String.valueOf(
            connection
                .sendAndReceive(
                    ApiKey.METADATA,
                    1,
                    new Metadata.Request(List.of(), true, false, false),
                    Metadata.Response.class)
                .controllerId());
  }

  void describe(int version) throws IOException {
    describeAndRecord(
        "of a topic", version, TOPIC, TOPIC_NAME, "cleanup.policy", "retention.ms", "no.such");
    describeAndRecord(
        "inherited", version, TOPIC, TOPIC_NAME, "max.message.bytes", "segment.index.bytes");
    describeAndRecord("of an unknown topic", version, TOPIC, "unknown", "cleanup.policy");
    describeAndRecord("of a broker", version, BROKER, brokerId, "message.max.bytes", "log.roll.ms");
    describeAndRecord("of all brokers", version, BROKER, "", "message.max.bytes");
    describeAndRecord("of another broker", version, BROKER, "77", "message.max.bytes");
    for (String broker : List.of(brokerId, "")) {
      int all = describeConfigs(version, BROKER, broker, null).configs().size();
      int none = describeConfigs(version, BROKER, broker, List.of()).configs().size();
      table.add("DescribeConfigs, no keys of '" + broker + "'", version, "all=" + (none == all));
    }
  }

  private void describeAndRecord(
      String scenario, int version, byte type, String name, String... keys) throws IOException {
    DescribeConfigs.Response.Result result = describeConfigs(version, type, name, List.of(keys));
    StringBuilder description = new StringBuilder();
    description.append(result.errorCode()).append(' ').append(result.errorMessage());
    result.configs().stream()
        .map(String::valueOf)
        .sorted()
        .forEach(entry -> description.append("\n    ").append(entry));
    // Leave isDefault out of the comparison. Apache Kafka 3.9.2 sets it to false for every config,
    // and reports defaults only in later DescribeConfigs versions.
    String text = description.toString().replaceAll("isDefault=\\w+, ", "");
    table.add("DescribeConfigs, " + scenario, version, text);
  }

  /**
   * Sends DescribeConfigs for one resource. It does not request documentation strings, because
   * their wording differs between Apache Kafka and Castellan.
   */
  private DescribeConfigs.Response.Result describeConfigs(
      int version, byte type, String name, @Nullable List<String> keys) throws IOException {
    return connection
        .sendAndReceive(
            ApiKey.DESCRIBE_CONFIGS,
            version,
            new DescribeConfigs.Request(
                List.of(new DescribeConfigs.Request.Resource(type, name, keys)),
                version > 0,
                false),
            DescribeConfigs.Response.class)
        .results()
        .get(0);
  }

  String transcript() {
    return table.toString();
  }
}
