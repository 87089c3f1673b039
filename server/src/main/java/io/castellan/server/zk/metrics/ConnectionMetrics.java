package io.castellan.server.zk.metrics;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SharedCounter;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The metrics that the event loops of client connections update. Thread-safe. */
public final class ConnectionMetrics {
  private final SharedCounter bytesReceived;
  private final SharedCounter bytesAnswered;
  private final SharedCounter eventBytes;
  private final SharedCounter rejected;
  private final SharedCounter sessionless;
  private final SharedCounter handshakesFailed;
  private final SharedCounter handshakesRefused;
  private final SharedCounter largeRejected;
  private final AtomicInteger handshakes = new AtomicInteger();
  private final AtomicLong plainFromHere = new AtomicLong();
  private final AtomicLong plainFromElsewhere = new AtomicLong();
  private final ResponseSizes responseSizes = new ResponseSizes();

  ConnectionMetrics(MetricRegistry registry) {
    bytesReceived = registry.sharedCounter("bytes_received_count");
    bytesAnswered = registry.sharedCounter("response_bytes");
    eventBytes = registry.sharedCounter("watch_bytes");
    rejected = registry.sharedCounter("connection_rejected");
    sessionless = registry.sharedCounter("sessionless_connections_expired");
    handshakesFailed = registry.sharedCounter("unsuccessful_handshake");
    handshakesRefused = registry.sharedCounter("tls_handshake_exceeded");
    largeRejected = registry.sharedCounter("large_requests_rejected");
    registry.gauge("non_mtls_local_conn_count", plainFromHere::get);
    registry.gauge("non_mtls_remote_conn_count", plainFromElsewhere::get);
    registry.gauge("outstanding_tls_handshake", handshakes::get);
    registry.gauge("last_client_response_size", responseSizes::last);
    registry.gauge("min_client_response_size", responseSizes::min);
    registry.gauge("max_client_response_size", responseSizes::max);
  }

  /** Counts the bytes of one socket read, including length prefixes. */
  public void onReceived(long bytes) {
    bytesReceived.add(bytes);
  }

  /** Counts the bytes of one outgoing buffer, including length prefixes. */
  public void onSent(long answers, long events) {
    if (answers > 0) {
      bytesAnswered.add(answers);
    }
    if (events > 0) {
      eventBytes.add(events);
    }
  }

  /** Counts a connection rejected by a connection limit. */
  public void onRejected() {
    rejected.increment();
  }

  /** Counts a connection that was closed because it sent no connect request in time. */
  public void onSessionless() {
    sessionless.increment();
  }

  /** Counts the start of a TLS handshake and returns the number in progress, including this one. */
  public int onHandshake() {
    return handshakes.incrementAndGet();
  }

  /** Records that a TLS handshake has succeeded or failed. */
  public void onHandshakeOver(boolean secured) {
    handshakes.decrementAndGet();
    if (!secured) {
      handshakesFailed.increment();
    }
  }

  /** Counts a connection rejected because too many TLS handshakes were in progress. */
  public void onHandshakeRefused() {
    handshakes.decrementAndGet();
    handshakesRefused.increment();
  }

  /**
   * Counts a plaintext connection to a server that offers TLS, which indicates a client that has
   * not migrated yet.
   *
   * @param fromHere whether the client connected from a loopback address
   */
  public void onPlain(boolean fromHere) {
    (fromHere ? plainFromHere : plainFromElsewhere).incrementAndGet();
  }

  /** Returns the number of plaintext connections from the local host. */
  public long plainFromHere() {
    return plainFromHere.get();
  }

  /** Returns the number of plaintext connections from remote hosts. */
  public long plainFromElsewhere() {
    return plainFromElsewhere.get();
  }

  public void resetPlain() {
    plainFromHere.set(0);
    plainFromElsewhere.set(0);
  }

  /** Counts a connection that was closed for exceeding the limit on large requests. */
  public void onLargeRejected() {
    largeRejected.increment();
  }

  public ResponseSizes responseSizes() {
    return responseSizes;
  }
}
