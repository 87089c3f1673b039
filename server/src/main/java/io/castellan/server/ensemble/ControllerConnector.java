package io.castellan.server.ensemble;

import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.server.config.HostPort;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.HeldWrites;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.security.sasl.SaslException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up this node's connections to controller listeners: adds TLS and SASL, and sends the {@link
 * ControllerHandshakeRequest}. Thread-safe.
 */
final class ControllerConnector {
  private static final Logger log = LoggerFactory.getLogger(ControllerConnector.class);
  private static final int MAX_RESPONSE_BYTES = 64 * 1024;

  private final ChannelSecurityInitializer security;
  private final Supplier<EnsembleIdentity> identity;
  private final int controllerCount;
  private final Set<HostPort> rejecting = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<String> rejectedByMajority = new CompletableFuture<>();

  /**
   * Creates the connector for this node's connections to the controllers.
   *
   * @param security adds the TLS and SASL handlers that the controller listener requires
   */
  ControllerConnector(
      ChannelSecurityInitializer security,
      Supplier<EnsembleIdentity> identity,
      int controllerCount) {
    this.security = security;
    this.identity = identity;
    this.controllerCount = controllerCount;
  }

  /**
   * Returns a future that completes with the reason once a majority of the controllers has rejected
   * this node. Rejections by a minority are not enough, because those controllers may be the
   * misconfigured ones.
   */
  CompletableFuture<String> rejectedByMajority() {
    return rejectedByMajority;
  }

  /**
   * Returns the channel initializer for outgoing connections to a controller listener. {@code
   * service} names the protocol that the connections will use.
   */
  ChannelSecurityInitializer connecting(String service) {
    return new ChannelSecurityInitializer() {
      @Override
      public void onAccepted(Channel channel) {}

      @Override
      public void onConnecting(Channel channel, InetSocketAddress address) {
        security.onConnecting(channel, address);
        HelloSender sender =
            new HelloSender(service, new HostPort(address.getHostString(), address.getPort()));
        channel.pipeline().addLast(sender.frames, sender, sender.writes);
      }
    };
  }

  private void onRejected(HostPort controller, String reason) {
    log.error(
        "A node in controller.quorum.voters rejected this node's connection: {} controller={}",
        reason,
        controller);
    rejecting.add(controller);
    if (2 * rejecting.size() > controllerCount) {
      rejectedByMajority.complete(reason);
    }
  }

  /**
   * Sends the {@link ControllerHandshakeRequest}, and queues all other writes until the controller
   * has accepted the connection. Owned by the connection's event loop.
   */
  private final class HelloSender extends ChannelInboundHandlerAdapter {
    private final KafkaFrameDecoder frames = new KafkaFrameDecoder(MAX_RESPONSE_BYTES);
    private final String service;
    private final HostPort controller;
    private final HeldWrites writes = new HeldWrites();

    HelloSender(String service, HostPort controller) {
      this.service = service;
      this.controller = controller;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      String hello = new ControllerHandshakeRequest(service, identity.get()).text();
      context.writeAndFlush(ControllerHandshakeRequest.frame(context.alloc(), hello));
      context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf frame = (ByteBuf) message;
      String response = frame.toString(StandardCharsets.UTF_8);
      frame.release();
      if (!response.equals(ControllerHandshakeRequest.ACCEPTED)) {
        onRejected(controller, response);
        context.close();
        return;
      }
      rejecting.remove(controller);
      context.pipeline().remove(writes).remove(frames).remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (cause instanceof SaslException) {
        onRejected(
            controller,
            cause.getMessage()
                + ". Check sasl.mechanism.controller.protocol and the controller listener's JAAS"
                + " config");
      } else {
        log.warn(
            "Cannot connect to a controller. Check that the address is that of a Castellan"
                + " controller listener with the same security config controller={} reason={}",
            controller,
            cause.toString());
      }
      context.close();
    }
  }
}
