package io.castellan.server.kafka.zk.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.BackupCheck;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import io.castellan.zk.protocol.KeeperError;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts a broker's starts and clean stops on each log directory, both there and in a znode. The
 * counts show a directory that is gone, and a side that is a backup; Apache Kafka's znodes keep
 * nothing of a broker that has stopped. Apache Kafka changes neither count, and a missing one
 * proves nothing. Used by the thread that starts or stops the broker.
 */
final class StartCounters {
  private static final Logger log = LoggerFactory.getLogger(StartCounters.class);

  private static final int MAX_ABSENT = 64;
  private static final long STOP_TIMEOUT_MS = 2_000;

  private static final String NO_DIGEST = "-";

  /**
   * A directory's file. While a start is being recorded, the znode may have either count.
   *
   * @param digest what the logs held at a clean stop, until the next start
   */
  private record LocalCount(String id, long min, long max, String digest) {
    /** Runs that changed no log do not outdate a copy. */
    boolean isOlderThan(StoredCount known) {
      return max < known.starts && (digest.equals(NO_DIGEST) || !digest.equals(known.digest));
    }
  }

  /**
   * A directory's entry in the znode.
   *
   * @param present whether the last run had the directory
   * @param standIn whether it then waited for the disk of a single replica, and so took no others
   * @param awaited whether a replicated partition then counted a lost log as in sync
   */
  private record StoredCount(
      long starts, boolean present, boolean standIn, boolean awaited, String digest) {
    String entry(String id) {
      return id + " " + starts + " " + present + " " + standIn + " " + awaited + " " + digest + ";";
    }
  }

  private final RetryingZkClient znodes;
  private final Lane lane;
  private final LogDirectories directories;
  private final int brokerId;
  private final String path;
  private final Map<LogDirectory, LocalCount> local = new LinkedHashMap<>();
  private final Map<String, StoredCount> stored = new LinkedHashMap<>();
  private final Set<LogDirectory> standIns = new HashSet<>();
  private boolean awaited;
  private volatile List<LocalCount> recorded = List.of();

  StartCounters(RetryingZkClient znodes, Lane lane, LogDirectories directories, int brokerId) {
    this.znodes = znodes;
    this.lane = lane;
    this.directories = directories;
    this.brokerId = brokerId;
    this.path = ClusterIdZnode.PARENT + "/castellan_starts_" + brokerId;
  }

  /** Notes the logs of the directories that are gone, and runs the {@link BackupCheck}. */
  void check(TopicStore topics) throws Exception {
    CompletableFuture<Map<String, StoredCount>> znode = new CompletableFuture<>();
    lane.execute(() -> readZnode(znode::complete));
    stored.putAll(await(znode));
    directories.online().forEach(directory -> local.put(directory, readFile(directory)));
    BackupCheck.requireCurrentMetadata(
        select((own, known) -> own.min > known.starts).stream()
            .map(LogDirectory::startsFile)
            .toList());
    List<LogDirectory> older = select(LocalCount::isOlderThan);
    Map<String, StoredCount> gone = new HashMap<>(stored);
    local.values().forEach(own -> gone.remove(own.id));
    gone.values().removeIf(known -> !known.present);
    if (stored.isEmpty() && local.keySet().stream().allMatch(LogDirectory::hadCleanShutdown)) {
      // Apache Kafka has counted nothing, but a clean shutdown leaves a log for every replica.
      directories.recordPossiblyLost(await(topics.assignedTo(brokerId)).keySet());
    } else if (!older.isEmpty() || !gone.isEmpty()) {
      onOtherDirectories(older, gone.values(), topics);
    }
    if (local.keySet().stream().anyMatch(directory -> !directory.lostLogs().isEmpty())) {
      await(topics.assignedTo(brokerId)).forEach(this::noteIfLost);
    }
  }

  /** Handles directories that are not those of the last run. */
  private void onOtherDirectories(
      List<LogDirectory> older, Collection<StoredCount> gone, TopicStore topics) throws Exception {
    List<LogDirectory> returned =
        gone.isEmpty() ? List.of() : select((own, known) -> !known.present);
    boolean wasAwaited = gone.stream().anyMatch(StoredCount::awaited);
    boolean isUndone =
        older.isEmpty()
            && returned.size() >= gone.size()
            && gone.stream().allMatch(StoredCount::standIn);
    Map<TopicPartition, Path> outdated = new HashMap<>();
    List<TopicPartition> lost = new ArrayList<>();
    for (var entry : await(topics.assignedTo(brokerId)).entrySet()) {
      AssignedReplica replica = entry.getValue();
      LogDirectory directory = directories.directoryOf(entry.getKey());
      // If it led or caught up while its disk was missing, it had a newer copy.
      boolean wasCopied = replica.replicaCount() > 1 && (replica.isLeader() || !wasAwaited);
      if (directory == null) {
        if (!isUndone || replica.replicaCount() > 1) {
          lost.add(entry.getKey());
        }
      } else if (older.contains(directory) || (wasCopied && returned.contains(directory))) {
        outdated.put(entry.getKey(), directory.startsFile());
      }
    }
    BackupCheck.requireCurrentLogs(outdated, topics, brokerId);
    directories.recordPossiblyLost(lost);
    local.forEach(
        (directory, own) -> {
          // Deleting the file accepts a backup, whose replicas must still yield to intact ones.
          boolean isAccepted = directory.wasUsed() && !stored.containsKey(own.id);
          if (isAccepted || older.contains(directory) || returned.contains(directory)) {
            directories.markOutdated(directory);
          }
        });
  }

  /** Collects what the next start must know of a missing log; see {@link StoredCount}. */
  private void noteIfLost(TopicPartition partition, AssignedReplica replica) {
    if (replica.replicaCount() > 1) {
      awaited |= replica.isInSync() && directories.directoryOf(partition) == null;
    } else {
      local.keySet().stream()
          .filter(directory -> directory.lostLogs().isReplaced(partition))
          .forEach(standIns::add);
    }
  }

  private List<LogDirectory> select(BiPredicate<LocalCount, StoredCount> test) {
    List<LogDirectory> selected = new ArrayList<>();
    local.forEach(
        (directory, own) -> {
          StoredCount known = stored.get(own.id);
          if (known != null && test.test(own, known)) {
            selected.add(directory);
          }
        });
    return selected;
  }

  /**
   * Counts this start. The broker must be registered, so that a clone cannot outdate the original.
   */
  void recordStart() throws Exception {
    advance(Long.MAX_VALUE, directory -> NO_DIGEST);
  }

  /**
   * Counts the stop, which outdates the backups of either side that were taken during this run. The
   * logs must be closed.
   */
  void recordStop(ClusterImage image) throws Exception {
    CompletableFuture<Map<String, StoredCount>> znode = new CompletableFuture<>();
    lane.execute(() -> readZnode(znode::complete));
    try {
      stored.clear();
      stored.putAll(znode.get(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS));
      standIns.removeIf(directory -> directory.lostLogs().isEmpty());
      // Any other count is evidence that the next start needs.
      if (select((own, known) -> own.min == known.starts).size() == local.size()) {
        advance(STOP_TIMEOUT_MS, directory -> digest(directory, image));
      }
    } catch (TimeoutException e) {
      log.debug("Cannot record this stop in ZooKeeper", e);
    }
  }

  /**
   * Other records can reach the same offsets: in a topic that was created again, which has another
   * id, and in a follower that was truncated, which takes another leader epoch.
   */
  private static String digest(LogDirectory directory, ClusterImage image) {
    String offsets = directory.closedOffsets();
    if (offsets == null) {
      return NO_DIGEST;
    }
    StringBuilder text = new StringBuilder(offsets);
    for (TopicImage topic : new TreeMap<>(image.topics()).values()) {
      text.append(topic.id());
      topic.partitions().stream()
          .filter(partition -> partition.replicas().size() > 1)
          .forEach(partition -> text.append(' ').append(partition.leaderEpoch()));
    }
    return UUID.nameUUIDFromBytes(text.toString().getBytes(UTF_8)).toString();
  }

  private void advance(long timeoutMs, Function<LogDirectory, String> digests) throws Exception {
    Map<LogDirectory, LocalCount> counted = new LinkedHashMap<>();
    StringBuilder text = new StringBuilder();
    local.forEach(
        (directory, own) -> {
          StoredCount known = stored.remove(own.id);
          long starts = known == null ? own.max : known.starts;
          String digest = NO_DIGEST;
          if (writeFile(directory, new LocalCount(own.id, starts, starts + 1, NO_DIGEST))) {
            starts++;
            digest = digests.apply(directory);
            counted.put(directory, new LocalCount(own.id, starts, starts, digest));
          }
          boolean present = known != null || counted.containsKey(directory);
          text.append(
              new StoredCount(starts, present, standIns.contains(directory), awaited, digest)
                  .entry(own.id));
        });
    // An offline directory may be any of the others, and is not gone yet.
    boolean anyOffline = !directories.offline().isEmpty();
    stored.entrySet().stream()
        .limit(MAX_ABSENT)
        .forEach(
            other ->
                text.append(
                    new StoredCount(
                            other.getValue().starts,
                            anyOffline && other.getValue().present,
                            false,
                            false,
                            NO_DIGEST)
                        .entry(other.getKey())));
    CompletableFuture<KeeperError> written = new CompletableFuture<>();
    lane.execute(() -> znodes.put(path, text.toString().getBytes(UTF_8), written::complete));
    if (written.get(timeoutMs, TimeUnit.MILLISECONDS) == KeeperError.OK) {
      counted.forEach(this::writeFile);
      local.putAll(counted);
      recorded = List.copyOf(counted.values());
    } else {
      log.warn("Cannot record this start in ZooKeeper path={} error={}", path, written.join());
    }
  }

  /**
   * Finds out on the lane whether ZooKeeper has gone back to before this start, or is another
   * cluster's.
   */
  void isCurrent(String clusterId, Consumer<Boolean> done) {
    znodes.read(
        ClusterIdZnode.PATH,
        false,
        id -> {
          String found =
              KafkaClusterZnodeReader.parseOrNull(id, node -> ClusterIdZnode.decode(node.data()));
          if (id.error() == KeeperError.NO_NODE || (found != null && !found.equals(clusterId))) {
            done.accept(false);
            return;
          }
          readZnode(
              now ->
                  done.accept(
                      recorded.stream()
                          .noneMatch(
                              own -> now.containsKey(own.id) && now.get(own.id).starts < own.min)));
        });
  }

  private void readZnode(Consumer<Map<String, StoredCount>> done) {
    znodes.read(
        path,
        false,
        result -> {
          byte[] data = result.isOk() ? result.get().data() : null;
          done.accept(parse(data == null ? "" : new String(data, UTF_8)));
        });
  }

  private Map<String, StoredCount> parse(String text) {
    Map<String, StoredCount> counts = new LinkedHashMap<>();
    try {
      for (String entry : text.split(";", -1)) {
        String[] fields = entry.split(" ", -1);
        if (fields.length >= 5) {
          counts.put(
              fields[0],
              new StoredCount(
                  Long.parseLong(fields[1]),
                  Boolean.parseBoolean(fields[2]),
                  Boolean.parseBoolean(fields[3]),
                  Boolean.parseBoolean(fields[4]),
                  fields.length > 5 ? fields[5] : NO_DIGEST));
        }
      }
      return counts;
    } catch (NumberFormatException e) {
      log.warn("Ignoring a damaged znode path={}", path);
      return Map.of();
    }
  }

  /** A directory gets a new id if it has none. */
  private LocalCount readFile(LogDirectory directory) {
    try {
      String text =
          Objects.requireNonNullElse(new CheckpointFile(directory.startsFile()).read(), "");
      String[] fields = TextChecksum.verify(text, directory.startsFile()).strip().split(" ", -1);
      if (fields.length >= 3) {
        return new LocalCount(
            fields[0],
            Long.parseLong(fields[1]),
            Long.parseLong(fields[2]),
            fields.length > 3 ? fields[3] : NO_DIGEST);
      } else if (!text.isEmpty()) {
        throw StorageException.corrupt(directory.startsFile(), "it has too few fields");
      }
    } catch (StorageException | NumberFormatException e) {
      log.warn("Ignoring a damaged file file={}", directory.startsFile());
    }
    return new LocalCount(UuidGenerator.next().toString(), 0, 0, NO_DIGEST);
  }

  private boolean writeFile(LogDirectory directory, LocalCount count) {
    if (directories.isOffline(directory) || !directory.isInPlace()) {
      return false;
    }
    try {
      new CheckpointFile(directory.startsFile())
          .write(
              TextChecksum.append(
                  count.id + " " + count.min + " " + count.max + " " + count.digest + "\n"));
      return true;
    } catch (StorageException e) {
      log.warn("Cannot record this start in a log directory reason={}", e.getMessage());
      return false;
    }
  }
}
