package io.castellan.server.zk.metrics;

import io.castellan.server.metrics.ConcurrentCounter;
import io.castellan.server.metrics.MetricRegistry;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The metrics that the event loops of client connections update. Thread-safe. */
public final class ZkConnectionMetrics {
  private final ConcurrentCounter bytesReceived;
  private final ConcurrentCounter responseBytes;
  private final ConcurrentCounter eventBytes;
  private final ConcurrentCounter rejected;
  private final ConcurrentCounter sessionlessExpired;
  private final ConcurrentCounter handshakesFailed;
  private final ConcurrentCounter handshakesRejected;
  private final ConcurrentCounter largeRequestsRejected;
  private final AtomicInteger handshakesInProgress = new AtomicInteger();
  private final AtomicLong localPlaintextCount = new AtomicLong();
  private final AtomicLong remotePlaintextCount = new AtomicLong();
  private final ZkResponseSizeStats responseSizes = new ZkResponseSizeStats();

  ZkConnectionMetrics(MetricRegistry registry) {
    bytesReceived = registry.sharedCounter("bytes_received_count");
    responseBytes = registry.sharedCounter("response_bytes");
    eventBytes = registry.sharedCounter("watch_bytes");
    rejected = registry.sharedCounter("connection_rejected");
    sessionlessExpired = registry.sharedCounter("sessionless_connections_expired");
    handshakesFailed = registry.sharedCounter("unsuccessful_handshake");
    handshakesRejected = registry.sharedCounter("tls_handshake_exceeded");
    largeRequestsRejected = registry.sharedCounter("large_requests_rejected");
    registry.gauge("non_mtls_local_conn_count", localPlaintextCount::get);
    registry.gauge("non_mtls_remote_conn_count", remotePlaintextCount::get);
    registry.gauge("outstanding_tls_handshake", handshakesInProgress::get);
    registry.gauge("last_client_response_size", responseSizes::last);
    registry.gauge("min_client_response_size", responseSizes::min);
    registry.gauge("max_client_response_size", responseSizes::max);
  }

  /** Counts the bytes of one socket read, including length prefixes. */
  public void onReceived(long bytes) {
    bytesReceived.add(bytes);
  }

  /** Counts the bytes of one outgoing buffer, including length prefixes. */
  public void onSent(long sentResponseBytes, long sentEventBytes) {
    if (sentResponseBytes > 0) {
      responseBytes.add(sentResponseBytes);
    }
    if (sentEventBytes > 0) {
      eventBytes.add(sentEventBytes);
    }
  }

  /** Counts a connection rejected by a connection limit. */
  public void onRejected() {
    rejected.increment();
  }

  /** Counts a connection that was closed because it sent no connect request in time. */
  public void onSessionlessExpired() {
    sessionlessExpired.increment();
  }

  /** Counts the start of a TLS handshake and returns the number in progress, including this one. */
  public int onHandshakeStarted() {
    return handshakesInProgress.incrementAndGet();
  }

  /** Records that a TLS handshake has succeeded or failed. */
  public void onHandshakeFinished(boolean succeeded) {
    handshakesInProgress.decrementAndGet();
    if (!succeeded) {
      handshakesFailed.increment();
    }
  }

  /** Counts a connection rejected because too many TLS handshakes were in progress. */
  public void onHandshakeRejected() {
    handshakesInProgress.decrementAndGet();
    handshakesRejected.increment();
  }

  /**
   * Counts a plaintext connection to a server that offers TLS, which indicates a client that has
   * not migrated yet.
   *
   * @param isLocal whether the client connected from a loopback address
   */
  public void onPlaintextConnection(boolean isLocal) {
    (isLocal ? localPlaintextCount : remotePlaintextCount).incrementAndGet();
  }

  /** Returns the number of plaintext connections from the local host. */
  public long localPlaintextCount() {
    return localPlaintextCount.get();
  }

  /** Returns the number of plaintext connections from remote hosts. */
  public long remotePlaintextCount() {
    return remotePlaintextCount.get();
  }

  public void resetPlaintextCounts() {
    localPlaintextCount.set(0);
    remotePlaintextCount.set(0);
  }

  /** Counts a connection that was closed for exceeding the limit on large requests. */
  public void onLargeRequestRejected() {
    largeRequestsRejected.increment();
  }

  public ZkResponseSizeStats responseSizes() {
    return responseSizes;
  }
}
