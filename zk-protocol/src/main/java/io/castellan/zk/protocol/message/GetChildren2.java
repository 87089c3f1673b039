package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/** The getChildren2 operation (opcode 12), which lists a znode's children and returns its stat. */
public final class GetChildren2 {
  private GetChildren2() {}

  /**
   * The getChildren2 request.
   *
   * @param watch whether to set a child watch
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

  /**
   * The getChildren2 response.
   *
   * @param children the children's names (not full paths), in no particular order
   * @param stat the parent znode's stat
   */
  public record Response(List<String> children, Stat stat) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readStrings("children"), Stat.read(reader));
    }

    public void write(JuteWriter writer) {
      writer.writeStrings(children);
      stat.write(writer);
    }
  }
}
