package io.castellan.server.net;

import static io.castellan.server.net.PartialRequestSocketTuner.QUICK_ACK_READS;
import static io.castellan.server.net.PartialRequestSocketTuner.STALL_NANOS;
import static io.castellan.server.net.PartialRequestSocketTuner.STALL_WINDOW_READS;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the options that the kernel reports for a real socket. */
class PartialRequestSocketTunerTest {
  private static final int MISSING_BYTES = 40_000;

  private final NettyTransport transport = NettyTransport.open("tuner-test", 1);
  private final Socket client = new Socket();
  private final BlockingQueue<Integer> watermarksAfterReads = new LinkedBlockingQueue<>();
  private EpollSocketChannel channel;
  private PartialRequestSocketTuner tuner;
  private long nowNanos;

  @BeforeEach
  void connect() throws Exception {
    assumeTrue(transport.name().equals("epoll") && ReceiveLowWatermark.SUPPORTED);
    CompletableFuture<EpollSocketChannel> accepted = new CompletableFuture<>();
    ServerSocketListener listener =
        ServerSocketListener.bind(
            transport,
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            ServerSocketListener.SocketOptions.DEFAULT,
            new ChannelInitializer<EpollSocketChannel>() {
              @Override
              protected void initChannel(EpollSocketChannel socket) {
                accepted.complete(socket);
              }
            });
    client.connect(listener.address());
    channel = accepted.get(30, SECONDS);
    tuner = new PartialRequestSocketTuner(channel);
  }

  @AfterEach
  void close() throws Exception {
    try (transport) {
      client.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "16384, 1", "16385, 16385", "4000000000, 65536"})
  void watermarkFollowsMissingBytesWithinItsLimits(long missingBytes, int expected) {
    onEventLoop(() -> {
      tuner.onRead(MISSING_BYTES, 0);
      tuner.onRead(missingBytes, 0);
      assertEquals(expected, watermark());
    });
  }

  @Test
  void repeatedStallsReplaceWatermarkWithQuickAcksForLimitedTime() {
    onEventLoop(() -> {
      assertFalse(receiveInTwoParts(STALL_NANOS));
      assertFalse(receiveInTwoParts(STALL_NANOS));
      for (int i = 0; i < QUICK_ACK_READS; i++) {
        assertTrue(receiveInTwoParts(0));
      }
      assertFalse(receiveInTwoParts(0));
    });
  }

  @Test
  void isolatedStallsAndPausesBetweenRequestsDoNotEnableQuickAcks() {
    onEventLoop(() -> {
      for (int i = 0; i < 3 * STALL_WINDOW_READS; i++) {
        assertFalse(receiveInTwoParts(i % STALL_WINDOW_READS == 0 ? STALL_NANOS : 0));
        nowNanos += SECONDS.toNanos(1);
      }
    });
  }

  @Test
  void bytesOfSlowSenderAreReadAlthoughBelowWatermark() throws Exception {
    installHandlers(false);

    assertEquals(MISSING_BYTES, send(ByteBuffer.allocate(4).putInt(MISSING_BYTES).array()));
    assertEquals(MISSING_BYTES - 10, send(new byte[10]));
  }

  @Test
  void watermarkExcludesReceivedPartOfIncompleteTlsRecord() throws Exception {
    installHandlers(true);
    ByteBuffer records = ByteBuffer.allocate(9 + 105);
    records.put((byte) 22).putShort((short) 0x303).putShort((short) 4).putInt(MISSING_BYTES);
    records.put((byte) 23).putShort((short) 0x303).putShort((short) 16_384);

    assertEquals(MISSING_BYTES - 105, send(records.array()));
  }

  @ParameterizedTest
  @CsvSource({
    "4.18.0-553.el8.x86_64, false",
    "5.4.0, false",
    "5.10.0-33-amd64, true",
    "6.1, true",
    "unknown, false"
  })
  void watermarkRequiresLinux510(String release, boolean supported) {
    assertEquals(supported, ReceiveLowWatermark.isSupportedKernel(release));
  }

  /** Simulates one request, and returns whether its first part got a quick ACK. */
  private boolean receiveInTwoParts(long gapNanos) {
    channel.config().setTcpQuickAck(false);
    tuner.onRead(MISSING_BYTES, nowNanos);
    boolean quickAck = channel.config().isTcpQuickAck();
    assertEquals(quickAck ? 1 : MISSING_BYTES, watermark());
    nowNanos += gapNanos;
    tuner.onRead(0, nowNanos);
    return quickAck;
  }

  private void installHandlers(boolean tls) {
    onEventLoop(() -> {
      channel
          .pipeline()
          .addLast(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelReadComplete(ChannelHandlerContext ctx) {
                  ctx.fireChannelReadComplete();
                  watermarksAfterReads.add(watermark());
                }
              });
      if (tls) {
        // Like a TLS engine, this passes on the payload of complete records only.
        channel.pipeline().addLast(new LengthFieldBasedFrameDecoder(20_000, 3, 2, 0, 5));
      }
      new InboundBackpressureHandler(channel, RequestBoundaryFinder.lengthPrefixed(1)).install(tls);
    });
  }

  /** Sends one packet, and returns the watermark after the server has read it. */
  private int send(byte[] bytes) throws Exception {
    client.getOutputStream().write(bytes);
    return requireNonNull(watermarksAfterReads.poll(30, SECONDS), "The bytes were not read");
  }

  private int watermark() {
    return channel.config().getOption(ReceiveLowWatermark.SO_RCVLOWAT);
  }

  private void onEventLoop(Runnable task) {
    channel.eventLoop().submit(task).syncUninterruptibly();
  }
}
