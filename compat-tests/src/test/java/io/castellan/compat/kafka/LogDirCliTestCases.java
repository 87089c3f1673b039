package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CONFIGS;
import static io.castellan.compat.harness.ApacheCliTool.DELETE_RECORDS;
import static io.castellan.compat.harness.ApacheCliTool.GET_OFFSETS;
import static io.castellan.compat.harness.ApacheCliTool.LOG_DIRS;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.harness.ApacheServerLauncher;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs one release's tools to describe log directories, delete records and change the broker's log
 * levels.
 */
final class LogDirCliTestCases {
  private final KafkaCliTranscriptRecorder recorder;
  private final Path directory;
  private final int brokerId;
  private final String brokerOption;
  private final String topic;

  private LogDirCliTestCases(KafkaCliTranscriptRecorder recorder, Path directory, int brokerId) {
    this.recorder = recorder;
    this.directory = directory;
    this.brokerId = brokerId;
    this.brokerOption = recorder.release().isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list";
    this.topic = "r" + recorder.release().version().replace('.', '-');
  }

  /**
   * Runs the Kafka tools that describe log directories, delete records and set log levels, and
   * records their output.
   *
   * @param directory an empty directory for temporary files
   */
  static void run(KafkaCliTranscriptRecorder recorder, Path directory, int brokerId) {
    LogDirCliTestCases scenario = new LogDirCliTestCases(recorder, directory, brokerId);
    scenario.describeLogDirs();
    scenario.deleteRecords();
    scenario.setLogLevels();
  }

  private void describeLogDirs() {
    recorder.run(TOPICS, "--create --topic " + topic + " --partitions 1");
    for (int i = 0; i < 3; i++) {
      // run the producer once per record, so that each record is in its own batch
      recorder.produce(List.of("value " + i), brokerOption, "--topic " + topic);
    }
    recorder.run(LOG_DIRS, "--describe --topic-list " + topic);
    recorder.run(LOG_DIRS, "--describe --topic-list " + topic + " --broker-list " + brokerId);
    if (recorder.release().isAtLeast(3, 0)) {
      // Describe the log directories of a nonexistent broker only with the tools of Kafka 3.0 and
      // later, because earlier tools retry for a minute.
      recorder.run(LOG_DIRS, "--describe --topic-list " + topic + " --broker-list 77," + brokerId);
    }
    recorder.run(LOG_DIRS, "--describe --topic-list no-such-topic");
  }

  private void deleteRecords() {
    delete(topic, 2);
    recorder.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time -2");
    delete(topic, 1);
    delete(topic, 1000);
    delete(topic, -5);
    delete(topic, -1);
    recorder.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time -2");
    String compacted = topic + "-compacted";
    recorder.run(
        TOPICS, "--create --partitions 1 --config cleanup.policy=compact --topic " + compacted);
    delete(compacted, -1);
    recorder.run(TOPICS, "--delete --topic " + compacted);
    recorder.run(TOPICS, "--delete --topic " + topic);
  }

  private void delete(String topicName, long offset) {
    Path file = directory.resolve("until" + offset + ".json");
    ApacheServerLauncher.write(
        file,
        List.of(
            "{\"version\":1,\"partitions\":[{\"topic\":\"%s\",\"partition\":0,\"offset\":%d}]}"
                .formatted(topicName, offset)));
    recorder.run(DELETE_RECORDS, "--offset-json-file " + file);
  }

  private void setLogLevels() {
    String loggers = "--entity-type broker-loggers --entity-name " + brokerId;
    recorder.run(CONFIGS, loggers + " --alter --add-config root=LOUD");
    recorder.run(CONFIGS, loggers + " --alter --add-config no.such.logger=DEBUG");
    recorder.run(CONFIGS, loggers + " --alter --add-config root=ERROR");
    recorder.run(CONFIGS, loggers + " --alter --delete-config root");
    recorder.run(CONFIGS, loggers + " --alter --add-config root=WARN");
    recorder.run(CONFIGS, loggers.replace(" " + brokerId, " x") + " --describe");
  }
}
