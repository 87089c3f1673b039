package io.castellan.server.kafka;

import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.net.KafkaFrameEncoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.Principal;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.AcceptGate;
import io.castellan.server.net.Cork;
import io.castellan.server.net.Framing;
import io.castellan.server.net.Listener;
import io.castellan.server.net.RequestGate;
import io.castellan.server.net.Transport;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One of the broker's listeners: builds the pipeline of every connection that comes through it. */
public final class KafkaListener implements AutoCloseable {

  /**
   * What a listener needs to know.
   *
   * @param name its name in {@code listeners}, such as {@code PLAINTEXT}
   * @param address where it listens; port 0 takes a free one
   * @param socket the sockets' settings
   * @param maxRequestBytes {@code socket.request.max.bytes}
   * @param maxIdleMs {@code connections.max.idle.ms}; 0 or less never closes
   * @param guard what it asks of the next client
   */
  public record Settings(
      String name,
      InetSocketAddress address,
      Listener.Settings socket,
      int maxRequestBytes,
      long maxIdleMs,
      Supplier<ListenerGuard> guard) {}

  private static final Logger log = LoggerFactory.getLogger(KafkaListener.class);

  private final Settings settings;
  private final Listener listener;
  private final ConnectionLimits limits;
  private final AcceptGate door;
  private final AtomicBoolean accepts = new AtomicBoolean();

  private KafkaListener(
      Settings settings, Listener listener, ConnectionLimits limits, AcceptGate door) {
    this.settings = settings;
    this.listener = listener;
    this.limits = limits;
    this.door = door;
  }

  /**
   * Take the port. Connections wait until {@link #accept}.
   *
   * @throws IOException when the port cannot be had; its message names the address
   */
  public static KafkaListener bind(
      Settings settings, Transport transport, ApiTable table, Codecs codecs, Reception reception)
      throws IOException {
    AtomicReference<@Nullable Listener> bound = new AtomicReference<>();
    ConnectionLimits limits = reception.limits();
    AcceptGate door = limits.door(settings.name(), () -> acceptAgain(bound.get()));
    try {
      Listener listener =
          Listener.bindWaiting(
              transport,
              settings.address(),
              settings.socket(),
              door,
              new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel channel) {
                  admit(channel, settings, table, codecs, reception);
                }
              });
      bound.set(listener);
      return new KafkaListener(settings, listener, limits, door);
    } catch (IOException e) {
      limits.remove(door);
      throw e;
    }
  }

  private static void acceptAgain(@Nullable Listener listener) {
    if (listener != null) {
      listener.accept();
    }
  }

  private static void admit(
      Channel channel, Settings settings, ApiTable table, Codecs codecs, Reception reception) {
    ConnectionLimits limits = reception.limits();
    if (!(channel.remoteAddress() instanceof InetSocketAddress remote)) {
      channel.close(); // reset before it was accepted
      return;
    }
    String tooMany = limits.tryAcquire(remote.getAddress());
    if (tooMany != null) {
      log.warn(
          "connection refused listener={} peer={} reason={}",
          settings.name(),
          remote.getAddress().getHostAddress(),
          tooMany);
      channel.close();
      return;
    }
    channel.closeFuture().addListener(closed -> limits.release(remote.getAddress()));
    long unansweredMs = reception.quotas().connect(remote.getAddress());
    if (unansweredMs > 0) {
      // KIP-612: closed at once, it would only come back the sooner.
      channel.config().setAutoRead(false);
      channel.eventLoop().schedule(() -> channel.close(), unansweredMs, TimeUnit.MILLISECONDS);
      return;
    }
    if (settings.maxIdleMs() > 0) {
      channel.pipeline().addLast(new IdleTimer(settings.maxIdleMs()));
    }
    ConnectionIdentity identity =
        new ConnectionIdentity(settings.name(), remote, Principal.ANONYMOUS);
    ListenerGuard guard = settings.guard().get();
    Authentication authentication = new Authentication(identity, guard.sasl(), Clock.SYSTEM);
    if (guard.tls() != null) {
      guard.tls().prepare(channel, guard.handshake(authentication));
    } else {
      Cork.fit(channel);
    }
    RequestGate gate = new RequestGate(channel, Framing.lengthPrefixed(1));
    gate.install(guard.tls() != null);
    channel
        .pipeline()
        .addLast(
            new KafkaFrameDecoder(
                () -> authentication.maxFrameBytes(settings.maxRequestBytes()),
                reception.unfinished()),
            new KafkaFrameEncoder(guard.tls() != null),
            new KafkaConnection(
                table, codecs, authentication, gate, channel.eventLoop(), reception));
  }

  /** Serve the connections that wait, and all that come; nothing more when it does already. */
  public void accept() {
    if (accepts.compareAndSet(false, true)) {
      listener.accept();
      log.info("listener open name={} address={}", name(), address());
    }
  }

  /** The listener's name. */
  public String name() {
    return settings.name();
  }

  /** Where it listens, with the port that was chosen. */
  public InetSocketAddress address() {
    return listener.address();
  }

  /** Whether nobody is connected that came through this listener. */
  public boolean isDeserted() {
    return listener.connections().isEmpty();
  }

  /** Stop listening, and go on serving who is connected. */
  public void stopListening() {
    limits.remove(door);
    listener.stopListening();
  }

  /** Stop listening and close every connection. */
  @Override
  public void close() {
    limits.remove(door);
    listener.close();
  }
}
