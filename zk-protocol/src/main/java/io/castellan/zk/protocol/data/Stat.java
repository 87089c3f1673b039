package io.castellan.zk.protocol.data;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * A znode's metadata as returned to clients.
 *
 * @param czxid the zxid of the transaction that created the znode
 * @param mzxid the zxid of the last data change
 * @param ctimeMs the creation time, from the leader's wall clock
 * @param mtimeMs the time of the last data change, from the leader's wall clock
 * @param version the number of data changes
 * @param cversion the number of child creations and deletions
 * @param aversion the number of ACL changes
 * @param ephemeralOwner the id of the owning session, or 0 if the znode is not ephemeral
 * @param dataLength the size of the data in bytes
 * @param pzxid the zxid of the last child creation or deletion
 */
public record Stat(
    long czxid,
    long mzxid,
    long ctimeMs,
    long mtimeMs,
    int version,
    int cversion,
    int aversion,
    long ephemeralOwner,
    int dataLength,
    int numChildren,
    long pzxid) {
  /** The serialized size of a stat. */
  public static final int BYTES = 68;

  public static Stat read(JuteReader reader) {
    return new Stat(
        reader.readLong("czxid"),
        reader.readLong("mzxid"),
        reader.readLong("ctime"),
        reader.readLong("mtime"),
        reader.readInt("version"),
        reader.readInt("cversion"),
        reader.readInt("aversion"),
        reader.readLong("ephemeralOwner"),
        reader.readInt("dataLength"),
        reader.readInt("numChildren"),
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
    writer.writeInt(dataLength);
    writer.writeInt(numChildren);
    writer.writeLong(pzxid);
  }
}
