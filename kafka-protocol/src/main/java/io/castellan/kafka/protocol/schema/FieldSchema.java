package io.castellan.kafka.protocol.schema;

import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * The schema of one message field at one version.
 *
 * @param name the name of the record component
 * @param index the position of the component in the record
 * @param type the wire type
 * @param present whether the field exists in this version
 * @param nullable whether the field may be null in this version
 * @param tag the field's tag, or -1 if it is not a tagged field
 * @param defaultValue the value used when the version lacks the field or its tag is omitted
 * @param ignorable whether the value may be dropped silently when this version lacks the field
 * @param accessor the record component's accessor
 */
public record FieldSchema(
    String name,
    int index,
    FieldType type,
    boolean present,
    boolean nullable,
    int tag,
    @Nullable Object defaultValue,
    boolean ignorable,
    Method accessor) {

  /** Returns whether this is a tagged field. */
  public boolean isTagged() {
    return tag >= 0;
  }

  /** Returns whether this field holds the error code of its struct. */
  public boolean isErrorCode() {
    return type == FieldType.Scalar.INT16
        && (name.equals("errorCode") || name.equals("partitionErrorCode"));
  }
}
