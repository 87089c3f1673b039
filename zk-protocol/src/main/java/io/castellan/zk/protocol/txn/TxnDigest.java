package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The expected digest of the data tree after a transaction (ZOOKEEPER-3512).
 *
 * @param version the digest algorithm version; only digests with {@link #VERSION} can be compared
 * @param treeDigest the sum of the digests of all znodes
 */
public record TxnDigest(int version, long treeDigest) {
  /** The digest algorithm version used since ZooKeeper 3.6. */
  public static final int VERSION = 2;

  /** The serialized size of a digest. */
  public static final int BYTES = 12;

  public static TxnDigest read(JuteReader reader) {
    return new TxnDigest(reader.readInt("digest version"), reader.readLong("treeDigest"));
  }

  public void write(JuteWriter writer) {
    writer.writeInt(version);
    writer.writeLong(treeDigest);
  }
}
