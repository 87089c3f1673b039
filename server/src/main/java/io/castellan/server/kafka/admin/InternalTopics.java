package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the topics that streams applications keep for themselves (KIP-1071). Any thread; it does
 * not wait: the application asks until they are there. What could not be created is not tried again
 * for a while, in which whoever asks is told why.
 */
public final class InternalTopics {
  private static final Logger log = LoggerFactory.getLogger(InternalTopics.class);
  private static final long UNDER_WAY = Long.MAX_VALUE;

  private record Attempt(long untilMs, String failure) {}

  private final ClusterMember member;
  private final BrokerConfig config;
  private final Clock clock;
  private final Map<String, Attempt> attempts = new ConcurrentHashMap<>();

  /**
   * @param member writes the topics
   * @param config how many replicas they get that do not say
   */
  public InternalTopics(ClusterMember member, BrokerConfig config, Clock clock) {
    this.member = member;
    this.config = config;
    this.clock = clock;
  }

  /** Have topics created, unless that is under way or has just failed. */
  public void create(Collection<NewTopic.Wish> wishes, int pauseMs) {
    long nowMs = clock.monotonicMs();
    attempts.values().removeIf(attempt -> attempt.untilMs <= nowMs);
    long partitions = 0;
    for (NewTopic.Wish wish : wishes) {
      if (partitions > 0
          && partitions + wish.partitions() > RequestLimits.get().maxNewPartitions()) {
        return; // the next heartbeat asks for the rest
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
      NewTopic planned = NewTopic.of(wish, member.image(), config);
      member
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
      log.info("internal topic created topic={}", topic);
      attempts.remove(topic);
    } else {
      log.warn("internal topic not created topic={} reason={}", topic, why);
      attempts.put(topic, new Attempt(clock.monotonicMs() + pauseMs, why));
    }
  }

  /** Why some of the topics could not be created lately; empty for no reason. */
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
