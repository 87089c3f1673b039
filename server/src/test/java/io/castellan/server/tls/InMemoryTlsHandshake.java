package io.castellan.server.tls;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/** Runs a TLS handshake between two engines without a socket. */
final class InMemoryTlsHandshake {
  private static final int BYTES = 1 << 16;
  private static final int ROUNDS = 100;

  private InMemoryTlsHandshake() {}

  /** Runs a TLS handshake between two SSLEngines and returns whether both complete it. */
  static boolean succeeds(SSLEngine first, SSLEngine second) {
    ByteBuffer toSecond = ByteBuffer.allocate(BYTES);
    ByteBuffer toFirst = ByteBuffer.allocate(BYTES);
    try {
      first.beginHandshake();
      second.beginHandshake();
      for (int i = 0; i < ROUNDS; i++) {
        step(first, toFirst, toSecond);
        step(second, toSecond, toFirst);
        if (isFinished(first) && isFinished(second)) {
          return true;
        }
      }
      return false;
    } catch (SSLException rejected) {
      return false;
    }
  }

  private static boolean isFinished(SSLEngine engine) {
    return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
        && !engine.getSession().getCipherSuite().contains("NULL");
  }

  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    for (Runnable task = engine.getDelegatedTask(); task != null; ) {
      task.run();
      task = engine.getDelegatedTask();
    }
    switch (engine.getHandshakeStatus()) {
      case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
      default -> {
        in.flip();
        engine.unwrap(in, ByteBuffer.allocate(BYTES));
        in.compact();
      }
    }
  }
}
