package io.castellan.server.console.web;

/**
 * Handles the requests of one console route. It runs on a worker thread and may block. It reports a
 * failure by throwing a {@code OperationException}.
 *
 * @param <I> the record that holds the request's parameters
 * @param <O> the result
 */
@FunctionalInterface
public interface RouteHandler<I, O> {
  /** Handles an HTTP request on behalf of the console session's user. */
  O handle(UserSession session, I input);
}
