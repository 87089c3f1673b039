package io.castellan.server.zk.peer.quorum;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.ensemble.PeerMessage;
import io.castellan.server.zk.tree.TreeRules;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerConnectionTest {
  private static final int MAX_BYTES = 1 << 20;

  private static final PeerConnection.Owner NOBODY =
      new PeerConnection.Owner() {
        @Override
        public void onMessages(PeerConnection connection, List<PeerMessage> messages) {}

        @Override
        public void onClosed(PeerConnection connection) {}
      };

  private final EmbeddedChannel channel = new EmbeddedChannel();

  private final PeerConnection connection =
      new PeerConnection(
          1,
          channel,
          PeerConnection.Kind.FROM_LEARNER,
          new TreeRules(true, true, false),
          MAX_BYTES,
          NOBODY);

  private void greet() {
    channel.pipeline().addLast(connection);
    ByteBuf introduction = Unpooled.buffer();
    PeerEncoding.write(new PeerMessage.Introduction(2, false, 0, 0), introduction);
    channel.writeInbound(introduction);
    assertTrue(channel.isOpen());
  }

  /** Returns the header of a forwarded REQUEST packet with the given length. */
  private static ByteBuf request(int bytes) {
    return Unpooled.buffer().writeInt(1).writeLong(-1).writeInt(bytes);
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  @Test
  void acceptsLargeRequestFromUpToDateLearner() {
    greet();
    connection.onUpToDate();
    channel.writeInbound(request(MAX_BYTES / 2));
    assertTrue(channel.isOpen());
  }

  @Test
  void disconnectsLearnerThatAnnouncesOversizedRequest() {
    greet();
    connection.onUpToDate();
    channel.writeInbound(request(2 * MAX_BYTES));
    assertFalse(channel.isOpen());
  }

  /** Any peer can send FOLLOWERINFO, but only a synced learner has clients. */
  @Test
  void disconnectsLearnerThatSendsLargeRequestBeforeUpToDate() {
    greet();
    channel.writeInbound(request(MAX_BYTES / 2));
    assertFalse(channel.isOpen());
  }

  @Test
  void reportsProgressOfLargeTransferInBothDirections() {
    greet();
    assertFalse(connection.takeMoved());
    connection.send(Unpooled.buffer().writeZero(MAX_BYTES));
    connection.flush();
    channel.runPendingTasks();
    assertTrue(connection.takeMoved());
    assertFalse(connection.takeMoved());

    connection.onUpToDate();
    channel.writeInbound(request(MAX_BYTES / 2));
    assertTrue(connection.takeMoved());
    channel.writeInbound(Unpooled.buffer().writeZero(100));
    assertTrue(connection.takeMoved());
  }

  /** The socket buffers of a hung learner accept pings for a long time. */
  @Test
  void writtenPingsDoNotCountAsProgress() {
    greet();
    connection.onHistoryEnd();
    ByteBuf ping = Unpooled.buffer();
    PeerEncoding.write(new PeerMessage.Ping(0), ping);
    connection.send(ping);
    connection.flush();
    channel.runPendingTasks();
    assertFalse(connection.takeMoved());
  }

  /** A sync may take hours, during which a busy leader would run out of memory. */
  @Test
  void disconnectsSyncingLearnerWhenTooManyProposalsAreQueued() {
    channel.pipeline().addLast(new StuckWrites());
    greet();
    ByteBuf proposal = Unpooled.buffer().writeZero(MAX_BYTES);
    long most = PeerConnection.MOST_WAITING_BYTES / MAX_BYTES;
    for (long i = 0; i <= most; i++) {
      connection.send(proposal); // the sync data itself is not limited
    }
    connection.onHistoryEnd();
    for (long i = 0; i < most; i++) {
      connection.send(proposal);
    }
    connection.flush();
    channel.runPendingTasks();
    assertTrue(channel.isOpen());

    connection.send(proposal);
    connection.send(proposal);
    connection.flush();
    channel.runPendingTasks();
    assertFalse(channel.isOpen());
    proposal.release();
  }

  /** Simulates a stalled network on which no write completes. */
  private static final class StuckWrites extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise written) {
      ReferenceCountUtil.release(message);
    }
  }
}
