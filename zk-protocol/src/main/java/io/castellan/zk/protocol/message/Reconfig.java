package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/** The reconfig operation (opcode 16), which changes the membership of the ensemble. */
public final class Reconfig {
  private Reconfig() {}

  /**
   * The reconfig request.
   *
   * @param joiningServers comma-separated server specifications to add, or null
   * @param leavingServers comma-separated server ids to remove, or null
   * @param newMembers the complete new membership for a non-incremental reconfig, or null
   * @param curConfigId the expected config version, or -1 to match any
   */
  public record Request(
      @Nullable String joiningServers,
      @Nullable String leavingServers,
      @Nullable String newMembers,
      long curConfigId) {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readNullableString("joiningServers"),
          reader.readNullableString("leavingServers"),
          reader.readNullableString("newMembers"),
          reader.readLong("curConfigId"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(joiningServers);
      writer.writeString(leavingServers);
      writer.writeString(newMembers);
      writer.writeLong(curConfigId);
    }
  }

  /**
   * The reconfig response.
   *
   * @param data the text of the new configuration
   * @param stat the stat of the config znode
   */
  public record Response(byte @Nullable [] data, Stat stat) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readBuffer("data"), Stat.read(reader));
    }

    public void write(JuteWriter writer) {
      writer.writeBuffer(data);
      stat.write(writer);
    }
  }
}
