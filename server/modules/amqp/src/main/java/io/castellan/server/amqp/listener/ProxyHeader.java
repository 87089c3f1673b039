package io.castellan.server.amqp.listener;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolException;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the header of the PROXY protocol, version 1 or 2, in which a load balancer names the client
 * before any byte of TLS or its protocol. Owned by the connection's event loop.
 */
public final class ProxyHeader extends SimpleChannelInboundHandler<HAProxyMessage> {
  private static final Logger log = LoggerFactory.getLogger(ProxyHeader.class);

  private final Future<?> timeout;
  private final BiConsumer<InetSocketAddress, InetSocketAddress> onRead;

  private ProxyHeader(Future<?> timeout, BiConsumer<InetSocketAddress, InetSocketAddress> onRead) {
    this.timeout = timeout;
    this.onRead = onRead;
  }

  /**
   * Waits for a new socket's header, and closes a socket that has none.
   *
   * @param onRead takes the client's address and the one that it connected to, and adds the
   *     handlers for what follows
   */
  public static void await(
      Channel socket, int timeoutMs, BiConsumer<InetSocketAddress, InetSocketAddress> onRead) {
    Future<?> timeout =
        socket.eventLoop().schedule(() -> socket.close(), timeoutMs, TimeUnit.MILLISECONDS);
    socket.closeFuture().addListener(closed -> timeout.cancel(false));
    socket.pipeline().addLast(new Decoder(), new ProxyHeader(timeout, onRead));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HAProxyMessage header) {
    InetSocketAddress peer = (InetSocketAddress) context.channel().remoteAddress();
    InetSocketAddress local = (InetSocketAddress) context.channel().localAddress();
    // A load balancer's own health checks name no client.
    if (header.proxiedProtocol() == HAProxyProxiedProtocol.TCP4
        || header.proxiedProtocol() == HAProxyProxiedProtocol.TCP6) {
      InetSocketAddress client = address(header.sourceAddress(), header.sourcePort());
      // Another machine's loopback interface must not pass for this one's in loopback_users.
      if (!client.getAddress().isLoopbackAddress() || peer.getAddress().isLoopbackAddress()) {
        peer = client;
      }
      local = address(header.destinationAddress(), header.destinationPort());
    }
    timeout.cancel(false);
    onRead.accept(peer, local);
    context.pipeline().remove(this);
  }

  private static InetSocketAddress address(String ip, int port) {
    return new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(ip), port);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException) && timeout.cancel(false)) {
      log.warn(
          "Refused a connection without a valid PROXY header. With proxy_protocol = true, connect through the load balancer client={}",
          context.channel().remoteAddress());
    }
    context.close();
  }

  /** Netty's decoder would wait for the end of a line, while a client waits for an answer. */
  private static final class Decoder extends HAProxyMessageDecoder {
    private boolean checked;

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
      ByteBuf in = (ByteBuf) bytes;
      if (!checked && in.isReadable() && "P\r".indexOf(in.getByte(in.readerIndex())) < 0) {
        in.release();
        throw new HAProxyProtocolException("no header");
      }
      checked |= in.isReadable();
      super.channelRead(context, bytes);
    }
  }
}
