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
   * Reads the body of a closeSession transaction, if it has one. A transaction without a body may
   * be followed directly by a 12-byte digest, plus up to three trailing bytes in a log. The
   * digest's version field, 2, would then look like the path count of a body. The reader tells the
   * two cases apart by size: two paths of at least two characters each do not fit in 12 to 15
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
