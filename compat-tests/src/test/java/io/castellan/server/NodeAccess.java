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

  public static void kill(Node node) {
    node.kill();
  }
}
