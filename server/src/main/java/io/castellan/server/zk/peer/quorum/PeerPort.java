package io.castellan.server.zk.peer.quorum;

import io.castellan.server.net.MovingListener;
import io.castellan.server.net.NameLookup;
import io.castellan.server.net.Transport;
import io.castellan.server.zk.tree.TreeRules;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.handler.stream.ChunkedWriteHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections from learners and opens connections to leaders. Thread-safe. */
final class PeerPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeerPort.class);

  /**
   * Limits the unsent data in the kernel's socket buffer (TCP_NOTSENT_LOWAT). Otherwise it would
   * hold megabytes, and a learner on a slow network would appear to hang at the end of its sync.
   */
  private static final long UNSENT_BYTES = 256 * 1024;

  private final Transport transport;
  private final TreeRules rules;
  private final int maxBytes;
  private final int maxLearnerBytes;
  private final PeerConnection.Owner owner;
  private final AtomicLong numbers = new AtomicLong();
  private final MovingListener port;
  private final MovingListener observerPort;

  /**
   * Creates the port.
   *
   * @param maxBytes the size limit for packets from a leader
   * @param maxLearnerBytes the size limit for packets from a learner
   */
  PeerPort(
      Transport transport,
      TreeRules rules,
      int maxBytes,
      int maxLearnerBytes,
      PeerConnection.Owner owner) {
    this.transport = transport;
    this.rules = rules;
    this.maxBytes = maxBytes;
    this.maxLearnerBytes = maxLearnerBytes;
    this.owner = owner;
    this.port = listener(PeerConnection.Kind.FROM_LEARNER);
    this.observerPort = listener(PeerConnection.Kind.FROM_OBSERVER);
  }

  private MovingListener listener(PeerConnection.Kind kind) {
    return new MovingListener(
        transport,
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel channel) {
            add(channel, kind);
          }
        });
  }

  /**
   * Binds the quorum port to exactly these addresses. Called by a single thread that may block.
   *
   * @throws IOException if an address cannot be bound
   */
  void listenAt(Set<InetSocketAddress> places) throws IOException {
    port.listenAt(places);
  }

  /** Binds the observer master port to exactly these addresses. */
  void listenForObserversAt(Set<InetSocketAddress> places) throws IOException {
    observerPort.listenAt(places);
  }

  private void add(Channel channel, PeerConnection.Kind kind) {
    int longest = kind == PeerConnection.Kind.TO_LEADER ? maxBytes : maxLearnerBytes;
    PeerConnection connection =
        new PeerConnection(numbers.incrementAndGet(), channel, kind, rules, longest, owner);
    if (kind != PeerConnection.Kind.TO_LEADER) {
      // This option has no effect on platforms other than Linux.
      channel.config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, UNSENT_BYTES);
    }
    channel.pipeline().addLast(new ChunkedWriteHandler(), connection);
  }

  /**
   * Connects to a leader.
   *
   * @param connected receives the connection, or null on failure, on the event loop
   */
  void dial(InetSocketAddress leader, int timeoutMs, Consumer<@Nullable PeerConnection> connected) {
    new Bootstrap()
        .group(transport.eventLoops())
        .channel(transport.clientChannel())
        .resolver(NameLookup.ASIDE)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMs)
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                transport.security().onDialing(channel, leader);
                add(channel, PeerConnection.Kind.TO_LEADER);
              }
            })
        .connect(InetSocketAddress.createUnresolved(leader.getHostString(), leader.getPort()))
        .addListener(
            (ChannelFuture dialed) -> {
              if (!dialed.isSuccess()) {
                log.info("Cannot connect to the leader yet: {}", dialed.cause().getMessage());
              }
              connected.accept(
                  dialed.isSuccess()
                      ? dialed.channel().pipeline().get(PeerConnection.class)
                      : null);
            });
  }

  @Override
  public void close() {
    port.close();
    observerPort.close();
  }
}
