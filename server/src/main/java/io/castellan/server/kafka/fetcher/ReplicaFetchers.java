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
 * All that follow another broker's partitions, spread over {@code num.replica.fetchers} connections
 * to each leader. Any thread.
 */
public final class ReplicaFetchers implements Followers, AutoCloseable {
  /** Makes connections to leaders. Any thread. */
  public interface Leaders {
    /**
     * A link to a broker, not connected yet.
     *
     * @param loop whose events it is to have
     * @return null when nobody knows where the broker is
     */
    @Nullable BrokerLink dial(int brokerId, EventLoop loop);
  }

  private record Key(int leader, int index) {}

  /** An event loop that takes longer hangs, and must not keep the logs from being closed. */
  private static final int CLOSE_WAIT_MS = 1_000;

  private final FetcherSettings settings;
  private final EventLoopGroup loops;
  private final Leaders leaders;
  private final Supplier<Long> brokerEpoch;
  private final ConcurrentHashMap<Key, LeaderFetcher> fetchers = new ConcurrentHashMap<>();
  private volatile int perLeader;
  private volatile boolean retired;

  /**
   * @param loops that the fetchers are spread over
   * @param brokerEpoch of this broker's registration, -1 before there is one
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

  /** All of this leader's look, for the partition may just be on its way from one to another. */
  @Override
  public void left(TopicPartition partition, int leader) {
    fetchers.forEach(
        (key, fetcher) -> {
          if (key.leader == leader) {
            fetcher.onLeft();
          }
        });
  }

  /** Have so many connections to each leader from now on, and spread the partitions over them. */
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
   * Go on with what is followed, but under a new leader or epoch only where that leader waits for
   * this broker.
   */
  public void retire() {
    retired = true;
  }

  /**
   * Stop following, and wait for that: records that were handed to a lane after its end would never
   * be released. Before the logs are closed, and not on an event loop.
   */
  @Override
  public void close() {
    for (LeaderFetcher fetcher : fetchers.values()) {
      fetcher.close().awaitUninterruptibly(CLOSE_WAIT_MS);
    }
  }
}
