package io.castellan.server.zk.quorum.election;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ElectionConnectionManagerTest {
  private static final long PEER = 2;
  private static final ElectionMessage VOTE =
      new ElectionMessage(PeerState.LOOKING, PEER, 0, 1, 0, ElectionMessage.VERSION, "");

  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final AtomicLong skippedMs = new AtomicLong();
  private final Lane lane =
      new Lane("test", 1, new SkippingClock(), (of, cause) -> failure.set(cause));
  private int votes;
  private int failedConnects;

  private static byte[] bytes(Consumer<JuteWriter> body) {
    var out = Unpooled.buffer();
    body.accept(new JuteWriter(out));
    return ByteBufUtil.getBytes(out);
  }

  /**
   * A vote that arrived just before shutdown is processed after the event loops have stopped.
   * Processing it must not throw, because an exception on a lane stops the process.
   */
  @Test
  void processesVoteReceivedJustBeforeShutdown() throws IOException {
    int port = FreePorts.free();
    Membership membership =
        Membership.parse("server.1=127.0.0.1:1:" + port + "\nserver.2=127.0.0.1:1:2");
    ServerLine own = Objects.requireNonNull(membership.find(1));
    QuorumElectionAddresses addresses = new QuorumElectionAddresses(own, 1000, 0, false);
    addresses.update(membership, membership);
    try (NettyTransport transport = NettyTransport.open("test", 1);
        ElectionConnectionManager election =
            new ElectionConnectionManager(lane, transport, addresses, new CountingListener());
        Socket peer = new Socket()) {
      election.open(Set.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)), 1);
      peer.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      peer.getOutputStream().write(bytes(hello()::write));
      peer.getOutputStream().write(vote());
      // The peer's initial message, its vote, and the task that resumes reading.
      Await.strictly("three queued tasks", () -> lane.depth() >= 3);
      election.stop();
    }
    while (lane.runOnce() > 0) {
      assertNull(failure.get());
    }
    assertEquals(1, votes);
  }

  /** Simulates a half-open connection, as left by a network outage. */
  @Test
  void reconnectsWhenResentVotesGoUnanswered() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        NettyTransport transport = NettyTransport.open("test", 1)) {
      silent.setSoTimeout(60_000);
      Membership membership =
          Membership.parse("server.3=127.0.0.1:1:3\nserver.2=127.0.0.1:1:" + silent.getLocalPort());
      ServerLine own = Objects.requireNonNull(membership.find(3));
      QuorumElectionAddresses addresses = new QuorumElectionAddresses(own, 60_000, 0, false);
      addresses.update(membership, membership);
      try (ElectionConnectionManager election =
          new ElectionConnectionManager(lane, transport, addresses, new CountingListener())) {
        election.send(PEER, VOTE);
        try (Socket first = silent.accept()) {
          while (first.getInputStream().available()
              < bytes(hello()::write).length + vote().length) {
            lane.runOnce();
          }
          election.resend(PEER, VOTE);
          skippedMs.set(10_000);
          election.resend(PEER, VOTE);
          silent.accept().close();
        }
        election.stop();
      }
    }
    assertNull(failure.get());
  }

  @Test
  void deliversVoteWithoutResendOnceUnreachablePeerIsBack() throws IOException {
    int port = FreePorts.free();
    Membership membership =
        Membership.parse("server.3=127.0.0.1:1:3\nserver.2=127.0.0.1:1:" + port);
    ServerLine own = Objects.requireNonNull(membership.find(3));
    QuorumElectionAddresses addresses = new QuorumElectionAddresses(own, 60_000, 0, false);
    addresses.update(membership, membership);
    try (NettyTransport transport = NettyTransport.open("test", 1);
        ElectionConnectionManager election =
            new ElectionConnectionManager(lane, transport, addresses, new CountingListener())) {
      election.send(PEER, VOTE);
      while (failedConnects == 0) {
        lane.runOnce();
      }
      try (ServerSocket peer = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        peer.setSoTimeout(30_000);
        skippedMs.set(1000);
        lane.runOnce();
        try (Socket connection = peer.accept()) {
          int helloBytes = bytes(hello()::write).length;
          while (connection.getInputStream().available() < helloBytes + vote().length) {
            lane.runOnce();
          }
          connection.getInputStream().skipNBytes(helloBytes);
          assertArrayEquals(vote(), connection.getInputStream().readNBytes(vote().length));
        }
      }
      election.stop();
    }
    assertNull(failure.get());
  }

  private static ElectionHello hello() {
    return new ElectionHello(ElectionHello.Version.V1, PEER, List.of("127.0.0.1:2"));
  }

  private static byte[] vote() {
    return bytes(writer -> {
      int mark = writer.beginLength();
      VOTE.write(writer);
      writer.endLength(mark);
    });
  }

  private final class CountingListener implements ElectionConnectionManager.Listener {
    @Override
    public void onMessage(long from, ElectionMessage message) {
      votes++;
    }

    @Override
    public void onUnreachable(long serverId) {
      failedConnects++;
    }

    @Override
    public boolean isLooking() {
      return true;
    }
  }

  private final class SkippingClock implements Clock {
    @Override
    public long nanoTime() {
      return Clock.SYSTEM.nanoTime() + skippedMs.get() * 1_000_000;
    }

    @Override
    public long wallClockMs() {
      return Clock.SYSTEM.wallClockMs();
    }
  }
}
