package io.castellan.server.kafka.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;
import static java.util.Objects.requireNonNull;

import io.castellan.server.config.LogDirLimits;
import io.castellan.server.config.Settings;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.LogDigest;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.core.StartDecision;
import io.castellan.server.kafka.membership.core.StartDecision.Content;
import io.castellan.server.kafka.membership.core.StartDecision.Directory;
import io.castellan.server.kafka.membership.core.StartDecision.Replica;
import io.castellan.server.kafka.membership.core.StartDecision.Verdict;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.store.MetadataStore;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the facts for the {@link StartDecision} before any log is opened, and carries out its
 * verdict. Used once, by the thread that starts the broker.
 *
 * <p>It adds three rules to that class's table:
 *
 * <ul>
 *   <li>A refusal is lifted if {@code castellan.accept.loss} applies (by default only to a sole
 *       broker whose config comes from environment variables, as in a container), or if the
 *       operator has run {@code castellan accept-loss --execute} after a refusal that listed the
 *       same partitions or more.
 *   <li>Before it refuses with {@code LOGS_OLDER}, it waits {@value #PEER_WAIT_SECONDS} s for
 *       in-sync peers to start, unless a replica at stake has none. The timer only ends the wait
 *       with a refusal, never with a start.
 *   <li>If it is known that every replica had a log ({@link #hadAllLogs}), each absent one is lost.
 * </ul>
 */
public final class StartGuard {
  private static final Logger log = LoggerFactory.getLogger(StartGuard.class);

  private static final int PEER_WAIT_SECONDS = 20;

  private final LogDirectories directories;
  private final RunStore runs;
  private final MetadataStore store;
  private final RunningBrokers peers;
  private final int brokerId;

  /** What each online directory has recorded. */
  private final Map<LogDirectory, Directory> recorded;

  public StartGuard(
      LogDirectories directories,
      RunStore runs,
      MetadataStore store,
      RunningBrokers peers,
      int brokerId) {
    this.directories = directories;
    this.runs = runs;
    this.store = store;
    this.peers = peers;
    this.brokerId = brokerId;
    this.recorded = RunRecorder.read(directories, runs);
  }

  /**
   * Lists the lost logs, and marks the directories whose replicas must catch up.
   *
   * @return the broker's replicas, or none if the decision did not need them
   * @throws BrokerClusterJoinException if going on would lose records
   */
  public Map<TopicPartition, AssignedReplica> check(Settings settings) throws Exception {
    String accepts = LogDirLimits.of(settings).acceptLoss();
    directories.setAcceptsLoss(accepts.equals("always") || (accepts.equals("alone") && isAlone()));

    var decision = new StartDecision(await(runs.lastRun()), List.copyOf(recorded.values()));
    Map<TopicPartition, String> assigned = runs.assignedDirectories();
    boolean hadAllLogs = hadAllLogs(decision, assigned);
    // An ordinary start in ZooKeeper mode does not have to read every partition's state.
    boolean needsReplicas =
        hadAllLogs
            || !assigned.isEmpty()
            || decision.isOutOfStep()
            || !decision.missing().isEmpty()
            || directories.hasLostLogs();
    Map<String, Content> contents = decision.isOutOfStep() ? readContents() : Map.of();
    String retention =
        decision.isMetadataOlder() ? RetentionDigest.read(store.configs(), brokerId) : "";

    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(PEER_WAIT_SECONDS);
    for (boolean isFirstTry = true; ; isFirstTry = false) {
      Map<TopicPartition, AssignedReplica> replicas =
          needsReplicas ? await(store.topics().assignedTo(brokerId)) : Map.of();
      Verdict verdict = decision.decide(locate(replicas, assigned, Set.of()), contents, retention);
      if (!verdict.logsOlder().isEmpty()) {
        Set<Integer> running = runningPeers(verdict.logsOlder(), replicas);
        verdict = decision.decide(locate(replicas, assigned, running), contents, retention);
      }
      String metadataOlder = recordRefusal(Fault.METADATA_OLDER, verdict.metadataOlder());
      String logsOlder = recordRefusal(Fault.LOGS_OLDER, verdict.logsOlder());
      if (metadataOlder != null) {
        throw new BrokerClusterJoinException(metadataOlder);
      } else if (logsOlder == null) {
        markLost(hadAllLogs ? replicas.keySet() : verdict.lost(), verdict, replicas);
        markDirectories(verdict, decision.isMetadataOlder());
        return replicas;
      } else if (System.nanoTime() - deadlineNanos >= 0 || !peersCanHelp(verdict, replicas)) {
        throw new BrokerClusterJoinException(logsOlder);
      } else if (isFirstTry) {
        log.warn(
            "A log directory is an older copy, so this broker waits for the other in-sync replicas. Start their brokers seconds={} partitions={}",
            PEER_WAIT_SECONDS,
            verdict.logsOlder().size());
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  /** A stopped Apache broker leaves nothing in ZooKeeper but its replicas. */
  private boolean isAlone() throws Exception {
    return runs.isAlone()
        && await(store.topics().assignedTo(brokerId)).values().stream()
            .allMatch(replica -> replica.replicaCount() == 1);
  }

  /**
   * Apache Kafka records no run in ZooKeeper, but its clean shutdown leaves every replica a log.
   * The same must be assumed if the list of lost logs is damaged.
   */
  private boolean hadAllLogs(StartDecision decision, Map<TopicPartition, String> assigned) {
    boolean followsApache =
        assigned.isEmpty()
            && decision.stored().number() < 0
            && recorded.keySet().stream().allMatch(LogDirectory::hadCleanShutdown);
    return followsApache
        || recorded.keySet().stream().anyMatch(directory -> directory.state().isLostUnknown());
  }

  private Map<String, Content> readContents() {
    Map<String, Content> contents = new HashMap<>();
    recorded.forEach((directory, own) -> contents.put(own.id(), LogDigest.contentOf(directory)));
    return contents;
  }

  private Set<Integer> runningPeers(
      Set<TopicPartition> partitions, Map<TopicPartition, AssignedReplica> replicas) {
    return peers.among(
        partitions.stream()
            .flatMap(
                partition -> requireNonNull(replicas.get(partition)).registeredPeers().stream())
            .collect(Collectors.toSet()));
  }

  private Map<TopicPartition, Replica> locate(
      Map<TopicPartition, AssignedReplica> replicas,
      Map<TopicPartition, String> assigned,
      Set<Integer> running) {
    Map<TopicPartition, Replica> located = new HashMap<>();
    replicas.forEach((partition, state) -> {
      Directory found = recorded.get(directories.directoryOf(partition));
      String id = assigned.getOrDefault(partition, StartDecision.UNASSIGNED);
      boolean hasRunningPeer =
          state.registeredPeers().stream().anyMatch(peer -> running.contains(peer.id()));
      located.put(
          partition, new Replica(state, id, found == null ? null : found.id(), hasRunningPeer));
    });
    return located;
  }

  private static boolean peersCanHelp(
      Verdict verdict, Map<TopicPartition, AssignedReplica> replicas) {
    return verdict.logsOlder().stream()
        .noneMatch(partition -> requireNonNull(replicas.get(partition)).isLastInSync());
  }

  /**
   * Stores what is at stake, for {@code castellan accept-loss}. Returns the refusal's message, or
   * null if nothing is at stake or its loss is accepted.
   */
  private @Nullable String recordRefusal(Fault fault, Set<TopicPartition> atStake) {
    boolean refuses = !atStake.isEmpty() && !isAccepted(fault, atStake);
    String names = atStake.stream().map(Object::toString).collect(Collectors.joining(" "));
    for (LogDirectory directory : recorded.keySet()) {
      directory.state().setRefusal(fault, refuses ? names : null);
      if (refuses) {
        directory.state().sync();
      }
    }
    return refuses
        ? fault.text(
            NumberAndTimeFormatter.count(atStake.size(), "partition"),
            atStake.stream().limit(5).toList(),
            directories.acceptCommand())
        : null;
  }

  private boolean isAccepted(Fault fault, Set<TopicPartition> atStake) {
    return directories.acceptsLoss()
        || recorded.keySet().stream()
            .anyMatch(directory -> directory.state().isAccepted(fault, atStake));
  }

  /** Lists those of the candidates whose logs are absent. */
  private void markLost(
      Set<TopicPartition> candidates,
      Verdict verdict,
      Map<TopicPartition, AssignedReplica> replicas) {
    Set<TopicPartition> lost = new HashSet<>(candidates);
    // The operator has given these up, and no other replica has them.
    verdict.logsOlder().stream()
        .filter(partition -> requireNonNull(replicas.get(partition)).replicaCount() == 1)
        .forEach(lost::remove);
    directories.recordPossiblyLost(lost);
    recorded.keySet().forEach(directory -> directory.state().clearLostUnknown());
  }

  /** With older metadata the ISRs may be out of date, so every replica must catch up. */
  private void markDirectories(Verdict verdict, boolean isMetadataOlder) {
    recorded.forEach((directory, own) -> {
      if (verdict.outdated().contains(own.id())) {
        log.warn(
            "A log directory may be an older copy; its replicas catch up where another has more directory={}",
            directory.path());
        directories.markOutdated(directory);
      } else if (isMetadataOlder) {
        log.warn(
            "Continuing with metadata from before the end of the last run. Later changes of ACLs, users and configs are not in it directory={}",
            directory.path());
        directories.suspect(directory);
      }
    });
  }
}
