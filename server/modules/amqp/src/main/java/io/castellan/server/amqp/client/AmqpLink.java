package io.castellan.server.amqp.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.ChannelMethod;
import io.castellan.amqp.protocol.Command;
import io.castellan.amqp.protocol.ConnectionMethod;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.DecodeError;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.Frames;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.ProtocolHeader;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.config.HostPort;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A blocking AMQP connection with one channel, which belongs to one thread. After an exception it
 * can only be closed, unless a method says otherwise.
 */
public final class AmqpLink implements AutoCloseable {
  private static final AttributeKey<LinkInput> INPUT =
      AttributeKey.valueOf(AmqpLink.class, "input");
  private static final int CHANNEL = 1;
  private static final int FRAME_MAX = 131_072;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int CLOSE_TIMEOUT_MS = 5000;

  private final AmqpEndpoint server;
  private final Channel socket;
  private final LinkInput input;
  private ByteBuf output = Unpooled.buffer();
  private FieldTable serverProperties = FieldTable.EMPTY;
  private List<String> mechanisms = List.of();
  private int frameMax = FRAME_MAX;
  private int timeoutMs;

  /** Whether the server would answer {@code connection.close}. */
  private boolean open;

  private boolean hasChannel;

  /** Whether a frame may be partly written, so that a heartbeat must wait. */
  private volatile boolean writing;

  private AmqpLink(AmqpEndpoint server, Channel socket) {
    this.server = server;
    this.socket = socket;
    input = socket.attr(INPUT).get();
    timeoutMs = server.timeoutMs();
  }

  /**
   * Connects, and waits for the server's greeting.
   *
   * @param maxBodyBytes a larger delivery is a refusal with {@code CONTENT_TOO_LARGE}
   * @param memory bounds the large deliveries that are being read, or have not been taken yet
   */
  public static AmqpLink connect(
      NettyTransport transport, AmqpEndpoint server, long maxBodyBytes, MemoryPool memory)
      throws IOException {
    HostPort address = server.address();
    TlsContext tls = server.tls();
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, server.timeoutMs())
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel socket) {
                    if (tls != null) {
                      socket
                          .pipeline()
                          .addLast(tls.newClientHandler(server.tlsHost(), address.port()));
                      socket
                          .pipeline()
                          .get(SslHandler.class)
                          .setHandshakeTimeoutMillis(server.timeoutMs());
                    }
                    socket.attr(INPUT).set(new LinkInput(socket, maxBodyBytes, memory));
                  }
                });
    Future<Channel> dialing =
        new Dialer()
            .connect(bootstrap, InetSocketAddress.createUnresolved(address.host(), address.port()));
    try {
      if (!dialing.await().isSuccess()) {
        throw new IOException(describe(dialing.cause()), dialing.cause());
      }
      AmqpLink link = new AmqpLink(server, dialing.getNow());
      link.output.writeBytes(ProtocolHeader.supported());
      ConnectionMethod.Start start = link.await(ConnectionMethod.Start.class);
      link.serverProperties = start.serverProperties();
      link.mechanisms = List.of(start.mechanisms().split(" "));
      return link;
    } catch (InterruptedException e) {
      Dialer.close(dialing);
      throw interrupted();
    } catch (IOException e) {
      Dialer.close(dialing);
      throw new IOException(
          "Cannot connect to %s at amqp%s://%s: %s"
              .formatted(server, tls == null ? "" : "s", address, e.getMessage()),
          e);
    }
  }

  /**
   * Logs in and opens the channel. The link is closed if that fails.
   *
   * @param preferred some of PLAIN, AMQPLAIN and EXTERNAL. The first that the server offers is used
   */
  public AmqpLink logIn(
      List<String> preferred, String user, String password, String vhost, FieldTable properties)
      throws IOException {
    FieldTable capabilities =
        FieldTable.EMPTY
            .with("authentication_failure_close", FieldValue.of(true))
            .with("connection.blocked", FieldValue.of(true))
            .with("consumer_cancel_notify", FieldValue.of(true));
    String mechanism =
        preferred.stream().filter(mechanisms::contains).findFirst().orElse(preferred.get(0));
    try {
      ConnectionMethod.Tune tune =
          call(
              new ConnectionMethod.StartOk(
                  properties.with("capabilities", FieldValue.of(capabilities)),
                  mechanism,
                  response(mechanism, user, password),
                  "en_US"),
              ConnectionMethod.Tune.class);
      frameMax = tune.frameMax() <= 0 ? FRAME_MAX : tune.frameMax();
      int heartbeat = server.heartbeatSeconds() == 0 ? tune.heartbeat() : server.heartbeatSeconds();
      send(new ConnectionMethod.TuneOk(CHANNEL, frameMax, heartbeat));
      call(new ConnectionMethod.Open(vhost), ConnectionMethod.OpenOk.class);
      open = true;
      startHeartbeats(1000L * heartbeat);
      openChannel();
      return this;
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private static byte[] response(String mechanism, String user, String password) {
    if (!mechanism.equals("AMQPLAIN")) {
      return (mechanism.equals("PLAIN") ? "\0" + user + "\0" + password : "").getBytes(UTF_8);
    }
    ByteBuf table = Unpooled.buffer();
    FieldTable.EMPTY
        .with("LOGIN", FieldValue.of(user))
        .with("PASSWORD", FieldValue.of(password))
        .write(table);
    return ByteBufUtil.getBytes(table.skipBytes(Integer.BYTES));
  }

  private void startHeartbeats(long intervalMs) {
    if (intervalMs == 0) {
      return;
    }
    Runnable beat =
        () -> {
          if (input.silenceMs() > 2 * intervalMs) {
            input.fail(new SocketTimeoutException("it missed its heartbeats"));
          } else if (!writing && socket.isWritable()) {
            ByteBuf frame = Unpooled.buffer(Long.BYTES);
            Frames.writeHeartbeat(frame);
            socket.writeAndFlush(frame);
          }
        };
    Future<?> timer =
        socket
            .eventLoop()
            .scheduleWithFixedDelay(beat, intervalMs / 2, intervalMs / 2, TimeUnit.MILLISECONDS);
    socket.closeFuture().addListener(closed -> timer.cancel(false));
  }

  /** Opens the channel again, after a refusal that has left the link {@link #isOpen open}. */
  public void openChannel() throws IOException {
    call(new ChannelMethod.Open(), ChannelMethod.OpenOk.class);
    hasChannel = true;
  }

  public boolean hasChannel() {
    return hasChannel;
  }

  /** Drops the time limit: a server that sends heartbeats may now take as long as it needs. */
  public void waitWhileAlive() {
    timeoutMs = Integer.MAX_VALUE;
  }

  public FieldTable serverProperties() {
    return serverProperties;
  }

  /** Returns the limit that the server has announced. RabbitMQ announces none. */
  long maxBodyBytes() {
    FieldValue limit = serverProperties.get("x-max-message-size");
    return limit == null ? Long.MAX_VALUE : requireNonNullElse(limit.asLong(), Long.MAX_VALUE);
  }

  /** Returns whether the server sees this link come from its own machine. */
  public boolean isLoopback() {
    return !(socket.localAddress() instanceof InetSocketAddress local)
        || local.getAddress().isLoopbackAddress();
  }

  public boolean isOpen() {
    return open && socket.isActive();
  }

  /** Returns whether the server has stopped reading because of an alarm. Thread-safe. */
  public boolean isBlocked() {
    return input.isBlocked();
  }

  /** Returns the counts of a queue, which must exist. */
  public QueueMethod.DeclareOk inspect(String queue) throws IOException {
    return call(
        new QueueMethod.Declare(queue, true, false, false, false, false, FieldTable.EMPTY),
        QueueMethod.DeclareOk.class);
  }

  /** Sends a request, and skips what comes before its response. */
  public <T extends Method> T call(Method request, Class<T> response) throws IOException {
    send(request);
    return await(response);
  }

  private <T extends Method> T await(Class<T> type) throws IOException {
    while (true) {
      Method method = receive().method();
      if (type.isInstance(method)) {
        return type.cast(method);
      }
    }
  }

  /** Queues a method, which leaves before the next read at the latest. */
  public void send(Method method) {
    Frames.writeMethod(output, method instanceof ConnectionMethod ? 0 : CHANNEL, method);
  }

  /**
   * Queues the acknowledgements for some deliveries, in ascending order.
   *
   * @param multiple whether no earlier delivery is open, so that one for the last will do
   */
  public void ack(List<Long> tags, boolean multiple) {
    tags.subList(multiple ? tags.size() - 1 : 0, tags.size())
        .forEach(tag -> send(new BasicMethod.Ack(tag, multiple)));
  }

  public void publish(BasicMethod.Publish method, Content content) throws IOException {
    send(method);
    if (content.body().length < BUFFER_BYTES) {
      Frames.writeContent(output, CHANNEL, content.properties(), content.body(), frameMax);
    } else {
      output =
          Unpooled.wrappedBuffer(
              output, Frames.wrapContent(CHANNEL, content.properties(), content.body(), frameMax));
    }
    if (output.readableBytes() >= BUFFER_BYTES) {
      flush();
    }
  }

  /** Writes a slice at a time, because the socket copies whatever it is given. */
  public void flush() throws IOException {
    if (!output.isReadable()) {
      return;
    }
    writing = true;
    try {
      while (output.isReadable()) {
        int size = Math.min(output.readableBytes(), 4 * BUFFER_BYTES);
        ChannelFuture written = socket.writeAndFlush(output.readRetainedSlice(size));
        if (!written.await(timeoutMs)) {
          throw silent();
        } else if (!written.isSuccess()) {
          throw lost(requireNonNullElse(input.failure(), written.cause()));
        }
      }
      writing = false;
    } catch (InterruptedException e) {
      open = false;
      throw interrupted();
    } finally {
      output.release();
      output = Unpooled.buffer();
    }
  }

  public Command receive() throws IOException {
    Command command = poll(timeoutMs);
    if (command == null) {
      throw silent();
    }
    return command;
  }

  /** Returns null if the server sends nothing for that long. */
  public @Nullable Command poll(int waitMs) throws IOException {
    flush();
    Object next;
    try {
      next = input.poll(waitMs);
    } catch (InterruptedException e) {
      throw interrupted();
    }
    return switch (next) {
      case Throwable cause -> throw lost(cause);
      case DecodeError bad when !bad.error().code().closesConnection() ->
          throw new RefusedException(
              server + " sent a message that is too large: " + bad.error().detail(),
              ReplyCode.CONTENT_TOO_LARGE.code());
      case DecodeError bad -> {
        open = false;
        throw new RefusedException(server + " does not speak AMQP 0-9-1: " + bad.error().detail());
      }
      case null -> null;
      default -> check((Command) next);
    };
  }

  private Command check(Command command) throws IOException {
    return switch (command.method()) {
      case ChannelMethod.Close close -> {
        hasChannel = false;
        send(new ChannelMethod.CloseOk());
        throw new RefusedException(server + " refused: " + close.replyText(), close.replyCode());
      }
      case BasicMethod.Cancel _ -> throw new IOException(server + " cancelled the consumer");
      case ConnectionMethod.Close close -> {
        open = false;
        boolean passing =
            close.replyCode() == ReplyCode.CONNECTION_FORCED.code()
                || close.replyCode() == ReplyCode.INTERNAL_ERROR.code();
        throw passing
            ? new IOException(server + " closed the connection: " + close.replyText())
            : new RefusedException(server + " refused: " + close.replyText());
      }
      default -> command;
    };
  }

  private IOException silent() {
    open = false;
    return new SocketTimeoutException(server + " has not answered for " + timeoutMs / 1000 + " s");
  }

  private IOException lost(Throwable cause) {
    open = false;
    return new IOException("the connection to " + server + " failed: " + describe(cause), cause);
  }

  /** Netty wraps a TLS failure, and a closed channel's exception has no message. */
  private static String describe(Throwable failure) {
    Throwable cause =
        failure instanceof IOException ? failure : requireNonNullElse(failure.getCause(), failure);
    return requireNonNullElse(cause.getMessage(), "it was closed");
  }

  private static InterruptedIOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("Interrupted");
  }

  /** Closes with the handshake if it can, so that the last acknowledgements count. */
  @Override
  public void close() {
    boolean interrupted = Thread.interrupted();
    try {
      timeoutMs = CLOSE_TIMEOUT_MS;
      if (isOpen() && !isBlocked()) {
        call(new ConnectionMethod.Close(200, "", 0, 0), ConnectionMethod.CloseOk.class);
      }
    } catch (IOException e) {
      // The server requeues what it has no acknowledgement for.
    } finally {
      open = false;
      if (!socket.eventLoop().isShuttingDown()) {
        socket.eventLoop().execute(input::close);
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public String toString() {
    return server.name();
  }
}
