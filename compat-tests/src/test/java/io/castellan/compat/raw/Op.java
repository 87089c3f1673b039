package io.castellan.compat.raw;

/**
 * A hand-encoded ZooKeeper request.
 *
 * @param label the description shown in failure messages and result tables
 * @param xid a fixed xid, or {@link #NEXT} to use the connection's next xid
 * @param type the opcode
 * @param body the bytes after the request header
 * @param shape the layout of the response, with one letter per field; see {@link Answer}
 */
public record Op(String label, int xid, int type, byte[] body, String shape) {
  /** The xid value that selects the connection's next xid. */
  public static final int NEXT = 0;

  /** Creates a request that uses the connection's next xid. */
  public Op(String label, int type, Body body, String shape) {
    this(label, NEXT, type, body.bytes(), shape);
  }

  @Override
  public String toString() {
    return label;
  }
}
