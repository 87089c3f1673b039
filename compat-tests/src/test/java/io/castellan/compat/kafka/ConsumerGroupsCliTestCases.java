package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CONSOLE_CONSUMER;
import static io.castellan.compat.harness.ApacheCliTool.CONSUMER_GROUPS;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs one release's kafka-consumer-groups tool on active and empty groups: it describes them,
 * resets and deletes their offsets, and deletes them.
 */
final class ConsumerGroupsCliTestCases {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 30;

  private final KafkaCliTranscriptRecorder recorder;
  private final Path directory;
  private final String prefix;
  private final String topic;
  private final String group;

  private ConsumerGroupsCliTestCases(KafkaCliTranscriptRecorder recorder, Path directory) {
    this.recorder = recorder;
    this.directory = directory;
    this.prefix = "g" + recorder.release().version().replace('.', '-');
    this.topic = prefix + "-read";
    this.group = prefix + "-readers";
  }

  /**
   * Runs all kafka-consumer-groups commands of this test script and records their output.
   *
   * @param directory an empty directory for temporary files
   * @param consumerConfigs the config of the groups' consumers
   */
  static void run(KafkaCliTranscriptRecorder recorder, Path directory, String... consumerConfigs) {
    ConsumerGroupsCliTestCases scenario = new ConsumerGroupsCliTestCases(recorder, directory);
    scenario.write();
    scenario.describeActiveGroup(consumerConfigs);
    scenario.resetOffsets();
    scenario.deleteOffsets();
    scenario.deleteGroups();
  }

  private void write() {
    recorder.run(TOPICS, "--create --topic " + topic + " --partitions " + PARTITIONS);
    recorder.produce(
        IntStream.range(0, RECORDS).mapToObj(i -> i + ":value " + i).toList(),
        recorder.release().isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list",
        "--topic " + topic + " --property parse.key=true --property key.separator=:");
  }

  private void describeActiveGroup(String... consumerConfigs) {
    try (ConsumerProcessLauncher consumers =
        new ConsumerProcessLauncher(recorder.bootstrap(), topic, group, directory)) {
      RecordedConsumerHistoryReader journals = new RecordedConsumerHistoryReader(directory);
      // Give both members the same client id. Which member gets two of the three partitions varies
      // between runs, and equal ids keep the tool's output the same either way.
      consumers.join(
          recorder.release(),
          "two",
          2,
          Stream.concat(Stream.of("client.id=reader"), Stream.of(consumerConfigs))
              .toArray(String[]::new));
      Await.until(
          "two members to have read " + RECORDS + " records",
          TIMEOUT,
          () -> journals.isFullyAssigned(2, PARTITIONS) && journals.isCommitted(RECORDS));
      groups("--describe --group " + group);
      groups("--describe --group " + group + " --state");
      groups("--describe --group " + group + " --members");
      groups("--describe --group " + group + " --members --verbose");
      groups("--list --state");
      groups("--list --state stable");
      groups("--reset-offsets --to-earliest --execute --topic " + topic + " --group " + group);
      groups("--delete-offsets --topic " + topic + ":1 --group " + group);
      groups("--delete --group " + group);
      journals.stop("two");
      consumers.awaitExit("two");
    }
    groups("--describe --group " + group + " --members");
    groups("--describe --group " + group + " --state");
  }

  private void resetOffsets() {
    String reset = "--reset-offsets --group " + group + " --topic " + topic;
    groups(reset + " --to-earliest --dry-run");
    groups(reset + ":0,1 --to-earliest --execute");
    groups("--describe --group " + group);
    groups(reset + " --shift-by 2 --execute");
    groups(reset + " --shift-by -1000 --execute");
    groups(reset + " --to-offset 1000 --execute");
    groups(reset + " --to-offset 3 --execute");
    groups(reset + " --to-datetime 2001-01-01T00:00:00.000 --execute");
    groups(reset + " --by-duration PT0S --execute");
    groups(reset + " --to-current --execute");
    if (!recorder.release().isAtLeast(3, 0)) {
      // Reset the offset of a nonexistent partition only with tools before 3.0, because later tools
      // retry for a minute.
      groups(reset + ":7 --to-latest --execute");
    }
    groups("--reset-offsets --all-topics --to-earliest --execute --group " + group);
    groups("--reset-offsets --to-latest --execute --topic no-such-topic --group " + group);
    Path plan = directory.resolve("plan.csv");
    ApacheServerLauncher.write(plan, List.of(topic + ",0,1", topic + ",2,2"));
    groups("--reset-offsets --from-file " + plan + " --execute --group " + group);
    groups(reset + " --to-current --export --dry-run");
    groups(reset.replace(group, prefix + "-new") + " --to-latest --execute");
    groups("--describe --group " + prefix + "-new");
  }

  private void deleteOffsets() {
    String delete = "--delete-offsets --group " + group + " --topic ";
    groups(delete + topic + ":1");
    groups(delete + topic + ":9");
    groups(delete + "no-such-topic");
    groups("--describe --group " + group);
    groups(delete + topic);
    groups("--delete-offsets --group " + prefix + "-nobody --topic " + topic);
  }

  private void deleteGroups() {
    recorder.runSorted(
        CONSOLE_CONSUMER,
        "--topic "
            + topic
            + " --from-beginning --max-messages "
            + RECORDS
            + " --group "
            + prefix
            + "-one");
    groups("--describe --all-groups --state");
    groups("--describe --all-groups");
    groups("--delete --group " + prefix + "-one --group " + prefix + "-nobody");
    groups("--delete --group " + group);
    groups("--delete --all-groups");
    groups("--list");
    recorder.run(TOPICS, "--delete --topic " + topic);
  }

  /** Runs kafka-consumer-groups and sorts its output, whose row order is arbitrary. */
  private void groups(String options) {
    recorder.runSorted(CONSUMER_GROUPS, options);
  }
}
