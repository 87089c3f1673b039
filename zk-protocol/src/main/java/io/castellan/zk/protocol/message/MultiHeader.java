package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The header that precedes each operation or result in a multi, and that also terminates the list.
 *
 * @param type the opcode, or -1 for an error result and for the terminator
 * @param done whether this header is the terminator
 * @param err the operation's error code in a response; -1 in a request and in the terminator
 */
record MultiHeader(int type, boolean done, int err) {
  static final MultiHeader END = new MultiHeader(-1, true, -1);

  static MultiHeader read(JuteReader reader) {
    return new MultiHeader(
        reader.readInt("multi type"),
        reader.readBoolean("multi done"),
        reader.readInt("multi err"));
  }

  void write(JuteWriter writer) {
    writer.writeInt(type);
    writer.writeBoolean(done);
    writer.writeInt(err);
  }
}
