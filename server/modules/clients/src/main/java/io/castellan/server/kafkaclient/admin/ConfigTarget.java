package io.castellan.server.kafkaclient.admin;

import io.castellan.server.config.dynamic.ConfigSource;
import java.util.Locale;

/**
 * A resource that has a config: a topic, a group, a broker, its loggers, or the brokers' defaults.
 */
public record ConfigTarget(Type type, String name) {
  public static final ConfigTarget ALL_BROKERS = new ConfigTarget(Type.BROKER, "");

  /** The kind of a resource. */
  public enum Type {
    TOPIC(2),
    BROKER(4),
    LOGGERS(8),
    GROUP(32);

    private final byte code;

    Type(int code) {
      this.code = (byte) code;
    }

    public byte code() {
      return code;
    }
  }

  public static ConfigTarget topic(String name) {
    return new ConfigTarget(Type.TOPIC, name);
  }

  public static ConfigTarget group(String id) {
    return new ConfigTarget(Type.GROUP, id);
  }

  public static ConfigTarget broker(int id) {
    return new ConfigTarget(Type.BROKER, Integer.toString(id));
  }

  public static ConfigTarget loggers(int brokerId) {
    return new ConfigTarget(Type.LOGGERS, Integer.toString(brokerId));
  }

  /** Returns whether only the broker that it names can describe this resource. */
  boolean isOfOneBroker() {
    return type == Type.LOGGERS || ownSource() == ConfigSource.DYNAMIC_BROKER;
  }

  /** Returns the source of the values that are set on this resource, and not inherited. */
  public ConfigSource ownSource() {
    return switch (type) {
      case TOPIC -> ConfigSource.TOPIC;
      case LOGGERS -> ConfigSource.BROKER_LOGGER;
      case GROUP -> ConfigSource.GROUP;
      case BROKER -> name.isEmpty() ? ConfigSource.DYNAMIC_DEFAULT : ConfigSource.DYNAMIC_BROKER;
    };
  }

  @Override
  public String toString() {
    if (type == Type.LOGGERS) {
      return "the loggers of broker " + name;
    }
    return equals(ALL_BROKERS) ? "all brokers" : type.name().toLowerCase(Locale.ROOT) + " " + name;
  }
}
