package io.castellan.server.main;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.ChannelMethod;
import io.castellan.amqp.protocol.Command;
import io.castellan.amqp.protocol.CommandDecoder;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.ConnectionMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.Frames;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.ProtocolHeader;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.server.ClassArchiveServerLauncher;
import io.castellan.server.Node;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.ctl.CliTool;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.ObjIntConsumer;

/** The AMQP part of the training run: starts a node, and sends messages through a durable queue. */
final class ClassArchiveAmqpWorkload {
  private static final int CHANNEL = 1;
  private static final int FRAME_MAX = Frames.MIN_FRAME_MAX;
  private static final String QUEUE = "training";

  private final Socket socket;
  private final EmbeddedChannel input = new EmbeddedChannel(CommandDecoder.forClient(FRAME_MAX));

  private ClassArchiveAmqpWorkload(Socket socket) {
    this.socket = socket;
  }

  static void run(Path dir, int port, ClassArchiveLogin login, ObjIntConsumer<String> onListening)
      throws Exception {
    Path conf =
        Files.write(
            Files.createDirectories(dir).resolve("rabbitmq.conf"),
            List.of(
                "castellan.default_ip = 127.0.0.1",
                "listeners.tcp.default = " + port,
                "management.tcp.port = 0",
                "default_user = " + ClassArchiveLogin.USER,
                "default_pass = " + login.password(),
                "anonymous_login_user = none",
                "disk_free_limit.absolute = 0"));
    Map<String, String> variables =
        Map.of(
            "SYS_PREFIX", dir.toString(),
            "CASTELLAN_NODE_REGISTRY", dir.resolve("nodes").toString(),
            "RABBITMQ_CONFIG_FILE", conf.toString(),
            "RABBITMQ_ENABLED_PLUGINS", Plugins.MANAGEMENT,
            "RABBITMQ_NODENAME", "training@localhost",
            "RABBITMQ_DIST_PORT", "0",
            "RABBITMQ_ERLANG_COOKIE", UUID.randomUUID().toString());
    Node node = ClassArchiveServerLauncher.startAmqp(variables);
    try (node;
        Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(
          new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port));
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(ClassArchive.TIMEOUT_MS);
      new ClassArchiveAmqpWorkload(socket).exchangeMessages(login);
      // A health check starts a JVM every few seconds.
      PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
      new CliTool(
              "rabbitmq-diagnostics", variables, InputStream.nullInputStream(), nowhere, nowhere)
          .run(List.of("check_local_alarms"));
      onListening.accept("amqp", port);
    }
  }

  private void exchangeMessages(ClassArchiveLogin login) throws IOException {
    socket.getOutputStream().write(ProtocolHeader.supported());
    receive();
    call(
        new ConnectionMethod.StartOk(
            FieldTable.EMPTY,
            "PLAIN",
            ("\0" + ClassArchiveLogin.USER + "\0" + login.password()).getBytes(UTF_8),
            "en_US"));
    send(new ConnectionMethod.TuneOk(CHANNEL, FRAME_MAX, 0));
    call(new ConnectionMethod.Open("/"));
    call(new ChannelMethod.Open());
    call(new ConfirmMethod.Select(false));
    call(new QueueMethod.Declare(QUEUE, false, true, false, false, false, FieldTable.EMPTY));
    call(new BasicMethod.Consume(QUEUE, "", false, false, false, false, FieldTable.EMPTY));
    send(new BasicMethod.Publish("", QUEUE, false, false));
    // The confirm and the delivery, in either order.
    receive();
    receive();
    send(new BasicMethod.Ack(1, false));
    call(new ConnectionMethod.Close(200, "", 0, 0));
  }

  private void call(Method request) throws IOException {
    send(request);
    receive();
  }

  private void send(Method method) throws IOException {
    ByteBuf out = Unpooled.buffer();
    Frames.writeMethod(out, method instanceof ConnectionMethod ? 0 : CHANNEL, method);
    if (method instanceof BasicMethod.Publish) {
      Frames.writeContent(out, CHANNEL, BasicProperties.EMPTY.toBytes(), new byte[100], FRAME_MAX);
    }
    socket.getOutputStream().write(ByteBufUtil.getBytes(out));
  }

  private void receive() throws IOException {
    while (input.inboundMessages().isEmpty()) {
      ByteBuf bytes = Unpooled.buffer(FRAME_MAX);
      if (bytes.writeBytes(socket.getInputStream(), FRAME_MAX) < 0) {
        throw new EOFException("The AMQP server closed the connection");
      }
      input.writeInbound(bytes);
    }
    Method method = input.<Command>readInbound().method();
    if (method instanceof ConnectionMethod.Close
        || method instanceof ChannelMethod.Close
        || method instanceof BasicMethod.Nack) {
      throw new IllegalStateException("The AMQP server sent " + method);
    }
  }
}
