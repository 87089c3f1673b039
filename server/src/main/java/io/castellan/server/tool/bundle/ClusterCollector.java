package io.castellan.server.tool.bundle;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.ConfigSecrets;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.ops.ApiJson;
import io.castellan.server.ops.health.BrokerHealth;
import io.castellan.server.ops.health.EnsembleHealth;
import io.castellan.server.ops.health.HealthCheck;
import io.castellan.server.ops.health.HealthReport;
import io.castellan.server.ops.health.HealthTarget;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Adds what a client can find out about a cluster. It reads neither records nor credentials. */
record ClusterCollector(BundleArchive archive, Redactor redactor, ClusterClient cluster) {
  private static final int TOPICS_PER_REQUEST = 500;

  void add(HealthTarget target) throws IOException, InterruptedException {
    HealthReport health = archive.attempt("cluster", () -> HealthCheck.run(target, null, Set.of()));
    if (health == null) {
      return;
    }
    archive.write("cluster/health.json", ApiJson.write(health));
    health
        .notChecked()
        .forEach(gap -> archive.missing("cluster/health.json", gap.what() + ". " + gap.reason()));
    if (health.brokers().isEmpty()) {
      archive.missing("cluster", "no broker responds, so there is no metadata");
      return;
    }
    archive.add("cluster/metadata.json", () -> ApiJson.write(cluster.allMetadata()));
    archive.add("cluster/topic-configs.txt", this::topicConfigs);
    for (BrokerHealth broker : health.brokers()) {
      int id = broker.id();
      String name = "cluster/broker-" + id;
      if (broker.status() != BrokerHealth.Status.UP) {
        archive.missing(name, "the broker does not respond");
        continue;
      }
      archive.add(
          name + "/config.properties",
          () ->
              settings(
                  cluster
                      .send(id, ConfigCalls.describe(ConfigTarget.broker(id), null))
                      .orThrow("describe the config")
                      .entries()));
      archive.add(
          name + "/api-versions.json",
          () -> ApiJson.write(cluster.send(id, BlockingKafkaClient.apiVersions("castellan"))));
      archive.add(
          name + "/groups.json",
          () -> ApiJson.write(cluster.send(id, GroupCalls.list(id)).orThrow("list the groups")));
      archive.add(
          name + "/log-dirs.json",
          () -> {
            var response = cluster.send(id, PartitionCalls.logDirs(null));
            ClusterException.check(response.errorCode(), null, "describe the log directories");
            return ApiJson.write(response.results());
          });
    }
    EnsembleHealth ensemble = health.ensemble();
    if (ensemble != null && ensemble.type() == EnsembleHealth.Type.KRAFT && ensemble.hasQuorum()) {
      archive.add(
          "cluster/quorum.json",
          () -> ApiJson.write(cluster.sendToAnyBroker(MetadataCalls.quorum())));
    }
  }

  private String topicConfigs() {
    List<String> topics =
        cluster.allMetadata().topics().stream()
            .map(topic -> String.valueOf(topic.name()))
            .sorted()
            .toList();
    StringBuilder text = new StringBuilder();
    for (int from = 0; from < topics.size(); from += TOPICS_PER_REQUEST) {
      for (DescribedConfig config :
          cluster.sendToAnyBroker(
              ConfigCalls.describeTopics(
                  topics.subList(from, Math.min(topics.size(), from + TOPICS_PER_REQUEST)),
                  null))) {
        config
            .error()
            .ignoring(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
            .check("describe " + config.target());
        text.append("# ").append(config.target()).append('\n').append(settings(config.own()));
      }
    }
    return text.toString();
  }

  private String settings(List<DescribedConfig.Entry> entries) {
    Map<String, String> values = new HashMap<>();
    for (DescribedConfig.Entry entry : entries) {
      if (entry.source() != ConfigSource.DEFAULT) {
        values.put(
            entry.name(),
            entry.sensitive() ? Redactor.HIDDEN : requireNonNullElse(entry.value(), ""));
      }
    }
    return redactor.settings(values, ConfigSecrets::isPublic);
  }
}
