package io.castellan.server.kafka.membership.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.core.BrokerRun.Entry;
import io.castellan.server.kafka.membership.core.StartDecision.Content;
import io.castellan.server.kafka.membership.core.StartDecision.Directory;
import io.castellan.server.kafka.membership.core.StartDecision.Replica;
import io.castellan.server.kafka.membership.core.StartDecision.Verdict;
import io.castellan.server.kafka.metadata.AssignedReplica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Gives a broker a random history, and then starts it with its metadata and each directory from the
 * end of any run, or with an empty directory. The metadata may also be from within a run, before a
 * peer fell behind, or from a start that was interrupted. The model knows every log's length at
 * every time.
 *
 * <p>Safety: a broker that starts hides no log, applies no older retention, trusts no ISR with a
 * straggler, and lets no replica lead that is shorter than at the time of the newest part.
 * Liveness: it starts if nothing has changed since the oldest part, given that a digest of that
 * time exists; and if running peers have the rest.
 */
class StartDecisionSimulationTest {
  private static final List<String> DISKS = List.of("a", "b");

  /** The end of a run. Partition N is on disk N % 2. */
  private record Time(
      int number,
      List<Integer> lengths,
      int retention,
      Uuid topicId,
      boolean clean,
      boolean straggler,
      Map<String, Long> written) {
    Content content(String disk) {
      Map<TopicPartition, Uuid> logs = new TreeMap<>();
      StringBuilder digest = new StringBuilder("logs");
      for (int i = DISKS.indexOf(disk); i < lengths.size(); i += 2) {
        if (lengths.get(i) > 0) {
          logs.put(partition(i), topicId);
          digest.append(" " + i + ":" + lengths.get(i));
        }
      }
      return new Content(digest.toString(), logs);
    }

    /** Only ZooKeeper mode gives a stop a number of its own. */
    BrokerRun run(boolean kraft, boolean knowsStop) {
      boolean stopped = clean && knowsStop;
      long run = 2L * number + (stopped && !kraft ? 1 : 0);
      Map<String, Entry> entries = new HashMap<>();
      DISKS.forEach(disk ->
          entries.put(disk, new Entry(run, stopped ? content(disk).digest() : "", false, false)));
      return BrokerRun.of(new BrokerRun(run, entries).fields());
    }

    Directory directory(String disk, boolean kraft, long next) {
      return new Directory(
          disk,
          true,
          run(kraft, true),
          next,
          -1,
          requireNonNull(written.get(disk)),
          "" + retention);
    }

    int length(int partition) {
      return partition < lengths.size() ? lengths.get(partition) : 0;
    }
  }

  private static TopicPartition partition(int index) {
    return new TopicPartition("t", index);
  }

  private static List<Time> history(SplittableRandom random) {
    List<Time> times = new ArrayList<>();
    List<Integer> lengths = new ArrayList<>(List.of(1, 1));
    int retention = 0;
    Uuid topicId = new Uuid(1, -1);
    for (int run = 0; run < 5; run++) {
      int log = random.nextInt(lengths.size());
      switch (random.nextInt(9)) {
        case 0 -> lengths.add(0);
        case 1 -> retention++;
        case 2, 3, 4 -> lengths.set(log, lengths.get(log) + 1);
        case 5 -> topicId = new Uuid(1, run);
        default -> {}
      }
      Time time =
          new Time(
              run,
              List.copyOf(lengths),
              retention,
              topicId,
              random.nextInt(5) > 0,
              random.nextInt(3) == 0,
              new HashMap<>());
      for (String disk : DISKS) {
        Directory before = run == 0 ? empty(disk) : times.get(run - 1).directory(disk, false, -1);
        time.written.put(
            disk,
            time.clean
                ? before.minSafeRunAtStop(2L * run, time.content(disk).digest(), time.straggler)
                : 2L * run);
      }
      times.add(time);
    }
    return times;
  }

  private static Directory empty(String disk) {
    return new Directory("new " + disk, false, BrokerRun.NONE, -1, -1, Long.MAX_VALUE, "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBrokerStopsIfAndOnlyIfItCouldLoseRecords(boolean kraft) {
    long starts = IntStream.range(0, 4000).filter(seed -> simulate(seed, kraft)).count();
    assertTrue(starts > 1000 && starts < 3000, "both outcomes must be common: " + starts);
  }

  private static boolean simulate(int seed, boolean kraft) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Time> times = history(random);
    Time metadata = times.get(random.nextInt(times.size()));
    int replicaCount = 1 + random.nextInt(2);
    boolean hasPeer = replicaCount > 1 && random.nextBoolean();
    Map<String, Time> disks = new HashMap<>();
    Map<String, Content> contents = new HashMap<>();
    List<Directory> directories = new ArrayList<>();
    for (String disk : DISKS) {
      Time time = times.get(random.nextInt(times.size()));
      if (random.nextInt(8) == 0) {
        directories.add(empty(disk));
      } else {
        disks.put(disk, time);
        contents.put(disk, time.content(disk));
        directories.add(time.directory(disk, kraft, -1));
      }
    }
    Map<TopicPartition, Replica> replicas = new HashMap<>();
    AssignedReplica state =
        new AssignedReplica(
            metadata.topicId, replicaCount, false, true, replicaCount == 1, List.of());
    for (int i = 0; i < metadata.lengths.size(); i++) {
      String disk = DISKS.get(i % 2);
      boolean exists = disks.containsKey(disk) && i < disks.get(disk).lengths.size();
      replicas.put(
          partition(i),
          new Replica(
              state, kraft ? disk : StartDecision.UNASSIGNED, exists ? disk : null, hasPeer));
    }

    boolean withinRun = kraft || random.nextBoolean();
    BrokerRun stored = metadata.run(kraft, !withinRun);
    Verdict verdict =
        new StartDecision(stored, directories).decide(replicas, contents, "" + metadata.retention);
    boolean starts = verdict.metadataOlder().isEmpty() && verdict.logsOlder().isEmpty();
    String context = "seed " + seed + ": " + verdict;
    var numbers =
        Stream.concat(Stream.of(metadata), disks.values().stream())
            .mapToInt(Time::number)
            .summaryStatistics();
    Time newest = times.get(numbers.getMax());
    Time previous = metadata.number == 0 ? null : times.get(metadata.number - 1);
    boolean listsStraggler = withinRun && metadata.straggler;
    if (previous != null) {
      List<Directory> interrupted =
          DISKS.stream()
              .map(disk -> previous.directory(disk, kraft, 2L * metadata.number))
              .toList();
      assertFalse(
          new StartDecision(metadata.run(kraft, false), interrupted).isOutOfStep(), context);
    }
    for (int i = 0; starts && i < newest.lengths.size(); i++) {
      Time disk = disks.get(DISKS.get(i % 2));
      Replica replica = replicas.get(partition(i));
      int length = disk == null ? 0 : disk.length(i);
      if (replica != null && length < newest.length(i)) {
        assertTrue(
            replica.found() == null
                ? verdict.lost().contains(partition(i))
                : hasPeer && verdict.outdated().contains(replica.found()),
            context);
      }
      if (disk != null && length > 0) {
        assertTrue(replica != null && disk.retention <= metadata.retention, context);
        assertTrue(replicaCount == 1 || length <= metadata.length(i), context);
        assertTrue(disk.number < metadata.number || disk.topicId.equals(metadata.topicId), context);
        // With equal numbers, only KRaft's copy of the metadata log can tell.
        if (replicaCount > 1
            && listsStraggler
            && disk.run(kraft, true).number() > stored.number()) {
          assertTrue(previous != null && length == previous.length(i), context);
        }
      }
    }
    boolean isUnchanged =
        times.subList(numbers.getMin(), numbers.getMax() + 1).stream()
            .allMatch(time ->
                time.clean
                    && time.lengths.equals(newest.lengths)
                    && time.topicId.equals(newest.topicId)
                    && time.retention == newest.retention);
    boolean hasDigest = !withinRun || disks.containsValue(newest);
    if (numbers.getMin() == numbers.getMax()
        || (isUnchanged && hasDigest)
        || (hasPeer && metadata.equals(newest))) {
      assertTrue(starts || (listsStraggler && replicaCount > 1), context);
    }
    return starts;
  }
}
