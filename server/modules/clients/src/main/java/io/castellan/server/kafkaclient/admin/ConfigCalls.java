package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterConfigsResource;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import io.castellan.kafka.protocol.message.ListConfigResources;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The calls that read and change configs. Those for one broker's config go to that broker. */
public final class ConfigCalls {
  private static final byte SET = 0;
  private static final byte DELETE = 1;
  private static final int DOCUMENTATION_VERSION = 3;

  private ConfigCalls() {}

  /** Describes some keys or, for null, all. */
  public static KafkaCall<?, DescribedConfig> describe(
      ConfigTarget target, @Nullable List<String> keys) {
    return describeAll(target.type(), List.of(target.name()), keys, false).map(all -> all.get(0));
  }

  /** Describes all keys, with their documentation if the broker has it. */
  public static KafkaCall<?, DescribedConfig> document(ConfigTarget target) {
    return describeAll(target.type(), List.of(target.name()), null, true).map(all -> all.get(0));
  }

  public static KafkaCall<?, List<DescribedConfig>> describeTopics(
      Collection<String> topics, @Nullable List<String> keys) {
    return describeAll(ConfigTarget.Type.TOPIC, topics, keys, false);
  }

  public static KafkaCall<?, List<DescribedConfig>> describeGroups(Collection<String> ids) {
    return describeAll(ConfigTarget.Type.GROUP, ids, null, false);
  }

  /** Lists the groups that have a config, which needs Kafka 4.1 (KIP-1142). */
  public static KafkaCall<?, AdminResult<List<String>>> configuredGroups() {
    var request = new ListConfigResources.Request(List.of(ConfigTarget.Type.GROUP.code()));
    return KafkaCall.of(request, ListConfigResources.Response.class)
        .since(1)
        .map(response ->
            AdminResult.of(
                response.configResources().stream().map(each -> each.resourceName()).toList(),
                response.errorCode(),
                null));
  }

  public static KafkaCall<?, AdminError> alter(ConfigTarget target, List<ConfigEdit> edits) {
    return alterAll(target.type(), Map.of(target.name(), edits), false).map(AdminError::first);
  }

  public static KafkaCall<?, Map<String, AdminError>> alterTopics(
      Map<String, List<ConfigEdit>> edits, boolean validateOnly) {
    return alterAll(ConfigTarget.Type.TOPIC, edits, validateOnly);
  }

  /** Returns edits as the operations of IncrementalAlterConfigs. */
  public static List<AlterableConfig> operations(List<ConfigEdit> edits) {
    return edits.stream()
        .map(e -> new AlterableConfig(e.key(), e.value() == null ? DELETE : SET, e.value()))
        .toList();
  }

  /** Replaces a resource's whole config, which is the only way before Kafka 2.3 (KIP-339). */
  static KafkaCall<?, AdminError> replace(ConfigTarget target, Map<String, String> config) {
    List<AlterConfigs.Request.AlterableConfig> entries = new ArrayList<>();
    config.forEach((k, v) -> entries.add(new AlterConfigs.Request.AlterableConfig(k, v)));
    var resource = new AlterConfigs.Request.Resource(target.type().code(), target.name(), entries);
    return KafkaCall.of(
            new AlterConfigs.Request(List.of(resource), false), AlterConfigs.Response.class)
        .map(response ->
            AdminError.only(
                response.responses(),
                each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }

  private static KafkaCall<?, Map<String, AdminError>> alterAll(
      ConfigTarget.Type type, Map<String, List<ConfigEdit>> edits, boolean validateOnly) {
    List<AlterConfigsResource> resources = new ArrayList<>();
    edits.forEach(
        (name, own) -> resources.add(new AlterConfigsResource(type.code(), name, operations(own))));
    var request = new IncrementalAlterConfigs.Request(resources, validateOnly);
    return KafkaCall.of(request, IncrementalAlterConfigs.Response.class)
        .map(response ->
            AdminError.byKey(
                edits.keySet(),
                response.responses(),
                each -> each.resourceName(),
                each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }

  private static KafkaCall<?, List<DescribedConfig>> describeAll(
      ConfigTarget.Type type,
      Collection<String> names,
      @Nullable List<String> keys,
      boolean documented) {
    var resources =
        names.stream()
            .map(name -> new DescribeConfigs.Request.Resource(type.code(), name, keys))
            .toList();
    return KafkaCall.byVersion(
            version ->
                new DescribeConfigs.Request(
                    resources, false, documented && version >= DOCUMENTATION_VERSION),
            DescribeConfigs.Response.class)
        .map(response -> response.results().stream().map(each -> config(type, each)).toList());
  }

  private static DescribedConfig config(
      ConfigTarget.Type type, DescribeConfigs.Response.Result result) {
    List<DescribedConfig.Entry> entries = new ArrayList<>();
    for (var each : result.configs()) {
      entries.add(
          new DescribedConfig.Entry(
              each.name(),
              each.value(),
              source(type, each),
              each.readOnly(),
              each.isSensitive(),
              each.documentation()));
    }
    return new DescribedConfig(
        new ConfigTarget(type, result.resourceName()),
        entries,
        AdminError.of(result.errorCode(), result.errorMessage()));
  }

  private static ConfigSource source(
      ConfigTarget.Type type, DescribeConfigs.Response.ResourceResult entry) {
    if (entry.configSource() < 0 && !entry.isDefault()) { // Before Kafka 1.1 (KIP-226).
      return type == ConfigTarget.Type.TOPIC ? ConfigSource.TOPIC : ConfigSource.STATIC_BROKER;
    }
    for (ConfigSource source : ConfigSource.values()) {
      if (source.code() == entry.configSource()) {
        return source;
      }
    }
    return ConfigSource.DEFAULT;
  }
}
