package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.LearnerIntroduction;
import io.castellan.zk.protocol.quorum.PacketType;
import io.castellan.zk.protocol.quorum.PeerState;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the server reacts to quorum messages from unknown peers that parse correctly but have
 * invalid contents, and to invalid reconfig requests from clients.
 */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class MisbehavingQuorumPeerTest {
  private static final long UNKNOWN_SERVER_ID = 9;
  @TempDir Path directory;

  private TestEnsemble reconfigurableEnsemble() throws IOException {
    return new TestEnsemble(directory, 3, 0).with("reconfigEnabled", "true");
  }

  private static byte[] bytes(Consumer<JuteWriter> body) {
    ByteBuf out = Unpooled.buffer();
    body.accept(new JuteWriter(out));
    return ByteBufUtil.getBytes(out);
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    return socket;
  }

  /** A LOOKING server normally adopts the newest configuration that it receives in a vote. */
  @Test
  void ignoresVoteWhoseConfigHasNoPossibleQuorum() throws Exception {
    try (TestEnsemble ensemble = reconfigurableEnsemble()) {
      ensemble.start(1);
      try (Socket peer = connect(ensemble.electionPort(1))) {
        String peerAddress = "127.0.0.1:" + peer.getLocalPort();
        ElectionHello hello =
            new ElectionHello(ElectionHello.Version.V1, UNKNOWN_SERVER_ID, List.of(peerAddress));
        peer.getOutputStream().write(bytes(hello::write));
        for (String config :
            List.of(
                "version=7fffffffffffffff",
                "server.1=a:1:2\ngroup.1=1\nweight.1=0\nversion=7fffffffffffffff",
                "server.1=a:1:2\ngroup.1=1\nweight.1=-1\nversion=7fffffffffffffff")) {
          peer.getOutputStream().write(vote(config));
        }
        // Wait for server 1 to reply, which shows that it is reading the votes. It replies even
        // though the sender is not a voter.
        peer.getInputStream().read();
        ensemble.start(2);
        ensemble.awaitLeader();
      }
      assertNull(ensemble.failure.get());
    }
  }

  private static byte[] vote(String config) {
    ElectionMessage vote =
        new ElectionMessage(
            PeerState.LOOKING, UNKNOWN_SERVER_ID, 0, 1, 0, ElectionMessage.VERSION, config);
    return bytes(writer -> {
      int mark = writer.beginLength();
      vote.write(writer);
      writer.endLength(mark);
    });
  }

  /**
   * The leader computes the requested configuration before it checks permissions, so even an
   * unauthorized client can make it process invalid server weights.
   */
  @Test
  void rejectsReconfigWithInvalidWeights() throws Exception {
    try (TestEnsemble ensemble = reconfigurableEnsemble()) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      try (ZooKeeperAdmin client =
          new ZooKeeperAdmin("127.0.0.1:" + ensemble.port(leader), 20_000, event -> {})) {
        for (String weights :
            List.of(
                "weight.1=-1",
                "weight.1=9223372036854775807,weight.2=9223372036854775807",
                "weight.1=0,weight.2=0,weight.3=0")) {
          String servers = "server.1=a:1:2;3,server.2=b:1:2;3,server.3=c:1:2;3,group.1=1:2:3,";
          assertThrows(
              KeeperException.class,
              () -> client.reconfigure(null, null, servers + weights, -1, null));
        }
      }
      assertEquals(leader, ensemble.awaitLeader());
      assertNull(ensemble.failure.get());
    }
  }

  /**
   * Learner packets are buffered until the election ends, so their number and size must be limited.
   */
  @Test
  void disconnectsLearnerThatSendsPacketsBeforeLeaderInfo() throws Exception {
    try (TestEnsemble ensemble = reconfigurableEnsemble()) {
      ensemble.start(1);
      try (Socket peer = connect(ensemble.quorumPort(1))) {
        peer.getOutputStream().write(followerInfoPacket());
        peer.getOutputStream().write(packet(PacketType.ACK, writer -> writer.writeInt(-1)));
        assertEquals(-1, read(peer));
      }
      try (Socket peer = connect(ensemble.quorumPort(1))) {
        peer.getOutputStream().write(followerInfoPacket());
        peer.getOutputStream()
            .write(packet(PacketType.REQUEST, writer -> writer.writeInt(10 << 20)));
        assertEquals(-1, read(peer));
      }
      ensemble.start(2);
      ensemble.awaitLeader();
      assertNull(ensemble.failure.get());
    }
  }

  /**
   * An Apache ZooKeeper follower forwards writes without decoding them, so one client's malformed
   * write must not disconnect the follower from the leader.
   */
  @Test
  void malformedForwardedWriteDoesNotDisconnectFollower() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 2, 0);
        ScriptedZabFollower follower = new ScriptedZabFollower(ensemble, 1, 2)) {
      follower.follow();
      int cxid = 7;
      follower.send(
          PacketType.REQUEST,
          -1,
          bytes(writer -> {
            writer.writeLong(UNKNOWN_SERVER_ID);
            writer.writeInt(cxid);
            writer.writeInt(OpCode.MULTI.code());
            // setACL is not allowed inside a multi, which makes this request malformed.
            writer.writeInt(OpCode.SET_ACL.code());
            writer.writeBoolean(false);
            writer.writeInt(-1);
          }));
      byte[] proposal = Objects.requireNonNull(follower.receive(PacketType.PROPOSAL).data());
      LoggedTxn txn = LoggedTxn.read(new JuteReader(Unpooled.wrappedBuffer(proposal)));
      assertEquals(ErrorTxn.of(KeeperError.MARSHALLING_ERROR), txn.txn());
      assertEquals(cxid, txn.header().cxid());
      follower.send(PacketType.ACK, txn.zxid(), new byte[0]);
      assertEquals(txn.zxid(), follower.receive(PacketType.COMMIT).zxid());
      assertNull(ensemble.failure.get());
    }
  }

  private static int read(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read();
    } catch (SocketException reset) {
      return -1;
    }
  }

  private static byte[] followerInfoPacket() {
    return packet(
        PacketType.FOLLOWER_INFO,
        writer -> {
          int mark = writer.beginLength();
          new LearnerIntroduction(UNKNOWN_SERVER_ID, LearnerIntroduction.ZAB_1_0, 0L).write(writer);
          writer.endLength(mark);
        });
  }

  /**
   * Encodes a quorum packet.
   *
   * @param data writes the length-prefixed payload, which is followed by a null list of auth ids
   */
  private static byte[] packet(PacketType type, Consumer<JuteWriter> data) {
    return bytes(writer -> {
      writer.writeInt(type.code());
      writer.writeLong(0);
      data.accept(writer);
      writer.writeInt(-1);
    });
  }
}
