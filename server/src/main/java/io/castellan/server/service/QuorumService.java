package io.castellan.server.service;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.ensemble.EmbeddedEnsemble;
import io.castellan.server.health.HealthSource;
import io.castellan.server.lane.Lane;
import io.castellan.server.zk.ZooKeeperServer;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Runs the {@link EmbeddedEnsemble} of a node with a KRaft-style config. */
public final class QuorumService implements Service {
  private final KraftConfig config;
  private final BiConsumer<Lane, Throwable> onLaneFailure;
  private volatile @Nullable EmbeddedEnsemble quorum;

  public QuorumService(KraftConfig config, BiConsumer<Lane, Throwable> onLaneFailure) {
    this.config = config;
    this.onLaneFailure = onLaneFailure;
  }

  @Override
  public void start() throws IOException, InterruptedException {
    quorum = EmbeddedEnsemble.start(config, onLaneFailure);
  }

  EmbeddedEnsemble quorum() {
    return Objects.requireNonNull(quorum, "The metadata quorum has not started");
  }

  /**
   * Returns the controller's ZooKeeper server, or null on a broker-only node and until the node has
   * joined its cluster. Any thread may call this.
   */
  public @Nullable ZooKeeperServer server() {
    EmbeddedEnsemble started = quorum;
    return started == null ? null : started.server();
  }

  @Override
  public @Nullable HealthSource health() {
    return server();
  }

  /** Returns no lines, because clients do not connect to a controller. */
  @Override
  public List<String> summary() {
    return List.of();
  }

  @Override
  public void close() {
    EmbeddedEnsemble started = quorum;
    if (started != null) {
      started.close();
    }
  }
}
