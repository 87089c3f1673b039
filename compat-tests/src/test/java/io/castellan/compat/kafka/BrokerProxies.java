package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.testing.FreePorts;
import java.util.HashMap;
import java.util.Map;

/** Routes the brokers' links to each other and to ZooKeeper through proxies that a test can cut. */
final class BrokerProxies implements AutoCloseable {
  private final Map<Integer, BlackholeProxy> interBroker = new HashMap<>();
  private final Map<Integer, BlackholeProxy> zooKeeper = new HashMap<>();

  /** Configures the brokers of a cluster {@link KafkaCluster#withZooKeeper}, before they start. */
  BrokerProxies(KafkaCluster cluster) {
    for (int id : cluster.brokers()) {
      int port = FreePorts.free();
      interBroker.put(id, new BlackholeProxy(port));
      zooKeeper.put(id, new BlackholeProxy(cluster.controllerPort(KafkaCluster.ZOOKEEPER)));
      String listeners = "CLIENTS://127.0.0.1:" + cluster.port(id) + ",BROKERS://127.0.0.1:";
      cluster.configure(
          id,
          "listener.security.protocol.map=CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT",
          "inter.broker.listener.name=BROKERS",
          "zookeeper.connect=127.0.0.1:" + zooKeeper(id).port(),
          "listeners=" + listeners + port,
          "advertised.listeners=" + listeners + interBroker(id).port());
    }
  }

  /** Returns the proxy through which the others reach a broker. Its own requests bypass it. */
  BlackholeProxy interBroker(int id) {
    return requireNonNull(interBroker.get(id));
  }

  /** Returns the proxy between a broker and ZooKeeper. */
  BlackholeProxy zooKeeper(int id) {
    return requireNonNull(zooKeeper.get(id));
  }

  @Override
  public void close() {
    interBroker.values().forEach(BlackholeProxy::close);
    zooKeeper.values().forEach(BlackholeProxy::close);
  }
}
