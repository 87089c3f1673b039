package io.castellan.server.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSslContextOption;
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
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The BoringSSL counterpart of a {@link JdkTlsContext}, for the incoming connections of a listener
 * that does not ask for client certificates. Thread-safe.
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

  /** The JDK's session timeout. */
  private static final int SESSION_TIMEOUT_SECONDS = 24 * 60 * 60;

  private record Identity(PrivateKey key, List<X509Certificate> chain, BoringSslKeyType type) {}

  private final JdkTlsContext jdk;
  private final BoringSslKeyType keyType;
  private final BoringSslParameters parameters;
  private final SslContext server;
  private final Cleaner.Cleanable release;

  /** Guarded by this object's monitor, because a freed context must not create engines. */
  private boolean closed;

  private BoringSslContext(
      JdkTlsContext jdk,
      BoringSslKeyType keyType,
      BoringSslParameters parameters,
      SslContext server) {
    this.jdk = jdk;
    this.keyType = keyType;
    this.parameters = parameters;
    this.server = server;
    this.release = CLEANER.register(this, () -> ReferenceCountUtil.release(server));
  }

  /**
   * Creates the context. The native library must be loaded.
   *
   * @throws BoringSslUnusableException if BoringSSL cannot apply every setting of the config
   */
  static BoringSslContext create(JdkTlsContext jdk) throws BoringSslUnusableException {
    Identity identity = identity(jdk);
    ByteBuffer helloRecord = BoringSslParameters.firstRecordOf(jdk.newClientEngine("", 0));
    ClientHello hello = BoringSslParameters.parse(helloRecord);
    SSLEngine defaults = jdk.sslContext().createSSLEngine();
    defaults.setUseClientMode(false);
    boolean explicitSuites = !jdk.settings().cipherSuites().isEmpty();
    BoringSslParameters parameters =
        BoringSslParameters.of(jdk.newServerEngine(""), defaults, explicitSuites, hello);

    SslContext server = null;
    try {
      server =
          SslContextBuilder.forServer(new FixedKeyManager(identity.key(), identity.chain()))
              .sslProvider(SslProvider.OPENSSL_REFCNT)
              // Never consulted, but Netty would otherwise load the JVM's trust store.
              .trustManager(jdk.trustManager())
              .protocols(parameters.protocols())
              .ciphers(parameters.cipherSuites())
              .sessionCacheSize(MAX_CACHED_SESSIONS)
              .sessionTimeout(SESSION_TIMEOUT_SECONDS)
              .option(OpenSslContextOption.GROUPS, parameters.groups().toArray(String[]::new))
              .build();
      checkKeyWithTestHandshake(server, helloRecord);
      return new BoringSslContext(jdk, identity.type(), parameters, server);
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
    BoringSslKeyType type = BoringSslKeyType.of(chain.get(0));
    if (type == null) {
      throw new BoringSslUnusableException(
          "the key of the certificate ["
              + chain.get(0).getSubjectX500Principal().getName()
              + "] is neither RSA with 2048 to 8192 bits, nor P-256, nor P-384");
    }
    return new Identity(key, chain, type);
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
    SSLEngine engine =
        hello != null && parameters.canNegotiate(hello, keyType)
            ? newEngine(allocator, host)
            : null;
    return engine == null ? jdk.newServerHandler(host, hello) : new BoringSslServerHandler(engine);
  }

  /** Returns null if a reload has just closed this context. */
  private synchronized @Nullable SSLEngine newEngine(ByteBufAllocator allocator, String host) {
    // Unlike the engine from newEngine, a handler's engine decrypts several records in one call.
    return closed ? null : server.newHandler(allocator, host, 0).engine();
  }

  @Override
  public synchronized void close() {
    closed = true;
    release.clean();
  }
}
