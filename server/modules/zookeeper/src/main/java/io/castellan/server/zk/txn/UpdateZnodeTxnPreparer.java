package io.castellan.server.zk.txn;

import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodePathValidator;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.txn.CheckVersionTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Validates setData, setACL, check and reconfig requests and returns the transaction or the first
 * error. Owned by the leader's ensemble lane.
 */
final class UpdateZnodeTxnPreparer {
  private static final int ANY_VERSION = -1;

  private final ZkWriteAclChecker acls;
  private final ZkSessionValidator sessions;
  private final ZnodeQuotaEnforcer quotas;

  UpdateZnodeTxnPreparer(
      ZkWriteAclChecker acls, ZkSessionValidator sessions, ZnodeQuotaEnforcer quotas) {
    this.acls = acls;
    this.sessions = sessions;
    this.quotas = quotas;
  }

  /**
   * Returns whether a znode's version matches the version in the request, where -1 matches any
   * version.
   */
  static boolean versionMatches(int expectedVersion, int version) {
    return expectedVersion == ANY_VERSION || expectedVersion == version;
  }

  Txn setData(PrepareContext context, SetData.Request request) {
    KeeperError error = checkSessionAndPath(context, request.path());
    if (error != KeeperError.OK) {
      return ErrorTxn.of(error);
    }
    Znode node = context.image().find(request.path());
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.WRITE, context.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    byte @Nullable [] data = request.data();
    long bytesDelta = (data == null ? 0 : data.length) - (long) node.dataBytes();
    if (quotas.exceedsHardLimit(context.image(), request.path(), 0, bytesDelta, context.timeMs())) {
      return ErrorTxn.of(KeeperError.QUOTA_EXCEEDED);
    }
    if (!versionMatches(request.version(), node.version())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new SetDataTxn(request.path(), data, node.version() + 1);
  }

  Txn setAcl(PrepareContext context, SetAcl.Request request) {
    KeeperError error = checkSessionAndPath(context, request.path());
    if (error != KeeperError.OK) {
      return ErrorTxn.of(error);
    }
    ZkAclChecker.ResolvedAcl resolved = acls.resolve(request.acl(), context);
    if (resolved.error() != KeeperError.OK) {
      return ErrorTxn.of(resolved.error());
    }
    Znode node = context.image().find(request.path());
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.ADMIN, context.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    if (!versionMatches(request.version(), node.aversion())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new SetAclTxn(request.path(), resolved.acl(), node.aversion() + 1);
  }

  Txn check(PrepareContext context, Check.Request request) {
    KeeperError error = checkSessionAndPath(context, request.path());
    if (error != KeeperError.OK) {
      return ErrorTxn.of(error);
    }
    Znode node = context.image().find(request.path());
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.READ, context.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    if (!versionMatches(request.version(), node.version())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new CheckVersionTxn(request.path(), node.version() + 1);
  }

  /**
   * Prepares the transaction of a reconfig request. The client needs WRITE permission on {@code
   * /zookeeper/config}, which is checked after the request has been validated.
   */
  Txn reconfig(PrepareContext context, Reconfig.Request request, ReconfigValidator validator) {
    KeeperError sessionError = sessions.check(context.request().sessionId());
    if (sessionError != KeeperError.OK) {
      return ErrorTxn.of(sessionError);
    }
    ReconfigValidator.ReconfigPlan plan = validator.validate(request, context.zxid());
    if (plan.error() != KeeperError.OK) {
      return ErrorTxn.of(plan.error());
    }
    Znode node = context.image().find(ImmutableDataTree.CONFIG);
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.WRITE, context.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    byte[] config = plan.config().getBytes(StandardCharsets.UTF_8);
    return new SetDataTxn(ImmutableDataTree.CONFIG, config, ANY_VERSION);
  }

  private KeeperError checkSessionAndPath(PrepareContext context, String path) {
    KeeperError sessionError = sessions.check(context.request().sessionId());
    if (sessionError != KeeperError.OK) {
      return sessionError;
    }
    return ZnodePathValidator.isValid(path) ? KeeperError.OK : KeeperError.BAD_ARGUMENTS;
  }
}
