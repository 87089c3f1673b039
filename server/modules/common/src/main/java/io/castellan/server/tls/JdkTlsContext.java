package io.castellan.server.tls;

import io.castellan.server.config.TlsSettings;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The JDK's TLS implementation with the stores as they were loaded at one time.
 *
 * @param keyManager null if no key store is configured
 */
record JdkTlsContext(
    TlsSettings settings,
    SSLContext sslContext,
    @Nullable X509KeyManager keyManager,
    X509TrustManager trustManager) {

  static final List<String> KEY_TYPES = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS", "DSA");

  /** Returns the aliases of the usable keys. */
  List<String> aliases() {
    List<String> aliases = new ArrayList<>();
    for (String type : KEY_TYPES) {
      String[] ofType = keyManager == null ? null : keyManager.getServerAliases(type, null);
      aliases.addAll(ofType == null ? List.of() : List.of(ofType));
    }
    return aliases;
  }

  /** Returns the certificate chains of the usable keys. */
  List<X509Certificate[]> chains() {
    return keyManager == null
        ? List.of()
        : aliases().stream().map(keyManager::getCertificateChain).toList();
  }

  /**
   * Returns the context for connections to a host. The JDK refuses to match a name with an
   * underscore against any certificate, so such a name gets the same check from our own code.
   */
  JdkTlsContext forHost(String host) {
    return host.contains("_") && endpointIdentification(/* ofServers= */ true) != null
        ? SslContextFactory.withOwnNameCheck(this)
        : this;
  }

  SslHandler newServerHandler(String clientHost, @Nullable ClientHello hello) {
    SSLEngine engine = newServerEngine(clientHost);
    if (hello != null && keyManager instanceof ServerNameKeyManager) {
      ServerNameKeyManager.setServerName(engine, hello.serverName());
    }
    return new SslHandler(engine, BlockingTaskThreadPools.cpu());
  }

  SslHandler newClientHandler(String host, int port) {
    return new SslHandler(forHost(host).newClientEngine(host, port), BlockingTaskThreadPools.cpu());
  }

  SSLEngine newServerEngine(String clientHost) {
    SSLEngine engine = sslContext.createSSLEngine(clientHost, 0);
    engine.setUseClientMode(false);
    SSLParameters parameters = configure(engine.getSSLParameters(), /* asClient= */ false);
    switch (settings.clientCertificates()) {
      case NONE -> {}
      case WANTED -> parameters.setWantClientAuth(true);
      case NEEDED -> parameters.setNeedClientAuth(true);
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  SSLEngine newClientEngine(String host, int port) {
    SSLEngine engine = sslContext.createSSLEngine(host, port);
    engine.setUseClientMode(true);
    engine.setSSLParameters(configure(engine.getSSLParameters(), /* asClient= */ true));
    return engine;
  }

  /** Sets the configured protocols, cipher suites and hostname verification. */
  SSLParameters configure(SSLParameters parameters, boolean asClient) {
    String identification = endpointIdentification(asClient);
    if (identification != null) {
      parameters.setEndpointIdentificationAlgorithm(identification);
    }
    if (!settings.protocols().isEmpty()) {
      parameters.setProtocols(settings.protocols().toArray(String[]::new));
    }
    if (!settings.cipherSuites().isEmpty()) {
      parameters.setCipherSuites(settings.cipherSuites().toArray(String[]::new));
    }
    return parameters;
  }

  /**
   * Returns the endpoint identification algorithm with which the JDK's trust manager verifies the
   * host names of servers or of clients. Returns null if host names are not verified, or if a
   * {@link HostVerifyingTrustManager} verifies them instead.
   */
  @Nullable String endpointIdentification(boolean ofServers) {
    TlsSettings.Names names = settings.names();
    boolean verifies = ofServers ? names.ofServers() : names.ofClients();
    return verifies && !(trustManager instanceof HostVerifyingTrustManager) ? "HTTPS" : null;
  }
}
