package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The transaction for a successful version check inside a multi. It changes nothing.
 *
 * @param version the znode's version
 */
public record CheckVersionTxn(String path, int version) implements Txn {
  public static CheckVersionTxn read(JuteReader reader) {
    return new CheckVersionTxn(reader.readString("path"), reader.readInt("version"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeString(path);
    writer.writeInt(version);
  }
}
