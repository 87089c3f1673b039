package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The sync operation (opcode 9), which completes once this server has applied all transactions that
 * the leader had committed.
 */
public final class Sync {
  private Sync() {}

  /**
   * The sync request.
   *
   * @param path any path; the znode need not exist
   */
  public record Request(String path) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readStringOrMarker("path"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
    }
  }

  /**
   * The sync response.
   *
   * @param path the path from the request
   */
  public record Response(String path) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readStringOrMarker("path"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
    }
  }
}
