package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The header of every watch event, and of every response except the connect response.
 *
 * @param xid the xid of the request, or {@link #NOTIFICATION_XID}
 * @param zxid the last zxid that the responding server has applied
 * @param err the code of a {@link io.castellan.zk.protocol.KeeperError}; the response has a body
 *     only if it is 0
 */
public record ReplyHeader(int xid, long zxid, int err) {
  /** The xid of watch events. */
  public static final int NOTIFICATION_XID = -1;

  /** The serialized size of a reply header. */
  public static final int BYTES = 16;

  public static ReplyHeader read(JuteReader reader) {
    return new ReplyHeader(reader.readInt("xid"), reader.readLong("zxid"), reader.readInt("err"));
  }

  public void write(JuteWriter writer) {
    writer.writeInt(xid);
    writer.writeLong(zxid);
    writer.writeInt(err);
  }
}
