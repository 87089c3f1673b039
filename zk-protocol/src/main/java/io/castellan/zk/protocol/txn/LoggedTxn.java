package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * A complete transaction, as stored in the log and sent in a proposal: its header, its body and the
 * expected data tree digest.
 *
 * @param digest the digest after the transaction, or null if the writer omitted it, which is always
 *     allowed
 */
public record LoggedTxn(TxnHeader header, Txn txn, @Nullable TxnDigest digest) {
  public long zxid() {
    return header.zxid();
  }

  /** Reads a transaction. Trailing bytes that are too few to be a digest are ignored. */
  public static LoggedTxn read(JuteReader reader) {
    TxnHeader header = TxnHeader.read(reader);
    Txn txn = Txn.read(header.type(), reader);
    TxnDigest digest = reader.remaining() >= TxnDigest.BYTES ? TxnDigest.read(reader) : null;
    return new LoggedTxn(header, txn, digest);
  }

  public void write(JuteWriter writer) {
    header.write(writer);
    txn.write(writer);
    if (digest != null) {
      digest.write(writer);
    }
  }
}
