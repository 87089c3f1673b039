package io.castellan.server.kafka.fetcher;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.partition.FollowerProxy;
import io.castellan.server.kafka.partition.Followers;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Assigns follower partitions to replica fetchers, with {@code num.replica.fetchers} connections to
 * each leader. Thread-safe.
 */
public final class ReplicaFetchers implements Followers, AutoCloseable {
  /** Creates connections to leaders. Thread-safe. */
  public interface Leaders {
    /**
     * Creates an unconnected link to a broker.
     *
     * @param loop the event loop that will own the link
     * @return the link, or null if the broker's address is unknown
     */
    @Nullable BrokerLink dial(int brokerId, EventLoop loop);
  }

  private record Key(int leader, int index) {}

  /**
   * Bounds the wait for each fetcher, so that a stuck event loop cannot prevent the logs from being
   * closed.
   */
  private static final int CLOSE_WAIT_MS = 1_000;

  private final FetcherSettings settings;
  private final EventLoopGroup loops;
  private final Leaders leaders;
  private final Supplier<Long> brokerEpoch;
  private final ConcurrentHashMap<Key, LeaderFetcher> fetchers = new ConcurrentHashMap<>();
  private volatile int perLeader;
  private volatile boolean retired;

  /**
   * Creates a manager with no fetchers.
   *
   * @param loops the event loops that run the fetchers
   * @param brokerEpoch supplies this broker's epoch, or -1 before it has registered
   */
  public ReplicaFetchers(
      FetcherSettings settings, EventLoopGroup loops, Leaders leaders, Supplier<Long> brokerEpoch) {
    this.settings = settings;
    this.perLeader = settings.fetchersPerLeader();
    this.loops = loops;
    this.leaders = leaders;
    this.brokerEpoch = brokerEpoch;
  }

  @Override
  public boolean truncateOnFetch() {
    return settings.versions().truncateOnFetch();
  }

  @Override
  public void follow(FollowerProxy follower) {
    if (retired && !follower.hasInSync(settings.brokerId())) {
      return;
    }
    fetchers
        .computeIfAbsent(key(follower.topicPartition(), follower.leader()), this::fetcher)
        .add(follower);
  }

  /**
   * Notifies every fetcher of this leader, because the partition may be moving between two of them.
   */
  @Override
  public void left(TopicPartition partition, int leader) {
    fetchers.forEach(
        (key, fetcher) -> {
          if (key.leader == leader) {
            fetcher.onLeft();
          }
        });
  }

  /** Changes the number of fetchers per leader and redistributes the partitions. */
  public void spread(int fetchersPerLeader) {
    if (perLeader != fetchersPerLeader) {
      perLeader = fetchersPerLeader;
      fetchers.forEach(
          (key, fetcher) ->
              fetcher.handOver(partition -> !key(partition, key.leader).equals(key), this::follow));
    }
  }

  private Key key(TopicPartition partition, int leader) {
    return new Key(leader, Math.floorMod(partition.hashCode(), Math.max(1, perLeader)));
  }

  private LeaderFetcher fetcher(Key key) {
    EventLoop loop = loops.next();
    return new LeaderFetcher(
        key.leader, loop, settings, brokerEpoch, () -> leaders.dial(key.leader, loop));
  }

  /**
   * Keeps fetching the current partitions, but follows a new leader or leader epoch only if this
   * broker is in the partition's ISR.
   */
  public void retire() {
    retired = true;
  }

  /**
   * Stops all fetchers and waits for them, because records passed to a stopped lane would never be
   * released. Must be called before the logs are closed, and not on an event loop.
   */
  @Override
  public void close() {
    for (LeaderFetcher fetcher : fetchers.values()) {
      fetcher.close().awaitUninterruptibly(CLOSE_WAIT_MS);
    }
  }
}
