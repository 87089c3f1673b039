package io.castellan.zk.protocol.quorum;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * The payload of {@link PacketType#FOLLOWER_INFO} and {@link PacketType#OBSERVER_INFO}; Apache
 * ZooKeeper's {@code LearnerInfo}.
 *
 * <p>Successive releases appended fields: first the protocol version, and in 3.5 the config
 * version. Absent fields are null and are not written.
 *
 * @param serverId the learner's server id
 * @param protocolVersion {@link #ZAB_1_0} or later, or null from an older peer
 * @param configVersion the version of the learner's quorum configuration, or null from a 3.4 peer
 */
public record LearnerIntroduction(
    long serverId, @Nullable Integer protocolVersion, @Nullable Long configVersion) {
  /**
   * The Zab protocol version in which the new epoch is agreed before the learner is synchronized.
   */
  public static final int ZAB_1_0 = 0x10000;

  /**
   * Reads a LearnerInfo payload, with or without the fields that later ZooKeeper releases appended.
   */
  public static LearnerIntroduction read(JuteReader reader) {
    return new LearnerIntroduction(
        reader.readLong("serverid"),
        reader.remaining() > 0 ? reader.readInt("protocolVersion") : null,
        reader.remaining() > 0 ? reader.readLong("configVersion") : null);
  }

  public void write(JuteWriter writer) {
    writer.writeLong(serverId);
    if (protocolVersion != null) {
      writer.writeInt(protocolVersion);
      if (configVersion != null) {
        writer.writeLong(configVersion);
      }
    }
  }
}
