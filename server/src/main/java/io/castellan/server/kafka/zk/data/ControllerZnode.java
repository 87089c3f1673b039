package io.castellan.server.kafka.zk.data;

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

  /** Encodes the {@code /controller} znode in format version 2. */
  public byte[] encode() {
    return ZnodeJsonWriter.writeObject(
        json -> {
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
