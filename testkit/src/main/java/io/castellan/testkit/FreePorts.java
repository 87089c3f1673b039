package io.castellan.testkit;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves the ports of one cluster. They lie below the operating system's ephemeral range, so an
 * outgoing connection cannot take the port of a stopped node. Not thread-safe.
 */
final class FreePorts {
  private static final int FIRST = 20_000;
  private static final int END = 32_000;
  private static final int ATTEMPTS = 1_000;

  /** The ports reserved by all test clusters in this JVM. A stopped node's ports stay reserved. */
  private static final Set<Integer> RESERVED = ConcurrentHashMap.newKeySet();

  private final List<Integer> taken = new ArrayList<>();

  /** Reserves a port that nothing listens on. */
  int take() {
    IOException lastFailure = null;
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST, END);
      try (ServerSocket probe = new ServerSocket()) {
        if (RESERVED.add(port)) {
          taken.add(port);
          probe.bind(EmbeddedNodeConfig.address(port));
          return port;
        }
      } catch (IOException inUse) {
        lastFailure = inUse;
      }
    }
    throw new IllegalStateException(
        "Cannot bind a port from " + FIRST + " to " + END + " on " + EmbeddedNodeConfig.HOST,
        lastFailure);
  }

  void releaseAll() {
    taken.forEach(RESERVED::remove);
    taken.clear();
  }
}
