package io.castellan.server.amqp.listener;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection whose first read is plainly of another protocol, and logs which. A decoder
 * would often wait for more until the login timeout.
 */
final class WrongPort extends ChannelInboundHandlerAdapter {
  static final String TLS = "TLS";
  static final String HTTP = "HTTP or WebSocket";

  private static final Logger log = LoggerFactory.getLogger(WrongPort.class);
  private static final int OPENING_BYTES = 16;
  private static final Map<String, Pattern> OPENINGS =
      Map.ofEntries(
          opening(TLS, "\\x16\\x03"),
          opening(HTTP, "(GET|HEAD|POST|PUT|OPTIONS) /"),
          opening("AMQP", "AMQP"),
          opening("MQTT", "\\x10.{3,6}MQ"),
          opening("STOMP", "(CONNECT|STOMP)\r?\n"),
          opening("the PROXY protocol", "PROXY |\r\n\r\n\0\r\nQUIT"));

  private final String expected;
  private final String port;
  private final InetSocketAddress peer;

  /** Creates a check for one of {@link #OPENINGS}, on a port that the log describes so. */
  WrongPort(String expected, String port, InetSocketAddress peer) {
    this.expected = expected;
    this.port = port;
    this.peer = peer;
  }

  private static Map.Entry<String, Pattern> opening(String protocol, String regex) {
    return Map.entry(protocol, Pattern.compile(regex, Pattern.DOTALL));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    String text =
        bytes.toString(
            bytes.readerIndex(), Math.min(OPENING_BYTES, bytes.readableBytes()), ISO_8859_1);
    for (Map.Entry<String, Pattern> opening : OPENINGS.entrySet()) {
      if (!opening.getKey().equals(expected) && opening.getValue().matcher(text).lookingAt()) {
        log.warn(
            "Refused a client that speaks {}. This port has {}; rabbitmq-diagnostics listeners shows the others client={}",
            opening.getKey(),
            port,
            peer);
        bytes.release();
        context.close();
        return;
      }
    }
    if (context.channel().isOpen()) {
      context.fireChannelRead(bytes);
      context.pipeline().remove(this);
    } else {
      bytes.release(); // TLS passes on the rest of what it has read.
    }
  }
}
