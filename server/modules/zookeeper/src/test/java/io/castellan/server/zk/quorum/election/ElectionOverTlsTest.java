package io.castellan.server.zk.quorum.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.config.Membership;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.ZooTls;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zk.pipeline.QuorumSecurityInitializer;
import io.castellan.testing.FreePorts;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the election port of server 2 with sslQuorum enabled. The test acts as server 1. */
class ElectionOverTlsTest {
  private static final int TIMEOUT_MS = 30_000;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @TempDir private static Path directory;

  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Lane lane = new Lane("test", 100, Clock.SYSTEM, (of, cause) -> failure.set(cause));
  private final NettyTransport transport = NettyTransport.open("test", 1);
  private final int electionPort = FreePorts.free();
  private @Nullable ElectionConnectionManager election;

  @BeforeAll
  static void makeCertificate() throws Exception {
    TestKeyStoreGenerator.make(directory.resolve("own"), "CN=own", "ip:127.0.0.1");
  }

  @AfterEach
  void stop() {
    if (election != null) {
      election.close();
    }
    lane.close();
    transport.close();
    assertNull(failure.get());
  }

  /**
   * The server with the lower ID sends its initial message and disconnects. With TLS 1.3 it does so
   * while the other server is still verifying its certificate.
   */
  @ParameterizedTest
  @CsvSource({"TLSv1.3, false", "TLSv1.3, true", "TLSv1.2, false"})
  void connectsBackToPeerThatDisconnectsRightAfterItsInitialMessage(
      String protocol, boolean portUnification) throws IOException {
    TlsSettings tls = tls(protocol);
    try (ServerSocket peerPort = new ServerSocket(0, 1, LOOPBACK)) {
      start(new ZooTls.Quorum(true, portUnification, tls), peerPort.getLocalPort());
      try (Socket peer = TlsContext.open(tls).socket("127.0.0.1", electionPort)) {
        peer.setTcpNoDelay(true);
        peer.getOutputStream().write(hello(1, peerPort.getLocalPort()));
      }
      peerPort.setSoTimeout(TIMEOUT_MS);
      peerPort.accept().close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closesEstablishedConnectionWhenPeerStopsSending(boolean peerUsesTls) throws IOException {
    TlsSettings tls = tls("TLSv1.3");
    start(new ZooTls.Quorum(true, true, tls), FreePorts.free());
    try (Socket tcp = new Socket(LOOPBACK, electionPort)) {
      Socket peer =
          peerUsesTls
              ? TlsContext.open(tls)
                  .sslContext()
                  .getSocketFactory()
                  .createSocket(tcp, "127.0.0.1", electionPort, false)
              : tcp;
      tcp.setSoTimeout(TIMEOUT_MS);
      // The server keeps the connection of a peer with a higher ID.
      peer.getOutputStream().write(hello(3, 3));
      tcp.shutdownOutput();
      tcp.getInputStream().readAllBytes();
      assertEquals(-1, tcp.getInputStream().read());
    }
  }

  private void start(ZooTls.Quorum tls, int peerPort) throws IOException {
    Membership members =
        Membership.parse(
            "server.1=127.0.0.1:1:%d\nserver.2=127.0.0.1:2:%d\nserver.3=127.0.0.1:3:%d"
                .formatted(peerPort, electionPort, FreePorts.free()));
    QuorumElectionAddresses addresses =
        new QuorumElectionAddresses(Objects.requireNonNull(members.find(2)), TIMEOUT_MS, 0, false);
    addresses.update(members, members);
    election =
        new ElectionConnectionManager(
            lane,
            transport.withSecurity(QuorumSecurityInitializer.of(tls, null, members)),
            addresses,
            new NoOpListener());
    lane.start();
    election.open(Set.of(new InetSocketAddress(LOOPBACK, electionPort)), 1);
  }

  private static byte[] hello(long serverId, int port) {
    ByteBuf out = Unpooled.buffer();
    new ElectionHello(ElectionHello.Version.V1, serverId, List.of("127.0.0.1:" + port))
        .write(new JuteWriter(out));
    return ByteBufUtil.getBytes(out);
  }

  private static TlsSettings tls(String protocol) {
    String store = directory.resolve("own").toString();
    return ZooTls.ofClient(
        Map.of(
            "zookeeper.ssl.protocol", protocol,
            "zookeeper.ssl.keyStore.location", store,
            "zookeeper.ssl.keyStore.password", TestKeyStoreGenerator.PASSWORD,
            "zookeeper.ssl.trustStore.location", store,
            "zookeeper.ssl.trustStore.password", TestKeyStoreGenerator.PASSWORD));
  }

  private static final class NoOpListener implements ElectionConnectionManager.Listener {
    @Override
    public void onMessage(long from, ElectionMessage message) {}

    @Override
    public void onUnreachable(long serverId) {}

    @Override
    public boolean isLooking() {
      return false;
    }
  }
}
