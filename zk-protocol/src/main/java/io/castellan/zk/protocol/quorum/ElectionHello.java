package io.castellan.zk.protocol.quorum;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first message on a connection to another server's election port; Apache ZooKeeper's {@code
 * QuorumCnxManager.InitialMessage}.
 *
 * @param version the protocol version, or null from a 3.4 server, which sends only its id
 * @param serverId the initiator's server id
 * @param addresses the initiator's election addresses as {@code host:port}; empty from a 3.4
 *     server, and exactly one in {@link Version#V1}
 */
public record ElectionHello(@Nullable Version version, long serverId, List<String> addresses) {
  /** The maximum total length, in bytes, of the election addresses in an initial message. */
  public static final int MAX_ADDRESS_BYTES = 2048;

  private static final String SEPARATOR = "|";
  private static final int FIXED_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /**
   * The versions of the initial message on the election port. ZooKeeper 3.4's initial message,
   * which holds only the server id, has no version.
   */
  public enum Version {
    /**
     * The version of the initial message on the election port that carries one election address.
     * Supported since ZooKeeper 3.4.6 (ZOOKEEPER-107).
     */
    V1(-65536),
    /**
     * The version of the initial message on the election port that carries any number of election
     * addresses. Supported since ZooKeeper 3.6 (ZOOKEEPER-3188).
     */
    V2(-65535);

    private final long code;

    Version(long code) {
      this.code = code;
    }

    private static Version fromCode(long code) {
      for (Version version : values()) {
        if (version.code == code) {
          return version;
        }
      }
      throw JuteException.of("election protocol version", code, "-65536 or -65535");
    }
  }

  /**
   * Returns the number of bytes that {@link #read} needs for the message at the buffer's reader
   * index. The result exceeds the readable bytes while the message is incomplete. Does not change
   * the buffer's indexes.
   *
   * @throws JuteException if the version or address length is invalid
   */
  public static int neededBytes(ByteBuf buf) {
    if (buf.readableBytes() < Long.BYTES) {
      return Long.BYTES;
    }
    long idOrVersion = buf.getLong(buf.readerIndex());
    if (idOrVersion >= 0) {
      return Long.BYTES;
    }
    Version.fromCode(idOrVersion);
    if (buf.readableBytes() < FIXED_BYTES) {
      return FIXED_BYTES;
    }
    return FIXED_BYTES
        + checkAddressLength(buf.getInt(buf.readerIndex() + FIXED_BYTES - Integer.BYTES));
  }

  public static ElectionHello read(JuteReader reader) {
    long idOrVersion = reader.readLong("sid or version");
    if (idOrVersion >= 0) {
      return new ElectionHello(null, idOrVersion, List.of());
    }
    Version version = Version.fromCode(idOrVersion);
    long serverId = reader.readLong("sid");
    checkAddressLength(reader.peekInt("address length"));
    String text = reader.readString("address");
    return new ElectionHello(
        version, serverId, version == Version.V1 ? List.of(text) : List.of(text.split("\\|", -1)));
  }

  public void write(JuteWriter writer) {
    if (version != null) {
      writer.writeLong(version.code);
    }
    writer.writeLong(serverId);
    if (version != null) {
      writer.writeString(String.join(SEPARATOR, addresses));
    }
  }

  private static int checkAddressLength(int addressLength) {
    if (addressLength <= 0 || addressLength > MAX_ADDRESS_BYTES) {
      throw JuteException.of("address length", addressLength, "1.." + MAX_ADDRESS_BYTES);
    }
    return addressLength;
  }
}
