package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsStore;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import javax.crypto.spec.PBEParameterSpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.security.auth.x500.X500Principal;

/**
 * Loads key stores and trust stores. Every problem is reported as a {@link ConfigException} that
 * names the config key and the file, and whose cause is a {@link KeyStoreException}.
 */
final class KeyStoreLoader {
  private static final String PEM = "PEM";
  private static final String ALIAS = "key";

  /** Bounds the heap that a wrong path can take. The JDK's own trust store has about 200 KiB. */
  private static final int MAX_FILE_BYTES = 16 << 20;

  private KeyStoreLoader() {}

  /** Returns the key managers that present this server's identity. */
  static KeyManager[] keyManagers(TlsStore store, KeyManagerFactory factory) {
    try {
      KeyStore keys = openKeys(store);
      char[] password = keyPassword(store).toCharArray();
      checkKeys(keys, password);
      makeKeysCheapToRead(keys, password);
      factory.init(keys, password);
      return factory.getKeyManagers();
    } catch (UnrecoverableKeyException e) {
      throw invalidStore(
          store,
          "cannot decrypt the private key; its password is wrong or differs from the store's");
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw invalidStore(store, reason(e));
    }
  }

  /**
   * Checks that each key belongs to its certificate. The JDK would only notice in every handshake.
   * Keys with another password are never used, but one key must be readable.
   */
  private static void checkKeys(KeyStore keys, char[] password) throws GeneralSecurityException {
    GeneralSecurityException unusable = new KeyStoreException("the store contains no private key");
    boolean usable = false;
    for (String alias : Collections.list(keys.aliases())) {
      try {
        if (keys.getKey(alias, password) instanceof PrivateKey key) {
          if (!(keys.getCertificate(alias) instanceof X509Certificate certificate)) {
            throw new KeyStoreException(
                "the private key has no certificate, or the store needs a password to read it");
          }
          KeyPairCheck.check(key, certificate);
          usable = true;
        }
      } catch (UnrecoverableKeyException e) {
        unusable = e;
      }
    }
    if (!usable) {
      throw unusable;
    }
  }

  /**
   * Encrypts the keys of a PKCS #12 store again, in memory only, with one round of key derivation.
   * The PKIX key manager decrypts the key for every handshake, and the usual 10,000 rounds cost
   * more than the handshake itself.
   */
  private static void makeKeysCheapToRead(KeyStore keys, char[] password) throws KeyStoreException {
    if (!keys.getProvider().getName().equals("SUN")) {
      // Leave the key stores of other security providers unchanged, because updating a key might
      // write to a hardware token.
      return;
    }
    var oneRound =
        new KeyStore.PasswordProtection(
            password, "PBEWithHmacSHA256AndAES_256", new PBEParameterSpec(new byte[8], 1));
    for (String alias : Collections.list(keys.aliases())) {
      try {
        if (keys.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
          KeyStore.Entry entry = keys.getEntry(alias, new KeyStore.PasswordProtection(password));
          keys.setEntry(alias, entry, oneRound);
        }
      } catch (GeneralSecurityException unchanged) {
        // Leave the key unchanged. Either the store is a JKS file, whose keys are already cheap to
        // decrypt, or this key has a different password.
      }
    }
  }

  /** Returns the certificates of the private keys in a store. */
  static List<X509Certificate> keyCertificates(TlsStore store) {
    try {
      KeyStore keys = openKeys(store);
      List<X509Certificate> certificates = new ArrayList<>();
      for (String alias : Collections.list(keys.aliases())) {
        if (keys.isKeyEntry(alias)
            && keys.getCertificate(alias) instanceof X509Certificate certificate) {
          certificates.add(certificate);
        }
      }
      return certificates;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw invalidStore(store, reason(e));
    }
  }

  /** Returns the private key of a store that must have exactly one. */
  static KeyStore.PrivateKeyEntry onlyKey(TlsStore store) {
    try {
      KeyStore keys = openKeys(store);
      char[] password = keyPassword(store).toCharArray();
      checkKeys(keys, password);
      List<String> aliases = new ArrayList<>();
      for (String alias : Collections.list(keys.aliases())) {
        if (keys.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
          aliases.add(alias);
        }
      }
      if (aliases.size() != 1) {
        throw new KeyStoreException("the store must have one key, but has " + aliases);
      }
      return (KeyStore.PrivateKeyEntry)
          keys.getEntry(aliases.get(0), new KeyStore.PasswordProtection(password));
    } catch (UnrecoverableKeyException e) {
      throw invalidStore(store, "the key's password is wrong or missing");
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw invalidStore(store, reason(e));
    }
  }

  private static KeyStore openKeys(TlsStore store) throws IOException, GeneralSecurityException {
    KeyStore keys =
        type(store).equals(PEM) ? fromPem(store, keyPassword(store)) : load(store, password(store));
    requireKey(store, keys);
    return keys;
  }

  private static String keyPassword(TlsStore store) {
    return store.keyPassword().isEmpty() ? password(store) : store.keyPassword();
  }

  private static void requireKey(TlsStore store, KeyStore keys) throws GeneralSecurityException {
    var aliases = keys.aliases();
    while (aliases.hasMoreElements()) {
      if (keys.isKeyEntry(aliases.nextElement())) {
        return;
      }
    }
    throw invalidStore(store, "the store contains no private key");
  }

  /** Loads the trusted certificates. */
  static KeyStore trustStore(TlsStore store) {
    try {
      KeyStore trusted =
          type(store).equals(PEM)
              ? trusting(PemParser.certificates(text(store)))
              : load(store, password(store));
      if (!hasCertificate(trusted)) {
        // Without a password, the JDK silently reads no certificates from a PKCS #12 file.
        throw invalidStore(
            store, "the store contains no certificate, or needs a password to read them");
      }
      return trusted;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw invalidStore(store, reason(e));
    }
  }

  static KeyStore trusting(List<X509Certificate> certificates)
      throws IOException, GeneralSecurityException {
    KeyStore trusted = empty();
    for (X509Certificate certificate : certificates) {
      trusted.setCertificateEntry("trusted-" + trusted.size(), certificate);
    }
    return trusted;
  }

  private static boolean hasCertificate(KeyStore store) throws KeyStoreException {
    for (String alias : Collections.list(store.aliases())) {
      if (store.getCertificate(alias) != null) {
        return true;
      }
    }
    return false;
  }

  private static KeyStore fromPem(TlsStore store, String password)
      throws IOException, GeneralSecurityException {
    String text = text(store);
    List<X509Certificate> chain = PemParser.certificates(text);
    for (int i = 1; i < chain.size(); i++) {
      if (!chain
          .get(i - 1)
          .getIssuerX500Principal()
          .equals(chain.get(i).getSubjectX500Principal())) {
        throw new KeyStoreException(
            "the chain is out of order; list the key's certificate first, then each one's issuer");
      }
    }
    StringBuilder others = new StringBuilder();
    for (String file : store.location().lines().skip(1).toList()) {
      others.append('\n').append(new String(read(file), StandardCharsets.ISO_8859_1));
    }
    if (others.indexOf("CERTIFICATE-----") >= 0) {
      addIntermediates(chain, PemParser.certificates(others.toString()));
    }
    KeyStore keys = empty();
    keys.setKeyEntry(
        ALIAS,
        PemParser.privateKey(text + others, password),
        password.toCharArray(),
        chain.toArray(Certificate[]::new));
    return keys;
  }

  /** Extends the chain towards its root, which clients have already. */
  private static void addIntermediates(
      List<X509Certificate> chain, List<X509Certificate> candidates) {
    for (int last = chain.size() - 1; last < chain.size(); last++) {
      X500Principal issuer = chain.get(last).getIssuerX500Principal();
      candidates.stream()
          .filter(ca -> ca.getSubjectX500Principal().equals(issuer))
          .filter(ca -> !ca.getIssuerX500Principal().equals(issuer) && !chain.contains(ca))
          .findFirst()
          .ifPresent(chain::add);
    }
  }

  private static KeyStore empty() throws IOException, GeneralSecurityException {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, null);
    return keys;
  }

  private static KeyStore load(TlsStore store, String password)
      throws IOException, GeneralSecurityException {
    byte[] content = read(store.location());
    KeyStore keys = KeyStore.getInstance(type(store));
    try {
      keys.load(new ByteArrayInputStream(content), password.toCharArray());
    } catch (IOException e) {
      if (!password.isEmpty()) {
        throw e;
      }
      // An empty password may also mean that none is given. Unencrypted certificates need none.
      keys = KeyStore.getInstance(type(store));
      keys.load(new ByteArrayInputStream(content), null);
    }
    return keys;
  }

  private static byte[] read(String location) throws IOException {
    Path file = Path.of(location);
    // Opening a named pipe would block forever. Configs of hardware tokens name /dev/null.
    if (Files.readAttributes(file, BasicFileAttributes.class).isOther()
        && !location.equals("/dev/null")) {
      throw new IOException("not a regular file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] content = in.readNBytes(MAX_FILE_BYTES + 1);
      if (content.length > MAX_FILE_BYTES) {
        throw new IOException("the file is larger than " + MAX_FILE_BYTES + " bytes");
      }
      return content;
    }
  }

  private static String text(TlsStore store) throws IOException {
    return store.pem().isEmpty()
        ? new String(
            read(store.location().lines().findFirst().orElse("")), StandardCharsets.ISO_8859_1)
        : store.pem();
  }

  /**
   * Returns the store type. If none is configured, it is inferred from the file extension, as in
   * Apache ZooKeeper.
   */
  private static String type(TlsStore store) {
    if (!store.pem().isEmpty()) {
      return PEM;
    }
    if (!store.type().isEmpty()) {
      return store.type().toUpperCase(Locale.ROOT);
    }
    String name = store.location().toLowerCase(Locale.ROOT);
    if (name.endsWith(".pem")) {
      return PEM;
    }
    // The JDK's JKS implementation also opens PKCS #12 files.
    return name.endsWith(".p12") || name.endsWith(".pfx") ? "PKCS12" : "JKS";
  }

  private static String password(TlsStore store) {
    if (store.passwordFile().isEmpty()) {
      return store.password();
    }
    try {
      return Files.readString(Path.of(store.passwordFile())).strip();
    } catch (IOException e) {
      throw unusable(
          store.key() + ".passwordPath: " + store.passwordFile() + " (" + reason(e) + ")");
    }
  }

  private static ConfigException invalidStore(TlsStore store, String reason) {
    // RabbitMQ's keys, such as ssl_options.certfile, name the file themselves.
    String key = store.key().endsWith("file") ? store.key() : store.key() + ".location";
    return unusable(
        store.pem().isEmpty()
            ? key + ": " + store.location().replace("\n", ", ") + " (" + reason + ")"
            : store.key() + ": " + reason);
  }

  private static ConfigException unusable(String message) {
    var failure = new ConfigException(message);
    failure.initCause(new KeyStoreException(message));
    return failure;
  }

  private static String reason(Exception e) {
    if (e instanceof NoSuchFileException) {
      return "no such file";
    }
    if (e instanceof AccessDeniedException) {
      return "permission denied";
    }
    if (e instanceof EOFException) {
      return "the file is empty or incomplete";
    }
    if (e.getCause() instanceof UnrecoverableKeyException) {
      return "wrong password";
    }
    String message = e.getMessage();
    return message == null ? e.getClass().getSimpleName() : message;
  }
}
