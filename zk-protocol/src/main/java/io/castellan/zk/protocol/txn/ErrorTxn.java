package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The transaction for a write that failed validation on the leader. It consumes a zxid but changes
 * nothing.
 *
 * @param err the code of a {@link KeeperError}
 */
public record ErrorTxn(int err) implements Txn {
  /** Returns the transaction for a request that failed with the given error. */
  public static ErrorTxn of(KeeperError error) {
    return new ErrorTxn(error.code());
  }

  public static ErrorTxn read(JuteReader reader) {
    return new ErrorTxn(reader.readInt("err"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeInt(err);
  }
}
