package io.castellan.server.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.fuzz.FuzzTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;

/**
 * Fuzzes the PEM parser. The parser must not throw unchecked exceptions, because {@link
 * KeyStoreLoader} converts only checked exceptions into config errors.
 *
 * <p>An input is either PEM text or a binary description of one PEM block. In the binary form, the
 * first byte selects the label, such as CERTIFICATE, and the rest is the DER content.
 */
class PemFuzzTest implements FuzzTarget {
  private static final List<String> LABELS =
      List.of("CERTIFICATE", "PRIVATE KEY", "ENCRYPTED PRIVATE KEY");

  @Override
  public List<byte[]> seeds(Path directory) throws Exception {
    KeyStore store =
        TestKeyStoreGenerator.open(
            TestKeyStoreGenerator.make(directory.resolve("p12"), "CN=a", "dns:localhost"));
    byte[] certificate = store.getCertificate(TestKeyStoreGenerator.ALIAS).getEncoded();
    byte[] key =
        store
            .getKey(TestKeyStoreGenerator.ALIAS, TestKeyStoreGenerator.PASSWORD.toCharArray())
            .getEncoded();
    List<byte[]> seeds = new ArrayList<>();
    add(seeds, 0, certificate);
    add(seeds, 1, key);
    add(seeds, 2, encrypt(key));
    for (String algorithm : List.of("RSA", "DSA", "Ed25519")) {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      generator.initialize(algorithm.equals("Ed25519") ? 255 : 512);
      add(seeds, 1, generator.generateKeyPair().getPrivate().getEncoded());
    }
    String chain = block(LABELS.get(0), certificate).repeat(2);
    seeds.add(("Bag Attributes\n" + block(LABELS.get(1), key) + chain).getBytes(ISO_8859_1));
    return seeds;
  }

  private static void add(List<byte[]> seeds, int label, byte[] der) {
    seeds.add(ByteBuffer.allocate(1 + der.length).put((byte) label).put(der).array());
    seeds.add(block(LABELS.get(label), der).getBytes(ISO_8859_1));
  }

  private static byte[] encrypt(byte[] key) throws GeneralSecurityException, IOException {
    String scheme = "PBEWithSHA1AndDESede";
    Cipher cipher = Cipher.getInstance(scheme);
    cipher.init(
        Cipher.ENCRYPT_MODE,
        SecretKeyFactory.getInstance(scheme)
            .generateSecret(new PBEKeySpec(TestKeyStoreGenerator.PASSWORD.toCharArray())),
        new PBEParameterSpec(new byte[8], 1));
    return new EncryptedPrivateKeyInfo(cipher.getParameters(), cipher.doFinal(key)).getEncoded();
  }

  private static String block(String label, byte[] der) {
    String base64 = Base64.getMimeEncoder().encodeToString(der);
    return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
  }

  @Override
  public int mutations() {
    return 2000;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws GeneralSecurityException, IOException {
    String text = new String(input, ISO_8859_1);
    if (!text.isEmpty() && text.charAt(0) < LABELS.size()) {
      text = block(LABELS.get(text.charAt(0)), text.substring(1).getBytes(ISO_8859_1));
    }
    boolean hasCertificates = checkCertificates(text);
    return checkKey(text) || hasCertificates;
  }

  private static boolean checkCertificates(String text)
      throws GeneralSecurityException, IOException {
    List<X509Certificate> certificates;
    try {
      certificates = PemParser.certificates(text);
    } catch (IOException | GeneralSecurityException rejected) {
      return false;
    }
    StringBuilder again = new StringBuilder();
    for (X509Certificate certificate : certificates) {
      again.append(block(LABELS.get(0), certificate.getEncoded()));
    }
    assertEquals(certificates, PemParser.certificates(again.toString()));
    return true;
  }

  private static boolean checkKey(String text) throws GeneralSecurityException, IOException {
    PrivateKey key;
    try {
      key = PemParser.privateKey(text, TestKeyStoreGenerator.PASSWORD);
    } catch (IOException | GeneralSecurityException rejected) {
      return false;
    }
    assertEquals(key, PemParser.privateKey(block(LABELS.get(1), key.getEncoded()), ""));
    return true;
  }
}
