package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/** The getChildren operation (opcode 8), which lists a znode's children. */
public final class GetChildren {
  private GetChildren() {}

  /**
   * The getChildren request.
   *
   * @param watch whether to set a child watch
   */
  public record Request(String path, boolean watch) implements MultiReadOp {
    public static Request read(JuteReader reader) {
      return new Request(reader.readStringOrMarker("path"), reader.readBoolean("watch"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeBoolean(watch);
    }
  }

  /**
   * The getChildren response.
   *
   * @param children the children's names (not full paths), in no particular order
   */
  public record Response(List<String> children) implements MultiResult {
    public static Response read(JuteReader reader) {
      return new Response(reader.readStrings("children"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeStrings(children);
    }
  }
}
