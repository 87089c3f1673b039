package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterConfigsResource;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds requests that read or change selected config keys of many topics or brokers at once. */
public final class BulkConfigRequests {
  public static final byte TOPIC = 2;
  public static final byte BROKER = 4;

  private static final byte SET = 0;
  private static final byte DELETE = 1;

  private BulkConfigRequests() {}

  public static KafkaCall<?, DescribeConfigs.Response> describeBroker(int id, List<String> keys) {
    return describe(BROKER, List.of(Integer.toString(id)), keys);
  }

  public static KafkaCall<?, DescribeConfigs.Response> describe(
      byte type, List<String> names, @Nullable List<String> keys) {
    List<DescribeConfigs.Request.Resource> resources =
        names.stream().map(name -> new DescribeConfigs.Request.Resource(type, name, keys)).toList();
    return KafkaCall.of(
            new DescribeConfigs.Request(resources, false, false), DescribeConfigs.Response.class)
        .since(1);
  }

  /**
   * Builds an IncrementalAlterConfigs request that updates the same config keys on several topics
   * or brokers.
   *
   * @param values one value for each key, by resource name; an empty value deletes the key
   */
  public static KafkaCall<?, IncrementalAlterConfigs.Response> alter(
      byte type, List<String> keys, Map<String, List<String>> values) {
    return alter(type, keys, values, false);
  }

  public static KafkaCall<?, IncrementalAlterConfigs.Response> alter(
      byte type, List<String> keys, Map<String, List<String>> values, boolean validateOnly) {
    List<AlterConfigsResource> resources = new ArrayList<>();
    values.forEach(
        (name, row) -> {
          List<AlterableConfig> changes = new ArrayList<>();
          for (int i = 0; i < keys.size(); i++) {
            changes.add(
                row.get(i).isEmpty()
                    ? new AlterableConfig(keys.get(i), DELETE, null)
                    : new AlterableConfig(keys.get(i), SET, row.get(i)));
          }
          resources.add(new AlterConfigsResource(type, name, changes));
        });
    return KafkaCall.of(
        new IncrementalAlterConfigs.Request(resources, validateOnly),
        IncrementalAlterConfigs.Response.class);
  }
}
