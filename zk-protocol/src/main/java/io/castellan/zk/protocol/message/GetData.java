package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/** The getData operation (opcode 4), which returns a znode's data and stat. */
public final class GetData {
  private GetData() {}

  /**
   * The getData request.
   *
   * @param watch whether to set a data watch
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

  /** The getData response. */
  public record Response(byte @Nullable [] data, Stat stat) implements MultiResult {
    public static Response read(JuteReader reader) {
      return new Response(reader.readBuffer("data"), Stat.read(reader));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeBuffer(data);
      stat.write(writer);
    }
  }
}
