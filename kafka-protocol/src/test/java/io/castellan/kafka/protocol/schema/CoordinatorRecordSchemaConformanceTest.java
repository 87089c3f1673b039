package io.castellan.kafka.protocol.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupPartitionMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.kafka.protocol.message.GroupMetadataRecord;
import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.kafka.protocol.message.StreamsGroupRecord;
import io.castellan.kafka.protocol.message.TransactionLogRecord;
import io.castellan.kafka.protocol.schema.ApacheMessageSchemaLoader.VersionRange;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the {@code __consumer_offsets} and {@code __transaction_state} records and the consumer
 * protocol messages. Every version must match Apache Kafka's schemas, and random messages must
 * round-trip through its generated classes.
 */
class CoordinatorRecordSchemaConformanceTest {

  /**
   * A message type to test, with the name of its schema in Apache Kafka. A version that is tested
   * against both Kafka 3.9 and the latest release counts twice.
   *
   * @param comparedVersions the number of versions that the schema test must compare
   * @param roundTripVersions the number of versions that the round-trip test must cover
   */
  record Message(
      String name, Class<? extends Record> type, int comparedVersions, int roundTripVersions) {
    @Override
    public String toString() {
      return name;
    }
  }

  static List<Message> messages() {
    return List.of(
        // The list includes the key schemas of the coordinator records, whose versions differ
        // between releases. In Kafka 3.9, the key's version identifies the record type. In the
        // latest release, the record type is explicit and every key schema starts at version 0.
        new Message("OffsetCommitKey", OffsetCommitRecord.Key.class, 3, 3),
        new Message("OffsetCommitValue", OffsetCommitRecord.Value.class, 9, 10),
        new Message("GroupMetadataKey", GroupMetadataRecord.Key.class, 1, 1),
        new Message("GroupMetadataValue", GroupMetadataRecord.Value.class, 9, 10),
        new Message("ConsumerGroupMetadataKey", ConsumerGroupMetadataRecord.Key.class, 1, 1),
        new Message("ConsumerGroupMetadataValue", ConsumerGroupMetadataRecord.Value.class, 1, 2),
        new Message(
            "ConsumerGroupPartitionMetadataKey",
            ConsumerGroupPartitionMetadataRecord.Key.class,
            1,
            1),
        new Message(
            "ConsumerGroupPartitionMetadataValue",
            ConsumerGroupPartitionMetadataRecord.Value.class,
            1,
            2),
        new Message(
            "ConsumerGroupMemberMetadataKey", ConsumerGroupMemberMetadataRecord.Key.class, 1, 1),
        new Message(
            "ConsumerGroupMemberMetadataValue",
            ConsumerGroupMemberMetadataRecord.Value.class,
            1,
            2),
        new Message(
            "ConsumerGroupTargetAssignmentMetadataKey",
            ConsumerGroupTargetAssignmentMetadataRecord.Key.class,
            1,
            1),
        new Message(
            "ConsumerGroupTargetAssignmentMetadataValue",
            ConsumerGroupTargetAssignmentMetadataRecord.Value.class,
            1,
            2),
        new Message(
            "ConsumerGroupTargetAssignmentMemberKey",
            ConsumerGroupTargetAssignmentMemberRecord.Key.class,
            1,
            1),
        new Message(
            "ConsumerGroupTargetAssignmentMemberValue",
            ConsumerGroupTargetAssignmentMemberRecord.Value.class,
            1,
            2),
        new Message(
            "ConsumerGroupCurrentMemberAssignmentKey",
            ConsumerGroupCurrentMemberAssignmentRecord.Key.class,
            1,
            1),
        new Message(
            "ConsumerGroupCurrentMemberAssignmentValue",
            ConsumerGroupCurrentMemberAssignmentRecord.Value.class,
            1,
            2),
        new Message("StreamsGroupMetadataValue", StreamsGroupRecord.Metadata.class, 1, 1),
        new Message(
            "StreamsGroupMemberMetadataValue", StreamsGroupRecord.MemberMetadata.class, 1, 1),
        new Message(
            "StreamsGroupTargetAssignmentMetadataValue",
            StreamsGroupRecord.TargetMetadata.class,
            1,
            1),
        new Message(
            "StreamsGroupTargetAssignmentMemberValue", StreamsGroupRecord.TargetMember.class, 1, 1),
        new Message(
            "StreamsGroupCurrentMemberAssignmentValue",
            StreamsGroupRecord.CurrentMember.class,
            1,
            1),
        new Message("StreamsGroupTopologyValue", StreamsGroupRecord.Topology.class, 1, 1),
        new Message("TransactionLogKey", TransactionLogRecord.Key.class, 2, 2),
        new Message("TransactionLogValue", TransactionLogRecord.Value.class, 3, 4),
        new Message("ConsumerProtocolSubscription", ConsumerProtocol.Subscription.class, 8, 8),
        new Message("ConsumerProtocolAssignment", ConsumerProtocol.Assignment.class, 8, 8));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void fieldsMatchApacheKafkaSchema(Message message) {
    int comparedVersions = 0;
    for (ApacheMessageSchemaLoader apache : releases(message)) {
      Map<String, Object> schema = schema(apache, message);
      comparedVersions +=
          KafkaApiSchemaConformanceTest.compare(
              message.name(),
              schema,
              message.type(),
              // Compare a flexible message version only with the latest Apache Kafka release,
              // because that release may have added tagged fields that Kafka 3.9 lacks.
              version ->
                  isSupported(message, version)
                      && (apache == ApacheMessageSchemaLoader.LATEST
                          || version < versions(message).flexibleSince()),
              apache == ApacheMessageSchemaLoader.LATEST);
    }
    assertEquals(message.comparedVersions(), comparedVersions);
  }

  @ParameterizedTest
  @MethodSource("messages")
  void roundTripsThroughApacheKafkaClasses(Message message) {
    int count = 0;
    for (ApacheMessageSchemaLoader apache : releases(message)) {
      VersionRange valid = VersionRange.of(schema(apache, message).get("validVersions"));
      count +=
          IntStream.rangeClosed(valid.first(), valid.last())
              .filter(version -> isSupported(message, version))
              .map(version ->
                  ApacheMessageRoundTripTest.assertRoundTrips(
                      apache, message.name(), (short) version, message.type()))
              .sum();
    }
    assertEquals(
        message.roundTripVersions() * ApacheMessageRoundTripTest.MESSAGES_PER_VERSION, count);
  }

  /**
   * Returns the Apache Kafka releases that define the message. The latest release defines every
   * message, and Kafka 3.9 defines most of them.
   */
  private static List<ApacheMessageSchemaLoader> releases(Message message) {
    return ApacheMessageSchemaLoader.KAFKA_39.schema(message.name()) == null
        ? List.of(ApacheMessageSchemaLoader.LATEST)
        : List.of(ApacheMessageSchemaLoader.LATEST, ApacheMessageSchemaLoader.KAFKA_39);
  }

  private static Map<String, Object> schema(ApacheMessageSchemaLoader apache, Message message) {
    Map<String, Object> schema = apache.schema(message.name());
    if (schema == null) {
      throw new AssertionError("Apache Kafka has no schema for " + message.name());
    }
    return schema;
  }

  private static boolean isSupported(Message message, int version) {
    Versions castellan = versions(message);
    return version >= castellan.first() && version <= castellan.last();
  }

  private static Versions versions(Message message) {
    return Objects.requireNonNull(message.type().getAnnotation(Versions.class));
  }
}
