package io.castellan.server.zk.txn;

import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.tree.NodeKind;
import io.castellan.server.zk.tree.PathRules;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.NullString;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates a create request of any znode type and returns its transaction or the first error.
 * Owned by the leader's ensemble lane.
 */
final class CreateRules {
  private final RequestAcls acls;
  private final SessionCheck sessions;
  private final QuotaLimits quotas;

  CreateRules(RequestAcls acls, SessionCheck sessions, QuotaLimits quotas) {
    this.acls = acls;
    this.sessions = sessions;
    this.quotas = quotas;
  }

  /**
   * Returns the create transaction, or an error transaction.
   *
   * @param flags the create flags from the request
   * @param ttlMs the time to live, or null if the request has no such field
   */
  Txn create(
      PlanStep step,
      String askedPath,
      byte @Nullable [] data,
      List<Acl> askedAcl,
      int flags,
      OpCode op,
      @Nullable Long ttlMs) {
    CreateMode mode = CreateMode.fromFlags(flags);
    KeeperError illegal = checkMode(step, mode, ttlMs);
    if (mode == null || illegal != KeeperError.OK) {
      return ErrorTxn.of(illegal);
    }
    long asking = step.request().sessionId();
    KeeperError session = mode.isEphemeral() ? sessions.checkOwner(asking) : sessions.check(asking);
    if (session != KeeperError.OK) {
      return ErrorTxn.of(session);
    }
    if (NullString.is(askedPath)) {
      return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
    }
    int slash = askedPath.lastIndexOf('/');
    if (slash < 0 || askedPath.indexOf('\0') >= 0) {
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    AclRules.Resolved resolved = acls.resolve(askedAcl, step);
    if (resolved.error() != KeeperError.OK) {
      return ErrorTxn.of(resolved.error());
    }
    List<Acl> acl = resolved.acl();
    Znode parent = step.image().find(askedPath.substring(0, slash));
    if (parent == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(parent.acl(), Permission.CREATE, step.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    String path = askedPath;
    if (mode.isSequential()) {
      path = askedPath + SequenceNumber.of(parent.cversion());
    }
    if (!PathRules.isValid(path)) {
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    if (step.image().find(path) != null) {
      return ErrorTxn.of(KeeperError.NODE_EXISTS);
    }
    if (parent.isEphemeral()) {
      return ErrorTxn.of(KeeperError.NO_CHILDREN_FOR_EPHEMERALS);
    }
    if (quotas.refuse(step.image(), path, 1, data == null ? 0 : data.length, step.timeMs())) {
      return ErrorTxn.of(KeeperError.QUOTA_EXCEEDED);
    }
    if (ttlMs != null && !mode.isTtl()) {
      // Apache ZooKeeper accepts this negative TTL and then crashes when it applies the
      // transaction.
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    int parentCversion = parent.cversion() + 1;
    // The opcode alone determines the transaction type, because the log record is decoded by
    // opcode. A plain create with the container flag therefore creates a persistent znode.
    if (op == OpCode.CREATE_TTL && ttlMs != null) {
      return new CreateTtlTxn(path, data, acl, parentCversion, ttlMs);
    } else if (op == OpCode.CREATE_CONTAINER) {
      return new CreateContainerTxn(path, data, acl, parentCversion);
    }
    return new CreateTxn(path, data, acl, mode.isEphemeral(), parentCversion);
  }

  private static KeeperError checkMode(
      PlanStep step, @Nullable CreateMode mode, @Nullable Long ttlMs) {
    if (mode == null) {
      return KeeperError.BAD_ARGUMENTS;
    }
    if (!mode.isTtl()) {
      return ttlMs != null && ttlMs >= 0 ? KeeperError.BAD_ARGUMENTS : KeeperError.OK;
    }
    if (!step.image().rules().extendedTypes()) {
      return KeeperError.UNIMPLEMENTED;
    }
    return ttlMs == null || ttlMs <= 0 || ttlMs > NodeKind.MAX_TTL_MS
        ? KeeperError.BAD_ARGUMENTS
        : KeeperError.OK;
  }
}
