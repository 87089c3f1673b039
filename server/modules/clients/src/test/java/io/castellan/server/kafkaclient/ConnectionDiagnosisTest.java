package io.castellan.server.kafkaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A starting broker has bound its port, but does not accept yet. */
@Tag("slow")
class ConnectionDiagnosisTest {
  @ParameterizedTest
  @CsvSource({"PLAINTEXT, false, has finished starting", "SSL, true, No response"})
  void silentPortGetsNoOtherProtocol(String protocol, boolean closesFirst, String expected)
      throws Exception {
    try (var port =
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        var transport = NettyTransport.open("test", 1);
        var client =
            ClusterClient.open(
                transport,
                List.of(new HostPort("127.0.0.1", port.socket().getLocalPort())),
                KafkaClientSecurityConfig.of(Map.of("security.protocol", protocol)),
                new BrokerClientConfig("test", 30_000, closesFirst ? 30_000 : 4_000, 1 << 20))) {
      var failure =
          new FutureTask<>(
              () -> assertThrows(ClusterException.class, client::liveBrokers).toString());
      new Thread(failure).start();
      if (closesFirst) {
        port.accept().close();
      }

      assertTrue(failure.get().contains(expected), failure.get());
      assertEquals(1, waitingConnections(port));
    }
  }

  private static int waitingConnections(ServerSocketChannel port) throws IOException {
    port.configureBlocking(false);
    int count = 0;
    for (var connection = port.accept(); connection != null; connection = port.accept()) {
      connection.close();
      count++;
    }
    return count;
  }
}
