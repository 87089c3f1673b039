package io.castellan.zk.protocol.quorum;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * A leader election notification, which carries a server's vote. It is sent between election ports
 * with a length prefix.
 *
 * <p>The length identifies the sender's ZooKeeper release. Before 3.4, a notification has 28 bytes
 * and no peer epoch. In 3.4, it has 40 bytes and is treated as version 0. Since 3.5, it has at
 * least 44 bytes and includes the sender's configuration. This class writes the 3.5 format, which
 * all releases can read.
 *
 * @param state the sender's state
 * @param leader the id of the proposed leader
 * @param zxid the proposed leader's last zxid
 * @param round the sender's election round (Apache ZooKeeper's election epoch)
 * @param peerEpoch the proposed leader's epoch
 * @param version {@link #VERSION}, or 0 from an older sender
 * @param config the sender's quorum configuration as text, or null from an older sender
 */
public record ElectionMessage(
    PeerState state,
    long leader,
    long zxid,
    long round,
    long peerEpoch,
    int version,
    @Nullable String config) {
  /** The notification version that includes the quorum configuration. */
  public static final int VERSION = 2;

  /** The maximum length that a peer may declare for a notification. */
  public static final int MAX_BYTES = 512 * 1024;

  /** The size in bytes of a leader election notification in its shortest format. */
  public static final int MIN_BYTES = 28;

  private static final int BYTES_OF_3_4 = 40;
  private static final int EPOCH_SHIFT = 32;

  /** Reads a notification, which must extend to the end of the reader's data. */
  public static ElectionMessage read(JuteReader reader) {
    int bytes = reader.remaining();
    int stateCode = reader.readInt("state");
    PeerState state = PeerState.fromCode(stateCode);
    if (state == null) {
      throw JuteException.of("state", stateCode, "0..3");
    }
    long leader = reader.readLong("leader");
    long zxid = reader.readLong("zxid");
    long round = reader.readLong("electionEpoch");
    if (bytes == MIN_BYTES) {
      return new ElectionMessage(state, leader, zxid, round, zxid >> EPOCH_SHIFT, 0, null);
    }
    long peerEpoch = reader.readLong("peerEpoch");
    int version = bytes == BYTES_OF_3_4 ? 0 : reader.readInt("version");
    String config = version >= VERSION ? reader.readString("config") : null;
    return new ElectionMessage(state, leader, zxid, round, peerEpoch, version, config);
  }

  /** Writes this notification in the format of ZooKeeper 3.5 and later. */
  public void write(JuteWriter writer) {
    writer.writeInt(state.code());
    writer.writeLong(leader);
    writer.writeLong(zxid);
    writer.writeLong(round);
    writer.writeLong(peerEpoch);
    writer.writeInt(VERSION);
    writer.writeString(config == null ? "" : config);
  }
}
