package io.castellan.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.http.KeepAlivePool.Connection;
import io.castellan.server.tls.TlsContext;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.MalformedChunkCodingException;
import org.apache.hc.core5.http.TruncatedChunkException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultConnectionReuseStrategy;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.io.HttpMessageParser;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.message.BasicHeader;
import org.apache.hc.core5.http.message.MessageSupport;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.jspecify.annotations.Nullable;

/**
 * Makes the server's few outgoing HTTP requests, each within its time limits. It obeys the JVM's
 * proxy properties, sends a URL's user info as Basic credentials, and follows no redirects.
 * Thread-safe.
 *
 * <p>Apache HttpCore, the lower layer of Apache HttpClient, speaks HTTP on sockets that are opened
 * here or by the caller. The upper layer would log credentials at DEBUG, a level that the test
 * kit's users control. The JDK's {@code HttpClient} rejects host names with an underscore, and
 * takes no socket from its caller.
 */
public final class BlockingHttpClient implements AutoCloseable {
  private static final int MAX_LINE_BYTES = 64 * 1024;
  private static final int MAX_HEADERS = 256;

  /** Well below the time after which firewalls and load balancers silently drop a connection. */
  private static final long MAX_IDLE_MS = 30_000;

  private final @Nullable TlsContext tls;
  private final Timeouts timeouts;
  private final int maxBodyBytes;
  private final boolean keepsAlive;
  private final KeepAlivePool pool;
  private final Set<RequestSocket> inFlight = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /**
   * A response.
   *
   * @param location the Location header, or null
   * @param body null if it exceeds the client's limit
   */
  public record Response(int status, @Nullable String location, @Nullable String body) {
    public boolean isSuccess() {
      return status / 100 == 2;
    }

    /** Returns whether the same request may succeed later. */
    public boolean isRetriable() {
      return status >= 500 || status == 408 || status == 429;
    }
  }

  /**
   * The time limits of a request.
   *
   * @param connectMs for connecting, to all of the host's addresses together
   * @param readMs for each wait for the server's next bytes
   * @param totalMs from connecting to the end of the response
   */
  public record Timeouts(long connectMs, long readMs, long totalMs) {
    public static Timeouts total(long totalMs) {
      return new Timeouts(totalMs, totalMs, totalMs);
    }

    /** The sum of the two ends a response that trickles in. */
    public static Timeouts of(long connectMs, long readMs) {
      return new Timeouts(connectMs, readMs, connectMs + readMs);
    }
  }

  /** A response, and whether its connection can carry another request. */
  private record Exchange(Response response, boolean reusable) {}

  /**
   * Creates a client that sends each request once, on a connection of its own.
   *
   * @param tls null for the JVM's stores
   * @param timeoutMs the limit for a request, from connecting to the end of the response
   * @param maxBodyBytes the size at which reading a response stops
   */
  public BlockingHttpClient(@Nullable TlsContext tls, long timeoutMs, int maxBodyBytes) {
    this(tls, Timeouts.total(timeoutMs), maxBodyBytes, 0);
  }

  /**
   * Creates a client that reuses connections. Its requests must be safe to repeat: one that fails
   * on a reused connection, which the server may have closed, is sent again on a new one.
   */
  public BlockingHttpClient(
      @Nullable TlsContext tls, Timeouts timeouts, int maxBodyBytes, int maxIdleConnections) {
    this.tls = tls;
    this.timeouts = timeouts;
    this.keepsAlive = maxIdleConnections > 0;
    this.pool = new KeepAlivePool(maxIdleConnections, MAX_IDLE_MS);
    this.maxBodyBytes = maxBodyBytes;
  }

  /**
   * Sends a POST request, or a GET request if the body is null.
   *
   * @throws SocketTimeoutException if the time limit passes
   */
  public Response send(HttpUrl url, Map<String, String> headers, @Nullable String body)
      throws IOException {
    return send(body == null ? "GET" : "POST", url, url.target(), headers, body);
  }

  /**
   * Sends a request with any method.
   *
   * @param target the path and the query, percent-encoded, in place of the URL's
   * @throws SocketTimeoutException if the time limit passes
   */
  public Response send(
      String method, HttpUrl url, String target, Map<String, String> headers, @Nullable String body)
      throws IOException {
    RequestSocket socket = new RequestSocket();
    CompletableFuture<?> end =
        new CompletableFuture<>().orTimeout(timeouts.totalMs, TimeUnit.MILLISECONDS);
    var _ = end.whenComplete((ended, timeout) -> socket.abort());
    inFlight.add(socket);
    try {
      if (closed) {
        throw new SocketException("the client is closed");
      }
      ProxySelector selector = ProxySelector.getDefault();
      Proxy proxy =
          selector == null ? Proxy.NO_PROXY : selector.select(URI.create(url.toString())).get(0);
      boolean proxied = proxy.type() == Proxy.Type.HTTP;
      ClassicHttpRequest request =
          request(
              method,
              proxied && !url.secure() ? url + target : target,
              url.authority(),
              headers,
              body);
      if (url.userInfo() != null && !request.containsHeader("Authorization")) {
        request.setHeader("Authorization", AuthorizationHeader.basic(url.userInfo()));
      }
      if (keepsAlive) {
        request.removeHeaders("Connection");
      }
      Response response = sendOnIdle(url, request, socket);
      if (response != null) {
        return response;
      }
      Socket tcp = socket.connect(url.address(), proxy, timeouts.connectMs);
      if (timeouts.readMs < timeouts.totalMs) {
        tcp.setSoTimeout(RequestSocket.socketTimeout(timeouts.readMs));
      }
      Socket http = url.secure() ? secure(tcp, url.address(), proxied) : tcp;
      return complete(new Connection(url.toString(), tcp, http), request, socket);
    } catch (IOException e) {
      // If the server has vanished, each idle connection would cost another request its timeout.
      pool.clear();
      throw end.isCompletedExceptionally()
          ? new SocketTimeoutException("no complete response within " + timeouts.totalMs + " ms")
          : e;
    } finally {
      end.complete(null);
      inFlight.remove(socket);
    }
  }

  /** Returns null if there is no idle connection, or the server has given it up. */
  private @Nullable Response sendOnIdle(
      HttpUrl url, ClassicHttpRequest request, RequestSocket socket) throws IOException {
    Connection idle = pool.take(url.toString());
    if (idle == null) {
      return null;
    }
    socket.hold(idle.tcp());
    try {
      Response response = idle.hasInput() ? null : complete(idle, request, socket);
      // Some servers announce the end of an idle connection with this status.
      return response == null || response.status == HttpStatus.SC_REQUEST_TIMEOUT ? null : response;
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException stale) {
      return null;
    }
  }

  private Response complete(Connection connection, ClassicHttpRequest request, RequestSocket socket)
      throws IOException {
    Exchange exchange = exchange(connection.http(), request, maxBodyBytes);
    if (keepsAlive && exchange.reusable && socket.release()) {
      pool.add(connection);
      if (closed) {
        pool.clear();
      }
    }
    return exchange.response;
  }

  /**
   * Sends a request to a trusted peer on an open socket, which cannot be used again. The only limit
   * is the socket's timeout.
   *
   * @param json the body, or empty
   */
  public static HttpApi.Response sendOn(
      Socket socket, String method, String target, Map<String, String> headers, String json)
      throws IOException {
    ClassicHttpRequest request = request(method, target, "localhost", headers, json);
    request.setHeader("Content-Type", "application/json");
    Response response = exchange(socket, request, Integer.MAX_VALUE).response;
    return new HttpApi.Response(response.status(), Objects.requireNonNull(response.body()));
  }

  private Socket secure(Socket socket, HostPort server, boolean proxied) throws IOException {
    if (proxied) {
      Response tunnel =
          exchange(
                  socket,
                  request("CONNECT", server.toString(), server.toString(), Map.of(), null),
                  0)
              .response;
      if (!tunnel.isSuccess()) {
        throw new IOException("the proxy responded with HTTP status " + tunnel.status());
      }
    }
    return tls == null
        ? TlsContext.secureByDefault(socket, server.host(), server.port())
        : tls.secure(socket, server.host(), server.port());
  }

  private static ClassicHttpRequest request(
      String method,
      String target,
      String host,
      Map<String, String> headers,
      @Nullable String body) {
    ClassicHttpRequest request = new BasicClassicHttpRequest(method, null, null, target);
    request.setHeader("Host", host);
    request.setHeader("User-Agent", "castellan");
    if (!method.equals("CONNECT")) {
      request.setHeader("Connection", "close");
    }
    headers.forEach((name, value) -> request.setHeader(name, value.replaceAll("\\p{Cntrl}", " ")));
    if (body != null) {
      request.setEntity(new ByteArrayEntity(body.getBytes(UTF_8), null));
      request.setHeader("Content-Length", request.getEntity().getContentLength());
    }
    return request;
  }

  /** The caller closes the socket. Closing the response would read all the rest of its body. */
  private static Exchange exchange(Socket socket, ClassicHttpRequest request, int maxBodyBytes)
      throws IOException {
    Http1Config limits =
        Http1Config.custom()
            .setMaxLineLength(MAX_LINE_BYTES)
            .setMaxHeaderCount(MAX_HEADERS)
            .build();
    HttpMessageParser<ClassicHttpResponse> parser =
        (buffer, in) -> new DefaultHttpResponseParser(limits).parse(buffer, failingAtEnd(in));
    var connection =
        new DefaultBHttpClientConnection(
            limits, null, UTF_8.newEncoder(), null, null, null, config -> parser);
    connection.bind(socket);
    try {
      connection.sendRequestHeader(request);
      connection.sendRequestEntity(request);
      connection.flush();
      ClassicHttpResponse response;
      do {
        response = connection.receiveResponseHeader();
      } while (response.getCode() < 200);
      InputStream content = InputStream.nullInputStream();
      if (!request.getMethod().equals("CONNECT")
          && MessageSupport.canResponseHaveBody(request.getMethod(), response)) {
        // RFC 2616 allowed this name for no encoding, which HttpCore refuses.
        response.removeHeader(new BasicHeader("Transfer-Encoding", "identity"));
        connection.receiveResponseEntity(response);
        content = response.getEntity().getContent();
      }
      byte[] body = content.readNBytes(maxBodyBytes);
      Header location = response.getFirstHeader("Location");
      boolean isWhole = content.read() < 0;
      return new Exchange(
          new Response(
              response.getCode(),
              location == null ? null : location.getValue(),
              isWhole ? new String(body, UTF_8) : null),
          isWhole
              && DefaultConnectionReuseStrategy.INSTANCE.keepAlive(
                  request, response, HttpCoreContext.create()));
    } catch (ConnectionClosedException | TruncatedChunkException e) {
      throw new EOFException("the connection was closed before the end of the response");
    } catch (HttpException | MalformedChunkCodingException | IllegalArgumentException e) {
      // The library's message quotes the response, which may echo a secret.
      throw new IOException("the response is incomplete or not HTTP");
    }
  }

  /** HttpCore takes the end of the stream for the end of the headers, and so for an empty body. */
  private static InputStream failingAtEnd(InputStream stream) {
    return new FilterInputStream(stream) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        int count = super.read(bytes, offset, length);
        if (count < 0) {
          throw new ConnectionClosedException();
        }
        return count;
      }
    };
  }

  /** Aborts the requests in flight, and makes later ones fail. */
  @Override
  public void close() {
    closed = true;
    inFlight.forEach(RequestSocket::abort);
    pool.clear();
  }
}
