package io.castellan.server.zkclient;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.ErrorResult;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiResult;

/**
 * Extracts the error of a multi, which is in its results rather than in the reply header. In a
 * failed multi, the operations before the failing one report 0, and those after it
 * RUNTIME_INCONSISTENCY.
 */
final class MultiResponseErrorCodeExtractor {
  private MultiResponseErrorCodeExtractor() {}

  static <T> ZkOperationResult<T> toResult(T response) {
    if (response instanceof Multi.Response multi) {
      for (MultiResult result : multi.results()) {
        if (result instanceof ErrorResult error && error.err() != KeeperError.OK.code()) {
          KeeperError known = KeeperError.fromCode(error.err());
          return new ZkOperationResult<>(
              known == null ? KeeperError.SYSTEM_ERROR : known, response);
        }
      }
    }
    return new ZkOperationResult<>(KeeperError.OK, response);
  }
}
