package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves {@code __consumer_offsets} from a Castellan broker to an Apache Kafka broker and back, each
 * time by killing the broker while members are active. Every group must resume where it stopped,
 * including one of a type that the Apache broker does not support.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class GroupHandoverTest {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final String TOPIC = "t";
  private static final int PARTITIONS = 6;
  private static final int RECORDS = 1_200;
  private static final int SHARED = 500;

  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "offsets.topic.num.partitions=3",
          "share.coordinator.state.topic.replication.factor=1",
          "share.coordinator.state.topic.min.isr=1",
          "share.coordinator.state.topic.num.partitions=3",
          "group.consumer.min.heartbeat.interval.ms=300",
          "group.consumer.heartbeat.interval.ms=300");

  static boolean isAsked() {
    return Matrix.isFull();
  }

  static List<StockRelease> releases() {
    return List.of(StockRelease.KAFKA_3_4_1, StockRelease.KAFKA_3_9_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void everyGroupResumesFromCommittedOffsets(StockRelease release, @TempDir Path directory)
      throws IOException {
    int port = Ports.free();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster =
            new MixedCluster(directory, "127.0.0.1:" + port, LINES, StockRelease.KAFKA_3_4_1);
        Clerk clerk = new Clerk();
        Clerk newest = new Clerk(StockRelease.KAFKA_4_4_0)) {
      ServerProcess broker = cluster.startOurs(0);
      String bootstrap = cluster.bootstrap();
      clerk.createTopic(bootstrap, TOPIC, PARTITIONS);
      newest.run(
          StockTool.CONFIGS,
          bootstrap,
          "--alter --entity-type groups --entity-name shared --add-config"
              + " share.auto.offset.reset=earliest");
      clerk.write(bootstrap, TOPIC, RECORDS);
      List<String> shared = new ArrayList<>(share(newest, bootstrap, SHARED));
      try (Readers classic = new Readers(directory, bootstrap, "classic");
          Readers assigned = new Readers(directory, bootstrap, "assigned")) {
        classic.join("all-along", "session.timeout.ms=6000");
        assigned.join("first", "group.protocol=consumer");
        awaitRead(RECORDS, classic, assigned);
        broker.kill();

        assigned.vanish(); // the Apache broker does not serve KIP-848 members
        broker = cluster.startStock(0, release);
        assigned.join("second", "session.timeout.ms=6000");
        clerk.write(bootstrap, TOPIC, RECORDS);
        awaitRead(2 * RECORDS, classic, assigned);
        broker.kill();

        broker = cluster.startOurs(0);
        clerk.write(bootstrap, TOPIC, RECORDS);
        awaitRead(3 * RECORDS, classic, assigned);
        assigned.join("third", "group.protocol=consumer");
        assigned.leave("second");
        clerk.write(bootstrap, TOPIC, RECORDS);
        awaitRead(4 * RECORDS, classic, assigned);
      }
      shared.addAll(share(newest, bootstrap, 4 * RECORDS - SHARED));
      Map<String, Long> times =
          shared.stream().collect(Collectors.groupingBy(value -> value, Collectors.counting()));
      assertEquals(RECORDS, times.size());
      assertEquals(Set.of(4L), Set.copyOf(times.values()), "how often each value was read");
      broker.stop();
      zooKeeper.stop();
    }
  }

  private static void awaitRead(int count, Readers... groups) {
    Stream.of(groups).forEach(group -> group.awaitRead(count));
  }

  /** The members of one group, with their journals. */
  private static final class Readers implements AutoCloseable {
    private final String bootstrap;
    private final String group;
    private final Path directory;
    private final GroupJournals journals;
    private Troupe troupe;
    private Map<Integer, Long> committed = new TreeMap<>();
    private Map<Path, Integer> before;

    Readers(Path directory, String bootstrap, String group) throws IOException {
      this.bootstrap = bootstrap;
      this.group = group;
      this.directory = Files.createDirectory(directory.resolve(group));
      this.journals = new GroupJournals(this.directory);
      this.troupe = new Troupe(bootstrap, TOPIC, group, this.directory);
      this.before = journals.lengths();
    }

    /** Starts two more members in one process. */
    void join(String name, String setting) {
      troupe.join(StockRelease.KAFKA_4_4_0, name, 2, setting);
    }

    void leave(String name) {
      journals.stop(name);
      troupe.awaitEnd(name);
    }

    void vanish() {
      troupe.close();
      troupe = new Troupe(bootstrap, TOPIC, group, directory);
    }

    /**
     * Waits until all records are read and committed, and asserts that no member started before the
     * previously committed offsets.
     */
    void awaitRead(int count) {
      Waiting.until(
          count + " records read by " + group,
          LIMIT,
          () -> {
            if (!troupe.isComplete()) {
              throw new IllegalStateException(troupe.ended());
            }
            return journals.readCount() == count && journals.isCommitted(count);
          });
      List<long[]> starts = journals.starts(before);
      for (long[] start : starts) {
        long known = committed.getOrDefault((int) start[0], 0L);
        assertTrue(
            start[1] >= known,
            () ->
                group
                    + ": partition "
                    + start[0]
                    + " started at offset "
                    + start[1]
                    + ", before the committed offset "
                    + known);
      }
      committed = journals.committed();
      before = journals.lengths();
    }

    @Override
    public void close() {
      troupe.names().forEach(this::leave);
      troupe.close();
    }
  }

  private static List<String> share(Clerk newest, String bootstrap, int count) {
    List<String> values =
        newest
            .run(
                StockTool.CONSOLE_SHARE_CONSUMER,
                bootstrap,
                "--group shared --timeout-ms 25000 --topic " + TOPIC + " --max-messages " + count)
            .lines()
            .toList();
    assertEquals(count, values.size());
    return values;
  }
}
