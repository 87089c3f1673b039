package io.castellan.server.service;

import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.health.HealthSource;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.prometheus.PrometheusEndpoint;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.schemas.registry.PasswordFile;
import io.castellan.server.schemas.registry.SchemaRegistry;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.store.RemoteStoreCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the schema registry in a process without a broker. */
public final class StandaloneRegistryService implements Service, HealthSource {
  private static final Logger log = LoggerFactory.getLogger(StandaloneRegistryService.class);
  private static final long RETRY_MS = 1_000;
  private static final long REMINDER_MS = 30_000;

  private final StandaloneRegistryConfig config;
  private final Closer resources = new Closer();
  private List<String> urls = List.of();
  private volatile @Nullable SchemaRegistry loaded;
  private volatile String obstacle = "no response yet";

  public StandaloneRegistryService(StandaloneRegistryConfig config) {
    this.config = config;
  }

  /** The port opens last, because scripts for Confluent's registry take that for readiness. */
  @Override
  public void start() throws IOException, InterruptedException {
    NettyTransport transport = resources.add(NettyTransport.open("schema-registry-store", 1));
    SchemaRegistry registry =
        resources.add(
            new SchemaRegistry(
                config.registry(),
                new RemoteStoreCluster(config, transport),
                PasswordFile.of(config),
                StateBudget.PROCESS,
                Clock.SYSTEM));
    InetSocketAddress address = PrometheusAddress.parse(System::getProperty);
    if (address != null) {
      var metrics = new MetricRegistry();
      registry.declareMetrics(metrics);
      resources.add(
          new PrometheusEndpoint(
              transport,
              address,
              () -> CompletableFuture.supplyAsync(metrics::read, BlockingTaskThreadPools.cpu()),
              true));
    }
    awaitTopic(registry);
    urls = registry.listen("listeners");
    loaded = registry;
  }

  /** Also outwaits a refused login, because another container often creates the user later. */
  private void awaitTopic(SchemaRegistry registry) throws IOException, InterruptedException {
    for (long remindAtMs = Long.MIN_VALUE; ; TimeUnit.MILLISECONDS.sleep(RETRY_MS)) {
      try {
        registry.load();
        return;
      } catch (RegistryException e) {
        throw new IOException(e.getMessage(), e);
      } catch (IOException e) {
        String reason = String.valueOf(e.getMessage());
        if (!reason.equals(obstacle) || Clock.SYSTEM.monotonicMs() >= remindAtMs) {
          remindAtMs = Clock.SYSTEM.monotonicMs() + REMINDER_MS;
          log.warn(
              "The schema registry is waiting for its brokers. If they are running, check the kafkastore settings and their advertised.listeners cluster=[{}] reason=[{}]",
              config.store(),
              reason);
        }
        obstacle = reason;
      }
    }
  }

  @Override
  public HealthSource health() {
    return this;
  }

  @Override
  public @Nullable String reasonNotReady() {
    SchemaRegistry registry = loaded;
    if (registry == null) {
      return "the schema registry is waiting for its brokers: " + obstacle;
    }
    return registry.isCurrent() ? null : "the schema registry cannot read its topic";
  }

  /** Tests and scripts for Confluent's registry wait for the last line. */
  @Override
  public List<String> summary() {
    return List.of(
        "The schema registry is at " + String.join(" and ", urls),
        "Its schemas are in topic " + config.registry().topic() + " of " + config.store(),
        "Server started, listening for requests...");
  }

  @Override
  public void close() {
    resources.close();
  }
}
