package io.castellan.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.tls.TlsContext;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
import org.apache.hc.core5.http.MalformedChunkCodingException;
import org.apache.hc.core5.http.TruncatedChunkException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.io.HttpMessageParser;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.message.BasicHeader;
import org.apache.hc.core5.http.message.MessageSupport;
import org.jspecify.annotations.Nullable;

/**
 * Makes the server's few outgoing HTTP requests, each on a connection of its own and within one
 * time limit. It obeys the JVM's proxy properties, sends a URL's user info as Basic credentials,
 * and follows no redirects. Thread-safe.
 *
 * <p>Apache HttpCore, the lower layer of Apache HttpClient, speaks HTTP on sockets that are opened
 * here or by the caller. The upper layer would log credentials at DEBUG, a level that the test
 * kit's users control. The JDK's {@code HttpClient} rejects host names with an underscore, takes no
 * socket from its caller, and cannot be closed in Java 17.
 */
public final class BlockingHttpClient implements AutoCloseable {
  private static final int MAX_LINE_BYTES = 64 * 1024;
  private static final int MAX_HEADERS = 256;

  private final @Nullable TlsContext tls;
  private final long timeoutMs;
  private final int maxBodyBytes;

  /** Aborts each request in flight. */
  private final Set<Runnable> inFlight = ConcurrentHashMap.newKeySet();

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
   * Creates a client.
   *
   * @param tls null for the JVM's stores
   * @param timeoutMs the limit for a request, from connecting to the end of the response
   * @param maxBodyBytes the size at which reading a response stops
   */
  public BlockingHttpClient(@Nullable TlsContext tls, long timeoutMs, int maxBodyBytes) {
    this.tls = tls;
    this.timeoutMs = timeoutMs;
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
    // Completing this future, in any way, closes the request's socket.
    CompletableFuture<?> end =
        new CompletableFuture<>().orTimeout(timeoutMs, TimeUnit.MILLISECONDS);
    Runnable abort = () -> end.complete(null);
    inFlight.add(abort);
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
      Socket socket = connect(url.address(), proxy, end);
      return exchange(
          url.secure() ? secure(socket, url.address(), proxied) : socket, request, maxBodyBytes);
    } catch (IOException e) {
      throw end.isCompletedExceptionally()
          ? new SocketTimeoutException("no complete response within " + timeoutMs + " ms")
          : e;
    } finally {
      abort.run();
      inFlight.remove(abort);
    }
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
    Response response = exchange(socket, request, Integer.MAX_VALUE);
    return new HttpApi.Response(response.status(), Objects.requireNonNull(response.body()));
  }

  private Socket secure(Socket socket, HostPort server, boolean proxied) throws IOException {
    if (proxied) {
      Response tunnel =
          exchange(
              socket, request("CONNECT", server.toString(), server.toString(), Map.of(), null), 0);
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

  /** Tries each address of a host, because a name often has an IPv6 address that nothing serves. */
  private static Socket connect(HostPort server, Proxy proxy, CompletableFuture<?> end)
      throws IOException {
    if (proxy.type() == Proxy.Type.SOCKS) {
      return connect(proxy, InetSocketAddress.createUnresolved(server.host(), server.port()), end);
    }
    HostPort next =
        proxy.address() instanceof InetSocketAddress via
            ? new HostPort(via.getHostString(), via.getPort())
            : server;
    InetAddress[] addresses = InetAddress.getAllByName(next.host());
    for (int i = 0; ; i++) {
      try {
        return connect(Proxy.NO_PROXY, new InetSocketAddress(addresses[i], next.port()), end);
      } catch (IOException e) {
        if (i == addresses.length - 1) {
          throw e;
        }
      }
    }
  }

  private static Socket connect(Proxy proxy, InetSocketAddress address, CompletableFuture<?> end)
      throws IOException {
    Socket socket = new Socket(proxy);
    var unused = end.whenComplete((ended, timeout) -> close(socket));
    socket.connect(address);
    socket.setTcpNoDelay(true);
    return socket;
  }

  /** The caller closes the socket. Closing the response would read all the rest of its body. */
  private static Response exchange(Socket socket, ClassicHttpRequest request, int maxBodyBytes)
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
      return new Response(
          response.getCode(),
          location == null ? null : location.getValue(),
          content.read() < 0 ? new String(body, UTF_8) : null);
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

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException alreadyBroken) {
      // The request has its outcome by now.
    }
  }

  /** Aborts the requests in flight, and makes later ones fail. */
  @Override
  public void close() {
    closed = true;
    inFlight.forEach(Runnable::run);
  }
}
