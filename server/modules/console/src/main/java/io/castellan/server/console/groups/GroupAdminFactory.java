package io.castellan.server.console.groups;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.KafkaGroupAdmin;
import io.castellan.server.ops.groups.ListedGroup;
import io.castellan.server.ops.groups.ZkGroupAdmin;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Gives a console user access to the groups stored in Kafka or ZooKeeper, through a {@link
 * GroupAdmin}. Thread-safe.
 */
final class GroupAdminFactory {
  /**
   * How long group listings skip ZooKeeper after a ZooKeeper failure, so that not every page load
   * waits for a timeout.
   */
  private static final long ZOOKEEPER_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final ClusterConnectionConfig cluster;
  private volatile long zooKeeperRetryNanos = System.nanoTime();

  GroupAdminFactory(ClusterConnectionConfig cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns the group store, Kafka or ZooKeeper, that holds the group identified by the URL
   * parameters.
   */
  GroupAdmin open(UserSession session, GroupUrlParameters address) {
    return address.isInZooKeeper()
        ? new ZkGroupAdmin(session.zooKeeper(cluster))
        : new KafkaGroupAdmin(session.kafka());
  }

  /**
   * Lists the groups in Kafka and in ZooKeeper. ZooKeeper is skipped if it is down or the user may
   * not access it.
   */
  Map<ListedGroup, GroupAdmin> listAll(UserSession session, Consumer<String> onFailure) {
    Map<ListedGroup, GroupAdmin> groups = new LinkedHashMap<>();
    GroupAdmin kafka = new KafkaGroupAdmin(session.kafka());
    kafka.list(onFailure).forEach(group -> groups.put(group, kafka));
    if (System.nanoTime() - zooKeeperRetryNanos >= 0 && session.mayUseZooKeeper(cluster)) {
      try {
        GroupAdmin zooKeeper = new ZkGroupAdmin(session.zooKeeper(cluster));
        zooKeeper.list(onFailure).forEach(group -> groups.put(group, zooKeeper));
      } catch (OperationException e) {
        if (e.kind() == Kind.UNAVAILABLE) {
          zooKeeperRetryNanos = System.nanoTime() + ZOOKEEPER_BACKOFF_NANOS;
        }
      }
    }
    return groups;
  }
}
