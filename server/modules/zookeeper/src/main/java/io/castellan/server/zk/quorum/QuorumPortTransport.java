package io.castellan.server.zk.quorum;

import io.castellan.server.net.Dialer;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PeerPortListener;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections from learners and opens connections to leaders. Thread-safe. */
final class QuorumPortTransport implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(QuorumPortTransport.class);

  /**
   * Limits the unsent data in the kernel's socket buffer (TCP_NOTSENT_LOWAT). Otherwise it would
   * hold megabytes, and a learner on a slow network would appear to hang at the end of its sync.
   */
  private static final long MAX_UNSENT_BYTES = 256 * 1024;

  private final NettyTransport transport;
  private final DataTreeOptions treeOptions;
  private final int maxBytes;
  private final int maxLearnerBytes;
  private final ZabConnection.Listener connectionListener;
  private final AtomicLong connectionIds = new AtomicLong();
  private final PeerPortListener port;
  private final PeerPortListener observerPort;

  /**
   * Creates the transport for connections between a leader and its learners.
   *
   * @param maxBytes the size limit for packets from a leader
   * @param maxLearnerBytes the size limit for packets from a learner
   */
  QuorumPortTransport(
      NettyTransport transport,
      DataTreeOptions treeOptions,
      int maxBytes,
      int maxLearnerBytes,
      ZabConnection.Listener connectionListener) {
    this.transport = transport;
    this.treeOptions = treeOptions;
    this.maxBytes = maxBytes;
    this.maxLearnerBytes = maxLearnerBytes;
    this.connectionListener = connectionListener;
    this.port = listener(ZabConnection.Kind.FROM_LEARNER);
    this.observerPort = listener(ZabConnection.Kind.FROM_OBSERVER);
  }

  private PeerPortListener listener(ZabConnection.Kind kind) {
    return new PeerPortListener(
        transport,
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel channel) {
            initConnection(channel, kind);
          }
        });
  }

  /**
   * Binds the quorum port to exactly these addresses. This call may block, and must always be made
   * from the same thread.
   *
   * @throws IOException if an address cannot be bound
   */
  void listenAt(Set<InetSocketAddress> addresses) throws IOException {
    port.rebind(addresses);
  }

  /**
   * Accepts learner connections through a port that is shared with other protocols, instead of
   * binding a quorum port.
   */
  void acceptFrom(MultiplexedZooKeeperPort shared) {
    port.acceptFrom(shared, MultiplexedZooKeeperPort.Protocol.QUORUM);
  }

  /** Binds the observer master port to exactly these addresses. */
  void listenForObserversAt(Set<InetSocketAddress> addresses) throws IOException {
    observerPort.rebind(addresses);
  }

  private void initConnection(Channel channel, ZabConnection.Kind kind) {
    int maxPacketBytes = kind == ZabConnection.Kind.TO_LEADER ? maxBytes : maxLearnerBytes;
    ZabConnection connection =
        new ZabConnection(
            connectionIds.incrementAndGet(),
            channel,
            kind,
            treeOptions,
            maxPacketBytes,
            connectionListener);
    if (kind != ZabConnection.Kind.TO_LEADER) {
      // TCP_NOTSENT_LOWAT has no effect on platforms other than Linux.
      channel.config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
    }
    channel.pipeline().addLast(new ChunkedWriteHandler(), connection);
  }

  /**
   * Connects to a leader.
   *
   * @param connected receives the connection, or null on failure, on the event loop
   */
  void connect(
      InetSocketAddress leader, int timeoutMs, Consumer<@Nullable ZabConnection> connected) {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMs)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    transport.security().onConnecting(channel, leader);
                    initConnection(channel, ZabConnection.Kind.TO_LEADER);
                  }
                });
    new Dialer()
        .connect(
            bootstrap, InetSocketAddress.createUnresolved(leader.getHostString(), leader.getPort()))
        .addListener((Future<Channel> future) -> {
          if (!future.isSuccess()) {
            log.info(
                "Cannot connect to the ZooKeeper leader's quorum port yet leader={} reason={}",
                leader,
                future.cause().getMessage());
          }
          connected.accept(
              future.isSuccess() ? future.getNow().pipeline().get(ZabConnection.class) : null);
        });
  }

  @Override
  public void close() {
    port.close();
    observerPort.close();
  }
}
