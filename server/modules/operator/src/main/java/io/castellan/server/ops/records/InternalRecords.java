package io.castellan.server.ops.records;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupPartitionMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupRegularExpressionRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.kafka.protocol.message.GroupMetadataRecord;
import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.kafka.protocol.message.StreamsGroupRecord;
import io.castellan.kafka.protocol.message.TransactionLogRecord;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageDecodeLimits;
import io.castellan.kafka.protocol.schema.MessageLimitExceededException;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.SchemaLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the records of Kafka's internal topics as JSON. A key starts with its int16 record type,
 * and a value with its int16 version.
 */
final class InternalRecords {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final Codecs CODECS = Codecs.interpreted();
  private static final MessageDecodeLimits LIMITS =
      new MessageDecodeLimits(SchemaLimits.MAX_VALUES, 4 << 20, true);

  /** A record type, under the name of Apache Kafka's schema. */
  private record Type(String name, Class<? extends Record> key, Class<? extends Record> value) {}

  private static final Map<Integer, Type> GROUP_TYPES =
      Map.ofEntries(
          Map.entry(
              0,
              new Type(
                  "OffsetCommit", OffsetCommitRecord.Key.class, OffsetCommitRecord.Value.class)),
          Map.entry(
              1,
              new Type(
                  "OffsetCommit", OffsetCommitRecord.Key.class, OffsetCommitRecord.Value.class)),
          Map.entry(
              2,
              new Type(
                  "GroupMetadata", GroupMetadataRecord.Key.class, GroupMetadataRecord.Value.class)),
          Map.entry(
              3,
              new Type(
                  "ConsumerGroupMetadata",
                  ConsumerGroupMetadataRecord.Key.class,
                  ConsumerGroupMetadataRecord.Value.class)),
          Map.entry(
              4,
              new Type(
                  "ConsumerGroupPartitionMetadata",
                  ConsumerGroupPartitionMetadataRecord.Key.class,
                  ConsumerGroupPartitionMetadataRecord.Value.class)),
          Map.entry(
              5,
              new Type(
                  "ConsumerGroupMemberMetadata",
                  ConsumerGroupMemberMetadataRecord.Key.class,
                  ConsumerGroupMemberMetadataRecord.Value.class)),
          Map.entry(
              6,
              new Type(
                  "ConsumerGroupTargetAssignmentMetadata",
                  ConsumerGroupTargetAssignmentMetadataRecord.Key.class,
                  ConsumerGroupTargetAssignmentMetadataRecord.Value.class)),
          Map.entry(
              7,
              new Type(
                  "ConsumerGroupTargetAssignmentMember",
                  ConsumerGroupTargetAssignmentMemberRecord.Key.class,
                  ConsumerGroupTargetAssignmentMemberRecord.Value.class)),
          Map.entry(
              8,
              new Type(
                  "ConsumerGroupCurrentMemberAssignment",
                  ConsumerGroupCurrentMemberAssignmentRecord.Key.class,
                  ConsumerGroupCurrentMemberAssignmentRecord.Value.class)),
          Map.entry(
              10,
              new Type(
                  "ShareGroupMemberMetadata",
                  ShareGroupRecord.MemberKey.class,
                  ShareGroupRecord.Member.class)),
          Map.entry(
              11,
              new Type(
                  "ShareGroupMetadata",
                  ShareGroupRecord.GroupKey.class,
                  ShareGroupRecord.Epoch.class)),
          Map.entry(
              12,
              new Type(
                  "ShareGroupTargetAssignmentMetadata",
                  ShareGroupRecord.GroupKey.class,
                  ShareGroupRecord.TargetEpoch.class)),
          Map.entry(
              13,
              new Type(
                  "ShareGroupTargetAssignmentMember",
                  ShareGroupRecord.MemberKey.class,
                  ShareGroupRecord.Target.class)),
          Map.entry(
              14,
              new Type(
                  "ShareGroupCurrentMemberAssignment",
                  ShareGroupRecord.MemberKey.class,
                  ShareGroupRecord.Current.class)),
          Map.entry(
              15,
              new Type(
                  "ShareGroupStatePartitionMetadata",
                  ShareGroupRecord.GroupKey.class,
                  ShareGroupRecord.States.class)),
          Map.entry(
              16,
              new Type(
                  "ConsumerGroupRegularExpression",
                  ConsumerGroupRegularExpressionRecord.Key.class,
                  ConsumerGroupRegularExpressionRecord.Value.class)),
          Map.entry(
              17,
              new Type(
                  "StreamsGroupMetadata",
                  StreamsGroupRecord.GroupKey.class,
                  StreamsGroupRecord.Metadata.class)),
          Map.entry(
              19,
              new Type(
                  "StreamsGroupMemberMetadata",
                  StreamsGroupRecord.MemberKey.class,
                  StreamsGroupRecord.MemberMetadata.class)),
          Map.entry(
              20,
              new Type(
                  "StreamsGroupTargetAssignmentMetadata",
                  StreamsGroupRecord.GroupKey.class,
                  StreamsGroupRecord.TargetMetadata.class)),
          Map.entry(
              21,
              new Type(
                  "StreamsGroupTargetAssignmentMember",
                  StreamsGroupRecord.MemberKey.class,
                  StreamsGroupRecord.TargetMember.class)),
          Map.entry(
              22,
              new Type(
                  "StreamsGroupCurrentMemberAssignment",
                  StreamsGroupRecord.MemberKey.class,
                  StreamsGroupRecord.CurrentMember.class)),
          Map.entry(
              23,
              new Type(
                  "StreamsGroupTopology",
                  StreamsGroupRecord.GroupKey.class,
                  StreamsGroupRecord.Topology.class)));

  private static final Map<String, Map<Integer, Type>> TYPES =
      Map.of(
          "__consumer_offsets",
          GROUP_TYPES,
          "__transaction_state",
          Map.of(
              0,
              new Type(
                  "TransactionLog",
                  TransactionLogRecord.Key.class,
                  TransactionLogRecord.Value.class)),
          "__share_group_state",
          Map.of(
              0,
                  new Type(
                      "ShareSnapshot", ShareStateRecord.Key.class, ShareStateRecord.Snapshot.class),
              1,
                  new Type(
                      "ShareUpdate", ShareStateRecord.Key.class, ShareStateRecord.Update.class)));

  /** By the id that is stored. */
  private static final List<String> TRANSACTION_STATES =
      List.of(
          "Empty",
          "Ongoing",
          "PrepareCommit",
          "PrepareAbort",
          "CompleteCommit",
          "CompleteAbort",
          "Dead",
          "PrepareEpochFence");

  private InternalRecords() {}

  static JsonNode key(String topic, ByteBuf key) {
    Type type = typeOf(topic, key);
    // The record type is the key's version, except that both share state records have version 0.
    int version = type.key() == ShareStateRecord.Key.class ? 0 : prefix(key);
    return NODES.objectNode().put("type", type.name()).setAll(read(type.key(), version, key));
  }

  static JsonNode value(String topic, @Nullable ByteBuf key, ByteBuf value) {
    Type type = typeOf(topic, key == null ? Unpooled.EMPTY_BUFFER : key);
    ObjectNode json = read(type.value(), prefix(value), value);
    int state = json.path("transactionStatus").asInt(-1);
    if (state >= 0 && state < TRANSACTION_STATES.size()) {
      json.put("transactionStatus", TRANSACTION_STATES.get(state));
    }
    if (json.path("protocolType").asText().equals("consumer")) {
      for (JsonNode member : json.path("members")) {
        expand((ObjectNode) member, "subscription", ConsumerProtocol.Subscription.class);
        expand((ObjectNode) member, "assignment", ConsumerProtocol.Assignment.class);
      }
    }
    return json;
  }

  /** Replaces bytes that a consumer sent with their content, if they are valid. */
  private static void expand(ObjectNode member, String field, Class<? extends Record> type) {
    if (member.get(field) instanceof BinaryNode binary) {
      ByteBuf bytes = Unpooled.wrappedBuffer(binary.binaryValue());
      try {
        member.set(field, read(type, prefix(bytes), bytes));
      } catch (InvalidDataException e) {
        // The coordinator does not check these bytes. They stay, as Base64.
      }
    }
  }

  private static Type typeOf(String topic, ByteBuf key) {
    Type type = TYPES.getOrDefault(topic, Map.of()).get(prefix(key));
    if (type == null) {
      throw new InvalidDataException("Record type " + prefix(key) + " is not known");
    }
    return type;
  }

  private static int prefix(ByteBuf bytes) {
    if (bytes.readableBytes() < Short.BYTES) {
      throw new InvalidDataException("It is too short for a record type or version");
    }
    return bytes.getShort(bytes.readerIndex());
  }

  private static ObjectNode read(Class<? extends Record> type, int version, ByteBuf bytes) {
    try {
      Codec<?> codec = CODECS.of(type, version);
      return struct(
          codec.read(new WireReader(bytes.duplicate().skipBytes(Short.BYTES), LIMITS)),
          codec.schema());
    } catch (DecodeException | MessageLimitExceededException | IllegalArgumentException e) {
      throw new InvalidDataException(String.valueOf(e.getMessage()));
    }
  }

  private static ObjectNode struct(Object message, MessageSchema schema) {
    ObjectNode json = NODES.objectNode();
    for (FieldSchema field : schema.fields()) {
      try {
        if (field.present()) {
          json.set(field.name(), toJson(field.accessor().invoke(message), field.type()));
        }
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("Cannot read " + field.name() + " of " + schema, e);
      }
    }
    return json;
  }

  private static JsonNode toJson(@Nullable Object value, FieldType type) {
    if (value == null) {
      return NODES.nullNode();
    } else if (type instanceof FieldType.Struct struct) {
      return struct(value, struct.schema());
    } else if (type instanceof FieldType.ArrayOf array) {
      ArrayNode json = NODES.arrayNode();
      ((List<?>) value).forEach(element -> json.add(toJson(element, array.element())));
      return json;
    } else if (value instanceof Bytes bytes) {
      return NODES.binaryNode(bytes.toByteArray());
    } else if (value instanceof Number number) {
      return NODES.numberNode(number.longValue());
    }
    return value instanceof Boolean flag
        ? NODES.booleanNode(flag)
        : NODES.textNode(value.toString());
  }
}
