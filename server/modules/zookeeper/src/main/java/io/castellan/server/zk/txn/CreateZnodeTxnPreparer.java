package io.castellan.server.zk.txn;

import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodePathValidator;
import io.castellan.server.zk.tree.ZnodeType;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Validates a create request of any znode type and returns its transaction or the first error.
 * Owned by the leader's ensemble lane.
 */
final class CreateZnodeTxnPreparer {
  private final ZkWriteAclChecker acls;
  private final ZkSessionValidator sessions;
  private final ZnodeQuotaEnforcer quotas;

  CreateZnodeTxnPreparer(
      ZkWriteAclChecker acls, ZkSessionValidator sessions, ZnodeQuotaEnforcer quotas) {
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
      PrepareContext context,
      String requestedPath,
      byte @Nullable [] data,
      List<Acl> requestedAcl,
      int flags,
      OpCode op,
      @Nullable Long ttlMs) {
    CreateMode mode = CreateMode.fromFlags(flags);
    KeeperError modeError = checkMode(context, mode, ttlMs);
    if (mode == null || modeError != KeeperError.OK) {
      return ErrorTxn.of(modeError);
    }
    long sessionId = context.request().sessionId();
    KeeperError sessionError =
        mode.isEphemeral() ? sessions.checkGlobal(sessionId) : sessions.check(sessionId);
    if (sessionError != KeeperError.OK) {
      return ErrorTxn.of(sessionError);
    }
    if (JuteNullStringMarker.is(requestedPath)) {
      return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
    }
    int slash = requestedPath.lastIndexOf('/');
    if (slash < 0 || requestedPath.indexOf('\0') >= 0) {
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    ZkAclChecker.ResolvedAcl resolved = acls.resolve(requestedAcl, context);
    if (resolved.error() != KeeperError.OK) {
      return ErrorTxn.of(resolved.error());
    }
    List<Acl> acl = resolved.acl();
    Znode parent = context.image().find(requestedPath.substring(0, slash));
    if (parent == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(parent.acl(), Permission.CREATE, context.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    String path = requestedPath;
    if (mode.isSequential()) {
      path = requestedPath + String.format(Locale.ROOT, "%010d", parent.cversion());
    }
    if (!ZnodePathValidator.isValid(path)) {
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    if (context.image().find(path) != null) {
      return ErrorTxn.of(KeeperError.NODE_EXISTS);
    }
    if (parent.isEphemeral()) {
      return ErrorTxn.of(KeeperError.NO_CHILDREN_FOR_EPHEMERALS);
    }
    if (quotas.exceedsHardLimit(
        context.image(), path, 1, data == null ? 0 : data.length, context.timeMs())) {
      return ErrorTxn.of(KeeperError.QUOTA_EXCEEDED);
    }
    if (ttlMs != null && !mode.isTtl()) {
      // The request has a negative TTL and a create mode without TTL. Reject it: Apache ZooKeeper
      // accepts it and then crashes when it applies the transaction.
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
      PrepareContext context, @Nullable CreateMode mode, @Nullable Long ttlMs) {
    if (mode == null) {
      return KeeperError.BAD_ARGUMENTS;
    }
    if (!mode.isTtl()) {
      return ttlMs != null && ttlMs >= 0 ? KeeperError.BAD_ARGUMENTS : KeeperError.OK;
    }
    if (!context.image().options().extendedTypesEnabled()) {
      return KeeperError.UNIMPLEMENTED;
    }
    return ttlMs == null || ttlMs <= 0 || ttlMs > ZnodeType.MAX_TTL_MS
        ? KeeperError.BAD_ARGUMENTS
        : KeeperError.OK;
  }
}
