package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterConfigsResource;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A topic or a broker whose config can be described and changed.
 *
 * @param name the topic's name, the broker's id, or empty for the defaults of all brokers
 */
public record ConfigResource(Type type, String name) {
  private static final byte SET = 0;
  private static final byte DELETE = 1;

  /** Marks the descriptions in the key tables that are not true of Apache Kafka. */
  private static final Pattern CASTELLAN_ONLY =
      Pattern.compile("(?i)castellan|stops the start|event loop");

  /** The kind of a config resource, with its id in the Kafka protocol. */
  public enum Type {
    TOPIC(2),
    BROKER(4);

    private final byte id;

    Type(int id) {
      this.id = (byte) id;
    }
  }

  /** Where the value of a config key comes from. */
  public enum Source {
    TOPIC,
    DYNAMIC_BROKER,
    DYNAMIC_CLUSTER,
    CONFIG_FILE,
    DEFAULT;

    static Source forId(byte id) {
      return switch (id) {
        case 1 -> TOPIC;
        case 2 -> DYNAMIC_BROKER;
        case 3 -> DYNAMIC_CLUSTER;
        case 4 -> CONFIG_FILE;
        default -> DEFAULT;
      };
    }
  }

  /**
   * One config key with its effective value.
   *
   * @param value null if the key is unset or sensitive
   * @param documentation as the broker reports it
   * @param readableValue a duration or size with its unit, such as {@code 7 d}
   * @param help what the key does, in a sentence or two
   */
  public record ConfigEntry(
      String name,
      @Nullable String value,
      Source source,
      boolean readOnly,
      boolean sensitive,
      @Nullable String documentation,
      @Nullable String readableValue,
      @Nullable String help) {}

  /** Returns the config resource that identifies a topic. */
  public static ConfigResource topic(String name) {
    return new ConfigResource(Type.TOPIC, name);
  }

  /** Returns the config resource that identifies a broker. */
  public static ConfigResource broker(int id) {
    return new ConfigResource(Type.BROKER, Integer.toString(id));
  }

  /** Returns all config keys of this resource, sorted by name. */
  public List<ConfigEntry> describe(KafkaClusterClient kafka) {
    List<DescribeConfigs.Request.Resource> resources =
        List.of(new DescribeConfigs.Request.Resource(type.id, name, null));
    DescribeConfigs.Response.Result result =
        send(
                kafka,
                KafkaCall.byVersion(
                        version -> new DescribeConfigs.Request(resources, false, version >= 3),
                        DescribeConfigs.Response.class)
                    .since(1))
            .results()
            .get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "describe the config of " + this);
    return result.configs().stream()
        .map(
            config ->
                new ConfigEntry(
                    config.name(),
                    config.isSensitive() ? null : config.value(),
                    Source.forId(config.configSource()),
                    config.readOnly(),
                    config.isSensitive(),
                    config.documentation(),
                    config.isSensitive()
                        ? null
                        : ConfigUnits.toReadable(config.name(), config.value()),
                    help(config.name(), config.documentation())))
        .sorted(Comparator.comparing(ConfigEntry::name))
        .toList();
  }

  /** Uses Castellan's descriptions for any broker, because Apache's are long and contain HTML. */
  private @Nullable String help(String name, @Nullable String documentation) {
    ConfigKey key =
        type == Type.TOPIC
            ? ConfigTable.topic().find(name)
            : ConfigTable.broker().find(Settings.withoutListener(name));
    if (key == null) {
      return null;
    }
    boolean applies =
        key.meaning().equals(documentation) || !CASTELLAN_ONLY.matcher(key.meaning()).find();
    return applies ? key.meaning() : null;
  }

  /** Sets a config key to a value that may have a unit, or removes it if that is null. */
  public void alter(KafkaClusterClient kafka, String key, @Nullable String text) {
    String value = text == null ? null : ConfigUnits.toPlain(key, text);
    AlterableConfig change = new AlterableConfig(key, value == null ? DELETE : SET, value);
    IncrementalAlterConfigs.Request request =
        new IncrementalAlterConfigs.Request(
            List.of(new AlterConfigsResource(type.id, name, List.of(change))), false);
    IncrementalAlterConfigs.Response.AlterConfigsResourceResponse result =
        send(kafka, KafkaCall.of(request, IncrementalAlterConfigs.Response.class))
            .responses()
            .get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "change " + key + " of " + this);
    MetadataPropagationWaiter.await(() -> hasValue(kafka, key, value));
  }

  private boolean hasValue(KafkaClusterClient kafka, String key, @Nullable String value) {
    for (ConfigEntry entry : describe(kafka)) {
      if (entry.name().equals(key) && isSetHere(entry)) {
        return value != null && (entry.sensitive() || value.equals(entry.value()));
      }
    }
    return value == null;
  }

  /** Returns whether a value is set on this resource itself, and not inherited. */
  public boolean isSetHere(ConfigEntry entry) {
    return entry.source()
        == (type == Type.TOPIC
            ? Source.TOPIC
            : name.isEmpty() ? Source.DYNAMIC_CLUSTER : Source.DYNAMIC_BROKER);
  }

  /**
   * Sends a config request. A request for one broker's config goes to that broker, because no other
   * broker can serve it.
   */
  private <T> T send(KafkaClusterClient kafka, KafkaCall<?, T> call) {
    return type == Type.BROKER && !name.isEmpty()
        ? kafka.send(Integer.parseInt(name), call)
        : kafka.sendToAnyBroker(call);
  }

  @Override
  public String toString() {
    return name.isEmpty() ? "all brokers" : type.name().toLowerCase(Locale.ROOT) + " " + name;
  }
}
