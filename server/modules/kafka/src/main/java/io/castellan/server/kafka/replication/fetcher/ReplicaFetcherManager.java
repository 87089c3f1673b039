package io.castellan.server.kafka.replication.fetcher;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.FollowerHandle;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.ReplicaFetcherService;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.RecentRate;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns follower partitions to replica fetchers, with {@code num.replica.fetchers} connections to
 * each leader for each log directory. A fetcher waits until all its partitions have written a
 * response, so a fetcher shared by two directories would let one disk stall the other. Thread-safe.
 */
public final class ReplicaFetcherManager implements ReplicaFetcherService, AutoCloseable {
  /** Creates the clients that connect to leaders. Thread-safe. */
  public interface ClientFactory {
    /**
     * Creates a client for a broker, without connecting it.
     *
     * @param loop the event loop that will own the client
     * @return the client, or null if the broker's address is unknown
     */
    @Nullable BrokerClient createClient(int brokerId, EventLoop loop);
  }

  private record Key(int leader, Path logDirectory, int index) {}

  /**
   * The maximum time to wait for each fetcher at shutdown, so that a stuck event loop cannot
   * prevent the logs from being closed.
   */
  private static final int CLOSE_WAIT_MS = 1_000;

  private final ReplicaFetcherConfig config;
  private final EventLoopGroup loops;
  private final ClientFactory clientFactory;
  private final Supplier<Long> brokerEpoch;
  private final ConcurrentHashMap<Key, ReplicaFetcher> fetchers = new ConcurrentHashMap<>();
  private final Map<Key, RecentRate> fetchRates = new ConcurrentHashMap<>();
  private volatile int perLeader;
  private volatile boolean shuttingDown;

  /**
   * Creates a manager with no fetchers.
   *
   * @param loops the event loops that run the fetchers
   * @param brokerEpoch supplies this broker's epoch, or -1 before it has registered
   */
  public ReplicaFetcherManager(
      ReplicaFetcherConfig config,
      EventLoopGroup loops,
      ClientFactory clientFactory,
      Supplier<Long> brokerEpoch) {
    this.config = config;
    this.perLeader = config.fetchersPerLeader();
    this.loops = loops;
    this.clientFactory = clientFactory;
    this.brokerEpoch = brokerEpoch;
  }

  @Override
  public boolean truncateOnFetch() {
    return config.versions().truncateOnFetch();
  }

  @Override
  public void addPartition(FollowerHandle follower) {
    if (shuttingDown && !follower.isInIsr(config.brokerId())) {
      return;
    }
    fetchers.computeIfAbsent(key(follower), this::createFetcher).add(follower);
  }

  /**
   * Notifies all fetchers of the partition's former leader that the partition was removed.
   * Notifying just one is not enough, because the partition may be in transfer between two
   * fetchers.
   */
  @Override
  public void onPartitionRemoved(TopicPartition partition, int leader) {
    fetchers.forEach((key, fetcher) -> {
      if (key.leader == leader) {
        fetcher.markStalePartitions();
      }
    });
  }

  /** Changes the number of fetchers per leader and redistributes the partitions. */
  public void resize(int fetchersPerLeader) {
    if (perLeader != fetchersPerLeader) {
      perLeader = fetchersPerLeader;
      fetchers.forEach(this::reassignPartitions);
    }
  }

  @Override
  public void onLogDirectoryChanged(TopicPartition partition, int leader) {
    fetchers.forEach((key, fetcher) -> {
      if (key.leader == leader) {
        reassignPartitions(key, fetcher);
      }
    });
  }

  /**
   * Hands over each of this fetcher's partitions that now belongs to a different replica fetcher.
   */
  private void reassignPartitions(Key key, ReplicaFetcher fetcher) {
    fetcher.transferPartitions(follower -> !key(follower).equals(key), this::addPartition);
  }

  /** Declares the lag and failure metrics of the follower replicas on this broker. */
  public void declareMetrics(MetricRegistry registry, HostedPartitionRegistry partitions) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "ReplicaFetcherManager");
    PerEntityMetrics<HostedPartitionRegistry> manager =
        registry.forOne(partitions, MetricLabels.of("clientId", "Replica"));
    String maxLagHelp = "Largest lag in records of a follower on this broker";
    Supplier<Long> maxLag = () -> partitions.all().mapToLong(PartitionHandle::lag).max().orElse(0);
    manager.gauge(type.metric("MaxLag", maxLagHelp).jmxOnly(), hosted -> maxLag.get());
    // Export the metric to Prometheus without the clientId label, because existing queries expect
    // it to have none.
    registry.gauge(
        MetricDescriptor.of("kafka_server_replicafetchermanager_maxlag", maxLagHelp), maxLag);
    manager.gauge(
        type.metric(
            "MinFetchRate",
            "Lowest recent rate of Fetch requests to a leader, per second; 0 without followers"),
        this::minFetchRate);
    manager.gauge(
        type.metric(
            "FailedPartitionsCount",
            "Followers that cannot replicate because of a storage error or invalid data from the"
                + " leader"),
        hosted -> (int) hosted.all().filter(PartitionHandle::hasReplicationFailed).count());
    registry
        .forEach(
            () -> partitions.all().filter(partition -> partition.role().isFollower()).toList(),
            this::followerLabels)
        .gauge(
            new MBeanNamePrefix("kafka.server", "FetcherLagMetrics")
                .metric(
                    "ConsumerLag",
                    "Records by which a follower is behind its leader, by clientId, topic and"
                        + " partition"),
            PartitionHandle::lag);
  }

  private double minFetchRate(HostedPartitionRegistry partitions) {
    // A fetcher outlives its last partition, and then sends nothing.
    return partitions
        .all()
        .filter(each -> each.role().isFollower())
        .map(each ->
            new Key(each.role().leader(), each.logDirectory(), index(each.topicPartition())))
        .distinct()
        .flatMap(key -> Stream.ofNullable(fetchRates.get(key)))
        .mapToDouble(RecentRate::perSecond)
        .min()
        .orElse(0);
  }

  private MetricLabels followerLabels(PartitionHandle follower) {
    TopicPartition partition = follower.topicPartition();
    return MetricLabels.of(
        "clientId", "ReplicaFetcherThread-" + index(partition) + "-" + follower.role().leader(),
        "topic", partition.topic(),
        "partition", Integer.toString(partition.partition()));
  }

  private Key key(FollowerHandle follower) {
    return new Key(follower.leader(), follower.logDirectory(), index(follower.topicPartition()));
  }

  private int index(TopicPartition partition) {
    return Math.floorMod(partition.hashCode(), Math.max(1, perLeader));
  }

  private ReplicaFetcher createFetcher(Key key) {
    EventLoop loop = loops.next();
    ReplicaFetcher fetcher =
        new ReplicaFetcher(
            key.leader,
            loop,
            config,
            brokerEpoch,
            () -> clientFactory.createClient(key.leader, loop));
    fetchRates.put(key, new RecentRate(fetcher::fetchCount, Clock.SYSTEM));
    return fetcher;
  }

  /**
   * Prepares for broker shutdown. Fetching continues for the current partitions. If a partition's
   * leader or leader epoch changes from now on, fetching resumes only if this broker is in the
   * partition's ISR.
   */
  public void beginShutdown() {
    shuttingDown = true;
  }

  /**
   * Stops all fetchers and waits for them, because records passed to a stopped lane would never be
   * released. Must be called before the logs are closed, and not on an event loop.
   */
  @Override
  public void close() {
    for (ReplicaFetcher fetcher : fetchers.values()) {
      fetcher.close().awaitUninterruptibly(CLOSE_WAIT_MS);
    }
  }
}
