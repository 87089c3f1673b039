package io.castellan.testkit.internal;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.EmbeddedServer;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KeyReport;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.startup.ServerConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops an embedded server on behalf of a test. It is the only test kit class that is
 * loaded by the server's isolated class loader. Thread-safe.
 */
public final class ClassLoaderIsolatedServer implements ServerHandle {
  private static final Logger log = LoggerFactory.getLogger(ClassLoaderIsolatedServer.class);

  private final ServerConfig config;
  private final List<String> amqpWarnings;
  private volatile @Nullable EmbeddedServer server;

  /**
   * Parses a node's config.
   *
   * @param zooCfg empty for a KRaft node
   * @param zooKeeperProperties the keys that ZooKeeper reads only from system properties
   * @param broker the broker's config, or an empty map for no broker
   * @throws IllegalArgumentException if the config is invalid; the message names the key
   */
  public ClassLoaderIsolatedServer(
      Map<String, String> zooCfg,
      Map<String, String> zooKeeperProperties,
      Map<String, String> broker) {
    try {
      if (zooCfg.isEmpty()) {
        KraftConfig kraft = KraftConfig.of(broker);
        this.config = new ServerConfig(null, kraft.broker(), kraft, List.of());
      } else {
        this.config =
            new ServerConfig(
                ZooCfg.of(zooCfg, zooKeeperProperties),
                broker.isEmpty() ? null : BrokerConfig.of(broker),
                null,
                List.of());
      }
      this.amqpWarnings = config.withBrokersAmqp(Map.of(), false).warnings();
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  @Override
  public void start() throws Exception {
    if (config.zooKeeper() != null) {
      logUnknownKeys(config.zooKeeper().report());
    }
    if (config.broker() != null) {
      logUnknownKeys(config.kafkaReport());
    }
    amqpWarnings.forEach(line -> log.warn("{}", line));
    server = EmbeddedServer.start(config);
  }

  private static void logUnknownKeys(KeyReport report) {
    report.unknown().forEach(line -> log.warn("{}", line));
  }

  @Override
  public Set<Integer> liveBrokers() {
    ClusterImage image = image();
    return image == null || image.controllerId() < 0 ? Set.of() : image.brokers().keySet();
  }

  @Override
  public List<Integer> leaders(String topic) {
    ClusterImage image = image();
    TopicImage found = image == null ? null : image.topic(topic);
    return found == null
        ? List.of()
        : found.partitions().stream().map(PartitionImage::leader).toList();
  }

  private @Nullable ClusterImage image() {
    EmbeddedServer started = server;
    return started == null ? null : started.clusterImage();
  }

  @Override
  public Future<?> createTopic(
      String name, int partitions, int replicationFactor, Map<String, String> config) {
    return Objects.requireNonNull(server, "The node has not started")
        .createTopic(name, partitions, replicationFactor, config)
        .thenAccept(error -> {
          if (error != ErrorCode.NONE) {
            throw new IllegalStateException("the broker reported " + error);
          }
        });
  }

  @Override
  public boolean createOffsetsTopic() {
    return Objects.requireNonNull(server, "The node has not started").createOffsetsTopic();
  }

  @Override
  public @Nullable Throwable failure() {
    EmbeddedServer started = server;
    return started == null ? null : started.failure();
  }

  @Override
  public void stop() {
    EmbeddedServer started = server;
    if (started != null) {
      started.stop();
    }
  }

  @Override
  public void kill() {
    EmbeddedServer started = server;
    if (started != null) {
      started.kill();
    }
  }
}
