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
import io.castellan.compat.harness.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the commands that only the Kafka 4.x tools have, for share groups, streams groups and client
 * metrics.
 */
final class Kafka4CliScenario {
  private final KafkaCliTranscriptRecorder session;
  private final Path directory;

  private Kafka4CliScenario(KafkaCliTranscriptRecorder session, Path directory) {
    this.session = session;
    this.directory = directory;
  }

  /**
   * Runs all commands of the scenario.
   *
   * @param directory an empty directory for temporary files
   */
  static void run(KafkaCliTranscriptRecorder session, Path directory) {
    Kafka4CliScenario script = new Kafka4CliScenario(session, directory);
    manageClientMetrics(session);
    script.alterGroupConfigs();
    script.manageShareGroups();
    script.manageStreamsGroups();
    script.listGroups();
    script.updateFeatures();
  }

  /**
   * Runs kafka-client-metrics, which exists since 3.7 but which Apache brokers do not support in
   * ZooKeeper mode.
   */
  static void manageClientMetrics(KafkaCliTranscriptRecorder session) {
    session.run(CLIENT_METRICS, "--list");
    session.run(
        CLIENT_METRICS,
        "--alter --name m --interval 30000 --metrics org.apache.kafka.producer."
            + " --match client_id=app-.*,client_software_name=apache-kafka-java");
    session.run(CLIENT_METRICS, "--describe --name m");
    session.run(CLIENT_METRICS, "--alter --name m --interval 50");
    session.run(CLIENT_METRICS, "--alter --name m --match client_name=app");
    session.run(CLIENT_METRICS, "--alter --name m --match client_id=([");
    session.run(CLIENT_METRICS, "--alter --name m --interval= --metrics=");
    session.run(CLIENT_METRICS, "--describe");
    session.run(CLIENT_METRICS, "--describe --name nobody");
    String entity = "--entity-type client-metrics --entity-name m";
    session.run(CONFIGS, entity + " --describe");
    session.run(CONFIGS, entity + " --alter --add-config interval.ms=60000");
    session.run(CONFIGS, entity + " --alter --add-config no.such.key=1");
    session.run(CONFIGS, "--entity-type client-metrics --describe");
    session.run(CLIENT_METRICS, "--list");
    session.run(CLIENT_METRICS, "--delete --name m");
    session.run(CLIENT_METRICS, "--delete --name nobody");
    session.run(CLIENT_METRICS, "--list");
  }

  private void alterGroupConfigs() {
    String entity = "--entity-type groups --entity-name g";
    session.run(CONFIGS, entity + " --describe");
    session.run(
        CONFIGS,
        entity
            + " --alter --add-config"
            + " consumer.session.timeout.ms=50000,share.record.lock.duration.ms=20000");
    session.run(CONFIGS, entity + " --describe");
    session.run(CONFIGS, entity + " --alter --add-config consumer.session.timeout.ms=1");
    session.run(CONFIGS, entity + " --alter --add-config consumer.session.timeout.ms=soon");
    session.run(CONFIGS, entity + " --alter --add-config no.such.key=1");
    session.run(CONFIGS, entity + " --alter --add-config share.auto.offset.reset=never");
    session.run(CONFIGS, "--entity-type groups --describe");
    session.run(
        CONFIGS,
        entity
            + " --alter --delete-config consumer.session.timeout.ms,share.record.lock.duration.ms");
    session.run(CONFIGS, entity + " --describe");
  }

  private void manageShareGroups() {
    session.run(TOPICS, "--create --topic shared --partitions 1");
    session.run(
        CONFIGS,
        "--entity-type groups --entity-name s --alter --add-config"
            + " share.auto.offset.reset=earliest");
    session.produce(List.of("one", "two", "three"), "--bootstrap-server", "--topic shared");
    try (ApacheCliToolRunner consumer = new ApacheCliToolRunner(session.release())) {
      CompletableFuture<CliToolResult> member =
          CompletableFuture.supplyAsync(
              () ->
                  consumer.run(
                      CONSOLE_SHARE_CONSUMER,
                      ("--group s --topic shared --max-messages 4 --bootstrap-server "
                              + session.bootstrap())
                          .split(" ", -1)));
      session.await(SHARE_GROUPS, "--describe --group s", "shared +0 +\\d+ +0");
      session.run(SHARE_GROUPS, "--list --state");
      session.run(SHARE_GROUPS, "--describe --group s");
      session.run(SHARE_GROUPS, "--describe --group s --verbose");
      session.run(SHARE_GROUPS, "--describe --group s --state");
      // The epochs are not compared, because at this point Apache Kafka has bumped its epoch once
      // more than Castellan.
      session.run(
          SHARE_GROUPS, "--describe --group s --state --verbose", "(?m)^s \\S+ \\S+ Stable");
      session.run(SHARE_GROUPS, "--describe --group s --members");
      session.run(SHARE_GROUPS, "--describe --group s --members --verbose", "shared:0");
      session.run(SHARE_GROUPS, "--reset-offsets --to-earliest --execute --all-topics --group s");
      session.run(SHARE_GROUPS, "--delete-offsets --topic shared --group s");
      session.run(SHARE_GROUPS, "--delete --group s");
      session.produce(List.of("four"), "--bootstrap-server", "--topic shared");
      member.join();
    }
    session.run(SHARE_GROUPS, "--describe --group s --members");
    session.run(SHARE_GROUPS, "--reset-offsets --to-earliest --dry-run --all-topics --group s");
    session.run(SHARE_GROUPS, "--reset-offsets --to-earliest --execute --topic shared --group s");
    session.run(SHARE_GROUPS, "--reset-offsets --to-latest --execute --topic no --group s");
    session.run(SHARE_GROUPS, "--describe --group s");
    session.run(SHARE_GROUPS, "--describe --group nobody");
    session.run(SHARE_GROUPS, "--delete-offsets --topic shared --group s");
    session.run(SHARE_GROUPS, "--delete-offsets --topic no --group s");
    session.run(SHARE_GROUPS, "--describe --all-groups");
    session.run(SHARE_GROUPS, "--delete --group s --group nobody");
    session.run(SHARE_GROUPS, "--list");
  }

  private void manageStreamsGroups() {
    session.run(TOPICS, "--create --topic texts --partitions 2");
    session.run(TOPICS, "--create --topic counts --partitions 2");
    session.produce(
        List.of("key:one two"),
        "--bootstrap-server",
        "--topic texts --property parse.key=true --property key.separator=:");
    Path configFile =
        ApacheServerLauncher.write(
            directory.resolve("application.properties"),
            List.of(
                "application.id=counter",
                "bootstrap.servers=" + session.bootstrap(),
                "group.protocol=streams",
                "replication.factor=1",
                "commit.interval.ms=100",
                "state.dir=" + directory.resolve("state")));
    try (ServerProcess application =
        ApacheServerLauncher.startProgram(
            ApacheRelease.STREAMS_4_4_0,
            WordCountStreamsApp.class,
            List.of("texts", "counts", configFile.toString()),
            directory)) {
      session.await(STREAMS_GROUPS, "--describe --group counter", "(counter .* 0\\s+){4}");
      session.run(STREAMS_GROUPS, "--list --state");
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
    session.run(
        ApacheCliTool.CONSOLE_CONSUMER,
        "--topic texts --from-beginning --max-messages 1 --group classic");
    session.run(
        ApacheCliTool.CONSOLE_CONSUMER,
        "--topic texts --from-beginning --max-messages 1 --group assigned"
            + " --consumer-property group.protocol=consumer");
    session.run(
        CONFIGS,
        "--entity-type groups --entity-name s --alter --add-config"
            + " share.auto.offset.reset=earliest");
    session.run(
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
    session.run(ApacheCliTool.CONSUMER_GROUPS, "--delete --group classic");
    session.run(ApacheCliTool.CONSUMER_GROUPS, "--delete --group assigned");
    session.run(TOPICS, "--list");
  }

  /**
   * Updates transaction.version, the only 4.4.0 feature that applies in ZooKeeper mode. Error
   * messages follow 3.9.2 and are compared in {@link ConfigsCliScenario}.
   */
  private void updateFeatures() {
    String level = "transaction.version SupportedMinVersion: 0 SupportedMaxVersion: 2";
    String outcome = "^Could not \\w+ \\S+ to \\d+|\\S+ was \\w+ to \\d+";
    session.run(FEATURES, "describe", level);
    session.run(FEATURES, "upgrade --feature transaction.version=2");
    session.run(FEATURES, "describe", level + " FinalizedVersionLevel: \\d");
    session.run(FEATURES, "upgrade --feature transaction.version=9", outcome);
    session.run(FEATURES, "upgrade --feature no.such.feature=1", outcome);
    session.run(FEATURES, "downgrade --feature transaction.version=1");
    session.run(FEATURES, "downgrade --feature transaction.version=2", outcome);
    session.run(FEATURES, "describe", level + " FinalizedVersionLevel: \\d");
    session.run(FEATURES, "disable --feature transaction.version");
    session.run(FEATURES, "downgrade --feature no.such.feature=0", outcome);
    session.run(FEATURES, "upgrade --feature transaction.version=2 --dry-run");
  }

  /** Lists the groups and sorts the output, whose row order is arbitrary. */
  private void groups(String filter) {
    session.runSorted(GROUPS, "--list" + filter);
  }

  private void streams(String options) {
    session.runSorted(STREAMS_GROUPS, options);
  }
}
