package io.castellan.server.zkclient;

import io.castellan.server.net.Dialer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.local.LocalChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries the ZooKeeper servers in turn until one accepts a connection. Owned by the session's event
 * loop.
 */
final class ZkConnector {
  private static final Logger log = LoggerFactory.getLogger(ZkConnector.class);

  /**
   * How long the client waits after it has tried every server once, before it tries them again.
   * Apache's client waits equally long.
   */
  private static final int ROUND_PAUSE_MS = 1000;

  /**
   * The maximum random delay before a reconnect, because many clients usually lose their
   * connections at the same time.
   */
  private static final int MAX_JITTER_MS = 100;

  private static final int MIN_CONNECT_TIMEOUT_MS = 1000;
  private static final int LOCAL_QUICK_RETRIES = 30;

  private final ZkClientConnectionConfig servers;
  private final EventLoop loop;
  private final ZkClientSession session;
  private final int connectTimeoutMs;
  private final int maxSentBytes;
  private final int maxReceivedBytes;
  private final Map<SocketAddress, Dialer> dialers = new HashMap<>();
  private int next;
  private int consecutiveFailures;
  private boolean stopped;

  ZkConnector(
      ZkClientConnectionConfig servers,
      EventLoop loop,
      ZkClientSession session,
      ZkClientSettings settings) {
    this.servers = servers;
    this.loop = loop;
    this.session = session;
    this.connectTimeoutMs =
        Math.max(MIN_CONNECT_TIMEOUT_MS, settings.sessionTimeoutMs() / servers.addresses().size());
    this.maxSentBytes = settings.maxSentBytes();
    this.maxReceivedBytes = settings.maxReceivedBytes();
  }

  /** Resets the backoff after a session has been established. */
  void onConnected() {
    consecutiveFailures = 0;
  }

  void stop() {
    stopped = true;
  }

  /** Connects to the next server, after a backoff that depends on the number of failures. */
  void connect() {
    if (stopped) {
      return;
    }
    int pauseMs = pauseMs();
    consecutiveFailures++;
    if (pauseMs == 0) {
      connectNow();
    } else {
      loop.schedule(this::connectNow, pauseMs, TimeUnit.MILLISECONDS);
    }
  }

  private int pauseMs() {
    if (consecutiveFailures == 0) {
      return 0;
    }
    boolean wholeRound = consecutiveFailures % servers.addresses().size() == 0;

    // A server in this process refuses only during an election, which is usually brief.
    boolean briefWait =
        servers.channel() == LocalChannel.class && consecutiveFailures < LOCAL_QUICK_RETRIES;
    return wholeRound && consecutiveFailures > 1 && !briefWait
        ? ROUND_PAUSE_MS
        : 1 + ThreadLocalRandom.current().nextInt(MAX_JITTER_MS);
  }

  private void connectNow() {
    if (stopped) {
      return;
    }
    SocketAddress address = servers.addresses().get(next++ % servers.addresses().size());
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(servers.channel())
            .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectTimeoutMs)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (address instanceof InetSocketAddress server) {
                      servers.security().onConnecting(channel, server);
                    }
                    channel
                        .pipeline()
                        .addLast(new LengthFieldBasedFrameDecoder(maxReceivedBytes, 0, 4, 0, 4))
                        .addLast(
                            new ZkClientConnection(
                                session,
                                address.toString().replace("/<unresolved>", ""),
                                connectTimeoutMs,
                                maxSentBytes));
                  }
                });
    if (servers.channel() != LocalChannel.class) {
      bootstrap.option(ChannelOption.TCP_NODELAY, true);
    }
    dialers
        .computeIfAbsent(address, server -> new Dialer())
        .connect(bootstrap, address)
        .addListener((Future<Channel> connected) -> {
          if (!connected.isSuccess()) {
            log.debug(
                "Failed to connect to ZooKeeper server={} reason={}",
                address,
                connected.cause().toString());
            session.onConnectFailed();
            connect();
          }
        });
  }
}
