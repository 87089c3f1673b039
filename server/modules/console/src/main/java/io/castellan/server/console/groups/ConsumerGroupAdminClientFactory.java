package io.castellan.server.console.groups;

import io.castellan.server.console.client.WebConsoleClusterConnectionSettings;
import io.castellan.server.console.common.WebConsoleException;
import io.castellan.server.console.web.WebConsoleSession;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Gives a console user access to the groups stored in Kafka or ZooKeeper, through a {@link
 * ConsumerGroupAdminClient}. Thread-safe.
 */
final class ConsumerGroupAdminClientFactory {
  /**
   * How long group listings skip ZooKeeper after a ZooKeeper failure, so that not every page load
   * waits for a timeout.
   */
  private static final long ZOOKEEPER_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final WebConsoleClusterConnectionSettings cluster;
  private volatile long zooKeeperRetryNanos = System.nanoTime();

  ConsumerGroupAdminClientFactory(WebConsoleClusterConnectionSettings cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns the group store, Kafka or ZooKeeper, that holds the group identified by the URL
   * parameters.
   */
  ConsumerGroupAdminClient open(WebConsoleSession session, ConsumerGroupUrlParameters address) {
    return address.isInZooKeeper()
        ? new ZkConsumerGroupAdminClient(session.zooKeeper(cluster))
        : new KafkaConsumerGroupAdminClient(session.kafka());
  }

  /**
   * Lists the groups in Kafka and in ZooKeeper. ZooKeeper is skipped if it is down or the user may
   * not access it.
   */
  Map<ListedGroup, ConsumerGroupAdminClient> listAll(
      WebConsoleSession session, Consumer<String> onFailure) {
    Map<ListedGroup, ConsumerGroupAdminClient> groups = new LinkedHashMap<>();
    ConsumerGroupAdminClient kafka = new KafkaConsumerGroupAdminClient(session.kafka());
    kafka.list(onFailure).forEach(group -> groups.put(group, kafka));
    if (System.nanoTime() - zooKeeperRetryNanos >= 0 && session.mayUseZooKeeper(cluster)) {
      try {
        ConsumerGroupAdminClient zooKeeper =
            new ZkConsumerGroupAdminClient(session.zooKeeper(cluster));
        zooKeeper.list(onFailure).forEach(group -> groups.put(group, zooKeeper));
      } catch (WebConsoleException e) {
        if (e.status() == 503) {
          zooKeeperRetryNanos = System.nanoTime() + ZOOKEEPER_BACKOFF_NANOS;
        }
      }
    }
    return groups;
  }
}
