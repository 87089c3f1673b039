package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The ways to fill a request with values that are well-formed, but that clients rarely send. */
public enum BlankRequest {
  /** Every field has its default, so the lists are empty. */
  DEFAULTS,
  /** Each list has one entry, with empty strings and zeros. */
  EMPTY_STRINGS,
  /** The outer lists name an existing topic, and the inner ones are empty. */
  EMPTY_INNER_LISTS,
  /** Names an existing topic, with null wherever that is allowed. */
  NULLS,
  /** Names an existing topic, with the zero ID. */
  ZERO_IDS,
  /** Names an existing topic, with -1 for every number. */
  MINUS_ONES;

  /** These must not name a running node, which would then leave the cluster. */
  private static final Set<String> NODE_IDS = Set.of("brokerId", "controllerId", "voterId");

  /** Returns the request or response record of an API. */
  public static Class<? extends Record> typeOf(ApiKey api, String kind)
      throws ClassNotFoundException {
    return Class.forName(ApiVersions.class.getPackageName() + "." + api.displayName() + "$" + kind)
        .asSubclass(Record.class);
  }

  public Record of(ApiKey api, int version, Uuid topicId) throws ClassNotFoundException {
    return (Record) struct(MessageSchema.of(typeOf(api, "Request"), version), topicId, 0);
  }

  private Object struct(MessageSchema schema, Uuid topicId, int depth) {
    @Nullable Object[] values = schema.defaults();
    for (FieldSchema field : schema.fixed()) {
      if (field.name().equals("acks")) {
        values[field.index()] = (short) 1;
      } else if (NODE_IDS.contains(field.name())) {
        values[field.index()] = 99;
      } else if (this == NULLS && field.nullable()) {
        values[field.index()] = null;
      } else if (this != DEFAULTS || (field.defaultValue() == null && !field.nullable())) {
        values[field.index()] = value(field.type(), topicId, depth);
      }
    }
    return schema.construct(values);
  }

  private Object value(FieldType type, Uuid topicId, int depth) {
    if (type instanceof FieldType.ArrayOf list) {
      return this == EMPTY_INNER_LISTS && depth > 0
          ? List.of()
          : List.of(value(list.element(), topicId, depth));
    } else if (type instanceof FieldType.Struct struct) {
      return struct(struct.schema(), topicId, depth + 1);
    }
    int number = this == MINUS_ONES ? -1 : 0;
    return switch ((FieldType.Scalar) type) {
      case BOOLEAN -> this == MINUS_ONES;
      case INT8 -> (byte) number;
      case INT16 -> (short) number;
      case UINT16 -> 0;
      case INT32 -> number;
      case INT64 -> (long) number;
      case FLOAT64 -> (double) number;
      case UUID -> this == ZERO_IDS || this == EMPTY_STRINGS ? Uuid.ZERO : topicId;
      case STRING -> this == EMPTY_STRINGS ? "" : SampleKafkaRequests.TOPIC;
      case BYTES -> Bytes.EMPTY;
      case RECORDS -> RecordsPayload.of(Unpooled.EMPTY_BUFFER);
    };
  }
}
