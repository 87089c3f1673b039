package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The controller's pending requests for one broker. While the broker is slow, a newer update for a
 * partition replaces the older one, so the queue never holds much more than the cluster state and
 * never sends stale data.
 *
 * <p>Requests are sent in rounds: the live brokers if they changed, then LeaderAndIsr,
 * UpdateMetadata and StopReplica. An update opens a new round if it must not overtake a queued
 * deletion of a log or topic with the same name.
 *
 * <p>A newly registered broker first gets the full metadata, because clients may ask it for any
 * topic. It then gets all of its partition states in one request, because an Apache Kafka broker
 * checkpoints high watermarks after its first LeaderAndIsr, and partitions missing from it would
 * restart at 0. After a controller failover the broker already has these states, so they are resent
 * in batches and new updates do not wait for all of them.
 */
public final class Outbox {

  /**
   * Limits the new replicas per request, because creating logs is slow and the broker responds only
   * after the last one.
   */
  static final int MOST_NEW = 1000;

  /** Limits the unchanged partition states that are resent in one request. */
  static final int MOST_STANDING = 1000;

  /** The content of one request to the broker. */
  public sealed interface Word {}

  /** The partition states for one LeaderAndIsr request. */
  public record Roles(List<PartitionDecision> decisions) implements Word {}

  /**
   * The content of one UpdateMetadata request, apart from the live brokers.
   *
   * @param topics the changed topics, each with only its changed partitions
   * @param removedTopics the last images of removed topics
   */
  public record News(Collection<TopicImage> topics, Collection<TopicImage> forgotten)
      implements Word {}

  /** The replicas for one StopReplica request, which either all delete or all keep their logs. */
  public record Stops(List<StopReplica> stops) implements Word {}

  private final ArrayDeque<Round> rounds = new ArrayDeque<>();

  /** The latest image of a topic and which of its partitions need to be sent. */
  private static final class Shown {
    private TopicImage topic;
    private boolean whole;
    private final Map<Integer, PartitionImage> changed = new TreeMap<>();

    Shown(TopicImage topic) {
      this.topic = topic;
    }

    void add(TopicImage now, Collection<PartitionImage> partitions) {
      topic = now;
      whole |= partitions.size() == now.partitions().size();
      if (whole) {
        changed.clear();
      } else {
        partitions.forEach(partition -> changed.put(partition.partition(), partition));
      }
    }

    TopicImage image() {
      return whole
          ? topic
          : new TopicImage(topic.name(), topic.id(), List.copyOf(changed.values()));
    }
  }

  /** A group of updates that may be sent in the standard order. */
  private static final class Round {
    final Map<TopicPartition, PartitionDecision> roles = new LinkedHashMap<>();
    final Map<TopicPartition, PartitionDecision> standing = new LinkedHashMap<>();
    final Map<String, Shown> news = new LinkedHashMap<>();
    final Map<String, TopicImage> forgotten = new LinkedHashMap<>();
    final Map<TopicPartition, StopReplica> stops = new LinkedHashMap<>();
    boolean hasNews;

    /** Set if the broker has no metadata yet. */
    boolean newsFirst;

    /** Alternates with other requests so that unchanged states are not starved. */
    boolean standingDue;

    /**
     * Set if the live brokers changed. A follower ignores a leader that it does not know to be
     * live.
     */
    boolean brokersFirst;
  }

  /** Queues the metadata of all topics for a new broker, to be sent first. */
  void introduce(Collection<TopicImage> topics) {
    addBrokers();
    topics.forEach(topic -> add(topic, topic.partitions()));
    last().newsFirst = true;
  }

  /** Queues a partition state that the broker most likely has from the previous controller. */
  void addStanding(PartitionDecision decision) {
    last().standing.put(decision.topicPartition(), decision);
  }

  /** Queues a LeaderAndIsr update. */
  public void add(PartitionDecision decision) {
    TopicPartition partition = decision.topicPartition();
    Round last = last();
    StopReplica stop = last.stops.get(partition);
    if (stop != null && stop.delete()) {
      last = open();
    } else {
      last.stops.remove(partition);
    }
    last.standing.remove(partition);
    PartitionDecision older = last.roles.remove(partition);
    boolean isNew = decision.isNew() || (older != null && older.isNew());
    last.roles.put(partition, decision.withNew(isNew));
  }

  /** Queues a StopReplica instruction. */
  public void add(StopReplica stop) {
    Round last = last();
    last.roles.remove(stop.topicPartition());
    last.standing.remove(stop.topicPartition());
    StopReplica older = last.stops.get(stop.topicPartition());
    if (older == null || !older.delete()) {
      last.stops.put(stop.topicPartition(), stop);
    }
  }

  /**
   * Queues a topic's metadata.
   *
   * @param changed the partitions that changed
   */
  public void add(TopicImage topic, Collection<PartitionImage> changed) {
    Round last = last().forgotten.containsKey(topic.name()) ? open() : last();
    last.hasNews = true;
    last.news.computeIfAbsent(topic.name(), name -> new Shown(topic)).add(topic, changed);
  }

  /** Queues the removal of a topic from the broker's metadata. */
  public void forget(TopicImage topic) {
    Round last = last();
    last.hasNews = true;
    last.news.remove(topic.name());
    last.forgotten.put(topic.name(), topic);
  }

  /** Queues an UpdateMetadata request, which always carries the live brokers. */
  public void addBrokers() {
    last().hasNews = true;
    last().brokersFirst = true;
  }

  /** Removes and returns the next request, or null if the queue is empty. */
  public @Nullable Word next() {
    Round first;
    while ((first = rounds.peek()) != null) {
      Word word = next(first);
      if (word != null) {
        return word;
      }
      rounds.poll();
    }
    return null;
  }

  private static @Nullable Word next(Round round) {
    boolean brokersFirst = round.brokersFirst && !round.roles.isEmpty();
    round.brokersFirst = false;
    if (round.newsFirst) {
      round.newsFirst = false;
      return news(round);
    }
    if (brokersFirst) {
      return new News(List.of(), List.of());
    }
    if (round.standingDue && !round.standing.isEmpty()) {
      return standing(round);
    }
    round.standingDue = true;
    if (!round.roles.isEmpty()) {
      return roles(round);
    }
    if (round.hasNews) {
      return news(round);
    }
    if (!round.stops.isEmpty()) {
      return stops(round);
    }
    return round.standing.isEmpty() ? null : standing(round);
  }

  private static News news(Round round) {
    round.hasNews = false;
    List<TopicImage> topics = round.news.values().stream().map(Shown::image).toList();
    News word = new News(topics, List.copyOf(round.forgotten.values()));
    round.news.clear();
    round.forgotten.clear();
    return word;
  }

  private static Roles standing(Round round) {
    round.standingDue = false;
    List<PartitionDecision> some = new ArrayList<>();
    Iterator<PartitionDecision> all = round.standing.values().iterator();
    while (all.hasNext() && some.size() < MOST_STANDING) {
      some.add(all.next());
      all.remove();
    }
    return new Roles(some);
  }

  private static Roles roles(Round round) {
    List<PartitionDecision> some = new ArrayList<>();
    int made = 0;
    Iterator<PartitionDecision> all = round.roles.values().iterator();
    while (all.hasNext() && made < MOST_NEW) {
      PartitionDecision decision = all.next();
      made += decision.isNew() ? 1 : 0;
      some.add(decision);
      all.remove();
    }
    return new Roles(some);
  }

  /**
   * Takes the replicas that keep their logs first, because older StopReplica versions cannot mix
   * the two kinds.
   */
  private static Stops stops(Round round) {
    boolean delete = round.stops.values().stream().allMatch(StopReplica::delete);
    List<StopReplica> some =
        round.stops.values().stream().filter(stop -> stop.delete() == delete).toList();
    round.stops.values().removeAll(some);
    return new Stops(some);
  }

  private Round last() {
    Round last = rounds.peekLast();
    return last == null ? open() : last;
  }

  private Round open() {
    Round round = new Round();
    rounds.add(round);
    return round;
  }
}
