package io.castellan.server.kafka.tier.s3;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.kafka.tier.s3.HttpTransport.Receiver;
import io.castellan.server.kafka.tier.s3.HttpTransport.Request;
import io.castellan.server.kafka.tier.s3.HttpTransport.Response;
import io.castellan.server.tls.TlsContext;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 connection, which its first request opens. One thread at a time uses it, and any
 * thread may {@link #abort} it.
 */
final class HttpConnection {
  private static final int READ_BYTES = 256 * 1024;
  private static final int TLS_RECORD_BYTES = 16 * 1024;
  private static final int MAX_HEADER_BYTES = 64 * 1024;

  /** Enough for a page of 1,000 of the longest keys. */
  private static final int MAX_TEXT_BYTES = 8 << 20;

  private final HttpUrl server;
  private final Proxy proxy;
  private final boolean checkCertificates;

  /** The socket for requests, which has TLS if the server does. */
  private @Nullable Socket socket;

  private boolean reusable;
  private volatile long progressNanos;

  // Guarded by this.
  private @Nullable Socket tcp;
  private @Nullable IOException abortCause;
  private @Nullable CompletableFuture<?> timer;

  HttpConnection(HttpUrl server, boolean useProxy, boolean checkCertificates) {
    this.server = server;
    this.proxy = useProxy ? BlockingHttpClient.proxyFor(server) : Proxy.NO_PROXY;
    this.checkCertificates = checkCertificates;
  }

  Response exchange(Request request, @Nullable Receiver receiver) throws IOException {
    reusable = false;
    byte[] head = encodeHead(request);
    progress();
    watch(request, System.nanoTime());
    try {
      Socket open = socket == null ? connect() : socket;
      socket = open;
      try {
        open.getOutputStream().write(head);
        request.body().send(open, !server.secure(), this::progress);
      } catch (S3Exception local) {
        throw local;
      } catch (IOException e) {
        return earlyRefusal(open, e);
      }
      return receive(open, receiver);
    } catch (IOException e) {
      checkAborted();
      throw e;
    } finally {
      stopTimer();
    }
  }

  /** A server that refuses a request may respond and close without reading the body. */
  private Response earlyRefusal(Socket open, IOException writeFailure) throws IOException {
    try {
      Response response = receive(open, null);
      reusable = false;
      if (!response.isSuccess()) {
        return response;
      }
    } catch (IOException e) {
      writeFailure.addSuppressed(e);
    }
    throw writeFailure;
  }

  private byte[] encodeHead(Request request) throws IOException {
    boolean absolute = proxy.type() == Proxy.Type.HTTP && !server.secure();
    StringBuilder head = new StringBuilder(request.method()).append(' ');
    head.append(absolute ? server : "").append(request.url().target()).append(" HTTP/1.1\r\n");
    Map<String, String> headers = new TreeMap<>(request.headers());
    headers.put("host", server.authority());
    headers.put("user-agent", "castellan");
    if (request.method().equals("PUT") || request.method().equals("POST")) {
      headers.put("content-length", Long.toString(request.body().length()));
    }
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (!header.getValue().chars().allMatch(c -> c >= ' ' && c <= '~')) {
        throw S3Exception.permanent(
            "the value for the header " + header.getKey() + " is not printable ASCII");
      }
      head.append(header.getKey()).append(": ").append(header.getValue()).append("\r\n");
    }
    return head.append("\r\n").toString().getBytes(US_ASCII);
  }

  private Socket connect() throws IOException {
    Socket plain = BlockingHttpClient.connect(server, proxy, this::createSocket);
    plain.setTcpNoDelay(true);
    if (!server.secure()) {
      return plain;
    }
    HostPort address = server.address();
    Socket secure =
        checkCertificates
            ? TlsContext.secureByDefault(plain, address.host(), address.port())
            : trustingAll()
                .getSocketFactory()
                .createSocket(plain, address.host(), address.port(), true);
    ((SSLSocket) secure).startHandshake();
    return secure;
  }

  private static SSLContext trustingAll() throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private synchronized Socket createSocket(Proxy via) throws IOException {
    checkAborted();
    close();
    tcp = via.type() == Proxy.Type.SOCKS ? new Socket(via) : SocketChannel.open().socket();
    return tcp;
  }

  private Response receive(Socket open, @Nullable Receiver receiver) throws IOException {
    EmbeddedChannel decoder =
        new EmbeddedChannel(
            new HttpResponseDecoder(
                new HttpDecoderConfig()
                    .setMaxHeaderSize(MAX_HEADER_BYTES)
                    .setMaxChunkSize(READ_BYTES)));
    try {
      HttpResponse head;
      do {
        head = next(open, decoder) instanceof HttpResponse response ? response : null;
      } while (head == null || head.status().code() < 200);
      Receiver taker = head.status().code() / 100 == 2 ? receiver : null;
      if (taker != null) {
        taker.start(head);
      }
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      HttpContent part;
      do {
        part = (HttpContent) next(open, decoder);
        try {
          ByteBuf bytes = part.content();
          if (taker != null) {
            taker.accept(bytes.nioBuffer());
          } else if (text.size() + bytes.readableBytes() <= MAX_TEXT_BYTES) {
            bytes.readBytes(text, bytes.readableBytes());
          } else {
            throw S3Exception.permanent("the response exceeds " + MAX_TEXT_BYTES + " bytes");
          }
        } finally {
          part.release();
        }
      } while (!(part instanceof LastHttpContent));
      reusable =
          HttpUtil.isKeepAlive(head) && decoder.isOpen() && decoder.inboundMessages().isEmpty();
      return new Response(head.status().code(), head.headers(), text.toString(UTF_8));
    } finally {
      decoder.finishAndReleaseAll();
    }
  }

  private HttpObject next(Socket open, EmbeddedChannel decoder) throws IOException {
    while (decoder.inboundMessages().isEmpty()) {
      if (!decoder.isOpen()) {
        throw new IOException("the connection was closed before the end of the response");
      }
      boolean direct = !server.secure() && open.getChannel() != null;
      ByteBuf bytes =
          direct
              ? decoder.alloc().directBuffer(READ_BYTES)
              : decoder.alloc().heapBuffer(TLS_RECORD_BYTES);
      try {
        int count =
            direct
                ? bytes.writeBytes(open.getChannel(), READ_BYTES)
                : bytes.writeBytes(open.getInputStream(), TLS_RECORD_BYTES);
        checkAborted();
        progress();
        if (count < 0) {
          // This ends a body that has neither a length nor chunks.
          decoder.finish();
        } else {
          decoder.writeInbound(bytes.retain());
        }
      } finally {
        bytes.release();
      }
    }
    Object part = decoder.readInbound();
    if (part instanceof HttpObject http && http.decoderResult().isSuccess()) {
      return http;
    }
    ReferenceCountUtil.release(part);
    throw new IOException("the response is incomplete or not HTTP");
  }

  private void progress() {
    progressNanos = System.nanoTime();
  }

  /** Aborts the request if one of its limits has passed, and otherwise looks again when one may. */
  private synchronized void watch(Request request, long startNanos) {
    long now = System.nanoTime();
    long totalLeft = MILLISECONDS.toNanos(request.timeoutMs()) - (now - startNanos);
    long stallLeft = MILLISECONDS.toNanos(request.stallMs()) - (now - progressNanos);
    if (totalLeft <= 0) {
      abort(new SocketTimeoutException("no complete response in " + request.timeoutMs() + " ms"));
    } else if (stallLeft <= 0) {
      abort(
          new SocketTimeoutException("nothing sent or received for " + request.stallMs() + " ms"));
    } else {
      CompletableFuture<?> next = new CompletableFuture<>();
      timer = next;
      var unused =
          next.orTimeout(Math.min(totalLeft, stallLeft), NANOSECONDS)
              .whenComplete((stopped, timeout) -> onTimer(next, request, startNanos));
    }
  }

  private synchronized void onTimer(CompletableFuture<?> fired, Request request, long startNanos) {
    if (fired == timer) {
      watch(request, startNanos);
    }
  }

  private synchronized void stopTimer() {
    CompletableFuture<?> stopped = timer;
    timer = null;
    if (stopped != null) {
      stopped.complete(null);
    }
  }

  /**
   * Makes the request in flight fail. A connected socket is only shut down: closing it would not
   * wake a blocked {@code sendfile}, and would free its descriptor for reuse during that call.
   */
  synchronized void abort(IOException cause) {
    abortCause = cause;
    try {
      if (tcp != null && tcp.isConnected()) {
        tcp.shutdownOutput();
        tcp.shutdownInput();
      } else {
        close();
      }
    } catch (IOException alreadyBroken) {
      // The request fails by itself.
    }
  }

  private synchronized void checkAborted() throws IOException {
    if (abortCause != null) {
      throw abortCause;
    }
  }

  synchronized boolean isReusable() {
    return reusable && abortCause == null;
  }

  boolean serves(HttpUrl url) {
    return url.toString().equals(server.toString());
  }

  long idleNanos() {
    return System.nanoTime() - progressNanos;
  }

  /** Closes the TCP connection without TLS's closing alert, which could block. */
  synchronized void close() {
    try {
      if (tcp != null) {
        tcp.close();
      }
    } catch (IOException alreadyBroken) {
      // The request has its outcome by now.
    }
  }
}
