package io.castellan.zk.protocol;

import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's operation codes, which identify both client requests and transaction types.
 *
 * <p>{@link #NOTIFICATION} is never a request. {@link #ERROR} appears only as a transaction type
 * and in multi headers. {@link #DELETE_CONTAINER} and {@link #CREATE_SESSION} are issued only by
 * servers.
 */
public enum OpCode {
  /** A watch notification from the server; never a request. */
  NOTIFICATION(0),
  /** Creates a znode and returns its path. */
  CREATE(1),
  /** Deletes a znode. */
  DELETE(2),
  /** Returns a znode's stat and optionally sets a watch, even if the znode does not exist. */
  EXISTS(3),
  /** Returns a znode's data and stat. */
  GET_DATA(4),
  /** Sets a znode's data. */
  SET_DATA(5),
  /** Returns a znode's ACL. */
  GET_ACL(6),
  /** Sets a znode's ACL. */
  SET_ACL(7),
  /** Returns the names of a znode's children. */
  GET_CHILDREN(8),
  /** Waits until this server has caught up with the leader. */
  SYNC(9),
  /** Keeps a session alive. */
  PING(11),
  /** Returns a znode's stat and the names of its children. */
  GET_CHILDREN2(12),
  /** Checks a znode's version; valid only inside a multi. */
  CHECK(13),
  /** Applies several writes atomically. */
  MULTI(14),
  /** Creates a znode and returns its path and stat. */
  CREATE2(15),
  /** Changes the ensemble's configuration. */
  RECONFIG(16),
  /** Checks whether this connection has a watch on a path. */
  CHECK_WATCHES(17),
  /** Removes this connection's watches on a path. */
  REMOVE_WATCHES(18),
  /** Creates a container znode. */
  CREATE_CONTAINER(19),
  /** Deletes an empty container or an expired TTL znode; issued only by servers. */
  DELETE_CONTAINER(20),
  /** Creates a znode with a TTL. */
  CREATE_TTL(21),
  /** Performs several reads in one request, each with its own result. */
  MULTI_READ(22),
  /** Authenticates the connection with an additional identity. */
  AUTH(100),
  /** Restores the client's watches after a reconnect. */
  SET_WATCHES(101),
  /** Performs one step of a SASL exchange. */
  SASL(102),
  /** Lists the session's ephemeral znodes. */
  GET_EPHEMERALS(103),
  /** Counts all descendants of a znode. */
  GET_ALL_CHILDREN_NUMBER(104),
  /** Restores the client's watches after a reconnect, including persistent watches. */
  SET_WATCHES2(105),
  /** Adds a persistent watch. */
  ADD_WATCH(106),
  /** Lists the connection's authenticated identities. */
  WHO_AM_I(107),
  /**
   * Creates a session. Clients never send this code; the server derives it from their connect
   * request.
   */
  CREATE_SESSION(-10),
  /** Closes a session and deletes its ephemeral znodes. */
  CLOSE_SESSION(-11),
  /** The transaction type of a write that failed validation on the leader and changes nothing. */
  ERROR(-1);

  private static final int LOWEST = -11;
  private static final @Nullable OpCode[] BY_CODE = new @Nullable OpCode[107 - LOWEST + 1];

  static {
    for (OpCode op : values()) {
      BY_CODE[op.code - LOWEST] = op;
    }
  }

  private final int code;

  OpCode(int code) {
    this.code = code;
  }

  /** Returns the code of this operation, as used on the wire and in the transaction log. */
  public int code() {
    return code;
  }

  /** Returns the operation with the given code, or null if the code is unknown. */
  public static @Nullable OpCode fromCode(int code) {
    int index = code - LOWEST;
    return index >= 0 && index < BY_CODE.length ? BY_CODE[index] : null;
  }
}
