package io.castellan.server.zk.quorum;

import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.txn.ZkWriteRequest.UndecodableBody;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.quorum.LearnerIntroduction;
import io.castellan.zk.protocol.quorum.PacketType;
import io.castellan.zk.protocol.quorum.QuorumPacket;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes the quorum packets of Apache ZooKeeper 3.4 and later into Zab messages. */
final class ZabMessageDecoder {
  private static final Logger log = LoggerFactory.getLogger(ZabMessageDecoder.class);
  private static final byte[] EMPTY = {};
  private static final int SESSION_BYTES = Long.BYTES + Integer.BYTES;
  private static final int REQUEST_HEAD_BYTES = Long.BYTES + 2 * Integer.BYTES;

  private ZabMessageDecoder() {}

  /**
   * Decodes a packet from a learner.
   *
   * @return null if the packet can be ignored
   * @throws JuteException if a learner may not send this packet
   */
  static @Nullable ZabMessage fromLearner(QuorumPacket packet, int maxLengthBytes) {
    PacketType type = typeOf(packet);
    JuteReader data = reader(packet, maxLengthBytes);
    return switch (type) {
      case FOLLOWER_INFO, OBSERVER_INFO -> decodeLearnerInfo(packet, type, data);
      case ACK_EPOCH -> new ZabMessage.AckEpoch(packet.zxid(), data.readInt("current epoch"));
      case ACK -> new ZabMessage.Ack(packet.zxid());
      case REQUEST -> decodeRequest(packet, data);
      case PING -> new ZabMessage.PingResponse(packet.zxid(), decodeSessions(data));
      case REVALIDATE ->
          new ZabMessage.Revalidate(data.readLong("session"), data.readInt("timeout"));
      case PROPOSAL,
          COMMIT,
          SYNC,
          INFORM,
          COMMIT_AND_ACTIVATE,
          NEW_LEADER,
          UP_TO_DATE,
          DIFF,
          TRUNC,
          SNAP,
          LEADER_INFO,
          INFORM_AND_ACTIVATE ->
          throw JuteException.of("packet type", type.code(), "a type that learners send");
    };
  }

  /**
   * Decodes a packet from a leader. The caller must handle SNAP itself.
   *
   * @throws JuteException if a leader may not send this packet
   */
  static ZabMessage fromLeader(QuorumPacket packet, int maxLengthBytes) {
    PacketType type = typeOf(packet);
    JuteReader data = reader(packet, maxLengthBytes);
    return switch (type) {
      case PROPOSAL -> new ZabMessage.Proposal(decodeTxn(packet, data));
      case COMMIT -> new ZabMessage.Commit(packet.zxid());
      case INFORM -> new ZabMessage.Inform(decodeTxn(packet, data));
      case PING -> new ZabMessage.Ping(packet.zxid());
      case SYNC -> new ZabMessage.SyncResponse();
      case REVALIDATE ->
          new ZabMessage.RevalidateResponse(data.readLong("session"), data.readBoolean("valid"));
      case LEADER_INFO -> new ZabMessage.LeaderInfo(Zxid.epoch(packet.zxid()));
      case DIFF -> new ZabMessage.Diff(packet.zxid());
      case TRUNC -> new ZabMessage.Trunc(packet.zxid());
      case NEW_LEADER ->
          new ZabMessage.NewLeader(
              Zxid.epoch(packet.zxid()), new String(bytes(packet), StandardCharsets.UTF_8));
      case UP_TO_DATE -> new ZabMessage.UpToDate();
      case COMMIT_AND_ACTIVATE ->
          new ZabMessage.CommitAndActivate(packet.zxid(), data.readLong("leader"));
      case INFORM_AND_ACTIVATE -> {
        long leader = data.readLong("leader");
        yield new ZabMessage.InformAndActivate(decodeTxn(packet, data), leader);
      }
      case FOLLOWER_INFO, OBSERVER_INFO, ACK_EPOCH, ACK, REQUEST, SNAP ->
          throw JuteException.of("packet type", type.code(), "a type that leaders send");
    };
  }

  private static PacketType typeOf(QuorumPacket packet) {
    PacketType type = packet.packetType();
    if (type == null) {
      throw JuteException.of("packet type", packet.type(), "1..19");
    }
    return type;
  }

  private static byte[] bytes(QuorumPacket packet) {
    byte[] data = packet.data();
    return data == null ? EMPTY : data;
  }

  private static JuteReader reader(QuorumPacket packet, int maxLengthBytes) {
    return new JuteReader(Unpooled.wrappedBuffer(bytes(packet)), maxLengthBytes);
  }

  private static ZabMessage decodeLearnerInfo(
      QuorumPacket packet, PacketType type, JuteReader data) {
    LearnerIntroduction info = LearnerIntroduction.read(data);
    Integer protocol = info.protocolVersion();
    if (protocol == null || protocol < LearnerIntroduction.ZAB_1_0) {
      throw new JuteException(
          "protocol version: "
              + protocol
              + " (expected: >= 0x10000, which ZooKeeper 3.4 and later send)");
    }
    Long configVersion = info.configVersion();
    return new ZabMessage.LearnerInfo(
        info.serverId(),
        type == PacketType.OBSERVER_INFO,
        Zxid.epoch(packet.zxid()),
        configVersion == null ? 0 : configVersion);
  }

  private static ZabMessage decodeRequest(QuorumPacket packet, JuteReader data) {
    long sessionId = data.readLong("session");
    int cxid = data.readInt("cxid");
    int code = data.readInt("request type");
    OpCode op = OpCode.fromCode(code);
    if (op == null) {
      throw JuteException.of("request type", code, "a write opcode");
    }
    if (op == OpCode.SYNC) {
      return new ZabMessage.SyncRequest(sessionId, cxid);
    }
    return new ZabMessage.Request(
        new ZkWriteRequest(
            sessionId,
            cxid,
            op,
            decodeBody(op, sessionId, packet, data),
            packet.authInfo() == null ? List.of() : packet.authInfo()));
  }

  /**
   * Decodes a request body. A malformed body is the client's fault and does not close the learner's
   * connection.
   */
  private static Object decodeBody(
      OpCode op, long sessionId, QuorumPacket packet, JuteReader data) {
    try {
      return ForwardedRequestCodec.read(op, data);
    } catch (JuteException e) {
      log.warn(
          "Cannot decode a client request forwarded by a learner: {} op={} session=0x{}",
          e.getMessage(),
          op,
          Long.toHexString(sessionId));
      byte[] all = bytes(packet);
      return new UndecodableBody(Arrays.copyOfRange(all, REQUEST_HEAD_BYTES, all.length));
    }
  }

  private static Map<Long, Integer> decodeSessions(JuteReader data) {
    Map<Long, Integer> sessions = new HashMap<>();
    while (data.remaining() >= SESSION_BYTES) {
      long id = data.readLong("session");
      sessions.put(id, data.readInt("timeout"));
    }
    return sessions;
  }

  private static LoggedTxn decodeTxn(QuorumPacket packet, JuteReader data) {
    LoggedTxn txn = LoggedTxn.read(data);
    if (txn.zxid() != packet.zxid()) {
      throw JuteException.of("packet zxid", packet.zxid(), Long.toString(txn.zxid()));
    }
    return txn;
  }
}
