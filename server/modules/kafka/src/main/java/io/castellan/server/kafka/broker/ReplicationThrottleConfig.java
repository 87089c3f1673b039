package io.castellan.server.kafka.broker;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.replication.fetcher.ReplicationThrottle;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replication throttles that {@code kafka-reassign-partitions.sh --throttle} sets: a rate
 * in the broker config and the throttled replicas in the topic config. Thread-safe.
 *
 * <p>The list of throttled replicas can be long, and every fetch consults it for each lagging
 * partition. It is therefore parsed once and cached until any topic config changes.
 */
final class ReplicationThrottleConfig implements ReplicationThrottle.Config {
  private static final String ALL = "*";

  private final Supplier<ClusterImage> image;
  private final int brokerId;
  private final String side;
  private final String rateKey;
  private volatile ParsedConfigs parsed = new ParsedConfigs(Map.of(), new ConcurrentHashMap<>());

  private volatile @Nullable ParsedRate parsedRate;

  /** The rate in one image, which every fetch asks for. It keeps no old image alive. */
  private record ParsedRate(WeakReference<ClusterImage> image, long bytesPerSecond) {}

  /**
   * The throttled replica lists, parsed from one snapshot of the topic configs.
   *
   * @param throttled the partitions that are throttled on this broker, or {@link #ALL}, by topic
   */
  private record ParsedConfigs(
      Map<String, Map<String, String>> configs, Map<String, Set<String>> throttled) {}

  /**
   * Creates the config of either the leader or the follower replication throttle.
   *
   * @param side {@code leader} or {@code follower}
   */
  ReplicationThrottleConfig(Supplier<ClusterImage> image, int brokerId, String side) {
    this.image = image;
    this.brokerId = brokerId;
    this.side = side;
    this.rateKey = side + ".replication.throttled.rate";
  }

  @Override
  public long bytesPerSecond() {
    ClusterImage current = image.get();
    ParsedRate cached = parsedRate;
    if (cached == null || !cached.image().refersTo(current)) {
      cached = new ParsedRate(new WeakReference<>(current), rate(current, brokerId, rateKey));
      parsedRate = cached;
    }
    return cached.bytesPerSecond();
  }

  /**
   * Returns a rate from the broker's dynamic config, or {@link Long#MAX_VALUE} if it is unset or
   * invalid.
   */
  static long rate(ClusterImage current, int brokerId, String key) {
    String rate = current.brokerConfig(String.valueOf(brokerId)).get(key);
    if (rate == null) {
      rate = current.config(ConfigEntity.ALL_BROKERS).get(key);
    }
    try {
      return rate == null ? Long.MAX_VALUE : Long.parseLong(rate.strip());
    } catch (NumberFormatException e) {
      return Long.MAX_VALUE;
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
  public boolean appliesTo(TopicPartition partition) {
    Map<String, Map<String, String>> configs = image.get().topicConfigs();
    ParsedConfigs current = parsed;
    if (current.configs() != configs) {
      current = new ParsedConfigs(configs, new ConcurrentHashMap<>());
      parsed = current;
    }
    Set<String> throttled =
        current
            .throttled()
            .computeIfAbsent(
                partition.topic(), topic -> parseThrottledPartitions(configs.get(topic)));
    return throttled.contains(ALL) || throttled.contains(String.valueOf(partition.partition()));
  }

  private Set<String> parseThrottledPartitions(@Nullable Map<String, String> config) {
    String replicas = config == null ? null : config.get(side + ".replication.throttled.replicas");
    if (replicas == null) {
      return Set.of();
    }
    String brokerSuffix = ":" + brokerId;
    return Stream.of(replicas.split(",", -1))
        .map(String::strip)
        .filter(entry -> entry.equals(ALL) || entry.endsWith(brokerSuffix))
        .map(entry ->
            entry.equals(ALL) ? ALL : entry.substring(0, entry.length() - brokerSuffix.length()))
        .collect(Collectors.toUnmodifiableSet());
  }
}
