package io.castellan.server.kafka.log.dir;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.core.BrokerRun;
import io.castellan.server.kafka.membership.core.StartDecision;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log directory's {@link StateFile}: its last run, the logs that its broker lacks, and why the
 * broker has refused to start. Thread-safe, and only {@link #sync} and {@link #addLost} write.
 *
 * <p>Only the broker writes that file. {@code castellan accept-loss} leaves an empty one beside it,
 * which works on a full disk, and whether the broker is stopped, starting or running.
 */
public final class DirectoryState {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryState.class);

  /** The detail of a log that may be on the disk in whose place this directory is. */
  public static final long REPLACED = -1;

  /** The detail of a log that may be in a directory that is no longer in {@code log.dirs}. */
  public static final long REMOVED = -2;

  private static final String ACCEPT_FILE = "castellan.accept-loss";
  private static final String LOST = "lost.";
  private static final String LOST_UNKNOWN = "lost-unknown";
  private static final String IN_DOUBT = "tail-in-doubt";
  private static final String REFUSED = "refused.";
  private static final String ACCEPTED = "accepted.";

  private static final String ALL_LOGS = "*";

  /** A longer list is stored as {@link #ALL_LOGS}, so that it needs no new block on a full disk. */
  private static final int MAX_IN_DOUBT_CHARS = 2000;

  private final Path directory;
  private final Set<String> inDoubt = new ConcurrentSkipListSet<>();
  private final StateFile file;
  private final Set<TopicPartition> givenUp = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean hasGivenUp = new AtomicBoolean();
  private boolean isAccepting;
  private boolean failing;

  /** Reads the state, with what release 0.4 has recorded. Changes no file. */
  public DirectoryState(Path directory) {
    this.directory = directory;
    this.file = StateFile.read(directory);
    if (file.wasDamaged()) {
      LOG.warn("Ignoring a damaged file; any absent log counts as lost file={}", file.path());
    }
    if (!LegacyStateFiles.readLost(directory, (log, detail) -> file.set(LOST + log, detail))
        || file.wasDamaged()) {
      file.set(LOST_UNKNOWN, true);
    }
    LegacyStateFiles.readStarts(directory, this);
    readAcceptance();
    inDoubt.addAll(
        ALL_LOGS.equals(file.get(IN_DOUBT))
            ? LogDirectory.listNames(directory).stream().filter(LogDirectory::isLog).toList()
            : names(IN_DOUBT));
  }

  /** Returns the directory's id in ZooKeeper mode, or null. */
  public @Nullable String id() {
    return file.get("id");
  }

  public void setId(@Nullable String id) {
    file.set("id", id);
  }

  public BrokerRun run() {
    return BrokerRun.of(file.section("run."));
  }

  public StartDecision.Directory facts(String id, boolean wasUsed) {
    return new StartDecision.Directory(
        id,
        wasUsed,
        run(),
        file.getLong("next-run", -1),
        file.getLong("undone-run", -1),
        file.getLong("written-in-run", Long.MAX_VALUE),
        requireNonNullElse(file.get("retention"), ""));
  }

  /** Notes the highest number that the metadata may get before this directory does. */
  public void expectRun(long number) {
    file.set("next-run", number);
  }

  /** Records a start or a stop, which uses up the operator's acceptance. */
  public synchronized void setRun(BrokerRun run, long minSafeRun) {
    if (run.number() < run().number()) {
      file.set("undone-run", run().number());
    }
    file.setSection("run.", run.fields());
    file.setSection(ACCEPTED, Map.of());
    file.set("next-run", null);
    file.set("written-in-run", minSafeRun);
  }

  /** Takes the number, or -1, of a run of Apache Kafka or an earlier release. */
  public void adoptRun(String id, long number) {
    file.setSection(
        "run.", new BrokerRun(number, Map.of(id, new BrokerRun.Entry(number))).fields());
    Stream.of("next-run", "written-in-run", "retention").forEach(key -> file.set(key, null));
  }

  public void setRetention(String digest) {
    file.set("retention", digest);
  }

  /** Returns the partitions at stake, by the code of each fault for which the broker refuses. */
  public Map<String, String> refusals() {
    return file.section(REFUSED);
  }

  public void setRefusal(Fault fault, @Nullable String partitions) {
    file.set(REFUSED + fault, partitions);
  }

  /** Returns whether the operator has accepted a refusal that listed all these partitions. */
  public boolean isAccepted(Fault fault, Set<TopicPartition> atStake) {
    return atStake.stream().map(Object::toString).allMatch(names(ACCEPTED + fault)::contains);
  }

  private Set<String> names(String key) {
    String names = file.get(key);
    return names == null ? Set.of() : Set.copyOf(List.of(names.split(" ", -1)));
  }

  public Set<TopicPartition> lostLogs() {
    return file.section(LOST).keySet().stream()
        .map(name -> PartitionDirectoryName.parse(name).topicPartition())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns a lost log's last high watermark, {@link #REPLACED} or {@link #REMOVED}; or null. */
  public @Nullable Long lost(TopicPartition partition) {
    String detail = file.get(LOST + partition);
    return detail == null ? null : Long.valueOf(detail);
  }

  public boolean isReplaced(TopicPartition partition) {
    return Objects.equals(lost(partition), REPLACED);
  }

  /** Returns whether the list of lost logs was damaged, and has not been made again. */
  public boolean isLostUnknown() {
    return file.has(LOST_UNKNOWN);
  }

  public void clearLostUnknown() {
    file.set(LOST_UNKNOWN, null);
  }

  /** Lists logs with what {@link #lost} returns for them, and writes the file. */
  public void addLost(Map<TopicPartition, Long> logs) {
    logs.forEach((log, detail) -> file.set(LOST + log, isGivenUp(log) ? null : detail));
    sync();
  }

  public void removeLost(TopicPartition partition) {
    file.set(LOST + partition, null);
  }

  /** Accepts the loss of a log, if it is listed. */
  public void giveUp(TopicPartition partition) {
    if (lost(partition) != null) {
      givenUp.add(partition);
      removeLost(partition);
      hasGivenUp.set(true);
    }
  }

  public boolean isGivenUp(TopicPartition partition) {
    return givenUp.contains(partition);
  }

  /** Returns whether a log has been given up since the last call. */
  public boolean takeGivenUp() {
    return hasGivenUp.getAndSet(false);
  }

  /**
   * Returns whether a log may have lost its end, and has not been compared with another replica's
   * since.
   */
  public boolean isTailInDoubt(TopicPartition partition) {
    return inDoubt.contains(partition.toString());
  }

  int countTailsInDoubt() {
    return inDoubt.size();
  }

  public void setTailInDoubt(TopicPartition partition, boolean doubted) {
    if (doubted) {
      inDoubt.add(partition.toString());
    } else {
      inDoubt.remove(partition.toString());
    }
  }

  /** Returns whether no log is lost or in doubt, and nothing is left to write or to report. */
  public boolean isSettled() {
    return lostLogs().isEmpty()
        && inDoubt.isEmpty()
        && !file.has(IN_DOUBT)
        && !file.isChanged()
        && !hasGivenUp.get();
  }

  /** Asks the broker to go on without what this directory has recorded as lost or at stake. */
  public void requestAcceptance() {
    new CheckpointFile(directory.resolve(ACCEPT_FILE)).write("");
  }

  private void readAcceptance() {
    if (!isAccepting && Files.exists(directory.resolve(ACCEPT_FILE))) {
      isAccepting = true;
      lostLogs().forEach(this::giveUp);
      refusals().forEach((fault, partitions) -> file.set(ACCEPTED + fault, partitions));
      file.setSection(REFUSED, Map.of());
    }
  }

  /** Takes the operator's acceptance, and writes the changes. Returns false if it cannot yet. */
  public synchronized boolean sync() {
    readAcceptance();
    inDoubt.removeIf(log -> Files.notExists(directory.resolve(log)));
    String doubted = String.join(" ", inDoubt);
    String stored = doubted.length() > MAX_IN_DOUBT_CHARS ? ALL_LOGS : doubted;
    file.set(IN_DOUBT, stored.isEmpty() ? null : stored);
    try {
      boolean changed = file.isChanged() || failing;
      file.save();
      if (changed) {
        LegacyStateFiles.writeLost(directory, file.section(LOST));
      }
      if (isAccepting) {
        DurableFileOps.delete(directory.resolve(ACCEPT_FILE));
      }
      isAccepting = false;
      failing = false;
    } catch (StorageException e) {
      if (!failing) {
        LOG.warn(
            "Cannot record the state of a log directory, so the next start may overlook a lost log or a backup. Check the disk reason={}",
            e.getMessage());
      }
      failing = true;
    }
    return !failing || !file.isChanged();
  }

  /** Writes the run. If it cannot, it removes the last one, which would look like a backup's. */
  public void syncRun() {
    try {
      if (!sync()) {
        DurableFileOps.delete(file.path());
      }
      LegacyStateFiles.deleteRuns(directory);
    } catch (StorageException e) {
      LOG.warn("Cannot remove the record of the last run reason={}", e.getMessage());
    }
  }
}
