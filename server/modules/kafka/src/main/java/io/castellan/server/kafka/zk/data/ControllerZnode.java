package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import org.jspecify.annotations.Nullable;

/**
 * The ephemeral znode {@code /controller}, whose owner is the controller.
 *
 * @param timestampMs the election time
 * @param kraftControllerEpoch 0 or more if a KRaft controller holds the znode during a migration
 *     (KIP-866), otherwise -1
 */
public record ControllerZnode(int brokerId, long timestampMs, int kraftControllerEpoch) {
  public static final String PATH = "/controller";

  /** Returns why a broker cannot work with this controller, or null if it can. */
  public @Nullable String refusal() {
    return kraftControllerEpoch < 0
        ? null
        : PATH
            + ": KRaft controller "
            + brokerId
            + " has taken over the cluster in a migration from ZooKeeper, which Castellan does not"
            + " support. Run Apache Kafka on this broker, or revert the migration";
  }

  /** Encodes the {@code /controller} znode in format version 2. */
  public byte[] encode() {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 2);
      json.writeNumberField("brokerid", brokerId);
      json.writeStringField("timestamp", Long.toString(timestampMs));
      json.writeNumberField("kraftControllerEpoch", kraftControllerEpoch);
    });
  }

  /** Parses the {@code /controller} znode in any of its format versions. */
  public static ControllerZnode decode(byte @Nullable [] data) {
    ZnodeJsonObject json = ZnodeJsonObject.parse(PATH, data);
    return new ControllerZnode(
        json.intValue("brokerid"),
        json.has("timestamp") ? json.longValue("timestamp") : -1,
        json.intOr("kraftControllerEpoch", -1));
  }
}
