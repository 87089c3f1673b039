package io.castellan.server.zk.quorum.election;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.fault.Fault;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PeerPortListener;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives election notifications, like Apache ZooKeeper's QuorumCnxManager. Owned by the
 * ensemble lane; the connections belong to event loops and report to it through tasks.
 */
public final class ElectionConnectionManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ElectionConnectionManager.class);
  private static final int BIND_RETRY_MS = 1000;
  private static final int RECONNECT_BACKOFF_MS = 1000;

  /**
   * How long to wait for a peer's response to a resent election notification before reconnecting to
   * that peer.
   */
  private static final int RESPONSE_TIMEOUT_MS = 2000;

  private final Lane lane;
  private final NettyTransport transport;
  private final QuorumElectionAddresses addresses;
  private final Listener listener;
  private final Map<Long, ChannelHandlerContext> connections = new HashMap<>();
  private final Map<Long, ElectionMessage> lastSent = new HashMap<>();
  private final Set<Long> connecting = new HashSet<>();
  private final Set<Long> connectRetryScheduled = new HashSet<>();

  /** For each server, the time of the last attempt to reconnect to it after a lost connection. */
  private final Map<Long, Long> lastReconnectMs = new HashMap<>();

  /**
   * For each server that has stopped responding, the time at which an election notification was
   * first resent to it.
   */
  private final Map<Long, Long> unansweredSinceMs = new HashMap<>();

  private final DuplicateServerIdDetector duplicateIdDetector = new DuplicateServerIdDetector();
  private final OneWayPeerDetector connectBackDetector;
  private final PeerPortListener port;
  private boolean stopped;

  /**
   * A listener for election notifications and unreachable servers. It is called on the ensemble
   * lane.
   */
  public interface Listener {
    /** Called for each notification from another server. */
    void onMessage(long from, ElectionMessage message);

    /** Called when a server could not be reached at any of its addresses. */
    void onUnreachable(long serverId);

    /** Returns whether this server is still looking for a leader. */
    boolean isLooking();
  }

  public ElectionConnectionManager(
      Lane lane, NettyTransport transport, QuorumElectionAddresses addresses, Listener listener) {
    this.lane = lane;
    this.transport = transport;
    this.addresses = addresses;
    this.listener = listener;
    this.connectBackDetector = new OneWayPeerDetector(addresses.serverId());
    this.port =
        new PeerPortListener(
            transport,
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                channel
                    .pipeline()
                    .addLast(ElectionNotificationChannel.accepted(new ChannelEvents()));
              }
            });
  }

  /**
   * Binds the election port, retrying if necessary. Called by the startup thread.
   *
   * @param addresses the addresses to bind; see {@link QuorumListenAddresses#toListen}
   * @param retries the number of retries, one second apart ({@code electionPortBindRetry}); 0
   *     retries forever, for example until a new container's host name resolves (ZOOKEEPER-3320)
   * @throws IOException if the port cannot be bound
   */
  public void open(Set<InetSocketAddress> addresses, int retries) throws IOException {
    for (int count = 0; ; count++) {
      try {
        port.rebind(addresses);
        return;
      } catch (IOException e) {
        if (retries > 0 && count >= retries) {
          throw e;
        }
        log.warn("Cannot bind the election port, retrying: {}", e.getMessage());
        pause();
      }
    }
  }

  /**
   * Rebinds the election port to new addresses. This call may block, and must always be made from
   * the same thread.
   *
   * @throws IOException if an address cannot be bound yet
   */
  public void moveTo(Set<InetSocketAddress> addresses) throws IOException {
    port.rebind(addresses);
  }

  /**
   * Accepts election connections through a port that is shared with other protocols, instead of
   * binding an election port.
   */
  public void acceptFrom(MultiplexedZooKeeperPort shared) {
    port.acceptFrom(shared, MultiplexedZooKeeperPort.Protocol.ELECTION);
  }

  private static void pause() throws IOException {
    try {
      new CountDownLatch(1).await(BIND_RETRY_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("Interrupted while waiting to bind the election port", e);
    }
  }

  /** Sends a notification, connecting first if necessary. Called on the ensemble lane. */
  public void send(long to, ElectionMessage message) {
    lastSent.put(to, message);
    ChannelHandlerContext connection = connections.get(to);
    if (connection != null) {
      write(connection, message);
    } else {
      connect(to);
    }
  }

  /**
   * Sends a response on the open connection, if there is one. It is not repeated on the next, which
   * may be to another release. Called on the ensemble lane.
   */
  public void sendOnce(long to, ElectionMessage message) {
    ChannelHandlerContext connection = connections.get(to);
    if (connection != null && !stopped) {
      write(connection, message);
    }
  }

  /**
   * Resends an unanswered election notification. If an earlier resend also went unanswered for too
   * long, the connection is closed and reopened first. This avoids waiting minutes for TCP to
   * notice that the peer dropped the connection during a network outage. As in Apache ZooKeeper,
   * the server with the higher ID opens the connection that is kept. Called on the ensemble lane.
   */
  public void resend(long to, ElectionMessage message) {
    long nowMs = nowMs();
    Long sinceMs = unansweredSinceMs.putIfAbsent(to, nowMs);
    if (sinceMs != null && nowMs - sinceMs >= RESPONSE_TIMEOUT_MS) {
      unansweredSinceMs.remove(to);
      ChannelHandlerContext stale = connections.remove(to);
      if (stale != null) {
        stale.close();
      }
    }
    send(to, message);
  }

  /**
   * Forgets the last notification sent to a server that is neither connected nor in the config, so
   * that peers with arbitrary server IDs cannot exhaust memory.
   */
  private void forgetUnknownServer(long id) {
    if (!addresses.isMember(id) && !connections.containsKey(id)) {
      lastSent.remove(id);
    }
  }

  /** Stops opening connections before the event loops shut down. Called on the ensemble lane. */
  public void stop() {
    stopped = true;
  }

  private static void write(ChannelHandlerContext connection, ElectionMessage message) {
    ElectionNotificationChannel channel = (ElectionNotificationChannel) connection.handler();
    connection.executor().execute(() -> channel.send(connection, message));
  }

  private void connect(long to) {
    InetSocketAddress address = stopped ? null : addresses.find(to);
    if (address == null) {
      forgetUnknownServer(to);
      return;
    }
    if (!connecting.add(to)) {
      return;
    }
    boolean keepConnection = addresses.serverId() > to;
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, addresses.timeoutMs(to))
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    transport.security().onConnecting(channel, address);
                    channel
                        .pipeline()
                        .addLast(ElectionNotificationChannel.outbound(new ChannelEvents(), to));
                  }
                });
    new Dialer()
        .connect(
            bootstrap,
            InetSocketAddress.createUnresolved(address.getHostString(), address.getPort()))
        .addListener((Future<Channel> future) -> onConnectCompleted(to, keepConnection, future));
  }

  /**
   * Sends the initial message with this server's ID and address on a new election connection, or
   * reports that connecting failed. Runs on the event loop.
   */
  private void onConnectCompleted(long to, boolean keepConnection, Future<Channel> future) {
    if (!future.isSuccess()) {
      log.debug(
          "Cannot connect to the election port of server {}: {}", to, future.cause().toString());
      lane.execute(() -> {
        connecting.remove(to);
        connectBackDetector.clear(to);
        forgetUnknownServer(to);
        scheduleConnectRetry(to);
        if (addresses.onUnreachable(to)) {
          listener.onUnreachable(to);
        }
      });
      return;
    }
    Channel channel = future.getNow();
    ChannelHandlerContext context = channel.pipeline().context(ElectionNotificationChannel.class);
    if (context == null) {
      // The connection closed before the initial message could be sent.
      lane.execute(() -> connecting.remove(to));
      return;
    }
    ChannelFuture helloWritten =
        context.writeAndFlush(ElectionNotificationChannel.encode(context, hello()));
    if (!keepConnection) {
      // The peer has the higher server ID, so close after the initial message and let the peer
      // connect back.
      helloWritten.addListener(ChannelFutureListener.CLOSE);
    }
    lane.execute(() -> {
      connecting.remove(to);
      if (keepConnection) {
        onConnected(to, context);
      } else {
        onConnectBackRequested(to);
      }
    });
  }

  /**
   * Retries a failed connection attempt for as long as the election lasts. The interval between
   * resent notifications backs off to a minute. Waiting for the next one would leave the ensemble
   * without a leader for that long after a network partition has healed.
   */
  private void scheduleConnectRetry(long to) {
    if (addresses.isMember(to) && connectRetryScheduled.add(to)) {
      lane.schedule(
          RECONNECT_BACKOFF_MS,
          () -> {
            connectRetryScheduled.remove(to);
            if (listener.isLooking() && !connections.containsKey(to)) {
              connect(to);
            }
          });
    }
  }

  /** Logs an error if a server with a higher ID repeatedly fails to connect back. */
  private void onConnectBackRequested(long to) {
    String warning =
        connections.containsKey(to)
            ? null
            : connectBackDetector.onConnectBackRequested(to, nowMs());
    if (warning != null) {
      log.error("{}", warning);
    }
    forgetUnknownServer(to);
  }

  private long nowMs() {
    return lane.clock().monotonicMs();
  }

  /**
   * Builds the initial message of an election connection. Releases before 3.6 understand only one
   * address in it, so several are sent only with multi-address enabled.
   */
  private ElectionHello hello() {
    List<String> localAddresses =
        addresses.localAddresses().stream().map(QuorumListenAddresses::format).toList();
    return addresses.isMultiAddress()
        ? new ElectionHello(ElectionHello.Version.V2, addresses.serverId(), localAddresses)
        : new ElectionHello(
            ElectionHello.Version.V1, addresses.serverId(), localAddresses.subList(0, 1));
  }

  private void onConnected(long peer, ChannelHandlerContext context) {
    connectBackDetector.clear(peer);
    unansweredSinceMs.remove(peer);
    ChannelHandlerContext previous = connections.put(peer, context);
    if (previous != null && !previous.equals(context)) {
      previous.close();
    }
    ElectionMessage last = lastSent.get(peer);
    if (last != null && !stopped) {
      // resend the last notification, which may have been lost with the previous connection
      write(context, last);
    }
  }

  /** Forwards connection events from the event loops to the ensemble lane. */
  private final class ChannelEvents implements ElectionNotificationChannel.Listener {
    @Override
    public @Nullable String onHello(ChannelHandlerContext context, ElectionHello hello) {
      long peer = hello.serverId();
      if (!addresses.admits(peer)) {
        return "server " + peer + " is not in the ensemble config";
      } else if (peer == addresses.serverId()) {
        return Fault.OWN_SERVER_ID.text("peer", peer);
      } else if (peer < addresses.serverId()) {
        InetSocketAddress address;
        try {
          address = advertisedAddress(hello, context);
        } catch (ConfigException e) {
          return String.valueOf(e.getMessage());
        }
        context.close();
        lane.execute(() -> {
          addresses.onHello(peer, address);
          connect(peer);
        });
      } else {
        lane.execute(() -> onAccepted(peer, context));
      }
      return null;
    }

    private void onAccepted(long peer, ChannelHandlerContext context) {
      InetSocketAddress remote = (InetSocketAddress) context.channel().remoteAddress();
      String warning = duplicateIdDetector.onConnected(peer, remote.getHostString(), nowMs());
      if (warning != null) {
        log.error("{}", warning);
      }
      onConnected(peer, context);
    }

    /**
     * Returns the election address that the peer advertised in its initial message. If it
     * advertised none or a wildcard address, the connection's remote address is used.
     */
    private InetSocketAddress advertisedAddress(
        ElectionHello hello, ChannelHandlerContext context) {
      InetSocketAddress remote = (InetSocketAddress) context.channel().remoteAddress();
      if (hello.addresses().isEmpty()) {
        return remote;
      }
      HostPort advertised = HostPort.parse("election address", hello.addresses().get(0), 0);
      boolean wildcard = advertised.host().equals("0.0.0.0") || advertised.host().equals("::");
      return InetSocketAddress.createUnresolved(
          wildcard ? remote.getHostString() : advertised.host(), advertised.port());
    }

    @Override
    public void onMessage(long from, ElectionMessage message) {
      lane.execute(() -> {
        unansweredSinceMs.remove(from);
        listener.onMessage(from, message);
      });
    }

    @Override
    public void afterMessages(Runnable task) {
      lane.execute(() -> {
        if (!stopped) {
          // Run the task, which resumes reading from the peer, only if this manager has not
          // been stopped. After stop(), the event loop that the task needs may have shut down.
          task.run();
        }
      });
    }

    @Override
    public void onClosed(long peer, ChannelHandlerContext context) {
      lane.execute(() -> {
        if (!connections.remove(peer, context)) {
          return;
        }
        if (addresses.isMember(peer)) {
          reconnect(peer);
        } else {
          lastSent.remove(peer);
        }
      });
    }

    /**
     * Reconnects to a peer immediately, to find out quickly whether it is down. Attempts are
     * rate-limited in case the peer keeps closing the connection.
     */
    private void reconnect(long peer) {
      long nowMs = nowMs();
      Long lastAttemptMs = lastReconnectMs.get(peer);
      if (lastAttemptMs == null || nowMs - lastAttemptMs > RECONNECT_BACKOFF_MS) {
        lastReconnectMs.put(peer, nowMs);
        connect(peer);
      }
    }
  }

  @Override
  public void close() {
    port.close();
  }
}
