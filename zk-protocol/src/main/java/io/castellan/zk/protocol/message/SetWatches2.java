package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/** The setWatches2 operation (opcode 105), which extends setWatches with persistent watches. */
public final class SetWatches2 {
  private SetWatches2() {}

  /**
   * The setWatches2 request.
   *
   * @param relativeZxid the last zxid that the client has seen
   * @param dataWatches the paths with a data watch
   * @param existWatches the watched paths that did not exist
   * @param childWatches the paths with a child watch
   * @param persistentWatches the paths with a persistent watch
   * @param persistentRecursiveWatches the paths with a persistent recursive watch
   */
  public record Request(
      long relativeZxid,
      List<String> dataWatches,
      List<String> existWatches,
      List<String> childWatches,
      List<String> persistentWatches,
      List<String> persistentRecursiveWatches) {
    public static Request read(JuteReader reader) {
      return new Request(
          reader.readLong("relativeZxid"),
          reader.readStrings("dataWatches"),
          reader.readStrings("existWatches"),
          reader.readStrings("childWatches"),
          reader.readStrings("persistentWatches"),
          reader.readStrings("persistentRecursiveWatches"));
    }

    public void write(JuteWriter writer) {
      writer.writeLong(relativeZxid);
      writer.writeStrings(dataWatches);
      writer.writeStrings(existWatches);
      writer.writeStrings(childWatches);
      writer.writeStrings(persistentWatches);
      writer.writeStrings(persistentRecursiveWatches);
    }
  }
}
