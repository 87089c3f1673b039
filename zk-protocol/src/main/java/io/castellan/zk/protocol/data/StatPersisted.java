package io.castellan.zk.protocol.data;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * A znode's metadata as stored. Two fields differ from the client-visible {@link Stat}: {@code
 * cversion} counts only child creations, so it never decreases, and {@code ephemeralOwner} also
 * encodes the znode's type.
 *
 * @param czxid the zxid of the transaction that created the znode
 * @param mzxid the zxid of the last data change
 * @param ctimeMs the creation time, from the leader's wall clock
 * @param mtimeMs the time of the last data change, from the leader's wall clock
 * @param version the number of data changes
 * @param cversion the number of child creations
 * @param aversion the number of ACL changes
 * @param ephemeralOwner the id of the owning session, 0 for a persistent znode, {@link
 *     Long#MIN_VALUE} for a container, or an encoded TTL
 * @param pzxid the zxid of the last child creation or deletion
 */
public record StatPersisted(
    long czxid,
    long mzxid,
    long ctimeMs,
    long mtimeMs,
    int version,
    int cversion,
    int aversion,
    long ephemeralOwner,
    long pzxid) {
  /** The serialized size of a persisted stat. */
  public static final int BYTES = 60;

  public static StatPersisted read(JuteReader reader) {
    return new StatPersisted(
        reader.readLong("czxid"),
        reader.readLong("mzxid"),
        reader.readLong("ctime"),
        reader.readLong("mtime"),
        reader.readInt("version"),
        reader.readInt("cversion"),
        reader.readInt("aversion"),
        reader.readLong("ephemeralOwner"),
        reader.readLong("pzxid"));
  }

  public void write(JuteWriter writer) {
    writer.writeLong(czxid);
    writer.writeLong(mzxid);
    writer.writeLong(ctimeMs);
    writer.writeLong(mtimeMs);
    writer.writeInt(version);
    writer.writeInt(cversion);
    writer.writeInt(aversion);
    writer.writeLong(ephemeralOwner);
    writer.writeLong(pzxid);
  }
}
