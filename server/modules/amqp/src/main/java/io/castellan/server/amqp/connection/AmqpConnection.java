package io.castellan.server.amqp.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ChannelMethod;
import io.castellan.amqp.protocol.Command;
import io.castellan.amqp.protocol.CommandDecoder;
import io.castellan.amqp.protocol.ConnectionMethod;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.DecodeError;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.ProtocolHeader;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.SizeLimit;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.frontend.SocketOutput;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An AMQP 0-9-1 connection: its life cycle and its channels. */
public final class AmqpConnection extends ChannelInboundHandlerAdapter implements ClientProtocol {
  private static final Logger log = LoggerFactory.getLogger(AmqpConnection.class);

  private static final long CLOSE_TIMEOUT_MS = 30_000;

  private enum State {
    HANDSHAKE,
    OPEN,
    /** The client has asked to close. Its channels finish their work. */
    DRAINING,
    /** The server has sent connection.close, and waits for close-ok. */
    CLOSING,
    CLOSED
  }

  final ClientSocket client;
  final BrokerWorker worker;
  final AmqpBroker broker;
  final SocketOutput output;
  final FrameOutput frames;
  final ConnectionHandshake handshake;

  private final CommandDecoder decoder;
  private final Map<Integer, AmqpChannel> channels = new HashMap<>();
  private State phase = State.HANDSHAKE;

  private AmqpConnection(ClientSocket client) {
    this.client = client;
    worker = client.worker;
    broker = client.broker;
    output = client.output;
    frames = new FrameOutput(output);
    handshake = new ConnectionHandshake(client);
    decoder = new CommandDecoder(broker.config().maxMessageSize());
    decoder.setFrameMax(broker.config().initialFrameMax());
    // Until the connection is open, a client cannot make the server buffer a body.
    decoder.setMaxMessageSize(0);
  }

  /** Adds the handlers for a new client, or with a login for the node's connection to itself. */
  public static ClientProtocol accept(ClientSocket client, @Nullable DirectLogin login) {
    AmqpConnection connection = new AmqpConnection(client);
    connection.handshake.direct = login;
    client.socket.pipeline().addLast(connection.decoder, connection);
    client.closeIn(client.broker.config().handshakeTimeoutMs(), "its handshake took too long");
    return connection;
  }

  VhostAccess access() {
    return new VhostAccess(
        broker.definitions(),
        handshake.vhost,
        handshake.isServer() ? null : handshake.user,
        client.peer.getAddress());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object input) {
    Content content = input instanceof Command command ? command.content() : null;
    if (content != null) {
      client.input.onPublish(content.body().length);
    }
    client.input.receive(input);
  }

  @Override
  public int sizeOf(Object input) {
    Content content = input instanceof Command command ? command.content() : null;
    return 512 + (content == null ? 0 : content.properties().length + content.body().length);
  }

  @Override
  public void handle(Object input) {
    if (phase == State.CLOSED) {
      return;
    } else if (input instanceof Command command) {
      Method method = command.method();
      try {
        onCommand(command, method);
      } catch (AmqpException e) {
        fail(e, method.classId(), method.methodId());
      }
    } else if (input instanceof DecodeError bad) {
      AmqpChannel channel = channels.get(bad.channel());
      if (channel != null && !bad.error().code().closesConnection()) {
        channel.receive(bad);
      } else {
        fail(bad.error(), bad.classId(), bad.methodId());
      }
    } else if (input instanceof ProtocolHeader header && header.isSupported()) {
      frames.write(0, handshake.start());
    } else if (input instanceof ProtocolHeader header) {
      log.warn(
          "Refused a client that speaks {}. This port has AMQP 0-9-1 client={}",
          protocol(header.bytes()),
          client.peer);
      phase = State.CLOSED;
      output.reply(Unpooled.wrappedBuffer(ProtocolHeader.supported()));
      output.close();
    }
  }

  private static String protocol(byte[] header) {
    String text = new String(header, ISO_8859_1);
    if (text.startsWith("AMQP")) {
      return header[5] == 1 ? "AMQP 1.0" : "another version of AMQP";
    }
    return text.contains("MQ")
        ? "MQTT, for which rabbitmq_mqtt opens another port"
        : text.matches("(?s)(CONNECT|STOMP)\\r?\\n.*")
            ? "STOMP, for which rabbitmq_stomp opens another port"
            : text.matches("(?s)[A-Z]+ .*") ? "HTTP" : header[0] == 22 ? "TLS" : "another protocol";
  }

  private void onCommand(Command command, Method method) {
    if (method instanceof ConnectionMethod.Close && command.channel() == 0) {
      onClose();
    } else if (phase == State.CLOSING && method instanceof ConnectionMethod.CloseOk) {
      client.socket.close();
    } else if (phase == State.HANDSHAKE) {
      negotiate(method);
    } else if (phase != State.OPEN) {
      return;
    } else if (command.channel() != 0) {
      onChannelCommand(command, method);
    } else if (method instanceof ConnectionMethod.UpdateSecret) {
      frames.write(0, new ConnectionMethod.UpdateSecretOk());
    } else {
      throw new AmqpException(
          ReplyCode.CHANNEL_ERROR, "unexpected method in connection state running");
    }
  }

  private void negotiate(Method method) {
    Method response = handshake.step(method);
    if (response instanceof ConnectionMethod.OpenOk) {
      client.open(handshake.vhost, handshake.user, 8 * handshake.clientProperties.encodedSize());
      client.setHeartbeats(2000L * handshake.heartbeatSeconds, 500L * handshake.heartbeatSeconds);
      phase = State.OPEN;
      decoder.setFrameMax(handshake.frameMax);
      updateSizeLimit();
      frames.setFrameMax(handshake.frameMax);
      log.info(
          "Opened an AMQP connection name={} user={} vhost={}",
          client.name(),
          handshake.user,
          handshake.vhost);
    }
    if (response != null) {
      frames.write(0, response);
    }
  }

  private void updateSizeLimit() {
    SizeLimit limit = broker.sizeLimit();
    decoder.setMaxMessageSize(limit.bytes(), limit.note());
  }

  private void onChannelCommand(Command command, Method method) {
    int number = command.channel();
    AmqpChannel channel = channels.get(number);
    if (channel != null) {
      channel.receive(command);
    } else if (method instanceof ChannelMethod.Open) {
      if (handshake.channelMax != 0 && channels.size() >= handshake.channelMax) {
        throw new AmqpException(
            ReplyCode.NOT_ALLOWED,
            "number of channels opened (%d) has reached the negotiated channel_max (%d)"
                .formatted(channels.size(), handshake.channelMax));
      }
      channels.put(number, new AmqpChannel(this, number));
      frames.write(number, new ChannelMethod.OpenOk());
    } else if (!(method instanceof ChannelMethod.CloseOk)) {
      throw new AmqpException(ReplyCode.CHANNEL_ERROR, "expected 'channel.open'");
    }
  }

  void remove(int number) {
    channels.remove(number);
  }

  private void onClose() {
    if (phase == State.OPEN) {
      phase = State.DRAINING;
      client.closeIn(CLOSE_TIMEOUT_MS, "closing took too long");
      end(true).thenRunAsync(this::confirmClose, worker.loop());
    } else if (phase != State.DRAINING) {
      confirmClose();
    }
  }

  /** Leaves the socket to the client, which may still be writing frames that it had queued. */
  private void confirmClose() {
    phase = State.CLOSED;
    client.closeIn(broker.config().handshakeTimeoutMs(), null);
    frames.write(0, new ConnectionMethod.CloseOk());
  }

  @Override
  public void fail(AmqpException error) {
    fail(error, 0, 0);
  }

  void fail(AmqpException error, int classId, int methodId) {
    if (phase == State.CLOSING || phase == State.CLOSED) {
      return;
    }
    log.atLevel(
            error.code() == ReplyCode.CONNECTION_FORCED
                ? org.slf4j.event.Level.INFO
                : org.slf4j.event.Level.WARN)
        .log(
            "Closing an AMQP connection name={} user={} reason={}",
            client.name(),
            handshake.user,
            error.replyText());
    boolean silent =
        handshake.user.isEmpty() && !handshake.hasCapability("authentication_failure_close");
    phase = State.CLOSING;
    client.closeIn(broker.config().handshakeTimeoutMs(), "closing took too long");
    end(false);
    if (!silent) {
      frames.write(
          0, new ConnectionMethod.Close(error.code().code(), error.replyText(), classId, methodId));
    }
    // After bad framing there may be no close-ok to recognize.
    if (silent || error.code() == ReplyCode.FRAME_ERROR) {
      output.close();
    }
  }

  /** Ends the channels and deletes the exclusive queues. */
  private CompletableFuture<Void> end(boolean finishBacklogs) {
    return client.end(
        () ->
            CompletableFuture.allOf(
                List.copyOf(channels.values()).stream()
                    .map(channel -> channel.end(finishBacklogs))
                    .toArray(CompletableFuture<?>[]::new)),
        () -> channels.values().stream().noneMatch(AmqpChannel::isOpen));
  }

  @Override
  public void onClosed() {
    if (phase == State.OPEN) {
      log.info("An AMQP client closed its socket without connection.close name={}", client.name());
      end(true);
    } else if (phase != State.DRAINING) {
      end(false);
    }
    phase = State.CLOSED;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (decoder.partialBytes() > 0 && phase == State.HANDSHAKE) {
      client.drop("it published before it logged in");
    }
  }

  @Override
  public long partialBytes() {
    return decoder.partialBytes();
  }

  @Override
  public long announcedBytes() {
    return decoder.announcedBytes();
  }

  @Override
  public void onRoom() {
    List.copyOf(channels.values()).forEach(AmqpChannel::drain);
  }

  @Override
  public void onBlocked(@Nullable String reason) {
    if (handshake.hasCapability("connection.blocked")) {
      frames.write(
          0,
          reason == null ? new ConnectionMethod.Unblocked() : new ConnectionMethod.Blocked(reason));
    }
  }

  @Override
  public void sendHeartbeat() {
    frames.writeHeartbeat();
  }

  @Override
  public boolean tick(long nowMs) {
    if (phase == State.OPEN) {
      updateSizeLimit();
    }
    List.copyOf(channels.values()).forEach(channel -> channel.tick(nowMs));
    return true;
  }

  @Override
  public ConnectionInfo describe() {
    return client.describe(
        "0-9-1",
        handshake.mechanism,
        handshake.channelMax,
        handshake.frameMax,
        handshake.heartbeatSeconds,
        handshake.clientProperties,
        channels.values().stream()
            .flatMap(channel -> Stream.ofNullable(channel.describe()))
            .toList());
  }
}
