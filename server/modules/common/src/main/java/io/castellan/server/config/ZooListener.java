package io.castellan.server.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's plaintext client port.
 *
 * @param host empty for all interfaces
 * @param port 0 to pick a free port; -1 if clients connect only over TLS
 * @param backlog the listen backlog; -1 for the OS default
 * @param tcpKeepAlive whether TCP keepalive is enabled
 */
public record ZooListener(String host, int port, int backlog, boolean tcpKeepAlive) {
  static ZooListener of(Settings settings, List<ServerLine> servers, ZooTls tls) {
    String address = settings.getString("clientPortAddress");
    ServerLine.@Nullable Client serverLineClient =
        servers.isEmpty() ? null : servers.get(0).client();
    boolean portConfigured = settings.text("clientPort") != null || serverLineClient != null;
    if (!portConfigured && (address != null || tls.port() < 0)) {
      throw new ConfigException(
          address == null
              ? "clientPort is not set. Add a line such as clientPort=2181"
              : "clientPortAddress is set, but clientPort is not. Add a line such as"
                  + " clientPort=2181");
    }
    int port =
        !portConfigured
            ? -1
            : serverLineClient != null && settings.text("clientPort") == null
                ? serverLineClient.port()
                : settings.getInt("clientPort");
    if (serverLineClient != null && serverLineClient.port() != port) {
      throw new ConfigException(
          "clientPort: "
              + port
              + " differs from the client port "
              + serverLineClient.port()
              + " in this server's server line. Make them equal, or remove clientPort");
    }
    return new ZooListener(
        address != null ? address : serverLineClient != null ? serverLineClient.host() : "",
        port,
        settings.getInt("clientPortListenBacklog"),
        settings.getBoolean("zookeeper.clientTcpKeepAlive"));
  }
}
