package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that closes a session.
 *
 * @param pathsToDelete the session's ephemeral znodes, or null if the transaction has no body, as
 *     before 3.6 (ZOOKEEPER-3145). If null, the znodes that the session owns when the transaction
 *     is applied are deleted
 */
public record CloseSessionTxn(@Nullable List<String> pathsToDelete) implements Txn {
  /**
   * Reads the body of a closeSession transaction, which older releases omit. Without a body, the
   * next bytes may be a 12-byte digest, followed in a log by up to three trailing bytes. The digest
   * starts with its version, 2, which looks like the path count of a body. The reader tells them
   * apart by size: a body with two paths of at least two characters each cannot fit in 12 to 15
   * bytes.
   */
  static CloseSessionTxn read(JuteReader reader) {
    int remaining = reader.remaining();
    boolean missing =
        remaining < Integer.BYTES
            || (remaining < TxnDigest.BYTES + Integer.BYTES
                && remaining >= TxnDigest.BYTES
                && reader.peekInt("paths2Delete count") == TxnDigest.VERSION);
    return new CloseSessionTxn(
        missing
            ? null
            : reader.readList("paths2Delete", Integer.BYTES, r -> r.readString("paths2Delete")));
  }

  @Override
  public void write(JuteWriter writer) {
    if (pathsToDelete != null) {
      writer.writeStrings(pathsToDelete);
    }
  }
}
