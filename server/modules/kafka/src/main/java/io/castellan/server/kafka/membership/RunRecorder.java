package io.castellan.server.kafka.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;
import static java.util.Objects.requireNonNull;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.DirectoryState;
import io.castellan.server.kafka.log.dir.LogDigest;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.core.BrokerRun;
import io.castellan.server.kafka.membership.core.BrokerRun.Entry;
import io.castellan.server.kafka.membership.core.StartDecision;
import io.castellan.server.kafka.membership.core.StartDecision.Directory;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.LogDirectories;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records a broker's start and its clean stop, as the evidence for the next {@link StartDecision}.
 * Used by the thread that starts or stops the broker.
 *
 * <p>The metadata gets a run first, and then the directories. They note its number beforehand
 * ({@link #expect}), so that a crash in between does not make them look like backups.
 */
public final class RunRecorder {
  private static final Logger log = LoggerFactory.getLogger(RunRecorder.class);

  private static final long STOP_TIMEOUT_MS = 2_000;

  private final LogDirectories directories;
  private final RunStore runs;
  private final int brokerId;

  /** What each directory had recorded before this run. */
  private final Map<LogDirectory, Directory> before;

  private final Set<TopicPartition> unreplicated = new HashSet<>();
  private boolean lacksInSyncLog;
  private volatile long started = -1;

  public RunRecorder(LogDirectories directories, RunStore runs, int brokerId) {
    this.directories = directories;
    this.runs = runs;
    this.brokerId = brokerId;
    this.before = read(directories, runs);
  }

  static Map<LogDirectory, Directory> read(LogDirectories directories, RunStore runs) {
    Map<LogDirectory, Directory> recorded = new LinkedHashMap<>();
    for (LogDirectory directory : directories.online()) {
      recorded.put(directory, directory.state().facts(runs.idOf(directory), directory.wasUsed()));
    }
    return recorded;
  }

  /** Takes the result of {@link StartGuard#check}, before any log is created. */
  public void setReplicas(Map<TopicPartition, AssignedReplica> replicas) {
    replicas.forEach((partition, replica) -> {
      if (replica.replicaCount() == 1) {
        unreplicated.add(partition);
      } else if (replica.isInSync() && directories.directoryOf(partition) == null) {
        lacksInSyncLog = true;
      }
    });
  }

  /** Prepares for a crash after the metadata has taken a number up to this one. */
  public void expect(long number) {
    for (LogDirectory directory : writable()) {
      if (directory.state().facts("", true).pendingRun() < number) {
        directory.state().expectRun(number);
      }
      directory.state().syncRun();
    }
  }

  /** The broker must be registered, so that a clone cannot make its directories look old. */
  public void recordStart() throws Exception {
    BrokerRun stored = await(runs.lastRun());
    BrokerRun run = nextRun(stored, directory -> "");
    if (writeToMetadata(run, stored, Long.MAX_VALUE)) {
      writeToDirectories(run, directory -> run.number());
      started = run.number();
    }
  }

  /** Returns the number of this run, or -1. Thread-safe. */
  public long started() {
    return started;
  }

  /** Records what the closed logs hold, unless the metadata has gone back to before this run. */
  public void recordStop(ClusterImage image) throws Exception {
    try {
      BrokerRun stored = runs.lastRun().get(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      if (stored.number() != started) {
        return;
      }
      boolean hasLaggingPeer = hasLaggingPeer(image);
      BrokerRun run =
          nextRun(
              stored,
              directory ->
                  directories.hasLostLogs() ? "" : LogDigest.of(directory, STOP_TIMEOUT_MS));
      if (writeToMetadata(run, stored, STOP_TIMEOUT_MS)) {
        writeToDirectories(
            run,
            own -> own.minSafeRunAtStop(started, run.entry(own.id()).digest(), hasLaggingPeer));
      }
    } catch (TimeoutException e) {
      log.debug("Cannot record this stop in the metadata", e);
    }
  }

  /** Returns whether a peer has left one of this broker's ISRs, and has not stopped cleanly. */
  private boolean hasLaggingPeer(ClusterImage image) throws Exception {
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

  private BrokerRun nextRun(BrokerRun stored, Function<LogDirectory, String> digests) {
    long number =
        runs.numberAfter(
            before.values().stream()
                .map(own -> own.run().number())
                .reduce(stored.number(), Math::max));
    List<LogDirectory> writable = writable();
    // An offline directory may be any of the others, and is not gone yet.
    boolean hasAll = directories.offline().isEmpty() && writable.size() == before.size();
    Map<String, Entry> entries = new HashMap<>(hasAll ? Map.of() : stored.directories());
    for (LogDirectory directory : writable) {
      DirectoryState state = directory.state();
      boolean waitsForDisk =
          state.lostLogs().stream().filter(unreplicated::contains).anyMatch(state::isReplaced);
      entries.put(
          runs.idOf(directory),
          new Entry(number, digests.apply(directory), waitsForDisk, lacksInSyncLog));
    }
    return new BrokerRun(number, entries);
  }

  /** Returns whether the metadata now has the run. */
  private boolean writeToMetadata(BrokerRun run, BrokerRun stored, long timeoutMs)
      throws Exception {
    if (run.number() != stored.number()) {
      expect(run.number());
    }
    boolean wasIdle =
        before.values().stream().allMatch(own -> own.hasLogs(run.entry(own.id()).digest()));
    return runs.record(run, wasIdle).get(timeoutMs, TimeUnit.MILLISECONDS);
  }

  private void writeToDirectories(BrokerRun run, ToLongFunction<Directory> minSafeRun) {
    for (LogDirectory directory : writable()) {
      Directory own = requireNonNull(before.get(directory));
      // A directory that the run leaves out keeps its last record.
      if (run.entry(own.id()).number() == run.number()) {
        directory.state().setRun(run, minSafeRun.applyAsLong(own));
        directory.state().syncRun();
      }
    }
  }

  private List<LogDirectory> writable() {
    return directories.online().stream().filter(LogDirectory::isInPlace).toList();
  }
}
