package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CONSOLE_CONSUMER;
import static io.castellan.compat.harness.ApacheCliTool.CONSUMER_GROUPS;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Runs the consumer groups tool of releases 0.9 to 1.1 on active and empty broker-coordinated
 * groups, and on the ZooKeeper-based groups of old consumers. {@link ConsumerGroupsCliTestCases}
 * covers later releases.
 */
final class LegacyConsumerGroupsCliTestCases {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> MEMBERS = List.of("one", "two");
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 30;

  private final KafkaCliTranscriptRecorder recorder;
  private final Path directory;
  private final String topic;
  private final String group;

  private LegacyConsumerGroupsCliTestCases(KafkaCliTranscriptRecorder recorder, Path directory) {
    String prefix = "g" + recorder.release().version().replace('.', '-');
    this.recorder = recorder;
    this.directory = directory;
    this.topic = prefix + "-read";
    this.group = prefix + "-readers";
  }

  /**
   * Runs all kafka-consumer-groups commands of this test script and records their output.
   *
   * @param directory an empty directory for temporary files
   */
  static void run(KafkaCliTranscriptRecorder recorder, Path directory) {
    LegacyConsumerGroupsCliTestCases scenario =
        new LegacyConsumerGroupsCliTestCases(recorder, directory);
    scenario.write();
    scenario.describeActiveGroup();
    scenario.describeEmptyGroup();
    scenario.describeZooKeeperGroup();
  }

  private void write() {
    recorder.runOnZooKeeper(
        TOPICS, "--create --topic " + topic + " --replication-factor 1 --partitions " + PARTITIONS);
    recorder.produce(
        IntStream.range(0, RECORDS).mapToObj(i -> i + ":value " + i).toList(),
        "--broker-list",
        "--topic " + topic + " --property parse.key=true --property key.separator=:");
  }

  private void describeActiveGroup() {
    try (ConsumerProcessLauncher consumers =
        new ConsumerProcessLauncher(recorder.bootstrap(), topic, group, directory)) {
      RecordedConsumerHistoryReader journals = new RecordedConsumerHistoryReader(directory);
      for (String member : MEMBERS) {
        // run each group member in its own process, because consumers of these old releases would
        // block each other in a shared one
        consumers.join(recorder.release(), member, 1, "client.id=reader");
      }
      Await.until(
          "two members to have read " + RECORDS + " records",
          TIMEOUT,
          () -> journals.isFullyAssigned(2, PARTITIONS) && journals.isCommitted(RECORDS));
      describeGroup();
      groups("--list");
      for (String member : MEMBERS) {
        journals.stop(member);
        consumers.awaitExit(member);
      }
    }
  }

  private void describeEmptyGroup() {
    describeGroup();
    groups("--describe --group nobody");
    if (recorder.release().isAtLeast(0, 11)) {
      String reset = "--reset-offsets --group " + group + " --topic " + topic;
      groups(reset + " --to-earliest");
      groups(reset + ":0,1 --to-earliest --execute");
      groups(reset + " --shift-by 2 --execute");
      groups("--describe --group " + group);
    }
    if (recorder.release().isAtLeast(1, 1)) {
      groups("--delete --group " + group);
      groups("--describe --group " + group);
    }
  }

  private void describeGroup() {
    groups("--describe --group " + group);
    if (recorder.release().isAtLeast(1, 1)) {
      groups("--describe --group " + group + " --state");
      groups("--describe --group " + group + " --members");
      groups("--describe --group " + group + " --members --verbose");
    }
  }

  private void describeZooKeeperGroup() {
    String zooKeeperGroup = group + "-of-old";
    Path configFile = directory.resolve("consumer.properties");
    ApacheServerLauncher.write(
        configFile, List.of("group.id=" + zooKeeperGroup, "auto.commit.interval.ms=100"));
    recorder.runOnZooKeeper(
        CONSOLE_CONSUMER,
        "--topic "
            + topic
            + " --from-beginning --max-messages "
            + RECORDS
            + " --consumer.config "
            + configFile);
    recorder.runOnZooKeeper(CONSUMER_GROUPS, "--describe --group " + zooKeeperGroup);
    recorder.runOnZooKeeper(CONSUMER_GROUPS, "--list");
    recorder.runOnZooKeeper(CONSUMER_GROUPS, "--delete --group " + zooKeeperGroup);
    recorder.runOnZooKeeper(CONSUMER_GROUPS, "--list");
  }

  /** Runs kafka-consumer-groups and sorts its output, whose row order is arbitrary. */
  private void groups(String options) {
    boolean needsNewConsumerFlag =
        !recorder.release().isAtLeast(0, 10) || recorder.release() == ApacheRelease.KAFKA_0_10_0_1;
    recorder.runSorted(CONSUMER_GROUPS, (needsNewConsumerFlag ? "--new-consumer " : "") + options);
  }
}
