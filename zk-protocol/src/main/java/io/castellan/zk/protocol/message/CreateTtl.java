package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The createTTL operation (opcode 21), which creates a znode that the server deletes once its TTL
 * expires. It uses the response of {@link Create2}.
 */
public final class CreateTtl {
  private CreateTtl() {}

  /**
   * The createTTL request.
   *
   * @param path the requested path; a sequential znode has ten digits appended
   * @param flags the code of a {@link io.castellan.zk.protocol.CreateMode}
   * @param ttlMs the time after which the znode is deleted if it is unmodified and has no children
   */
  public record Request(String path, byte @Nullable [] data, List<Acl> acl, int flags, long ttlMs)
      implements MultiOp {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readStringOrMarker("path"),
          reader.readBuffer("data"),
          Acl.readList(reader),
          reader.readInt("flags"),
          reader.readLong("ttl"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeBuffer(data);
      Acl.writeList(acl, writer);
      writer.writeInt(flags);
      writer.writeLong(ttlMs);
    }
  }
}
