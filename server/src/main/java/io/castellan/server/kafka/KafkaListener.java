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

/** A broker listener. Builds the channel pipeline for each connection that it accepts. */
public final class KafkaListener implements AutoCloseable {

  /**
   * The config of one listener.
   *
   * @param name the name in {@code listeners}, such as {@code PLAINTEXT}
   * @param address the bind address; port 0 picks a free port
   * @param socket the socket options
   * @param maxRequestBytes {@code socket.request.max.bytes}
   * @param maxIdleMs {@code connections.max.idle.ms}; 0 or less disables the idle timeout
   * @param authConfig supplies the current TLS and SASL config for each new connection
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
   * Binds the port. Connections wait in the backlog until {@link #accept} is called.
   *
   * @throws IOException if the port cannot be bound; the message names the address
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
      channel.close(); // The connection was reset before it was accepted.
      return;
    }
    String tooMany = limits.tryAcquire(remote.getAddress());
    if (tooMany != null) {
      log.warn(
          "Rejected connection listener={} peer={} reason={}",
          settings.name(),
          remote.getAddress().getHostAddress(),
          tooMany);
      channel.close();
      return;
    }
    channel.closeFuture().addListener(closed -> limits.release(remote.getAddress()));
    long unansweredMs = reception.quotas().connect(remote.getAddress());
    if (unansweredMs > 0) {
      // Delay the close, or the client would only reconnect sooner (KIP-612).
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

  /** Starts accepting connections, including those in the backlog. Later calls have no effect. */
  public void accept() {
    if (accepts.compareAndSet(false, true)) {
      listener.accept();
      log.info("Listener is accepting connections name={} address={}", name(), address());
    }
  }

  public String name() {
    return settings.name();
  }

  /** Returns the bound address with the actual port. */
  public InetSocketAddress address() {
    return listener.address();
  }

  /** Returns whether this listener has no open connections. */
  public boolean isDeserted() {
    return listener.connections().isEmpty();
  }

  /** Stops accepting connections but keeps serving the existing ones. */
  public void stopListening() {
    limits.remove(door);
    listener.stopListening();
  }

  /** Stops accepting connections and closes the existing ones. */
  @Override
  public void close() {
    limits.remove(door);
    listener.close();
  }
}
