package io.castellan.server.kafka.zk.membership;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.EventType;
import java.util.concurrent.atomic.LongAdder;

/**
 * Statistics of the broker's ZooKeeper session. Updated on the controller lane and readable from
 * any thread.
 */
final class BrokerZkSessionStats {
  private final LongAdder connects = new LongAdder();
  private final LongAdder disconnects = new LongAdder();
  private final LongAdder expiries = new LongAdder();
  private final LongAdder authFailures = new LongAdder();
  private volatile String state = "CONNECTING";

  /**
   * Wraps a ZooKeeper session listener so that each session event is counted before the listener
   * receives it.
   */
  ZkSessionEventListener wrap(ZkSessionEventListener listener) {
    return new ZkSessionEventListener() {
      @Override
      public void onConnected(ZkSessionCredentials session) {
        connects.increment();
        state = "CONNECTED";
        listener.onConnected(session);
      }

      @Override
      public void onDisconnected() {
        disconnects.increment();
        state = "CONNECTING";
        listener.onDisconnected();
      }

      @Override
      public void onExpired() {
        expiries.increment();
        // After a session expires, the ZooKeeper client opens a new one, so the state is
        // CONNECTING.
        state = "CONNECTING";
        listener.onExpired();
      }

      @Override
      public void onAuthFailed() {
        authFailures.increment();
        state = "AUTH_FAILED";
        listener.onAuthFailed();
      }

      @Override
      public void onEvent(EventType type, String path) {
        listener.onEvent(type, path);
      }
    };
  }

  boolean isConnected() {
    return state.equals("CONNECTED");
  }

  void declareMetrics(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "SessionExpireListener");
    registry.gauge(
        type.metric("SessionState", "CONNECTED, CONNECTING or AUTH_FAILED").jmxOnly(), () -> state);
    registry.gauge(
        MetricDescriptor.of(
            "castellan_zookeeper_connected", "1 if the broker is connected to ZooKeeper"),
        () -> isConnected() ? 1 : 0);
    registry.counter(
        type.metric("ZooKeeperSyncConnectsPerSec", "Connections established to ZooKeeper"),
        "syncconnects",
        connects::sum);
    registry.counter(
        type.metric(
            "ZooKeeperReadOnlyConnectsPerSec",
            "Always 0, as in Apache Kafka, because a broker never asks for a read-only session"),
        "readonlyconnects",
        () -> 0);
    registry.counter(
        type.metric("ZooKeeperDisconnectsPerSec", "Disconnects from ZooKeeper"),
        "disconnects",
        disconnects::sum);
    registry.counter(
        type.metric(
            "ZooKeeperExpiresPerSec",
            "ZooKeeper session expirations, after which the broker registers again"),
        "expires",
        expiries::sum);
    registry.counter(
        type.metric("ZooKeeperAuthFailuresPerSec", "ZooKeeper authentication failures"),
        "authfailures",
        authFailures::sum);
  }
}
