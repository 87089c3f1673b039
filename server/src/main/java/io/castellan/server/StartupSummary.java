package io.castellan.server;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * The log lines at the end of startup that say where clients connect and where the data is. Paths
 * are absolute, because a reader of the log does not know the server's working directory.
 */
final class StartupSummary {
  private final List<String> lines = new ArrayList<>();

  /**
   * Adds the ZooKeeper server's addresses and data directories to the startup summary.
   *
   * @param address the bound client address, which equals {@code secureAddress} if there is no
   *     plaintext port
   * @param secureAddress the bound TLS address, or null if there is none
   */
  void addZooKeeper(
      ZooCfg config, InetSocketAddress address, @Nullable InetSocketAddress secureAddress) {
    StringJoiner addresses = new StringJoiner(", or to ");
    if (!address.equals(secureAddress)) {
      addresses.add(describe(address));
    }
    if (secureAddress != null) {
      addresses.add(describe(secureAddress) + " with TLS");
    }
    // An ensemble member finishes startup without waiting for a leader election. The log line
    // therefore says that clients can connect only while the ensemble has a quorum.
    String condition = config.ensemble() == null ? "" : " while the ensemble has a quorum";
    lines.add("ZooKeeper clients can connect to " + addresses + condition);

    Path dataDir = config.disk().dataDir().toAbsolutePath();
    Path dataLogDir = config.disk().dataLogDir().toAbsolutePath();
    lines.add(
        "ZooKeeper data is in "
            + dataDir
            + (dataLogDir.equals(dataDir) ? "" : ", with the transaction log in " + dataLogDir));
  }

  /**
   * Adds the broker's addresses and log directories to the startup summary.
   *
   * @param broker the running broker, or null if its log directories have failed
   */
  void addBroker(BrokerConfig config, @Nullable KafkaBroker broker) {
    if (broker == null) {
      lines.add("Kafka clients cannot connect until a directory in log.dirs is usable");
    } else {
      StringJoiner advertised = new StringJoiner(", ");
      for (BrokerEndpoint endpoint : broker.advertisedListeners()) {
        advertised.add(
            new Endpoint(endpoint.listener(), endpoint.host(), endpoint.port()).toString());
      }
      lines.add("Kafka clients are told to connect to " + advertised + " (advertised.listeners)");
    }
    StringJoiner logDirs = new StringJoiner(", ");
    for (Path logDir : config.logs().dirs()) {
      logDirs.add(logDir.toAbsolutePath().toString());
    }
    lines.add("Kafka data is in " + logDirs);
  }

  /** Adds the URL of the web console, or how to turn it on if that is null. */
  void addConsole(@Nullable String url) {
    lines.add(
        url != null
            ? "The console is at " + url
            : "The web console is off. To turn it on, set "
                + ConsoleConfig.LISTENER
                + "=127.0.0.1:8048");
  }

  List<String> lines() {
    return List.copyOf(lines);
  }

  private static String describe(InetSocketAddress bound) {
    return bound.getAddress().isAnyLocalAddress()
        ? "localhost:" + bound.getPort() + " (listening on all interfaces)"
        : new HostPort(bound.getHostString(), bound.getPort()).toString();
  }
}
