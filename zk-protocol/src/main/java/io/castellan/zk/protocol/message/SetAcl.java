package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/** The setACL operation (opcode 7), which replaces a znode's ACL. */
public final class SetAcl {
  private SetAcl() {}

  /**
   * The setACL request.
   *
   * @param version the expected ACL version (aversion), or -1 to match any
   */
  public record Request(String path, List<Acl> acl, int version) {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readStringOrMarker("path"), Acl.readList(reader), reader.readInt("version"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
      Acl.writeList(acl, writer);
      writer.writeInt(version);
    }
  }

  /**
   * The setACL response.
   *
   * @param stat the znode's stat after the change
   */
  public record Response(Stat stat) {
    public static Response read(JuteReader reader) {
      return new Response(Stat.read(reader));
    }

    public void write(JuteWriter writer) {
      stat.write(writer);
    }
  }
}
