package io.castellan.server.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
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

  private static void generateKeyPair(Path file, List<String> options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(
        List.of(
            "-J-XX:TieredStopAtLevel=1",
            "-J-XX:+UseSerialGC",
            "-genkeypair",
            "-storetype",
            "PKCS12"));
    // Every load of the store repeats these rounds of key derivation, 10,000 each by default.
    for (String part : List.of("keyPbe", "certPbe", "mac")) {
      command.add("-J-Dkeystore.pkcs12." + part + "IterationCount=1");
    }
    command.addAll(List.of("-storepass", PASSWORD, "-keystore", file.toString()));
    command.addAll(options);
    Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (keytool.waitFor() != 0) {
      throw new IllegalStateException(output);
    }
  }

  static KeyStore open(Path file) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(file)) {
      store.load(in, PASSWORD.toCharArray());
    }
    return store;
  }
}
