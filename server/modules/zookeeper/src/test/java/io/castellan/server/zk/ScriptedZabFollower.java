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
final class ScriptedZabFollower implements AutoCloseable {
  private static final int TIMEOUT_MS = 60_000;
  private static final int ELECTION_EPOCH_POSITION = Integer.BYTES + 2 * Long.BYTES;

  private final long id;
  private final ServerSocket electionPort;
  private final Socket electionSocket;
  private final DataInputStream electionInput;
  private final Socket quorumSocket;
  private final DataInputStream quorumInput;
  private long electionEpoch;

  /**
   * Starts the server that is to become leader, accepts its election connection, votes for it, and
   * connects to its quorum port.
   *
   * @param id this follower's server id
   */
  ScriptedZabFollower(TestEnsemble ensemble, long id, long leader) throws IOException {
    this.id = id;
    electionPort = new ServerSocket(ensemble.electionPort(id), 1, InetAddress.getLoopbackAddress());
    electionPort.setSoTimeout(TIMEOUT_MS);
    ensemble.start(leader);
    electionSocket = withReadTimeout(electionPort.accept());
    electionInput = new DataInputStream(electionSocket.getInputStream());
    // Skip the protocol version and the server id of the initial election message.
    electionInput.skipNBytes(2 * Long.BYTES);
    electionInput.skipNBytes(electionInput.readInt());
    byte[] vote = readVote();
    electionSocket.getOutputStream().write(bytes(writer -> writer.writeBuffer(vote)));
    quorumSocket =
        withReadTimeout(new Socket(InetAddress.getLoopbackAddress(), ensemble.quorumPort(leader)));
    quorumInput = new DataInputStream(quorumSocket.getInputStream());
  }

  private static Socket withReadTimeout(Socket socket) throws IOException {
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }

  private byte[] readVote() throws IOException {
    byte[] vote = electionInput.readNBytes(electionInput.readInt());
    electionEpoch = ByteBuffer.wrap(vote).getLong(ELECTION_EPOCH_POSITION);
    return vote;
  }

  /**
   * Acknowledges the leader's epoch and reads the sync packets up to NEWLEADER, which it returns.
   */
  QuorumPacket syncUntilNewLeader() throws IOException {
    LearnerIntroduction learnerInfo = new LearnerIntroduction(id, LearnerIntroduction.ZAB_1_0, 0L);
    send(PacketType.FOLLOWER_INFO, 0, bytes(learnerInfo::write));
    receive(PacketType.LEADER_INFO);
    send(PacketType.ACK_EPOCH, 0, new byte[Integer.BYTES]);
    return receive(PacketType.NEW_LEADER);
  }

  /** Syncs with the leader, acknowledges NEWLEADER and waits for UPTODATE. */
  void follow() throws IOException {
    send(PacketType.ACK, syncUntilNewLeader().zxid(), new byte[0]);
    receive(PacketType.UP_TO_DATE);
  }

  void send(PacketType type, long zxid, byte[] data) throws IOException {
    quorumSocket
        .getOutputStream()
        .write(
            bytes(writer -> {
              writer.writeInt(type.code());
              writer.writeLong(zxid);
              writer.writeBuffer(data);
              writer.writeInt(-1);
            }));
  }

  /** Reads packets until one of the given type arrives, responding to PINGs in the meantime. */
  QuorumPacket receive(PacketType expectedType) throws IOException {
    while (true) {
      int type = quorumInput.readInt();
      long zxid = quorumInput.readLong();
      byte[] data = quorumInput.readNBytes(Math.max(0, quorumInput.readInt()));
      // Skip the packet's list of auth ids, which is empty.
      quorumInput.skipNBytes(Integer.BYTES);
      if (type == expectedType.code()) {
        return QuorumPacket.of(expectedType, zxid, data);
      } else if (type == PacketType.PING.code()) {
        send(PacketType.PING, zxid, new byte[0]);
      }
    }
  }

  /** Waits until the leader starts a new election. */
  void awaitNextElection() throws IOException {
    long before = electionEpoch;
    while (electionEpoch == before) {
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
    quorumSocket.close();
    electionSocket.close();
    electionPort.close();
  }
}
