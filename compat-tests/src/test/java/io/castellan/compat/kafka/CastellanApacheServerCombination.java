package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.zk.ZkEnsemble;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The combinations of Castellan and Apache servers that a test can use for its ZooKeeper ensemble
 * and its brokers.
 */
enum CastellanApacheServerCombination {
  ALL_CASTELLAN(null, KafkaServer.CASTELLAN),
  CASTELLAN_ON_APACHE_ZOOKEEPER(ApacheRelease.ZOOKEEPER_3_6_3, KafkaServer.CASTELLAN),
  APACHE_KAFKA_ON_CASTELLAN(null, KafkaServer.APACHE_3_4);

  private final @Nullable ApacheRelease zooKeeper;
  private final KafkaServer broker;

  CastellanApacheServerCombination(@Nullable ApacheRelease zooKeeper, KafkaServer broker) {
    this.zooKeeper = zooKeeper;
    this.broker = broker;
  }

  void start(ZkEnsemble ensemble, List<Integer> ids) {
    ensemble.start(ids, zooKeeper);
  }

  void start(KafkaCluster cluster, int... ids) {
    cluster.start(broker, ids);
  }
}
