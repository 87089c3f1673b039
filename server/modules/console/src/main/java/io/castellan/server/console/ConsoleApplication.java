package io.castellan.server.console;

import io.castellan.server.console.access.AccessRoutes;
import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.console.amqp.AmqpRoutes;
import io.castellan.server.console.brokers.BackgroundRun;
import io.castellan.server.console.brokers.BrokerRoutes;
import io.castellan.server.console.client.KafkaHostAclChecker;
import io.castellan.server.console.connect.ConnectRoutes;
import io.castellan.server.console.groups.GroupRoutes;
import io.castellan.server.console.history.ClusterMetricHistory;
import io.castellan.server.console.history.HistoryRoutes;
import io.castellan.server.console.messages.MessageRoutes;
import io.castellan.server.console.overview.OverviewRoutes;
import io.castellan.server.console.schemas.RegistryAccess;
import io.castellan.server.console.schemas.SchemaRoutes;
import io.castellan.server.console.topics.TopicRoutes;
import io.castellan.server.console.web.Authenticator;
import io.castellan.server.console.web.ConsoleRoutes;
import io.castellan.server.console.web.Mount;
import io.castellan.server.console.web.RequestDispatcher;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.zookeeper.ZooKeeperRoutes;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.topics.TopicGuard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The web console application. Its pages and API routes are created on the first HTTP request, so
 * an unused console costs no startup time and little memory. Only metrics sampling and alert
 * monitoring start immediately. Thread-safe.
 */
final class ConsoleApplication implements AutoCloseable {
  private final ClusterConnectionConfig cluster;
  private final Mount mount;
  private final Closer resources = new Closer();
  private final ClusterMetricHistory history;
  private final @Nullable AlertMonitor alerts;
  private @Nullable RequestDispatcher dispatcher;

  ConsoleApplication(ClusterConnectionConfig cluster, Mount mount) {
    this.mount = mount;
    this.cluster = cluster;
    history = ClusterMetricHistory.start(cluster);
    alerts =
        cluster.config().alerts().isEnabled()
            ? resources.add(AlertMonitor.start(cluster, history))
            : null;
    // Resources close in reverse order. The metric history must close before the alert monitor,
    // because the monitor runs on the history's sampling thread.
    resources.add(history);
  }

  /**
   * Returns the HTTP request dispatcher of the console listener on the given port, creating it on
   * first use.
   */
  synchronized RequestDispatcher dispatcher(int port) {
    if (dispatcher == null) {
      KafkaHostAclChecker hostAclGuard = resources.add(new KafkaHostAclChecker(cluster));
      dispatcher =
          new RequestDispatcher(cluster, port, mount, router(), authenticator(), hostAclGuard);
      history.onConsoleOpened();
    }
    return dispatcher;
  }

  /** The overview and its charts come first, because most visits start there. */
  private ConsoleRoutes router() {
    List<Consumer<RouteTable>> sections = new ArrayList<>();
    if (!cluster.isAmqpOnly()) {
      sections.addAll(kafkaSections());
    }
    if (cluster.config().connectUrl() != null) {
      sections.add(routes -> ConnectRoutes.addTo(routes, cluster));
    }
    if (cluster.hasAmqp()) {
      sections.add(routes -> AmqpRoutes.addTo(routes, cluster));
    }
    return new ConsoleRoutes(sections);
  }

  private List<Consumer<RouteTable>> kafkaSections() {
    RegistryAccess registry = new RegistryAccess(cluster);
    BackgroundRun balancing = resources.add(new BackgroundRun());
    TopicGuard guard = new TopicGuard(cluster);
    return List.of(
        routes -> OverviewRoutes.addTo(routes, cluster, history, alerts),
        routes -> HistoryRoutes.addTo(routes, history),
        routes -> TopicRoutes.addTo(routes, cluster.servers(), guard),
        routes -> MessageRoutes.addTo(routes, registry, guard),
        routes -> SchemaRoutes.addTo(routes, registry),
        routes -> GroupRoutes.addTo(routes, cluster, history::consumeRates),
        routes -> BrokerRoutes.addTo(routes, balancing),
        routes -> ZooKeeperRoutes.addTo(routes, cluster),
        routes -> AccessRoutes.addTo(routes, cluster));
  }

  private Authenticator authenticator() {
    Authenticator authenticator;
    try {
      authenticator = resources.add(new Authenticator(cluster));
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
