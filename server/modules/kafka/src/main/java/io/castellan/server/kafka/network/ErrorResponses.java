package io.castellan.server.kafka.network;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterReplicaLogDirs;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.DescribeLogDirs;
import io.castellan.kafka.protocol.message.DescribeTopicPartitions;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageSchema;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response that fails a whole request, for any API and version, from the response's
 * schema. The error goes into the outermost error code. If that is in a list, the list gets an
 * entry for each topic, partition or other resource of the request. All other fields have their
 * defaults.
 */
public final class ErrorResponses {
  /** The fields by which a client matches a response's entry to its request's. */
  private static final Set<String> KEY_FIELDS =
      Set.of(
          "name",
          "topic",
          "topicName",
          "topicId",
          "partition",
          "partitionIndex",
          "partitionId",
          "index",
          "groupId",
          "key",
          "user",
          "transactionalId",
          "producerId",
          "resourceType",
          "resourceName",
          "entity",
          "entityType",
          "entityName");

  /**
   * Only so many entries repeat the message, so that the response is about as large as the request.
   */
  private static final int MAX_MESSAGES = 100;

  private final ErrorCode error;
  private final @Nullable String message;
  private int errors;

  private ErrorResponses(ErrorCode error, @Nullable String message) {
    this.error = error;
    this.message = message;
  }

  /**
   * Returns the response, or null if it has no place for the error and would look like a success.
   *
   * @param request null if it has not been decoded or kept
   */
  @SuppressWarnings("unchecked") // The schema is that of R.
  public static <R extends Record> @Nullable R of(
      Codec<R> codec, @Nullable Record request, ErrorCode error, @Nullable String message) {
    if (request instanceof Produce.Request produce && produce.acks() == 0) {
      return null;
    }
    ErrorResponses builder = new ErrorResponses(error, message);
    R response = (R) builder.build(codec.schema(), request);
    return builder.errors == 0 && (request == null || isListing(request)) ? null : response;
  }

  /** Returns whether a response without entries says that nothing exists. */
  private static boolean isListing(Record request) {
    return request instanceof Metadata.Request
        || request instanceof DescribeTopicPartitions.Request
        || request instanceof DescribeLogDirs.Request;
  }

  /** Builds the struct that responds to a request or to one of its entries. */
  private Object build(MessageSchema schema, @Nullable Object source) {
    // Java's admin client finds the error of a reassignment only for the partitions that are
    // listed.
    boolean needsEntries =
        schema.fixed().stream().noneMatch(FieldSchema::isErrorCode)
            || source instanceof AlterPartitionReassignments.Request;
    @Nullable Object[] values = schema.defaults();
    for (FieldSchema field : schema.fixed()) {
      Object value = null;
      if (field.isErrorCode()) {
        errors++;
        value = error.code();
      } else if (field.name().equals("errorMessage")) {
        values[field.index()] = errors <= MAX_MESSAGES ? message : null;
      } else if (KEY_FIELDS.contains(field.name())) {
        value = keyOf(source, field);
      } else if (needsEntries && holdsErrors(field) && source instanceof Record struct) {
        value = buildAll(field, entriesOf(struct));
      }
      if (value != null) {
        values[field.index()] = value;
      } else if (values[field.index()] == null && !field.nullable()) {
        values[field.index()] = field.type() instanceof FieldType.ArrayOf ? List.of() : "";
      }
    }
    return schema.construct(values);
  }

  private List<Object> buildAll(FieldSchema list, List<?> sources) {
    MessageSchema entry = requireNonNull(entrySchema(list));
    return sources.stream().map(source -> build(entry, source)).toList();
  }

  private @Nullable Object keyOf(@Nullable Object source, FieldSchema field) {
    if (source instanceof Fetch.Request.Partition partition) {
      return partition.partition();
    } else if (source instanceof AlterReplicaLogDirs.Request.AlterReplicaLogDirTopic topic) {
      return topic.name();
    } else if (source instanceof Record struct) {
      Object key = first(struct, component -> component.getName().equals(field.name()));
      return key instanceof List<?> parts ? buildAll(field, parts) : key;
    }
    // The request's entry is a bare name or partition number.
    FieldType type = source instanceof String ? FieldType.Scalar.STRING : FieldType.Scalar.INT32;
    return field.type().equals(type) ? source : null;
  }

  private static List<?> entriesOf(Record struct) {
    return switch (struct) {
      case AlterReplicaLogDirs.Request moves ->
          moves.dirs().stream().flatMap(dir -> dir.topics().stream()).toList();
      case AlterUserScramCredentials.Request users ->
          Stream.concat(
                  users.deletions().stream().map(deletion -> deletion.name()),
                  users.upsertions().stream().map(upsertion -> upsertion.name()))
              .distinct()
              .toList();
      case DescribeLogDirs.Request _ ->
          List.of(); // It names topics, but its response lists directories.
      default ->
          first(struct, component -> component.getType() == List.class) instanceof List<?> entries
              ? entries
              : List.of();
    };
  }

  /** Returns the first of the matching components that is neither null nor an empty list. */
  private static @Nullable Object first(Record struct, Predicate<RecordComponent> filter) {
    try {
      for (RecordComponent component : RecordComponents.of(struct)) {
        Object value = filter.test(component) ? component.getAccessor().invoke(struct) : null;
        if (value != null && !value.equals(List.of())) {
          return value;
        }
      }
      return null;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot read " + struct.getClass(), e);
    }
  }

  private static boolean holdsErrors(FieldSchema field) {
    MessageSchema entry = entrySchema(field);
    return entry != null
        && entry.fixed().stream().anyMatch(inner -> inner.isErrorCode() || holdsErrors(inner));
  }

  private static @Nullable MessageSchema entrySchema(FieldSchema field) {
    return field.type() instanceof FieldType.ArrayOf list
            && list.element() instanceof FieldType.Struct entry
        ? entry.schema()
        : null;
  }
}
