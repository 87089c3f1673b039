package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The getAllChildrenNumber operation (opcode 104), which counts all descendants of a znode. */
public final class GetAllChildrenNumber {
  private GetAllChildrenNumber() {}

  /** The getAllChildrenNumber request. */
  public record Request(String path) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readString("path"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(path);
    }
  }

  /**
   * The getAllChildrenNumber response.
   *
   * @param totalNumber the number of descendants at any depth
   */
  public record Response(int totalNumber) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readInt("totalNumber"));
    }

    public void write(JuteWriter writer) {
      writer.writeInt(totalNumber);
    }
  }
}
