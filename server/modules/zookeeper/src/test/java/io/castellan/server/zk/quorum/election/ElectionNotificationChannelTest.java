package io.castellan.server.zk.quorum.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that a misbehaving peer cannot exhaust memory through an election connection. */
class ElectionNotificationChannelTest {
  private static final long PEER = 7;

  private final List<Long> rounds = new ArrayList<>();
  private final List<Runnable> pendingTasks = new ArrayList<>();
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final ElectionNotificationChannel handler =
      ElectionNotificationChannel.outbound(
          new ElectionNotificationChannel.Listener() {
            @Override
            public @Nullable String onHello(ChannelHandlerContext context, ElectionHello hello) {
              return null;
            }

            @Override
            public void onMessage(long from, ElectionMessage message) {
              rounds.add(message.round());
            }

            @Override
            public void afterMessages(Runnable then) {
              pendingTasks.add(then);
            }

            @Override
            public void onClosed(long peer, ChannelHandlerContext context) {}
          },
          PEER);

  private ChannelHandlerContext context() {
    return channel.pipeline().context(handler);
  }

  private static ElectionMessage vote(long round) {
    return new ElectionMessage(
        PeerState.LOOKING, PEER, 0, round, 0, ElectionMessage.VERSION, "version=0");
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  @Test
  void keepsOnlyLatestVoteWhileChannelIsUnwritable() {
    channel.pipeline().addLast(handler);
    handler.send(context(), vote(1));
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    for (int round = 2; round <= 1000; round++) {
      handler.send(context(), vote(round));
    }
    assertEquals(1, readSentRound());
    assertNull(channel.readOutbound());

    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
    channel.runPendingTasks();
    assertEquals(1000, readSentRound());
    assertNull(channel.readOutbound());
  }

  private long readSentRound() {
    ByteBuf out = channel.readOutbound();
    out.skipBytes(Integer.BYTES);
    long round = ElectionMessage.read(new JuteReader(out)).round();
    out.release();
    return round;
  }

  @Test
  void pausesReadingUntilReceivedVotesAreProcessed() {
    channel.pipeline().addLast(handler);
    channel.writeInbound(ElectionNotificationChannel.encode(context(), vote(1)));
    assertEquals(List.of(1L), rounds);
    assertFalse(channel.config().isAutoRead());

    pendingTasks.forEach(Runnable::run);
    assertTrue(channel.config().isAutoRead());
  }
}
