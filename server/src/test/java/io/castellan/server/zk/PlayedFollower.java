package io.castellan.server.zk;

import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.LearnerIntroduction;
import io.castellan.zk.protocol.quorum.PacketType;
import io.castellan.zk.protocol.quorum.QuorumPacket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * A follower that a test drives over real sockets, so that it can stop responding at any point. It
 * votes for the server that connects to its election port, which must have the higher id, and then
 * follows that server.
 */
final class PlayedFollower implements AutoCloseable {
  private static final int PATIENCE_MS = 60_000;
  private static final int ROUND_AT = Integer.BYTES + 2 * Long.BYTES;

  private final long id;
  private final ServerSocket electionPort;
  private final Socket votes;
  private final DataInputStream heardVotes;
  private final Socket quorum;
  private final DataInputStream heard;
  private long round;

  /**
   * Starts the future leader, accepts its election connection, echoes its vote, and connects to its
   * quorum port.
   *
   * @param id this follower's server id
   */
  PlayedFollower(TestEnsemble ensemble, long id, long leader) throws IOException {
    this.id = id;
    electionPort = new ServerSocket(ensemble.electionPort(id), 1, InetAddress.getLoopbackAddress());
    electionPort.setSoTimeout(PATIENCE_MS);
    ensemble.start(leader);
    votes = patient(electionPort.accept());
    heardVotes = new DataInputStream(votes.getInputStream());
    heardVotes.skipNBytes(2 * Long.BYTES); // protocol version and server id
    heardVotes.skipNBytes(heardVotes.readInt());
    byte[] vote = readVote();
    votes.getOutputStream().write(bytes(writer -> writer.writeBuffer(vote)));
    quorum = patient(new Socket(InetAddress.getLoopbackAddress(), ensemble.quorumPort(leader)));
    heard = new DataInputStream(quorum.getInputStream());
  }

  private static Socket patient(Socket socket) throws IOException {
    socket.setSoTimeout(PATIENCE_MS);
    return socket;
  }

  private byte[] readVote() throws IOException {
    byte[] vote = heardVotes.readNBytes(heardVotes.readInt());
    round = ByteBuffer.wrap(vote).getLong(ROUND_AT);
    return vote;
  }

  /**
   * Acknowledges the leader's epoch and reads the sync packets up to NEWLEADER, which it returns.
   */
  QuorumPacket takeHistory() throws IOException {
    LearnerIntroduction introduction = new LearnerIntroduction(id, LearnerIntroduction.ZAB_1_0, 0L);
    say(PacketType.FOLLOWER_INFO, 0, bytes(introduction::write));
    hear(PacketType.LEADER_INFO);
    say(PacketType.ACK_EPOCH, 0, new byte[Integer.BYTES]);
    return hear(PacketType.NEW_LEADER);
  }

  /** Syncs with the leader, acknowledges NEWLEADER and waits for UPTODATE. */
  void follow() throws IOException {
    say(PacketType.ACK, takeHistory().zxid(), new byte[0]);
    hear(PacketType.UP_TO_DATE);
  }

  void say(PacketType type, long zxid, byte[] data) throws IOException {
    quorum
        .getOutputStream()
        .write(
            bytes(
                writer -> {
                  writer.writeInt(type.code());
                  writer.writeLong(zxid);
                  writer.writeBuffer(data);
                  writer.writeInt(-1);
                }));
  }

  /** Reads packets until one of the given type arrives, responding to PINGs in the meantime. */
  QuorumPacket hear(PacketType wanted) throws IOException {
    while (true) {
      int type = heard.readInt();
      long zxid = heard.readLong();
      byte[] data = heard.readNBytes(Math.max(0, heard.readInt()));
      heard.skipNBytes(Integer.BYTES); // the empty list of auth ids
      if (type == wanted.code()) {
        return QuorumPacket.of(wanted, zxid, data);
      } else if (type == PacketType.PING.code()) {
        say(PacketType.PING, zxid, new byte[0]);
      }
    }
  }

  /** Waits until the leader starts a new election. */
  void awaitNextElection() throws IOException {
    long before = round;
    while (round == before) {
      readVote();
    }
  }

  private static byte[] bytes(Consumer<JuteWriter> body) {
    ByteBuf out = Unpooled.buffer();
    body.accept(new JuteWriter(out));
    return ByteBufUtil.getBytes(out);
  }

  @Override
  public void close() throws IOException {
    quorum.close();
    votes.close();
    electionPort.close();
  }
}
