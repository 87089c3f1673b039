package io.castellan.server.zk.txn;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.Reconfig;

/** Validates a reconfig request and computes the new ensemble configuration. */
@FunctionalInterface
public interface ReconfigValidator {
  /** The reconfig validator of a standalone server. It rejects every reconfig request. */
  ReconfigValidator STANDALONE = (request, zxid) -> new ReconfigPlan(KeeperError.UNIMPLEMENTED, "");

  /**
   * The result of validating a reconfig request.
   *
   * @param error the reason for rejecting it, or {@link KeeperError#OK}
   * @param config the new configuration as text
   */
  record ReconfigPlan(KeeperError error, String config) {}

  /**
   * Validates a reconfig request. The client's permissions have not been checked yet.
   *
   * @param zxid the transaction's zxid, which becomes the configuration version
   */
  ReconfigPlan validate(Reconfig.Request request, long zxid);
}
