package io.castellan.kafka.protocol.metadata;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.MessageSchema;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares every level with Apache Kafka's. */
class MetadataVersionTest {
  @Test
  void supportsTheLevelsThatApacheKafkaDoes() {
    assertEquals(
        org.apache.kafka.server.common.MetadataVersion.MINIMUM_VERSION.featureLevel(),
        MetadataVersion.MINIMUM.level());
    assertEquals(
        org.apache.kafka.server.common.MetadataVersion.LATEST_PRODUCTION.featureLevel(),
        MetadataVersion.LATEST.level());
    assertNull(MetadataVersion.forLevel(6));
    assertNull(MetadataVersion.forLevel(34));
    assertThrows(IllegalArgumentException.class, () -> MetadataVersion.parse("3.3-IV0"));
  }

  @ParameterizedTest
  @EnumSource
  void levelMatchesApacheKafka(MetadataVersion version) throws ReflectiveOperationException {
    var apache = org.apache.kafka.server.common.MetadataVersion.fromFeatureLevel(version.level());

    assertEquals(version, MetadataVersion.forLevel(apache.featureLevel()));
    assertEquals(apache.version(), version.releaseName());
    for (String text :
        List.of(apache.version(), apache.shortVersion(), apache.shortVersion() + ".1")) {
      assertEquals(
          org.apache.kafka.server.common.MetadataVersion.fromVersionString(text, false)
              .featureLevel(),
          MetadataVersion.parse(text).level());
    }
    assertEquals(apache.didMetadataChange(), version.changedRecords());
    assertEquals(apache.fetchRequestVersion(), version.fetchVersion());
    assertEquals(apache.listOffsetRequestVersion(), version.listOffsetsVersion());
    assertEquals(apache.isDirectoryAssignmentSupported(), version.hasDirectories());
    assertEquals(apache.isElrSupported(), version.hasElr());
    assertEquals(apache.isCordonedLogDirsSupported(), version.hasCordonedDirs());
    assertEquals(apache.isCidrAclSupported(), version.hasCidrAcls());
    assertEquals(apache.isLeaderEpochBumpRequiredOnIsrShrink(), version.bumpsEpochOnIsrShrink());

    for (MetadataRecordType type : MetadataRecordType.values()) {
      boolean allowed =
          switch (type) {
            case USER_SCRAM_CREDENTIAL, REMOVE_USER_SCRAM_CREDENTIAL -> apache.isScramSupported();
            case DELEGATION_TOKEN, REMOVE_DELEGATION_TOKEN -> apache.isDelegationTokenSupported();
            case BEGIN_TRANSACTION, END_TRANSACTION, ABORT_TRANSACTION ->
                apache.isMetadataTransactionSupported();
            case ZK_MIGRATION_STATE -> apache.isMigrationSupported();
            case REGISTER_CONTROLLER -> apache.isControllerRegistrationSupported();
            case UNREGISTER_CONTROLLER -> apache.isControllerUnregistrationSupported();
            case CLEAR_ELR -> apache.isElrSupported();
            default -> true;
          };
      int expected =
          switch (type) {
            case REGISTER_BROKER -> apache.registerBrokerRecordVersion();
            case PARTITION -> apache.partitionRecordVersion();
            case PARTITION_CHANGE -> apache.partitionChangeRecordVersion();
            default -> 0;
          };
      MetadataRecord record = withDefaults(type);
      assertEquals(allowed, version.allows(type), type::name);
      if (allowed) {
        assertEquals(expected, version.versionOf(record), type::name);
      } else {
        assertThrows(IllegalArgumentException.class, () -> version.versionOf(record));
      }
    }

    for (var feature : org.apache.kafka.server.common.Feature.PRODUCTION_FEATURES) {
      assertEquals(
          feature.defaultLevel(apache),
          requireNonNull(Feature.forName(feature.featureName())).defaultLevel(version));
    }
  }

  @Test
  void featuresHaveApachesLevelsAndDependencies() {
    assertEquals(
        org.apache.kafka.server.common.Feature.PRODUCTION_FEATURES.size(), Feature.values().length);
    for (var apache : org.apache.kafka.server.common.Feature.PRODUCTION_FEATURES) {
      Feature feature = requireNonNull(Feature.forName(apache.featureName()));
      assertEquals(apache.latestProduction(), feature.maxLevel());
      for (var level : apache.featureVersions()) {
        Map<String, Short> dependencies = level.dependencies();
        assertEquals(dependencies, feature.dependencies(level.featureLevel()));
      }
    }
  }

  @Test
  void registrationChangeHasTheLowestVersionThatHoldsIt() {
    List<Uuid> dirs = List.of(new Uuid(1, 1));
    assertEquals(0, MetadataVersion.LATEST.versionOf(change(0, List.of(), null)));
    assertEquals(1, MetadataVersion.MINIMUM.versionOf(change(1, List.of(), null)));
    assertEquals(2, MetadataVersion.V3_7_IV2.versionOf(change(0, dirs, null)));
    assertEquals(3, MetadataVersion.V4_3_IV0.versionOf(change(0, List.of(), List.of())));
    assertThrows(
        IllegalArgumentException.class,
        () -> MetadataVersion.V3_7_IV1.versionOf(change(0, dirs, null)));
    assertThrows(
        IllegalArgumentException.class,
        () -> MetadataVersion.V4_2_IV1.versionOf(change(0, List.of(), dirs)));
  }

  private static MetadataRecord withDefaults(MetadataRecordType type)
      throws ReflectiveOperationException {
    Object[] values =
        MessageSchema.of(type.recordClass(), 0).fields().stream()
            .map(FieldSchema::defaultValue)
            .toArray();
    return (MetadataRecord) type.recordClass().getConstructors()[0].newInstance(values);
  }

  private static MetadataRecord change(
      int shutdown, List<Uuid> dirs, @Nullable List<Uuid> cordoned) {
    return new BrokerRegistrationChangeRecord(1, 2, (byte) 1, (byte) shutdown, dirs, cordoned);
  }
}
