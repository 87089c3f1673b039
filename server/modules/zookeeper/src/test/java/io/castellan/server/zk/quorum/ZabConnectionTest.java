package io.castellan.server.zk.quorum;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.heap.HeapTooSmallException;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.zab.ZabMessage;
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

class ZabConnectionTest {
  private static final int MAX_BYTES = 1 << 20;

  private static final ZabConnection.Listener NO_OP_LISTENER =
      new ZabConnection.Listener() {
        @Override
        public void onMessages(ZabConnection connection, List<ZabMessage> messages) {}

        @Override
        public void onClosed(ZabConnection connection) {}

        @Override
        public void afterLogged(Runnable task) {
          task.run();
        }

        @Override
        public void onHeapTooSmall(HeapTooSmallException cause) {
          throw cause;
        }
      };

  private final EmbeddedChannel channel = new EmbeddedChannel();

  private final ZabConnection connection =
      new ZabConnection(
          1,
          channel,
          ZabConnection.Kind.FROM_LEARNER,
          new DataTreeOptions(true, true, false),
          MAX_BYTES,
          NO_OP_LISTENER);

  private void sendFollowerInfo() {
    channel.pipeline().addLast(connection);
    ByteBuf learnerInfo = Unpooled.buffer();
    ZabMessageEncoder.write(new ZabMessage.LearnerInfo(2, false, 0, 0), learnerInfo);
    channel.writeInbound(learnerInfo);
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
    sendFollowerInfo();
    connection.onUpToDate();
    channel.writeInbound(request(MAX_BYTES / 2));
    assertTrue(channel.isOpen());
  }

  @Test
  void disconnectsLearnerWhoseRequestLengthExceedsLimit() {
    sendFollowerInfo();
    connection.onUpToDate();
    channel.writeInbound(request(2 * MAX_BYTES));
    assertFalse(channel.isOpen());
  }

  /**
   * Any peer can send FOLLOWERINFO, but only a synced learner has clients whose large requests it
   * needs to forward.
   */
  @Test
  void disconnectsLearnerThatSendsLargeRequestBeforeItHasSynced() {
    sendFollowerInfo();
    channel.writeInbound(request(MAX_BYTES / 2));
    assertFalse(channel.isOpen());
  }

  @Test
  void transferringLargeMessageIsReportedAsActivityOnTheConnection() {
    sendFollowerInfo();
    assertFalse(connection.takeProgress());
    connection.send(Unpooled.buffer().writeZero(MAX_BYTES));
    connection.flush();
    channel.runPendingTasks();
    assertTrue(connection.takeProgress());
    assertFalse(connection.takeProgress());

    connection.onUpToDate();
    channel.writeInbound(request(MAX_BYTES / 2));
    assertTrue(connection.takeProgress());
    channel.writeInbound(Unpooled.buffer().writeZero(100));
    assertTrue(connection.takeProgress());
  }

  /**
   * Sending a ping does not show that a learner is alive, because the socket buffers of a hung
   * learner keep accepting pings for a long time.
   */
  @Test
  void sendingPingsToLearnerDoesNotCountAsSyncProgress() {
    sendFollowerInfo();
    connection.onNewLeaderSent();
    ByteBuf ping = Unpooled.buffer();
    ZabMessageEncoder.write(new ZabMessage.Ping(0), ping);
    connection.send(ping);
    connection.flush();
    channel.runPendingTasks();
    assertFalse(connection.takeProgress());
  }

  /**
   * A sync may take hours, and without a limit the proposals queued meanwhile would exhaust a busy
   * leader's memory.
   */
  @Test
  void disconnectsSyncingLearnerWhenTooManyProposalsAreQueued() {
    channel.pipeline().addLast(new StuckWrites());
    sendFollowerInfo();
    ByteBuf proposal = Unpooled.buffer().writeZero(MAX_BYTES);
    long maxCount = ZabConnection.MAX_QUEUED_BYTES / MAX_BYTES;
    for (long i = 0; i <= maxCount; i++) {
      // Packets sent before NEWLEADER do not count toward the limit on queued bytes.
      connection.send(proposal);
    }
    connection.onNewLeaderSent();
    for (long i = 0; i < maxCount; i++) {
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
