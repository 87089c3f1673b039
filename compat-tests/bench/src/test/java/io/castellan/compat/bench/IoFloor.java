package io.castellan.compat.bench;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;

/**
 * Measures the I/O that any broker has to do, with one thread and no protocol. Every request has as
 * much for each partition as a Java client's defaults allow.
 */
final class IoFloor implements AutoCloseable {
  private static final int BATCH_BYTES = 16 * 1024;
  private static final int FETCH_BYTES = 1 << 20;

  private interface Handler {
    void handle(int number, ByteBuffer request, SocketChannel socket) throws IOException;
  }

  private final List<FileChannel> logs = new ArrayList<>();

  IoFloor(Path directory, int partitions) throws IOException {
    for (int i = 0; i < partitions; i++) {
      logs.add(FileChannel.open(directory.resolve(i + ".log"), CREATE_NEW, READ, WRITE));
    }
  }

  /** Returns the CPU seconds for each GB that is received, checksummed and appended. */
  double produce(long bytes) throws IOException {
    CRC32C checksum = new CRC32C();
    return measure(
        bytes,
        logs.size() * BATCH_BYTES,
        1,
        (number, request, socket) -> {
          for (int i = 0; i < logs.size(); i++) {
            checksum.update(request.slice(i * BATCH_BYTES, BATCH_BYTES));
            logs.get(i).write(request.slice(i * BATCH_BYTES, BATCH_BYTES));
          }
          socket.write(request.slice(0, 1));
        });
  }

  /** Returns the CPU seconds for each GB that is sent with sendfile. */
  double consume(long bytes) throws IOException {
    return measure(
        Math.min(bytes, logs.size() * logs.get(0).size()),
        1,
        logs.size() * FETCH_BYTES,
        (number, request, socket) -> {
          for (FileChannel log : logs) {
            long end = (number + 1L) * FETCH_BYTES;
            for (long position = end - FETCH_BYTES; position < end; ) {
              position += log.transferTo(position, end - position, socket);
            }
          }
        });
  }

  private static double measure(long bytes, int requestBytes, int responseBytes, Handler handler)
      throws IOException {
    int payloadBytes = Math.max(requestBytes, responseBytes);
    int requests = (int) (bytes / payloadBytes);
    try (ServerSocketChannel listener =
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        SocketChannel client = SocketChannel.open(listener.getLocalAddress());
        SocketChannel server = listener.accept()) {
      client.setOption(StandardSocketOptions.TCP_NODELAY, true);
      server.setOption(StandardSocketOptions.TCP_NODELAY, true);
      CompletableFuture<Void> sent =
          CompletableFuture.runAsync(() -> send(client, requests, requestBytes, responseBytes));
      ByteBuffer request = ByteBuffer.allocateDirect(requestBytes);
      long startNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
      for (int i = 0; i < requests; i++) {
        fill(server, request);
        handler.handle(i, request, server);
      }
      long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNanos;
      sent.join();
      return nanos / ((double) requests * payloadBytes);
    }
  }

  private static void send(
      SocketChannel client, int requests, int requestBytes, int responseBytes) {
    ByteBuffer request = ByteBuffer.allocateDirect(requestBytes);
    ByteBuffer response = ByteBuffer.allocateDirect(responseBytes);
    try (client) {
      for (int i = 0; i < requests; i++) {
        client.write(request.clear());
        fill(client, response);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void fill(SocketChannel socket, ByteBuffer buffer) throws IOException {
    buffer.clear();
    while (buffer.hasRemaining()) {
      if (socket.read(buffer) < 0) {
        throw new EOFException();
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (FileChannel log : logs) {
      log.close();
    }
  }
}
