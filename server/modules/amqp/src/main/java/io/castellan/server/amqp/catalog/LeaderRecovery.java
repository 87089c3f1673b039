package io.castellan.server.amqp.catalog;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.catalog.core.MajorityElection;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.ElectableLog;
import io.castellan.server.logs.ElectableLog.Tail;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds leaders for the partitions whose in-sync replicas are all down, as after a power cut. It
 * needs no definitions and no decider: each replica compares the logs, and the controller grants
 * one claim in an epoch. Like any leader, one that may have lost unflushed records then waits for
 * the remaining replicas, and fetches what they have, before it serves.
 */
public final class LeaderRecovery {
  private static final Logger log = LoggerFactory.getLogger(LeaderRecovery.class);

  /** A partition, in an epoch in which it has no leader. */
  record Vacancy(String topic, int partition, int leaderEpoch) {}

  private static final PeerService<Vacancy, Tail> TAIL =
      PeerService.of("log-tail", Vacancy.class, Tail.class);
  private static final PeerService<Vacancy, Boolean> CLAIM =
      PeerService.oneWay("claim-leader", Vacancy.class);
  private static final PeerService<Vacancy, Boolean> ACCEPT_LOSS =
      PeerService.oneWay("accept-loss", Vacancy.class);

  /**
   * How long an election waits for a member of the ISR to return. Classic queues are confirmed
   * without an fsync, so that member may have messages that the others lost in a power cut.
   */
  private static final long GRACE_MS = 3000;

  private static final long CALL_MS = 2000;
  private static final long WARN_MS = 30_000;

  private final LogCluster cluster;
  private final PlacedTopics topics;
  private final PeerLinks peers;
  private final Lane lane;
  private Map<Vacancy, Long> vacantSinceMs = Map.of();
  private long nextWarningMs = Long.MIN_VALUE;

  public LeaderRecovery(PlacedTopics topics, PeerLinks peers, Lane lane) {
    this.cluster = topics.cluster();
    this.topics = topics;
    this.peers = peers;
    this.lane = lane;
    peers.serve(TAIL, (link, vacancy) -> replica(vacancy).tail());
    peers.receive(ACCEPT_LOSS, (link, vacancy) -> replica(vacancy).acceptLoss());
    peers.receive(CLAIM, (link, vacancy) -> replica(vacancy).claim(vacancy.leaderEpoch));
  }

  private ElectableLog replica(Vacancy vacancy) {
    return cluster.electable(vacancy.topic, vacancy.partition);
  }

  /** Gives this node's in-sync replicas their votes. Runs on the lane when the cluster changes. */
  public void markIntact() {
    for (TopicView topic : topics.all()) {
      for (int partition = 0; partition < topic.partitions().size(); partition++) {
        if (topic.partitions().get(partition).replicas().size() > 1) {
          cluster.electable(topic.name(), partition).markIfInSync();
        }
      }
    }
  }

  /** Holds the elections that lose nothing. Runs on the lane every second. */
  public void run() {
    long nowMs = lane.clock().monotonicMs();
    Map<Vacancy, Long> vacant = new HashMap<>();
    vacancies()
        .forEach((vacancy, replicas) -> {
          long sinceMs = vacantSinceMs.getOrDefault(vacancy, nowMs);
          vacant.put(vacancy, sinceMs);
          if (nowMs - sinceMs >= GRACE_MS && replicas.contains(cluster.brokerId())) {
            poll(vacancy, replicas).thenAccept(tails -> standForElection(vacancy, replicas, tails));
          }
        });
    vacantSinceMs = vacant;
    if (nowMs >= nextWarningMs
        && vacant.values().stream().anyMatch(sinceMs -> nowMs - sinceMs >= WARN_MS)) {
      nextWarningMs = nowMs + WARN_MS;
      log.warn(
          "Queues or definitions are unavailable, because too few of their replicas are running with their data. Start the other nodes. If they are lost for good, rabbitmqctl force_recovery shows what is at stake logs={} down={}",
          vacant.size(),
          topics
              .definitions()
              .all(Member.class)
              .filter(member -> !cluster.liveBrokers().contains(member.brokerId()))
              .map(Member::name)
              .sorted()
              .toList());
    }
  }

  private void standForElection(Vacancy vacancy, List<Integer> replicas, Map<Integer, Tail> tails) {
    if (MajorityElection.safeWinner(tails, replicas.size(), cluster.minInSync(vacancy.topic))
            == cluster.brokerId()
        && (LogCluster.isPrivate(vacancy.topic) || coversAll(vacancy, tails))) {
      log.info(
          "Claiming a log without a leader, as the most complete of a majority log={}-{} voters={}",
          vacancy.topic,
          vacancy.partition,
          tails.keySet());
      replica(vacancy).claim(vacancy.leaderEpoch);
    }
  }

  private boolean coversAll(Vacancy vacancy, Map<Integer, Tail> tails) {
    Tail own = requireNonNull(tails.get(cluster.brokerId()));
    return tails.values().stream()
        .allMatch(voter -> MajorityElection.covers(own, replica(vacancy)::epochAt, voter));
  }

  /**
   * Takes a step towards leaders for all partitions, whatever that loses, and returns whether they
   * all have one. Thread-safe.
   *
   * @param patient whether to wait for every running replica, which may be the most complete. One
   *     that has lost its log never answers
   */
  public boolean force(boolean patient) {
    Map<Vacancy, List<Integer>> vacancies = vacancies();
    vacancies.forEach((vacancy, replicas) ->
        poll(vacancy, replicas)
            .thenAccept(tails -> {
              if (!patient
                  || replicas.size() == 1
                  || replicas.stream()
                      .filter(cluster.liveBrokers()::contains)
                      .allMatch(tails::containsKey)) {
                force(vacancy, replicas, tails);
              }
            }));
    TopicView definitions = InternalTopic.DEFINITIONS.view(cluster);
    if (!definitions.partitions().isEmpty() && !definitions.isWritable(0, id -> true)) {
      // Lost nodes can be forgotten only by a write. The planner raises the minimum again.
      cluster.configure(definitions.name(), Map.of("min.insync.replicas", "1"));
      return false;
    }
    return vacancies.isEmpty();
  }

  private void force(Vacancy vacancy, List<Integer> replicas, Map<Integer, Tail> tails) {
    int winner = MajorityElection.winner(tails);
    if (winner >= 0) {
      log.warn(
          "Forcing a leader, which loses what only the other replicas have log={}-{} leader={} replicas={}",
          vacancy.topic,
          vacancy.partition,
          winner,
          replicas);
      peers.link(winner).send(CLAIM, vacancy);
    } else if (replicas.stream().noneMatch(cluster.liveBrokers()::contains)) {
      // An empty replica on this node wins the next round.
      cluster.reassign(
          vacancy.topic,
          Map.of(
              vacancy.partition,
              Stream.concat(replicas.stream(), Stream.of(cluster.brokerId())).distinct().toList()));
    } else {
      replicas.stream()
          .filter(cluster.liveBrokers()::contains)
          .forEach(id -> peers.link(id).send(ACCEPT_LOSS, vacancy));
    }
  }

  /** Names what has no leader, for the operator. Thread-safe. */
  public List<String> unavailable() {
    Map<String, List<Integer>> partitions =
        topics.select((topic, partition) ->
            topic.kind() == Kind.DEFINITIONS
                ? !topic.isWritable(partition, id -> true)
                : topic.partitions().get(partition).leader() < 0);
    Stream<String> definitions =
        partitions.containsKey(InternalTopic.DEFINITIONS.topic())
            ? Stream.of("the definitions, and so any queue")
            : Stream.of();
    return Stream.concat(definitions, topics.queuesIn(partitions).map(Queue::toString).sorted())
        .toList();
  }

  private Map<Vacancy, List<Integer>> vacancies() {
    Map<Vacancy, List<Integer>> found = new HashMap<>();
    for (TopicView topic : topics.all()) {
      for (int partition = 0; partition < topic.partitions().size(); partition++) {
        Placement now = topic.partitions().get(partition);
        if (now.leader() < 0) {
          found.put(new Vacancy(topic.name(), partition, now.leaderEpoch()), now.replicas());
        }
      }
    }
    return found;
  }

  /**
   * Asks the live replicas where their logs end. An answer counts only if the replica knows the
   * epoch that has no leader. From then on it takes no records from the old leader, so nothing can
   * be committed with its help after it has answered.
   */
  private CompletableFuture<Map<Integer, Tail>> poll(Vacancy vacancy, List<Integer> replicas) {
    Map<Integer, Tail> tails = new ConcurrentHashMap<>();
    CompletableFuture<?>[] calls =
        replicas.stream()
            .filter(cluster.liveBrokers()::contains)
            .map(id ->
                peers
                    .link(id)
                    .call(TAIL, vacancy)
                    .orTimeout(CALL_MS, TimeUnit.MILLISECONDS)
                    .thenAccept(tail -> {
                      if (tail.leaderEpoch() == vacancy.leaderEpoch) {
                        tails.put(id, tail);
                      }
                    }))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls).handle((_, failure) -> tails);
  }
}
