package io.castellan.server.zk.audit;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.CreateTtl;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiOp;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log ({@code zookeeper.audit.enable}). Called on the ensemble lane unless a
 * method says otherwise.
 */
public final class ZkAuditLogger {
  private static final Logger auditLogger =
      LoggerFactory.getLogger("org.apache.zookeeper.audit.Slf4jAuditLogger");

  private static final int MAX_QUEUED = 16 * 1024;
  private static final String SUCCESS = "success";
  private static final String FAILURE = "failure";

  private final Lane writer;
  private final String systemUser;

  /**
   * The client that requested a write.
   *
   * @param identities the connection's authenticated ids, including its IP address
   */
  public record Requester(long sessionId, String ip, List<Id> identities) {}

  /**
   * Creates the audit log.
   *
   * @param writer the lane that writes the lines
   * @param systemUser the OS user that this process runs as
   */
  public ZkAuditLogger(Lane writer, String systemUser) {
    this.writer = writer;
    this.systemUser = systemUser;
  }

  /** Logs a successful or failed server start. May be called from any thread. */
  public void onStart(boolean success) {
    write(systemLine().operation("serverStart").result(success ? SUCCESS : FAILURE));
  }

  /** Logs that server shutdown was invoked. May be called from any thread. */
  public void onStop() {
    write(systemLine().operation("serverStop").result("invoked"));
  }

  private AuditLogLineBuilder systemLine() {
    return new AuditLogLineBuilder().user(systemUser);
  }

  /**
   * Logs a successful or failed client write.
   *
   * @param request the decoded request body
   * @param prepared the resulting transaction
   */
  public void onWrite(Requester requester, OpCode op, Object request, PreparedZkTxn prepared) {
    boolean failed = prepared.txn().txn() instanceof ErrorTxn;
    if (request instanceof Multi.Request multi) {
      onMulti(requester, multi, prepared);
    } else if (request instanceof SetAcl.Request setAcl) {
      write(
          clientLine(requester, "setAcl")
              .znode(setAcl.path())
              .acl(setAcl.acl())
              .result(result(failed)));
    } else if (op == OpCode.RECONFIG) {
      write(clientLine(requester, "reconfig").result(result(failed)));
    } else if (request instanceof MultiOp single) {
      String resultPath = failed ? "" : prepared.singleChange().path();
      onOperation(requester, single, resultPath, true, failed);
    }
  }

  private void onMulti(Requester requester, Multi.Request multi, PreparedZkTxn prepared) {
    if (!(prepared.txn().txn() instanceof MultiTxn multiTxn)
        || multiTxn.parts().stream().anyMatch(part -> part.txn() instanceof ErrorTxn)) {
      write(clientLine(requester, "multiOperation").result(FAILURE));
      return;
    }
    Iterator<ZnodeChange> changes = prepared.result().changes().iterator();
    for (Multi.Part part : multi.parts()) {
      if (part.type() != OpCode.CHECK) {
        onOperation(requester, part.op(), changes.next().path(), false, false);
      }
    }
  }

  /**
   * Writes the audit log line for a single operation.
   *
   * @param resultPath the resulting path, including any sequence number
   * @param topLevel true if the operation is not part of a multi. Inside a multi, the znode type of
   *     a sequential or TTL znode is not logged.
   */
  private void onOperation(
      Requester requester, MultiOp op, String resultPath, boolean topLevel, boolean failed) {
    if (op instanceof Create.Request create) {
      onCreate(requester, create.path(), create.flags(), resultPath, topLevel, failed);
    } else if (op instanceof CreateTtl.Request create) {
      onCreate(requester, create.path(), create.flags(), resultPath, topLevel, failed);
    } else if (op instanceof Delete.Request delete) {
      write(clientLine(requester, "delete").znode(delete.path()).result(result(failed)));
    } else if (op instanceof SetData.Request set) {
      write(clientLine(requester, "setData").znode(set.path()).result(result(failed)));
    }
  }

  private void onCreate(
      Requester requester,
      String path,
      int flags,
      String resultPath,
      boolean topLevel,
      boolean failed) {
    CreateMode mode = CreateMode.fromFlags(flags);
    AuditLogLineBuilder line = clientLine(requester, "create").znode(failed ? path : resultPath);
    if (mode != null && (topLevel || !(mode.isSequential() || mode.isTtl()))) {
      line.znodeType(mode.name().toLowerCase(Locale.ROOT));
    }
    write(line.result(result(failed)));
  }

  /** Logs the ephemeral znodes that were deleted when a session was closed or expired. */
  public void onSessionClosed(long sessionId, List<ZnodeChange> changes) {
    for (ZnodeChange change : changes) {
      if (change.kind() == ZnodeChange.Kind.DELETED) {
        write(
            new AuditLogLineBuilder()
                .session(sessionId)
                .user(systemUser)
                .operation("ephemeralZNodeDeletionOnSessionCloseOrExpire")
                .znode(change.path())
                .result(SUCCESS));
      }
    }
  }

  private static AuditLogLineBuilder clientLine(Requester requester, String operation) {
    return new AuditLogLineBuilder()
        .session(requester.sessionId)
        .users(requester.identities)
        .ip(requester.ip)
        .operation(operation);
  }

  private static String result(boolean failed) {
    return failed ? FAILURE : SUCCESS;
  }

  private void write(String line) {
    if (writer.depth() < MAX_QUEUED) {
      writer.execute(() -> auditLogger.info(line));
    } else {
      auditLogger.info(line);
    }
  }
}
