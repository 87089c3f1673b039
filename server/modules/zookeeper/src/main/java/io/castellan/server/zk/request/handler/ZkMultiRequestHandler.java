package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Create2;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.ErrorResult;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiResult;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.txn.CheckVersionTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Handles multi (14), which applies several writes atomically. */
final class ZkMultiRequestHandler implements ZkWriteRequestHandler<Multi.Request> {
  @Override
  public Multi.Request decode(JuteReader reader) {
    return Multi.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "MULT";
  }

  @Override
  public ZkResponseBody buildResponse(Multi.Request request, PreparedZkTxn prepared) {
    List<MultiTxn.Part> txns = ((MultiTxn) prepared.txn().txn()).parts();
    boolean failed = txns.stream().anyMatch(part -> part.txn() instanceof ErrorTxn);
    List<MultiResult> results = new ArrayList<>(txns.size());
    Iterator<ZnodeChange> changes = prepared.result().changes().iterator();
    for (MultiTxn.Part part : txns) {
      if (failed) {
        int err = part.txn() instanceof ErrorTxn error ? error.err() : KeeperError.OK.code();
        results.add(new ErrorResult(err));
      } else {
        results.add(result(part, changes));
      }
    }
    return new Multi.Response(results)::write;
  }

  private static MultiResult result(MultiTxn.Part part, Iterator<ZnodeChange> changes) {
    if (part.txn() instanceof CheckVersionTxn) {
      return new Check.Response();
    }
    ZnodeChange change = changes.next();
    return switch (change.kind()) {
      case CREATED ->
          part.type() == OpCode.CREATE.code()
              ? new Create.Response(change.path())
              : new Create2.Response(change.path(), change.node().stat());
      case DELETED -> new Delete.Response();
      case DATA_SET, ACL_SET -> new SetData.Response(change.node().stat());
    };
  }
}
