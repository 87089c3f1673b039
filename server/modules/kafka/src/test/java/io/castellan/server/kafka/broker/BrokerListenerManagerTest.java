package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.DelegationTokenLookup;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.security.runtime.ListenerSecurityFactory;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.kafka.security.runtime.ScramCredentialLookup;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BrokerListenerManagerTest {
  private static final String INTERNAL_LISTENER = "PLAINTEXT://127.0.0.1:" + FreePorts.free();

  /** Changing a listener's protocol removes the listener and adds it again. */
  @Test
  void closesConnectionsOfRemovedListenerEvenIfItIsReAdded() throws Exception {
    int port = FreePorts.free();
    BrokerConfig both = config(INTERNAL_LISTENER + ",OUT://127.0.0.1:" + port);
    try (NettyTransport transport = NettyTransport.open("test", 1);
        BrokerListenerManager listeners = bind(both, transport)) {
      listeners.reconfigure(both.listeners());
      listeners.accept();
      try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
        List<KafkaListener> removed = listeners.reconfigure(config(INTERNAL_LISTENER).listeners());
        listeners.reconfigure(both.listeners());
        listeners.closeRemoved(removed);
        client.setSoTimeout(20_000);
        assertEquals(-1, read(client));
      }
    }
  }

  private static int read(Socket client) throws Exception {
    try {
      return client.getInputStream().read();
    } catch (SocketException reset) {
      // The connection is reset if the listener was removed before it accepted the connection.
      return -1;
    }
  }

  private static BrokerConfig config(String listeners) {
    return BrokerConfig.of(
        Map.of(
            "zookeeper.connect", "127.0.0.1:1",
            "listeners", listeners,
            "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT"));
  }

  private static BrokerListenerManager bind(BrokerConfig config, NettyTransport transport)
      throws Exception {
    Codecs codecs = Codecs.interpreted();
    ListenerSecurityFactory securityFactory =
        new ListenerSecurityFactory(new ScramCredentialLookup(), DelegationTokenLookup.NONE);
    return new BrokerListenerManager(
        config.listeners(),
        new KafkaListenerFactory(
            config.sockets(),
            transport,
            new KafkaApiHandlerRegistry(),
            codecs,
            new ListenerSecurityManager(config, securityFactory, codecs),
            ListenerContext.unlimited(),
            null));
  }
}
