package io.castellan.server.http;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import org.jspecify.annotations.Nullable;

/** The one request of a connection that then speaks another protocol, such as WebSocket. */
public final class UpgradeRequest {
  private final HttpRequest request;

  private UpgradeRequest(HttpRequest request) {
    this.request = request;
  }

  /** A browser sends the cookies of all the host's ports, and a query may have a token. */
  public static ChannelHandler newDecoder() {
    return new HttpRequestDecoder(
        new HttpDecoderConfig().setMaxInitialLineLength(8 * 1024).setMaxHeaderSize(32 * 1024));
  }

  /** Returns the request that a part from the decoder begins, or null. */
  public static @Nullable UpgradeRequest of(Object part) {
    return part instanceof HttpRequest request ? new UpgradeRequest(request) : null;
  }

  public static boolean isLast(Object part) {
    return part instanceof LastHttpContent;
  }

  public static String statusLine(int status) {
    return "HTTP/1.1 " + HttpResponseStatus.valueOf(status);
  }

  public boolean isMalformed() {
    return request.decoderResult().isFailure();
  }

  public boolean isGetWithoutBody() {
    return request.method().equals(HttpMethod.GET)
        && HttpUtil.getContentLength(request, 0L) == 0
        && !HttpUtil.isTransferEncodingChunked(request);
  }

  public String path() {
    return new QueryStringDecoder(request.uri()).rawPath();
  }

  public @Nullable String header(String name) {
    return request.headers().get(name);
  }

  /** Returns whether a header's comma-separated list has a value. */
  public boolean lists(String name, String value, boolean ignoreCase) {
    return request.headers().containsValue(name, value, ignoreCase);
  }
}
