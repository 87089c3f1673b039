package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The broker's connection to the ZooKeeper ensemble that holds its metadata.
 *
 * @param servers at least one server, unless the metadata is in a KRaft log
 * @param chroot the chroot path without a trailing slash; empty for the root
 * @param sessionTimeoutMs the session timeout to request
 * @param connectionTimeoutMs how long to wait for the first connection
 * @param maxInFlight the maximum number of requests in flight
 * @param tls null for a plaintext connection
 * @param setsAcls whether znodes get ACLs that allow only the brokers' identity to change them
 */
public record ZooKeeperConnect(
    List<HostPort> servers,
    String chroot,
    int sessionTimeoutMs,
    int connectionTimeoutMs,
    int maxInFlight,
    @Nullable TlsSettings tls,
    boolean setsAcls) {
  static final ZooKeeperConnect NONE = new ZooKeeperConnect(List.of(), "", 0, 0, 0, null, false);

  private static final int DEFAULT_PORT = 2181;

  /**
   * The default for {@code zookeeper.max.in.flight.requests}. Apache Kafka's default of 10 makes a
   * new controller spend most of its time waiting while it loads a large cluster. ZooKeeper itself
   * starts throttling at 1,000 outstanding requests.
   */
  private static final int DEFAULT_MAX_IN_FLIGHT = 250;

  /**
   * Reads the {@code zookeeper.*} keys.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ZooKeeperConnect of(Settings settings) {
    String connect = settings.getString("zookeeper.connect");
    if (connect == null || connect.isEmpty()) {
      throw new ConfigException(
          "zookeeper.connect is not set. Set it to host:port[,host:port…][/chroot], for example"
              + " localhost:2181");
    }
    int slash = connect.indexOf('/');
    List<HostPort> servers = new ArrayList<>();
    for (String server : (slash < 0 ? connect : connect.substring(0, slash)).split(",", -1)) {
      if (!server.isBlank()) {
        servers.add(HostPort.parse("zookeeper.connect", server.trim(), DEFAULT_PORT));
      }
    }
    if (servers.isEmpty()) {
      throw new ConfigException(
          "zookeeper.connect: "
              + connect
              + " names no server. Use host:port[,host:port…][/chroot]");
    }
    int sessionTimeoutMs = settings.getInt("zookeeper.session.timeout.ms");
    return new ZooKeeperConnect(
        List.copyOf(servers),
        slash < 0 ? "" : chroot(connect.substring(slash)),
        sessionTimeoutMs,
        settings.text("zookeeper.connection.timeout.ms") == null
            ? sessionTimeoutMs
            : settings.getInt("zookeeper.connection.timeout.ms"),
        settings.isSet("zookeeper.max.in.flight.requests")
            ? settings.getInt("zookeeper.max.in.flight.requests")
            : DEFAULT_MAX_IN_FLIGHT,
        ZkClientTlsConfigReader.of(settings),
        settings.getBoolean("zookeeper.set.acl"));
  }

  ZooKeeperConnect withoutConnectionTimeout() {
    return new ZooKeeperConnect(
        servers, chroot, sessionTimeoutMs, Integer.MAX_VALUE, maxInFlight, tls, setsAcls);
  }

  private static String chroot(String path) {
    if (path.length() > 1 && (path.endsWith("/") || path.contains("//"))) {
      throw new ConfigException(
          "zookeeper.connect: chroot "
              + path
              + " is not a valid path. Use a path such as /kafka, without a trailing or double"
              + " slash");
    }
    return path.equals("/") ? "" : path;
  }
}
