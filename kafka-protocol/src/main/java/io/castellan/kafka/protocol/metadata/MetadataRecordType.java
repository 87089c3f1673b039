package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.schema.Versions;
import org.jspecify.annotations.Nullable;

/** The type id of each metadata record, and the first metadata version that allows it. */
public enum MetadataRecordType {
  REGISTER_BROKER(0, RegisterBrokerRecord.class, MetadataVersion.V3_3_IV3),
  UNREGISTER_BROKER(1, UnregisterBrokerRecord.class, MetadataVersion.V3_3_IV3),
  TOPIC(2, TopicRecord.class, MetadataVersion.V3_3_IV3),
  PARTITION(3, PartitionRecord.class, MetadataVersion.V3_3_IV3),
  CONFIG(4, ConfigRecord.class, MetadataVersion.V3_3_IV3),
  PARTITION_CHANGE(5, PartitionChangeRecord.class, MetadataVersion.V3_3_IV3),
  FENCE_BROKER(7, FenceBrokerRecord.class, MetadataVersion.V3_3_IV3),
  UNFENCE_BROKER(8, UnfenceBrokerRecord.class, MetadataVersion.V3_3_IV3),
  REMOVE_TOPIC(9, RemoveTopicRecord.class, MetadataVersion.V3_3_IV3),
  DELEGATION_TOKEN(10, DelegationTokenRecord.class, MetadataVersion.V3_6_IV2),
  USER_SCRAM_CREDENTIAL(11, UserScramCredentialRecord.class, MetadataVersion.V3_5_IV2),
  FEATURE_LEVEL(12, FeatureLevelRecord.class, MetadataVersion.V3_3_IV3),
  CLIENT_QUOTA(14, ClientQuotaRecord.class, MetadataVersion.V3_3_IV3),
  PRODUCER_IDS(15, ProducerIdsRecord.class, MetadataVersion.V3_3_IV3),
  BROKER_REGISTRATION_CHANGE(17, BrokerRegistrationChangeRecord.class, MetadataVersion.V3_3_IV3),
  ACCESS_CONTROL_ENTRY(18, AccessControlEntryRecord.class, MetadataVersion.V3_3_IV3),
  REMOVE_ACCESS_CONTROL_ENTRY(19, RemoveAccessControlEntryRecord.class, MetadataVersion.V3_3_IV3),
  NO_OP(20, NoOpRecord.class, MetadataVersion.V3_3_IV3),
  ZK_MIGRATION_STATE(21, ZkMigrationStateRecord.class, MetadataVersion.V3_4_IV0),
  REMOVE_USER_SCRAM_CREDENTIAL(22, RemoveUserScramCredentialRecord.class, MetadataVersion.V3_5_IV2),
  BEGIN_TRANSACTION(23, BeginTransactionRecord.class, MetadataVersion.V3_6_IV1),
  END_TRANSACTION(24, EndTransactionRecord.class, MetadataVersion.V3_6_IV1),
  ABORT_TRANSACTION(25, AbortTransactionRecord.class, MetadataVersion.V3_6_IV1),
  REMOVE_DELEGATION_TOKEN(26, RemoveDelegationTokenRecord.class, MetadataVersion.V3_6_IV2),
  REGISTER_CONTROLLER(27, RegisterControllerRecord.class, MetadataVersion.V3_7_IV0),
  CLEAR_ELR(28, ClearElrRecord.class, MetadataVersion.V4_0_IV1),
  UNREGISTER_CONTROLLER(29, UnregisterControllerRecord.class, MetadataVersion.V4_4_IV2);

  private static final MetadataRecordType[] ALL = values();

  private final int id;
  private final Class<? extends Record> recordClass;
  private final MetadataVersion since;

  MetadataRecordType(int id, Class<? extends Record> recordClass, MetadataVersion since) {
    this.id = id;
    this.recordClass = recordClass;
    this.since = since;
  }

  /** Returns the type with the given id, or null if it is unknown. */
  public static @Nullable MetadataRecordType forId(int id) {
    for (MetadataRecordType type : ALL) {
      if (type.id == id) {
        return type;
      }
    }
    return null;
  }

  /** Returns the type of a record. */
  public static MetadataRecordType of(MetadataRecord record) {
    for (MetadataRecordType type : ALL) {
      if (type.recordClass == record.getClass()) {
        return type;
      }
    }
    throw new AssertionError(record.getClass());
  }

  /** Returns the id that precedes the record in the log. */
  public int id() {
    return id;
  }

  /** Returns the record's class, which is also its schema. */
  public Class<? extends Record> recordClass() {
    return recordClass;
  }

  /** Returns the first metadata version at which the record may be written. */
  public MetadataVersion since() {
    return since;
  }

  /** Returns the highest known version of the record. The lowest is 0. */
  public int maxVersion() {
    return recordClass.getAnnotation(Versions.class).last();
  }
}
