package io.castellan.compat.bench;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Measures the baseline latency of this machine, without a broker. Each record passes through as
 * many threads as with Kafka (application, sender, server, consumer), but the server only copies
 * bytes between sockets. On a virtual machine, an idle CPU can take milliseconds to wake, so this
 * baseline can be a large part of a broker's tail latency.
 */
final class LoopbackLatencyBenchmark {
  private static final int READ_TIMEOUT_MS = 60_000;

  private LoopbackLatencyBenchmark() {}

  /**
   * Returns the p99 latency in microseconds, measured from each record's scheduled send time.
   *
   * @param rate records per second
   */
  static double p99(int rate, int seconds) {
    int count = rate * seconds;
    InetAddress host = InetAddress.getLoopbackAddress();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (ServerSocket listener = new ServerSocket(0, 0, host);
        Socket producer = new Socket(host, listener.getLocalPort());
        Socket from = listener.accept();
        Socket consumer = new Socket(host, listener.getLocalPort());
        Socket to = listener.accept()) {
      producer.setTcpNoDelay(true);
      to.setTcpNoDelay(true);
      consumer.setSoTimeout(READ_TIMEOUT_MS);
      BlockingQueue<byte[]> unsent = new LinkedBlockingQueue<>();
      Future<?> sent = threads.submit(() -> send(unsent, producer, count));
      Future<?> relayed =
          threads.submit(() -> from.getInputStream().transferTo(to.getOutputStream()));
      Future<long[]> received = threads.submit(() -> receive(consumer, count));
      produce(unsent, rate, count);
      long[] nanos = received.get();
      sent.get();
      relayed.get();
      Arrays.sort(nanos);
      return nanos[(int) (0.99 * count)] / 1e3;
    } catch (IOException | ExecutionException e) {
      throw new IllegalStateException("Loopback relay failed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while relaying records", e);
    } finally {
      threads.shutdownNow();
    }
  }

  private static void produce(BlockingQueue<byte[]> unsent, int rate, int count) {
    long startNanos = System.nanoTime();
    for (int i = 0; i < count; i++) {
      long due = startNanos + i * 1_000_000_000L / rate;
      BenchmarkMain.sleepUntil(due);
      unsent.add(ByteBuffer.allocate(BenchmarkLoadGenerator.RECORD_SIZE).putLong(due).array());
    }
  }

  private static int send(BlockingQueue<byte[]> unsent, Socket socket, int count)
      throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      socket.getOutputStream().write(unsent.take());
    }
    socket.shutdownOutput();
    return count;
  }

  private static long[] receive(Socket socket, int count) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] record = new byte[BenchmarkLoadGenerator.RECORD_SIZE];
    long[] nanos = new long[count];
    for (int i = 0; i < count; i++) {
      in.readFully(record);
      nanos[i] = System.nanoTime() - ByteBuffer.wrap(record).getLong();
    }
    return nanos;
  }
}
