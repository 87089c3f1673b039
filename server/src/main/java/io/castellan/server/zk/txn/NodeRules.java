package io.castellan.server.zk.txn;

import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.tree.PathRules;
import io.castellan.server.zk.tree.TreeImage;
import io.castellan.server.zk.tree.Znode;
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
final class NodeRules {
  private static final int ANY_VERSION = -1;

  private final RequestAcls acls;
  private final SessionCheck sessions;
  private final QuotaLimits quotas;

  NodeRules(RequestAcls acls, SessionCheck sessions, QuotaLimits quotas) {
    this.acls = acls;
    this.sessions = sessions;
    this.quotas = quotas;
  }

  /**
   * Returns whether a znode's version matches the version in the request, where -1 matches any
   * version.
   */
  static boolean fits(int asked, int version) {
    return asked == ANY_VERSION || asked == version;
  }

  Txn setData(PlanStep step, SetData.Request request) {
    KeeperError error = checkNode(step, request.path());
    if (error != KeeperError.OK) {
      return ErrorTxn.of(error);
    }
    Znode node = step.image().find(request.path());
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.WRITE, step.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    byte @Nullable [] data = request.data();
    long bytesStep = (data == null ? 0 : data.length) - (long) node.dataBytes();
    if (quotas.refuse(step.image(), request.path(), 0, bytesStep, step.timeMs())) {
      return ErrorTxn.of(KeeperError.QUOTA_EXCEEDED);
    }
    if (!fits(request.version(), node.version())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new SetDataTxn(request.path(), data, node.version() + 1);
  }

  Txn setAcl(PlanStep step, SetAcl.Request request) {
    KeeperError error = checkNode(step, request.path());
    if (error != KeeperError.OK) {
      return ErrorTxn.of(error);
    }
    AclRules.Resolved resolved = acls.resolve(request.acl(), step);
    if (resolved.error() != KeeperError.OK) {
      return ErrorTxn.of(resolved.error());
    }
    Znode node = step.image().find(request.path());
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.ADMIN, step.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    if (!fits(request.version(), node.aversion())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new SetAclTxn(request.path(), resolved.acl(), node.aversion() + 1);
  }

  Txn check(PlanStep step, Check.Request request) {
    KeeperError error = checkNode(step, request.path());
    if (error != KeeperError.OK) {
      return ErrorTxn.of(error);
    }
    Znode node = step.image().find(request.path());
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.READ, step.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    if (!fits(request.version(), node.version())) {
      return ErrorTxn.of(KeeperError.BAD_VERSION);
    }
    return new CheckVersionTxn(request.path(), node.version() + 1);
  }

  /**
   * Prepares a reconfig. It requires WRITE permission on {@code /zookeeper/config}, which is
   * checked last.
   */
  Txn reconfig(PlanStep step, Reconfig.Request request, ReconfigRule rule) {
    KeeperError session = sessions.check(step.request().sessionId());
    if (session != KeeperError.OK) {
      return ErrorTxn.of(session);
    }
    ReconfigRule.Outcome outcome = rule.decide(request, step.zxid());
    if (outcome.error() != KeeperError.OK) {
      return ErrorTxn.of(outcome.error());
    }
    Znode node = step.image().find(TreeImage.CONFIG);
    if (node == null) {
      return ErrorTxn.of(KeeperError.NO_NODE);
    }
    if (!acls.allows(node.acl(), Permission.WRITE, step.identities())) {
      return ErrorTxn.of(KeeperError.NO_AUTH);
    }
    byte[] config = outcome.config().getBytes(StandardCharsets.UTF_8);
    return new SetDataTxn(TreeImage.CONFIG, config, ANY_VERSION);
  }

  private KeeperError checkNode(PlanStep step, String path) {
    KeeperError session = sessions.check(step.request().sessionId());
    if (session != KeeperError.OK) {
      return session;
    }
    return PathRules.isValid(path) ? KeeperError.OK : KeeperError.BAD_ARGUMENTS;
  }
}
