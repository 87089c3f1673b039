package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/** The setData operation (opcode 5), which replaces a znode's data. */
public final class SetData {
  private SetData() {}

  /**
   * The setData request.
   *
   * @param version the expected version, or -1 to match any
   */
  public record Request(String path, byte @Nullable [] data, int version) implements MultiOp {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readStringOrMarker("path"), reader.readBuffer("data"), reader.readInt("version"));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
      writer.writeBuffer(data);
      writer.writeInt(version);
    }
  }

  /**
   * The setData response.
   *
   * @param stat the znode's stat after the change
   */
  public record Response(Stat stat) implements MultiResult {
    public static Response read(JuteReader reader) {
      return new Response(Stat.read(reader));
    }

    @Override
    public void write(JuteWriter writer) {
      stat.write(writer);
    }
  }
}
