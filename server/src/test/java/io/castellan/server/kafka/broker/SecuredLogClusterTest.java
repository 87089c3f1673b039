package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.network.PeerUpgrade;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The log cluster of a broker whose inter-broker listener has TLS, SASL and ACLs. */
@Tag("slow")
@Timeout(90)
@Tag("both-modes")
class SecuredLogClusterTest {
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"broker\""
          + " password=\"secret\" user_broker=\"secret\";";

  @Test
  void onlyABrokerGetsAPeerStreamWhichKeepsTlsAndOutlivesKafkasTimers(@TempDir Path dir)
      throws Exception {
    String keys =
        TestKeyStoreGenerator.make(dir.resolve("keys.p12"), "CN=broker", "ip:127.0.0.1").toString();
    int plain = FreePorts.free();
    Map<String, String> config = new HashMap<>();
    config.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:" + plain + ",SASL_SSL://127.0.0.1:" + FreePorts.free());
    config.put("inter.broker.listener.name", "SASL_SSL");
    for (String store : List.of("keystore", "truststore")) {
      config.put("ssl." + store + ".location", keys);
      config.put("ssl." + store + ".password", TestKeyStoreGenerator.PASSWORD);
    }
    config.put("sasl.enabled.mechanisms", "PLAIN");
    config.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    config.put("listener.name.sasl_ssl.plain.sasl.jaas.config", LOGIN);
    config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    config.put("super.users", "User:broker;User:admin");
    config.put("connections.max.idle.ms", "1500");
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config)) {
      LogCluster logs = broker.logCluster();
      BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
      logs.acceptPeers(channel -> {
        accepted.add(channel);
        channel
            .pipeline()
            .addLast(
                new ChannelInboundHandlerAdapter() {
                  @Override
                  public void channelRead(ChannelHandlerContext ctx, Object bytes) {
                    ctx.writeAndFlush(bytes);
                  }
                });
      });
      try (Socket anonymous = new Socket(InetAddress.getLoopbackAddress(), plain)) {
        anonymous.getOutputStream().write(ByteBufUtil.getBytes(PeerUpgrade.request()));
        assertEquals(-1, anonymous.getInputStream().read());
      }
      assertTrue(accepted.isEmpty());

      BlockingQueue<String> echoes = new LinkedBlockingQueue<>();
      var collector =
          new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
              echoes.add(bytes.toString(UTF_8));
            }
          };
      Channel peer = logs.connectPeer(0, channel -> channel.pipeline().addLast(collector)).get();
      Channel server = accepted.take();
      assertTrue(server.pipeline().get(SslHandler.class).handshakeFuture().isSuccess());
      assertThrows(TimeoutException.class, () -> server.closeFuture().get(2, TimeUnit.SECONDS));
      // Two bytes make a TLS record as long as an alert.
      peer.writeAndFlush(Unpooled.copiedBuffer("hi", UTF_8));
      assertEquals("hi", echoes.take());
      peer.close();
      server.closeFuture().sync();

      InetAddress client = InetAddress.getLoopbackAddress();
      for (LogCluster.Access access : LogCluster.Access.values()) {
        assertTrue(logs.isAuthorized("admin", client, access, "orders"));
        assertFalse(logs.isAuthorized("guest", client, access, "orders"));
        assertFalse(logs.isAuthorized("admin", client, access, "__amqp_classic"));
      }
    }
  }
}
