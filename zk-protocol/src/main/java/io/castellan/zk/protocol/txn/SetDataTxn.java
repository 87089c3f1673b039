package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that replaces a znode's data, for both setData and reconfig.
 *
 * @param version the znode's new version, not the version that the request expected
 */
public record SetDataTxn(String path, byte @Nullable [] data, int version) implements Txn {
  public static SetDataTxn read(JuteReader reader) {
    return new SetDataTxn(
        reader.readString("path"), reader.readBuffer("data"), reader.readInt("version"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeString(path);
    writer.writeBuffer(data);
    writer.writeInt(version);
  }
}
