package io.castellan.server.config.dynamic;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a dynamic config belongs to. Names are as clients send them, and may contain any character.
 * A user's config holds both its quotas and its SCRAM credentials.
 *
 * @param client the client id, if this is one client of a user
 */
public record ConfigEntity(Type type, String name, @Nullable String client) {
  /**
   * The name of the default user, client id or address. It starts with an unpaired surrogate, which
   * UTF-8 cannot encode, so that no name from a client equals it.
   */
  public static final String DEFAULT = Character.MIN_HIGH_SURROGATE + "default";

  /** The cluster-wide broker config, whose name is empty in requests and records too. */
  public static final ConfigEntity ALL_BROKERS = Type.BROKER.named("");

  /** The kinds of entity. */
  public enum Type {
    TOPIC,
    BROKER,
    GROUP,
    CLIENT_METRICS,
    USER,
    CLIENT,
    IP;

    public ConfigEntity named(String name) {
      return new ConfigEntity(this, name, null);
    }
  }

  public static ConfigEntity topic(String name) {
    return Type.TOPIC.named(name);
  }

  public static ConfigEntity broker(String id) {
    return Type.BROKER.named(id);
  }

  public static ConfigEntity user(String name) {
    return Type.USER.named(name);
  }

  public boolean isTopic() {
    return type == Type.TOPIC;
  }

  public boolean isBroker() {
    return type == Type.BROKER;
  }

  /** Returns whether this is a user, and not one of its clients. */
  public boolean isUser() {
    return type == Type.USER && client == null;
  }

  /** Avoids the enum's identity hash, so that a snapshot has the same order in every JVM. */
  @Override
  public int hashCode() {
    return Objects.hash(type.name(), name, client);
  }

  @Override
  public String toString() {
    return (type
            + ":"
            + (name.isEmpty() ? DEFAULT : name)
            + (client == null ? "" : ",CLIENT:" + client))
        .replace(DEFAULT, "(default)");
  }
}
