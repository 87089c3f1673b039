package io.castellan.server.console;

import io.castellan.server.console.access.AccessControlRoutes;
import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.console.brokers.BrokerRoutes;
import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.groups.GroupRoutes;
import io.castellan.server.console.history.ClusterHistory;
import io.castellan.server.console.history.HistoryRoutes;
import io.castellan.server.console.messages.MessageRoutes;
import io.castellan.server.console.overview.OverviewRoutes;
import io.castellan.server.console.topics.TopicRoutes;
import io.castellan.server.console.web.ConsoleAuthenticator;
import io.castellan.server.console.web.ConsoleDispatcher;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.zookeeper.ZooKeeperRoutes;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lifecycle.ReverseOrderResourceCloser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the sections of the web console at the first request, so that an unused console costs
 * no startup time and little memory. Only metrics sampling and alert monitoring start immediately.
 * Thread-safe.
 */
final class ConsoleApplication implements AutoCloseable {
  private final ClusterAccess cluster;
  private final ReverseOrderResourceCloser resources = new ReverseOrderResourceCloser();
  private final ClusterHistory history;
  private final @Nullable AlertMonitor alerts;
  private @Nullable ConsoleDispatcher dispatcher;

  ConsoleApplication(ClusterAccess cluster) {
    this.cluster = cluster;
    history = ClusterHistory.start(cluster);
    alerts =
        cluster.config().alerts().webhook() == null
            ? null
            : resources.add(AlertMonitor.start(cluster, history));
    // The history closes before the alert monitor, which runs on the history's thread.
    resources.add(history);
  }

  /** Returns the dispatcher for the listener on the given port, creating it on first use. */
  synchronized ConsoleDispatcher dispatcher(int port) {
    if (dispatcher == null) {
      dispatcher = new ConsoleDispatcher(cluster.config(), port, routes(), authenticator());
      history.onConsoleOpened();
    }
    return dispatcher;
  }

  private RouteTable routes() {
    RouteTable routes = new RouteTable();
    TopicRoutes.addTo(routes);
    OverviewRoutes.addTo(routes, cluster, history, alerts);
    MessageRoutes.addTo(routes, cluster);
    GroupRoutes.addTo(routes, cluster);
    BrokerRoutes.addTo(routes, cluster);
    ZooKeeperRoutes.addTo(routes, cluster);
    AccessControlRoutes.addTo(routes, cluster);
    HistoryRoutes.addTo(routes, history);
    return routes;
  }

  private ConsoleAuthenticator authenticator() {
    ConsoleAuthenticator authenticator;
    try {
      authenticator =
          resources.add(new ConsoleAuthenticator(cluster.config().kafka(), cluster.kafkaClients()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    BoundedWorkerPool cleaner = resources.add(new BoundedWorkerPool("console-sessions", 1, 1));
    cluster
        .transport()
        .eventLoops()
        .scheduleAtFixedRate(
            () -> cleaner.tryExecute(authenticator::removeExpiredSessions), 5, 5, TimeUnit.MINUTES);
    return authenticator;
  }

  @Override
  public synchronized void close() {
    resources.close();
  }
}
