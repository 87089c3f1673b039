package io.castellan.server.service;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.health.HealthSource;
import io.castellan.server.kafka.kraft.ControllerMonitoring;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.ServerMetricsReader;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a KRaft node that is only a controller. A broker starts its own {@link KraftNode}. */
public final class ControllerService implements Service {
  private static final Logger log = LoggerFactory.getLogger(ControllerService.class);

  private final BrokerConfig config;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private final Closer resources = new Closer();
  private volatile @Nullable KraftNode node;
  private volatile @Nullable ControllerMonitoring monitoring;

  public ControllerService(BrokerConfig config, BiConsumer<Lane, Throwable> onLaneFailure) {
    this.config = config;
    this.onLaneFailure = onLaneFailure;
  }

  /** Returns once the quorum has a leader, and this node has its metadata. */
  @Override
  public void start() throws Exception {
    KraftNode started = resources.add(KraftNode.start(config, onLaneFailure));
    node = started;
    monitoring = resources.add(ControllerMonitoring.start(started, onLaneFailure));
    try {
      started.caughtUp().get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
    log.info("controller started id={} cluster={}", settings().nodeId(), settings().clusterId());
  }

  private KraftSettings settings() {
    return requireNonNull(config.kraft());
  }

  @Override
  public @Nullable HealthSource health() {
    return node;
  }

  @Nullable ServerMetricsReader metrics() {
    return monitoring;
  }

  @Override
  public List<String> summary() {
    return List.of("The metadata log is in " + settings().metadataDir());
  }

  @Override
  public void close() {
    resources.close();
  }
}
