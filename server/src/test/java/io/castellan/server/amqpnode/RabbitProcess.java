package io.castellan.server.amqpnode;

import io.castellan.server.amqp.AmqpServer;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.health.HealthSource;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.ConnectionSource;
import io.castellan.server.net.SharedPort;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/** What {@code rabbitmq-server} runs, in this JVM, for the tests of other packages. */
public class RabbitProcess implements AutoCloseable {
  private final AmqpNode node;
  private volatile boolean failed;
  private CompletableFuture<Void> pause = CompletableFuture.completedFuture(null);

  /**
   * Starts the node, and waits as {@link AmqpNode#start} does.
   *
   * @param route gives the port that the node's broker and ensemble dial for a cluster port
   */
  public RabbitProcess(Map<String, String> variables, IntUnaryOperator route) throws Exception {
    Runnable fail = () -> failed = true;
    node =
        new AmqpNode(
            AmqpConfig.load(variables),
            false,
            null,
            HealthSource.HEALTHY,
            (lane, cause) -> fail.run(),
            fail,
            fail);
    node.wrapServices(service -> new RoutedPort(service, route));
    try {
      node.start();
    } catch (Exception e) {
      node.close();
      throw e;
    }
  }

  public boolean hasFailed() {
    return failed;
  }

  public @Nullable KafkaBroker broker() {
    return node.store() instanceof EmbeddedStore store ? store.broker() : null;
  }

  /** Returns the AMQP server's core, and throws if none runs. */
  public AmqpBroker amqp() {
    return Optional.ofNullable(node.app()).orElseThrow().server().broker();
  }

  /**
   * Stops the AMQP server's event loops, and its control lane at the next change of definitions.
   */
  public void pause() {
    AmqpServer server = Optional.ofNullable(node.app()).orElseThrow().server();
    CompletableFuture<Void> end = new CompletableFuture<>();
    pause = end;
    server.transport().eventLoops().forEach(loop -> loop.execute(end::join));
    server.broker().catalog().listen((old, now) -> end.join());
  }

  public void resume() {
    pause.complete(null);
  }

  public void kill() {
    Optional.ofNullable(broker()).ifPresent(KafkaBroker::markKilled);
    close();
  }

  @Override
  public void close() {
    node.close();
  }

  private record RoutedPort(SharedPort service, IntUnaryOperator route)
      implements SharedPort, ChannelSecurityInitializer {
    @Override
    public ConnectionSource listen(EventLoopGroup loops, ChannelHandler initializer) {
      return service.listen(loops, initializer);
    }

    @Override
    public ChannelSecurityInitializer connecting() {
      return this;
    }

    @Override
    public void onAccepted(Channel channel) {}

    @Override
    public void onConnecting(Channel channel, InetSocketAddress address) {
      SocketAddress proxy =
          new InetSocketAddress(address.getHostString(), route.applyAsInt(address.getPort()));
      channel
          .pipeline()
          .addLast(
              new ChannelOutboundHandlerAdapter() {
                @Override
                public void connect(
                    ChannelHandlerContext context,
                    SocketAddress remote,
                    SocketAddress local,
                    ChannelPromise promise) {
                  context.connect(proxy, local, promise);
                }
              });
      service.connecting().onConnecting(channel, address);
    }
  }
}
