package io.castellan.server.service;

import io.castellan.server.balance.AutoBalancer;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.logs.LogCluster;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the automatic balancer on a thread of its own, as a client with the broker's authority. */
public final class BalanceService implements Service {
  private static final Logger log = LoggerFactory.getLogger(BalanceService.class);

  /** Stands for the broker in this process, whose clients find brokers by id. */
  private static final List<HostPort> LOCAL = List.of(new HostPort("localhost", 0));

  private final BrokerService brokerService;
  private final AutoBalancer balancer;
  private final long intervalMs;
  private final BoundedWorkerPool thread = new BoundedWorkerPool("auto-balancer", 1, 1);

  public BalanceService(Settings settings, BrokerService brokerService) {
    this.brokerService = brokerService;
    this.balancer = new AutoBalancer(settings);
    this.intervalMs = settings.getLong("castellan.auto.balance.interval.ms");
  }

  @Override
  public void start() {
    thread.tryExecute(this::run);
  }

  private void run() {
    try {
      while (true) {
        TimeUnit.MILLISECONDS.sleep(intervalMs);
        KafkaBroker broker = brokerService.broker();
        if (broker != null) {
          check(broker.logCluster());
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void check(LogCluster cluster) throws InterruptedException {
    int self = cluster.brokerId();
    try (ClusterClient client =
        new ClusterClient(
            () -> LOCAL,
            (address, id) -> cluster.client(id < 0 ? self : id, "castellan-balance"))) {
      balancer.check(client, self);
    } catch (RuntimeException e) {
      log.error("Automatic balancing has failed, and will try again", e);
    }
  }

  @Override
  public List<String> summary() {
    return List.of("Automatic balancing is on");
  }

  @Override
  public void close() {
    thread.close();
  }
}
