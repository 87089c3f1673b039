package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The delete operation (opcode 2), which deletes a znode that has no children. */
public final class Delete {
  private Delete() {}

  /**
   * The delete request.
   *
   * @param version the expected version, or -1 to match any
   */
  public record Request(String path, int version) implements MultiOp {
    public static Request read(JuteReader reader) {
      return new Request(reader.readStringOrMarker("path"), reader.readInt("version"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeInt(version);
    }
  }

  /** The empty result of a successful delete in a multi. */
  public record Response() implements MultiResult {
    @Override
    public void write(JuteWriter writer) {}
  }
}
