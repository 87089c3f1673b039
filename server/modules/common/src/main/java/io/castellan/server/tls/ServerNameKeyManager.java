package io.castellan.server.tls;

import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.StandardConstants;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Chooses among several keys by the host name that the client asks for (SNI). The JDK would do that
 * itself, but it fails the handshake if the name has an underscore, so the launcher makes it ignore
 * server names. Thread-safe.
 */
final class ServerNameKeyManager extends X509ExtendedKeyManager {
  private record Candidate(String keyType, String alias) {}

  private final X509ExtendedKeyManager keys;
  private final List<Candidate> candidates;

  /** The certificate of each candidate. The JDK decrypts the private key for every lookup. */
  private final List<X509Certificate> certificates;

  private ServerNameKeyManager(X509ExtendedKeyManager keys, List<Candidate> candidates) {
    this.keys = keys;
    this.candidates = candidates;
    this.certificates =
        candidates.stream().map(key -> keys.getCertificateChain(key.alias())[0]).toList();
  }

  static X509ExtendedKeyManager wrapIfSeveralKeys(X509ExtendedKeyManager keys) {
    List<Candidate> candidates = new ArrayList<>();
    for (String type : JdkTlsContext.KEY_TYPES) {
      String[] aliases = keys.getServerAliases(type, null);
      for (String alias : aliases == null ? new String[0] : aliases) {
        candidates.add(new Candidate(type, alias));
      }
    }
    return candidates.size() > 1 ? new ServerNameKeyManager(keys, candidates) : keys;
  }

  /** Stores the requested name in a server's engine, which has no other use for it. */
  static void setServerName(SSLEngine engine, String name) {
    SSLParameters parameters = engine.getSSLParameters();
    byte[] encoded = name.getBytes(StandardCharsets.US_ASCII);
    // SNIHostName rejects underscores.
    parameters.setServerNames(
        List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, encoded) {}));
    engine.setSSLParameters(parameters);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    List<SNIServerName> names = engine.getSSLParameters().getServerNames();
    if (names != null && !names.isEmpty()) {
      String name = new String(names.get(0).getEncoded(), StandardCharsets.US_ASCII);
      for (int i = 0; i < candidates.size(); i++) {
        if (candidates.get(i).keyType().equals(keyType) && isValidFor(certificates.get(i), name)) {
          return candidates.get(i).alias();
        }
      }
    }
    return keys.chooseEngineServerAlias(keyType, issuers, engine);
  }

  private static boolean isValidFor(X509Certificate certificate, String name) {
    try {
      certificate.checkValidity();
      return !name.isEmpty() && ZkHostnameVerifier.matches(certificate, name, /* lenient= */ true);
    } catch (CertificateException expiredOrMalformed) {
      return false;
    }
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
    return keys.chooseEngineClientAlias(keyTypes, issuers, engine);
  }

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return keys.chooseServerAlias(keyType, issuers, socket);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return keys.chooseClientAlias(keyTypes, issuers, socket);
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return keys.getServerAliases(keyType, issuers);
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return keys.getClientAliases(keyType, issuers);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return keys.getCertificateChain(alias);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return keys.getPrivateKey(alias);
  }
}
