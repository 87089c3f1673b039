package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CONFIGS;
import static io.castellan.compat.harness.ApacheCliTool.FEATURES;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.harness.MetadataMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs valid and invalid kafka-configs commands for users, clients, IP addresses, brokers and
 * topics with one release's tool: through a broker, and through ZooKeeper if the tool still
 * supports that.
 */
final class KafkaConfigsCliTestCases {
  private final KafkaCliTranscriptRecorder recorder;
  private final String prefix;

  private KafkaConfigsCliTestCases(KafkaCliTranscriptRecorder recorder) {
    this.recorder = recorder;
    this.prefix = "a" + recorder.release().version().replace('.', '-');
  }

  /**
   * Runs all kafka-configs commands of this test script and records their output.
   *
   * @param providerDirectory a directory for the config provider's files
   */
  static void run(KafkaCliTranscriptRecorder recorder, Path providerDirectory) {
    KafkaConfigsCliTestCases scenario = new KafkaConfigsCliTestCases(recorder);
    scenario.alterClientQuotas();
    scenario.alterIpQuotas();
    scenario.alterBrokerConfigs();
    scenario.alterBrokerConfigsWithProvider(providerDirectory);
    if (MetadataMode.isZooKeeper()) {
      updateUnknownFeatures(recorder); // KraftFeaturesToolTest compares them with Apache Kafka 4.4.
    }
    scenario.alterTopicConfigs();
    if (!recorder.release().isAtLeast(3, 0) && MetadataMode.isZooKeeper()) {
      scenario.alterQuotasThroughZooKeeper();
    }
  }

  private void alterClientQuotas() {
    String user = "--entity-type users --entity-name " + prefix + "-alice";
    String client = " --entity-type clients --entity-name " + prefix + "-app";
    for (String entity :
        List.of(user, client.strip(), user + client, "--entity-type clients --entity-default")) {
      configs(
          entity
              + " --alter --add-config"
              + " producer_byte_rate=1000000,consumer_byte_rate=2000000,request_percentage=250.5");
      configs(entity + " --describe");
      configs(entity + " --alter --delete-config consumer_byte_rate,request_percentage");
      configs(entity + " --describe");
      configs(entity + " --alter --delete-config producer_byte_rate");
    }
    configs(user + " --alter --add-config controller_mutation_rate=7");
    configs(user + " --alter --add-config producer_byte_rate=lots");
    configs(user + " --alter --add-config no_such_rate=1");
    configs(user + " --alter --delete-config no_such_rate");
    configs(user + " --describe");
    configs(user + " --alter --delete-config controller_mutation_rate");
  }

  private void alterIpQuotas() {
    if (!recorder.release().isAtLeast(2, 8)) {
      return;
    }
    String address = "--entity-type ips --entity-name 10.1.2.3";
    configs(address + " --alter --add-config connection_creation_rate=1000");
    configs(address + " --describe");
    configs(address + " --alter --add-config producer_byte_rate=1000");
    configs(address + " --alter --delete-config connection_creation_rate");
    configs(address + " --describe");
    String host = "--entity-type ips --entity-name localhost";
    configs(host + " --alter --add-config connection_creation_rate=1000");
    configs(host + " --describe");
    configs(host + " --alter --delete-config connection_creation_rate");
    configs(host + " --describe");
  }

  private void alterBrokerConfigs() {
    for (String entity :
        List.of(
            "--entity-type brokers --entity-name 0", "--entity-type brokers --entity-default")) {
      configs(entity + " --alter --add-config log.retention.ms=7200000,max.connections=5000");
      configs(entity + " --describe");
      configs(entity + " --alter --add-config log.retention.ms=soon");
      configs(entity + " --alter --add-config log.dirs=/elsewhere");
      configs(entity + " --alter --delete-config log.retention.ms,max.connections");
      configs(entity + " --describe");
    }
    // Pass a broker id that is not a number. An unknown numeric broker id is not tested, because
    // the tool would retry for a minute.
    configs("--entity-type brokers --entity-name x --describe");
  }

  private void alterBrokerConfigsWithProvider(Path providerDirectory) {
    try {
      Files.writeString(providerDirectory.resolve("days"), "7200000");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    String entity = "--entity-type brokers --entity-default";
    configs(
        entity
            + " --alter --add-config config.providers=dir,config.providers.dir.class="
            + "org.apache.kafka.common.config.provider.DirectoryConfigProvider,"
            + "log.retention.ms=${dir:"
            + providerDirectory
            + ":days}");
    recorder.run(CONFIGS, entity + " --describe", "(?m)^ *log.retention.ms=.*$");
    String topic = prefix + "-kept";
    recorder.run(TOPICS, "--create --topic " + topic + " --partitions 1");
    recorder.run(
        CONFIGS,
        "--entity-type topics --entity-name " + topic + " --describe --all",
        "(?m)^ *retention.ms=\\S+");
    recorder.run(TOPICS, "--delete --topic " + topic);
    configs(
        entity
            + " --alter --delete-config"
            + " config.providers,config.providers.dir.class,log.retention.ms");
    configs(entity + " --describe");
  }

  static void updateUnknownFeatures(KafkaCliTranscriptRecorder recorder) {
    if (recorder.release().isAtLeast(3, 3)) {
      // Run kafka-features only from release 3.3 on, because earlier releases manage features
      // through ZooKeeper instead of a broker.
      recorder.run(FEATURES, "upgrade --feature no.such.feature=1");
      recorder.run(FEATURES, "downgrade --feature no.such.feature=1");
      recorder.run(FEATURES, "disable --feature no.such.feature");
    }
  }

  private void alterTopicConfigs() {
    String topic = prefix + "-topic";
    recorder.run(TOPICS, "--create --topic " + topic + " --partitions 1");
    String entity = "--entity-type topics --entity-name " + topic;
    configs(entity + " --alter --add-config cleanup.policy=compact,min.compaction.lag.ms=5");
    // Kafka 4 dropped three keys, and changed the default of a fourth. Castellan keeps 3.9's.
    String changed = " *message\\.(downconversion|format|timestamp\\.(difference|after))\\..*";
    recorder.runSorted(
        CONFIGS,
        entity + " --describe --all",
        line -> MetadataMode.isZooKeeper() || !line.matches(changed));
    configs(entity + " --alter --add-config min.compaction.lag.ms=7,max.compaction.lag.ms=6");
    configs(entity + " --alter --add-config no.such.key=7");
    configs(entity + " --alter --delete-config no.such.key");
    configs(entity + " --alter --delete-config cleanup.policy,min.compaction.lag.ms");
    configs(entity + " --describe");
    recorder.run(TOPICS, "--delete --topic " + topic);
  }

  private void alterQuotasThroughZooKeeper() {
    String user = "--entity-type users --entity-name " + prefix + "-bob";
    recorder.runOnZooKeeper(
        CONFIGS, user + " --alter --add-config producer_byte_rate=1000,consumer_byte_rate=2000");
    recorder.runOnZooKeeper(CONFIGS, user + " --describe");
    configs(user + " --describe");
    recorder.runOnZooKeeper(
        CONFIGS, user + " --alter --delete-config producer_byte_rate,consumer_byte_rate");
    configs(user + " --describe");
  }

  private void configs(String options) {
    recorder.run(CONFIGS, options);
  }
}
