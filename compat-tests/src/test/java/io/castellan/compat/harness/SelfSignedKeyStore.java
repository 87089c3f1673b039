package io.castellan.compat.harness;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A private key and self-signed certificate, generated with the JDK's keytool, in the formats that
 * Apache's servers and clients read.
 *
 * @param keys the PKCS #12 key store, protected by {@link #PASSWORD}
 */
public record SelfSignedKeyStore(Path keys) {
  /** The password of all key stores and trust stores. */
  public static final String PASSWORD = "changeit";

  private static final String ALIAS = "own";

  /**
   * Generates a key and a self-signed certificate for localhost.
   *
   * @param name the common name
   */
  public static SelfSignedKeyStore generate(Path directory, String name) {
    return generate(directory, name, "dns:localhost,ip:127.0.0.1");
  }

  /**
   * Generates a key and a self-signed certificate for the given hosts.
   *
   * @param alternativeNames the hosts in keytool's format, such as {@code dns:a,ip:192.0.2.1}
   */
  public static SelfSignedKeyStore generate(Path directory, String name, String alternativeNames) {
    Path keys = directory.resolve(name + ".p12");
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
            "-J-XX:TieredStopAtLevel=1",
            "-J-XX:+UseSerialGC",
            // Every load of the store repeats these rounds of key derivation, by default 10,000.
            "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
            "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
            "-J-Dkeystore.pkcs12.macIterationCount=1",
            "-genkeypair",
            "-alias",
            ALIAS,
            "-keyalg",
            "EC",
            "-groupname",
            "secp256r1",
            "-dname",
            "CN=" + name,
            "-ext",
            "SAN=" + alternativeNames,
            "-validity",
            "30",
            "-storetype",
            "PKCS12",
            "-storepass",
            PASSWORD,
            "-keystore",
            keys.toString());
    try {
      Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (keytool.waitFor() != 0) {
        throw new IllegalStateException("keytool failed: " + output);
      }
      return new SelfSignedKeyStore(keys);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Writes a PKCS #12 trust store that contains the given certificates. */
  public static Path writeTrustStore(Path file, SelfSignedKeyStore... trusted) {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (SelfSignedKeyStore keyStore : trusted) {
        store.setCertificateEntry(
            String.valueOf(keyStore.keys.getFileName()), keyStore.open().getCertificate(ALIAS));
      }
      try (OutputStream out = Files.newOutputStream(file)) {
        store.store(out, PASSWORD.toCharArray());
      }
      return file;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Sends text over TLS and returns everything received until the server closes the connection.
   *
   * @param trust a trust store written by {@link #writeTrustStore}
   */
  public String sendOverTls(Path trust, int port, String text) throws IOException {
    try (Socket socket = context(trust).getSocketFactory().createSocket("localhost", port)) {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private SSLContext context(Path trust) {
    try {
      KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
      keyManagers.init(open(), PASSWORD.toCharArray());
      KeyStore store = KeyStore.getInstance(trust.toFile(), PASSWORD.toCharArray());
      TrustManagerFactory trustManagers = TrustManagerFactory.getInstance("PKIX");
      trustManagers.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Writes the key and certificate to one PEM file next to the key store. */
  public Path writePem() {
    try {
      KeyStore store = open();
      Certificate certificate = store.getCertificate(ALIAS);
      Path file = Path.of(keys.toString().replace(".p12", ".pem"));
      return Files.writeString(
          file,
          pemBlock("PRIVATE KEY", store.getKey(ALIAS, PASSWORD.toCharArray()).getEncoded())
              + pemBlock("CERTIFICATE", certificate.getEncoded()));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String pemBlock(String kind, byte[] bytes) {
    return "-----BEGIN "
        + kind
        + "-----\n"
        + Base64.getMimeEncoder().encodeToString(bytes)
        + "\n-----END "
        + kind
        + "-----\n";
  }

  private KeyStore open() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(keys)) {
      store.load(in, PASSWORD.toCharArray());
    }
    return store;
  }
}
