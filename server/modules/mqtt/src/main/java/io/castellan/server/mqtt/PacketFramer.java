package io.castellan.server.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes whole packets to Netty's decoder. That alone would gather a large one in direct memory
 * without saying so, and would parse it again after every read.
 */
final class PacketFramer extends ChannelInboundHandlerAdapter {
  private static final int CONNECT = 0x10;
  private static final int PUBLISH = 0x30;
  private static final int DUP = 0x08;
  private static final int MAX_HEADER_BYTES = 5;

  /** Mosquitto's bridge sets this bit in the protocol level of MQTT 3. No standard has it. */
  private static final int BRIDGE = 0x80;

  private final Consumer<MqttRefusal> onError;
  private long maxBytes;
  private @Nullable ByteBuf partial;

  /** The size of the packet that is arriving, or 0 while its fixed header is incomplete. */
  private int size;

  private boolean first = true;
  private boolean bridge;
  private boolean mqtt31;
  private boolean decoded;
  private boolean stopped;

  PacketFramer(long maxBytes, Consumer<MqttRefusal> onError) {
    this.maxBytes = maxBytes;
    this.onError = onError;
  }

  void setMaxBytes(long bytes) {
    maxBytes = bytes;
  }

  long partialBytes() {
    return partial == null ? 0 : partial.capacity();
  }

  long announcedBytes() {
    return partial == null ? 0 : size;
  }

  boolean hasBegun() {
    return !first;
  }

  boolean isBridge() {
    return bridge;
  }

  void onDecoded() {
    decoded = true;
  }

  /** Drops all further input. */
  void stop() {
    stopped = true;
    partial = null;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    ByteBuf in = (ByteBuf) bytes;
    try {
      while (in.isReadable() && !stopped) {
        ByteBuf packet = next(in);
        if (packet != null) {
          if (first) {
            readLevel(packet);
          } else if (mqtt31 && (packet.getByte(0) & 0xf0) != PUBLISH) {
            // MQTT 3.1 also marks a repeated PUBREL, SUBSCRIBE or UNSUBSCRIBE.
            packet.setByte(0, packet.getByte(0) & ~DUP);
          }
          first = false;
          decoded = false;
          context.fireChannelRead(packet);
          if (!decoded) {
            throw ReasonCode.MALFORMED.because("a packet is shorter than its fields");
          }
        }
      }
    } catch (MqttRefusal refusal) {
      stop();
      onError.accept(refusal);
    } finally {
      in.release();
    }
  }

  /** Takes the bridge's bit out of a CONNECT, because Netty's decoder would refuse it. */
  private void readLevel(ByteBuf connect) {
    int nameAt = connect.forEachByte(1, connect.readableBytes() - 1, digit -> digit < 0) + 1;
    int levelAt = nameAt + Short.BYTES;
    if (levelAt < connect.readableBytes()) {
      levelAt += connect.getUnsignedShort(nameAt);
    }
    int level = levelAt < connect.readableBytes() ? connect.getUnsignedByte(levelAt) : 0;
    bridge = level == (BRIDGE | 3) || level == (BRIDGE | 4);
    mqtt31 = (level & ~BRIDGE) == 3;
    if (bridge) {
      connect.setByte(levelAt, level & ~BRIDGE);
    }
  }

  private @Nullable ByteBuf next(ByteBuf in) {
    if (partial == null) {
      size = size(in);
      if (size > 0 && size <= in.readableBytes()) {
        return in.readRetainedSlice(size);
      }
      partial = Unpooled.buffer(0);
    }
    ByteBuf packet = partial;
    packet.writeBytes(
        in, size == 0 ? 1 : Math.min(in.readableBytes(), size - packet.readableBytes()));
    size = size(packet);
    if (packet.readableBytes() != size) {
      return null;
    }
    partial = null;
    return packet;
  }

  private int size(ByteBuf in) {
    if (first && in.getByte(in.readerIndex()) != CONNECT) {
      throw ReasonCode.PROTOCOL_ERROR.because(
          "it did not begin with MQTT's CONNECT. Check the client's port, and whether it uses TLS or a WebSocket");
    }
    for (int i = 1, length = 0; i < in.readableBytes(); i++) {
      byte digit = in.getByte(in.readerIndex() + i);
      length |= (digit & 0x7f) << (7 * (i - 1));
      if (digit >= 0 && length > maxBytes) {
        throw ReasonCode.TOO_LARGE.because(
            "a packet has " + length + " bytes, and the limit is " + maxBytes);
      } else if (digit >= 0) {
        return i + 1 + length;
      } else if (i + 1 == MAX_HEADER_BYTES) {
        throw ReasonCode.MALFORMED.because("a packet's length has more than four bytes");
      }
    }
    return 0;
  }
}
