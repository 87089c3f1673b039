package io.castellan.server.http;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/** A loopback port that neither accepts nor refuses connections, because its backlog is full. */
public final class SilentAddress implements AutoCloseable {
  private final ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final List<Socket> backlog = new ArrayList<>();

  public SilentAddress() throws IOException {
    try {
      while (true) {
        Socket socket = new Socket();
        backlog.add(socket);
        socket.connect(address(), 200);
      }
    } catch (SocketTimeoutException full) {
      // The kernel drops further attempts.
    }
  }

  InetSocketAddress address() {
    return (InetSocketAddress) server.getLocalSocketAddress();
  }

  public String url() {
    return "http://127.0.0.1:" + server.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    backlog.forEach(RequestSocket::close);
    server.close();
  }
}
