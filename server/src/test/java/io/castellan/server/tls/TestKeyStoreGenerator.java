package io.castellan.server.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;

/** Creates test key stores with the JDK's keytool. */
public final class TestKeyStoreGenerator {
  /** The password of every generated key store. */
  public static final String PASSWORD = "changeit";

  static final String ALIAS = "own";

  private TestKeyStoreGenerator() {}

  /**
   * Creates a PKCS #12 store with one key and a self-signed certificate.
   *
   * @param names the subject alternative names in keytool's notation, such as {@code
   *     dns:localhost}; empty for none
   */
  public static Path make(Path file, String subject, String names) throws Exception {
    List<String> command =
        new java.util.ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-genkeypair",
                "-alias",
                ALIAS,
                "-keyalg",
                "EC",
                "-dname",
                subject,
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-keystore",
                file.toString()));
    if (!names.isEmpty()) {
      command.addAll(List.of("-ext", "SAN=" + names));
    }
    Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (keytool.waitFor() != 0) {
      throw new IllegalStateException(output);
    }
    return file;
  }

  static KeyStore open(Path file) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      store.load(in, PASSWORD.toCharArray());
    }
    return store;
  }
}
