package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The transaction that deletes a znode, for both delete and deleteContainer. */
public record DeleteTxn(String path) implements Txn {
  public static DeleteTxn read(JuteReader reader) {
    return new DeleteTxn(reader.readString("path"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeString(path);
  }
}
