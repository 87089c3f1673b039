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
 * Asks one leader for what the partitions lack that follow it here: one request at a time for all
 * of them, then the next when each has taken its part. Owned by its event loop.
 *
 * <p>Partitions are worked on by their own lanes. The next request waits for all of them, for to
 * ask from an offset says that everything before it is in the log.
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

  /** Those that want something else than records first. */
  private final Set<Followed> puzzled = new LinkedHashSet<>();

  private final Map<Uuid, String> topicNames = new HashMap<>();
  private final SentSession session = new SentSession();

  /** Whether there may be partitions here that are to be asked for no more. */
  private volatile boolean someHaveLeft;

  /** How many fetches have been sent. */
  private int fetches;

  /** Whether the last fetch left partitions out for the throttle's sake. */
  private boolean heldBack;

  private @Nullable BrokerLink link;

  /** Of the requests on this link; null until the leader has said what it knows. */
  private @Nullable ReplicaVersions versions;

  /** How many partitions are at work, and whether an answer is awaited: then it is not our turn. */
  private int working;

  private boolean asking;
  private boolean resting;
  private boolean closed;
  private String lastFailure = "";

  /**
   * @param dial gives a new link to the leader, on this event loop; null while nobody knows where
   *     it is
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
   * Take a partition, in the place of what it was before. From any thread. One that is handed over
   * may follow no more by now, and what it has become be here already.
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

  /** A partition follows this leader no more, or as of another epoch. From any thread. */
  void onLeft() {
    if (!someHaveLeft) {
      someHaveLeft = true;
    }
  }

  /**
   * Leave some partitions to others. From any thread.
   *
   * @param taker makes each go on from what is in its log then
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
   * End. From any thread.
   *
   * @return done once no partition is handed anything more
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

  /** Let a partition go on by itself until it knows what it needs next. */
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
    if (partitions.get(followed.partition().topicPartition()) == followed) { // else it is anew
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
      topicNames.clear(); // most of these topics have gone
      for (Followed one : partitions.values()) {
        topicNames.put(one.partition().topicId(), one.partition().topicPartition().topic());
      }
    }
  }

  /** The leader is to be asked something else than for records. */
  private void puzzle(Followed followed) {
    session.leave(followed.partition().topicPartition());
    puzzled.add(followed);
  }

  /** The leader does not have the offset that a partition has asked for. */
  void onOutOfRange(Followed followed) {
    followed.onOutOfRange();
    puzzle(followed);
  }

  /**
   * The partition that a fetch has asked for; null if it wants something else by now.
   *
   * @param topic its name; null for that of the topic id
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

  /** Leave a partition alone for a while. */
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

  /** Ask the leader, if nothing else is under way. */
  private void proceed() {
    if (asking || working > 0 || resting || closed) {
      return;
    }
    if (someHaveLeft) {
      someHaveLeft = false; // before the look at them: who leaves meanwhile is looked for again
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

  /** Leave out of the next fetch what is over the limit, and take in again what is not. */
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

  /** Records of a partition have come. */
  void onBytes(Followed followed, int bytes) {
    settings.throttle().onBytes(followed.partition().topicPartition(), bytes);
  }

  /** A leader of an older release is asked in what it knows. */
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
            onFailure("it is of a release before 2.7: set inter.broker.protocol.version to that");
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
      log.info("fetch session refused leader={} reason={}", leader, error);
      pause();
    }
  }

  private @Nullable BrokerLink dialled() {
    if (link == null) {
      link = dial.get();
    }
    if (link == null) {
      onFailure("broker " + leader + ": its address is not known");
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
            working++; // until all of the answer is handed out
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
      log.warn("leader not reached leader={} partitions={} {}", leader, partitions.size(), reason);
    }
    session.onFailure();
    hangUp(); // it may have moved
    pause();
  }

  /** Leave the leader alone for a while. */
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
