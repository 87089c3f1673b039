package io.castellan.server.zk.peer.election;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.MovingListener;
import io.castellan.server.net.NameLookup;
import io.castellan.server.net.Transport;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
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
public final class ElectionPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ElectionPort.class);
  private static final int BIND_PAUSE_MS = 1000;
  private static final int RECALL_PAUSE_MS = 1000;

  /** How long a resent notification may go unanswered before the connection is replaced. */
  private static final int SILENCE_MS = 2000;

  private final Lane lane;
  private final Transport transport;
  private final ElectionAddresses addresses;
  private final Voters voters;
  private final Map<Long, ChannelHandlerContext> connections = new HashMap<>();
  private final Map<Long, ElectionMessage> lastSent = new HashMap<>();
  private final Set<Long> dialing = new HashSet<>();

  /** When each server was last reconnected to after a lost connection. */
  private final Map<Long, Long> recalledMs = new HashMap<>();

  /** When the first unanswered resend went to each server. */
  private final Map<Long, Long> askedMs = new HashMap<>();

  private final Namesakes namesakes = new Namesakes();
  private final UnansweredCalls unanswered;
  private final MovingListener port;
  private boolean silent;

  /** Receives election events on the ensemble lane. */
  public interface Voters {
    /** Called for each notification from another server. */
    void onMessage(long from, ElectionMessage message);

    /** Called when a server could not be reached at any of its addresses. */
    void onAbsent(long serverId);
  }

  public ElectionPort(Lane lane, Transport transport, ElectionAddresses addresses, Voters voters) {
    this.lane = lane;
    this.transport = transport;
    this.addresses = addresses;
    this.voters = voters;
    this.unanswered = new UnansweredCalls(addresses.serverId());
    this.port =
        new MovingListener(
            transport,
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                channel.pipeline().addLast(ElectionChannel.accepted(new Hands()));
              }
            });
  }

  /**
   * Binds the election port, retrying if necessary. Called by the startup thread.
   *
   * @param places the addresses to bind; see {@link Places#toListen}
   * @param retries the number of retries, one second apart ({@code electionPortBindRetry}); 0
   *     retries forever, for example until a new container's host name resolves (ZOOKEEPER-3320)
   * @throws IOException if the port cannot be bound
   */
  public void open(Set<InetSocketAddress> places, int retries) throws IOException {
    for (int count = 0; ; count++) {
      try {
        port.listenAt(places);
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
   * Rebinds the election port to new addresses. Called by a single thread that may block.
   *
   * @throws IOException if an address cannot be bound yet
   */
  public void moveTo(Set<InetSocketAddress> places) throws IOException {
    port.listenAt(places);
  }

  private static void pause() throws IOException {
    try {
      new CountDownLatch(1).await(BIND_PAUSE_MS, TimeUnit.MILLISECONDS);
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
      dial(to);
    }
  }

  /**
   * Resends an unanswered notification, and reconnects if the peer has been silent since an earlier
   * resend. After a network outage the peer may have dropped the connection, which TCP would take
   * minutes to report. As in Apache ZooKeeper, both sides then use the new connection opened by the
   * higher server ID. Called on the ensemble lane.
   */
  public void sendAgain(long to, ElectionMessage message) {
    long nowMs = nowMs();
    Long asked = askedMs.putIfAbsent(to, nowMs);
    if (asked != null && nowMs - asked >= SILENCE_MS) {
      askedMs.remove(to);
      ChannelHandlerContext silentOne = connections.remove(to);
      if (silentOne != null) {
        silentOne.close();
      }
    }
    send(to, message);
  }

  /** Bounds the memory that unknown server IDs can consume. */
  private void forgetStranger(long id) {
    if (!addresses.isMember(id) && !connections.containsKey(id)) {
      lastSent.remove(id);
    }
  }

  /** Stops opening connections before the event loops shut down. Called on the ensemble lane. */
  public void fallSilent() {
    silent = true;
  }

  private static void write(ChannelHandlerContext connection, ElectionMessage message) {
    ElectionChannel channel = (ElectionChannel) connection.handler();
    connection.executor().execute(() -> channel.say(connection, message));
  }

  private void dial(long to) {
    InetSocketAddress address = silent ? null : addresses.find(to);
    if (address == null) {
      forgetStranger(to);
      return;
    }
    if (!dialing.add(to)) {
      return;
    }
    boolean keeps = addresses.serverId() > to;
    new Bootstrap()
        .group(transport.eventLoops())
        .channel(transport.clientChannel())
        .resolver(NameLookup.ASIDE)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, addresses.timeoutMs(to))
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                transport.security().onDialing(channel, address);
                channel.pipeline().addLast(ElectionChannel.dialed(new Hands(), to));
              }
            })
        .connect(InetSocketAddress.createUnresolved(address.getHostString(), address.getPort()))
        .addListener((ChannelFuture dialed) -> onDialed(to, keeps, dialed));
  }

  /** Runs on the event loop. */
  private void onDialed(long to, boolean keeps, ChannelFuture dialed) {
    if (!dialed.isSuccess()) {
      log.debug(
          "Cannot connect to the election port of server {}: {}", to, dialed.cause().toString());
      lane.execute(
          () -> {
            dialing.remove(to);
            unanswered.forget(to);
            forgetStranger(to);
            if (addresses.onUnreachable(to)) {
              voters.onAbsent(to);
            }
          });
      return;
    }
    Channel channel = dialed.channel();
    ChannelHandlerContext context = channel.pipeline().context(ElectionChannel.class);
    if (context == null) {
      lane.execute(() -> dialing.remove(to)); // the channel has already closed
      return;
    }
    ChannelFuture greeted = context.writeAndFlush(ElectionChannel.encode(context, hello()));
    if (!keeps) {
      // the server with the higher ID connects back
      greeted.addListener(ChannelFutureListener.CLOSE);
    }
    lane.execute(
        () -> {
          dialing.remove(to);
          if (keeps) {
            onConnected(to, context);
          } else {
            onGreeted(to);
          }
        });
  }

  /** Logs an error if a server with a higher ID repeatedly fails to connect back. */
  private void onGreeted(long to) {
    String alone = connections.containsKey(to) ? null : unanswered.onCalled(to, nowMs());
    if (alone != null) {
      log.error("{}", alone);
    }
    forgetStranger(to);
  }

  private long nowMs() {
    return lane.clock().monotonicMs();
  }

  /**
   * Builds the hello. Releases before 3.6 understand only one address, so several are sent only
   * with multi-address enabled.
   */
  private ElectionHello hello() {
    List<String> own = addresses.own().stream().map(Places::text).toList();
    return addresses.several()
        ? new ElectionHello(ElectionHello.Version.V2, addresses.serverId(), own)
        : new ElectionHello(ElectionHello.Version.V1, addresses.serverId(), own.subList(0, 1));
  }

  private void onConnected(long peer, ChannelHandlerContext context) {
    unanswered.forget(peer);
    askedMs.remove(peer);
    ChannelHandlerContext before = connections.put(peer, context);
    if (before != null && before != context) {
      before.close();
    }
    ElectionMessage last = lastSent.get(peer);
    if (last != null && !silent) {
      write(context, last); // it may have been lost with the previous connection
    }
  }

  /** Forwards connection events from the event loops to the ensemble lane. */
  private final class Hands implements ElectionChannel.Owner {
    @Override
    public @Nullable String onHello(ChannelHandlerContext context, ElectionHello hello) {
      long peer = hello.serverId();
      if (!addresses.admits(peer)) {
        return "server " + peer + " is not in the ensemble config";
      } else if (peer == addresses.serverId()) {
        return "the peer's myid duplicates this server's ID " + peer;
      } else if (peer < addresses.serverId()) {
        InetSocketAddress address;
        try {
          address = placeOf(hello, context);
        } catch (ConfigException e) {
          return String.valueOf(e.getMessage());
        }
        context.close();
        lane.execute(
            () -> {
              addresses.onHello(peer, address);
              dial(peer);
            });
      } else {
        lane.execute(() -> onCalled(peer, context));
      }
      return null;
    }

    private void onCalled(long peer, ChannelHandlerContext context) {
      InetSocketAddress remote = (InetSocketAddress) context.channel().remoteAddress();
      String twice = namesakes.onIntroduced(peer, remote.getHostString(), nowMs());
      if (twice != null) {
        log.error("{}", twice);
      }
      onConnected(peer, context);
    }

    /**
     * Returns the election address in the hello, or the remote address if the hello has none or a
     * wildcard.
     */
    private InetSocketAddress placeOf(ElectionHello hello, ChannelHandlerContext context) {
      InetSocketAddress remote = (InetSocketAddress) context.channel().remoteAddress();
      if (hello.addresses().isEmpty()) {
        return remote;
      }
      HostPort said = HostPort.parse("election address", hello.addresses().get(0), 0);
      boolean wildcard = said.host().equals("0.0.0.0") || said.host().equals("::");
      return InetSocketAddress.createUnresolved(
          wildcard ? remote.getHostString() : said.host(), said.port());
    }

    @Override
    public void onMessage(long from, ElectionMessage message) {
      lane.execute(
          () -> {
            askedMs.remove(from);
            voters.onMessage(from, message);
          });
    }

    @Override
    public void afterMessages(Runnable then) {
      lane.execute(
          () -> {
            if (!silent) {
              // after a stop the event loops may be gone, so reading must not resume
              then.run();
            }
          });
    }

    @Override
    public void onClosed(long peer, ChannelHandlerContext context) {
      lane.execute(
          () -> {
            if (!connections.remove(peer, context)) {
              return;
            }
            if (addresses.isMember(peer)) {
              callAgain(peer);
            } else {
              lastSent.remove(peer);
            }
          });
    }

    /**
     * Reconnects at once to detect a dead peer, with a backoff in case the peer keeps closing the
     * connection.
     */
    private void callAgain(long peer) {
      long nowMs = nowMs();
      Long before = recalledMs.get(peer);
      if (before == null || nowMs - before > RECALL_PAUSE_MS) {
        recalledMs.put(peer, nowMs);
        dial(peer);
      }
    }
  }

  @Override
  public void close() {
    port.close();
  }
}
