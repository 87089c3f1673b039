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

  /** Returns whether both engines complete the handshake. */
  static boolean succeeds(SSLEngine one, SSLEngine other) {
    ByteBuffer toOther = ByteBuffer.allocate(BYTES);
    ByteBuffer toOne = ByteBuffer.allocate(BYTES);
    try {
      one.beginHandshake();
      other.beginHandshake();
      for (int i = 0; i < ROUNDS; i++) {
        step(one, toOne, toOther);
        step(other, toOther, toOne);
        if (isFinished(one) && isFinished(other)) {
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
