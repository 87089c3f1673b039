package io.castellan.compat.kafka;

import static io.castellan.compat.harness.ApacheCliTool.CONFIGS;
import static io.castellan.compat.harness.ApacheCliTool.CONSOLE_CONSUMER;
import static io.castellan.compat.harness.ApacheCliTool.CONSUMER_GROUPS;
import static io.castellan.compat.harness.ApacheCliTool.CONSUMER_PERF;
import static io.castellan.compat.harness.ApacheCliTool.GET_OFFSETS;
import static io.castellan.compat.harness.ApacheCliTool.PRODUCER_PERF;
import static io.castellan.compat.harness.ApacheCliTool.TOPICS;

import io.castellan.compat.harness.MetadataMode;
import io.castellan.testing.EveryBroker;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Runs one Kafka release's command-line tools against a single broker, with valid and invalid
 * arguments. It covers the topic, consumer group and config tools, the console producer and
 * consumer, and the performance tools.
 */
final class BasicKafkaCliTestCases {
  private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

  private final KafkaCliTranscriptRecorder recorder;
  private final String brokerOption;
  private final String prefix;
  private final EveryBroker broker;

  private BasicKafkaCliTestCases(KafkaCliTranscriptRecorder recorder) {
    this.recorder = recorder;
    broker = EveryBroker.of(recorder.bootstrap());
    // Pass --broker-list to the console producer and GetOffsetShell of releases before 3.0, and
    // --bootstrap-server to later ones.
    brokerOption = recorder.release().isAtLeast(3, 0) ? "--bootstrap-server" : "--broker-list";
    prefix = "v" + recorder.release().version().replace('.', '-');
  }

  /**
   * Runs the Kafka command-line tools to manage topics and configs, produce and consume, and
   * records their output.
   */
  static void run(KafkaCliTranscriptRecorder recorder) {
    BasicKafkaCliTestCases scenario = new BasicKafkaCliTestCases(recorder);
    scenario.manageTopics();
    if (!recorder.release().isAtLeast(3, 0) && MetadataMode.isZooKeeper()) {
      scenario.manageTopicsOnZooKeeper();
    }
    scenario.produceAndConsumeEveryCodec();
    scenario.consumeAsAGroup();
    scenario.manageConfigs();
    scenario.runPerfTools();
    scenario.deleteTopics();
  }

  private void manageTopics() {
    String topic = prefix + "-managed";
    recorder.run(
        TOPICS, "--create --topic " + topic + " --partitions 2 --config retention.ms=3600000");
    broker.awaitTopic(topic);
    recorder.run(TOPICS, "--create --topic " + topic);
    recorder.run(TOPICS, "--create --if-not-exists --topic " + topic);
    recorder.run(TOPICS, "--create --topic " + topic + "2 --replication-factor 3 --partitions 1");
    recorder.run(TOPICS, "--create --topic bad/name");
    recorder.run(TOPICS, "--create --topic " + topic + "3 --config no.such.key=1");
    recorder.run(TOPICS, "--describe --topic " + topic);
    recorder.run(TOPICS, "--alter --topic " + topic + " --partitions 4");
    awaitPartitions(topic, 4);
    recorder.run(TOPICS, "--alter --topic " + topic + " --partitions 1");
    recorder.run(TOPICS, "--describe --topic " + topic);
    recorder.run(TOPICS, "--describe --topic " + prefix + "-missing");
    recorder.list(TOPICS, prefix);
  }

  /**
   * Manages a topic with {@code --zookeeper}. The tool then writes the znodes directly, and the
   * broker must react to those changes.
   */
  private void manageTopicsOnZooKeeper() {
    String topic = prefix + "-on-zookeeper";
    recorder.runOnZooKeeper(
        TOPICS, "--create --topic " + topic + " --partitions 2 --replication-factor 1");
    broker.awaitTopic(topic);
    recorder.runOnZooKeeper(
        TOPICS, "--create --topic " + topic + " --partitions 2 --replication-factor 1");
    recorder.runOnZooKeeper(TOPICS, "--describe --topic " + topic);
    recorder.runOnZooKeeper(TOPICS, "--alter --topic " + topic + " --partitions 3");
    awaitPartitions(topic, 3);
    recorder.produce(List.of("one", "two"), brokerOption, "--topic " + topic);
    recorder.run(
        CONSOLE_CONSUMER,
        "--topic " + topic + " --from-beginning --max-messages 2 --timeout-ms 20000");
    String entity = "--entity-type topics --entity-name " + topic;
    recorder.runOnZooKeeper(CONFIGS, entity + " --alter --add-config retention.ms=7200000");
    awaitConfig(topic, "retention.ms", "7200000");
    recorder.runOnZooKeeper(CONFIGS, entity + " --describe");
    recorder.run(TOPICS, "--describe --topic " + topic);
    recorder.runOnZooKeeper(TOPICS, "--delete --topic " + topic);
    broker.awaitNoTopic(topic);
  }

  private void produceAndConsumeEveryCodec() {
    String topic = prefix + "-records";
    recorder.run(TOPICS, "--create --topic " + topic + " --partitions 1");
    broker.awaitTopic(topic);
    for (String codec : CODECS) {
      List<String> lines =
          IntStream.range(0, 20)
              .mapToObj(i -> headers() + "key-" + i + ":" + codec + " value " + i)
              .toList();
      recorder.produce(
          lines,
          brokerOption,
          "--topic "
              + topic
              + " --compression-codec "
              + codec
              + " --property parse.key=true --property key.separator=:"
              + (hasHeaders() ? " --property parse.headers=true" : ""));
    }
    recorder.run(
        CONSOLE_CONSUMER,
        "--topic "
            + topic
            + " --from-beginning --timeout-ms 20000 --max-messages "
            + 20 * CODECS.size()
            + " --property print.key=true --property print.timestamp=true --property"
            + " print.partition=true --property print.offset=true --property print.headers=true");
    recorder.run(
        CONSOLE_CONSUMER,
        "--topic " + topic + " --partition 0 --offset 42 --max-messages 3 --timeout-ms 20000");
    recorder.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time -1");
    recorder.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time -2");
    recorder.runWith(brokerOption, GET_OFFSETS, "--topic " + topic + " --time 1");
  }

  private void awaitPartitions(String topic, int count) {
    broker.awaitPartitions(topic, count + " partitions", all -> all.size() == count);
    broker.awaitTopic(topic);
  }

  private void awaitConfig(String topic, String key, String value) {
    broker.awaitConfig(new ConfigResource(ConfigResource.Type.TOPIC, topic), key, value);
  }

  private boolean hasHeaders() {
    return recorder.release().isAtLeast(3, 2);
  }

  private String headers() {
    return hasHeaders() ? "h1:v1,h2:v2\t" : "";
  }

  private void consumeAsAGroup() {
    String topic = prefix + "-records";
    String group = prefix + "-group";
    recorder.run(
        CONSOLE_CONSUMER,
        "--topic "
            + topic
            + " --group "
            + group
            + " --from-beginning --max-messages 30 --timeout-ms 20000");
    recorder.run(
        CONSOLE_CONSUMER,
        "--topic " + topic + " --group " + group + " --max-messages 10 --timeout-ms 20000");
    recorder.list(CONSUMER_GROUPS, prefix);
    recorder.run(CONSUMER_GROUPS, "--describe --group " + group);
    recorder.run(CONSUMER_GROUPS, "--describe --state --group " + group);
    recorder.run(CONSUMER_GROUPS, "--describe --members --group " + group);
    if (!recorder.release().isAtLeast(4, 0)) {
      // Describe a nonexistent group only with tools before 4.0. A 4.x tool reports it differently
      // when the broker supports DescribeGroups v6 (KIP-1043), which Apache Kafka 3.4.1 does not.
      recorder.run(CONSUMER_GROUPS, "--describe --group " + prefix + "-nobody");
    }
  }

  private void manageConfigs() {
    String entity = "--entity-type topics --entity-name " + prefix + "-records";
    recorder.run(CONFIGS, entity + " --describe");
    recorder.run(
        CONFIGS,
        entity + " --alter --add-config max.message.bytes=2000000,cleanup.policy=[compact,delete]");
    awaitConfig(prefix + "-records", "max.message.bytes", "2000000");
    recorder.run(CONFIGS, entity + " --describe");
    recorder.run(CONFIGS, entity + " --alter --add-config max.message.bytes=lots");
    recorder.run(CONFIGS, entity + " --alter --delete-config max.message.bytes");
    awaitConfig(prefix + "-records", "max.message.bytes", "1048588");
    recorder.run(CONFIGS, entity + " --describe");
    recorder.run(CONFIGS, "--entity-type topics --entity-name " + prefix + "-missing --describe");
  }

  private void runPerfTools() {
    String topic = " --topic " + prefix + "-measured";
    recorder.runPerfTool(
        PRODUCER_PERF,
        "--num-records 5000 --record-size 100 --throughput -1 --producer-props acks=1"
            + " bootstrap.servers=BROKER"
            + topic);
    recorder.runPerfTool(
        CONSUMER_PERF, "--bootstrap-server BROKER --messages 5000 --timeout 20000" + topic);
  }

  private void deleteTopics() {
    recorder.run(TOPICS, "--delete --topic " + prefix + "-managed");
    broker.awaitNoTopic(prefix + "-managed");
    recorder.run(TOPICS, "--delete --topic " + prefix + "-missing");
    recorder.list(TOPICS, prefix);
  }
}
