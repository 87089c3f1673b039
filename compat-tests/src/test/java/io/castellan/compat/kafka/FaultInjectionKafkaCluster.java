package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of Castellan brokers in which a test can fail the brokers, their ZooKeeper server,
 * their ZooKeeper connections and their inter-broker connections.
 */
final class FaultInjectionKafkaCluster implements AutoCloseable {
  static final int BROKERS = 3;

  private static final String MIN_ISR = "min.insync.replicas=2";
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "replica.lag.time.max.ms=4000",
          "replica.socket.timeout.ms=3000",
          "replica.fetch.wait.max.ms=500",
          "controller.socket.timeout.ms=3000",
          MIN_ISR,
          "offsets.topic.replication.factor=3",
          "transaction.state.log.replication.factor=3",
          "transaction.state.log.min.isr=2",
          "transaction.state.log.num.partitions=3",
          "controlled.shutdown.retry.backoff.ms=1000",
          "listener.security.protocol.map=CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT",
          "inter.broker.listener.name=BROKERS");

  private final Path directory;
  private final int zooKeeperPort = FreePorts.free();
  private final MixedApacheCastellanKafkaCluster cluster;
  private final List<Integer> ports = new ArrayList<>();
  private final List<BlackholeProxy> interBrokerProxies = new ArrayList<>();
  private final List<BlackholeProxy> zooKeeperProxies = new ArrayList<>();
  private final TreeMap<Integer, ServerProcess> running = new TreeMap<>();
  private @Nullable ServerProcess zooKeeper;

  /** Starts ZooKeeper and all brokers. */
  FaultInjectionKafkaCluster(Path directory) {
    this.directory = directory;
    this.cluster =
        new MixedApacheCastellanKafkaCluster(
            directory, "127.0.0.1:" + zooKeeperPort, BROKER_CONFIG, ApacheRelease.KAFKA_3_4_1);
    startZooKeeper();
    for (int id = 0; id < BROKERS; id++) {
      ports.add(FreePorts.free());
      interBrokerProxies.add(new BlackholeProxy(ports.get(id)));
      zooKeeperProxies.add(new BlackholeProxy(zooKeeperPort));
      start(id);
    }
  }

  MixedApacheCastellanKafkaCluster cluster() {
    return cluster;
  }

  /**
   * Returns the proxy through which other brokers connect to the given broker. That broker's
   * outgoing connections bypass this proxy.
   */
  BlackholeProxy interBrokerProxy(int id) {
    return interBrokerProxies.get(id);
  }

  /** Returns the proxy between a broker and ZooKeeper. */
  BlackholeProxy zooKeeperProxy(int id) {
    return zooKeeperProxies.get(id);
  }

  /** Returns the broker's process, or null if it is not running. */
  @Nullable ServerProcess broker(int id) {
    return running.get(id);
  }

  void kill(int id) {
    ServerProcess broker = running.remove(id);
    if (broker != null) {
      broker.kill();
    }
  }

  /**
   * Deletes all of a broker's files except the one that stores its ZooKeeper session. Without that
   * file, the restarted broker would have to wait for its old session to expire.
   */
  void replaceDisk(int id) {
    try (Stream<Path> files = Files.walk(cluster.directory(id))) {
      files
          .filter(file -> !file.endsWith(".castellan_session"))
          .sorted(Comparator.reverseOrder())
          .map(Path::toFile)
          // File.delete skips non-empty directories, so the directory that holds the stored
          // ZooKeeper session file is kept.
          .forEach(File::delete);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void stop(int id) {
    ServerProcess broker = running.remove(id);
    if (broker != null) {
      broker.stop();
    }
  }

  /** Starts a broker unless it is already running. */
  void start(int id) {
    if (!running.containsKey(id)) {
      String listenersPrefix = "CLIENTS://127.0.0.1:" + cluster.port(id) + ",BROKERS://127.0.0.1:";
      running.put(
          id,
          cluster.startCastellan(
              id,
              "zookeeper.connect=127.0.0.1:" + zooKeeperProxies.get(id).port(),
              "listeners=" + listenersPrefix + ports.get(id),
              "advertised.listeners=" + listenersPrefix + interBrokerProxies.get(id).port()));
    }
  }

  void killZooKeeper() {
    if (zooKeeper != null) {
      zooKeeper.kill();
      zooKeeper = null;
    }
  }

  /** Starts ZooKeeper on its existing data unless it is already running. */
  void startZooKeeper() {
    if (zooKeeper == null) {
      // A KRaft controller keeps its own minimum ISR, which the brokers then follow.
      String setting = MetadataMode.isKraft() ? MIN_ISR : "minSessionTimeout=1000";
      zooKeeper = CastellanProcessLauncher.zooKeeper(directory, zooKeeperPort, setting);
    }
  }

  /** Shuts down all brokers and ZooKeeper cleanly. */
  void stopAll() {
    for (int id = 0; id < BROKERS; id++) {
      stop(id);
    }
    if (zooKeeper != null) {
      zooKeeper.stop();
    }
  }

  @Override
  public void close() {
    cluster.close();
    killZooKeeper();
    interBrokerProxies.forEach(BlackholeProxy::close);
    zooKeeperProxies.forEach(BlackholeProxy::close);
  }
}
