package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The deleteContainer operation (opcode 20), which deletes an empty container or an expired TTL
 * znode. Only servers may issue it.
 */
public final class DeleteContainer {
  private DeleteContainer() {}

  /** The deleteContainer request. */
  public record Request(String path) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readString("path"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
    }
  }
}
