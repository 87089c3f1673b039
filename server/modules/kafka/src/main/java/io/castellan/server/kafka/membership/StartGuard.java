package io.castellan.server.kafka.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;
import static java.util.Objects.requireNonNull;

import io.castellan.server.config.LogDirLimits;
import io.castellan.server.config.Settings;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.DirectoryState;
import io.castellan.server.kafka.log.dir.LogDigest;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.core.BrokerRun;
import io.castellan.server.kafka.membership.core.BrokerRun.Entry;
import io.castellan.server.kafka.membership.core.StartDecision;
import io.castellan.server.kafka.membership.core.StartDecision.Content;
import io.castellan.server.kafka.membership.core.StartDecision.Directory;
import io.castellan.server.kafka.membership.core.StartDecision.Replica;
import io.castellan.server.kafka.membership.core.StartDecision.Verdict;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.store.MetadataStore;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on the {@link StartDecision} before any log is opened, and records this run for the next
 * one. Used by the thread that starts or stops the broker.
 */
public final class StartGuard {
  private static final Logger log = LoggerFactory.getLogger(StartGuard.class);

  private static final int PEER_WAIT_SECONDS = 20;
  private static final long STOP_TIMEOUT_MS = 2_000;

  private final LogDirectories directories;
  private final RunStore runs;
  private final MetadataStore store;
  private final int brokerId;

  /** What each directory said before this run. */
  private final Map<LogDirectory, Directory> found = new LinkedHashMap<>();

  private Map<TopicPartition, AssignedReplica> assigned = Map.of();
  private boolean awaited;
  private volatile long started = -1;

  public StartGuard(LogDirectories directories, RunStore runs, MetadataStore store, int brokerId) {
    this.directories = directories;
    this.runs = runs;
    this.store = store;
    this.brokerId = brokerId;
  }

  /**
   * Lists the lost logs, and marks the directories whose replicas must catch up.
   *
   * @throws BrokerClusterJoinException if going on would lose records
   */
  public void check(Settings settings) throws Exception {
    for (LogDirectory directory : directories.online()) {
      found.put(directory, directory.state().facts(runs.idOf(directory), directory.wasUsed()));
    }
    String accepts = LogDirLimits.of(settings).acceptLoss();
    directories.setAcceptsLoss(accepts.equals("always") || (accepts.equals("alone") && isAlone()));
    StartDecision decision = new StartDecision(await(runs.lastRun()), List.copyOf(found.values()));
    Map<TopicPartition, String> homes = runs.homes();
    // Apache Kafka records no run in ZooKeeper, but its clean shutdown leaves every replica a log.
    boolean expectsAll =
        (homes.isEmpty()
                && decision.stored().number() < 0
                && found.keySet().stream().allMatch(LogDirectory::hadCleanShutdown))
            || found.keySet().stream().anyMatch(directory -> directory.state().isLostUnknown());
    // An ordinary start in ZooKeeper mode does not have to read every partition's state.
    boolean needsReplicas =
        expectsAll
            || !homes.isEmpty()
            || decision.isOutOfStep()
            || !decision.gone().isEmpty()
            || directories.hasLostLogs();
    Map<String, Content> contents = new HashMap<>();
    if (decision.isOutOfStep()) {
      found.forEach((directory, own) -> contents.put(own.id(), LogDigest.contentOf(directory)));
    }
    String retention =
        decision.isMetadataOlder() ? RetentionDigest.read(store.configs(), brokerId) : "";
    Verdict verdict;
    int attempt = 0;
    do {
      verdict = decision.decide(needsReplicas ? replicas(homes) : Map.of(), contents, retention);
    } while (waitsForPeers(verdict, attempt++));

    Set<TopicPartition> lost = new HashSet<>(expectsAll ? assigned.keySet() : verdict.lost());
    // The operator has given these up, and no other replica has them.
    verdict.behind().stream().filter(this::isSingle).forEach(lost::remove);
    directories.recordPossiblyLost(lost);
    assigned.forEach(
        (name, replica) ->
            awaited |=
                replica.isInSync() && !isSingle(name) && directories.directoryOf(name) == null);
    for (LogDirectory directory : found.keySet()) {
      directory.state().clearLostUnknown();
      if (verdict.outdated().contains(runs.idOf(directory))) {
        log.warn(
            "A log directory may be an older copy; its replicas catch up where another has more directory={}",
            directory.path());
        directories.markOutdated(directory);
      } else if (decision.isMetadataOlder()) {
        log.warn(
            "Continuing with metadata from before the end of the last run. Later changes of ACLs, users and configs are not in it directory={}",
            directory.path());
        directories.suspect(directory);
      }
    }
  }

  /** A stopped Apache broker leaves nothing in ZooKeeper but its replicas. */
  private boolean isAlone() throws Exception {
    return runs.isAlone()
        && await(store.topics().assignedTo(brokerId)).values().stream()
            .allMatch(replica -> replica.replicaCount() == 1);
  }

  private Map<TopicPartition, Replica> replicas(Map<TopicPartition, String> homes)
      throws Exception {
    assigned = await(store.topics().assignedTo(brokerId));
    Map<TopicPartition, Replica> replicas = new HashMap<>();
    assigned.forEach(
        (partition, state) -> {
          Directory own = found.get(directories.directoryOf(partition));
          String home = homes.getOrDefault(partition, StartDecision.ANYWHERE);
          replicas.put(partition, new Replica(state, home, own == null ? null : own.id()));
        });
    return replicas;
  }

  /** Returns false if the broker may start, and true after a pause if a peer may yet allow that. */
  private boolean waitsForPeers(Verdict verdict, int attempt) throws InterruptedException {
    String forgotten = refuse(Fault.METADATA_OLDER, verdict.forgotten());
    String behind = refuse(Fault.LOGS_OLDER, verdict.behind());
    if (forgotten != null) {
      throw new BrokerClusterJoinException(forgotten);
    } else if (behind == null) {
      return false;
    } else if (attempt == PEER_WAIT_SECONDS
        || verdict.behind().stream()
            .anyMatch(name -> requireNonNull(assigned.get(name)).isLastInSync())) {
      throw new BrokerClusterJoinException(behind);
    }
    TimeUnit.SECONDS.sleep(1);
    return true;
  }

  /** Records what is at stake and returns the message, or null if nothing is or it is accepted. */
  private @Nullable String refuse(Fault fault, Set<TopicPartition> atStake) {
    boolean refuses =
        !atStake.isEmpty()
            && !directories.acceptsLoss()
            && found.keySet().stream()
                .noneMatch(directory -> directory.state().isAccepted(fault, atStake));
    String names = atStake.stream().map(Object::toString).collect(Collectors.joining(" "));
    for (LogDirectory directory : found.keySet()) {
      directory.state().setRefusal(fault, refuses ? names : null);
      if (refuses) {
        directory.state().sync();
      }
    }
    return refuses
        ? fault.text(
            atStake.size(), atStake.stream().limit(5).toList(), directories.acceptCommand())
        : null;
  }

  private boolean isSingle(TopicPartition partition) {
    AssignedReplica replica = assigned.get(partition);
    return replica != null && replica.replicaCount() == 1;
  }

  /** Prepares for a crash after the metadata has taken a number up to this one. */
  public void expect(long number) {
    for (LogDirectory directory : writable()) {
      if (directory.state().facts("", true).next() < number) {
        directory.state().expectRun(number);
      }
      directory.state().syncRun();
    }
  }

  /** The broker must be registered, so that a clone cannot make its directories look old. */
  public void recordStart() throws Exception {
    started = record(await(runs.lastRun()), false, false);
  }

  /** Returns the number of this run, or -1. Thread-safe. */
  public long started() {
    return started;
  }

  /** Records what the closed logs hold, unless the metadata has gone back to before this run. */
  public void recordStop(ClusterImage image) throws Exception {
    try {
      BrokerRun stored = runs.lastRun().get(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      if (stored.number() == started) {
        record(stored, true, hasStraggler(image));
      }
    } catch (TimeoutException e) {
      log.debug("Cannot record this stop in the metadata", e);
    }
  }

  private boolean hasStraggler(ClusterImage image) throws Exception {
    List<CompletableFuture<Boolean>> stops =
        image.topics().values().stream()
            .flatMap(topic -> topic.partitions().stream())
            .flatMap(partition -> partition.laggingPeers(brokerId).stream())
            .distinct()
            .map(runs::hasStopped)
            .toList();
    for (CompletableFuture<Boolean> stopped : stops) {
      if (!stopped.get(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        return true;
      }
    }
    return false;
  }

  private long record(BrokerRun stored, boolean isStop, boolean hasStraggler) throws Exception {
    long number =
        runs.numberAfter(
            found.values().stream()
                .map(own -> own.run().number())
                .reduce(stored.number(), Math::max));
    List<LogDirectory> writable = writable();
    // An offline directory may be any of the others, and is not gone yet.
    boolean hasAll = directories.offline().isEmpty() && writable.size() == found.size();
    BrokerRun run = new BrokerRun(number, new HashMap<>(hasAll ? Map.of() : stored.directories()));
    for (LogDirectory directory : writable) {
      DirectoryState state = directory.state();
      String digest =
          isStop && !directories.hasLostLogs() ? LogDigest.of(directory, STOP_TIMEOUT_MS) : "";
      boolean standIn =
          state.lostLogs().stream().filter(this::isSingle).anyMatch(state::isReplaced);
      run.directories().put(runs.idOf(directory), new Entry(number, digest, standIn, awaited));
    }
    if (number != stored.number()) {
      expect(number);
    }
    boolean wasIdle =
        found.values().stream().allMatch(own -> own.hasLogs(run.entry(own.id()).digest()));
    if (!runs.record(run, wasIdle)
        .get(isStop ? STOP_TIMEOUT_MS : Long.MAX_VALUE, TimeUnit.MILLISECONDS)) {
      return -1;
    }
    for (LogDirectory directory : writable) {
      Directory before = requireNonNull(found.get(directory));
      String digest = run.entry(before.id()).digest();
      directory
          .state()
          .setRun(run, isStop ? before.writtenAtStop(started, digest, hasStraggler) : number);
      directory.state().syncRun();
    }
    return number;
  }

  private List<LogDirectory> writable() {
    return directories.online().stream().filter(LogDirectory::isInPlace).toList();
  }
}
