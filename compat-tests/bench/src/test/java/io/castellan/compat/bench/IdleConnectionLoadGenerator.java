package io.castellan.compat.bench;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds Kafka connections that send one request and then stay idle, as most connections to a broker
 * with many clients do.
 */
final class IdleConnectionLoadGenerator implements AutoCloseable {
  /** ApiVersions v0, the first request of every client. */
  private static final byte[] API_VERSIONS = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0};

  /** Metadata v0 for all topics. */
  private static final byte[] METADATA = {0, 0, 0, 14, 0, 3, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0};

  /** The connections opened at a time, which fit the default socket.listen.backlog.size of 50. */
  private static final int CONNECT_BATCH = 40;

  private final int port;
  private final List<Socket> sockets = new ArrayList<>();

  IdleConnectionLoadGenerator(BenchmarkTarget target) {
    this(target.servers().kafkaPort());
  }

  IdleConnectionLoadGenerator(int port) {
    this.port = port;
  }

  /** Opens {@code count} additional connections. */
  void open(int count) {
    try {
      for (int opened = 0; opened < count; opened += CONNECT_BATCH) {
        int from = sockets.size();
        for (int i = 0; i < Math.min(CONNECT_BATCH, count - opened); i++) {
          sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        }
        exchange(sockets.subList(from, sockets.size()), API_VERSIONS);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replaces every connection with a new one. */
  void reconnect() {
    int count = sockets.size();
    close();
    sockets.clear();
    open(count);
  }

  /** Sends one Metadata request on each connection. */
  void requestMetadata() throws IOException {
    exchange(sockets, METADATA);
  }

  /** Sends requests on each connection, and reads no response. */
  void sendToAll(byte[] requests) throws IOException {
    for (Socket socket : sockets) {
      socket.getOutputStream().write(requests);
    }
  }

  private static void exchange(List<Socket> sockets, byte[] request) throws IOException {
    for (Socket socket : sockets) {
      socket.getOutputStream().write(request);
    }
    for (Socket socket : sockets) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      in.readFully(new byte[in.readInt()]);
    }
  }

  @Override
  public void close() {
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException ignored) {
        // Ignore a failure to close, because the socket is no longer used.
      }
    }
  }
}
