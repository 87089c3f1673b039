package io.castellan.server.ops.client;

import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A topic or a broker whose config can be described and changed. */
public record ConfigResource(ConfigTarget target) {

  /** Marks the descriptions in the key tables that are not true of Apache Kafka. */
  private static final Pattern CASTELLAN_ONLY =
      Pattern.compile("(?i)castellan|stops the start|event loop");

  /** Where the value of a config key comes from. */
  public enum Source {
    TOPIC,
    DYNAMIC_BROKER,
    DYNAMIC_CLUSTER,
    CONFIG_FILE,
    DEFAULT;

    static Source of(ConfigSource source) {
      return switch (source) {
        case TOPIC -> TOPIC;
        case DYNAMIC_BROKER -> DYNAMIC_BROKER;
        case DYNAMIC_DEFAULT -> DYNAMIC_CLUSTER;
        case STATIC_BROKER -> CONFIG_FILE;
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
    return new ConfigResource(ConfigTarget.topic(name));
  }

  /** Returns the config resource that identifies a broker. */
  public static ConfigResource broker(int id) {
    return new ConfigResource(ConfigTarget.broker(id));
  }

  /** Returns all config keys of this resource, sorted by name. */
  public List<ConfigEntry> describe(KafkaClusterClient kafka) {
    return kafka.configs().describe(target).entries().stream()
        .map(config ->
            new ConfigEntry(
                config.name(),
                config.sensitive() ? null : config.value(),
                Source.of(config.source()),
                config.readOnly(),
                config.sensitive(),
                config.documentation(),
                config.sensitive() ? null : ConfigUnits.toReadable(config.name(), config.value()),
                help(config.name(), config.documentation())))
        .sorted(Comparator.comparing(ConfigEntry::name))
        .toList();
  }

  /** Uses Castellan's descriptions for any broker, because Apache's are long and contain HTML. */
  private @Nullable String help(String name, @Nullable String documentation) {
    ConfigKey key =
        target.type() == ConfigTarget.Type.TOPIC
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
    var edit = new ConfigEdit(key, text == null ? null : ConfigUnits.toPlain(key, text));
    kafka.configs().alter(target, List.of(edit));
    kafka.briefBarrier().await(target, config -> config.error().failed() || config.shows(edit));
  }

  /** Returns whether a value is set on this resource itself, and not inherited. */
  public boolean isSetHere(ConfigEntry entry) {
    return entry.source() == Source.of(target.ownSource());
  }

  @Override
  public String toString() {
    return target.toString();
  }
}
