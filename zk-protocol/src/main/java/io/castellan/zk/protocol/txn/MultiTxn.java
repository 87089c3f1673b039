package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/**
 * The transaction that applies several operations under one zxid. If any part is an {@link
 * ErrorTxn}, the multi failed and no part is applied.
 *
 * @param parts the sub-transactions, in execution order
 */
public record MultiTxn(List<Part> parts) implements Txn {
  /**
   * One sub-transaction of a multi.
   *
   * @param type its opcode
   */
  public record Part(int type, Txn txn) {
    private static final int MIN_BYTES = 8;

    private static Part read(JuteReader reader) {
      int type = reader.readInt("multi txn type");
      // A multi transaction must not contain another multi. Rejecting one also bounds the recursion
      // depth of this reader.
      if (type == OpCode.MULTI.code()) {
        throw JuteException.of("multi txn type", type, "any type except multi");
      }
      return new Part(type, Txn.read(type, reader.readNested("multi txn data")));
    }

    private void write(JuteWriter writer) {
      writer.writeInt(type);
      int mark = writer.beginLength();
      txn.write(writer);
      writer.endLength(mark);
    }
  }

  static MultiTxn read(JuteReader reader) {
    return new MultiTxn(reader.readList("multi txns", Part.MIN_BYTES, Part::read));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeList(parts, Part::write);
  }
}
