package io.castellan.server.console;

import io.castellan.server.console.history.ClusterMetricSample;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests the console's first page once, as soon as the cluster is large. Used only by the thread
 * that samples the cluster's metrics.
 *
 * <p>The first request loads several hundred classes. On a large cluster, that and the overview's
 * queries together take about a second. A small cluster answers sooner, and would notice the memory
 * of the classes, so there they are not loaded until someone opens the console.
 */
final class WebConsoleWarmUp {
  private static final Logger log = LoggerFactory.getLogger(WebConsoleWarmUp.class);

  static final int MIN_PARTITIONS = 1_000;

  private static final int TIMEOUT_MS = 10_000;

  /** The console accepts any IP address as the Host header. */
  private static final String REQUEST =
      "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";

  private final InetSocketAddress address;
  private boolean done;

  /** Creates the warm-up for a console that listens for plain HTTP at the given address. */
  WebConsoleWarmUp(InetSocketAddress bound) {
    this.address =
        bound.getAddress().isAnyLocalAddress()
            ? new InetSocketAddress(InetAddress.getLoopbackAddress(), bound.getPort())
            : bound;
  }

  void onSample(ClusterMetricSample sample) {
    onPartitionCount(
        sample.metadata().topics().stream().mapToInt(topic -> topic.partitions().size()).sum());
  }

  void onPartitionCount(int partitions) {
    if (done || partitions < MIN_PARTITIONS) {
      return;
    }
    done = true;
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(address, TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      log.debug("Failed to warm up the console; its first page will be slower", e);
    }
  }
}
