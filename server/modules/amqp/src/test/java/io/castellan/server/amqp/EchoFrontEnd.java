package io.castellan.server.amqp;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.frontend.ClientLogin;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A protocol that logs in anonymously at the first bytes, and sends all bytes back. */
public final class EchoFrontEnd implements FrontEnd {
  @Override
  public ClientProtocol accept(ClientSocket client) {
    Echo echo = new Echo(client);
    client.socket.pipeline().addLast(echo);
    client.closeIn(3_600_000, "it did not log in");
    return echo;
  }

  private static final class Echo extends ChannelInboundHandlerAdapter implements ClientProtocol {
    private final ClientSocket client;

    Echo(ClientSocket client) {
      this.client = client;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      handle(bytes);
    }

    @Override
    public void handle(Object bytes) {
      try {
        if (!client.isOpen()) {
          client.open("/", ClientLogin.anonymously(client), 0);
        }
        client.output.reply(bytes);
      } catch (AmqpException e) {
        ((ByteBuf) bytes).release();
        fail(e);
      }
    }

    @Override
    public int sizeOf(Object input) {
      return 0;
    }

    @Override
    public long partialBytes() {
      return 0;
    }

    @Override
    public long announcedBytes() {
      return 0;
    }

    @Override
    public void fail(AmqpException error) {
      client.output.reply(Unpooled.copiedBuffer("bye", StandardCharsets.UTF_8));
      client.output.close();
    }

    @Override
    public ConnectionInfo describe() {
      return client.describe("1", "ANONYMOUS", 0, 0, 0, FieldTable.EMPTY, List.of());
    }

    @Override
    public void onClosed() {
      client.end(() -> completedFuture(null), () -> true);
    }

    @Override
    public void onRoom() {}

    @Override
    public boolean tick(long nowMs) {
      return false;
    }
  }
}
