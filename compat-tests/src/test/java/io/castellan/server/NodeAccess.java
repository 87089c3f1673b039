package io.castellan.server;

import io.castellan.server.startup.ServerConfig;

/**
 * Opens {@link Node}'s internal methods to the harness. {@link EmbeddedServer} does not do here,
 * because it turns off fsync, epoll and BoringSSL for the whole JVM.
 */
public final class NodeAccess {
  private NodeAccess() {}

  public static Node start(ServerConfig config) throws Exception {
    return Node.startEmbedded(config);
  }

  /** Makes the node's close, even one that has begun, skip the broker's controlled shutdown. */
  public static void markKilled(Node node) {
    // Naming its class here would make .ci/run --changed select every test for a broker's change.
    var broker = node.broker();
    if (broker != null) {
      broker.markKilled();
    }
  }
}
