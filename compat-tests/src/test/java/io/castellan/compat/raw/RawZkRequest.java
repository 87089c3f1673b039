package io.castellan.compat.raw;

/**
 * A hand-encoded ZooKeeper request.
 *
 * @param label the description shown in failure messages and result tables
 * @param xid a fixed xid, or {@link #NEXT_XID} to use the connection's next xid
 * @param type the opcode
 * @param body the bytes after the request header
 * @param layout the layout of the response, with one letter per field; see {@link RawZkResponse}
 */
public record RawZkRequest(String label, int xid, int type, byte[] body, String layout) {
  /** A placeholder xid that is replaced with the connection's next xid when the request is sent. */
  public static final int NEXT_XID = 0;

  /** Creates a request that uses the connection's next xid. */
  public RawZkRequest(String label, int type, JuteRequestBytesBuilder body, String layout) {
    this(label, NEXT_XID, type, body.bytes(), layout);
  }

  @Override
  public String toString() {
    return label;
  }
}
