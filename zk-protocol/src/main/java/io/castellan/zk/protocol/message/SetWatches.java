package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/**
 * The setWatches operation (opcode 101), which restores a client's watches after a reconnect and
 * triggers those whose events it missed.
 */
public final class SetWatches {
  private SetWatches() {}

  /**
   * The setWatches request.
   *
   * @param relativeZxid the last zxid that the client has seen
   * @param dataWatches the paths with a data watch
   * @param existWatches the watched paths that did not exist
   * @param childWatches the paths with a child watch
   */
  public record Request(
      long relativeZxid,
      List<String> dataWatches,
      List<String> existWatches,
      List<String> childWatches) {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readLong("relativeZxid"),
          reader.readStrings("dataWatches"),
          reader.readStrings("existWatches"),
          reader.readStrings("childWatches"));
    }

    public void write(JuteWriter writer) {
      writer.writeLong(relativeZxid);
      writer.writeStrings(dataWatches);
      writer.writeStrings(existWatches);
      writer.writeStrings(childWatches);
    }
  }
}
