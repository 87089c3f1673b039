package io.castellan.server.kafka.tier.s3;

import io.castellan.server.config.HttpUrl;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests on the caller's thread, streams their bodies, and reuses connections. It
 * never has more connections than it had concurrent requests. Thread-safe.
 */
final class HttpTransport implements AutoCloseable {
  /** S3 closes a connection that is idle for about 20 s. */
  private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /**
   * A request.
   *
   * @param timeoutMs the limit from connecting to the end of the response
   * @param stallMs the limit for a period in which nothing is sent or received
   */
  record Request(
      String method,
      HttpUrl url,
      Map<String, String> headers,
      Payload body,
      long timeoutMs,
      long stallMs) {}

  /** A response, whose text is empty if a {@link Receiver} took the body. */
  record Response(int status, HttpHeaders headers, String text) {
    boolean isSuccess() {
      return status / 100 == 2;
    }
  }

  /** Takes the body of a successful response. */
  interface Receiver {
    void start(HttpResponse head) throws IOException;

    /** Takes the next bytes, which are valid only during the call. */
    void accept(ByteBuffer bytes) throws IOException;
  }

  private final boolean useProxy;
  private final boolean checkCertificates;

  /** The most recently used comes first. */
  private final Deque<HttpConnection> idle = new ArrayDeque<>();

  private final Set<HttpConnection> busy = new HashSet<>();
  private boolean closed;

  HttpTransport(boolean useProxy, boolean checkCertificates) {
    this.useProxy = useProxy;
    this.checkCertificates = checkCertificates;
  }

  /** Sends a small request, and returns a response with any status. */
  Response send(String method, HttpUrl url, Map<String, String> headers, String body, long limitMs)
      throws IOException {
    Payload payload = Payload.of(body);
    return send(new Request(method, url, headers, payload, limitMs, limitMs), null);
  }

  Response send(Request request, @Nullable Receiver receiver) throws IOException {
    HttpConnection connection = take(request.url());
    try {
      return connection.exchange(request, receiver);
    } catch (IOException e) {
      // After a restart of the server, each idle connection would use up an attempt.
      closeIdle();
      throw e;
    } finally {
      release(connection);
    }
  }

  private synchronized HttpConnection take(HttpUrl url) throws IOException {
    checkOpen();
    while (!idle.isEmpty() && idle.getLast().idleNanos() > MAX_IDLE_NANOS) {
      idle.removeLast().close();
    }
    if (!idle.isEmpty() && !idle.getFirst().serves(url)) {
      closeIdle();
    }
    HttpConnection connection =
        idle.isEmpty() ? new HttpConnection(url, useProxy, checkCertificates) : idle.removeFirst();
    busy.add(connection);
    return connection;
  }

  private synchronized void release(HttpConnection connection) {
    busy.remove(connection);
    if (connection.isReusable() && !closed) {
      idle.addFirst(connection);
    } else {
      connection.close();
    }
  }

  private synchronized void closeIdle() {
    idle.forEach(HttpConnection::close);
    idle.clear();
  }

  synchronized void checkOpen() throws S3Exception {
    if (closed) {
      throw S3Exception.permanent("the store is closed");
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    closeIdle();
    busy.forEach(connection -> connection.abort(S3Exception.permanent("the store is closed")));
  }
}
