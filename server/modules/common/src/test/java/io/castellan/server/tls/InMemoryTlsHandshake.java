package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.TlsSettings;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/** Runs a TLS handshake between two engines without a socket. */
final class InMemoryTlsHandshake {
  private static final int BYTES = 1 << 16;
  private static final int ROUNDS = 100;

  /** Offers TLS_AES_128_GCM_SHA256, x25519, ECDSA with P-256 or P-384, and RSA. */
  static final ClientHello MODERN_CLIENT =
      new ClientHello(
          Set.of(ClientHello.TLS_1_3),
          Set.of(0x1301),
          Set.of(29),
          Set.of(0x0403, 0x0503, 0x0804),
          false,
          "");

  private InMemoryTlsHandshake() {}

  /**
   * Returns whether a client that connects to {@code host} completes a handshake with a server.
   * Fails if the JDK and BoringSSL disagree.
   */
  static boolean succeeds(TlsSettings server, TlsSettings client, String host) {
    boolean withJdk = succeeds(TlsContext.open(server), TlsContext.open(client), host);
    boolean withBoringSsl =
        succeeds(
            TlsContext.openPreferringBoringSsl(server, "server"), TlsContext.open(client), host);
    assertEquals(withJdk, withBoringSsl, "outcome with BoringSSL");
    return withJdk;
  }

  private static boolean succeeds(TlsContext server, TlsContext client, String host) {
    EmbeddedChannel channel = new EmbeddedChannel();
    SSLEngine accepting = server.newServerHandler(channel, MODERN_CLIENT).engine();
    SSLEngine connecting = client.newClientHandler(host, 1).engine();
    try {
      return succeeds(accepting, connecting);
    } finally {
      ReferenceCountUtil.release(accepting);
      ReferenceCountUtil.release(connecting);
    }
  }

  private static boolean succeeds(SSLEngine first, SSLEngine second) {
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
