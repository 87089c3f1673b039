package io.castellan.server.zk;

import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ZkDynamicConfigFile;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.config.ZooTls;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The TCP client ports. At least one is configured.
 *
 * @param plain the address of {@code clientPort}, or null if it is not set
 * @param plainTls TLS on the plaintext port (port unification), or null if that is disabled
 * @param secure the address of {@code secureClientPort}, or null if it is not set
 * @param secureTls the TLS configuration of the secure port
 */
record ZkClientPortConfig(
    @Nullable InetSocketAddress plain,
    @Nullable ListenerTlsMode plainTls,
    @Nullable InetSocketAddress secure,
    @Nullable ListenerTlsMode secureTls) {

  /** Returns the ports configured in zoo.cfg. Loads the key stores. */
  static ZkClientPortConfig of(ZooCfg config) {
    ZooTls settings = config.tls();
    TlsContext tls =
        settings.isServed()
            ? TlsContext.openPreferringBoringSsl(settings.clients(), "ZooKeeper client port")
            : null;
    return new ZkClientPortConfig(
        config.listener().port() < 0
            ? null
            : address(config.listener().host(), config.listener().port()),
        tls != null && settings.onClientPort() ? new ListenerTlsMode(tls, true) : null,
        settings.port() < 0 ? null : address(settings.host(), settings.port()),
        tls == null ? null : new ListenerTlsMode(tls, false));
  }

  /**
   * Returns these ports with the client address from before the last reconfig that changed it, or
   * null if there was none.
   */
  @Nullable ZkClientPortConfig beforeReconfig(ZooCfg config) {
    ZooEnsemble ensemble = config.ensemble();
    ServerLine.Client previous =
        ensemble == null || config.file() == null || ensemble.own().client() == null
            ? null
            : ZkDynamicConfigFile.previousClient(
                config.file(), ensemble.own(), ensemble.membership().version());
    return previous == null
        ? null
        : new ZkClientPortConfig(
            address(previous.host(), previous.port()), plainTls, secure, secureTls);
  }

  /**
   * Returns a bind address.
   *
   * @param host the host to bind to, or empty for all interfaces
   */
  static InetSocketAddress address(String host, int port) {
    return host.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(host, port);
  }
}
