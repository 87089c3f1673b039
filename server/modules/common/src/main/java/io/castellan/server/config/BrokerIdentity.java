package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * The broker's id and rack.
 *
 * @param brokerId the configured id, or -1 to take it from meta.properties or generate it in
 *     ZooKeeper
 * @param generateId whether an id may be generated
 * @param reservedMaxId the highest id that may be configured; generated ids start above it
 * @param rack {@code broker.rack}, or null
 */
public record BrokerIdentity(
    int brokerId, boolean generateId, int reservedMaxId, @Nullable String rack) {
  static BrokerIdentity of(Settings settings) {
    int id = settings.getInt("broker.id");
    int nodeId = settings.getInt("node.id");
    if (id != nodeId) {
      throw new ConfigException(
          "node.id is "
              + nodeId
              + " but broker.id is "
              + id
              + ". Set only one of them, or both to the same value");
    }
    boolean generateId = settings.getBoolean("broker.id.generation.enable");
    int reservedMaxId = settings.getInt("reserved.broker.max.id");
    if (id < (generateId ? -1 : 0)) {
      throw new ConfigException(
          "broker.id: "
              + id
              + " is not a valid id. Use a number of at least 0"
              + (generateId ? ", or -1 to generate an id" : ""));
    }
    if (generateId && id > reservedMaxId) {
      throw new ConfigException(
          "broker.id: "
              + id
              + " is greater than reserved.broker.max.id ("
              + reservedMaxId
              + "), above which ids are generated. Use a lower id or raise reserved.broker.max.id");
    }
    return new BrokerIdentity(id, generateId, reservedMaxId, settings.getString("broker.rack"));
  }
}
