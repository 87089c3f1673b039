package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The exists operation (opcode 3), which returns a znode's stat if the znode exists. */
public final class Exists {
  private Exists() {}

  /**
   * The exists request.
   *
   * @param watch whether to set a watch, even if the znode does not exist
   */
  public record Request(String path, boolean watch) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readString("path"), reader.readBoolean("watch"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeBoolean(watch);
    }
  }

  /** The exists response. */
  public record Response(Stat stat) {
    public static Response read(JuteReader reader) {
      return new Response(Stat.read(reader));
    }

    public void write(JuteWriter writer) {
      stat.write(writer);
    }
  }
}
