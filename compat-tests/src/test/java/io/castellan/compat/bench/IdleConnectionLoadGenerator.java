package io.castellan.compat.bench;

import java.io.DataInputStream;
import java.io.DataOutputStream;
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
  private final BenchmarkTarget target;
  private final List<Socket> sockets = new ArrayList<>();

  IdleConnectionLoadGenerator(BenchmarkTarget target) {
    this.target = target;
  }

  /** Opens {@code count} additional connections. */
  void open(int count) {
    try {
      for (int i = 0; i < count; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), target.servers().kafkaPort());
        sockets.add(socket);
        sendApiVersions(socket);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends ApiVersions v0, the first request of every client, and reads the response. */
  private static void sendApiVersions(Socket socket) throws IOException {
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.write(new byte[] {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0});
    DataInputStream in = new DataInputStream(socket.getInputStream());
    in.readFully(new byte[in.readInt()]);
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
