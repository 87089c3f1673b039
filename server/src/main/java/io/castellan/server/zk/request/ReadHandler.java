package io.castellan.server.zk.request;

/**
 * Handles an operation that does not modify the data tree.
 *
 * @param <R> the operation's request record
 */
public non-sealed interface ReadHandler<R> extends ZkRequestHandler<R> {
  /** Computes the response from the current data tree. Called on the ensemble lane. */
  ResponseBody handle(R request, ZkClientState client);
}
