package io.castellan.server.amqp.listener;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.server.amqp.config.PluginPort;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.castellan.server.amqp.frontend.WebUpgrade;
import io.castellan.server.http.UpgradeRequest;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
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
    Handshake handshake = new Handshake(client);
    client.socket.pipeline().addLast(handshake.decoder, handshake);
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
    private final ChannelHandler decoder = UpgradeRequest.newDecoder();
    private boolean answered;

    Handshake(ClientSocket client) {
      this.client = client;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object part) {
      UpgradeRequest request = UpgradeRequest.of(part);
      if (request != null && !answered) {
        answered = true;
        answer(context, request);
      } else if (UpgradeRequest.isLast(part) && client.upgrade() != null) {
        ChannelPipeline pipeline = context.pipeline();
        pipeline.addAfter(context.name(), null, new WebFrames(client, config.textFrames()));
        pipeline.replace(this, null, new WebSocket13FrameEncoder(false));
        pipeline.replace(decoder, null, new WebFrameDecoder(client, config));
      }
      ReferenceCountUtil.release(part);
    }

    /** Drops the farewell of a protocol that is closed before the upgrade. */
    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
      ReferenceCountUtil.release(frame);
      promise.trySuccess();
    }

    private void answer(ChannelHandlerContext context, UpgradeRequest request) {
      boolean mqtt = client.kind() == ClientKind.WEB_MQTT;
      Optional<String> subprotocol =
          (mqtt ? MQTT : STOMP)
              .stream()
                  .filter(name -> request.lists("sec-websocket-protocol", name, false))
                  .findFirst();
      String key = request.header("sec-websocket-key");
      String path = request.path();
      if (request.isMalformed()) {
        refuse(context, 400, "the HTTP request is malformed or too large");
      } else if (!request.lists("upgrade", "websocket", true)) {
        // Load balancers probe like this, so it is not logged.
        sendError(context, isServed(path) ? 426 : 404, "this port serves only WebSockets");
      } else if (!isServed(path)) {
        refuse(context, 404, "the path must be " + config.path());
      } else if (!List.of("7", "8", "13")
          .contains(String.valueOf(request.header("sec-websocket-version")))) {
        refuse(context, 426, "the WebSocket version must be 13");
      } else if (key == null || !request.isGetWithoutBody()) {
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
                WebOrigins.foreign(
                    request::header, client.peer.getAddress(), tls, config.origins()),
                request.header("authorization")));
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
      String text = UpgradeRequest.statusLine(status) + "\r\n" + headers + "\r\n\r\n" + body;
      context.write(Unpooled.wrappedBuffer(text.getBytes(ISO_8859_1)), context.voidPromise());
    }
  }
}
