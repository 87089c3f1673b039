package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.Ports;
import io.castellan.server.auth.TokenLogins;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.AdvertisedWatch;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.Authorizer;
import io.castellan.server.kafka.ClientCensus;
import io.castellan.server.kafka.KafkaListener;
import io.castellan.server.kafka.Opening;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.Transport;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ListenersTest {
  private static final String INSIDE = "PLAINTEXT://127.0.0.1:" + Ports.free();

  /** Changing a listener's protocol removes the listener and adds it again. */
  @Test
  void closesConnectionsOfRemovedListenerEvenIfItIsReAdded() throws Exception {
    int port = Ports.free();
    BrokerConfig both = config(INSIDE + ",OUT://127.0.0.1:" + port);
    try (Transport transport = Transport.open("test", 1);
        Listeners listeners = bind(both, transport)) {
      listeners.change(both.listeners());
      listeners.accept();
      try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
        List<KafkaListener> removed = listeners.change(config(INSIDE).listeners());
        listeners.change(both.listeners());
        listeners.end(removed);
        client.setSoTimeout(20_000);
        assertEquals(-1, read(client));
      }
    }
  }

  private static int read(Socket client) throws Exception {
    try {
      return client.getInputStream().read();
    } catch (SocketException reset) {
      return -1; // the listener was removed before it accepted the connection
    }
  }

  private static BrokerConfig config(String listeners) {
    return BrokerConfig.of(
        Map.of(
            "zookeeper.connect", "127.0.0.1:1",
            "listeners", listeners,
            "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT"));
  }

  private static Listeners bind(BrokerConfig config, Transport transport) throws Exception {
    Codecs codecs = Codecs.interpreted();
    Guards guards = new Guards(new UserCredentials(), TokenLogins.NONE);
    return Listeners.bind(
        config,
        transport,
        new ApiTable(),
        codecs,
        new ClientCensus(),
        new AdvertisedWatch(),
        new Opening(),
        new CurrentSecurity(config, guards, codecs),
        Authorizer.OPEN,
        Quotas.of(config.clients(), Clock.SYSTEM));
  }
}
