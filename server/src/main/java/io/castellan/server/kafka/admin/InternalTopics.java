package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the internal topics of Kafka Streams applications (KIP-1071). Thread-safe and
 * non-blocking: the application keeps sending heartbeats until the topics exist. A failed creation
 * is not retried during a backoff, and its reason is reported in the meantime.
 */
public final class InternalTopics {
  private static final Logger log = LoggerFactory.getLogger(InternalTopics.class);
  private static final long UNDER_WAY = Long.MAX_VALUE;

  private record Attempt(long untilMs, String failure) {}

  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final BrokerConfig config;
  private final Clock clock;
  private final Map<String, Attempt> attempts = new ConcurrentHashMap<>();

  public InternalTopics(
      MetadataCache metadataCache, ZkStores zkStores, BrokerConfig config, Clock clock) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.config = config;
    this.clock = clock;
  }

  /** Starts creating the topics, except those that are in flight or failed recently. */
  public void create(Collection<NewTopic.Wish> wishes, int pauseMs) {
    long nowMs = clock.monotonicMs();
    attempts.values().removeIf(attempt -> attempt.untilMs <= nowMs);
    long partitions = 0;
    for (NewTopic.Wish wish : wishes) {
      if (partitions > 0
          && partitions + wish.partitions() > RequestLimits.get().maxNewPartitions()) {
        return; // The next heartbeat requests the remaining topics.
      }
      if (attempts.putIfAbsent(wish.name(), new Attempt(UNDER_WAY, "")) != null) {
        continue;
      }
      String excess = RequestLimits.get().checkNewPartitions(wish.partitions());
      if (excess == null) {
        partitions += Math.max(1, wish.partitions());
        create(wish, pauseMs);
      } else {
        onEnd(wish.name(), ErrorCode.INVALID_PARTITIONS, excess, pauseMs);
      }
    }
  }

  private void create(NewTopic.Wish wish, int pauseMs) {
    try {
      NewTopic planned = NewTopic.of(wish, metadataCache.image(), config);
      zkStores
          .topicAdmin()
          .createTopic(
              wish.name(),
              planned.replicas(),
              planned.config(),
              error -> onEnd(wish.name(), error, error.toString(), pauseMs));
    } catch (RefusedException e) {
      String message = e.error().message();
      onEnd(
          wish.name(),
          e.error().code(),
          message == null ? e.error().code().name() : message,
          pauseMs);
    }
  }

  private void onEnd(String topic, ErrorCode error, String why, int pauseMs) {
    if (error == ErrorCode.NONE || error == ErrorCode.TOPIC_ALREADY_EXISTS) {
      log.info("Created Streams internal topic={}", topic);
      attempts.remove(topic);
    } else {
      log.warn("Failed to create Streams internal topic={} reason={}", topic, why);
      attempts.put(topic, new Attempt(clock.monotonicMs() + pauseMs, why));
    }
  }

  /** Returns the reasons for recent creation failures among these topics. */
  public List<String> failures(Collection<String> topics) {
    List<String> failures = new ArrayList<>();
    for (String topic : topics) {
      Attempt attempt = attempts.get(topic);
      if (attempt != null && !attempt.failure.isEmpty()) {
        failures.add(topic + " (" + attempt.failure + ")");
      }
    }
    return failures;
  }
}
