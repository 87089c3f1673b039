package io.castellan.server.kafka.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * The follower's side of an incremental fetch session (KIP-227). It tracks what the leader has
 * cached, so that each request lists only the partitions that changed. It has no clock and does no
 * I/O.
 *
 * <p>The cost of building a request is proportional to the number of changed partitions, because
 * few of the thousands fetched from one leader are written at a time.
 */
final class SentSession {
  private static final int NO_SESSION = 0;
  private static final int FULL = 0;

  /**
   * The fetch parameters of one partition.
   *
   * @param topicId the topic id, or zero if the topic has none
   */
  record Wanted(TopicPartition topicPartition, Uuid topicId, Fetch.Request.Partition partition) {}

  /**
   * The session fields and partition lists of one Fetch request.
   *
   * @param usesTopicIds whether topics are identified by id
   */
  record Part(
      int sessionId,
      int sessionEpoch,
      boolean byId,
      List<Fetch.Request.Topic> topics,
      List<Fetch.Request.ForgottenTopic> forgotten) {}

  private final Map<TopicPartition, Wanted> wanted = new LinkedHashMap<>();
  private final Map<TopicPartition, Wanted> remembered = new HashMap<>();

  /** The partitions for which {@code current} and {@code sent} may differ. */
  private final Set<TopicPartition> changed = new LinkedHashSet<>();

  /** The number of partitions in {@code current} that have no topic id. */
  private int unidentified;

  private boolean rememberedById;
  private int id = NO_SESSION;
  private int epoch = FULL;

  /** Adds or updates a partition, starting with the next request. */
  void want(Wanted one) {
    leave(one.topicPartition());
    wanted.put(one.topicPartition(), one);
    changed.add(one.topicPartition());
    unidentified += one.topicId().isZero() ? 1 : 0;
  }

  /** Removes a partition, starting with the next request. */
  void leave(TopicPartition partition) {
    Wanted before = wanted.remove(partition);
    if (before != null) {
      changed.add(partition);
      unidentified -= before.topicId().isZero() ? 1 : 0;
    }
  }

  /** Returns true if there are no partitions to fetch. */
  boolean isEmpty() {
    return wanted.isEmpty();
  }

  /**
   * Builds the session data for the next request.
   *
   * @param topicIdsSupported whether the Fetch version supports topic ids; they are used only if
   *     every topic has one
   */
  Part next(boolean byIdKnown) {
    boolean byId = byIdKnown && unidentified == 0;
    if (byId != rememberedById) {
      epoch = FULL; // a session cannot switch between topic names and topic ids
    }
    List<Wanted> named = new ArrayList<>();
    List<Wanted> gone = new ArrayList<>();
    if (epoch == FULL) {
      named.addAll(wanted.values());
      remembered.clear();
      remembered.putAll(wanted);
    } else {
      for (TopicPartition partition : changed) {
        Wanted now = wanted.get(partition);
        Wanted before = now == null ? remembered.remove(partition) : remembered.put(partition, now);
        if (now != null && !now.equals(before)) {
          named.add(now);
        }
        // Without topic ids, forgetting a deleted topic would also remove its recreated successor
        // (KIP-516).
        if (before != null && (now == null || (byId && !now.topicId().equals(before.topicId())))) {
          gone.add(before);
        }
      }
    }
    changed.clear();
    rememberedById = byId;
    return new Part(
        id,
        epoch,
        byId,
        byTopic(named, byId, Fetch.Request.Topic::new, Wanted::partition),
        byTopic(
            gone,
            byId,
            Fetch.Request.ForgottenTopic::new,
            partition -> partition.topicPartition().partition()));
  }

  /** Identifies a topic in a request, by either name or id. */
  private record Topic(String name, Uuid id) {}

  /** Creates a request's topic entry from a name, an id and partitions. */
  private interface TopicOf<T, P> {
    T of(String name, Uuid id, List<P> partitions);
  }

  private static <T, P> List<T> byTopic(
      List<Wanted> partitions,
      boolean byId,
      TopicOf<T, P> topicOf,
      Function<Wanted, P> partitionOf) {
    Map<Topic, List<P>> topics = new LinkedHashMap<>();
    for (Wanted one : partitions) {
      topics
          .computeIfAbsent(
              byId
                  ? new Topic("", one.topicId())
                  : new Topic(one.topicPartition().topic(), Uuid.ZERO),
              topic -> new ArrayList<>())
          .add(partitionOf.apply(one));
    }
    List<T> made = new ArrayList<>(topics.size());
    topics.forEach((topic, ofTopic) -> made.add(topicOf.of(topic.name(), topic.id(), ofTopic)));
    return made;
  }

  /**
   * Updates the session from a Fetch response.
   *
   * @return false on a session error, in which case the next request is a full fetch
   */
  boolean onAnswer(ErrorCode error, int sessionId) {
    if (error != ErrorCode.NONE) {
      reset(error == ErrorCode.FETCH_SESSION_ID_NOT_FOUND ? NO_SESSION : id);
      return false;
    }
    if (sessionId == NO_SESSION) {
      reset(NO_SESSION);
    } else {
      id = sessionId;
      epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
    }
    return true;
  }

  /** Handles a failed request: the next request closes this session and asks for a new one. */
  void onFailure() {
    reset(id);
  }

  private void reset(int closed) {
    id = closed;
    epoch = FULL;
  }
}
