package io.castellan.server.tool.smoketest;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Sends a message on one protocol, and reads it back. */
interface RoundTrip {
  int TIMEOUT_MS = 15_000;

  /**
   * Returns what it has done, and removes what it has created even if it fails.
   *
   * @param name an unused name for the topic, znode, queue or subject, which is also the message
   */
  String run(String name) throws IOException, InterruptedException;

  static void requireMessage(String sent, byte @Nullable [] received) throws IOException {
    if (received == null || !new String(received, StandardCharsets.ISO_8859_1).contains(sent)) {
      throw new IOException("The message was acknowledged, but could not be read back.");
    }
  }
}
