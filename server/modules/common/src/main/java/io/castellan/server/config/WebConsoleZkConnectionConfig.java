package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How the web console connects to ZooKeeper. It holds no credentials: users supply their own.
 *
 * @param servers the servers to connect to; empty for the server in this process
 * @param kafkaChroot the path under which Kafka's znodes are; empty for the root
 * @param tls the TLS config, which has no key store; null for plaintext connections
 */
public record WebConsoleZkConnectionConfig(
    List<HostPort> servers, String kafkaChroot, @Nullable TlsSettings tls) {

  static @Nullable WebConsoleZkConnectionConfig ofServer(
      @Nullable ZooCfg zooKeeper, @Nullable BrokerConfig broker) {
    if (broker != null) {
      return of(broker.zooKeeper());
    }
    if (zooKeeper == null) {
      return null;
    }
    boolean tlsOnly = zooKeeper.listener().port() < 0;
    return new WebConsoleZkConnectionConfig(
        List.of(), "", tlsOnly ? ConsoleConfig.withoutKeyStore(zooKeeper.tls().clients()) : null);
  }

  /**
   * Parses a connect string, {@code host:port[,host:port…][/chroot]}.
   *
   * @throws ConfigException if it is malformed
   */
  public static WebConsoleZkConnectionConfig parse(String connectString) {
    return of(
        ZooKeeperConnect.of(
            Settings.of(ConfigTable.broker(), Map.of("zookeeper.connect", connectString))));
  }

  private static WebConsoleZkConnectionConfig of(ZooKeeperConnect connect) {
    return new WebConsoleZkConnectionConfig(
        connect.servers(), connect.chroot(), ConsoleConfig.withoutKeyStore(connect.tls()));
  }
}
