package io.castellan.server.zk.request;

import io.castellan.server.zk.metrics.ZkRequestProcessingMetrics;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.CreateTtl;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.List;

/** Counts the writes rejected by a hard quota, per namespace (top-level znode). */
final class ZnodeQuotaViolationCounter {
  private ZnodeQuotaViolationCounter() {}

  /**
   * Increments the quota violation metric if the write failed with QUOTAEXCEEDED. For a multi, each
   * operation that failed with this error is counted.
   */
  static void count(Object request, PreparedZkTxn prepared, ZkRequestProcessingMetrics metrics) {
    Txn txn = prepared.txn().txn();
    if (isQuotaExceeded(txn)) {
      count(request, metrics);
    } else if (txn instanceof MultiTxn multiTxn && request instanceof Multi.Request multi) {
      List<MultiTxn.Part> parts = multiTxn.parts();
      for (int i = 0; i < parts.size(); i++) {
        if (isQuotaExceeded(parts.get(i).txn())) {
          count(multi.parts().get(i).op(), metrics);
        }
      }
    }
  }

  private static boolean isQuotaExceeded(Txn txn) {
    return txn instanceof ErrorTxn error && error.err() == KeeperError.QUOTA_EXCEEDED.code();
  }

  private static void count(Object request, ZkRequestProcessingMetrics metrics) {
    if (request instanceof Create.Request create) {
      metrics.onQuotaExceeded(create.path());
    } else if (request instanceof CreateTtl.Request create) {
      metrics.onQuotaExceeded(create.path());
    } else if (request instanceof SetData.Request set) {
      metrics.onQuotaExceeded(set.path());
    }
  }
}
