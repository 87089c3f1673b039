package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.zk.ZkEnsemble;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The combinations of Castellan and Apache servers that a test can use for its ZooKeeper ensemble
 * and its brokers.
 */
enum CastellanApacheServerCombination {
  ALL_CASTELLAN(null, null),
  CASTELLAN_ON_APACHE_ZOOKEEPER(ApacheRelease.ZOOKEEPER_3_6_3, null),
  APACHE_KAFKA_ON_CASTELLAN(null, ApacheRelease.KAFKA_3_4_1);

  private final @Nullable ApacheRelease zooKeeper;
  private final @Nullable ApacheRelease broker;

  CastellanApacheServerCombination(
      @Nullable ApacheRelease zooKeeper, @Nullable ApacheRelease broker) {
    this.zooKeeper = zooKeeper;
    this.broker = broker;
  }

  void start(ZkEnsemble ensemble, List<Integer> ids) {
    ensemble.start(ids, zooKeeper);
  }

  ServerProcess start(MixedApacheCastellanKafkaCluster cluster, int id) {
    return broker == null ? cluster.startCastellan(id) : cluster.startApache(id, broker);
  }
}
