package io.castellan.server.kafka.interbroker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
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
public class BrokerLivenessProbeTest {
  private final NettyTransport transport = NettyTransport.open("pulse-test", 1);
  private final Lane lane =
      new Lane("pulse", 1000, Clock.SYSTEM, (failed, cause) -> cause.printStackTrace());
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private ServerSocket broker;
  private BrokerClient client;
  private Socket connection;

  @BeforeEach
  void start() throws Exception {
    lane.start();
    broker = new ServerSocket(FreePorts.free(), 5, InetAddress.getLoopbackAddress());
    client = newClient(broker.getLocalPort());
    lane.execute(
        () -> new BrokerLivenessProbe(client, lane, Long.MAX_VALUE, new RecordingListener()));
    connection = broker.accept();
    respondToApiVersions(connection);
    assertEquals("responded", events.poll(60, TimeUnit.SECONDS));
  }

  private BrokerClient newClient(int port) {
    return new BrokerClient(
        transport.eventLoops().next(),
        transport,
        Codecs.interpreted(),
        "127.0.0.1",
        port,
        new BrokerClientConfig("test", 2_000, 60_000, 1 << 20));
  }

  private final class RecordingListener implements BrokerLivenessProbe.LivenessListener {
    @Override
    public void onRefused() {
      events.add("refused");
    }

    @Override
    public void onResponded() {
      events.add("responded");
    }
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
    lane.close();
    transport.close();
  }

  @Test
  void reportsRefusalsUntilTheBrokerRespondsAgain() throws Exception {
    int port = broker.getLocalPort();
    broker.close();
    connection.close();
    assertEquals("refused", events.poll(60, TimeUnit.SECONDS));
    broker = new ServerSocket(port, 5, InetAddress.getLoopbackAddress());
    respondToApiVersions(broker.accept());
    Await.strictly(() -> "responded".equals(events.poll()));
  }

  @Test
  void reportsNoRefusalIfReconnectSucceeds() throws Exception {
    connection.close();
    connection = broker.accept();
    respondToApiVersions(connection);
    assertEquals("responded", events.poll(60, TimeUnit.SECONDS));
    broker.close();
    connection.close();
    assertEquals("refused", events.poll(60, TimeUnit.SECONDS), "reported once the port is closed");
  }

  @Test
  void reportsNoRefusalDuringStartupGracePeriod() throws Exception {
    long startNanos = System.nanoTime();
    BrokerClient unreachable = newClient(FreePorts.free());
    lane.execute(() -> new BrokerLivenessProbe(unreachable, lane, 700, new RecordingListener()));
    assertEquals("refused", events.poll(60, TimeUnit.SECONDS));
    assertTrue(
        System.nanoTime() - startNanos >= 700_000_000,
        "reported down before the grace period ended");
    unreachable.close();
  }

  /** Responds to an ApiVersions v0 request with an empty API list. */
  public static void respondToApiVersions(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] request = in.readNBytes(in.readInt());
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(10);
    out.write(request, 4, 4); // The correlation ID follows the API key and version.
    out.writeShort(0);
    out.writeInt(0);
  }
}
