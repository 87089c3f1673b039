package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/** The getACL operation (opcode 6), which returns a znode's ACL and stat. */
public final class GetAcl {
  private GetAcl() {}

  /** The getACL request. */
  public record Request(String path) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readString("path"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
    }
  }

  /** The getACL response. */
  public record Response(List<Acl> acl, Stat stat) {
    public static Response read(JuteReader reader) {
      return new Response(Acl.readList(reader), Stat.read(reader));
    }

    public void write(JuteWriter writer) {
      Acl.writeList(acl, writer);
      stat.write(writer);
    }
  }
}
