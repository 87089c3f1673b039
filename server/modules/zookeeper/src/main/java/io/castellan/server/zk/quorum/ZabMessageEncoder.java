package io.castellan.server.zk.quorum;

import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.LearnerIntroduction;
import io.castellan.zk.protocol.quorum.PacketType;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Encodes Zab messages as quorum packets that every Apache ZooKeeper release understands. */
final class ZabMessageEncoder {
  private static final int NO_LENGTH = -1;
  private static final long NO_ZXID = -1;

  private final JuteWriter writer;

  private ZabMessageEncoder(ByteBuf out) {
    this.writer = new JuteWriter(out);
  }

  /** Writes a message. For SNAP it writes only the packet that precedes the snapshot data. */
  static void write(ZabMessage message, ByteBuf out) {
    new ZabMessageEncoder(out).write(message);
  }

  private void write(ZabMessage message) {
    switch (message) {
      case ZabMessage.Proposal proposal ->
          writePacket(PacketType.PROPOSAL, proposal.txn().zxid(), proposal.txn()::write);
      case ZabMessage.Commit commit -> writePacket(PacketType.COMMIT, commit.zxid(), null);
      case ZabMessage.Ack ack -> writePacket(PacketType.ACK, ack.zxid(), null);
      case ZabMessage.Request request -> writeRequest(request.request());
      case ZabMessage.Inform inform ->
          writePacket(PacketType.INFORM, inform.txn().zxid(), inform.txn()::write);
      case ZabMessage.Ping ping -> writePacket(PacketType.PING, ping.zxid(), null);
      case ZabMessage.PingResponse pingResponse ->
          writePacket(
              PacketType.PING, pingResponse.zxid(), data -> writeSessions(pingResponse, data));
      case ZabMessage.SyncRequest sync -> {
        writePacketHeader(PacketType.REQUEST, NO_ZXID);
        int mark = writer.beginLength();
        writeRequestHeader(sync.sessionId(), sync.cxid(), OpCode.SYNC);
        writer.endLength(mark);
        writer.writeInt(NO_LENGTH);
      }
      case ZabMessage.SyncResponse _ -> writePacket(PacketType.SYNC, 0, null);
      case ZabMessage.Revalidate revalidate ->
          writePacket(
              PacketType.REVALIDATE,
              NO_ZXID,
              data -> {
                data.writeLong(revalidate.sessionId());
                data.writeInt(revalidate.timeoutMs());
              });
      case ZabMessage.RevalidateResponse response ->
          writePacket(
              PacketType.REVALIDATE,
              NO_ZXID,
              data -> {
                data.writeLong(response.sessionId());
                data.writeBoolean(response.valid());
              });
      case ZabMessage.CommitAndActivate commit ->
          writePacket(
              PacketType.COMMIT_AND_ACTIVATE,
              commit.zxid(),
              data -> data.writeLong(commit.leader()));
      case ZabMessage.InformAndActivate inform ->
          writePacket(
              PacketType.INFORM_AND_ACTIVATE,
              inform.txn().zxid(),
              data -> {
                data.writeLong(inform.leader());
                inform.txn().write(data);
              });
      default -> writeSyncPhaseMessage(message);
    }
  }

  /** Writes a message of Zab's discovery or synchronization phase. */
  private void writeSyncPhaseMessage(ZabMessage message) {
    switch (message) {
      case ZabMessage.LearnerInfo learnerInfo ->
          writePacket(
              learnerInfo.observer() ? PacketType.OBSERVER_INFO : PacketType.FOLLOWER_INFO,
              Zxid.first(learnerInfo.acceptedEpoch()),
              new LearnerIntroduction(
                      learnerInfo.serverId(),
                      LearnerIntroduction.ZAB_1_0,
                      learnerInfo.configVersion())
                  ::write);
      case ZabMessage.AckEpoch ackEpoch ->
          writePacket(
              PacketType.ACK_EPOCH,
              ackEpoch.lastZxid(),
              data -> data.writeInt((int) ackEpoch.currentEpoch()));
      case ZabMessage.LeaderInfo leaderInfo ->
          writePacket(
              PacketType.LEADER_INFO,
              Zxid.first(leaderInfo.epoch()),
              data -> data.writeInt(LearnerIntroduction.ZAB_1_0));
      case ZabMessage.Diff diff -> writePacket(PacketType.DIFF, diff.zxid(), null);
      case ZabMessage.Trunc truncate -> writePacket(PacketType.TRUNC, truncate.zxid(), null);
      case ZabMessage.Snap snap -> writePacket(PacketType.SNAP, snap.image().zxid(), null);
      case ZabMessage.NewLeader newLeader -> {
        byte[] config = newLeader.config().getBytes(StandardCharsets.UTF_8);
        writePacket(
            PacketType.NEW_LEADER,
            Zxid.first(newLeader.epoch()),
            data -> data.buffer().writeBytes(config));
      }
      case ZabMessage.UpToDate _ -> writePacket(PacketType.UP_TO_DATE, NO_ZXID, null);
      default ->
          throw new IllegalStateException(
              "Cannot encode message " + message.getClass() + ": unknown type");
    }
  }

  private void writeRequest(ZkWriteRequest request) {
    writePacketHeader(PacketType.REQUEST, NO_ZXID);
    int mark = writer.beginLength();
    writeRequestHeader(request.sessionId(), request.cxid(), request.op());
    ForwardedRequestCodec.write(request.body(), writer);
    writer.endLength(mark);
    writer.writeList(request.identities(), Id::write);
  }

  private void writeRequestHeader(long sessionId, int cxid, OpCode op) {
    writer.writeLong(sessionId);
    writer.writeInt(cxid);
    writer.writeInt(op.code());
  }

  private static void writeSessions(ZabMessage.PingResponse pingResponse, JuteWriter data) {
    pingResponse
        .sessions()
        .forEach((id, timeoutMs) -> {
          data.writeLong(id);
          data.writeInt(timeoutMs);
        });
  }

  private void writePacketHeader(PacketType type, long zxid) {
    writer.writeInt(type.code());
    writer.writeLong(zxid);
  }

  private void writePacket(PacketType type, long zxid, @Nullable Consumer<JuteWriter> data) {
    writePacketHeader(type, zxid);
    if (data == null) {
      writer.writeInt(NO_LENGTH);
    } else {
      int mark = writer.beginLength();
      data.accept(writer);
      writer.endLength(mark);
    }
    writer.writeList((List<Id>) null, Id::write);
  }
}
