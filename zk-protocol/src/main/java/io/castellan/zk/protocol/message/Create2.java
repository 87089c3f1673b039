package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The response shared by create2 (opcode 15), createContainer (19) and createTTL (21). The request
 * format of create2 and createContainer is in {@link Create}, and that of createTTL is in {@link
 * CreateTtl}.
 */
public final class Create2 {
  private Create2() {}

  /**
   * The create2 response.
   *
   * @param path the path of the new znode, including any sequence number
   * @param stat the new znode's stat
   */
  public record Response(String path, Stat stat) implements MultiResult {
    public static Response read(JuteReader reader) {
      return new Response(reader.readString("path"), Stat.read(reader));
    }

    @Override
    public void write(JuteWriter writer) {
      writer.writeString(path);
      stat.write(writer);
    }
  }
}
