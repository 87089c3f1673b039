package io.castellan.server.zk.peer.election;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes and encodes notifications on one election connection. Owned by its event loop.
 *
 * <p>An accepted connection must first identify itself with a hello, which is limited in both size
 * and time.
 */
final class ElectionChannel extends ByteToMessageDecoder {
  private static final Logger log = LoggerFactory.getLogger(ElectionChannel.class);
  private static final int HELLO_LIMIT_MS = 5000;

  private final Owner owner;
  private long peer;
  private boolean greeted;
  private boolean refused;
  private boolean heard;

  /** The latest notification, held until the channel is writable again. */
  private @Nullable ElectionMessage unsaid;

  /** Receives the connection's events on its event loop. */
  interface Owner {
    /**
     * Called when an accepted connection has identified itself.
     *
     * @return the reason to reject it, or null
     */
    @Nullable String onHello(ChannelHandlerContext context, ElectionHello hello);

    /** Called for each notification. */
    void onMessage(long from, ElectionMessage message);

    /** Runs a task once all notifications received so far are processed. */
    void afterMessages(Runnable then);

    /** Called when the connection has closed. */
    void onClosed(long peer, ChannelHandlerContext context);
  }

  private ElectionChannel(Owner owner, long peer, boolean greeted) {
    this.owner = owner;
    this.peer = peer;
    this.greeted = greeted;
  }

  static ElectionChannel accepted(Owner owner) {
    return new ElectionChannel(owner, -1, false);
  }

  static ElectionChannel dialed(Owner owner, long peer) {
    return new ElectionChannel(owner, peer, true);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!greeted) {
      context
          .executor()
          .schedule(() -> closeIfSilent(context), HELLO_LIMIT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void closeIfSilent(ChannelHandlerContext context) {
    if (!greeted && context.channel().isActive()) {
      refuse(context, "the peer did not identify itself within " + HELLO_LIMIT_MS + " ms");
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (refused) {
      in.skipBytes(in.readableBytes()); // the rejection was already logged
      return;
    }
    if (!greeted) {
      if (in.readableBytes() >= ElectionHello.neededBytes(in)) {
        ElectionHello hello = ElectionHello.read(new JuteReader(in));
        greeted = true;
        peer = hello.serverId();
        String objection = owner.onHello(context, hello);
        if (objection != null) {
          refuse(context, objection);
        }
      }
      return;
    }
    if (in.readableBytes() < Integer.BYTES) {
      return;
    }
    int length = in.getInt(in.readerIndex());
    if (length <= 0 || length > ElectionMessage.MAX_BYTES) {
      throw JuteException.of("message length", length, "1.." + ElectionMessage.MAX_BYTES);
    }
    if (in.readableBytes() < Integer.BYTES + length) {
      return;
    }
    in.skipBytes(Integer.BYTES);
    ByteBuf body = in.readSlice(length);
    if (length >= ElectionMessage.MIN_BYTES) {
      // Apache ZooKeeper also skips shorter messages
      heard = true;
      owner.onMessage(peer, ElectionMessage.read(new JuteReader(body, ElectionMessage.MAX_BYTES)));
    }
  }

  /** Applies backpressure: stops reading until the notifications received so far are processed. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    super.channelReadComplete(context);
    if (heard) {
      heard = false;
      context.channel().config().setAutoRead(false);
      owner.afterMessages(() -> context.channel().config().setAutoRead(true));
    }
  }

  /** Sends a notification. If the peer is not reading, only the latest one is kept. */
  void say(ChannelHandlerContext context, ElectionMessage message) {
    if (context.channel().isWritable()) {
      context.writeAndFlush(encode(context, message));
    } else {
      unsaid = message;
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    ElectionMessage last = unsaid;
    if (last != null && context.channel().isWritable()) {
      unsaid = null;
      context.writeAndFlush(encode(context, last));
    }
    context.fireChannelWritabilityChanged();
  }

  static ByteBuf encode(ChannelHandlerContext context, ElectionMessage message) {
    ByteBuf buf = context.alloc().buffer();
    JuteWriter writer = new JuteWriter(buf);
    int mark = writer.beginLength();
    message.write(writer);
    writer.endLength(mark);
    return buf;
  }

  static ByteBuf encode(ChannelHandlerContext context, ElectionHello hello) {
    ByteBuf buf = context.alloc().buffer();
    hello.write(new JuteWriter(buf));
    return buf;
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    greeted = true; // disarms the hello timeout
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    owner.onClosed(peer, context);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException && cause.getCause() instanceof JuteException bad) {
      refuse(context, String.valueOf(bad.getMessage()));
    } else if (cause instanceof IOException) {
      log.debug("Lost an election connection peer={} reason={}", peer, cause.toString());
    } else {
      log.error("Closing an election connection after an unexpected error peer={}", peer, cause);
    }
    context.close();
  }

  /** Closes the connection to an unknown or misbehaving peer and logs the reason once. */
  private void refuse(ChannelHandlerContext context, String why) {
    if (refused) {
      return;
    }
    refused = true;
    log.warn(
        "Closing an election connection: {} address={}", why, context.channel().remoteAddress());
    context.close();
  }
}
