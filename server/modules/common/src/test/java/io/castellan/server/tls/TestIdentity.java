package io.castellan.server.tls;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Base64;

/** A private key and a certificate, which need not belong together. */
public record TestIdentity(PrivateKey key, X509Certificate certificate) {
  /** Creates a self-signed identity with the common name {@code my_host}. */
  public static TestIdentity create(Path directory, String keytoolOptions) throws Exception {
    Path file = Files.createTempDirectory(directory, "identity").resolve("store.p12");
    TestKeyStoreGenerator.addKey(file, "my_host", keytoolOptions);
    KeyStore store = TestKeyStoreGenerator.open(file);
    return new TestIdentity(
        (PrivateKey) store.getKey("my_host", TestKeyStoreGenerator.PASSWORD.toCharArray()),
        (X509Certificate) store.getCertificate("my_host"));
  }

  public TestIdentity withKeyOf(TestIdentity other) {
    return new TestIdentity(other.key, certificate);
  }

  public String certificatePem() {
    return PemParser.format(certificate);
  }

  public String pem() {
    return "-----BEGIN PRIVATE KEY-----\n"
        + Base64.getMimeEncoder().encodeToString(key.getEncoded())
        + "\n-----END PRIVATE KEY-----\n"
        + certificatePem();
  }

  Path write(Path file, String type, String password) throws Exception {
    if (type.equals("PEM")) {
      return Files.writeString(file, pem());
    }
    KeyStore store = KeyStore.getInstance(type);
    store.load(null, null);
    store.setKeyEntry("key", key, password.toCharArray(), new Certificate[] {certificate});
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, password.toCharArray());
    }
    return file;
  }
}
