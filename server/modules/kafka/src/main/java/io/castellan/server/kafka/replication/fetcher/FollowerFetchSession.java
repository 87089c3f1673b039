package io.castellan.server.kafka.replication.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The follower's side of an incremental fetch session (KIP-227). It tracks what the leader has
 * cached, so that each request lists only the partitions that changed. It has no clock and does no
 * I/O.
 *
 * <p>The cost of building a request is proportional to the number of changed partitions, because
 * few of the thousands fetched from one leader are written at a time.
 */
final class FollowerFetchSession {
  private static final int NO_SESSION = 0;
  private static final int INITIAL_EPOCH = 0;

  /**
   * The fetch parameters of one partition.
   *
   * @param topicId the topic id, or zero if the topic has none
   */
  record Entry(TopicPartition topicPartition, Uuid topicId, Fetch.Request.Partition partition) {}

  /**
   * The session fields and partition lists of one Fetch request.
   *
   * @param usesTopicIds whether topics are identified by id
   */
  record RequestData(
      int sessionId,
      int sessionEpoch,
      boolean usesTopicIds,
      List<Fetch.Request.Topic> topics,
      List<Fetch.Request.ForgottenTopic> forgotten) {}

  /** What is to be fetched of one partition, and what the leader has cached. Null is nothing. */
  private static final class Slot {
    final TopicPartition partition;
    @Nullable Entry latest;
    @Nullable Entry sent;
    boolean changed;

    Slot(TopicPartition partition) {
      this.partition = partition;
    }
  }

  /** In the order of their last update, so that full fetches starve no partition. */
  private final Map<TopicPartition, Slot> slots = new LinkedHashMap<>(16, 0.75f, true);

  /** The slots that have been updated since the last request. */
  private final List<Slot> changed = new ArrayList<>();

  private int size;

  /** The number of partitions in the fetch session that have no topic id. */
  private int missingTopicIdCount;

  private boolean sentWithTopicIds;
  private int id = NO_SESSION;
  private int epoch = INITIAL_EPOCH;

  /**
   * Adds a partition to the fetch session or updates it. The change takes effect with the next
   * request.
   */
  void put(Entry entry) {
    update(slots.computeIfAbsent(entry.topicPartition(), Slot::new), entry);
  }

  /** Removes a partition from the fetch session. The change takes effect with the next request. */
  void remove(TopicPartition partition) {
    Slot slot = slots.get(partition);
    if (slot != null) {
      update(slot, null);
    }
  }

  private void update(Slot slot, @Nullable Entry entry) {
    count(slot.latest, -1);
    count(entry, 1);
    slot.latest = entry;
    if (!slot.changed) {
      slot.changed = true;
      changed.add(slot);
    }
  }

  private void count(@Nullable Entry entry, int delta) {
    if (entry != null) {
      size += delta;
      missingTopicIdCount += entry.topicId().isZero() ? delta : 0;
    }
  }

  /** Returns true if there are no partitions to fetch. */
  boolean isEmpty() {
    return size == 0;
  }

  /**
   * Builds the session data for the next request.
   *
   * @param topicIdsSupported whether the Fetch version supports topic ids; they are used only if
   *     every topic has one
   */
  RequestData next(boolean topicIdsSupported) {
    boolean usesTopicIds = topicIdsSupported && missingTopicIdCount == 0;
    if (usesTopicIds != sentWithTopicIds) {
      // Start a new fetch session, because a session cannot switch between topic names and topic
      // ids.
      epoch = INITIAL_EPOCH;
    }
    boolean full = epoch == INITIAL_EPOCH;
    List<Entry> toSend = new ArrayList<>(changed.size());
    List<Entry> toForget = new ArrayList<>();
    for (Slot slot : full ? new ArrayList<>(slots.values()) : changed) {
      Entry latest = slot.latest;
      Entry previous = full ? null : slot.sent;
      slot.sent = latest;
      slot.changed = false;
      if (latest == null) {
        slots.remove(slot.partition);
      } else if (!latest.equals(previous)) {
        toSend.add(latest);
      }
      // If the session uses topic names, do not put a recreated topic in the request's forgotten
      // topics. The deleted topic and the new one have the same name, so the leader would remove
      // the new one from the session (KIP-516).
      if (previous != null
          && (latest == null || (usesTopicIds && !latest.topicId().equals(previous.topicId())))) {
        toForget.add(previous);
      }
    }
    changed.clear();
    sentWithTopicIds = usesTopicIds;
    return new RequestData(
        id,
        epoch,
        usesTopicIds,
        byTopic(toSend, usesTopicIds, Fetch.Request.Topic::new, Entry::partition),
        byTopic(
            toForget,
            usesTopicIds,
            Fetch.Request.ForgottenTopic::new,
            partition -> partition.topicPartition().partition()));
  }

  /** Identifies a topic in a request, by either name or id. */
  private record Topic(String name, Uuid id) {
    static Topic of(Entry entry, boolean byId) {
      return byId
          ? new Topic("", entry.topicId())
          : new Topic(entry.topicPartition().topic(), Uuid.ZERO);
    }
  }

  /**
   * Creates the entry for one topic in a Fetch request, from the topic's name, id and partitions.
   */
  private interface TopicFactory<T, P> {
    T of(String name, Uuid id, List<P> partitions);
  }

  private static <T, P> List<T> byTopic(
      List<Entry> partitions,
      boolean usesTopicIds,
      TopicFactory<T, P> topicOf,
      Function<Entry, P> partitionOf) {
    if (partitions.isEmpty()) {
      return List.of();
    }
    Map<Topic, List<P>> topics = new LinkedHashMap<>(2);
    for (Entry entry : partitions) {
      topics
          .computeIfAbsent(Topic.of(entry, usesTopicIds), topic -> new ArrayList<>())
          .add(partitionOf.apply(entry));
    }
    List<T> result = new ArrayList<>(topics.size());
    topics.forEach((topic, topicPartitions) ->
        result.add(topicOf.of(topic.name(), topic.id(), topicPartitions)));
    return result;
  }

  /**
   * Updates the session from a Fetch response.
   *
   * @return false on a session error, in which case the next request is a full fetch
   */
  boolean handleResponse(ErrorCode error, int sessionId) {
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

  private void reset(int sessionIdToClose) {
    id = sessionIdToClose;
    epoch = INITIAL_EPOCH;
  }
}
