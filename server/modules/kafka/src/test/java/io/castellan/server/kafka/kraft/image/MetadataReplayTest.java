package io.castellan.server.kafka.kraft.image;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.AbortTransactionRecord;
import io.castellan.kafka.protocol.metadata.BeginTransactionRecord;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.kafka.protocol.metadata.EndTransactionRecord;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.NoOpRecord;
import io.castellan.kafka.protocol.metadata.RemoveTopicRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.kafka.protocol.metadata.ZkMigrationStateRecord;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MetadataReplayTest {
  private static final Uuid TOPIC = new Uuid(7, 7);

  private final MetadataReplay replay = new MetadataReplay("cluster");
  private long nextOffset;

  private void apply(MetadataRecord... records) {
    replay.apply(
        nextOffset,
        nextOffset + records.length - 1,
        Stream.of(records)
            .map(record -> MetadataVersion.LATEST.versioned(record).encode())
            .toList());
    nextOffset += records.length;
  }

  @Test
  void aTransactionTakesEffectAtItsEndOrNotAtAll() {
    apply(
        new NoOpRecord(),
        new BeginTransactionRecord(null),
        new TopicRecord("aborted", new Uuid(6, 6)));
    assertEquals(0, replay.image().offset());
    apply(
        new AbortTransactionRecord(null),
        new BeginTransactionRecord(null),
        new TopicRecord("t", TOPIC));
    assertEquals(Set.of(), replay.image().cluster().topics().keySet());
    apply(new EndTransactionRecord());
    assertEquals(Set.of("t"), replay.image().cluster().topics().keySet());
    assertEquals(6, replay.image().offset());
  }

  @Test
  void aTopicThatIsCreatedAgainHasNoneOfItsFormerConfig() {
    apply(new TopicRecord("t", TOPIC), new ConfigRecord((byte) 2, "t", "retention.ms", "1"));
    ClusterImage before = replay.image().cluster();
    apply(new RemoveTopicRecord(TOPIC), new TopicRecord("t", new Uuid(8, 8)));

    ClusterImage after = replay.image().cluster();
    assertNull(after.topic(TOPIC));
    assertEquals(Map.of("t", Map.of()), after.changesSince(before).topicConfigs());
    assertEquals(Set.of("t"), after.changesSince(before).topics().keySet());
  }

  @Test
  void whatIsNotUnderstoodIsNamedWithItsOffset() {
    apply(new NoOpRecord());
    String type =
        String.valueOf(
            assertThrows(
                    IllegalStateException.class,
                    () -> replay.apply(1, 1, List.of(new byte[] {1, 99, 0, 0})))
                .getMessage());
    assertTrue(type.contains("at offset 1: unknown metadata record type: 99"), type);
    String value =
        String.valueOf(
            assertThrows(
                    IllegalStateException.class,
                    () -> apply(new ConfigRecord((byte) 64, "x", "k", "v")))
                .getMessage());
    assertTrue(value.contains("unknown config resource type 64"), value);
  }

  @Test
  void unknownLevelsAndAnUnfinishedMigrationAreRefused() {
    for (MetadataRecord record :
        List.of(
            new FeatureLevelRecord("metadata.version", (short) 34),
            new FeatureLevelRecord("metadata.version", (short) 6),
            new FeatureLevelRecord("new.version", (short) 1),
            new ZkMigrationStateRecord((byte) 1))) {
      assertNotNull(replay.image().with(List.of(record), 0).refusal(), record.toString());
    }
    assertNull(
        replay
            .image()
            .with(
                List.of(
                    new FeatureLevelRecord("metadata.version", (short) 21),
                    new ZkMigrationStateRecord((byte) 3)),
                1)
            .refusal());
  }

  @Test
  void anAclsHostMayBeAnAddressRange() {
    ResourcePattern topic = new ResourcePattern(ResourceType.TOPIC, "t", false);
    apply(
        AclRecords.record(
            new Uuid(1, 1), topic, new KafkaAclEntry("User:a", "*", KafkaAclOperation.READ, true)),
        AclRecords.record(
            new Uuid(1, 2),
            topic,
            new KafkaAclEntry("User:a", "10.1.16.0/20", KafkaAclOperation.READ, false)));

    assertEquals(
        List.of(
            KafkaAclSnapshot.Decision.ALLOWED,
            KafkaAclSnapshot.Decision.DENIED,
            KafkaAclSnapshot.Decision.ALLOWED,
            KafkaAclSnapshot.Decision.ALLOWED),
        Stream.of("10.1.15.255", "10.1.31.255", "10.1.32.0", "0:0:0:0:0:0:0:1")
            .map(host ->
                replay
                    .image()
                    .acls()
                    .snapshot()
                    .decide("User:a", host, KafkaAclOperation.READ, ResourceType.TOPIC, "t"))
            .toList());
  }
}
