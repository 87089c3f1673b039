package io.castellan.server.http;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.tls.TlsContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes the server's few outgoing HTTP requests, each on a connection of its own and within one
 * time limit. It obeys the JVM's proxy properties, sends a URL's user info as Basic credentials,
 * and follows no redirects. Thread-safe.
 *
 * <p>The JDK's {@code HttpClient} rejects host names with an underscore, and {@code
 * HttpURLConnection} can neither limit the time of a whole request nor be cancelled reliably.
 */
public final class BlockingHttpClient implements AutoCloseable {
  private static final int MAX_HEADER_BYTES = 64 * 1024;
  private static final int READ_BYTES = 8192;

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
    return send(body == null ? "GET" : "POST", url, headers, body);
  }

  /**
   * Sends a request with any method.
   *
   * @throws SocketTimeoutException if the time limit passes
   */
  public Response send(
      String method, HttpUrl url, Map<String, String> headers, @Nullable String body)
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
      return send(HttpMethod.valueOf(method), url, headers, body, end);
    } catch (IOException e) {
      throw end.isCompletedExceptionally()
          ? new SocketTimeoutException("no complete response within " + timeoutMs + " ms")
          : e;
    } finally {
      abort.run();
      inFlight.remove(abort);
    }
  }

  private Response send(
      HttpMethod method,
      HttpUrl url,
      Map<String, String> headers,
      @Nullable String body,
      CompletableFuture<?> end)
      throws IOException {
    ProxySelector selector = ProxySelector.getDefault();
    Proxy proxy =
        selector == null ? Proxy.NO_PROXY : selector.select(URI.create(url.toString())).get(0);
    HostPort server = url.address();
    Socket socket = connect(server, proxy, end);
    boolean proxied = proxy.type() == Proxy.Type.HTTP;
    if (url.secure()) {
      if (proxied) {
        Response tunnel =
            exchange(socket, request(HttpMethod.CONNECT, server.toString(), server.toString()));
        if (!tunnel.isSuccess()) {
          throw new IOException("the proxy responded with HTTP status " + tunnel.status());
        }
      }
      socket =
          tls == null
              ? TlsContext.secureByDefault(socket, server.host(), server.port())
              : tls.secure(socket, server.host(), server.port());
    }
    FullHttpRequest request =
        request(
            method, proxied && !url.secure() ? url + url.target() : url.target(), url.authority());
    if (url.userInfo() != null) {
      request.headers().set("Authorization", AuthorizationHeader.basic(url.userInfo()));
    }
    request.headers().set("Connection", "close");
    headers.forEach(request.headers()::set);
    if (body != null) {
      request.content().writeCharSequence(body, StandardCharsets.UTF_8);
      request.headers().set("Content-Length", request.content().readableBytes());
    }
    return exchange(socket, request);
  }

  private static FullHttpRequest request(HttpMethod method, String target, String host) {
    FullHttpRequest request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, method, target);
    request.headers().set("Host", host).set("User-Agent", "castellan");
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
    return socket;
  }

  private Response exchange(Socket socket, FullHttpRequest request) throws IOException {
    boolean opensTunnel = request.method().equals(HttpMethod.CONNECT);
    EmbeddedChannel codec =
        new EmbeddedChannel(new HttpClientCodec(MAX_HEADER_BYTES, MAX_HEADER_BYTES, READ_BYTES));
    try {
      codec.writeOutbound(request);
      ByteArrayOutputStream encoded = new ByteArrayOutputStream();
      for (ByteBuf part = codec.readOutbound(); part != null; part = codec.readOutbound()) {
        encoded.writeBytes(ByteBufUtil.getBytes(part));
        part.release();
      }
      encoded.writeTo(socket.getOutputStream());
      return readResponse(socket, codec, opensTunnel);
    } finally {
      codec.finishAndReleaseAll();
    }
  }

  private Response readResponse(Socket socket, EmbeddedChannel codec, boolean headOnly)
      throws IOException {
    int status = 0;
    String location = null;
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    while (true) {
      HttpObject part = nextPart(socket, codec);
      try {
        if (part.decoderResult().isFailure()) {
          throw new IOException("the response is incomplete or not HTTP");
        }
        if (part instanceof HttpResponse head) {
          status = head.status().code();
          location = head.headers().get("Location");
        }
        if (part instanceof HttpContent content) {
          body.writeBytes(ByteBufUtil.getBytes(content.content()));
        }
      } finally {
        ReferenceCountUtil.release(part);
      }
      if (body.size() > maxBodyBytes) {
        return new Response(status, location, null);
      }
      // An informational response precedes the real one.
      if (status >= 200 && (headOnly || part instanceof LastHttpContent)) {
        return new Response(status, location, body.toString(StandardCharsets.UTF_8));
      }
    }
  }

  private static HttpObject nextPart(Socket socket, EmbeddedChannel codec) throws IOException {
    while (codec.inboundMessages().isEmpty()) {
      if (!codec.isOpen()) {
        throw new EOFException("the connection was closed before the end of the response");
      }
      byte[] bytes = new byte[READ_BYTES];
      int count = socket.getInputStream().read(bytes);
      if (count < 0) {
        // This ends a body that has neither a length nor chunks.
        codec.finish();
      } else {
        codec.writeInbound(Unpooled.wrappedBuffer(bytes, 0, count));
      }
    }
    if (codec.inboundMessages().peek() instanceof HttpObject) {
      return codec.readInbound();
    }
    throw new IOException("the server switched to another protocol");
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
