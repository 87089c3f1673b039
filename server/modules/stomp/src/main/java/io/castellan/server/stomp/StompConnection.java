package io.castellan.server.stomp;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.config.StompConfig;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.CommandBacklog;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A STOMP connection's life cycle, and the order of its frames. Owned by its event loop. */
final class StompConnection extends ChannelInboundHandlerAdapter implements ClientProtocol {
  private static final Logger log = LoggerFactory.getLogger(StompConnection.class);

  private static final int MAX_LOGIN_FRAME_BYTES = 64 * 1024;

  /** Back pressure starts with the login, so the errors before it need a bound of their own. */
  private static final int MAX_EARLY_ERRORS = 16;

  private static final int MISSED_BEATS = 3;
  private static final long DISCONNECT_TIMEOUT_MS = 30_000;
  private static final long ERROR_TIMEOUT_MS = 3000;
  private static final int MAX_LOGGED_BYTES = 300;

  /** Marks the place in the backlog at which the socket has closed. */
  private static final Object END = new Object();

  final ClientSocket client;
  final StompConfig config;
  final CommandBacklog backlog;

  private final StompDecoder decoder;
  private @Nullable StompSession session;
  private int earlyErrors;
  private boolean decoding = true;
  private boolean ending;

  /** When the frames that have outlived the socket last made progress. */
  private long progressMs;

  /** Whether the last frame has been sent. */
  private boolean silent;

  private StompConnection(ClientSocket client, StompConfig config) {
    this.client = client;
    this.config = config;
    backlog = new CommandBacklog(client, this::dispatch, this::onFailure);
    decoder =
        new StompDecoder(Math.min(MAX_LOGIN_FRAME_BYTES, config.maxFrameBytes()), this::onCommand);
  }

  static ClientProtocol accept(ClientSocket client, StompConfig config) {
    StompConnection connection = new StompConnection(client, config);
    client.socket.pipeline().addLast(connection);
    client.closeIn(config.loginTimeoutMs(), "it did not log in within stomp.login_timeout");
    return connection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object input) {
    ByteBuf bytes = (ByteBuf) input;
    try {
      for (StompFrame frame; decoding && (frame = decoder.next(bytes)) != null; ) {
        if (frame.command().equals("SEND")) {
          client.input.onPublish(frame.body().length);
        }
        client.input.receive(frame);
      }
    } catch (StompException malformed) {
      stopDecoding();
      client.input.receive(malformed.asFatal()); // The frames before it still take effect.
    } finally {
      bytes.release();
    }
  }

  private void stopDecoding() {
    decoding = false;
    decoder.reset();
  }

  /** Logs in implicitly before the first frame is read, so that it may have the full size. */
  private void onCommand(String command) {
    // A client whose login has failed must not go on as the default user.
    if (session == null && earlyErrors == 0 && config.implicitConnect() && !isConnect(command)) {
      logIn(new StompFrame("CONNECT"));
    }
  }

  private static boolean isConnect(String command) {
    return command.equals("CONNECT") || command.equals("STOMP");
  }

  @Override
  public void handle(Object input) {
    backlog.receive(input);
  }

  private void dispatch(Object input) {
    noteProgress();
    if (input instanceof StompException malformed) {
      throw malformed;
    } else if (!(input instanceof StompFrame frame)) {
      stop();
    } else if (session == null) {
      handleEarly(frame);
    } else if (isConnect(frame.command())) {
      throw StompException.fatal("Illegal command", "You have logged in already");
    } else if (frame.command().equals("DISCONNECT")) {
      close(DISCONNECT_TIMEOUT_MS, frame.header("receipt"));
    } else if (session.isOpen()) {
      session.handle(frame);
    }
  }

  private void handleEarly(StompFrame frame) {
    try {
      if (!isConnect(frame.command())) {
        throw StompException.refusal("Illegal command", "You must log in using CONNECT first");
      }
      logIn(frame);
    } catch (StompException e) {
      throw ++earlyErrors < MAX_EARLY_ERRORS ? e : e.asFatal();
    }
  }

  private void logIn(StompFrame frame) {
    StompLogin login = StompLogin.accept(client, config, frame);
    session = new StompSession(this, login);
    decoder.configure(config.maxFrameBytes(), !login.version().equals("1.0"));
    client.setHeartbeats(MISSED_BEATS * login.clientBeatMs(), login.serverBeatMs());
    reply(login.toFrame(config));
    log.info(
        "Opened {} connection name={} user={} vhost={}",
        client.kind().withArticle(),
        client.name(),
        login.user(),
        login.vhost());
  }

  void reply(StompFrame frame) {
    if (!silent) {
      client.output.reply(frame.encode());
    }
  }

  @Override
  public void fail(AmqpException error) {
    onFailure(error);
  }

  /** Sends an ERROR, and closes the connection if that is fatal. */
  void onFailure(Throwable cause) {
    if (cause instanceof StompException error) {
      reply(error.toFrame());
      if (error.isFatal) {
        abort(error.detail);
      }
    } else if (cause instanceof AmqpException error) {
      onFailure(StompException.of(error));
    } else {
      log.error("A STOMP frame failed unexpectedly connection={}", client.name(), cause);
      onFailure(StompException.fatal("Processing error", "Processing error"));
    }
  }

  /** Closes the connection without a further frame. */
  void abort(String reason) {
    if (!silent) {
      silent = true;
      log.info(
          "Closing {} connection name={} user={} reason={}",
          client.kind().withArticle(),
          client.name(),
          client.user(),
          ShortString.truncate(reason, MAX_LOGGED_BYTES).replaceAll("\\p{Cntrl}", " ").strip());
      close(ERROR_TIMEOUT_MS, null);
    }
  }

  /** Sends the receipt and closes the socket once all earlier frames have taken effect. */
  private void close(long timeoutMs, @Nullable String receipt) {
    stop();
    client.closeIn(timeoutMs, null);
    client
        .ended()
        .thenRunAsync(
            () -> {
              if (receipt != null) {
                reply(StompReceipts.frame(receipt));
              }
              silent = true;
              client.output.close();
            },
            client.worker.loop());
  }

  /** Drops all further frames. */
  private void stop() {
    backlog.clear();
    end();
    if (session != null) {
      session.shutDown();
    }
  }

  private void end() {
    if (!ending) {
      ending = true;
      stopDecoding();
      client.end(
          () -> session == null ? completedFuture(null) : session.channel.ended,
          () -> session == null || !session.isOpen());
    }
  }

  @Override
  public void onClosed() {
    end();
    backlog.receive(END);
    onRoom(); // No alarm holds back a COMMIT any longer.
    watchBacklog();
  }

  private void noteProgress() {
    if (ending) {
      progressMs = client.nowMs();
    }
  }

  /** A closed socket has no ticks, and a frame that is stuck must not keep deliveries unacked. */
  private void watchBacklog() {
    if (session == null || !session.isOpen()) {
      return;
    }
    if (client.nowMs() - progressMs > DISCONNECT_TIMEOUT_MS) {
      abort("it has gone, and its last frames still wait for a queue");
    } else {
      client.worker.loop().schedule(this::watchBacklog, 500, TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public int sizeOf(Object input) {
    return input instanceof StompFrame frame ? frame.heapBytes() : 0;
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
  public void onBlocked(@Nullable String reason) {
    if (reason == null) {
      client.worker.loop().execute(this::onRoom);
    }
  }

  @Override
  public void onRoom() {
    noteProgress();
    try {
      if (session != null) {
        session.transactions.resume();
      }
    } catch (RuntimeException e) {
      onFailure(e);
    }
    backlog.drain();
  }

  @Override
  public void sendHeartbeat() {
    client.output.reply(Unpooled.wrappedBuffer(new byte[] {'\n'}));
  }

  @Override
  public boolean tick(long nowMs) {
    if (!client.output.isWritable() || (session != null && session.transactions.isCommitting())) {
      backlog.extendWait(nowMs); // A SUBSCRIBE may wait for the client, and a COMMIT for memory.
    }
    backlog.tick(nowMs);
    return session != null && session.acks.checkTimeouts(nowMs);
  }

  @Override
  public ConnectionInfo describe() {
    StompSession open = requireNonNull(session);
    return client.describe(
        open.login.version(),
        open.login.mechanism(),
        0,
        config.maxFrameBytes(),
        (int) (open.login.clientBeatMs() / 1000),
        FieldTable.EMPTY
            .with("product", FieldValue.of("STOMP client"))
            .with("session_id", FieldValue.of(open.login.session())),
        List.of(open.describe()));
  }
}
