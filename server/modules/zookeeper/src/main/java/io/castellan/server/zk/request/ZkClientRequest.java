package io.castellan.server.zk.request;

import io.castellan.server.net.ResponseSlot;
import io.castellan.server.zk.txn.ZkWriteRequest.NoBody;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.CreateTtl;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetAcl;
import java.util.List;

/**
 * A decoded client request that is awaiting its response.
 *
 * @param xid the client's request id
 * @param handler the handler for the operation
 * @param body the request record that the handler decoded
 * @param reply the slot for the response
 * @param bytes the size of the frame
 * @param heapBytes the estimated heap that the request takes until it completes
 * @param arrivedNanos when the request was read, on the monotonic clock
 */
public record ZkClientRequest(
    int xid,
    OpCode op,
    ZkRequestHandler<?> handler,
    Object body,
    ResponseSlot reply,
    int bytes,
    long heapBytes,
    long arrivedNanos) {
  /** A write in flight has its transaction and its own version of the tree. */
  private static final int WRITE_BYTES = 1536;

  private static final int OPERATION_BYTES = 512;
  private static final int ACL_ENTRY_BYTES = 160;

  /** A short path takes this many times its encoded size once it is a string. */
  private static final int PATH_LIST_FACTOR = 8;

  public ZkClientRequest(
      int xid,
      OpCode op,
      ZkRequestHandler<?> handler,
      Object body,
      ResponseSlot reply,
      int bytes,
      long arrivedNanos) {
    this(xid, op, handler, body, reply, bytes, heapBytes(op, handler, body, bytes), arrivedNanos);
  }

  /** Returns this request with a handler that only responds with an error. */
  ZkClientRequest rejected(ZkRejectedRequestHandler rejection) {
    return new ZkClientRequest(
        xid, op, rejection, NoBody.INSTANCE, reply, bytes, heapBytes, arrivedNanos);
  }

  private static long heapBytes(OpCode op, ZkRequestHandler<?> handler, Object body, long bytes) {
    if (op == OpCode.SET_WATCHES || op == OpCode.SET_WATCHES2 || op == OpCode.MULTI_READ) {
      return bytes * PATH_LIST_FACTOR;
    }
    return handler instanceof ZkWriteRequestHandler ? bytes + WRITE_BYTES + partBytes(body) : bytes;
  }

  private static long partBytes(Object body) {
    long bytes = 0;
    if (body instanceof Multi.Request multi) {
      for (Multi.Part part : multi.parts()) {
        bytes += OPERATION_BYTES + partBytes(part.op());
      }
    } else if (body instanceof Create.Request create) {
      bytes = aclBytes(create.acl());
    } else if (body instanceof CreateTtl.Request create) {
      bytes = aclBytes(create.acl());
    } else if (body instanceof SetAcl.Request set) {
      bytes = aclBytes(set.acl());
    }
    return bytes;
  }

  private static long aclBytes(List<Acl> acl) {
    return (long) ACL_ENTRY_BYTES * acl.size();
  }
}
