package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The removeWatches operation (opcode 18), which removes this connection's watches on a path. */
public final class RemoveWatches {
  private RemoveWatches() {}

  /**
   * The removeWatches request.
   *
   * @param type the watcher type: 1 children, 2 data, 3 any, 4 persistent, 5 persistent recursive
   */
  public record Request(String path, int type) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readStringOrMarker("path"), reader.readInt("type"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeInt(type);
    }
  }
}
