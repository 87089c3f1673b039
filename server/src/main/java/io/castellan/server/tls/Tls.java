package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.net.ChannelSecurity;
import io.castellan.server.net.SlowTasks;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS as one set of keys of a configuration describes it: makes the handlers that go first into the
 * pipelines of its connections. For any thread.
 */
public final class Tls {
  private static final Logger log = LoggerFactory.getLogger(Tls.class);

  /** How often the files of stores are looked at, at most. */
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final TlsSettings settings;
  private final StoreFiles files;
  private volatile SSLContext context;

  private Tls(TlsSettings settings, StoreFiles files, SSLContext context) {
    this.settings = settings;
    this.files = files;
    this.context = context;
  }

  /**
   * Reads the stores.
   *
   * @throws ConfigException in one line that names the key, and the file if it is one
   */
  public static Tls open(TlsSettings settings) {
    StoreFiles files = new StoreFiles(settings, LOOK_NANOS);
    Tls tls = new Tls(settings, files, Contexts.of(settings));
    tls.checkNames();
    return tls;
  }

  /** A cipher suite that does not exist would fail every handshake, one by one. */
  private void checkNames() {
    SSLParameters known = context.getSupportedSSLParameters();
    check("protocol", settings.protocols(), List.of(known.getProtocols()));
    check("cipher suite", settings.cipherSuites(), List.of(known.getCipherSuites()));
  }

  private void check(String what, List<String> wanted, List<String> known) {
    for (String name : wanted) {
      if (!known.contains(name)) {
        throw new ConfigException(
            settings.keys().key() + ": unknown " + what + " " + name + " (known: " + known + ")");
      }
    }
  }

  /** The handler of a connection that came to a port of ours. */
  SslHandler accepted(Channel channel) {
    String host =
        channel.remoteAddress() instanceof InetSocketAddress remote && remote.getAddress() != null
            ? remote.getAddress().getHostAddress()
            : "";
    SSLEngine engine = current().createSSLEngine(host, 0);
    engine.setUseClientMode(false);
    SSLParameters parameters = configured(engine.getSSLParameters(), settings.names().ofClients());
    switch (settings.clientCertificates()) {
      case NONE -> {}
      case WANTED -> parameters.setWantClientAuth(true);
      case NEEDED -> parameters.setNeedClientAuth(true);
    }
    engine.setSSLParameters(parameters);
    return new SslHandler(engine, SlowTasks.executor());
  }

  /**
   * The handler of a connection that we make.
   *
   * @param host by which name or address the server is called
   */
  SslHandler connecting(String host, int port) {
    SSLEngine engine = current().createSSLEngine(host, port);
    engine.setUseClientMode(true);
    engine.setSSLParameters(configured(engine.getSSLParameters(), settings.names().ofServers()));
    return new SslHandler(engine, SlowTasks.executor());
  }

  /** A connection for who waits for it. */
  public Socket socket(String host, int port) throws IOException {
    SSLSocket socket = (SSLSocket) current().getSocketFactory().createSocket(host, port);
    socket.setSSLParameters(configured(socket.getSSLParameters(), settings.names().ofServers()));
    return socket;
  }

  /** For all the connections that a client makes. */
  public ChannelSecurity ofClient() {
    return new ChannelSecurity() {
      @Override
      public void onAccepted(Channel channel) {}

      @Override
      public void onDialing(Channel channel, InetSocketAddress address) {
        connect(channel, address.getHostString(), address.getPort());
      }
    };
  }

  /**
   * Puts what TLS needs at the end of the pipeline of a connection that we make; a handshake that
   * fails is in the log, and closes it.
   *
   * @param host by which name or address the server is called
   */
  public void connect(Channel channel, String host, int port) {
    channel
        .pipeline()
        .addLast(connecting(host, port))
        .addLast(new HandshakeWatch(Handshake.IGNORED));
  }

  private SSLParameters configured(SSLParameters parameters, boolean verifiesHost) {
    if (verifiesHost && settings.names().rules() == TlsSettings.NameRules.JDK) {
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
    }
    if (!settings.protocols().isEmpty()) {
      parameters.setProtocols(settings.protocols().toArray(String[]::new));
    }
    if (!settings.cipherSuites().isEmpty()) {
      parameters.setCipherSuites(settings.cipherSuites().toArray(String[]::new));
    }
    return parameters;
  }

  private SSLContext current() {
    if (settings.reloads() && files.haveChanged()) {
      try {
        context = Contexts.of(settings);
        log.info("tls stores read anew {}", files);
      } catch (ConfigException e) {
        log.error("tls stores changed and cannot be read, the old ones go on, {}", e.getMessage());
      }
    }
    return context;
  }
}
