package io.castellan.server.kafka.logcluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.TopicConfigValidator;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.MetadataStore;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.AdminResult;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Changes topics with the broker's authority: in the store, or by asking the controller. */
final class TopicAdmin {
  private static final int TIMEOUT_MS = 30_000;

  /**
   * What a private topic needs whatever the broker's defaults are. Segments can be deleted at once,
   * because a reader holds a reference that keeps the file open.
   */
  private static final Map<String, String> PRIVATE_CONFIG =
      Map.of(
          "cleanup.policy", "delete",
          "compression.type", "producer",
          "file.delete.delay.ms", "0",
          "max.message.bytes", Integer.toString(LogCluster.MAX_BATCH_BYTES),
          "retention.bytes", "-1",
          "retention.ms", "-1",
          "unclean.leader.election.enable", "false");

  private final BrokerConfig brokerConfig;
  private final MetadataCache metadata;
  private final MetadataStore store;
  private final IntFunction<KafkaSender> clients;

  TopicAdmin(
      BrokerConfig brokerConfig,
      MetadataCache metadata,
      MetadataStore store,
      IntFunction<KafkaSender> clients) {
    this.brokerConfig = brokerConfig;
    this.metadata = metadata;
    this.store = store;
    this.clients = clients;
  }

  CompletableFuture<Boolean> create(
      String topic, List<List<Integer>> replicas, Map<String, String> config) {
    Map<Integer, List<Integer>> assignments = new TreeMap<>();
    replicas.forEach(brokers -> assignments.put(assignments.size(), brokers));
    Map<String, @Nullable String> merged = new TreeMap<>();
    if (LogCluster.isPrivate(topic)) {
      merged.putAll(PRIVATE_CONFIG);
    }
    merged.putAll(config);
    int unset = ValidatedNewTopic.DEFAULT;
    return create(new ValidatedNewTopic.Spec(topic, unset, unset, assignments, merged));
  }

  CompletableFuture<Boolean> create(ValidatedNewTopic.Spec spec) {
    String topic = spec.name();
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    Consumer<ErrorCode> done =
        error -> {
          if (error == ErrorCode.NONE || error == ErrorCode.TOPIC_ALREADY_EXISTS) {
            result.complete(error == ErrorCode.NONE);
          } else {
            result.completeExceptionally(failure("create", topic, error));
          }
        };
    try {
      ValidatedNewTopic valid = ValidatedNewTopic.validate(spec, metadata.image(), brokerConfig);
      if (LogCluster.isPrivate(topic)) {
        store.topics().createRegardless(topic, valid.replicas(), valid.config(), done);
      } else {
        store.topics().createTopic(topic, valid.replicas(), valid.config(), done);
      }
    } catch (InvalidAdminRequestException e) {
      if (e.error().code() == ErrorCode.TOPIC_ALREADY_EXISTS) {
        result.complete(false);
      } else {
        result.completeExceptionally(failure("create", topic, e.getMessage()));
      }
    }
    return result;
  }

  CompletableFuture<Void> delete(String topic, Uuid id) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    if (brokerConfig.topicCreation().deletable()) {
      store.topics().requestDeletion(topic, id, completing(result, "delete", topic));
    } else {
      result.completeExceptionally(failure("delete", topic, "delete.topic.enable is false"));
    }
    return result;
  }

  CompletableFuture<Void> configure(String topic, Map<String, String> changes) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    configure(topic, Map.copyOf(changes), result);
    return result;
  }

  private void configure(
      String topic, Map<String, String> changes, CompletableFuture<Void> result) {
    ConfigEntity entity = ConfigEntity.topic(topic);
    Consumer<ErrorCode> done = completing(result, "configure", topic);
    store
        .configs()
        .read(
            entity,
            (error, raw) -> {
              var stored =
                  new ConfigStore.VersionedConfig(
                      StoredConfigs.requested(raw.config()), raw.version());
              if (error != ErrorCode.NONE || stored.version() < 0) {
                done.accept(error == ErrorCode.NONE ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : error);
                return;
              }
              Map<String, String> config = new TreeMap<>(stored.config());
              changes.forEach(
                  (key, value) -> config.compute(key, (k, old) -> value.isEmpty() ? null : value));
              if (config.equals(stored.config())) {
                done.accept(ErrorCode.NONE);
                return;
              }
              try {
                TopicConfigValidator.validate(config, brokerConfig.settings());
                store
                    .configs()
                    .replace(entity, stored, config, () -> configure(topic, changes, result), done);
              } catch (InvalidAdminRequestException e) {
                result.completeExceptionally(failure("configure", topic, e.getMessage()));
              }
            });
  }

  CompletableFuture<Void> reassign(String topic, Map<Integer, List<Integer>> replicas) {
    Map<PartitionId, Optional<List<Integer>>> moves = new TreeMap<>();
    replicas.forEach((index, ids) -> moves.put(new PartitionId(topic, index), Optional.of(ids)));
    return askController("reassign", topic, PartitionCalls.reassign(moves, TIMEOUT_MS));
  }

  CompletableFuture<Void> electPreferred(String topic, List<Integer> partitions) {
    var ids = partitions.stream().map(index -> new PartitionId(topic, index)).toList();
    return askController(
        "elect the leaders of", topic, PartitionCalls.electPreferred(ids, TIMEOUT_MS));
  }

  private static ErrorCode firstError(AdminResult<Map<PartitionId, AdminError>> result) {
    return result.value().values().stream()
        .map(e ->
            e.ignoring(ErrorCode.ELECTION_NOT_NEEDED, ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE))
        .reduce(result.error(), AdminError::or)
        .code();
  }

  private CompletableFuture<Void> askController(
      String action, String topic, KafkaCall<?, AdminResult<Map<PartitionId, AdminError>>> call) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    KafkaSender controller = clients.apply(metadata.image().controllerId());
    var _ =
        controller
            .send(call.map(TopicAdmin::firstError))
            .whenComplete((error, failure) -> {
              controller.close();
              if (failure == null) {
                completing(result, action, topic).accept(error);
              } else {
                result.completeExceptionally(failure(action, topic, failure.getMessage()));
              }
            });
    return result;
  }

  private static Consumer<ErrorCode> completing(
      CompletableFuture<Void> result, String action, String topic) {
    return error -> {
      if (error == ErrorCode.NONE) {
        result.complete(null);
      } else {
        result.completeExceptionally(failure(action, topic, error));
      }
    };
  }

  private static IOException failure(String action, String topic, @Nullable Object reason) {
    return new IOException("Cannot " + action + " topic '" + topic + "': " + reason);
  }
}
