package io.castellan.server.amqp.frontend;

import org.jspecify.annotations.Nullable;

/**
 * What the HTTP request of a WebSocket has said about its client.
 *
 * @param foreignOrigin the origin of a page from another site, unless the operator allows it
 * @param authorization the header of that name
 */
public record WebUpgrade(@Nullable String foreignOrigin, @Nullable String authorization) {
  @Override
  public String toString() {
    return "WebSocket upgrade";
  }
}
