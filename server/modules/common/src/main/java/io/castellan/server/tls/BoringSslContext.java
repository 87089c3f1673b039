package io.castellan.server.tls;

import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsSettings.ClientCertificates;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The BoringSSL counterpart of a {@link JdkTlsContext}. It presents the same certificate and leaves
 * every trust decision to the same trust manager. Thread-safe.
 *
 * <p>Its native memory is freed when it has been closed or garbage collected, and its last
 * connection has ended.
 */
final class BoringSslContext implements AutoCloseable {
  private static final Cleaner CLEANER = Cleaner.create();

  /**
   * Bounds the native memory of cached sessions. TLS 1.3 clients hold their sessions in tickets.
   */
  private static final int MAX_CACHED_SESSIONS = 1024;

  /** The JDK's limits: {@code jdk.tls.maxHandshakeMessageSize} and the session timeout. */
  private static final int MAX_CERTIFICATE_CHAIN_BYTES = 32 * 1024;

  private static final int SESSION_TIMEOUT_SECONDS = 24 * 60 * 60;

  private record Identity(PrivateKey key, List<X509Certificate> chain, BoringSslKeyType type) {}

  private final JdkTlsContext jdk;
  private final BoringSslKeyType keyType;
  private final BoringSslParameters serverParameters;
  private final SslContext server;
  private final SslContext client;
  private final Cleaner.Cleanable release;
  private final JdkTlsPeers jdkPeers = new JdkTlsPeers();

  /** Guarded by this object's monitor, because a freed context must not create engines. */
  private boolean closed;

  private BoringSslContext(
      JdkTlsContext jdk,
      BoringSslKeyType keyType,
      BoringSslParameters serverParameters,
      SslContext server,
      SslContext client) {
    this.jdk = jdk;
    this.keyType = keyType;
    this.serverParameters = serverParameters;
    this.server = server;
    this.client = client;
    this.release =
        CLEANER.register(
            this,
            () -> {
              ReferenceCountUtil.release(server);
              ReferenceCountUtil.release(client);
            });
  }

  /**
   * Creates the context. The native library must be loaded.
   *
   * @throws BoringSslUnusableException if BoringSSL cannot apply every setting of the config
   */
  static BoringSslContext create(JdkTlsContext jdk) throws BoringSslUnusableException {
    TlsSettings settings = jdk.settings();
    Identity identity = identity(jdk);
    checkClientCertificates(jdk);
    ByteBuffer helloRecord = BoringSslParameters.firstRecordOf(jdk.newClientEngine("", 0));
    ClientHello hello = BoringSslParameters.parse(helloRecord);
    SSLEngine defaults = jdk.sslContext().createSSLEngine();
    defaults.setUseClientMode(false);
    boolean explicitSuites = !settings.cipherSuites().isEmpty();
    BoringSslParameters serverParameters =
        BoringSslParameters.of(jdk.newServerEngine(""), defaults, explicitSuites, hello);
    BoringSslParameters clientParameters =
        BoringSslParameters.of(jdk.newClientEngine("", 0), defaults, explicitSuites, hello);

    FixedKeyManager keys = new FixedKeyManager(identity.key(), identity.chain());
    SslContext server = null;
    try {
      boolean needsCertificate = settings.clientCertificates() == ClientCertificates.NEEDED;
      server =
          configure(SslContextBuilder.forServer(keys), jdk, serverParameters)
              .clientAuth(needsCertificate ? ClientAuth.REQUIRE : ClientAuth.NONE)
              .build();
      checkKeyWithTestHandshake(server, helloRecord);
      SslContext client =
          configure(SslContextBuilder.forClient().keyManager(keys), jdk, clientParameters)
              .endpointIdentificationAlgorithm(jdk.endpointIdentification(/* ofServers= */ true))
              .build();
      return new BoringSslContext(jdk, identity.type(), serverParameters, server, client);
    } catch (SSLException | RuntimeException e) {
      ReferenceCountUtil.release(server);
      throw new BoringSslUnusableException("BoringSSL rejects the config (" + e.getMessage() + ")");
    }
  }

  /**
   * Returns the key store's only key. The JDK chooses among several keys by the client's server
   * name, signature schemes and cipher suites, which Netty's engine does not fully report.
   */
  private static Identity identity(JdkTlsContext jdk) throws BoringSslUnusableException {
    X509KeyManager keys = jdk.keyManager();
    List<String> aliases = jdk.aliases();
    if (keys == null || aliases.size() != 1) {
      throw new BoringSslUnusableException(
          "the key store has " + aliases.size() + " usable keys instead of one");
    }
    PrivateKey key = keys.getPrivateKey(aliases.get(0));
    if (key == null || key.getEncoded() == null) {
      throw new BoringSslUnusableException("the private key cannot be exported from its store");
    }
    List<X509Certificate> chain = List.of(keys.getCertificateChain(aliases.get(0)));
    BoringSslKeyType type = supportedType(chain.get(0));
    checkSignatureAlgorithms(chain);
    return new Identity(key, chain, type);
  }

  /**
   * With Netty's engine, the JDK's trust manager accepts only RSA and ECDSA signatures on
   * certificates. The other servers of the cluster usually have the same issuer as this one.
   */
  private static void checkSignatureAlgorithms(List<X509Certificate> chain)
      throws BoringSslUnusableException {
    for (X509Certificate certificate : chain) {
      if (!certificate.getSigAlgName().matches(".*with(RSA|ECDSA)|RSASSA-PSS")) {
        throw new BoringSslUnusableException(
            "the certificate [%s] is signed with %s"
                .formatted(
                    certificate.getSubjectX500Principal().getName(), certificate.getSigAlgName()));
      }
    }
  }

  private static BoringSslKeyType supportedType(X509Certificate certificate)
      throws BoringSslUnusableException {
    BoringSslKeyType type = BoringSslKeyType.of(certificate);
    if (type == null) {
      throw new BoringSslUnusableException(
          "the key of the certificate ["
              + certificate.getSubjectX500Principal().getName()
              + "] is neither RSA with 2048 to 8192 bits, nor P-256, nor P-384");
    }
    return type;
  }

  /**
   * A client whose certificate BoringSSL cannot verify presents none, and its ClientHello does not
   * reveal that in advance. Where certificates are optional, it would silently lose its principal.
   * Where they are required, its handshake fails, and many clients report that to the application
   * instead of retrying. Mutual TLS therefore uses BoringSSL only on request, and only if the trust
   * store has no such key. {@link JdkTlsPeers} then handles the remaining clients.
   */
  private static void checkClientCertificates(JdkTlsContext jdk) throws BoringSslUnusableException {
    ClientCertificates mode = jdk.settings().clientCertificates();
    if (mode == ClientCertificates.WANTED) {
      throw new BoringSslUnusableException("client certificates are optional");
    }
    if (mode == ClientCertificates.NEEDED && jdk.settings().trust().isGiven()) {
      for (X509Certificate issuer : jdk.trustManager().getAcceptedIssuers()) {
        supportedType(issuer);
      }
    }
    if (mode == ClientCertificates.NEEDED && !TlsProvider.isBoringSslRequested()) {
      throw new BoringSslUnusableException(
          "client certificates are required and -D" + TlsProvider.PROPERTY + " is not boringssl");
    }
  }

  private static SslContextBuilder configure(
      SslContextBuilder builder, JdkTlsContext jdk, BoringSslParameters parameters) {
    return builder
        .sslProvider(SslProvider.OPENSSL_REFCNT)
        .trustManager(jdk.trustManager())
        .protocols(parameters.protocols())
        .ciphers(parameters.cipherSuites())
        .sessionCacheSize(MAX_CACHED_SESSIONS)
        .sessionTimeout(SESSION_TIMEOUT_SECONDS)
        .option(OpenSslContextOption.GROUPS, parameters.groups().toArray(String[]::new))
        .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_CERTIFICATE_CHAIN_BYTES);
  }

  /** Starts a handshake in memory, because BoringSSL parses the key and certificates only then. */
  private static void checkKeyWithTestHandshake(SslContext server, ByteBuffer helloRecord)
      throws SSLException {
    SslHandler handler = server.newHandler(ByteBufAllocator.DEFAULT);
    EmbeddedChannel channel = new EmbeddedChannel(handler);
    try {
      channel.writeInbound(Unpooled.wrappedBuffer(helloRecord));
      if (handler.handshakeFuture().cause() != null) {
        throw new SSLException(handler.handshakeFuture().cause());
      }
    } finally {
      channel.pipeline().remove(handler);
      channel.releaseOutbound();
      channel.close();
    }
  }

  /**
   * Creates the handler for an incoming connection. It uses the JDK if the client needs that, or if
   * the handshake cannot succeed, so that both providers log the same error.
   *
   * @param hello null if the connection does not begin with a ClientHello in one record
   */
  SslHandler newServerHandler(
      ByteBufAllocator allocator, String host, @Nullable ClientHello hello) {
    if (hello == null || !serverParameters.canNegotiate(hello, keyType)) {
      return jdk.newServerHandler(host);
    }
    SSLEngine engine = jdkPeers.shouldUseJdk(host) ? null : newEngine(server, allocator, host, 0);
    if (engine == null) {
      return jdkPeers.trackJdkHandshake(host, jdk.newServerHandler(host));
    }
    String identification = jdk.endpointIdentification(/* ofServers= */ false);
    if (identification != null) {
      SSLParameters parameters = new SSLParameters();
      parameters.setEndpointIdentificationAlgorithm(identification);
      parameters.setNeedClientAuth(engine.getNeedClientAuth());
      parameters.setUseCipherSuitesOrder(true);
      engine.setSSLParameters(parameters);
    }
    return jdkPeers.trackBoringSslHandshake(
        host, new BoringSslServerHandler((ReferenceCountedOpenSslEngine) engine));
  }

  /** Creates the handler for an outgoing connection. */
  SslHandler newClientHandler(ByteBufAllocator allocator, String host, int port) {
    String peer = host + ":" + port;
    // Only the JDK uses the OCSP responses that a server staples to its certificates.
    boolean needsJdk = jdk.settings().revocation().byQuestion() || jdkPeers.shouldUseJdk(peer);
    SSLEngine engine = needsJdk ? null : newEngine(client, allocator, host, port);
    return engine == null
        ? jdkPeers.trackJdkHandshake(peer, jdk.newClientHandler(host, port))
        : jdkPeers.trackBoringSslHandshake(
            peer, new SslHandler(engine, BlockingTaskThreadPools.cpu()));
  }

  /** Returns null if a reload has just closed this context. */
  private synchronized @Nullable SSLEngine newEngine(
      SslContext context, ByteBufAllocator allocator, String host, int port) {
    // Unlike the engine from newEngine, a handler's engine decrypts several records in one call.
    return closed ? null : context.newHandler(allocator, host, port).engine();
  }

  @Override
  public synchronized void close() {
    closed = true;
    release.clean();
  }
}
