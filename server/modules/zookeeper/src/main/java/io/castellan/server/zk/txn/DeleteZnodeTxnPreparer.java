package io.castellan.server.zk.txn;

import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodePathValidator;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.Txn;

/**
 * Validates a delete request and returns its transaction or the first error. Owned by the leader's
 * ensemble lane.
 */
final class DeleteZnodeTxnPreparer {
  private final ZkWriteAclChecker acls;
  private final ZkSessionValidator sessions;

  DeleteZnodeTxnPreparer(ZkWriteAclChecker acls, ZkSessionValidator sessions) {
    this.acls = acls;
    this.sessions = sessions;
  }

  /** Prepares a client's delete request. */
  Txn delete(PrepareContext context, Delete.Request request) {
    KeeperError sessionError = sessions.check(context.request().sessionId());
    if (sessionError != KeeperError.OK) {
      return ErrorTxn.of(sessionError);
    }
    String path = request.path();
    if (JuteNullStringMarker.is(path)) {
      return ErrorTxn.of(KeeperError.MARSHALLING_ERROR);
    }
    if (!isDeletable(path)) {
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    Znode parent = context.image().find(path.substring(0, path.lastIndexOf('/')));
    if (parent == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(parent.acl(), Permission.DELETE, context.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    Znode node = context.image().find(path);
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!UpdateZnodeTxnPreparer.versionMatches(request.version(), node.version())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    if (node.children().count() > 0) {
      return ErrorTxn.of(KeeperError.NOT_EMPTY);
    }
    return new DeleteTxn(path);
  }

  /**
   * Prepares the transaction with which the server automatically deletes an empty container znode
   * or an expired TTL znode.
   */
  static Txn deleteContainer(PrepareContext context, String path) {
    if (!isDeletable(path)) {
      return ErrorTxn.of(KeeperError.BAD_ARGUMENTS);
    }
    Znode node = context.image().find(path);
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (node.children().count() > 0) {
      return ErrorTxn.of(KeeperError.NOT_EMPTY);
    }
    if (node.isEphemeral()) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new DeleteTxn(path);
  }

  private static boolean isDeletable(String path) {
    return path.indexOf('/') >= 0 && path.indexOf('\0') < 0 && !ZnodePathValidator.isReserved(path);
  }
}
