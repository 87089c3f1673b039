package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooTls;
import io.castellan.server.logging.LoggerCapture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests TLS renegotiation and key updates against an echo server that is set up with {@link
 * ListenerTlsMode}.
 */
class TlsRenegotiationTest {
  @TempDir private static Path directory;

  @BeforeAll
  static void makeCertificate() throws Exception {
    TestKeyStoreGenerator.make(directory.resolve("own"), "CN=own", "ip:127.0.0.1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tls12RenegotiationIsRejected(boolean allowPlaintext) throws Exception {
    TlsContext tls = tls("TLSv1.2");
    LoggerCapture log = new LoggerCapture(TlsRenegotiationGuard.class);
    try (log;
        TlsEchoServer server = new TlsEchoServer(new ListenerTlsMode(tls, allowPlaintext))) {
      // Test both a full handshake and a resumed one: the second connection resumes the TLS session
      // of the first.
      for (int i = 0; i < 2; i++) {
        try (SSLSocket socket = (SSLSocket) tls.socket("127.0.0.1", server.port())) {
          assertEquals(7, echo(socket));
          SSLException rejected =
              assertThrows(
                  SSLException.class,
                  () -> {
                    socket.startHandshake();
                    socket.getInputStream().read();
                  });
          assertTrue(rejected.toString().contains("Received fatal alert"), rejected::toString);
        }
      }
    }
    assertEquals(2, log.lines().size(), log.lines()::toString);
  }

  @Test
  void connectionKeepsWorkingAfterTls13KeyUpdate() throws Exception {
    TlsContext tls = tls("TLSv1.3");
    try (TlsEchoServer server = new TlsEchoServer(tls);
        SSLSocket socket = (SSLSocket) tls.socket("127.0.0.1", server.port())) {
      assertEquals(7, echo(socket));
      socket.startHandshake();
      assertEquals(7, echo(socket));
      assertEquals(7, echo(socket));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void invalidRecordClosesTheConnection(String protocol) throws Exception {
    TlsContext tls = tls(protocol);
    try (TlsEchoServer server = new TlsEchoServer(tls);
        Socket plain = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      assertEquals(7, echo((SSLSocket) tls.secure(plain, "127.0.0.1", server.port())));
      plain.getOutputStream().write(Arrays.copyOf(new byte[] {23, 3, 3, 0, 64}, 5 + 64));
      assertTrue(plain.getInputStream().readAllBytes().length > 0, "an alert, then the end");
    }
  }

  private static int echo(SSLSocket socket) throws IOException {
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(7);
    return socket.getInputStream().read();
  }

  private static TlsContext tls(String protocol) {
    String store = directory.resolve("own").toString();
    return TlsContext.openPreferringBoringSsl(
        ZooTls.ofClient(
            Map.of(
                "zookeeper.ssl.protocol",
                protocol,
                "zookeeper.ssl.clientAuth",
                "none",
                "zookeeper.ssl.keyStore.location",
                store,
                "zookeeper.ssl.keyStore.password",
                TestKeyStoreGenerator.PASSWORD,
                "zookeeper.ssl.trustStore.location",
                store,
                "zookeeper.ssl.trustStore.password",
                TestKeyStoreGenerator.PASSWORD)),
        "test");
  }
}
