package io.castellan.server.tls;

import io.castellan.server.config.TlsSettings;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager that validates the certificate chain like the JDK and verifies the peer's host
 * like Apache ZooKeeper's ZKTrustManager. The certificate may match either the host name or the IP
 * address to which that name resolves. If the peer is known only by its IP address, the host name
 * is checked only if reverse DNS lookups are allowed. Runs as a delegated handshake task, so it may
 * block on DNS.
 */
final class HostVerifyingTrustManager extends X509ExtendedTrustManager {
  private final X509ExtendedTrustManager delegate;
  private final TlsSettings.Names names;

  HostVerifyingTrustManager(X509ExtendedTrustManager delegate, TlsSettings.Names names) {
    this.delegate = delegate;
    this.names = names;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    delegate.checkClientTrusted(chain, type, engine);
    if (names.ofClients()) {
      checkName(chain[0], engine.getPeerHost());
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    delegate.checkServerTrusted(chain, type, engine);
    if (names.ofServers()) {
      checkName(chain[0], engine.getPeerHost());
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    delegate.checkServerTrusted(chain, type, socket);
    if (names.ofServers()) {
      SSLSession session = socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null;
      checkName(chain[0], session == null ? null : session.getPeerHost());
    }
  }

  private void checkName(X509Certificate certificate, @Nullable String host)
      throws CertificateException {
    if (host == null) {
      throw new CertificateException(
          "Cannot verify the certificate, because the peer's host is unknown");
    }
    boolean lenient = names.rules() != TlsSettings.NameRules.ZOOKEEPER;
    if (ZkHostnameVerifier.matches(certificate, host, lenient)) {
      return;
    }
    boolean isAddress = NetUtil.createByteArrayFromIpAddressString(host) != null;
    boolean skipped = isAddress && !names.lookedUp();
    // The JDK's rules do not trust DNS: the certificate must have the name itself.
    String resolvedHost =
        skipped || names.rules() == TlsSettings.NameRules.JDK ? host : lookUp(host, isAddress);
    if (resolvedHost.equals(host)
        || !ZkHostnameVerifier.matches(certificate, resolvedHost, lenient)) {
      throw new CertificateException(
          "The certificate of "
              + certificate.getSubjectX500Principal().getName()
              + " does not match the host "
              + host
              + (resolvedHost.equals(host) ? "" : " or " + resolvedHost)
              + (skipped ? " (reverse DNS lookup is off, see ssl.allowReverseDnsLookup)" : ""));
    }
  }

  /**
   * Resolves an address to its name or a name to its address. Returns the host unchanged if that
   * fails.
   */
  private static String lookUp(String host, boolean isAddress) {
    try {
      InetAddress address = InetAddress.getByName(host);
      return isAddress ? address.getCanonicalHostName() : address.getHostAddress();
    } catch (UnknownHostException unknown) {
      return host;
    }
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return delegate.getAcceptedIssuers();
  }

  // The overloads below, which take no SSLEngine, are never called, because incoming connections
  // always use an SSLEngine.

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    throw new CertificateException("Hostname verification requires an SSLEngine");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("Hostname verification requires an SSLEngine");
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("Hostname verification requires an SSLEngine");
  }
}
