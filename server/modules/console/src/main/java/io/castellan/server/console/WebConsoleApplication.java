package io.castellan.server.console;

import io.castellan.server.console.access.AccessControlConsoleRoutes;
import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.console.brokers.BrokerConsoleRoutes;
import io.castellan.server.console.client.KafkaHostAclChecker;
import io.castellan.server.console.client.WebConsoleClusterConnectionSettings;
import io.castellan.server.console.groups.ConsumerGroupConsoleRoutes;
import io.castellan.server.console.history.ClusterMetricHistory;
import io.castellan.server.console.history.MetricHistoryConsoleRoutes;
import io.castellan.server.console.messages.RecordBrowserConsoleRoutes;
import io.castellan.server.console.overview.OverviewConsoleRoutes;
import io.castellan.server.console.topics.TopicConsoleRoutes;
import io.castellan.server.console.web.WebConsoleAuthenticator;
import io.castellan.server.console.web.WebConsoleRequestDispatcher;
import io.castellan.server.console.web.WebConsoleRouter;
import io.castellan.server.console.zookeeper.ZooKeeperConsoleRoutes;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lifecycle.ReverseOrderResourceCloser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The web console application. Its pages and API routes are created on the first HTTP request, so
 * an unused console costs no startup time and little memory. Only metrics sampling and alert
 * monitoring start immediately. Thread-safe.
 */
final class WebConsoleApplication implements AutoCloseable {
  private final WebConsoleClusterConnectionSettings cluster;
  private final ReverseOrderResourceCloser resources = new ReverseOrderResourceCloser();
  private final ClusterMetricHistory history;
  private final @Nullable AlertMonitor alerts;
  private @Nullable WebConsoleRequestDispatcher dispatcher;

  WebConsoleApplication(WebConsoleClusterConnectionSettings cluster) {
    this.cluster = cluster;
    history = ClusterMetricHistory.start(cluster);
    alerts =
        cluster.config().alerts().webhook() == null
            ? null
            : resources.add(AlertMonitor.start(cluster, history));
    // Resources close in reverse order. The metric history must close before the alert monitor,
    // because the monitor runs on the history's sampling thread.
    resources.add(history);
  }

  /**
   * Returns the HTTP request dispatcher of the console listener on the given port, creating it on
   * first use.
   */
  synchronized WebConsoleRequestDispatcher dispatcher(int port) {
    if (dispatcher == null) {
      KafkaHostAclChecker hostAclGuard = resources.add(new KafkaHostAclChecker(cluster));
      dispatcher =
          new WebConsoleRequestDispatcher(cluster, port, router(), authenticator(), hostAclGuard);
      history.onConsoleOpened();
    }
    return dispatcher;
  }

  /** The overview and its charts come first, because most visits start there. */
  private WebConsoleRouter router() {
    return new WebConsoleRouter(
        List.of(
            routes -> OverviewConsoleRoutes.addTo(routes, cluster, history, alerts),
            routes -> MetricHistoryConsoleRoutes.addTo(routes, history),
            TopicConsoleRoutes::addTo,
            routes -> RecordBrowserConsoleRoutes.addTo(routes, cluster),
            routes -> ConsumerGroupConsoleRoutes.addTo(routes, cluster),
            routes -> BrokerConsoleRoutes.addTo(routes, cluster),
            routes -> ZooKeeperConsoleRoutes.addTo(routes, cluster),
            routes -> AccessControlConsoleRoutes.addTo(routes, cluster)));
  }

  private WebConsoleAuthenticator authenticator() {
    WebConsoleAuthenticator authenticator;
    try {
      authenticator =
          resources.add(
              new WebConsoleAuthenticator(cluster.config().kafka(), cluster.kafkaClients()));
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
