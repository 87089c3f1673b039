package io.castellan.compat.kafka;

import static io.castellan.compat.harness.StockTool.CONSOLE_CONSUMER;
import static io.castellan.compat.harness.StockTool.CONSUMER_GROUPS;
import static io.castellan.compat.harness.StockTool.TOPICS;

import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.Waiting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Runs the consumer groups tool of releases 0.9 to 1.1 on active and empty broker-coordinated
 * groups, and on the ZooKeeper-based groups of old consumers. {@link GroupScript} covers later
 * releases.
 */
final class OldGroupScript {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final List<String> MEMBERS = List.of("one", "two");
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 30;

  private final ToolSession session;
  private final Path directory;
  private final String topic;
  private final String group;

  private OldGroupScript(ToolSession session, Path directory) {
    String prefix = "g" + session.release().version().replace('.', '-');
    this.session = session;
    this.directory = directory;
    this.topic = prefix + "-read";
    this.group = prefix + "-readers";
  }

  /**
   * Runs the whole script.
   *
   * @param directory an empty directory for temporary files
   */
  static void play(ToolSession session, Path directory) {
    OldGroupScript script = new OldGroupScript(session, directory);
    script.write();
    script.lookAtMembers();
    script.lookAtWhatTheyLeft();
    script.lookAtZooKeeper();
  }

  private void write() {
    session.runOnZooKeeper(
        TOPICS, "--create --topic " + topic + " --replication-factor 1 --partitions " + PARTITIONS);
    session.produce(
        IntStream.range(0, RECORDS).mapToObj(i -> i + ":value " + i).toList(),
        "--broker-list",
        "--topic " + topic + " --property parse.key=true --property key.separator=:");
  }

  private void lookAtMembers() {
    try (Troupe troupe = new Troupe(session.bootstrap(), topic, group, directory)) {
      GroupJournals journals = new GroupJournals(directory);
      for (String each : MEMBERS) { // one process each, because they block on each other
        troupe.join(session.release(), each, 1, "client.id=reader");
      }
      Waiting.until(
          "two members to have read " + RECORDS + " records",
          LIMIT,
          () -> journals.share(2, PARTITIONS) && journals.isCommitted(RECORDS));
      look();
      groups("--list");
      for (String each : MEMBERS) {
        journals.stop(each);
        troupe.awaitEnd(each);
      }
    }
  }

  private void lookAtWhatTheyLeft() {
    look();
    groups("--describe --group nobody");
    if (session.release().isAtLeast(0, 11)) {
      String reset = "--reset-offsets --group " + group + " --topic " + topic;
      groups(reset + " --to-earliest");
      groups(reset + ":0,1 --to-earliest --execute");
      groups(reset + " --shift-by 2 --execute");
      groups("--describe --group " + group);
    }
    if (session.release().isAtLeast(1, 1)) {
      groups("--delete --group " + group);
      groups("--describe --group " + group);
    }
  }

  private void look() {
    groups("--describe --group " + group);
    if (session.release().isAtLeast(1, 1)) {
      groups("--describe --group " + group + " --state");
      groups("--describe --group " + group + " --members");
      groups("--describe --group " + group + " --members --verbose");
    }
  }

  private void lookAtZooKeeper() {
    String old = group + "-of-old";
    Path settings = directory.resolve("consumer.properties");
    StockServers.write(settings, List.of("group.id=" + old, "auto.commit.interval.ms=100"));
    session.runOnZooKeeper(
        CONSOLE_CONSUMER,
        "--topic "
            + topic
            + " --from-beginning --max-messages "
            + RECORDS
            + " --consumer.config "
            + settings);
    session.runOnZooKeeper(CONSUMER_GROUPS, "--describe --group " + old);
    session.runOnZooKeeper(CONSUMER_GROUPS, "--list");
    session.runOnZooKeeper(CONSUMER_GROUPS, "--delete --group " + old);
    session.runOnZooKeeper(CONSUMER_GROUPS, "--list");
  }

  /** Runs the tool and sorts its output, whose row order is arbitrary. */
  private void groups(String options) {
    boolean asksForTheNewConsumer =
        !session.release().isAtLeast(0, 10) || session.release() == StockRelease.KAFKA_0_10_0_1;
    session.sorted(CONSUMER_GROUPS, (asksForTheNewConsumer ? "--new-consumer " : "") + options);
  }
}
