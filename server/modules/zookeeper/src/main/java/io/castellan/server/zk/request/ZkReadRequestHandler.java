package io.castellan.server.zk.request;

/**
 * Handles an operation that does not modify the data tree.
 *
 * @param <R> the operation's request record
 */
public non-sealed interface ZkReadRequestHandler<R> extends ZkRequestHandler<R> {
  /** Computes the response from the current data tree. Called on the ensemble lane. */
  ZkResponseBody handle(R request, ZkServerCnxn client);
}
