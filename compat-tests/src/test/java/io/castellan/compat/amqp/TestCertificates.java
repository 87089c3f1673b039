package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SelfSignedKeyStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A certificate authority, and the certificates that it issued to a server and a client. A {@link
 * SelfSignedKeyStore} will not do, because Erlang rejects a self-signed peer even if it is trusted.
 */
public record TestCertificates(Path directory) {
  public static final String CLIENT_NAME = "CN=client,O=Example";

  private static final char[] PASSWORD = SelfSignedKeyStore.PASSWORD.toCharArray();

  static TestCertificates generate(Path directory) throws Exception {
    TestCertificates files = new TestCertificates(directory);
    files.addKey("authority", "CN=authority", "-ext", "bc:c");
    files.addKey(
        "server", "CN=localhost", "-signer", "authority", "-ext", "SAN=dns:localhost,ip:127.0.0.1");
    files.addKey("client", CLIENT_NAME, "-signer", "authority");
    KeyStore keys = files.open();
    writePem(files.authorityFile(), "CERTIFICATE", keys.getCertificate("authority").getEncoded());
    writePem(files.certificateFile(), "CERTIFICATE", keys.getCertificate("server").getEncoded());
    writePem(files.keyFile(), "PRIVATE KEY", keys.getKey("server", PASSWORD).getEncoded());
    return files;
  }

  public Path authorityFile() {
    return directory.resolve("authority.pem");
  }

  Path certificateFile() {
    return directory.resolve("server.pem");
  }

  Path keyFile() {
    return directory.resolve("server-key.pem");
  }

  /**
   * Returns the lines of rabbitmq.conf for a server that asks for a certificate, but needs none.
   */
  public List<String> sslOptions() {
    return List.of(
        "ssl_options.cacertfile = " + authorityFile(),
        "ssl_options.certfile = " + certificateFile(),
        "ssl_options.keyfile = " + keyFile(),
        "ssl_options.verify = verify_peer",
        "ssl_options.fail_if_no_peer_cert = false");
  }

  /** Returns a client's context, which trusts the authority. */
  public SSLContext clientContext(boolean withCertificate)
      throws IOException, GeneralSecurityException {
    KeyStore all = open();
    KeyStore own = KeyStore.getInstance("PKCS12");
    own.load(null, null);
    own.setCertificateEntry("authority", all.getCertificate("authority"));
    if (withCertificate) {
      own.setKeyEntry(
          "client", all.getKey("client", PASSWORD), PASSWORD, all.getCertificateChain("client"));
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(own, PASSWORD);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(own);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private void addKey(String alias, String name, String... options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-genkeypair", "-keyalg", "EC"));
    command.addAll(List.of("-alias", alias, "-dname", name, "-keystore", store().toString()));
    command.addAll(List.of("-storepass", SelfSignedKeyStore.PASSWORD));
    command.addAll(List.of(options));
    CliToolResult result = AmqpNode.run(command, Map.of());
    assertEquals(0, result.exitCode(), result::toString);
  }

  private Path store() {
    return directory.resolve("keys.p12");
  }

  private KeyStore open() throws IOException, GeneralSecurityException {
    return KeyStore.getInstance(store().toFile(), PASSWORD);
  }

  private static void writePem(Path file, String kind, byte[] bytes) throws IOException {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
    Files.writeString(
        file, "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(kind, text, kind));
  }
}
