package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.tls.TestKeyStoreGenerator;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/**
 * Test clients that send their requests, half-close the connection in various ways and read until
 * the server closes.
 */
public enum HalfClosingClient {
  PLAINTEXT("", false, true),
  TLS13_CLOSE_NOTIFY_AND_FIN("TLSv1.3", true, true),
  TLS13_CLOSE_NOTIFY("TLSv1.3", true, false),
  TLS13_FIN("TLSv1.3", false, true),
  TLS12_CLOSE_NOTIFY_AND_FIN("TLSv1.2", true, true),
  TLS12_FIN("TLSv1.2", false, true);

  private static final int TIMEOUT_MS = 30_000;
  private static final int RECORD_BYTES = 1 << 16;
  private static final int HEADER_BYTES = 5;

  private final String protocol;
  private final boolean sendsCloseNotify;
  private final boolean sendsFin;

  HalfClosingClient(String protocol, boolean sendsCloseNotify, boolean sendsFin) {
    this.protocol = protocol;
    this.sendsCloseNotify = sendsCloseNotify;
    this.sendsFin = sendsFin;
  }

  /**
   * Sends the requests, half-closes the connection and returns all bytes that the server sends
   * before closing. With TLS 1.3 the requests are sent together with the end of the handshake.
   *
   * @param trustStore a store created by {@link TestKeyStoreGenerator}
   */
  public byte[] exchange(int port, Path trustStore, byte[] requests) throws Exception {
    try (Socket socket = new Socket()) {
      // A small receive buffer makes large responses back up in the server.
      socket.setReceiveBufferSize(RECORD_BYTES);
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      socket.setSoTimeout(TIMEOUT_MS);
      if (this == PLAINTEXT) {
        socket.getOutputStream().write(requests);
        socket.shutdownOutput();
        return socket.getInputStream().readAllBytes();
      }
      SSLEngine engine = engine(trustStore);
      ByteArrayOutputStream unsent = new ByteArrayOutputStream();
      ByteArrayOutputStream received = new ByteArrayOutputStream();
      handshake(engine, socket, unsent, received);
      ByteBuffer plaintext = ByteBuffer.wrap(requests);
      while (plaintext.hasRemaining()) {
        wrap(engine, plaintext, unsent);
      }
      if (sendsCloseNotify) {
        engine.closeOutbound();
        wrap(engine, plaintext, unsent);
      }
      unsent.writeTo(socket.getOutputStream());
      if (sendsFin) {
        socket.shutdownOutput();
      }
      while (!engine.isInboundDone()) {
        unwrap(engine, socket, received);
      }
      assertEquals(-1, socket.getInputStream().read());
      return received.toByteArray();
    }
  }

  /** Opens an ordinary TLS 1.3 connection, on which each small write is one record. */
  public static Socket connectWithTls13(int port, Path trustStore) throws Exception {
    SSLSocket socket =
        (SSLSocket)
            context(trustStore)
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), port);
    socket.setEnabledProtocols(new String[] {"TLSv1.3"});
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }

  private static SSLContext context(Path trustStore) throws Exception {
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(
        KeyStore.getInstance(trustStore.toFile(), TestKeyStoreGenerator.PASSWORD.toCharArray()));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  private SSLEngine engine(Path trustStore) throws Exception {
    SSLEngine engine = context(trustStore).createSSLEngine();
    engine.setUseClientMode(true);
    engine.setEnabledProtocols(new String[] {protocol});
    return engine;
  }

  private static void handshake(
      SSLEngine engine, Socket socket, ByteArrayOutputStream unsent, ByteArrayOutputStream received)
      throws IOException {
    engine.beginHandshake();
    while (true) {
      switch (engine.getHandshakeStatus()) {
        case NEED_WRAP -> wrap(engine, ByteBuffer.allocate(0), unsent);
        case NEED_TASK -> engine.getDelegatedTask().run();
        case NEED_UNWRAP -> {
          unsent.writeTo(socket.getOutputStream());
          unsent.reset();
          unwrap(engine, socket, received);
        }
        default -> {
          return;
        }
      }
    }
  }

  private static void wrap(SSLEngine engine, ByteBuffer plaintext, ByteArrayOutputStream unsent)
      throws IOException {
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
    engine.wrap(plaintext, record);
    unsent.write(record.array(), 0, record.position());
  }

  private static void unwrap(SSLEngine engine, Socket socket, ByteArrayOutputStream received)
      throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
    in.readFully(record.array(), 0, HEADER_BYTES);
    int length = record.getChar(HEADER_BYTES - Character.BYTES);
    in.readFully(record.array(), HEADER_BYTES, length);
    ByteBuffer plaintext = ByteBuffer.allocate(RECORD_BYTES);
    engine.unwrap(record.limit(HEADER_BYTES + length), plaintext);
    received.write(plaintext.array(), 0, plaintext.position());
    Runnable task;
    while ((task = engine.getDelegatedTask()) != null) {
      task.run();
    }
  }
}
