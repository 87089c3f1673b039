package io.castellan.compat.bench;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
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
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;

/**
 * Measures the least CPU time that any broker needs for a load on this machine.
 *
 * <p>One thread with blocking sockets and direct buffers does only the unavoidable work, with no
 * request parsing, record validation or indexing. Its user and system time are counted, as for the
 * brokers, and the best of several passes is used. The cost of cryptography is added from {@link
 * OpenSslCryptoCostMeter}.
 */
final class CpuFloorBenchmark {
  private static final int PASSES = 3;

  /** The uncompressed bytes that one pass transfers. */
  private static final int PASS_BYTES = 256 << 20;

  /** The producer's default {@code max.in.flight.requests.per.connection}. */
  private static final int MAX_IN_FLIGHT = 5;

  /** The consumer's default {@code max.partition.fetch.bytes}. */
  private static final int FETCH_BYTES = 1 << 20;

  /** The size of a Fetch request, a Produce response or a handshake message. */
  private static final int SMALL_MESSAGE_BYTES = 64;

  private static final int CONNECTIONS = 500;

  /** One side of a connection. */
  private interface Peer {
    void run(SocketChannel socket) throws IOException;
  }

  /** Sends the data of one Fetch response. */
  private interface FetchResponder {
    void send(SocketChannel socket, long position) throws IOException;
  }

  private final Path logFile;
  private final List<String> records;

  CpuFloorBenchmark(Path directory, List<String> records) {
    this.logFile = directory.resolve("log");
    this.records = records;
  }

  /**
   * Returns the CPU seconds per uncompressed GB to read batches from a socket, checksum and
   * decompress them, append them to a file and acknowledge them.
   */
  double produce(ProductionBenchmarkWorkload load) {
    double best = Double.MAX_VALUE;
    try (CpuFloorBenchmarkBatches batches = new CpuFloorBenchmarkBatches(load, records)) {
      int count = PASS_BYTES / batches.uncompressedBytes();
      for (int pass = 0; pass < PASSES; pass++) {
        try (FileChannel log = openLog()) {
          best =
              Math.min(
                  best,
                  serverCpuSeconds(
                      1,
                      socket -> sendBatches(socket, batches, count, Duration.ZERO),
                      socket -> appendBatches(socket, batches, count, log)));
        }
      }
      return best * 1e9 / count / batches.uncompressedBytes() + decryptionCost(load);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Does the work of {@link #produce} under a broker's conditions, and returns each round's CPU
   * seconds per uncompressed GB.
   *
   * <p>Two costs arise that {@link #produce} avoids. The batches arrive at a real producer's pace,
   * so the thread sleeps and is woken for each. And the log keeps growing, so the page cache needs
   * new memory, which a virtual machine may first have to get from its host.
   *
   * @param roundBytes the uncompressed bytes of one round
   * @param roundTime the time over which the batches of a round are spread
   */
  double[] producePaced(
      ProductionBenchmarkWorkload load, int rounds, long roundBytes, Duration roundTime) {
    try (CpuFloorBenchmarkBatches batches = new CpuFloorBenchmarkBatches(load, records);
        FileChannel log = openLog()) {
      double decryption = decryptionCost(load);
      int count = (int) (roundBytes / batches.uncompressedBytes());
      double[] costs = new double[rounds];
      for (int round = 0; round < rounds; round++) {
        double seconds =
            serverCpuSeconds(
                1,
                socket -> sendBatches(socket, batches, count, roundTime.dividedBy(count)),
                socket -> appendBatches(socket, batches, count, log));
        costs[round] = seconds * 1e9 / count / batches.uncompressedBytes() + decryption;
      }
      return costs;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static double decryptionCost(ProductionBenchmarkWorkload load) {
    return load.usesTls() ? OpenSslCryptoCostMeter.aesGcmSecondsPerGigabyte() : 0;
  }

  private static void sendBatches(
      SocketChannel socket, CpuFloorBenchmarkBatches batches, int count, Duration interval)
      throws IOException {
    ByteBuffer response = ByteBuffer.allocateDirect(SMALL_MESSAGE_BYTES);
    long startNanos = System.nanoTime();
    for (int i = 0; i < count + MAX_IN_FLIGHT; i++) {
      if (i >= MAX_IN_FLIGHT) {
        readFully(socket, response.clear());
      }
      if (i < count) {
        // A real producer also keeps its core busy between two batches.
        while (System.nanoTime() - startNanos < i * interval.toNanos()) {
          Thread.onSpinWait();
        }
        socket.write(batches.get(i));
      }
    }
  }

  private static void appendBatches(
      SocketChannel socket, CpuFloorBenchmarkBatches batches, int count, FileChannel log)
      throws IOException {
    ByteBuffer batch = ByteBuffer.allocateDirect(2 * ProductionLoadClient.BATCH_BYTES);
    ByteBuffer response = ByteBuffer.allocateDirect(SMALL_MESSAGE_BYTES);
    CRC32C crc = new CRC32C();
    for (int i = 0; i < count; i++) {
      readFully(socket, batch.clear().limit(batches.get(i).remaining()));
      crc.reset();
      crc.update(batch.flip());
      batches.decompress(batch.rewind());
      log.write(batch.rewind());
      socket.write(response.clear().putLong(0, crc.getValue()));
    }
  }

  /** Returns the CPU seconds per GB to send a file from the page cache with sendfile. */
  double consumePlaintext() {
    try (FileChannel log = openLog()) {
      ByteBuffer batch = ByteBuffer.allocateDirect(ProductionLoadClient.BATCH_BYTES);
      while (log.position() < PASS_BYTES) {
        log.write(batch.clear());
      }
      return consume(
          (socket, position) -> {
            for (long sent = 0; sent < FETCH_BYTES; ) {
              sent += log.transferTo(position + sent, FETCH_BYTES - sent, socket);
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the CPU seconds per GB to encrypt data and write it to a socket. Reading the file is
   * not counted, because a cipher can take its input from a memory-mapped file.
   */
  double consumeOverTls() {
    ByteBuffer encrypted = ByteBuffer.allocateDirect(FETCH_BYTES);
    return consume((socket, position) -> socket.write(encrypted.clear()))
        + OpenSslCryptoCostMeter.aesGcmSecondsPerGigabyte();
  }

  private static double consume(FetchResponder responder) {
    ByteBuffer response = ByteBuffer.allocateDirect(FETCH_BYTES);
    double best = Double.MAX_VALUE;
    for (int pass = 0; pass < PASSES; pass++) {
      double seconds =
          serverCpuSeconds(
              1,
              socket -> {
                for (int i = 0; i < PASS_BYTES / FETCH_BYTES; i++) {
                  socket.write(ByteBuffer.allocate(SMALL_MESSAGE_BYTES));
                  readFully(socket, response.clear());
                }
              },
              socket -> {
                for (long position = 0; position < PASS_BYTES; position += FETCH_BYTES) {
                  readFully(socket, ByteBuffer.allocate(SMALL_MESSAGE_BYTES));
                  responder.send(socket, position);
                }
              });
      best = Math.min(best, seconds);
    }
    return best * 1e9 / PASS_BYTES;
  }

  /**
   * Returns the CPU milliseconds to accept a connection, serve two round trips (the handshake and
   * one request), and compute a signature and a shared secret.
   */
  double handshakeMs() {
    double best = Double.MAX_VALUE;
    for (int pass = 0; pass < PASSES; pass++) {
      double seconds =
          serverCpuSeconds(
              CONNECTIONS,
              socket -> {
                for (int i = 0; i < 2; i++) {
                  socket.write(ByteBuffer.allocate(SMALL_MESSAGE_BYTES));
                  readFully(socket, ByteBuffer.allocate(SMALL_MESSAGE_BYTES));
                }
              },
              socket -> {
                for (int i = 0; i < 2; i++) {
                  readFully(socket, ByteBuffer.allocate(SMALL_MESSAGE_BYTES));
                  socket.write(ByteBuffer.allocate(SMALL_MESSAGE_BYTES));
                }
              });
      best = Math.min(best, seconds);
    }
    return (best / CONNECTIONS + OpenSslCryptoCostMeter.handshakeSeconds()) * 1e3;
  }

  private FileChannel openLog() throws IOException {
    return FileChannel.open(logFile, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE);
  }

  /** Runs both sides of consecutive loopback connections and returns the server's CPU seconds. */
  private static double serverCpuSeconds(int connections, Peer client, Peer server) {
    try (ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      CompletableFuture<Void> clientDone =
          CompletableFuture.runAsync(() -> runClient(listener, connections, client));
      long startNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
      for (int i = 0; i < connections; i++) {
        try (SocketChannel socket = listener.accept()) {
          server.run(socket.setOption(StandardSocketOptions.TCP_NODELAY, true));
        }
      }
      long cpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNanos;
      clientDone.join();
      return cpuNanos / 1e9;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Closes the listener when it ends, so that a failure cannot leave the server in accept. */
  private static void runClient(ServerSocketChannel listener, int connections, Peer client) {
    try (listener) {
      for (int i = 0; i < connections; i++) {
        try (SocketChannel socket = SocketChannel.open(listener.getLocalAddress())) {
          client.run(socket.setOption(StandardSocketOptions.TCP_NODELAY, true));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void readFully(SocketChannel socket, ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      if (socket.read(buffer) < 0) {
        throw new EOFException("The other side closed the loopback connection");
      }
    }
  }
}
