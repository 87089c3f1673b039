package io.castellan.server.zk.txn;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.heap.StateMeter;
import io.castellan.server.zk.tree.DataTreeEditor;
import io.castellan.server.zk.tree.DataTreeTxnApplier;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.CreateSession;
import io.castellan.zk.protocol.message.CreateTtl;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.DeleteContainer;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiOp;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a write request into a transaction, or into an {@link ErrorTxn} if it fails. It corresponds
 * to Apache ZooKeeper's PrepRequestProcessor. Owned by the leader's ensemble lane.
 *
 * <p>Each operation makes its checks in the same order as Apache ZooKeeper, because the first
 * failed check determines the client's error code. The operations of a multi are prepared in order,
 * and each sees the changes of the earlier ones. If one operation fails, all of those changes are
 * discarded.
 */
public final class ZkTxnPreparer {
  private static final Logger log = LoggerFactory.getLogger(ZkTxnPreparer.class);

  /**
   * The fixed part of the limit on quota work in one multi. Creating a quota traverses the quota's
   * subtree to compute its usage. One multi may traverse twice as many znodes as the data tree has,
   * plus this constant.
   */
  private static final int EXTRA_RECOUNTED_NODES = 1_000_000;

  private final ZkTxnPreparerConfig config;
  private final ZkWriteAclChecker acls;
  private final CreateZnodeTxnPreparer createPreparer;
  private final DeleteZnodeTxnPreparer deletePreparer;
  private final UpdateZnodeTxnPreparer updatePreparer;
  private ReconfigValidator reconfigValidator = ReconfigValidator.STANDALONE;
  private @Nullable ZnodeLimiter limiter;

  /**
   * Creates a transaction preparer.
   *
   * @param aclChecker checks permissions
   * @param sessions checks that sessions are alive
   */
  public ZkTxnPreparer(
      ZkAclChecker aclChecker, ZkSessionValidator sessions, ZkTxnPreparerConfig config) {
    ZnodeQuotaEnforcer quotas = new ZnodeQuotaEnforcer(config.enforceQuota());
    this.config = config;
    this.acls = new ZkWriteAclChecker(aclChecker, config.limits().maxAclExpansionBytes());
    this.createPreparer = new CreateZnodeTxnPreparer(acls, sessions, quotas);
    this.deletePreparer = new DeleteZnodeTxnPreparer(acls, sessions);
    this.updatePreparer = new UpdateZnodeTxnPreparer(acls, sessions, quotas);
  }

  /** Makes this preparer refuse the writes for which the heap has no room, and returns it. */
  public ZkTxnPreparer limitedBy(StateMeter meter) {
    limiter = new ZnodeLimiter(meter);
    return this;
  }

  /** Sets the validator for reconfig requests. */
  public void setReconfigValidator(ReconfigValidator validator) {
    reconfigValidator = validator;
  }

  /**
   * Prepares the transaction for a write request, and records its znode changes in {@code pending}.
   *
   * @param zxid the transaction's zxid, one more than the previous one
   * @param timeMs the wall-clock time in epoch milliseconds
   */
  public PreparedZkTxn prepare(
      ZkWriteRequest request, OutstandingZnodeChanges pending, long zxid, long timeMs) {
    DataTreeEditor editor = new DataTreeEditor(pending.image());
    PrepareContext context = new PrepareContext(request, pending, editor, zxid, timeMs);
    Txn txn = prepareOrFail(context);
    DataTreeEditor.EditResult result;
    if (hasFailed(txn)) {
      result = new DataTreeEditor.EditResult(pending.image(), List.of());
    } else {
      result = editor.finish();
    }
    pending.onPrepared(zxid, result);
    OpCode type = txn instanceof ErrorTxn ? OpCode.ERROR : request.op();
    TxnDigest digest =
        result.image().options().digestEnabled()
            ? new TxnDigest(TxnDigest.VERSION, result.image().digest())
            : null;
    return new PreparedZkTxn(new LoggedTxn(context.header(type), txn, digest), result);
  }

  /**
   * Prepares the transaction for a write request. As in Apache ZooKeeper, an unexpected exception
   * becomes a marshalling error for the client. That is safe, because preparing never modifies the
   * data tree. Exceptions from createSession and closeSession are rethrown, because the session
   * table might no longer match the log.
   */
  private Txn prepareOrFail(PrepareContext context) {
    ZkWriteRequest request = context.request();
    try {
      return request.body() instanceof Multi.Request multi
          ? prepareMulti(context, multi.parts())
          : prepareOperation(context, request.op(), request.body());
    } catch (RuntimeException | StackOverflowError e) {
      if (request.op() == OpCode.CREATE_SESSION || request.op() == OpCode.CLOSE_SESSION) {
        throw e;
      }
      log.error(
          "Failed to process a write request; the client gets a marshalling error op={}"
              + " session=0x{}",
          request.op(),
          Long.toHexString(request.sessionId()),
          e);
      return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
    } finally {
      acls.reset();
    }
  }

  private static boolean hasFailed(Txn txn) {
    return txn instanceof ErrorTxn
        || (txn instanceof MultiTxn multi
            && multi.parts().stream().anyMatch(part -> part.txn() instanceof ErrorTxn));
  }

  private Txn prepareOperation(PrepareContext context, OpCode op, Object body) {
    ImmutableDataTree before = context.image();
    Txn txn = buildTxn(context, op, body);
    DataTreeTxnApplier.apply(
        context.editor(),
        context.header(op),
        txn,
        context.pending().applied().acls(),
        context.pending().applied().ephemerals());
    return limiter == null || limiter.admits(context, before, txn)
        ? txn
        : ErrorTxn.of(KeeperError.SYSTEM_ERROR);
  }

  private Txn buildTxn(PrepareContext context, OpCode op, Object body) {
    if (body instanceof Create.Request create) {
      return createPreparer.create(
          context, create.path(), create.data(), create.acl(), create.flags(), op, null);
    } else if (body instanceof CreateTtl.Request create) {
      return createPreparer.create(
          context, create.path(), create.data(), create.acl(), create.flags(), op, create.ttlMs());
    } else if (body instanceof Delete.Request delete) {
      return deletePreparer.delete(context, delete);
    } else if (body instanceof DeleteContainer.Request delete) {
      return DeleteZnodeTxnPreparer.deleteContainer(context, delete.path());
    } else if (body instanceof SetData.Request set) {
      return updatePreparer.setData(context, set);
    } else if (body instanceof SetAcl.Request set) {
      return updatePreparer.setAcl(context, set);
    } else if (body instanceof Check.Request check) {
      return updatePreparer.check(context, check);
    } else if (body instanceof CreateSession.Request create) {
      return new CreateSessionTxn(create.timeoutMs());
    } else if (op == OpCode.CLOSE_SESSION) {
      return closeSession(context);
    } else if (body instanceof Reconfig.Request reconfig) {
      return config.reconfigEnabled()
          ? updatePreparer.reconfig(context, reconfig, reconfigValidator)
          : ErrorTxn.of(KeeperError.RECONFIG_DISABLED);
    } else if (body instanceof ZkWriteRequest.UndecodableBody) {
      return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
    }
    throw new IllegalStateException(
        "Cannot prepare a transaction for " + op + ", which is not a write operation");
  }

  private Txn prepareMulti(PrepareContext context, List<Multi.Part> parts) {
    if (parts.size() > config.limits().maxMultiOps()) {
      log.warn(
          "Rejected a multi with too many operations; split it or raise -D{} operations={} limit={}"
              + " session=0x{}",
          ZkRequestLimits.MULTI_OPS,
          parts.size(),
          config.limits().maxMultiOps(),
          Long.toHexString(context.request().sessionId()));
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    for (Multi.Part part : parts) {
      if (JuteNullStringMarker.is(pathOf(part.op()))) {
        // A null path in any operation fails the whole multi before any operation is validated, as
        // in Apache ZooKeeper.
        return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
      }
    }
    List<MultiTxn.Part> txns = new ArrayList<>(parts.size());
    int failedIndex = -1;
    for (int i = 0; i < parts.size(); i++) {
      Multi.Part part = parts.get(i);
      if (failedIndex >= 0) {
        txns.add(errorPart(ErrorTxn.of(KeeperError.RUNTIME_INCONSISTENCY)));
        continue;
      }
      Txn txn = prepareOperation(context, part.type(), part.op());
      long maxRecountedNodes = 2L * context.image().count() + EXTRA_RECOUNTED_NODES;
      if (context.editor().recountedNodes() > maxRecountedNodes) {
        log.warn(
            "Rejected a ZooKeeper multi request that sets quotas on too many large subtrees at once; set each quota in a separate request recountedNodes={} limit={} session=0x{}",
            context.editor().recountedNodes(),
            maxRecountedNodes,
            Long.toHexString(context.request().sessionId()));
        return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
      }
      if (txn instanceof ErrorTxn error) {
        if (error.err() == KeeperError.MARSHALLING_ERROR.code()) {
          // A marshalling error, such as a null string in an ACL, becomes the error of the whole
          // multi request instead of a per-operation result.
          return error;
        }
        failedIndex = i;
        txns.add(errorPart(txn));
      } else {
        txns.add(new MultiTxn.Part(part.type().code(), txn));
      }
    }
    return new MultiTxn(txns);
  }

  private static String pathOf(MultiOp op) {
    return switch (op) {
      case Create.Request create -> create.path();
      case CreateTtl.Request create -> create.path();
      case Delete.Request delete -> delete.path();
      case SetData.Request set -> set.path();
      case Check.Request check -> check.path();
    };
  }

  private static MultiTxn.Part errorPart(Txn error) {
    return new MultiTxn.Part(OpCode.ERROR.code(), error);
  }

  private Txn closeSession(PrepareContext context) {
    List<String> paths = context.pending().ephemeralsOf(context.request().sessionId());
    // Delete the session's ephemeral znodes here, including those whose create is not yet
    // committed. Applying the closeSession transaction alone could miss the uncommitted ones,
    // because they are not in the committed tree and the transaction does not always list them.
    for (String path : paths) {
      context.editor().delete(path, context.zxid());
    }
    return new CloseSessionTxn(config.closeSessionTxnEnabled() ? paths : null);
  }
}
