package io.castellan.server.kafka.kraft.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.ImageConfigs;
import io.castellan.server.kafka.kraft.image.ImageTopics;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.FeatureStore;
import io.castellan.server.kafka.store.MetadataStore;
import io.castellan.server.kafka.store.TokenStore;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.ScramCalls;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The metadata as a KRaft broker's components see it. They read the newest image, and their own
 * changes go to the controller under the broker's principal. Clients' changes are forwarded
 * instead, so the methods that only their handlers call report {@code NOT_CONTROLLER}.
 */
final class BrokerStore implements MetadataStore {

  private final Supplier<MetadataImage> image;
  private final BrokerChannels channels;
  private final AppliedOffset applied;
  private final Lane lane;
  private final Topics topics;
  private final Configs configs;
  private final ControllerOnly controllerOnly = new ControllerOnly();

  BrokerStore(
      Supplier<MetadataImage> image,
      BrokerChannels channels,
      AppliedOffset applied,
      Lane lane,
      Scope state) {
    this.image = image;
    this.channels = channels;
    this.applied = applied;
    this.lane = lane;
    this.topics = new Topics(state);
    this.configs = new Configs();
  }

  @Override
  public TopicStore topics() {
    return topics;
  }

  @Override
  public ImageConfigs configs() {
    return configs;
  }

  @Override
  public FeatureStore features() {
    return controllerOnly;
  }

  @Override
  public TokenStore tokens() {
    return controllerOnly;
  }

  @Override
  public AclStore acls() {
    return controllerOnly;
  }

  @Override
  public LegacyZkOffsetStorage offsets() {
    return LegacyZkOffsetStorage.NONE;
  }

  /** Tries to set a key of a broker's config, or to delete it if the value is empty. */
  CompletableFuture<?> setConfig(int broker, String key, String value, long timeoutMs) {
    var call =
        ConfigCalls.alter(ConfigTarget.broker(broker), List.of(ConfigEdit.setOrDelete(key, value)));
    CompletableFuture<Object> ended = new CompletableFuture<>();
    channels
        .admin()
        .send(call, error -> error.code().code(), timeoutMs, ended::complete, ended::complete);
    return ended;
  }

  private void send(
      ControllerChannel channel, KafkaCall<?, AdminError> call, Consumer<ErrorCode> done) {
    channel.send(
        call,
        error -> error.code().code(),
        BrokerChannels.TIMEOUT_MS,
        error -> applied.catchUp(() -> done.accept(error.code())),
        failure -> done.accept(failure.error()));
  }

  /** Returns the edits that turn one config of a topic or a broker into another. */
  static List<ConfigEdit> edits(
      ConfigEntity entity, Map<String, String> before, Map<String, String> after) {
    return EntityConfigs.records(entity, before, after).stream()
        .map(ConfigRecord.class::cast)
        .map(change -> new ConfigEdit(change.name(), change.value()))
        .toList();
  }

  private final class Topics extends ImageTopics {
    Topics(Scope state) {
      super(image, state);
    }

    @Override
    public void createTopic(
        String topic,
        SortedMap<Integer, List<Integer>> replicas,
        Map<String, String> config,
        Consumer<ErrorCode> done) {
      if (hasRoom(topic, replicas)) {
        createRegardless(topic, replicas, config, done);
      } else {
        lane.execute(() -> done.accept(ErrorCode.POLICY_VIOLATION));
      }
    }

    @Override
    public void createRegardless(
        String topic,
        SortedMap<Integer, List<Integer>> replicas,
        Map<String, String> config,
        Consumer<ErrorCode> done) {
      create(topic, -1, -1, replicas, config, done);
    }

    @Override
    public void createWithDefaults(
        String topic,
        int partitions,
        int replicationFactor,
        SortedMap<Integer, List<Integer>> replicas,
        Map<String, String> config,
        Consumer<ErrorCode> done) {
      if (hasRoom(topic, replicas)) {
        create(topic, partitions, replicationFactor, Map.of(), config, done);
      } else {
        lane.execute(() -> done.accept(ErrorCode.POLICY_VIOLATION));
      }
    }

    private void create(
        String topic,
        int partitions,
        int replicationFactor,
        Map<Integer, List<Integer>> replicas,
        Map<String, String> config,
        Consumer<ErrorCode> done) {
      var creation = new TopicDraft(topic, partitions, (short) replicationFactor, replicas, config);
      var call = TopicAdminCalls.create(List.of(creation), BrokerChannels.TIMEOUT_MS);
      send(channels.forTopic(topic), call.map(AdminError::first), done);
    }

    @Override
    public void addPartitions(
        String topic, SortedMap<Integer, List<Integer>> added, Consumer<ErrorCode> done) {
      done.accept(ErrorCode.NOT_CONTROLLER);
    }

    @Override
    public void requestDeletion(String topic, Uuid id, Consumer<ErrorCode> done) {
      send(
          channels.forTopic(topic),
          TopicAdminCalls.delete(id, BrokerChannels.TIMEOUT_MS),
          error -> done.accept(error == ErrorCode.UNKNOWN_TOPIC_ID ? ErrorCode.NONE : error));
    }
  }

  private final class Configs extends ImageConfigs {
    Configs() {
      super(image);
    }

    @Override
    public void read(ConfigEntity entity, BiConsumer<ErrorCode, VersionedConfig> done) {
      lane.execute(() -> done.accept(ErrorCode.NONE, configOf(image.get().cluster(), entity)));
    }

    /** Sends only the keys that differ, so that a concurrent change of others is no conflict. */
    @Override
    public void replace(
        ConfigEntity entity,
        VersionedConfig expected,
        Map<String, String> config,
        Runnable onConflict,
        Consumer<ErrorCode> done) {
      boolean isTopic = entity.isTopic();
      if (!isTopic && !entity.isBroker()) {
        done.accept(ErrorCode.NOT_CONTROLLER);
        return;
      }
      String name = entity.name();
      var target =
          new ConfigTarget(isTopic ? ConfigTarget.Type.TOPIC : ConfigTarget.Type.BROKER, name);
      send(
          isTopic ? channels.forTopic(name) : channels.admin(),
          ConfigCalls.alter(target, edits(entity, expected.config(), config)),
          done);
    }

    @Override
    public void setPasswords(
        ConfigEntity entity,
        VersionedConfig expected,
        List<AlterUserScramCredentials.Request.ScramCredentialUpsertion> passwords,
        Runnable onConflict,
        Consumer<ErrorCode> done) {
      // Apache Kafka's controller refuses to change one user twice in a request.
      send(
          channels.admin(),
          ScramCalls.set(passwords.get(0)),
          error -> {
            if (error == ErrorCode.NONE && passwords.size() > 1) {
              setPasswords(
                  entity, expected, passwords.subList(1, passwords.size()), onConflict, done);
            } else {
              done.accept(error);
            }
          });
    }
  }

  /** The state that a broker reads, but never changes for itself. */
  private final class ControllerOnly implements AclStore, TokenStore, FeatureStore {
    @Override
    public KafkaAclSnapshot snapshot() {
      return image.get().acls().snapshot();
    }

    @Override
    public Map<String, DelegationToken> tokens() {
      return image.get().tokens();
    }

    @Override
    public CompletableFuture<Void> loadAndWatch() {
      return completedFuture(null);
    }

    @Override
    public void readSupportedFeatures(Consumer<@Nullable List<Map<String, FeatureRange>>> done) {
      done.accept(image.get().brokers().values().stream().map(KraftFeatures::of).toList());
    }

    @Override
    public void update(
        ResourcePattern pattern,
        UnaryOperator<Set<KafkaAclEntry>> updater,
        Consumer<ErrorCode> done) {
      done.accept(ErrorCode.NOT_CONTROLLER);
    }

    @Override
    public void put(DelegationToken token, boolean isNew, Consumer<ErrorCode> done) {
      done.accept(ErrorCode.NOT_CONTROLLER);
    }

    @Override
    public void remove(String id, Consumer<ErrorCode> done) {
      done.accept(ErrorCode.NOT_CONTROLLER);
    }

    @Override
    public void set(
        FinalizedFeatures expected, Map<String, Integer> levels, Consumer<ErrorCode> done) {
      done.accept(ErrorCode.NOT_CONTROLLER);
    }
  }
}
