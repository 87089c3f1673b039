package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsSettings.ClientCertificates;
import io.castellan.server.config.TlsStore;
import io.castellan.testing.Await;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.AlgorithmParameters;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every kind of key store loads, and that each config error is reported in one line.
 */
class TlsContextTest {
  private static final TlsStore NONE = new TlsStore("ssl.trustStore", "", "", "", "", "", "");

  @TempDir private static Path directory;
  private static Path p12 = Path.of("");

  @BeforeAll
  static void makeKeys() throws Exception {
    p12 =
        TestKeyStoreGenerator.make(
            directory.resolve("own.p12"),
            "CN=own.example.org",
            "dns:*.example.org,dns:a.example.com,ip:10.0.0.1");
  }

  private static TlsStore keys(Path file, String type, String password) {
    return new TlsStore("ssl.keyStore", file.toString(), type, password, "", "", "");
  }

  private static TlsSettings settings(TlsStore keys, TlsStore trust, String... protocols) {
    return new TlsSettings(
        keys,
        trust,
        List.of(protocols),
        List.of(),
        ClientCertificates.NONE,
        new TlsSettings.Names(true, false, false),
        new TlsSettings.Revocation(false, false),
        true);
  }

  private static Path jks() throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    KeyStore sourceStore = TestKeyStoreGenerator.open(p12);
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    store.setKeyEntry(
        TestKeyStoreGenerator.ALIAS,
        sourceStore.getKey(TestKeyStoreGenerator.ALIAS, password),
        password,
        sourceStore.getCertificateChain(TestKeyStoreGenerator.ALIAS));
    Path file = directory.resolve("own.jks");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, password);
    }
    return file;
  }

  private static String block(String kind, byte[] bytes) {
    String text = Base64.getMimeEncoder().encodeToString(bytes);
    return "-----BEGIN " + kind + "-----\n" + text + "\n-----END " + kind + "-----\n";
  }

  private static Path pem(String password) throws Exception {
    KeyStore sourceStore = TestKeyStoreGenerator.open(p12);
    byte[] key =
        sourceStore
            .getKey(TestKeyStoreGenerator.ALIAS, TestKeyStoreGenerator.PASSWORD.toCharArray())
            .getEncoded();
    String text = block("PRIVATE KEY", key);
    if (!password.isEmpty()) {
      String scheme = "PBEWithSHA1AndDESede";
      Cipher cipher = Cipher.getInstance(scheme);
      cipher.init(
          Cipher.ENCRYPT_MODE,
          SecretKeyFactory.getInstance(scheme)
              .generateSecret(new PBEKeySpec(password.toCharArray())));
      AlgorithmParameters parameters = cipher.getParameters();
      text =
          block(
              "ENCRYPTED PRIVATE KEY",
              new EncryptedPrivateKeyInfo(parameters, cipher.doFinal(key)).getEncoded());
    }
    text = "a word before\n" + text;
    text +=
        block("CERTIFICATE", sourceStore.getCertificate(TestKeyStoreGenerator.ALIAS).getEncoded());
    return Files.writeString(directory.resolve("own" + password + ".pem"), text);
  }

  @Test
  void loadsJksPkcs12AndPemStores() throws Exception {
    TlsStore trust = new TlsStore("t", pem("").toString(), "", "", "", "", "");
    TlsSettings client = settings(NONE, trust);

    for (TlsStore keys :
        List.of(
            keys(p12, "", TestKeyStoreGenerator.PASSWORD),
            keys(p12, "PKCS12", TestKeyStoreGenerator.PASSWORD),
            keys(jks(), "", TestKeyStoreGenerator.PASSWORD),
            keys(pem(""), "", ""),
            keys(pem("secret"), "PEM", "secret"))) {
      assertTrue(
          InMemoryTlsHandshake.succeeds(settings(keys, NONE), client, "host.example.org"),
          keys::toString);
    }
  }

  @Test
  void rejectsCertificateOfAnotherHost() throws Exception {
    TlsSettings server = settings(keys(p12, "", TestKeyStoreGenerator.PASSWORD), NONE);
    TlsSettings client = settings(NONE, new TlsStore("t", pem("").toString(), "", "", "", "", ""));

    assertTrue(InMemoryTlsHandshake.succeeds(server, client, "10.0.0.1"));
    assertFalse(InMemoryTlsHandshake.succeeds(server, client, "10.0.0.2"));
    assertFalse(InMemoryTlsHandshake.succeeds(server, client, "example.org"));
  }

  @Test
  void matchesWildcardAndIpAlternativeNames() throws Exception {
    X509Certificate certificate =
        (X509Certificate)
            TestKeyStoreGenerator.open(p12).getCertificate(TestKeyStoreGenerator.ALIAS);

    for (String host : List.of("a.example.org", "A.EXAMPLE.com", "a.example.com.", "10.0.0.1")) {
      assertTrue(ZkHostnameVerifier.matches(certificate, host, false), host);
    }
    for (String host : List.of("a.b.example.org", "example.org", "b.example.com", "10.0.0.10")) {
      assertFalse(ZkHostnameVerifier.matches(certificate, host, false), host);
    }
  }

  @Test
  void errorMessagesNameConfigPropertyAndStoreFile() throws Exception {
    Path missing = directory.resolve("missing.jks");
    Path noKey = Files.writeString(directory.resolve("empty.pem"), "nothing");

    assertRejected("ssl.keyStore.location: " + missing + " (no such file)", keys(missing, "", "x"));
    assertRejected("ssl.keyStore.location: " + p12 + " (wrong password)", keys(p12, "", "guess"));
    assertRejected(
        "ssl.keyStore.location: " + jks() + " (wrong password)", keys(jks(), "JKS", "guess"));
    assertRejected(
        "ssl.keyStore.location: " + pem("secret") + " (wrong password)",
        keys(pem("secret"), "", "guess"));
    assertRejected(
        "ssl.keyStore.location: "
            + noKey
            + " (no certificate found; a -----BEGIN CERTIFICATE----- block is required)",
        keys(noKey, "", ""));
    assertRejected(
        "ssl.keyStore.passwordPath: " + missing + " (no such file)",
        new TlsStore("ssl.keyStore", p12.toString(), "", "", missing.toString(), "", ""));
    ConfigException unknown =
        assertThrows(
            ConfigException.class,
            () ->
                TlsContext.open(
                    settings(keys(p12, "", TestKeyStoreGenerator.PASSWORD), NONE, "TLSv9")));
    assertTrue(
        String.valueOf(unknown.getMessage())
            .startsWith("ssl.keyStore: unknown protocol TLSv9 (known: "));
  }

  private static void assertRejected(String expected, TlsStore keys) {
    ConfigException error =
        assertThrows(ConfigException.class, () -> TlsContext.open(settings(keys, NONE)));
    assertEquals(expected, error.getMessage());
  }

  @Test
  @Tag("slow")
  void slowReloadDoesNotHoldUpAConnectionBetweenServers() throws Exception {
    Path file = pem("");
    TlsStore store = keys(file, "", "");
    TlsContext context = TlsContext.openForPeers(settings(store, store), null);
    SSLContext old = context.sslContext();
    Files.setLastModifiedTime(file, FileTime.fromMillis(1));
    // Sleep to pass the interval between checks of the files.
    TimeUnit.MILLISECONDS.sleep(1_100);

    // A reload needs this monitor.
    synchronized (context) {
      assertSame(old, context.sslContext());
    }

    Await.until("the reload", () -> !old.equals(context.sslContext()));
  }

  @Test
  void modifiedKeyStoreFileIsReportedAsChangedOnlyOnce() throws Exception {
    Path file = Files.writeString(directory.resolve("watched.pem"), "one");
    KeyStoreChangeDetector changeDetector =
        new KeyStoreChangeDetector(settings(keys(file, "", ""), NONE), 0);

    assertFalse(changeDetector.haveChanged());
    Files.setLastModifiedTime(file, FileTime.fromMillis(1));
    assertTrue(changeDetector.haveChanged());
    assertFalse(changeDetector.haveChanged());
  }
}
