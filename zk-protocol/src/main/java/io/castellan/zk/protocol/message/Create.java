package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The create operation (opcode 1), which creates a znode. createContainer (opcode 19) uses the same
 * request and the response of {@link Create2}.
 */
public final class Create {
  private Create() {}

  /**
   * The create request.
   *
   * @param path the requested path; a sequential znode has ten digits appended
   * @param flags the code of a {@link io.castellan.zk.protocol.CreateMode}
   */
  public record Request(String path, byte @Nullable [] data, List<Acl> acl, int flags)
      implements MultiOp {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readStringOrMarker("path"),
          reader.readBuffer("data"),
          Acl.readList(reader),
          reader.readInt("flags"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeBuffer(data);
      Acl.writeList(acl, writer);
      writer.writeInt(flags);
    }
  }

  /**
   * The create response.
   *
   * @param path the path of the new znode, including any sequence number
   */
  public record Response(String path) implements MultiResult {
    public static Response read(JuteReader reader) {
      return new Response(reader.readString("path"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
    }
  }
}
