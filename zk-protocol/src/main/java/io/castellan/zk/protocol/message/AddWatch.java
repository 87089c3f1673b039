package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The addWatch operation (opcode 106), which adds a persistent watch. */
public final class AddWatch {
  private AddWatch() {}

  /**
   * The addWatch request.
   *
   * @param mode 0 for a persistent watch, 1 for a persistent recursive watch
   */
  public record Request(String path, int mode) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readStringOrMarker("path"), reader.readInt("mode"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeInt(mode);
    }
  }

  /**
   * The response to a successful addWatch.
   *
   * @param err always 0
   */
  public record Response(int err) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readInt("err"));
    }

    public void write(JuteWriter writer) {
      writer.writeInt(err);
    }
  }
}
