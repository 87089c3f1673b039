package io.castellan.server.ensemble;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first frame after authentication on a connection to a controller listener. The response is a
 * frame with the reason for a rejection, or with {@link #ACCEPTED}.
 *
 * @param service a {@code MultiplexedZooKeeperPort.Protocol} name, or {@link #DESCRIBE_QUORUM}
 * @param identity the cluster that the connecting node belongs to
 */
public record ControllerHandshakeRequest(String service, EnsembleIdentity identity) {
  public static final String DESCRIBE_QUORUM = "DESCRIBE_QUORUM";
  public static final String ACCEPTED = "OK";

  /**
   * The first line of a controller handshake request, which identifies the protocol. No Kafka
   * request or ZooKeeper packet starts with these bytes.
   */
  private static final String MAGIC = "castellan-controller/1";

  private static final int LINES = 5;

  /** Parses a frame, or returns null if the frame is not a {@code ControllerHandshakeRequest}. */
  public static @Nullable ControllerHandshakeRequest read(ByteBuf frame) {
    String[] lines = frame.toString(StandardCharsets.UTF_8).split("\n", LINES + 1);
    return lines.length < LINES || !lines[0].equals(MAGIC)
        ? null
        : new ControllerHandshakeRequest(
            lines[1], new EnsembleIdentity(lines[2], lines[3], lines[4]));
  }

  public String text() {
    return String.join(
        "\n",
        List.of(MAGIC, service, identity.clusterId(), identity.metadataId(), identity.voterIds()));
  }

  /** Encodes the text as UTF-8 in a frame with a four-byte length prefix. */
  public static ByteBuf frame(ByteBufAllocator allocator, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return allocator.buffer().writeInt(bytes.length).writeBytes(bytes);
  }
}
