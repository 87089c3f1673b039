package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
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
    List<String> options = new ArrayList<>(List.of("-alias", ALIAS, "-dname", subject));
    options.addAll(List.of("-keyalg", "EC"));
    if (!names.isEmpty()) {
      options.addAll(List.of("-ext", "SAN=" + names));
    }
    generateKeyPair(file, options);
    return file;
  }

  /**
   * Adds a key to a PKCS #12 store, with a certificate whose common name is the alias.
   *
   * @param options keytool's options, separated by spaces
   */
  static void addKey(Path file, String alias, String options) throws Exception {
    List<String> all = new ArrayList<>(List.of("-alias", alias, "-dname", "CN=" + alias));
    all.addAll(List.of(options.split(" ", -1)));
    generateKeyPair(file, all);
  }

  /** Runs keytool in this JVM, to which the POM exports it. A process would take half a second. */
  private static void generateKeyPair(Path file, List<String> options) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("-genkeypair", "-storetype", "PKCS12"));
    arguments.addAll(List.of("-storepass", PASSWORD, "-keystore", file.toString()));
    arguments.addAll(options);
    Class<?> keytool = Class.forName("sun.security.tools.keytool.Main");
    Object exitCode =
        keytool
            .getMethod("run", String[].class, PrintStream.class)
            .invoke(
                keytool.getConstructor().newInstance(),
                arguments.toArray(String[]::new),
                System.out);
    assertEquals(0, exitCode, () -> "keytool " + arguments);
  }

  static KeyStore open(Path file) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      store.load(in, PASSWORD.toCharArray());
    }
    return store;
  }
}
