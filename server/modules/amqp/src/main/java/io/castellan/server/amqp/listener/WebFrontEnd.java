package io.castellan.server.amqp.listener;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.server.amqp.config.PluginPort;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.castellan.server.amqp.frontend.WebUpgrade;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves another front end over WebSockets (RFC 6455). The protocol starts at once, so its login
 * timeout covers the upgrade. Thread-safe.
 */
final class WebFrontEnd implements FrontEnd {
  private static final Logger log = LoggerFactory.getLogger(WebFrontEnd.class);

  /** A browser sends the cookies of all the host's ports, and a query may have a token. */
  private static final HttpDecoderConfig HTTP =
      new HttpDecoderConfig().setMaxInitialLineLength(8 * 1024).setMaxHeaderSize(32 * 1024);

  /** The subprotocols, the preferred one first. */
  private static final List<String> MQTT = List.of("mqtt", "mqttv3.1");

  private static final List<String> STOMP = List.of("v12.stomp", "v11.stomp", "v10.stomp");

  private final PluginPort.Web config;
  private final FrontEnd inner;
  private final Semaphore slots;

  WebFrontEnd(PluginPort.Web config, FrontEnd inner) {
    this.config = config;
    this.inner = inner;
    slots = new Semaphore(config.maxConnections());
  }

  @Override
  public ClientProtocol accept(ClientSocket client) {
    client.socket.pipeline().addLast(new HttpRequestDecoder(HTTP), new Handshake(client));
    return inner.accept(client);
  }

  private static String acceptKey(String key) {
    byte[] text = (key + WebSocketServerHandshaker13.WEBSOCKET_13_ACCEPT_GUID).getBytes(ISO_8859_1);
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-1").digest(text));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String withoutEndSlash(String path) {
    return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
  }

  /** Answers one request. Netty's handshaker would write through the protocol's encoders. */
  private final class Handshake extends ChannelDuplexHandler {
    private final ClientSocket client;
    private boolean answered;

    Handshake(ClientSocket client) {
      this.client = client;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object part) {
      if (part instanceof HttpRequest request && !answered) {
        answered = true;
        answer(context, request);
      } else if (part instanceof LastHttpContent && client.upgrade() != null) {
        ChannelPipeline pipeline = context.pipeline();
        pipeline.addAfter(context.name(), null, new WebFrames(client, config.textFrames()));
        pipeline.replace(this, null, new WebSocket13FrameEncoder(false));
        pipeline.replace(HttpRequestDecoder.class, null, new WebFrameDecoder(client, config));
      }
      ReferenceCountUtil.release(part);
    }

    /** Drops the farewell of a protocol that is closed before the upgrade. */
    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
      ReferenceCountUtil.release(frame);
      promise.trySuccess();
    }

    private void answer(ChannelHandlerContext context, HttpRequest request) {
      HttpHeaders headers = request.headers();
      boolean mqtt = client.kind() == ClientKind.WEB_MQTT;
      Optional<String> subprotocol =
          (mqtt ? MQTT : STOMP)
              .stream()
                  .filter(
                      name ->
                          headers.containsValue(
                              HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, name, false))
                  .findFirst();
      String key = headers.get(HttpHeaderNames.SEC_WEBSOCKET_KEY);
      String path = new QueryStringDecoder(request.uri()).rawPath();
      if (request.decoderResult().isFailure()) {
        refuse(context, 400, "the HTTP request is malformed or too large");
      } else if (!headers.containsValue(HttpHeaderNames.UPGRADE, "websocket", true)) {
        // Load balancers probe like this, so it is not logged.
        sendError(context, isServed(path) ? 426 : 404, "this port serves only WebSockets");
      } else if (!isServed(path)) {
        refuse(context, 404, "the path must be " + config.path());
      } else if (!List.of("7", "8", "13")
          .contains(headers.get(HttpHeaderNames.SEC_WEBSOCKET_VERSION, ""))) {
        refuse(context, 426, "the WebSocket version must be 13");
      } else if (key == null
          || !request.method().equals(HttpMethod.GET)
          || HttpUtil.getContentLength(request, 0L) > 0
          || HttpUtil.isTransferEncodingChunked(request)) {
        refuse(context, 400, "the request must be a GET with a Sec-WebSocket-Key and no body");
      } else if (mqtt && subprotocol.isEmpty()) {
        refuse(context, 400, "the client must offer the subprotocol mqtt");
      } else if (!slots.tryAcquire()) {
        refuse(context, 503, "web_" + client.kind().protocol() + ".max_connections is reached");
      } else {
        client.socket.closeFuture().addListener(closed -> slots.release());
        boolean tls = context.pipeline().get(SslHandler.class) != null;
        client.setUpgrade(
            new WebUpgrade(
                WebOrigins.foreign(headers, client.peer.getAddress(), tls, config.origins()),
                headers.get(HttpHeaderNames.AUTHORIZATION)));
        send(
            context,
            101,
            "Connection: Upgrade\r\nUpgrade: websocket\r\n"
                + subprotocol.map(name -> "Sec-WebSocket-Protocol: " + name + "\r\n").orElse("")
                + "Sec-WebSocket-Accept: "
                + acceptKey(key),
            "");
      }
    }

    private boolean isServed(String path) {
      return withoutEndSlash(path).equals(withoutEndSlash(config.path()));
    }

    private void refuse(ChannelHandlerContext context, int status, String reason) {
      log.warn(
          "Refused {} connection because {} name={}",
          client.kind().withArticle(),
          reason,
          client.name());
      sendError(context, status, reason);
    }

    private void sendError(ChannelHandlerContext context, int status, String reason) {
      String body = client.kind().label() + ": " + reason + "\n";
      send(
          context,
          status,
          (status == 426 ? "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n" : "")
              + "Connection: close\r\nContent-Type: text/plain\r\nContent-Length: "
              + body.length(),
          body);
      client.output.close();
    }

    private void send(ChannelHandlerContext context, int status, String headers, String body) {
      String text =
          "HTTP/1.1 " + HttpResponseStatus.valueOf(status) + "\r\n" + headers + "\r\n\r\n" + body;
      context.write(Unpooled.wrappedBuffer(text.getBytes(ISO_8859_1)), context.voidPromise());
    }
  }
}
