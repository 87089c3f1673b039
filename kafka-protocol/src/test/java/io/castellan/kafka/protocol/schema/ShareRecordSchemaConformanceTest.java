package io.castellan.kafka.protocol.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the share group and share state records against the latest Apache Kafka release, the only
 * one with their current schemas. The fields must match, and random records must round-trip through
 * its generated classes.
 */
class ShareRecordSchemaConformanceTest {
  record Message(String name, Class<? extends Record> type) {
    @Override
    public String toString() {
      return name;
    }
  }

  static List<Message> values() {
    return List.of(
        new Message("ShareGroupMemberMetadataValue", ShareGroupRecord.Member.class),
        new Message("ShareGroupMetadataValue", ShareGroupRecord.Epoch.class),
        new Message("ShareGroupTargetAssignmentMetadataValue", ShareGroupRecord.TargetEpoch.class),
        new Message("ShareGroupTargetAssignmentMemberValue", ShareGroupRecord.Target.class),
        new Message("ShareGroupCurrentMemberAssignmentValue", ShareGroupRecord.Current.class),
        new Message("ShareGroupStatePartitionMetadataValue", ShareGroupRecord.States.class),
        new Message("ShareSnapshotKey", ShareStateRecord.Key.class),
        new Message("ShareUpdateKey", ShareStateRecord.Key.class),
        new Message("ShareSnapshotValue", ShareStateRecord.Snapshot.class),
        new Message("ShareUpdateValue", ShareStateRecord.Update.class));
  }

  @ParameterizedTest
  @MethodSource("values")
  void matchesLatestApacheKafkaSchemaAndRoundTrips(Message message) {
    Map<String, Object> schema =
        Objects.requireNonNull(
            ApacheMessageSchemaLoader.LATEST.schema(message.name()), message::name);

    assertEquals(
        1,
        KafkaApiSchemaConformanceTest.compare(
            message.name(), schema, message.type(), version -> version == 0, true));
    assertEquals(
        ApacheMessageRoundTripTest.MESSAGES_PER_VERSION,
        ApacheMessageRoundTripTest.assertRoundTrips(
            ApacheMessageSchemaLoader.LATEST, message.name(), (short) 0, message.type()));
  }
}
