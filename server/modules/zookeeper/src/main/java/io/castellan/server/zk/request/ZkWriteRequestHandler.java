package io.castellan.server.zk.request;

import io.castellan.server.zk.txn.PreparedZkTxn;

/**
 * Handles an operation that is committed as a transaction.
 *
 * @param <R> the operation's request record
 */
public non-sealed interface ZkWriteRequestHandler<R> extends ZkRequestHandler<R> {
  /**
   * Builds the response after the request's transaction was applied successfully. Called on the
   * ensemble lane.
   */
  ZkResponseBody buildResponse(R request, PreparedZkTxn prepared);
}
