package io.castellan.testing.pubsub;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** A client's socket that one thread can poll among others. */
final class PolledSocket implements AutoCloseable {
  final DataInputStream input;
  final int timeoutMs;
  private final Socket socket = new Socket(Proxy.NO_PROXY);

  PolledSocket(InetSocketAddress address, int timeoutMs) throws IOException {
    this.timeoutMs = timeoutMs;
    try {
      socket.connect(address, timeoutMs);
      socket.setTcpNoDelay(true);
      input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Returns the first byte of the next frame, or -1 if none comes in time. */
  int poll(int waitMs) throws IOException {
    socket.setSoTimeout(waitMs);
    try {
      return input.readUnsignedByte();
    } catch (SocketTimeoutException e) {
      return -1;
    } finally {
      socket.setSoTimeout(timeoutMs);
    }
  }

  /** Discards input, and returns whether the server has closed the connection. */
  boolean isClosedWithin(int waitMs) {
    try {
      while (poll(waitMs) >= 0) {
        input.skipNBytes(input.available());
      }
      return false;
    } catch (IOException closed) {
      return true;
    }
  }

  void write(byte[] frame) throws IOException {
    socket.getOutputStream().write(frame);
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
