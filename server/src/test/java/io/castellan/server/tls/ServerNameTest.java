package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooTls;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs in a new JVM, because the JDK reads the launcher's flag only once. */
class ServerNameTest {
  private static final String FLAG = "-Djdk.tls.server.disableExtensions=server_name";

  @Test
  @Tag("slow")
  void launcherFlagAdmitsUnderscoresAndKeysAreStillChosenByName(@TempDir Path directory)
      throws Exception {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.exists(root.resolve("bin"))) {
      root = root.resolve("..");
    }
    assertTrue(Files.readString(root.resolve("libexec/castellan-env.sh")).contains(FLAG));
    Path store = directory.resolve("keys.p12");
    TestKeyStoreGenerator.addKey(store, "zk_1", "-keyalg EC");
    TestKeyStoreGenerator.addKey(store, "other", "-keyalg EC -ext SAN=dns:zk.example");

    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                FLAG,
                "-cp",
                System.getProperty("java.class.path"),
                Handshakes.class.getName(),
                store.toString())
            .redirectErrorStream(true)
            .start();

    String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, java.waitFor(), output);
  }

  /** Connects to a ZooKeeper client port, which requires client certificates, under each name. */
  static final class Handshakes {
    public static void main(String[] arguments) throws Exception {
      Map<String, String> config = new HashMap<>();
      for (String store : List.of("zookeeper.ssl.keyStore.", "zookeeper.ssl.trustStore.")) {
        config.put(store + "location", arguments[0]);
        config.put(store + "password", TestKeyStoreGenerator.PASSWORD);
      }
      config.put("zookeeper.ssl.hostnameVerification", "false");
      try (TlsEchoServer server =
          new TlsEchoServer(TlsContext.openPreferringBoringSsl(ZooTls.ofClient(config), "test"))) {
        for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
          assertEquals("CN=zk_1", subject(config, server, protocol, "zk_1"));
          assertEquals("CN=other", subject(config, server, protocol, "zk.example"));
          assertTrue(subject(config, server, protocol, "un_known").startsWith("CN="));
        }
      }
    }

    private static String subject(
        Map<String, String> config, TlsEchoServer server, String protocol, String name)
        throws Exception {
      TlsContext client = TlsContext.open(ZooTls.ofClient(config));
      try (SSLSocket socket = (SSLSocket) client.socket("127.0.0.1", server.port())) {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setProtocols(new String[] {protocol});
        parameters.setServerNames(
            List.of(new SNIServerName(0, name.getBytes(StandardCharsets.US_ASCII)) {}));
        socket.setSSLParameters(parameters);
        socket.getOutputStream().write(7);
        assertEquals(7, socket.getInputStream().read());
        return socket.getSession().getPeerPrincipal().getName();
      }
    }
  }
}
