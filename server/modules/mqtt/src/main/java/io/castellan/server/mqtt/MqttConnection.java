package io.castellan.server.mqtt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.CommandBacklog;
import io.castellan.server.amqp.frontend.ConnectionCounts;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.wire.FormatLevel;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttIdentifierRejectedException;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttUnacceptableProtocolVersionException;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** An MQTT connection: its life cycle, and the order of its packets. */
final class MqttConnection extends ChannelInboundHandlerAdapter implements ClientProtocol {
  private static final Logger log = LoggerFactory.getLogger(MqttConnection.class);
  private static final int MAX_STRING_BYTES = 65_535;
  private static final int MAX_REASON_BYTES = 255;
  private static final long CLOSE_TIMEOUT_MS = 10_000;
  private static final long TAKEOVER_MS = 1000;

  /** Marks the place in the backlog at which the connection has ended. */
  private static final Object END = new Object();

  /** A PUBLISH whose payload has left its buffer. */
  private record Publish(MqttFixedHeader flags, MqttPublishVariableHeader header, byte[] payload) {}

  /** The parts of a connection that has got its CONNACK. */
  private record Parts(
      MqttContext context,
      MqttPublisher publisher,
      MqttSubscriber subscriber,
      MqttDeliveries deliveries,
      Qos0Limit limit) {}

  private final MqttFrontEnd front;
  private final ClientSocket client;
  private final PacketFramer framer;
  private final CommandBacklog backlog;
  private @Nullable ConnectRequest request;
  private @Nullable CompletableFuture<MqttSession> claim;
  private @Nullable Parts parts;

  /** For the log, which also names a client whose login is refused. */
  private String clientId = "";

  private boolean v5;
  private boolean keepsWill = true;
  private long expirySeconds;

  /** Whether the client has said all that it will, some of which may still be in the backlog. */
  private boolean finishing;

  private boolean ended;
  private boolean evicted;

  /** Whether the connection that evicted this one no longer waits for its publishes. */
  private boolean handedOver;

  private MqttConnection(MqttFrontEnd front, ClientSocket client) {
    this.front = front;
    this.client = client;
    framer = new PacketFramer(front.config.maxConnectBytes(), this::handle);
    backlog = new CommandBacklog(client, this::dispatch, this::close);
  }

  static MqttConnection accept(MqttFrontEnd front, ClientSocket client) {
    MqttConnection connection = new MqttConnection(front, client);
    client
        .socket
        .pipeline()
        .addLast(
            MqttEncoder.INSTANCE,
            connection.framer,
            new MqttDecoder(Integer.MAX_VALUE, MAX_STRING_BYTES, true),
            connection);
    client.closeIn(front.config.loginTimeoutMs(), "it did not log in in time");
    return connection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object input) {
    MqttMessage packet = (MqttMessage) input;
    framer.onDecoded();
    if (packet.decoderResult().isFailure()) {
      framer.stop();
      v5 |=
          request == null
              && packet.variableHeader() instanceof MqttConnectVariableHeader header
              && header.version() == 5;
      handle(malformed(packet.decoderResult().cause()));
    } else if (packet instanceof MqttPublishMessage publish) {
      byte[] payload = ByteBufUtil.getBytes(publish.content());
      publish.release();
      client.input.onPublish(payload.length);
      client.input.receive(new Publish(publish.fixedHeader(), publish.variableHeader(), payload));
    } else if (packet.fixedHeader().messageType() == MqttMessageType.DISCONNECT) {
      onDisconnect(packet);
    } else {
      client.input.receive(packet);
    }
  }

  private static MqttRefusal malformed(Throwable cause) {
    ReasonCode reason =
        cause instanceof MqttUnacceptableProtocolVersionException
            ? ReasonCode.BAD_VERSION
            : cause instanceof MqttIdentifierRejectedException
                ? ReasonCode.BAD_CLIENT_ID
                : ReasonCode.MALFORMED;
    return reason.because("a packet is malformed: " + cause.getMessage());
  }

  /** The will is void from here on, even if the earlier packets never get their turn. */
  private void onDisconnect(MqttMessage packet) {
    framer.stop();
    int reason = 0;
    if (packet.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader header) {
      long seconds =
          MqttPackets.number(
              header.properties(), MqttProperties.SESSION_EXPIRY_INTERVAL, expirySeconds);
      if (expirySeconds == 0 && seconds > 0 && front.config.maxSessionSeconds() > 0) {
        handle(
            ReasonCode.PROTOCOL_ERROR.because(
                "a session without an expiry interval cannot get one"));
        return;
      }
      expirySeconds = Math.min(seconds, front.config.maxSessionSeconds());
      reason = header.reasonCode();
    }
    keepsWill = reason != 0;
    finishing = true;
    client.input.receive(END);
  }

  @Override
  public void handle(Object input) {
    if (!ended
        && !(parts != null && input instanceof MqttMessage packet && answer(packet, parts))) {
      backlog.receive(input);
    }
  }

  /** Handles a packet that need not wait for earlier ones, and returns whether it was one. */
  private static boolean answer(MqttMessage packet, Parts parts) {
    MqttMessageType type = packet.fixedHeader().messageType();
    switch (type) {
      case PINGREQ -> parts.context.reply(MqttMessage.PINGRESP);
      case PUBACK, PUBREC, PUBCOMP ->
          parts.deliveries.onAck(
              type,
              packetId(packet),
              packet.variableHeader() instanceof MqttPubReplyMessageVariableHeader header
                  && header.reasonCode() < 0);
      default -> {
        return false;
      }
    }
    return true;
  }

  private static int packetId(MqttMessage packet) {
    return ((MqttMessageIdVariableHeader) packet.variableHeader()).messageId();
  }

  private void dispatch(Object input) {
    Parts connected = parts;
    if (input instanceof MqttRefusal refusal) {
      close(refusal);
    } else if (input.equals(END)) {
      end().thenRunAsync(client.output::close, client.worker.loop());
    } else if (connected == null) {
      connect((MqttConnectMessage) input); // The framer lets no other packet be the first.
    } else if (input instanceof Publish publish) {
      connected.publisher.publish(publish.flags, publish.header, publish.payload);
    } else if (input instanceof MqttSubscribeMessage subscribe) {
      await(
          connected
              .publisher
              .whenRouted()
              .thenCompose(_ -> connected.subscriber.subscribe(subscribe)));
    } else if (input instanceof MqttUnsubscribeMessage unsubscribe) {
      await(
          connected
              .publisher
              .whenRouted()
              .thenCompose(_ -> connected.subscriber.unsubscribe(unsubscribe)));
    } else if (input instanceof MqttMessage packet && !answer(packet, connected)) {
      MqttMessageType type = packet.fixedHeader().messageType();
      if (type != MqttMessageType.PUBREL) {
        throw ReasonCode.PROTOCOL_ERROR.because("it sent an unexpected " + type);
      }
      connected.publisher.release(packetId(packet));
    }
  }

  /** Later packets wait for a change, and so does the session's release. */
  private void await(CompletableFuture<?> change) {
    Confirm work = requireNonNull(parts).context.channel().work;
    work.expect();
    backlog.await(change.whenComplete((_, failure) -> work.done(true)), _ -> {});
  }

  private void connect(MqttConnectMessage packet) {
    v5 = packet.variableHeader().version() == 5;
    clientId =
        ShortString.truncate(packet.payload().clientIdentifier(), MAX_REASON_BYTES)
            .replaceAll("\\p{Cntrl}", "?");
    ConnectRequest checked = ConnectRequest.of(packet, framer.isBridge(), client, front.config);
    request = checked;
    expirySeconds = checked.expirySeconds();
    if (client.broker.definitions().level() < FormatLevel.CLIENT_STATE) {
      throw ReasonCode.UNAVAILABLE.because(
          "MQTT needs Castellan 0.5 or later on every node of the cluster");
    }
    client.open(checked.id().vhost(), requireNonNull(checked.access().user()), checked.heapBytes());
    framer.setMaxBytes(maxPacketBytes());
    claim = front.owners.acquire(client, checked, this::onEvicted);
    backlog.await(claim, session -> start(checked, session));
  }

  private int maxPacketBytes() {
    return (int) Math.min(front.config.maxPacketBytes(), client.broker.sizeLimit().bytes());
  }

  private void start(ConnectRequest checked, MqttSession session) {
    if (ended) {
      return;
    }
    client.setReplaced(() -> handedOver || session.isLost());
    ClientChannel channel = new ClientChannel(client, 0, checked.access(), checked.metricsLabel());
    MqttContext context =
        new MqttContext(
            front,
            channel,
            checked,
            session,
            new SubscriptionSet(session.id, client.broker.definitions(), front),
            this::close);
    MqttDeliveries deliveries = new MqttDeliveries(context);
    parts =
        new Parts(
            context,
            new MqttPublisher(context),
            new MqttSubscriber(context, deliveries),
            deliveries,
            new Qos0Limit(context));
    if (client.output.isOpen()) {
      session.onAccepted();
    }
    client.setHeartbeats(1500L * checked.keepAliveSeconds(), 0);
    context.reply(checked.accept(session.isResumed(), front.config, maxPacketBytes()));
    log.info(
        "Opened an MQTT connection name={} clientId={} user={} vhost={}",
        client.name(),
        session.id.clientId(),
        client.user(),
        session.id.vhost());
    if (session.isResumed()) {
      await(CompletableFuture.allOf(deliveries.resume(), session.syncExpiry()));
    }
  }

  private void onEvicted() {
    MqttRefusal refusal =
        ReasonCode.TAKEN_OVER.because("another connection has the same client id");
    evicted = true;
    if (finishing && (parts == null || !parts.context.session().isLost())) {
      closeLater(refusal, TAKEOVER_MS);
    } else {
      close(refusal);
    }
  }

  /** Gives the packets in the backlog some time. */
  private void closeLater(MqttRefusal refusal, long delayMs) {
    if (!ended) {
      var timer =
          client.worker.loop().schedule(() -> close(refusal), delayMs, TimeUnit.MILLISECONDS);
      client.ended().thenRun(() -> timer.cancel(false));
    }
  }

  @Override
  public void fail(AmqpException error) {
    close(error);
  }

  @Override
  public void onSilence() {
    if (v5) {
      client.output.reply(
          MqttPackets.disconnect(ReasonCode.KEEP_ALIVE_TIMEOUT, MqttProperties.NO_PROPERTIES));
      client.output.close();
    }
  }

  private void close(Throwable cause) {
    if (ended) {
      return;
    }
    MqttRefusal refusal = MqttRefusal.of(cause);
    ReasonCode reason = refusal.reason;
    String detail = ShortString.truncate(refusal.detail, MAX_REASON_BYTES);
    log.atLevel(
            reason == ReasonCode.SHUTTING_DOWN || reason == ReasonCode.ADMINISTRATIVE
                ? Level.INFO
                : Level.WARN)
        .log(
            "Closing an MQTT connection name={} clientId={} reason={}",
            client.name(),
            request == null ? clientId : request.id().clientId(),
            detail);
    MqttProperties properties = new MqttProperties();
    if (request != null
        && request.maxPacketBytes() > 2 * MAX_REASON_BYTES
        && ForwardedProperties.isText(detail)) {
      properties.add(new MqttProperties.StringProperty(MqttProperties.REASON_STRING, detail));
    }
    // MQTT 3 has no code for a full store, and "not authorized" would blame the login.
    boolean full = !v5 && MqttRefusal.is(ReplyCode.RESOURCE_ERROR, cause);
    int code = (full ? ReasonCode.UNAVAILABLE : reason).forConnect(v5);
    if (parts == null && code >= 0 && framer.hasBegun()) {
      client.output.reply(MqttPackets.connAck(code, false, properties));
    } else if (v5) {
      client.output.reply(MqttPackets.disconnect(reason, properties));
    }
    end();
    client.output.close();
  }

  @Override
  public void onClosed() {
    if (request != null && !finishing && !ended) {
      log.info(
          "An MQTT connection ended without a DISCONNECT name={} clientId={}",
          client.name(),
          request.id().clientId());
    }
    finishing = true;
    if (parts == null && !ended && backlog.isEmpty()) {
      // A login that went on without its client could displace that client's next connection.
      dispatch(END);
    } else {
      handle(END);
    }
    closeLater(
        ReasonCode.UNAVAILABLE.because("it has gone, and its last packets still wait for a queue"),
        CLOSE_TIMEOUT_MS);
  }

  private CompletableFuture<Void> end() {
    ended = true;
    framer.stop();
    backlog.clear();
    client.closeIn(CLOSE_TIMEOUT_MS, null);
    return client.end(this::release, () -> false);
  }

  private CompletableFuture<Void> release() {
    Parts connected = parts;
    if (connected == null) {
      // A client that was never accepted has no will.
      return claim == null
          ? completedFuture(null)
          : claim
              .thenCompose(session -> {
                session.update(expirySeconds, false);
                return session.release();
              })
              .exceptionally(unclaimed -> null);
    }
    ClientChannel channel = connected.context.channel();
    connected.deliveries.close();
    channel.work.done(true);
    return MqttSession.bounded(channel.ended, client.worker)
        .thenCompose(_ -> {
          handedOver = evicted;
          connected.context.session().update(expirySeconds, keepsWill);
          connected.publisher.close();
          return connected.context.session().release();
        })
        .thenCompose(_ -> channel.ended);
  }

  @Override
  public int sizeOf(Object input) {
    return 512
        + (input instanceof Publish publish
            ? publish.flags.remainingLength()
            : input instanceof MqttMessage packet ? packet.fixedHeader().remainingLength() : 0);
  }

  @Override
  public long partialBytes() {
    return framer.partialBytes();
  }

  @Override
  public long announcedBytes() {
    return framer.announcedBytes();
  }

  @Override
  public void onRoom() {
    backlog.drain();
  }

  @Override
  public boolean tick(long nowMs) {
    if (!client.output.isWritable() || (parts != null && parts.subscriber.isReplaying())) {
      backlog.extendWait(nowMs); // Retained messages wait for the client or for memory.
    }
    backlog.tick(nowMs);
    if (parts != null && !ended) {
      parts.limit.tick(nowMs);
    }
    return false;
  }

  @Override
  public ConnectionCounts counts() {
    return parts == null ? client.counts(null, 0) : parts.deliveries.counts();
  }

  @Override
  public ConnectionInfo describe() {
    ConnectRequest checked = requireNonNull(request);
    return client.describe(
        checked.version(),
        "none",
        0,
        0,
        checked.keepAliveSeconds(),
        FieldTable.EMPTY.with("client_id", FieldValue.of(checked.id().clientId())),
        parts == null
            ? List.of()
            : List.of(parts.deliveries.describe(parts.publisher.unconfirmed())));
  }
}
