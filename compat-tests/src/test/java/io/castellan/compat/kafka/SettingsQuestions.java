package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Metadata;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends DescribeConfigs requests for topics and brokers, and records the responses. */
@SuppressWarnings("NullAway") // the broker is expected to respond
final class SettingsQuestions {
  private static final byte TOPIC = 2;
  private static final byte BROKER = 4;
  private static final String NAME = "with-settings";

  private final MessageSession session;
  private final String brokerId;
  private final AnswerTable table = new AnswerTable();

  SettingsQuestions(MessageSession session) throws IOException {
    this.session = session;
    FreshTopics.create(session, Map.of(NAME, Map.of("cleanup.policy", "compact")), 1);
    this.brokerId =
        String.valueOf(
            session
                .ask(
                    ApiKey.METADATA,
                    1,
                    new Metadata.Request(List.of(), true, false, false),
                    Metadata.Response.class)
                .controllerId());
  }

  void describe(int version) throws IOException {
    tell("of a topic", version, TOPIC, NAME, "cleanup.policy", "retention.ms", "no.such");
    tell("inherited", version, TOPIC, NAME, "max.message.bytes", "min.insync.replicas");
    tell("of an unknown topic", version, TOPIC, "unknown", "cleanup.policy");
    tell("of a broker", version, BROKER, brokerId, "message.max.bytes", "log.roll.ms");
    tell("of all brokers", version, BROKER, "", "message.max.bytes");
    tell("of another broker", version, BROKER, "77", "message.max.bytes");
    for (String broker : List.of(brokerId, "")) {
      int all = ask(version, BROKER, broker, null).configs().size();
      int none = ask(version, BROKER, broker, List.of()).configs().size();
      table.say("DescribeConfigs, no keys of '" + broker + "'", version, "all=" + (none == all));
    }
  }

  private void tell(String what, int version, byte type, String name, String... keys)
      throws IOException {
    DescribeConfigs.Response.Result result = ask(version, type, name, List.of(keys));
    StringBuilder told = new StringBuilder();
    told.append(result.errorCode()).append(' ').append(result.errorMessage());
    result.configs().stream()
        .map(String::valueOf)
        .sorted()
        .forEach(one -> told.append("\n    ").append(one));
    // Ignore isDefault, which 3.9.2 sets to false for every value; only later API versions report
    // defaults.
    String text = told.toString().replaceAll("isDefault=\\w+, ", "");
    table.say("DescribeConfigs, " + what, version, text);
  }

  /**
   * Describes a resource without documentation strings, whose wording differs between the servers.
   */
  private DescribeConfigs.Response.Result ask(
      int version, byte type, String name, @Nullable List<String> keys) throws IOException {
    return session
        .ask(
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

  String told() {
    return table.toString();
  }
}
