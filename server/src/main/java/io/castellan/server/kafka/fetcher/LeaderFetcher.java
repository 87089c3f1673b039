package io.castellan.server.kafka.fetcher;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.KnownVersions;
import io.castellan.server.kafka.interbroker.ReplicaVersions;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.partition.FollowerProxy;
import io.castellan.server.kafka.partition.FollowerTurn;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches from one leader for a set of follower partitions, with one request in flight at a time.
 * Owned by its event loop.
 *
 * <p>Each partition processes its part of a response on its own lane. The next request waits for
 * all of them, because a fetch offset tells the leader that every earlier record is in the
 * follower's log.
 */
final class LeaderFetcher {
  private static final Logger log = LoggerFactory.getLogger(LeaderFetcher.class);

  private final int leader;
  private final EventLoop loop;
  private final FetcherSettings settings;
  private final Supplier<@Nullable BrokerLink> dial;
  private final LeaderRequests requests;
  private final LeaderAnswers answers = new LeaderAnswers(this);
  private final Map<TopicPartition, Followed> partitions = new HashMap<>();

  /**
   * The partitions that need a ListOffsets or OffsetForLeaderEpoch request before they can fetch.
   */
  private final Set<Followed> puzzled = new LinkedHashSet<>();

  private final Map<Uuid, String> topicNames = new HashMap<>();
  private final SentSession session = new SentSession();

  /** Set when some partitions may no longer follow this leader in the same epoch. */
  private volatile boolean someHaveLeft;

  /** The number of Fetch requests sent, used as their sequence number. */
  private int fetches;

  /** Whether the replication throttle excluded partitions from the last fetch. */
  private boolean heldBack;

  private @Nullable BrokerLink link;

  /** The request versions negotiated on this link; null until the ApiVersions response arrives. */
  private @Nullable ReplicaVersions versions;

  /**
   * The number of partitions still processing a response. No request is sent until it is zero and
   * no request is in flight.
   */
  private int working;

  private boolean asking;
  private boolean resting;
  private boolean closed;
  private String lastFailure = "";

  /**
   * Creates a fetcher with no partitions.
   *
   * @param linkFactory creates a link to the leader on this event loop, or returns null if the
   *     leader's address is unknown
   */
  LeaderFetcher(
      int leader,
      EventLoop loop,
      FetcherSettings settings,
      Supplier<Long> brokerEpoch,
      Supplier<@Nullable BrokerLink> dial) {
    this.leader = leader;
    this.loop = loop;
    this.settings = settings;
    this.dial = dial;
    this.requests = new LeaderRequests(settings, brokerEpoch);
  }

  /**
   * Adds a partition, replacing any earlier state for it. Thread-safe. A stale proxy is ignored,
   * because a transferred partition may arrive after its successor from a newer epoch.
   */
  void add(FollowerProxy partition) {
    loop.execute(
        () -> {
          if (closed || !partition.isCurrent()) {
            return;
          }
          Followed followed = new Followed(partition);
          Followed before = partitions.put(partition.topicPartition(), followed);
          if (before != null) {
            puzzled.remove(before);
          }
          work(followed, partition::resume);
        });
  }

  /**
   * Notes that a partition has changed its leader or leader epoch and must be dropped before the
   * next request. Thread-safe.
   */
  void onLeft() {
    if (!someHaveLeft) {
      someHaveLeft = true;
    }
  }

  /**
   * Removes the matching partitions so that other fetchers can take them. Thread-safe.
   *
   * @param consumer receives each removed partition and resumes it from its log end offset
   */
  void handOver(Predicate<TopicPartition> which, Consumer<FollowerProxy> taker) {
    loop.execute(
        () -> {
          List<Followed> going =
              partitions.values().stream()
                  .filter(followed -> which.test(followed.partition().topicPartition()))
                  .toList();
          for (Followed followed : going) {
            partitions.remove(followed.partition().topicPartition());
            session.leave(followed.partition().topicPartition());
            puzzled.remove(followed);
            taker.accept(followed.partition());
          }
          proceed();
        });
  }

  /**
   * Shuts down the fetcher. Thread-safe.
   *
   * @return a future that completes once no more responses will be passed to partitions
   */
  Future<?> close() {
    return loop.submit(
        () -> {
          closed = true;
          partitions.clear();
          hangUp();
        });
  }

  private void hangUp() {
    if (link != null) {
      link.close();
      link = null;
    }
    versions = null;
  }

  /**
   * Runs a step on the partition's lane, and holds back the next request until the step reports the
   * partition's next action.
   */
  void work(Followed followed, Consumer<Consumer<FollowerTurn>> step) {
    followed.wantsNothing();
    puzzled.remove(followed);
    working++;
    step.accept(
        next -> {
          if (loop.inEventLoop()) {
            onWorked(followed, next);
          } else {
            loop.execute(() -> onWorked(followed, next));
          }
        });
  }

  private void onWorked(Followed followed, FollowerTurn next) {
    working--;
    if (partitions.get(followed.partition().topicPartition()) == followed) {
      // otherwise it was replaced or removed
      take(followed, next);
    }
    proceed();
  }

  private void take(Followed followed, FollowerTurn next) {
    if (next instanceof FollowerTurn.Ask ask) {
      followed.wants(ask, fetches + 1);
      if (followed.fetch() != null) {
        want(followed);
      } else {
        puzzle(followed);
      }
    } else if (next instanceof FollowerTurn.Rest) {
      rest(followed);
    } else {
      partitions.remove(followed.partition().topicPartition());
      session.leave(followed.partition().topicPartition());
    }
  }

  private void want(Followed followed) {
    SentSession.Wanted wanted = requests.wanted(followed);
    session.want(wanted);
    String topic = wanted.topicPartition().topic();
    if (!topic.equals(topicNames.put(wanted.topicId(), topic))
        && topicNames.size() > 2 * partitions.size()) {
      topicNames.clear(); // most of the cached topics are no longer fetched
      for (Followed one : partitions.values()) {
        topicNames.put(one.partition().topicId(), one.partition().topicPartition().topic());
      }
    }
  }

  /**
   * Takes the partition out of the fetch session until its ListOffsets or OffsetForLeaderEpoch
   * request completes.
   */
  private void puzzle(Followed followed) {
    session.leave(followed.partition().topicPartition());
    puzzled.add(followed);
  }

  /** Handles OFFSET_OUT_OF_RANGE for a partition's fetch offset. */
  void onOutOfRange(Followed followed) {
    followed.onOutOfRange();
    puzzle(followed);
  }

  /**
   * Returns the partition that a Fetch response entry belongs to, or null if its request has
   * changed since that Fetch was sent.
   *
   * @param topic the topic name, or null to look it up by topic id
   */
  @Nullable Followed asked(int fetch, @Nullable String topic, Uuid topicId, int partition) {
    String name = topic == null ? topicNames.get(topicId) : topic;
    Followed followed = name == null ? null : partitions.get(new TopicPartition(name, partition));
    return followed != null
            && followed.isAskedBy(fetch)
            && (topic != null || followed.partition().topicId().equals(topicId))
        ? followed
        : null;
  }

  /** Excludes a partition from requests for {@code replica.fetch.backoff.ms}. */
  void rest(Followed followed) {
    followed.wantsNothing();
    puzzled.remove(followed);
    session.leave(followed.partition().topicPartition());
    loop.schedule(
        () -> {
          if (!closed && partitions.get(followed.partition().topicPartition()) == followed) {
            work(followed, followed.partition()::resume);
          }
        },
        settings.backoffMs(),
        TimeUnit.MILLISECONDS);
  }

  /** Sends the next request to the leader unless the fetcher is busy, backing off or closed. */
  private void proceed() {
    if (asking || working > 0 || resting || closed) {
      return;
    }
    if (someHaveLeft) {
      // cleared before the scan, so that a concurrent change triggers another scan
      someHaveLeft = false;
      partitions.values().removeIf(this::hasGone);
    }
    if (partitions.isEmpty()) {
      session.onFailure();
      hangUp();
      return;
    }
    ReplicaVersions known = versions;
    if (known == null) {
      introduce();
      return;
    }
    if (puzzled.isEmpty()) {
      holdBack();
      if (!session.isEmpty()) {
        fetch(known);
      } else if (heldBack) {
        pause();
      }
      return;
    }
    List<Followed> lost = select(followed -> followed.isOutOfRange() && followed.leaderEnd() < 0);
    List<Followed> found = select(followed -> followed.isOutOfRange() && followed.leaderEnd() >= 0);
    List<Followed> parting = select(followed -> followed.epochEnd() != null);
    if (!lost.isEmpty()) {
      listOffsets(known, lost, true);
    } else if (!found.isEmpty()) {
      listOffsets(known, found, false);
    } else if (!parting.isEmpty()) {
      send(
          ApiKey.OFFSET_FOR_LEADER_EPOCH,
          known.offsetForLeaderEpoch(),
          requests.epochEnds(parting),
          OffsetForLeaderEpoch.Response.class,
          answer -> answers.take(answer, parting));
    }
  }

  private boolean hasGone(Followed followed) {
    if (followed.partition().isCurrent()) {
      return false;
    }
    session.leave(followed.partition().topicPartition());
    puzzled.remove(followed);
    return true;
  }

  /**
   * Removes throttled partitions from the next fetch and adds back those that are no longer
   * throttled.
   */
  private void holdBack() {
    boolean limited = settings.throttle().isOn();
    if (!limited && !heldBack) {
      return;
    }
    heldBack = false;
    for (Followed followed : partitions.values()) {
      TopicPartition partition = followed.partition().topicPartition();
      if (followed.fetch() == null) {
        continue;
      }
      if (limited && followed.partition().lags() && settings.throttle().holdsBack(partition)) {
        heldBack = true;
        session.leave(partition);
      } else {
        want(followed);
      }
    }
  }

  /** Counts fetched bytes against the follower replication quota. */
  void onBytes(Followed followed, int bytes) {
    settings.throttle().onBytes(followed.partition().topicPartition(), bytes);
  }

  /**
   * Sends ApiVersions so that a leader on an older release gets request versions that it supports.
   */
  private void introduce() {
    BrokerLink open = dialled();
    if (open == null) {
      return;
    }
    asking = true;
    KnownVersions.ask(
        open,
        known -> {
          asking = false;
          versions = settings.versions().knownBy(known);
          if (versions == null) {
            onFailure(
                "the leader runs a Kafka release older than 2.7; set inter.broker.protocol.version"
                    + " to that release");
          } else {
            proceed();
          }
        },
        reason -> {
          asking = false;
          onFailure(reason);
        });
  }

  private List<Followed> select(Predicate<Followed> wanted) {
    return puzzled.stream().filter(wanted).toList();
  }

  private void listOffsets(ReplicaVersions known, List<Followed> outOfRange, boolean ends) {
    send(
        ApiKey.LIST_OFFSETS,
        known.listOffsets(),
        requests.listOffsets(outOfRange, ends),
        ListOffsets.Response.class,
        answer -> answers.take(answer, outOfRange, ends));
  }

  private void fetch(ReplicaVersions known) {
    int number = ++fetches;
    SentSession.Part part = session.next(known.fetchesById());
    send(
        ApiKey.FETCH,
        part.byId() ? known.fetch() : known.fetchByName(),
        requests.fetch(part, known),
        Fetch.Response.class,
        answer -> onFetched(answer, number, part.byId()));
  }

  private void onFetched(Fetch.Response answer, int fetch, boolean byId) {
    ErrorCode error = ErrorCode.forCode(answer.errorCode());
    if (session.onAnswer(error, answer.sessionId())) {
      answers.take(answer, fetch, byId);
    } else if (error != ErrorCode.FETCH_SESSION_ID_NOT_FOUND) {
      log.info(
          "Leader returned a fetch session error, retrying with a full fetch leader={} error={}",
          leader,
          error);
      pause();
    }
  }

  private @Nullable BrokerLink dialled() {
    if (link == null) {
      link = dial.get();
    }
    if (link == null) {
      onFailure("the address of broker " + leader + " is unknown");
    }
    return link;
  }

  private <Q extends Record, R extends Record> void send(
      ApiKey api, int version, Q request, Class<R> answerType, Consumer<R> taker) {
    BrokerLink open = dialled();
    if (open == null) {
      return;
    }
    asking = true;
    open.send(
        api,
        version,
        request,
        answerType,
        new Reply<R>() {
          @Override
          public void onAnswer(R answer) {
            asking = false;
            lastFailure = "";
            working++; // blocks the next request until the whole response is dispatched
            if (!closed) {
              taker.accept(answer);
            }
            working--;
            proceed();
          }

          @Override
          public void onFailure(String reason) {
            asking = false;
            LeaderFetcher.this.onFailure(reason);
          }
        });
  }

  private void onFailure(String reason) {
    if (closed) {
      return;
    }
    if (!reason.equals(lastFailure)) {
      lastFailure = reason;
      log.warn(
          "Replica fetcher cannot fetch from the leader and will retry leader={} partitions={}"
              + " reason={}",
          leader,
          partitions.size(),
          reason);
    }
    session.onFailure();
    hangUp(); // the leader's address may have changed
    pause();
  }

  /** Suspends all requests to the leader for {@code replica.fetch.backoff.ms}. */
  void pause() {
    if (!resting) {
      resting = true;
      loop.schedule(
          () -> {
            resting = false;
            proceed();
          },
          settings.backoffMs(),
          TimeUnit.MILLISECONDS);
    }
  }

  int leader() {
    return leader;
  }
}
