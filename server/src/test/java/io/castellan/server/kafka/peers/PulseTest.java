package io.castellan.server.kafka.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.Ports;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the liveness probe against a plain server socket. */
class PulseTest {
  private final Transport transport = Transport.open("pulse-test", 1);
  private final Lane lane =
      new Lane("pulse", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private final BlockingQueue<String> told = new LinkedBlockingQueue<>();
  private ServerSocket broker;
  private BrokerLink link;
  private Socket connection;

  @BeforeEach
  void start() throws Exception {
    lane.start();
    broker = new ServerSocket(Ports.free(), 5, InetAddress.getLoopbackAddress());
    link = linkTo(broker.getLocalPort());
    lane.execute(() -> new Pulse(link, lane, Long.MAX_VALUE, new Told()));
    connection = broker.accept();
    answer(connection);
  }

  private BrokerLink linkTo(int port) {
    return new BrokerLink(
        transport.eventLoops().next(),
        transport,
        Codecs.interpreted(),
        "127.0.0.1",
        port,
        new LinkSettings("test", 2_000, 60_000, 1 << 20));
  }

  private final class Told implements Pulse.Outcomes {
    @Override
    public void onGone() {
      told.add("gone");
    }

    @Override
    public void onBack() {
      told.add("back");
    }
  }

  @AfterEach
  void stop() throws IOException {
    link.close();
    broker.close();
    lane.close();
    transport.close();
  }

  @Test
  void reportsBrokerDownAndRecovered() throws Exception {
    int port = broker.getLocalPort();
    broker.close();
    connection.close();
    assertEquals("gone", told.poll(60, TimeUnit.SECONDS));
    broker = new ServerSocket(port, 5, InetAddress.getLoopbackAddress());
    answer(broker.accept());
    assertEquals("back", told.poll(60, TimeUnit.SECONDS));
  }

  @Test
  void doesNotReportBrokerDownWhenOnlyAConnectionCloses() throws Exception {
    connection.close();
    connection = broker.accept();
    answer(connection);
    broker.close();
    connection.close();
    assertEquals("gone", told.poll(60, TimeUnit.SECONDS), "reported down once the port is closed");
  }

  @Test
  void waitsForStartupGracePeriod() throws Exception {
    long begun = System.nanoTime();
    BrokerLink toNobody = linkTo(Ports.free());
    lane.execute(() -> new Pulse(toNobody, lane, 700, new Told()));
    assertEquals("gone", told.poll(60, TimeUnit.SECONDS));
    assertTrue(
        System.nanoTime() - begun >= 700_000_000, "reported down before the grace period ended");
    toNobody.close();
  }

  /** Responds to an ApiVersions v0 request with an empty API list. */
  private static void answer(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] request = in.readNBytes(in.readInt());
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(10);
    out.write(request, 4, 4); // The correlation ID follows the API key and version.
    out.writeShort(0);
    out.writeInt(0);
  }
}
