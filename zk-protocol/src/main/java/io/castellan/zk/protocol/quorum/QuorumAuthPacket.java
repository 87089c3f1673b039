package io.castellan.zk.protocol.quorum;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A packet of the SASL exchange that authenticates ensemble members to each other (ZOOKEEPER-1045).
 * The exchange comes first on the quorum port, and directly after the initial message on the
 * election port.
 *
 * @param status {@link #IN_PROGRESS}, {@link #SUCCESS} or {@link #ERROR}
 * @param token the SASL token
 */
public record QuorumAuthPacket(int status, byte @Nullable [] token) {
  /**
   * The magic number that distinguishes an authentication packet from all other server messages.
   */
  public static final long MAGIC = -0xa0dbcafecafe1234L;

  /** The status of a SASL exchange that needs more steps. */
  public static final int IN_PROGRESS = 0;

  /** The status that reports successful authentication. */
  public static final int SUCCESS = 1;

  /** The status that reports failed authentication. */
  public static final int ERROR = -1;

  private static final int FIXED_BYTES = Long.BYTES + 2 * Integer.BYTES;
  private static final int MAX_TOKEN_BYTES = 1 << 16;

  /**
   * Returns whether the buffer starts with an authentication packet. At least eight bytes must be
   * readable.
   */
  public static boolean begins(ByteBuf buf) {
    return buf.getLong(buf.readerIndex()) == MAGIC;
  }

  /**
   * Returns the number of bytes that {@link #read} needs for the packet at the buffer's reader
   * index. The result exceeds the readable bytes while the packet is incomplete. Does not change
   * the buffer's indexes.
   *
   * @throws JuteException if the token is too long
   */
  public static int neededBytes(ByteBuf buf) {
    if (buf.readableBytes() < FIXED_BYTES) {
      return FIXED_BYTES;
    }
    int length = buf.getInt(buf.readerIndex() + FIXED_BYTES - Integer.BYTES);
    if (length > MAX_TOKEN_BYTES) {
      throw JuteException.of("token length", length, "0.." + MAX_TOKEN_BYTES);
    }
    return FIXED_BYTES + Math.max(0, length);
  }

  public static QuorumAuthPacket read(JuteReader reader) {
    long magic = reader.readLong("magic");
    if (magic != MAGIC) {
      throw JuteException.of("magic", magic, Long.toString(MAGIC));
    }
    return new QuorumAuthPacket(reader.readInt("status"), reader.readBuffer("token"));
  }

  public void write(JuteWriter writer) {
    writer.writeLong(MAGIC);
    writer.writeInt(status);
    writer.writeBuffer(token);
  }
}
