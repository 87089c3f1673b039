package io.castellan.server.cli;

import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One run of a command: its streams, its environment, and what must be closed when it ends. */
public final class Invocation implements AutoCloseable {
  private static final BrokerClientConfig CLIENT =
      new BrokerClientConfig("castellan", 5_000, 30_000, 128 << 20);

  private final Terminal terminal;
  private final Map<String, String> environment;
  private final Closer resources = new Closer();
  private final Set<ClusterTarget> named = new HashSet<>();
  private @Nullable NettyTransport transport;

  public Invocation(Terminal terminal, Map<String, String> environment) {
    this.terminal = terminal;
    this.environment = environment;
  }

  public Terminal terminal() {
    return terminal;
  }

  public Map<String, String> environment() {
    return environment;
  }

  public Closer resources() {
    return resources;
  }

  /** Returns the command's event loop, which starts on first use. */
  public NettyTransport transport() {
    if (transport == null) {
      transport = resources.add(NettyTransport.open("command", 1));
    }
    return transport;
  }

  /** Returns a client that is closed when the command ends, and announces its cluster. */
  public ClusterClient connect(ClusterTarget target) throws IOException {
    return connect(target, CLIENT);
  }

  public ClusterClient connect(ClusterTarget target, BrokerClientConfig config) throws IOException {
    announce(target);
    return resources.add(
        ClusterClient.open(
            transport(), target.servers(), target.security(), config.with(target.properties())));
  }

  /** Names a cluster on standard error, once, unless its address is on the command line. */
  public void announce(ClusterTarget target) {
    if (target.source() != ClusterTarget.Source.ADDRESS && named.add(target)) {
      terminal.notice("using " + target);
    }
  }

  @Override
  public void close() {
    resources.close();
  }
}
