package io.castellan.server.http;

/** Handles the requests of an HTTP port. */
@FunctionalInterface
public interface HttpRequestHandler {
  /**
   * Handles a request on the connection's event loop, which must not be blocked. Every request must
   * get exactly one response, now or later.
   */
  void handle(HttpCall requestContext);
}
