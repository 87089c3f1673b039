package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultSaslConfig;
import io.castellan.amqp.protocol.ProtocolHeader;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.tls.TestIdentity;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A node behind a load balancer, whose TLS clients log in with a name in their certificate. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@SuppressWarnings("try")
class ProxyProtocolTest {
  private static final byte[] VERSION_1 =
      "PROXY TCP4 192.0.2.7 192.0.2.1 4000 5672\r\n".getBytes(US_ASCII);
  private static final String SIGNATURE = "0d0a0d0a000d0a515549540a";
  private static final byte[] VERSION_2 =
      HexFormat.of().parseHex(SIGNATURE + "2111000c" + "c0000208c0000201" + "0fa11628");
  private static final byte[] LOCAL = HexFormat.of().parseHex(SIGNATURE + "20000000");

  private static final String USER = "app@example.org";

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AmqpTestCluster cluster;

  ProxyProtocolTest(@TempDir Path root) throws Exception {
    TestIdentity identity =
        TestIdentity.create(
            root, "-keyalg EC -ext san=ip:127.0.0.1,email:first@example.org,email:app@example.org");
    String pem = Files.writeString(root.resolve("identity.pem"), identity.pem()).toString();
    cluster =
        new AmqpTestCluster(
            root,
            1,
            Map.ofEntries(
                Map.entry("proxy_protocol", "true"),
                Map.entry("listeners.ssl.default", "127.0.0.1:0"),
                Map.entry("ssl_options.certfile", pem),
                Map.entry("ssl_options.cacertfile", pem),
                Map.entry("ssl_options.verify", "verify_peer"),
                Map.entry("auth_mechanisms.1", "PLAIN"),
                Map.entry("auth_mechanisms.2", "EXTERNAL"),
                Map.entry("ssl_cert_login_from", "subject_alternative_name"),
                Map.entry("ssl_cert_login_san_type", "email"),
                Map.entry("ssl_cert_login_san_index", "1"),
                Map.entry("default_user", USER)));
  }

  @AfterAll
  void stop() {
    cluster.close();
    threads.shutdown();
  }

  @Test
  void connectionsHaveTheAddressesOfTheirHeaders() throws Exception {
    try (Connection first = behindProxy(0, VERSION_1).newConnection();
        Connection second = behindProxy(0, VERSION_2).newConnection()) {
      List<String> names =
          cluster.server(0).connections().describe().get().stream()
              .map(ConnectionInfo::name)
              .toList();

      assertEquals(
          2,
          names.stream()
              .filter(
                  List.of("192.0.2.7:4000 -> 192.0.2.1:5672", "192.0.2.8:4001 -> 192.0.2.1:5672")
                      ::contains)
              .count(),
          names::toString);
    }
  }

  @Test
  void loopbackUserIsRefusedThroughALocalProxy() throws Exception {
    cluster.server(0).broker().setLoopbackUsers(Set.of(USER));
    try {
      assertThrows(AuthenticationFailureException.class, behindProxy(0, VERSION_1)::newConnection);
      behindProxy(0, LOCAL).newConnection().close();
    } finally {
      cluster.server(0).broker().setLoopbackUsers(Set.of());
    }
  }

  @Test
  void tlsFollowsTheHeaderAndTheUserIsTheChosenAlternativeName() throws Exception {
    TlsSettings settings =
        requireNonNull(cluster.server(0).broker().config().listeners().get(1).tls());
    ConnectionFactory factory = behindProxy(1, VERSION_2);
    factory.setSocketFactory(TlsContext.open(settings).sslContext().getSocketFactory());
    factory.setSaslConfig(DefaultSaslConfig.EXTERNAL);
    factory.setUsername("ignored");

    try (Connection connection = factory.newConnection()) {
      assertTrue(connection.createChannel().isOpen());
    }
  }

  @Test
  void clientWithoutHeaderIsRefusedAtOnce() throws IOException {
    try (Socket socket = connect(0, ProtocolHeader.supported())) {
      socket.setSoTimeout(9000); // Less than handshake_timeout.

      assertEquals(-1, socket.getInputStream().read());
    }
  }

  private Socket connect(int listener, byte[] header) throws IOException {
    InetSocketAddress address = cluster.server(0).addresses().get(listener);
    Socket socket = new Socket(address.getAddress(), address.getPort());
    socket.getOutputStream().write(header);
    return socket;
  }

  /** Returns a factory for one connection, through a proxy that sends this header. */
  private ConnectionFactory behindProxy(int listener, byte[] header) throws IOException {
    ServerSocket proxy = new ServerSocket(0, 1, cluster.server(0).addresses().get(0).getAddress());
    threads.submit(() -> {
      try (proxy;
          Socket client = proxy.accept();
          Socket server = connect(listener, header)) {
        threads.submit(() -> client.getInputStream().transferTo(server.getOutputStream()));
        return server.getInputStream().transferTo(client.getOutputStream());
      }
    });
    ConnectionFactory factory = cluster.factory(0);
    factory.setPort(proxy.getLocalPort());
    factory.setUsername(USER);
    return factory;
  }
}
