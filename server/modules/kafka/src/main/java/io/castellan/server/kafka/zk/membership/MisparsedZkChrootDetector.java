package io.castellan.server.kafka.zk.membership;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.GetData;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a cluster that Apache Kafka created under an unintended ZooKeeper chroot, so that the
 * broker stays in that cluster. For example, if {@code zookeeper.connect} ends in {@code /kafka #
 * comment}, Apache Kafka treats the comment as part of the chroot. Runs on the startup thread,
 * before the broker exists.
 */
public final class MisparsedZkChrootDetector {
  private static final Logger log = LoggerFactory.getLogger(MisparsedZkChrootDetector.class);

  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private @Nullable ZkOperationResult<GetData.Response> response;

  private MisparsedZkChrootDetector() {}

  /**
   * Returns the broker config with the ZooKeeper chroot that actually holds the cluster's metadata.
   * The chroot is ambiguous if {@code zookeeper.connect} ends in stray text, such as {@code #
   * comment}. Only then is ZooKeeper queried, to check whether that text is part of the path.
   *
   * @throws BrokerClusterJoinException if ZooKeeper does not respond within the connection timeout
   */
  public static BrokerConfig resolveChroot(
      BrokerConfig config, Function<NettyTransport, ZkClientConnectionConfig> zooKeeper)
      throws InterruptedException {
    BrokerConfig literal = config.withLiteralChroot();
    if (literal == null) {
      return config;
    }
    String clusterId;
    try (NettyTransport transport = NettyTransport.open("zk-probe", 1)) {
      clusterId =
          new MisparsedZkChrootDetector()
              .clusterId(zooKeeper.apply(transport), literal.zooKeeper());
    }
    // Keep the stray text in zookeeper.connect as part of the chroot only if a cluster exists under
    // that path. If meta.properties has a cluster ID, it must match that cluster's ID. A cluster
    // with another ID may be left over from a failed startup.
    String stored = config.storedClusterId();
    if (clusterId == null || (stored != null && !stored.equals(clusterId))) {
      return config;
    }
    log.warn(
        "The chroot in zookeeper.connect has extra characters, such as a trailing comment. Using it"
            + " as written, because the cluster's metadata is already stored there. Do not correct"
            + " the line unless you also move the metadata chroot=\"{}\" intended=\"{}\"",
        literal.zooKeeper().chroot(),
        config.zooKeeper().chroot());
    return literal;
  }

  private @Nullable String clusterId(ZkClientConnectionConfig servers, ZooKeeperConnect connect)
      throws InterruptedException {
    ZkClientSettings settings =
        new ZkClientSettings("", connect.sessionTimeoutMs())
            .withLogin(ZkClientSaslLoginLoader.find());
    long deadline =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(connect.connectionTimeoutMs());
    try (ZkClient client =
        ZkClient.start(servers, settings, tasks::add, ZkSessionEventListener.IGNORE)) {
      while (true) {
        client.getData(connect.chroot() + ClusterIdZnode.PATH, false, result -> response = result);
        ZkOperationResult<GetData.Response> result = await(deadline, connect);
        KeeperError error = result.error();
        if (result.isOk()) {
          return ClusterIdZnode.decode(result.get().data());
        } else if (error == KeeperError.NO_NODE || error == KeeperError.BAD_ARGUMENTS) {
          return null;
        } else if (error != KeeperError.CONNECTION_LOSS && error != KeeperError.SESSION_EXPIRED) {
          throw new BrokerClusterJoinException(
              "Cannot read the cluster id under the chroot \"" + connect.chroot() + "\": " + error);
        }
      }
    } catch (MalformedKafkaZnodeException e) {
      throw new BrokerClusterJoinException(String.valueOf(e.getMessage()));
    }
  }

  private ZkOperationResult<GetData.Response> await(long deadlineNanos, ZooKeeperConnect connect)
      throws InterruptedException {
    while (response == null) {
      Runnable task = tasks.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (task == null || deadlineNanos - System.nanoTime() < 0) {
        throw new BrokerClusterJoinException(
            "Cannot connect to ZooKeeper at "
                + connect.servers()
                + ". Check zookeeper.connect and that ZooKeeper is running");
      }
      task.run();
    }
    ZkOperationResult<GetData.Response> result = response;
    response = null;
    return result;
  }
}
