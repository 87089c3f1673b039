package io.castellan.compat.kafka;

import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.zk.Members;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Selects Castellan or Apache for the ZooKeeper ensemble and for the brokers. */
enum EnsembleCast {
  ALL_OURS(null, null),
  OURS_ON_STOCK(StockRelease.ZOOKEEPER_3_6_3, null),
  STOCK_ON_OURS(null, StockRelease.KAFKA_3_4_1);

  private final @Nullable StockRelease zooKeeper;
  private final @Nullable StockRelease broker;

  EnsembleCast(@Nullable StockRelease zooKeeper, @Nullable StockRelease broker) {
    this.zooKeeper = zooKeeper;
    this.broker = broker;
  }

  void start(Members ensemble, List<Integer> ids) {
    Map<Integer, @Nullable StockRelease> releases = new HashMap<>();
    ids.forEach(id -> releases.put(id, zooKeeper));
    ensemble.start(releases);
  }

  ServerProcess start(MixedCluster cluster, int id) {
    return broker == null ? cluster.startOurs(id) : cluster.startStock(id, broker);
  }
}
