package io.castellan.server.http;

import io.castellan.server.net.ConnectionHalfCloseEvent;
import io.castellan.server.net.InboundBackpressureHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.DefaultFileRegion;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.stream.ChunkedNioFile;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one HTTP connection. Owned by its event loop; responses from other threads are handed to
 * that loop.
 *
 * <p>While a request awaits its response or a body chunk is being stored, reading from the socket
 * is paused and messages that were already decoded are queued.
 */
final class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);

  private static final int FILE_CHUNK_BYTES = 64 * 1024;

  /** The HSTS header that Apache ZooKeeper sends: use only HTTPS for one day. */
  private static final String STRICT_TRANSPORT = "max-age=86400; includeSubDomains";

  /**
   * The number of bytes passed to the HTTP decoder at a time while it parses request lines and
   * headers. The decoder allows 128 pipelined requests, and this many bytes cannot contain more.
   */
  private static final int HEAD_CHUNK_BYTES = 512;

  private final Channel channel;
  private final InboundBackpressureHandler backpressure;
  private final HttpRequestHandler requestHandler;
  private @Nullable HttpCall current;
  private @Nullable HttpBodyConsumer body;
  private boolean bodyEnded;
  private boolean storing;
  private boolean inputDrained;
  private boolean closing;

  /** True while a response is being written, which can stall if the client does not read. */
  private boolean writingResponse;

  private final Deque<Object> pendingMessages = new ArrayDeque<>();

  HttpConnection(Channel channel, HttpRequestHandler requestHandler) {
    this.channel = channel;
    this.requestHandler = requestHandler;
    this.backpressure = new InboundBackpressureHandler(channel, this::nextChunkBytes);
  }

  InboundBackpressureHandler backpressure() {
    return backpressure;
  }

  private int nextChunkBytes(ByteBuf input) {
    return body == null ? Math.min(HEAD_CHUNK_BYTES, input.readableBytes()) : input.readableBytes();
  }

  /** Returns the subject of the client's TLS certificate, or null if there is none. */
  @Nullable X500Principal certificateSubject() {
    SslHandler tls = tls();
    try {
      return tls != null
              && tls.engine().getSession().getPeerPrincipal() instanceof X500Principal subject
          ? subject
          : null;
    } catch (SSLPeerUnverifiedException noCertificate) {
      return null;
    }
  }

  private @Nullable SslHandler tls() {
    return channel.pipeline().get(SslHandler.class);
  }

  String remoteAddress() {
    return channel.remoteAddress() instanceof InetSocketAddress inet
        ? inet.getAddress().getHostAddress()
        : "";
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    pendingMessages.add(message);
    processPending();
  }

  /**
   * Processes the queued HTTP messages until the connection has to wait for a response or for the
   * body consumer. Reading from the socket is paused during that wait.
   */
  private void processPending() {
    while (!pendingMessages.isEmpty() && !isBusy()) {
      Object message = pendingMessages.remove();
      if (message instanceof HttpRequest request) {
        onRequest(request);
      } else if (message instanceof HttpContent content) {
        onContent(content);
      } else {
        ReferenceCountUtil.release(message);
      }
    }
    backpressure.setPaused(isBusy());
    if (inputDrained && !isBusy()) {
      // Close the connection, because the client has stopped sending and every complete request has
      // received its response.
      close();
    }
  }

  private void close() {
    closing = true;
    backpressure.closeAfterWrites();
  }

  private boolean isBusy() {
    return closing || storing || (current != null && body == null);
  }

  private void onRequest(HttpRequest request) {
    if (request.decoderResult().isFailure()) {
      reject(HttpResponseStatus.BAD_REQUEST);
      return;
    }
    HttpCall requestContext;
    try {
      requestContext = new HttpCall(this, request);
    } catch (IllegalArgumentException malformedUri) {
      reject(HttpResponseStatus.BAD_REQUEST);
      return;
    }
    current = requestContext;
    bodyEnded = !requestContext.hasBody();
    requestHandler.handle(requestContext);
  }

  private void reject(HttpResponseStatus status) {
    var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status);
    HttpUtil.setContentLength(response, 0);
    HttpUtil.setKeepAlive(response, false);
    channel.write(response);
    close();
  }

  private void onContent(HttpContent content) {
    HttpBodyConsumer consumer = body;
    if (consumer == null) {
      // Discard the empty last chunk that the HTTP codec emits for a request without a body.
      content.release();
      return;
    }
    boolean last = content instanceof LastHttpContent;
    if (content.decoderResult().isFailure()) {
      content.release();
      channel.close();
    } else if (!content.content().isReadable()) {
      content.release();
      afterChunk(consumer, last);
    } else {
      storing = true;
      consumer.onChunk(
          content.content(), () -> channel.eventLoop().execute(() -> afterChunk(consumer, last)));
    }
  }

  @SuppressWarnings("ReferenceEquality") // The next request has its own consumer.
  private void afterChunk(HttpBodyConsumer consumer, boolean last) {
    storing = false;
    if (body != consumer) {
      // Stop delivering the request body: either the connection has closed, or the response has
      // already been sent.
      return;
    }
    if (last) {
      body = null;
      bodyEnded = true;
      consumer.onEnd();
    }
    processPending();
  }

  void receive(HttpCall requestContext, HttpBodyConsumer consumer) {
    runOnEventLoop(
        requestContext,
        () -> {
          if (bodyEnded) {
            consumer.onEnd();
            return;
          }
          body = consumer;
          if (requestContext.expectsContinue()) {
            channel.writeAndFlush(
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
          }
          processPending();
        },
        consumer::onAborted);
  }

  void respond(
      HttpCall requestContext,
      int status,
      @Nullable String contentType,
      Map<String, ?> headers,
      ByteBuf content) {
    runOnEventLoop(
        requestContext,
        () -> {
          var response =
              new DefaultFullHttpResponse(
                  HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), content);
          HttpUtil.setContentLength(response, content.readableBytes());
          boolean keepAlive = setHeaders(requestContext, response, contentType, headers);
          afterWrite(requestContext, channel.writeAndFlush(response), keepAlive);
        },
        content::release);
  }

  void respondInChunks(
      HttpCall requestContext,
      String contentType,
      Map<String, String> headers,
      Iterator<byte[]> chunks) {
    runOnEventLoop(
        requestContext,
        () -> {
          var response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
          HttpUtil.setTransferEncodingChunked(response, requestContext.supportsChunkedEncoding());
          boolean keepAlive = setHeaders(requestContext, response, contentType, headers);
          channel.write(response);
          boolean isHead = requestContext.method().equals(HttpMethod.HEAD.name());
          afterWrite(
              requestContext,
              ChunkedHttpBodyWriter.write(channel, isHead ? Collections.emptyIterator() : chunks),
              keepAlive);
        },
        () -> {});
  }

  void respondWithFile(
      HttpCall requestContext, String contentType, Map<String, String> headers, Path file) {
    runOnEventLoop(
        requestContext,
        () -> {
          try {
            FileChannel fileChannel = FileChannel.open(file, StandardOpenOption.READ);
            long size = fileChannel.size();
            HttpResponse response =
                new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
            HttpUtil.setContentLength(response, size);
            boolean keepAlive = setHeaders(requestContext, response, contentType, headers);
            channel.write(response);
            if (requestContext.method().equals(HttpMethod.HEAD.name())) {
              fileChannel.close();
            } else {
              // Send the file with zero copy, unless the connection uses TLS, which has to encrypt
              // the bytes in memory.
              channel.write(
                  tls() == null
                      ? new DefaultFileRegion(fileChannel, 0, size)
                      : new ChunkedNioFile(fileChannel, 0, size, FILE_CHUNK_BYTES));
            }
            afterWrite(
                requestContext,
                channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT),
                keepAlive);
          } catch (IOException e) {
            log.error("Failed to send a file over HTTP file={}", file, e);
            channel.close();
          }
        },
        () -> {});
  }

  /** Sets the response headers and returns whether the connection stays open. */
  private boolean setHeaders(
      HttpCall requestContext,
      HttpResponse response,
      @Nullable String contentType,
      Map<String, ?> headers) {
    headers.forEach((name, value) ->
        response.headers().set(name, value instanceof List<?> values ? values : List.of(value)));
    if (contentType != null) {
      response.headers().set(HttpHeaderNames.CONTENT_TYPE, contentType);
    }
    if (tls() != null) {
      response.headers().set("Strict-Transport-Security", STRICT_TRANSPORT);
    }
    // Without a length or chunked encoding, the end of the connection marks the end of the body.
    boolean isDelimited =
        HttpUtil.isContentLengthSet(response) || HttpUtil.isTransferEncodingChunked(response);
    boolean keepAlive = requestContext.keepAlive() && bodyEnded && isDelimited;
    HttpUtil.setKeepAlive(response.headers(), HttpVersion.HTTP_1_1, keepAlive);
    return keepAlive;
  }

  private void afterWrite(HttpCall requestContext, ChannelFuture written, boolean keepAlive) {
    writingResponse = true;
    written.addListener(done -> {
      writingResponse = false;
      requestContext.end();
      if (!done.isSuccess()) {
        channel.close();
      } else if (!keepAlive) {
        close();
      } else if (current == requestContext) {
        current = null;
        processPending();
      }
    });
  }

  /**
   * Runs {@code action} on the event loop if the given HTTP request is still in progress. Otherwise
   * runs {@code ifRequestEnded}.
   */
  private void runOnEventLoop(HttpCall requestContext, Runnable action, Runnable ifRequestEnded) {
    Runnable checked =
        () -> {
          if (current == requestContext && channel.isActive()) {
            action.run();
          } else {
            ifRequestEnded.run();
          }
        };
    if (channel.eventLoop().inEventLoop()) {
      checked.run();
    } else if (channel.eventLoop().isShuttingDown()) {
      ifRequestEnded.run();
    } else {
      channel.eventLoop().execute(checked);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    boolean waitsForClient = current == null || body != null || writingResponse;
    if (event instanceof IdleStateEvent && waitsForClient) {
      channel.close();
    } else if (event == ConnectionHalfCloseEvent.DRAINED) {
      inputDrained = true;
      processPending();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    HttpCall abandoned = current;
    current = null;
    if (abandoned != null) {
      abandoned.end();
    }
    pendingMessages.forEach(ReferenceCountUtil::release);
    pendingMessages.clear();
    HttpBodyConsumer consumer = body;
    if (consumer != null) {
      body = null;
      consumer.onAborted();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException) {
      log.debug("HTTP connection lost: {} client={}", cause.getMessage(), channel.remoteAddress());
    } else {
      log.error(
          "Closing the HTTP connection after an unexpected error client={}",
          channel.remoteAddress(),
          cause);
    }
    channel.close();
  }
}
