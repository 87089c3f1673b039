package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.metadata.AccessControlEntryRecord;
import io.castellan.kafka.protocol.metadata.BrokerRegistrationChangeRecord;
import io.castellan.kafka.protocol.metadata.ClearElrRecord;
import io.castellan.kafka.protocol.metadata.ClientQuotaRecord;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.kafka.protocol.metadata.DelegationTokenRecord;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.FenceBrokerRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.PartitionChangeRecord;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.ProducerIdsRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.RegisterControllerRecord;
import io.castellan.kafka.protocol.metadata.RemoveAccessControlEntryRecord;
import io.castellan.kafka.protocol.metadata.RemoveDelegationTokenRecord;
import io.castellan.kafka.protocol.metadata.RemoveTopicRecord;
import io.castellan.kafka.protocol.metadata.RemoveUserScramCredentialRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.kafka.protocol.metadata.UnfenceBrokerRecord;
import io.castellan.kafka.protocol.metadata.UnregisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.UnregisterControllerRecord;
import io.castellan.kafka.protocol.metadata.UserScramCredentialRecord;
import io.castellan.kafka.protocol.metadata.ZkMigrationStateRecord;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.metadata.ShardedImmutableMap;
import io.castellan.server.kafka.security.DelegationToken;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Replays records on top of an image to build the next one. It is used once, by one thread.
 *
 * <p>The base image is never changed, because other threads read it. Each part is copied before it
 * is edited, and the rest is shared, so a replay that throws leaves no trace.
 */
public final class MetadataEditor {
  private final MetadataImage base;
  private final TopicEditor topics;
  private final AclImage.Editor acls;
  private final ShardedImmutableMap.Editor<String, DelegationToken> tokens;
  private final Map<ConfigEntity, Map<String, String>> configs = new HashMap<>();
  private Map<Integer, RegisterBrokerRecord> brokers;
  private Map<Integer, RegisterControllerRecord> controllers;
  private @Nullable Map<String, Integer> features;
  private boolean brokersChanged;
  private boolean directoriesChanged;
  private long nextProducerId;
  private byte migrationState;

  public MetadataEditor(MetadataImage base) {
    this.base = base;
    this.brokers = base.brokers();
    this.controllers = base.controllers();
    this.topics = new TopicEditor(base.cluster(), id -> brokers.get(id));
    this.acls = new AclImage.Editor(base.acls());
    this.tokens = base.tokens().edit();
    this.nextProducerId = base.nextProducerId();
    this.migrationState = base.migrationState();
  }

  /**
   * Applies one record. Transaction markers are left to the caller.
   *
   * @throws IllegalArgumentException if the record has an unknown value or does not fit the state
   */
  public void replay(MetadataRecord record) {
    switch (MetadataRecordType.of(record)) {
      case TOPIC -> topics.add((TopicRecord) record);
      // No record deletes the config, and a later topic of that name must not inherit it.
      case REMOVE_TOPIC ->
          configs.put(
              ConfigEntity.topic(topics.remove(((RemoveTopicRecord) record).topicId())),
              new HashMap<>());
      case PARTITION -> topics.put((PartitionRecord) record);
      case PARTITION_CHANGE -> topics.change((PartitionChangeRecord) record);
      case CLEAR_ELR -> topics.clearElr(((ClearElrRecord) record).topicName());
      case CONFIG -> configure(EntityConfigs.changeOf((ConfigRecord) record));
      case CLIENT_QUOTA -> configure(EntityConfigs.changeOf((ClientQuotaRecord) record));
      case USER_SCRAM_CREDENTIAL ->
          configure(EntityConfigs.changeOf((UserScramCredentialRecord) record));
      case REMOVE_USER_SCRAM_CREDENTIAL ->
          configure(EntityConfigs.changeOf((RemoveUserScramCredentialRecord) record));
      case REGISTER_BROKER -> register((RegisterBrokerRecord) record);
      case UNREGISTER_BROKER -> editBrokers().remove(((UnregisterBrokerRecord) record).brokerId());
      case BROKER_REGISTRATION_CHANGE -> change((BrokerRegistrationChangeRecord) record);
      case FENCE_BROKER -> {
        FenceBrokerRecord fence = (FenceBrokerRecord) record;
        change(Registrations.fencing(fence.id(), fence.epoch(), true));
      }
      case UNFENCE_BROKER -> {
        UnfenceBrokerRecord unfence = (UnfenceBrokerRecord) record;
        change(Registrations.fencing(unfence.id(), unfence.epoch(), false));
      }
      case REGISTER_CONTROLLER -> {
        RegisterControllerRecord controller = (RegisterControllerRecord) record;
        editControllers().put(controller.controllerId(), controller);
      }
      case UNREGISTER_CONTROLLER ->
          editControllers().remove(((UnregisterControllerRecord) record).controllerId());
      case ACCESS_CONTROL_ENTRY -> acls.add((AccessControlEntryRecord) record);
      case REMOVE_ACCESS_CONTROL_ENTRY ->
          acls.remove(((RemoveAccessControlEntryRecord) record).id());
      case DELEGATION_TOKEN -> {
        DelegationToken token = TokenRecords.token((DelegationTokenRecord) record);
        tokens.put(token.id(), token);
      }
      case REMOVE_DELEGATION_TOKEN ->
          tokens.remove(((RemoveDelegationTokenRecord) record).tokenId());
      case FEATURE_LEVEL -> setLevel((FeatureLevelRecord) record);
      case PRODUCER_IDS -> nextProducerId = ((ProducerIdsRecord) record).nextProducerId();
      case ZK_MIGRATION_STATE ->
          migrationState = ((ZkMigrationStateRecord) record).zkMigrationState();
      case NO_OP, BEGIN_TRANSACTION, END_TRANSACTION, ABORT_TRANSACTION -> {}
    }
  }

  private void configure(EntityConfigs.Change change) {
    configs
        .computeIfAbsent(change.entity(), entity -> new HashMap<>(base.cluster().config(entity)))
        .compute(change.key(), (key, old) -> change.value());
  }

  private void register(RegisterBrokerRecord broker) {
    RegisterBrokerRecord old = editBrokers().put(broker.brokerId(), broker);
    directoriesChanged |= old == null || !old.logDirs().equals(broker.logDirs());
  }

  private void change(BrokerRegistrationChangeRecord change) {
    RegisterBrokerRecord broker = brokers.get(change.brokerId());
    if (broker == null || broker.brokerEpoch() != change.brokerEpoch()) {
      throw new IllegalArgumentException(
          "broker " + change.brokerId() + " is not registered with epoch " + change.brokerEpoch());
    }
    register(Registrations.apply(broker, change));
  }

  private Map<Integer, RegisterBrokerRecord> editBrokers() {
    if (!brokersChanged) {
      brokersChanged = true;
      brokers = new TreeMap<>(brokers);
    }
    return brokers;
  }

  private Map<Integer, RegisterControllerRecord> editControllers() {
    controllers = new TreeMap<>(controllers);
    return controllers;
  }

  private void setLevel(FeatureLevelRecord record) {
    if (features == null) {
      features = new HashMap<>(base.cluster().features().levels());
    }
    features.compute(
        record.name(),
        (name, old) -> record.featureLevel() == 0 ? null : (int) record.featureLevel());
  }

  /** Returns the new image, whose last record has the given offset. */
  public MetadataImage build(long offset) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    if (directoriesChanged) {
      topics.onDirectoriesChanged();
    }
    topics.publish(delta);
    configs.forEach(delta::putConfig);
    if (brokersChanged) {
      Registrations.publish(brokers.values(), delta);
    }
    if (features != null) {
      delta.setFeatures(new FinalizedFeatures(offset, features));
    }
    return new MetadataImage(
        offset,
        delta.isEmpty() ? base.cluster() : base.cluster().apply(delta),
        brokers,
        controllers,
        acls.build(),
        tokens.build(),
        nextProducerId,
        migrationState);
  }
}
