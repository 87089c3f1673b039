package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkPingHandler;
import io.castellan.server.zk.request.ZkRequestHandler;
import io.castellan.zk.protocol.OpCode;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps each client opcode to its request handler. Immutable. */
public final class ZkRequestHandlerRegistry {
  private final Map<OpCode, ZkRequestHandler<?>> handlers = new EnumMap<>(OpCode.class);

  /** Registers the handlers of all client operations. */
  public ZkRequestHandlerRegistry() {
    handlers.put(OpCode.CREATE, new CreateZnodeHandler());
    handlers.put(OpCode.CREATE2, new CreateZnodeWithStatHandler());
    handlers.put(OpCode.CREATE_CONTAINER, new CreateZnodeWithStatHandler());
    handlers.put(OpCode.CREATE_TTL, new CreateTtlZnodeHandler());
    handlers.put(OpCode.DELETE, new DeleteZnodeHandler());
    handlers.put(OpCode.EXISTS, new ExistsHandler());
    handlers.put(OpCode.GET_DATA, new GetDataHandler());
    handlers.put(OpCode.SET_DATA, new SetDataHandler());
    handlers.put(OpCode.GET_ACL, new GetAclHandler());
    handlers.put(OpCode.SET_ACL, new SetAclHandler());
    handlers.put(OpCode.GET_CHILDREN, new GetChildrenHandler());
    handlers.put(OpCode.GET_CHILDREN2, new GetChildren2Handler());
    handlers.put(OpCode.SYNC, new ZkSyncRequestHandler());
    handlers.put(OpCode.PING, new ZkPingHandler());
    handlers.put(OpCode.MULTI, new ZkMultiRequestHandler());
    handlers.put(OpCode.MULTI_READ, new MultiReadHandler());
    handlers.put(OpCode.RECONFIG, new ReconfigHandler());
    handlers.put(OpCode.CHECK_WATCHES, new CheckWatchesHandler());
    handlers.put(OpCode.REMOVE_WATCHES, new RemoveWatchesHandler());
    handlers.put(OpCode.AUTH, new ZkAddAuthHandler());
    handlers.put(OpCode.SET_WATCHES, SetWatchesHandler.V1);
    handlers.put(OpCode.SET_WATCHES2, SetWatchesHandler.V2);
    handlers.put(OpCode.GET_EPHEMERALS, new GetEphemeralsHandler());
    handlers.put(OpCode.GET_ALL_CHILDREN_NUMBER, new GetAllChildrenNumberHandler());
    handlers.put(OpCode.ADD_WATCH, new AddWatchHandler());
    handlers.put(OpCode.WHO_AM_I, new WhoAmIHandler());
    handlers.put(OpCode.CLOSE_SESSION, new CloseSessionHandler());
  }

  /** Returns the operation's handler, or null if clients may not use the operation. */
  public @Nullable ZkRequestHandler<?> find(@Nullable OpCode op) {
    return op == null ? null : handlers.get(op);
  }
}
