package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.lane.TimeLimit;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.Dialer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS context built from one set of SSL config properties. It creates the SslHandlers for the
 * connections that use those properties. Thread-safe.
 */
public final class TlsContext {
  private static final Logger log = LoggerFactory.getLogger(TlsContext.class);

  /** The minimum interval between checks for changed store files. */
  private static final long RELOAD_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long a connection between servers waits for a reload before it uses the old stores. The
   * first one after a renewal is often part of an election, which fails if the event loop is held
   * up.
   */
  private static final long PEER_RELOAD_WAIT_MS = 500;

  /**
   * The TLS implementations for one version of the store files.
   *
   * @param boringSsl null if every connection uses the JDK
   */
  private record Providers(JdkTlsContext jdk, @Nullable BoringSslContext boringSsl) {}

  /** What a context is used for, which decides how its stores are checked. */
  private enum Role {
    CLIENT,
    UNVERIFIED_CLIENT,
    SERVER,
    /** Server and client of the connections between the servers of a cluster. */
    PEER
  }

  private final TlsSettings settings;
  private final Role role;
  private final KeyStoreChangeDetector changeDetector;

  /** The name of this TLS context in log messages; null if the context never uses BoringSSL. */
  private final @Nullable String endpoint;

  private volatile Providers providers;

  private TlsContext(TlsSettings settings, Role role, @Nullable String endpoint) {
    TlsProvider.checkProperty();
    this.settings = settings;
    this.role = role;
    this.endpoint = endpoint;
    this.changeDetector = new KeyStoreChangeDetector(settings, RELOAD_CHECK_NANOS);
    JdkTlsContext jdk = load();
    checkProtocolsAndCiphers(jdk.sslContext());
    // The default suites cover every type of key, so most starts need no test handshake.
    boolean restricted =
        !settings.cipherSuites().isEmpty()
            || !(settings.protocols().isEmpty() || settings.protocols().contains("TLSv1.2"));
    if (serves() && restricted) {
      TlsChecks.checkServes(jdk);
    }
    this.providers = providersOf(jdk);
  }

  /**
   * Loads the key store and the trust store, for connections that use the JDK's TLS.
   *
   * @throws ConfigException with a one-line message that names the config property and any file
   *     involved
   */
  public static TlsContext open(TlsSettings settings) {
    return new TlsContext(settings, Role.CLIENT, null);
  }

  /** Like {@link #open}, but any server's certificate is accepted, as with Erlang's verify_none. */
  public static TlsContext openUnverified(TlsSettings settings) {
    return new TlsContext(settings, Role.UNVERIFIED_CLIENT, null);
  }

  /** Like {@link #open}, for a listening port. Also checks that a handshake is possible. */
  public static TlsContext openServer(TlsSettings settings) {
    return new TlsContext(settings, Role.SERVER, null);
  }

  /**
   * Like {@link #openServer}, for the ports that carry the servers' traffic. Their incoming
   * connections use BoringSSL if it loads and can follow the config exactly.
   *
   * @param endpoint names the listener in the log
   */
  public static TlsContext openPreferringBoringSsl(TlsSettings settings, String endpoint) {
    return new TlsContext(settings, Role.SERVER, endpoint);
  }

  /**
   * Like {@link #openPreferringBoringSsl}, for connections between the servers of a cluster. Store
   * files with which the servers would reject each other are not reloaded.
   *
   * @param endpoint null if the context is only for outgoing connections
   */
  public static TlsContext openForPeers(TlsSettings settings, @Nullable String endpoint) {
    return new TlsContext(settings, Role.PEER, endpoint);
  }

  /**
   * Checks that a port can change from this context to other settings.
   *
   * @throws ConfigException if it cannot
   */
  public void checkChange(TlsSettings settings) {
    checkChange(open(settings).providers.jdk(), /* oneAtATime= */ true);
  }

  private void checkChange(JdkTlsContext next, boolean oneAtATime) {
    if (serves()) {
      TlsChecks.checkServes(next);
    }
    TlsChecks.checkExpiry(providers.jdk(), next);
    if (role == Role.PEER) {
      TlsChecks.checkPeers(providers.jdk(), next, oneAtATime);
    }
  }

  /** Reads the certificates that a port with these settings presents. */
  public static List<X509Certificate> certificates(TlsSettings settings) {
    return KeyStoreLoader.keyCertificates(settings.keys());
  }

  /** Returns, as PEM text, those trusted certificates that vouch for this side's own. */
  public String ownIssuers() {
    JdkTlsContext jdk = providers.jdk();
    return Stream.of(jdk.trustManager().getAcceptedIssuers())
        .filter(issuer -> TlsChecks.rejection(List.of(issuer), jdk) == null)
        .map(PemParser::format)
        .collect(Collectors.joining());
  }

  private boolean serves() {
    return role == Role.SERVER || role == Role.PEER;
  }

  private JdkTlsContext load() {
    JdkTlsContext jdk = SslContextFactory.create(settings);
    return role == Role.UNVERIFIED_CLIENT ? SslContextFactory.trustingAll(jdk) : jdk;
  }

  private Providers providersOf(JdkTlsContext jdk) {
    return new Providers(jdk, endpoint == null ? null : TlsProvider.tryBoringSsl(jdk, endpoint));
  }

  /**
   * Rejects unknown protocols and cipher suites at startup, because they would fail every
   * handshake.
   */
  private void checkProtocolsAndCiphers(SSLContext context) {
    SSLParameters supported = context.getSupportedSSLParameters();
    check("protocol", settings.protocols(), List.of(supported.getProtocols()));
    List<String> usable = List.of(supported.getCipherSuites());
    List<String> suites = new ArrayList<>(settings.cipherSuites());
    List<String> disabled =
        suites.stream()
            .filter(suite -> !usable.contains(suite) && isKnown(context, suite))
            .toList();
    suites.removeAll(disabled);
    check("cipher suite", suites, usable);
    // A newer Java disables more, which must not stop a server that has other suites.
    if (!disabled.isEmpty()) {
      log.warn(
          "Java's jdk.tls.disabledAlgorithms disables configured cipher suites key={} suites={}",
          settings.keys().key(),
          disabled);
    }
  }

  private static boolean isKnown(SSLContext context, String suite) {
    try {
      context.createSSLEngine().setEnabledCipherSuites(new String[] {suite});
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private void check(String kind, List<String> configured, List<String> supported) {
    for (String name : configured) {
      if (!supported.contains(name)) {
        throw new ConfigException(
            settings.keys().key()
                + ": unknown "
                + kind
                + " "
                + name
                + " (known: "
                + supported
                + ")");
      }
    }
  }

  /** Creates the first TLS handler of an incoming connection. */
  ChannelHandler newAcceptHandler(Channel channel) {
    Providers now = current();
    return now.boringSsl() == null && !(now.jdk().keyManager() instanceof ServerNameKeyManager)
        ? newServerHandler(channel, null)
        : new ClientHelloHandler(this);
  }

  /**
   * Creates the SslHandler for an incoming connection.
   *
   * @param hello what the client offers; null if that is unknown, which selects the JDK
   */
  SslHandler newServerHandler(Channel channel, @Nullable ClientHello hello) {
    String host =
        channel.remoteAddress() instanceof InetSocketAddress remote && remote.getAddress() != null
            ? remote.getAddress().getHostAddress()
            : "";
    Providers now = providers;
    return now.boringSsl() == null
        ? now.jdk().newServerHandler(host, hello)
        : now.boringSsl().newServerHandler(channel.alloc(), host, hello);
  }

  /**
   * Creates the SslHandler for an outgoing connection. It always uses the JDK, because the server's
   * key is not known in advance, and BoringSSL cannot verify every type.
   *
   * @param host the server's host name or address
   */
  public SslHandler newClientHandler(String host, int port) {
    return current().jdk().newClientHandler(host, port);
  }

  /** Returns an {@code SSLContext} that uses the most recently loaded key store and trust store. */
  public SSLContext sslContext() {
    return current().jdk().sslContext();
  }

  /** Opens a blocking TLS socket, without a time limit. */
  public Socket socket(String host, int port) throws IOException {
    return secure(Dialer.socket(host, port, 0), host, port);
  }

  /** Starts TLS as the client on a connected socket, which is closed with the result. */
  public Socket secure(Socket plain, String host, int port) throws IOException {
    JdkTlsContext jdk = current().jdk().forHost(host);
    SSLSocket socket =
        (SSLSocket) jdk.sslContext().getSocketFactory().createSocket(plain, host, port, true);
    socket.setSSLParameters(jdk.configure(socket.getSSLParameters(), /* asClient= */ true));
    return socket;
  }

  /** Like {@link #secure}, with the JVM's own stores ({@code javax.net.ssl.*}). */
  public static Socket secureByDefault(Socket plain, String host, int port) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            ((SSLSocketFactory) SSLSocketFactory.getDefault())
                .createSocket(plain, host, port, true);
    if (host.contains("_")) {
      // See JdkTlsContext.forHost. This call completes the handshake, before any data is sent.
      socket.startHandshake();
      X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      try {
        if (!ZkHostnameVerifier.matches(certificate, host, /* lenient= */ true)) {
          throw new SSLPeerUnverifiedException("The certificate does not match the host " + host);
        }
      } catch (CertificateParsingException e) {
        throw new SSLException(e);
      }
    } else {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      socket.setSSLParameters(parameters);
    }
    return socket;
  }

  /** Returns the channel security for a client's outgoing connections. */
  public ChannelSecurityInitializer clientSecurity() {
    return new ChannelSecurityInitializer() {
      @Override
      public void onAccepted(Channel channel) {}

      @Override
      public void onConnecting(Channel channel, InetSocketAddress address) {
        connect(channel, address.getHostString(), address.getPort());
      }
    };
  }

  /**
   * Appends the TLS handlers to an outgoing connection's pipeline. A failed handshake is logged and
   * closes the connection.
   *
   * @param host the server's host name or address
   */
  public void connect(Channel channel, String host, int port) {
    channel
        .pipeline()
        .addLast(newClientHandler(host, port))
        .addLast(new TlsHandshakeMonitor(TlsHandshakeListener.NO_OP));
  }

  private Providers current() {
    if (settings.reloads() && changeDetector.haveChanged()) {
      if (role == Role.PEER) {
        TimeLimit.runOrDetach(PEER_RELOAD_WAIT_MS, this::reload);
      } else {
        reload();
      }
    }
    return providers;
  }

  private synchronized void reload() {
    try {
      BoringSslContext replaced = providers.boringSsl();
      JdkTlsContext jdk = load();
      // Files are often replaced on all servers at once, with a new CA.
      checkChange(jdk, /* oneAtATime= */ false);
      providers = providersOf(jdk);
      if (replaced != null) {
        replaced.close();
      }
      log.info("Reloaded the TLS key store and trust store files={}", changeDetector);
    } catch (RuntimeException e) {
      log.error(
          "Failed to reload the changed TLS stores, continuing with the old ones. Correct the files before the next restart: {}",
          e instanceof ConfigException ? e.getMessage() : e.toString());
    }
  }
}
