package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CLIENT_METRICS;
import static io.castellan.compat.harness.ApacheCliTool.CONFIGS;
import static io.castellan.compat.harness.ApacheCliTool.CONSOLE_SHARE_CONSUMER;
import static io.castellan.compat.harness.ApacheCliTool.FEATURES;
import static io.castellan.compat.harness.ApacheCliTool.GROUPS;
import static io.castellan.compat.harness.ApacheCliTool.SHARE_GROUPS;
import static io.castellan.compat.harness.ApacheCliTool.STREAMS_GROUPS;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.client.WordCountStreamsApp;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.TestServer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the commands that only the Kafka 4.x tools have, for share groups, streams groups and client
 * metrics.
 */
final class Kafka4OnlyCliTestCases {
  private final KafkaCliTranscriptRecorder recorder;
  private final Path directory;

  private Kafka4OnlyCliTestCases(KafkaCliTranscriptRecorder recorder, Path directory) {
    this.recorder = recorder;
    this.directory = directory;
  }

  /**
   * Runs the Kafka 4.x tools for client metrics, group configs, share groups, streams groups and
   * features, and records their output.
   *
   * @param directory an empty directory for temporary files
   */
  static void run(KafkaCliTranscriptRecorder recorder, Path directory) {
    Kafka4OnlyCliTestCases scenario = new Kafka4OnlyCliTestCases(recorder, directory);
    manageClientMetrics(recorder);
    scenario.alterGroupConfigs();
    scenario.manageShareGroups();
    scenario.manageStreamsGroups();
    scenario.listGroups();
    scenario.updateFeatures();
  }

  /**
   * Runs kafka-client-metrics. The tool was added in Kafka 3.7, and Apache brokers support it only
   * in KRaft mode.
   */
  static void manageClientMetrics(KafkaCliTranscriptRecorder recorder) {
    recorder.run(CLIENT_METRICS, "--list");
    recorder.run(
        CLIENT_METRICS,
        "--alter --name m --interval 30000 --metrics org.apache.kafka.producer."
            + " --match client_id=app-.*,client_software_name=apache-kafka-java");
    recorder.run(CLIENT_METRICS, "--describe --name m");
    recorder.run(CLIENT_METRICS, "--alter --name m --interval 50");
    recorder.run(CLIENT_METRICS, "--alter --name m --match client_name=app");
    recorder.run(CLIENT_METRICS, "--alter --name m --match client_id=([");
    recorder.run(CLIENT_METRICS, "--alter --name m --interval= --metrics=");
    recorder.run(CLIENT_METRICS, "--describe");
    recorder.run(CLIENT_METRICS, "--describe --name nobody");
    String entity = "--entity-type client-metrics --entity-name m";
    recorder.run(CONFIGS, entity + " --describe");
    recorder.run(CONFIGS, entity + " --alter --add-config interval.ms=60000");
    recorder.run(CONFIGS, entity + " --alter --add-config no.such.key=1");
    recorder.run(CONFIGS, "--entity-type client-metrics --describe");
    recorder.run(CLIENT_METRICS, "--list");
    recorder.run(CLIENT_METRICS, "--delete --name m");
    recorder.run(CLIENT_METRICS, "--delete --name nobody");
    recorder.run(CLIENT_METRICS, "--list");
  }

  private void alterGroupConfigs() {
    String entity = "--entity-type groups --entity-name g";
    recorder.run(CONFIGS, entity + " --describe");
    recorder.run(
        CONFIGS,
        entity
            + " --alter --add-config"
            + " consumer.session.timeout.ms=50000,share.record.lock.duration.ms=20000");
    recorder.run(CONFIGS, entity + " --describe");
    recorder.run(CONFIGS, entity + " --alter --add-config consumer.session.timeout.ms=1");
    recorder.run(CONFIGS, entity + " --alter --add-config consumer.session.timeout.ms=soon");
    recorder.run(CONFIGS, entity + " --alter --add-config no.such.key=1");
    recorder.run(CONFIGS, entity + " --alter --add-config share.auto.offset.reset=never");
    recorder.run(CONFIGS, "--entity-type groups --describe");
    recorder.run(
        CONFIGS,
        entity
            + " --alter --delete-config consumer.session.timeout.ms,share.record.lock.duration.ms");
    recorder.run(CONFIGS, entity + " --describe");
  }

  private void manageShareGroups() {
    recorder.run(TOPICS, "--create --topic shared --partitions 1");
    recorder.run(
        CONFIGS,
        "--entity-type groups --entity-name s --alter --add-config"
            + " share.auto.offset.reset=earliest");
    recorder.produce(List.of("one", "two", "three"), "--bootstrap-server", "--topic shared");
    try (ApacheCliToolRunner consumer = new ApacheCliToolRunner(recorder.release())) {
      CompletableFuture<CliToolResult> member =
          CompletableFuture.supplyAsync(() ->
              consumer.run(
                  CONSOLE_SHARE_CONSUMER,
                  ("--group s --topic shared --max-messages 4 --bootstrap-server "
                          + recorder.bootstrap())
                      .split(" ", -1)));
      recorder.await(SHARE_GROUPS, "--describe --group s", "shared +0 +\\d+ +0");
      recorder.run(SHARE_GROUPS, "--list --state");
      recorder.run(SHARE_GROUPS, "--describe --group s");
      recorder.run(SHARE_GROUPS, "--describe --group s --verbose");
      recorder.run(SHARE_GROUPS, "--describe --group s --state");
      // The share group's epochs are not compared, because by now Apache Kafka has bumped the group
      // epoch once more than Castellan.
      recorder.run(
          SHARE_GROUPS, "--describe --group s --state --verbose", "(?m)^s \\S+ \\S+ Stable");
      recorder.run(SHARE_GROUPS, "--describe --group s --members");
      recorder.run(SHARE_GROUPS, "--describe --group s --members --verbose", "shared:0");
      recorder.run(SHARE_GROUPS, "--reset-offsets --to-earliest --execute --all-topics --group s");
      recorder.run(SHARE_GROUPS, "--delete-offsets --topic shared --group s");
      recorder.run(SHARE_GROUPS, "--delete --group s");
      recorder.produce(List.of("four"), "--bootstrap-server", "--topic shared");
      member.join();
    }
    recorder.run(SHARE_GROUPS, "--describe --group s --members");
    recorder.run(SHARE_GROUPS, "--reset-offsets --to-earliest --dry-run --all-topics --group s");
    recorder.run(SHARE_GROUPS, "--reset-offsets --to-earliest --execute --topic shared --group s");
    recorder.run(SHARE_GROUPS, "--reset-offsets --to-latest --execute --topic no --group s");
    recorder.run(SHARE_GROUPS, "--describe --group s");
    recorder.run(SHARE_GROUPS, "--describe --group nobody");
    recorder.run(SHARE_GROUPS, "--delete-offsets --topic shared --group s");
    recorder.run(SHARE_GROUPS, "--delete-offsets --topic no --group s");
    recorder.run(SHARE_GROUPS, "--describe --all-groups");
    recorder.run(SHARE_GROUPS, "--delete --group s --group nobody");
    recorder.run(SHARE_GROUPS, "--list");
  }

  private void manageStreamsGroups() {
    recorder.run(TOPICS, "--create --topic texts --partitions 2");
    recorder.run(TOPICS, "--create --topic counts --partitions 2");
    recorder.produce(
        List.of("key:one two"),
        "--bootstrap-server",
        "--topic texts --property parse.key=true --property key.separator=:");
    Path configFile =
        ApacheServerLauncher.write(
            directory.resolve("application.properties"),
            List.of(
                "application.id=counter",
                "bootstrap.servers=" + recorder.bootstrap(),
                "group.protocol=streams",
                "replication.factor=1",
                "commit.interval.ms=100",
                "state.dir=" + directory.resolve("state")));
    try (TestServer application =
        ApacheServerLauncher.startProgram(
            ApacheRelease.STREAMS_4_4_0,
            WordCountStreamsApp.class,
            List.of("texts", "counts", configFile.toString()),
            directory)) {
      recorder.await(STREAMS_GROUPS, "--describe --group counter", "(counter .* 0\\s+){4}");
      recorder.run(STREAMS_GROUPS, "--list --state");
      streams("--describe --group counter");
      streams("--describe --group counter --state");
      streams("--describe --group counter --state --verbose");
      streams("--describe --group counter --members");
      streams("--describe --group counter --members --verbose");
      streams("--delete --group counter");
      streams("--reset-offsets --to-earliest --execute --all-input-topics --group counter");
      application.stop();
    }
    streams("--describe --group counter --members");
    streams("--reset-offsets --to-earliest --dry-run --all-input-topics --group counter");
    streams("--reset-offsets --to-earliest --execute --input-topic texts --group counter");
    streams("--describe --group counter");
    streams("--delete-offsets --input-topic texts --group counter");
    streams("--describe --group nobody");
  }

  private void listGroups() {
    recorder.run(
        ApacheCliTool.CONSOLE_CONSUMER,
        "--topic texts --from-beginning --max-messages 1 --group classic");
    recorder.run(
        ApacheCliTool.CONSOLE_CONSUMER,
        "--topic texts --from-beginning --max-messages 1 --group assigned"
            + " --consumer-property group.protocol=consumer");
    recorder.run(
        CONFIGS,
        "--entity-type groups --entity-name s --alter --add-config"
            + " share.auto.offset.reset=earliest");
    recorder.run(
        CONSOLE_SHARE_CONSUMER, "--topic texts --group s --max-messages 1 --timeout-ms 20000");
    groups("");
    groups(" --consumer");
    groups(" --share");
    groups(" --streams");
    groups(" --group-type classic");
    groups(" --group-type none");
    groups(" --protocol consumer");
    groups(" --protocol none");
    streams("--delete --group counter --delete-all-internal-topics");
    groups(" --streams");
    recorder.run(ApacheCliTool.CONSUMER_GROUPS, "--delete --group classic");
    recorder.run(ApacheCliTool.CONSUMER_GROUPS, "--delete --group assigned");
    recorder.run(TOPICS, "--list");
  }

  /**
   * Updates transaction.version with kafka-features.sh. It is the only feature of Kafka 4.4.0 that
   * applies in ZooKeeper mode. Error messages are not compared here, because Castellan uses the
   * wording of Kafka 3.9.2; {@link KafkaConfigsCliTestCases} compares them with that release.
   */
  private void updateFeatures() {
    String level = "transaction.version SupportedMinVersion: 0 SupportedMaxVersion: 2";
    String outcome = "^Could not \\w+ \\S+ to \\d+|\\S+ was \\w+ to \\d+";
    recorder.run(FEATURES, "describe", level);
    recorder.run(FEATURES, "upgrade --feature transaction.version=2");
    recorder.run(FEATURES, "describe", level + " FinalizedVersionLevel: \\d");
    recorder.run(FEATURES, "upgrade --feature transaction.version=9", outcome);
    recorder.run(FEATURES, "upgrade --feature no.such.feature=1", outcome);
    recorder.run(FEATURES, "downgrade --feature transaction.version=1");
    recorder.run(FEATURES, "downgrade --feature transaction.version=2", outcome);
    recorder.run(FEATURES, "describe", level + " FinalizedVersionLevel: \\d");
    recorder.run(FEATURES, "disable --feature transaction.version");
    recorder.run(FEATURES, "downgrade --feature no.such.feature=0", outcome);
    recorder.run(FEATURES, "upgrade --feature transaction.version=2 --dry-run");
  }

  /** Lists the groups and sorts the output, whose row order is arbitrary. */
  private void groups(String filter) {
    recorder.runSorted(GROUPS, "--list" + filter);
  }

  private void streams(String options) {
    recorder.runSorted(STREAMS_GROUPS, options);
  }
}
