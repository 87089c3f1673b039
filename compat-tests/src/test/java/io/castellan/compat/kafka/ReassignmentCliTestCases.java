package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CONFIGS;
import static io.castellan.compat.harness.ApacheCliTool.LEADER_ELECTION;
import static io.castellan.compat.harness.ApacheCliTool.PREFERRED_REPLICA_ELECTION;
import static io.castellan.compat.harness.ApacheCliTool.PRODUCER_PERF;
import static io.castellan.compat.harness.ApacheCliTool.REASSIGN_PARTITIONS;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.harness.ApacheServerLauncher;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs one release's reassignment and leader election tools on three brokers: it generates, starts,
 * throttles, lists and cancels reassignments, and elects leaders.
 */
final class ReassignmentCliTestCases {
  /** A replication throttle rate so low that moving a replica takes more than half an hour. */
  private static final int SLOW_BYTES_PER_SECOND = 1000;

  private final KafkaCliTranscriptRecorder recorder;
  private final Path directory;
  private final String topic;

  private ReassignmentCliTestCases(KafkaCliTranscriptRecorder recorder, Path directory) {
    this.recorder = recorder;
    this.directory = directory;
    this.topic = "m" + recorder.release().version().replace('.', '-');
  }

  /**
   * Runs all reassignment and leader election commands of this test script and records their
   * output.
   *
   * @param directory an empty directory for temporary files
   */
  static void run(KafkaCliTranscriptRecorder recorder, Path directory) {
    ReassignmentCliTestCases scenario = new ReassignmentCliTestCases(recorder, directory);
    scenario.write();
    scenario.setReplicationThrottles();
    scenario.generateAssignments();
    scenario.reassignThrottledAndCancel();
    scenario.reassignAndVerify();
    scenario.tryInvalidReassignments();
    if (!recorder.release().isAtLeast(3, 0)) {
      scenario.reassignThroughZooKeeper();
    }
    scenario.electLeaders();
    recorder.run(TOPICS, "--delete --topic " + scenario.topic);
  }

  private void write() {
    recorder.run(TOPICS, "--create --topic " + topic + " --replica-assignment 0:1");
    recorder.runPerfTool(
        PRODUCER_PERF,
        "--num-records 3000 --record-size 1000 --throughput -1 --producer-props acks=all"
            + " bootstrap.servers=BROKER --topic "
            + topic);
  }

  /**
   * Sets the replication throttles in advance. The reassignment tool sets its own throttle just
   * before it starts the reassignment, so a broker could copy the whole replica before that
   * throttle takes effect.
   */
  private void setReplicationThrottles() {
    String rates =
        "leader.replication.throttled.rate=%1$d,follower.replication.throttled.rate=%1$d";
    for (int broker = 0; broker < 3; broker++) {
      recorder.await(
          CONFIGS,
          "--alter --entity-type brokers --entity-name "
              + broker
              + " --add-config "
              + rates.formatted(SLOW_BYTES_PER_SECOND),
          "Completed");
    }
    recorder.await(
        CONFIGS,
        "--alter --entity-type topics --entity-name "
            + topic
            + " --add-config"
            + " leader.replication.throttled.replicas=*,follower.replication.throttled.replicas=*",
        "Completed");
  }

  private void generateAssignments() {
    String generate =
        "--generate --topics-to-move-json-file "
            + file("topics", "{\"version\":1,\"topics\":[{\"topic\":\"" + topic + "\"}]}");
    // The replica assignment that --generate proposes is random, so it is not compared.
    recorder.run(
        REASSIGN_PARTITIONS, generate + " --broker-list 0,1,2", "(?m)^[A-Z].*|^\\{.*\"replicas\":");
    reassign(generate + " --broker-list 2");
    reassign(generate + " --broker-list 0,7");
    reassign(generate);
    reassign(
        "--generate --broker-list 0,1 --topics-to-move-json-file "
            + file("none", "{\"version\":1,\"topics\":[{\"topic\":\"no-such-topic\"}]}"));
  }

  private void reassignThrottledAndCancel() {
    String plan = plan("slow", topic, 0, "[2,1]");
    reassign("--execute --throttle " + SLOW_BYTES_PER_SECOND + plan);
    recorder.await(REASSIGN_PARTITIONS, "--list", topic + "-0: replicas: 2,1,0. adding: 2.");
    reassign("--list");
    reassign("--verify" + plan);
    reassign("--execute" + plan("other", topic, 0, "[1,2]"));
    reassign("--execute --additional --throttle " + 2 * SLOW_BYTES_PER_SECOND + plan);
    showThrottles();
    recorder.run(TOPICS, "--describe --topic " + topic);
    reassign("--cancel --preserve-throttles" + plan);
    showThrottles();
    reassign("--cancel" + plan);
    showThrottles();
    reassign("--list");
    reassign("--verify" + plan);
    recorder.run(TOPICS, "--describe --topic " + topic);
  }

  private void showThrottles() {
    recorder.run(CONFIGS, "--describe --entity-type topics --entity-name " + topic);
    for (int broker = 0; broker < 3; broker++) {
      recorder.run(CONFIGS, "--describe --entity-type brokers --entity-name " + broker);
    }
  }

  private void reassignAndVerify() {
    String plan = plan("quick", topic, 0, "[2,1]");
    reassign("--execute --throttle 100000000" + plan);
    recorder.await(REASSIGN_PARTITIONS, "--verify --preserve-throttles" + plan, "is complete");
    showThrottles();
    reassign("--verify" + plan);
    showThrottles();
    recorder.run(TOPICS, "--describe --topic " + topic);
  }

  private void tryInvalidReassignments() {
    reassign("--execute" + plan("wrong", topic, 0, "[2,7]"));
    reassign("--execute" + plan("wrong", topic, 0, "[]"));
    reassign("--execute" + plan("wrong", topic, 5, "[0,1]"));
    reassign("--execute" + plan("wrong", "no-such-topic", 0, "[0,1]"));
    reassign("--verify" + plan("wrong", "no-such-topic", 0, "[0,1]"));
    reassign("--verify" + plan("wrong", topic, 0, "[0,1]"));
    reassign("--cancel" + plan("wrong", topic, 0, "[0,1]"));
  }

  /**
   * Reassigns a partition with {@code --zookeeper}. The tool then writes the znodes directly, and
   * the controller must react to those changes.
   */
  private void reassignThroughZooKeeper() {
    String plan = plan("zookeeper", topic, 0, "[0,1]");
    recorder.runOnZooKeeper(REASSIGN_PARTITIONS, "--execute --throttle 100000000" + plan);
    recorder.await(REASSIGN_PARTITIONS, "--verify --preserve-throttles" + plan, "is complete");
    recorder.runOnZooKeeper(REASSIGN_PARTITIONS, "--verify" + plan);
    showThrottles();
    recorder.run(TOPICS, "--describe --topic " + topic);
    recorder.runOnZooKeeper(REASSIGN_PARTITIONS, "--execute" + plan("wrong", topic, 0, "[0,7]"));
    reassign("--execute" + plan("back", topic, 0, "[2,1]"));
    recorder.await(
        REASSIGN_PARTITIONS, "--verify" + plan("back", topic, 0, "[2,1]"), "is complete");
  }

  private void electLeaders() {
    String partitionOptions = " --topic " + topic + " --partition 0";
    recorder.run(LEADER_ELECTION, "--election-type preferred" + partitionOptions);
    recorder.run(LEADER_ELECTION, "--election-type unclean" + partitionOptions);
    recorder.run(LEADER_ELECTION, "--election-type preferred --partition 5 --topic " + topic);
    recorder.run(LEADER_ELECTION, "--election-type preferred --partition 0 --topic no-such-topic");
    // Reorder the replicas so that the preferred leader is not the current leader.
    String plan = plan("turned", topic, 0, "[1,2]");
    reassign("--execute" + plan);
    recorder.await(REASSIGN_PARTITIONS, "--verify" + plan, "is complete");
    recorder.run(TOPICS, "--describe --topic " + topic);
    if (recorder.release().isAtLeast(3, 0)) {
      recorder.run(
          LEADER_ELECTION, "--election-type preferred --path-to-json-file " + partitions("one"));
    } else {
      recorder.run(PREFERRED_REPLICA_ELECTION, "--path-to-json-file " + partitions("one"));
      recorder.run(PREFERRED_REPLICA_ELECTION, "--path-to-json-file " + partitions("one"));
    }
    recorder.run(TOPICS, "--describe --topic " + topic);
    if (!recorder.release().isAtLeast(3, 0)) {
      String back = plan("turned back", topic, 0, "[2,1]");
      reassign("--execute" + back);
      recorder.await(REASSIGN_PARTITIONS, "--verify" + back, "is complete");
      recorder.runOnZooKeeper(
          PREFERRED_REPLICA_ELECTION, "--path-to-json-file " + partitions("one"));
      recorder.await(TOPICS, "--describe --topic " + topic, "Leader: 2");
    }
    recorder.run(LEADER_ELECTION, "--election-type preferred --all-topic-partitions");
  }

  private Path partitions(String name) {
    return file(name, "{\"partitions\":[{\"topic\":\"" + topic + "\",\"partition\":0}]}");
  }

  private String plan(String name, String topic, int partition, String replicas) {
    return " --reassignment-json-file "
        + file(
            name,
            "{\"version\":1,\"partitions\":[{\"topic\":\"%s\",\"partition\":%d,\"replicas\":%s}]}"
                .formatted(topic, partition, replicas));
  }

  private Path file(String name, String json) {
    return ApacheServerLauncher.write(
        directory.resolve(name.replace(' ', '-') + ".json"), List.of(json));
  }

  private void reassign(String options) {
    recorder.run(REASSIGN_PARTITIONS, options);
  }
}
