package io.castellan.server.zk.txn;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.tree.DataTreeEditor;
import io.castellan.server.zk.tree.DataTreeTxnApplier;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a write request into a transaction, or into an {@link ErrorTxn} if it fails. It corresponds
 * to Apache ZooKeeper's PrepRequestProcessor. Owned by the leader's ensemble lane.
 *
 * <p>Each operation makes its checks in the same order as Apache ZooKeeper, because the first
 * failed check determines the client's error code. The operations of a multi are prepared in order
 * on the same editor, so each sees the earlier ones, and the editor is discarded if one fails.
 */
public final class ZkTxnPreparer {
  private static final Logger log = LoggerFactory.getLogger(ZkTxnPreparer.class);

  /**
   * A multi may visit twice the number of znodes in the tree, plus this many, to compute the usage
   * of new quotas.
   */
  private static final int EXTRA_RECOUNTED_NODES = 1_000_000;

  private final ZkTxnPreparerConfig settings;
  private final ZkWriteAclChecker acls;
  private final CreateZnodeTxnPreparer createPlanner;
  private final DeleteZnodeTxnPreparer deletePlanner;
  private final UpdateZnodeTxnPreparer updatePlanner;
  private ReconfigValidator reconfigValidator = ReconfigValidator.STANDALONE;

  /**
   * Creates a transaction preparer.
   *
   * @param rules checks permissions
   * @param sessions checks that sessions are alive
   */
  public ZkTxnPreparer(
      ZkAclChecker rules, ZkSessionValidator sessions, ZkTxnPreparerConfig settings) {
    ZnodeQuotaEnforcer quotas = new ZnodeQuotaEnforcer(settings.enforceQuota());
    this.settings = settings;
    this.acls = new ZkWriteAclChecker(rules, settings.limits().maxAclExpansionBytes());
    this.createPlanner = new CreateZnodeTxnPreparer(acls, sessions, quotas);
    this.deletePlanner = new DeleteZnodeTxnPreparer(acls, sessions);
    this.updatePlanner = new UpdateZnodeTxnPreparer(acls, sessions, quotas);
  }

  /** Sets the validator for reconfig requests. */
  public void setReconfigValidator(ReconfigValidator validator) {
    reconfigValidator = validator;
  }

  /**
   * Prepares a request's transaction and adds its result to the outstanding changes.
   *
   * @param zxid the transaction's zxid, one more than the previous one
   * @param timeMs the wall-clock time in epoch milliseconds
   */
  public PreparedZkTxn plan(
      ZkWriteRequest request, OutstandingZnodeChanges pending, long zxid, long timeMs) {
    DataTreeEditor edit = new DataTreeEditor(pending.image());
    ZkTxnPrepareContext step = new ZkTxnPrepareContext(request, pending, edit, zxid, timeMs);
    Txn txn = planOrFail(step);
    DataTreeEditor.EditResult result;
    if (hasFailed(txn)) {
      result = new DataTreeEditor.EditResult(pending.image(), List.of());
    } else {
      result = edit.finish();
    }
    pending.onPlanned(zxid, result);
    OpCode type = txn instanceof ErrorTxn ? OpCode.ERROR : request.op();
    TxnDigest digest =
        result.image().rules().digestEnabled()
            ? new TxnDigest(TxnDigest.VERSION, result.image().digest())
            : null;
    return new PreparedZkTxn(new LoggedTxn(step.header(type), txn, digest), result);
  }

  /**
   * Prepares the transaction, turning an unexpected exception into a marshalling error as Apache
   * ZooKeeper does. That is safe because preparing only builds a new immutable image. An exception
   * in createSession or closeSession is rethrown, because the session table would no longer match
   * the log.
   */
  private Txn planOrFail(ZkTxnPrepareContext step) {
    ZkWriteRequest request = step.request();
    try {
      return request.body() instanceof Multi.Request multi
          ? planMulti(step, multi.parts())
          : planOperation(step, request.op(), request.body());
    } catch (RuntimeException e) {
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

  private Txn planOperation(ZkTxnPrepareContext step, OpCode op, Object body) {
    Txn txn = buildTxn(step, op, body);
    DataTreeTxnApplier.apply(
        step.edit(),
        step.header(op),
        txn,
        step.pending().applied().acls(),
        step.pending().applied().ephemerals());
    return txn;
  }

  private Txn buildTxn(ZkTxnPrepareContext step, OpCode op, Object body) {
    if (body instanceof Create.Request create) {
      return createPlanner.create(
          step, create.path(), create.data(), create.acl(), create.flags(), op, null);
    } else if (body instanceof CreateTtl.Request create) {
      return createPlanner.create(
          step, create.path(), create.data(), create.acl(), create.flags(), op, create.ttlMs());
    } else if (body instanceof Delete.Request delete) {
      return deletePlanner.delete(step, delete);
    } else if (body instanceof DeleteContainer.Request delete) {
      return DeleteZnodeTxnPreparer.deleteContainer(step, delete.path());
    } else if (body instanceof SetData.Request set) {
      return updatePlanner.setData(step, set);
    } else if (body instanceof SetAcl.Request set) {
      return updatePlanner.setAcl(step, set);
    } else if (body instanceof Check.Request check) {
      return updatePlanner.check(step, check);
    } else if (body instanceof CreateSession.Request create) {
      return new CreateSessionTxn(create.timeoutMs());
    } else if (op == OpCode.CLOSE_SESSION) {
      return closeSession(step);
    } else if (body instanceof Reconfig.Request reconfig) {
      return settings.reconfigEnabled()
          ? updatePlanner.reconfig(step, reconfig, reconfigValidator)
          : ErrorTxn.of(KeeperError.RECONFIG_DISABLED);
    } else if (body instanceof ZkWriteRequest.UndecodableBody) {
      return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
    }
    throw new IllegalStateException(
        "Cannot prepare a transaction for " + op + ", which is not a write operation");
  }

  private Txn planMulti(ZkTxnPrepareContext step, List<Multi.Part> parts) {
    if (parts.size() > settings.limits().maxMultiOps()) {
      log.warn(
          "Rejected a multi with too many operations; split it or raise -D{} operations={} limit={}"
              + " session=0x{}",
          ZkRequestLimits.MULTI_OPS,
          parts.size(),
          settings.limits().maxMultiOps(),
          Long.toHexString(step.request().sessionId()));
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    for (Multi.Part part : parts) {
      if (JuteNullStringMarker.is(pathOf(part.op()))) {
        // Apache ZooKeeper also fails a multi with a null path before it checks any operation.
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
      Txn txn = planOperation(step, part.type(), part.op());
      long maxRecountedNodes = 2L * step.image().count() + EXTRA_RECOUNTED_NODES;
      if (step.edit().recountedNodes() > maxRecountedNodes) {
        log.warn(
            "Rejected a multi that creates too many quotas on large subtrees; create them in"
                + " separate requests recountedNodes={} limit={} session=0x{}",
            step.edit().recountedNodes(),
            maxRecountedNodes,
            Long.toHexString(step.request().sessionId()));
        return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
      }
      if (txn instanceof ErrorTxn error) {
        if (error.err() == KeeperError.MARSHALLING_ERROR.code()) {
          return error; // a null in an ACL fails the whole request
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
    if (op instanceof Create.Request create) {
      return create.path();
    } else if (op instanceof CreateTtl.Request create) {
      return create.path();
    } else if (op instanceof Delete.Request delete) {
      return delete.path();
    } else if (op instanceof SetData.Request set) {
      return set.path();
    }
    return ((Check.Request) op).path();
  }

  private static MultiTxn.Part errorPart(Txn error) {
    return new MultiTxn.Part(OpCode.ERROR.code(), error);
  }

  private Txn closeSession(ZkTxnPrepareContext step) {
    List<String> paths = step.pending().ephemeralsOf(step.request().sessionId());
    // Delete the ephemerals here. If the transaction does not list their paths, applying it would
    // consult only the applied tree and miss the ephemerals that are still outstanding.
    for (String path : paths) {
      step.edit().delete(path, step.zxid());
    }
    return new CloseSessionTxn(settings.closeSessionTxnEnabled() ? paths : null);
  }
}
