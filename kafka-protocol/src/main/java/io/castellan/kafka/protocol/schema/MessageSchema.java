package io.castellan.kafka.protocol.schema;

import java.lang.reflect.Constructor;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The immutable schema of a message or nested struct at one version. {@link
 * ReflectiveMessageSchemaBuilder} derives it from a record's declaration, and both the interpreted
 * and the compiled codec use it.
 */
public final class MessageSchema {

  private final Class<? extends Record> type;
  private final Constructor<?> constructor;
  private final short version;
  private final boolean flexible;
  private final List<FieldSchema> fields;
  private final List<FieldSchema> fixed;
  private final List<FieldSchema> tagged;
  private final List<FieldSchema> unwritable;
  private final int leastBytes;

  MessageSchema(
      Class<? extends Record> type,
      Constructor<?> constructor,
      short version,
      boolean flexible,
      List<FieldSchema> fields) {
    this.type = type;
    this.constructor = constructor;
    this.version = version;
    this.flexible = flexible;
    this.fields = List.copyOf(fields);
    List<FieldSchema> present = fields.stream().filter(FieldSchema::present).toList();
    this.fixed = present.stream().filter(field -> !field.isTagged()).toList();
    this.tagged =
        present.stream()
            .filter(FieldSchema::isTagged)
            .sorted(Comparator.comparingInt(FieldSchema::tag))
            .toList();
    this.unwritable =
        fields.stream().filter(field -> !field.present() && !field.ignorable()).toList();
    int minBytes = flexible ? 1 : 0;
    for (FieldSchema field : fixed) {
      boolean maybeNullStruct = field.nullable() && field.type() instanceof FieldType.Struct;
      minBytes += maybeNullStruct ? 1 : field.type().leastBytes(flexible);
    }
    this.leastBytes = minBytes;
  }

  /**
   * Returns the schema of a message at a version.
   *
   * @param type a record annotated with {@link Api} or {@link Versions}
   * @throws IllegalArgumentException if the message has no such version or its declaration is
   *     invalid
   */
  public static MessageSchema of(Class<? extends Record> type, int version) {
    return ReflectiveMessageSchemaBuilder.read(type, version);
  }

  /** Returns the Java record class that represents the message. */
  public Class<? extends Record> type() {
    return type;
  }

  /** Returns the message version. */
  public short version() {
    return version;
  }

  /** Returns whether this version uses compact lengths and tagged fields (KIP-482). */
  public boolean flexible() {
    return flexible;
  }

  /**
   * Returns all fields of the message in declaration order, including those that are absent from
   * this version.
   */
  public List<FieldSchema> fields() {
    return fields;
  }

  /** Returns this version's non-tagged fields, in wire order. */
  public List<FieldSchema> fixed() {
    return fixed;
  }

  /** Returns this version's tagged fields, in ascending tag order. */
  public List<FieldSchema> tagged() {
    return tagged;
  }

  /**
   * Returns the fields that are absent from this version and not {@link Ignorable}. They must have
   * their default values when the message is written.
   */
  public List<FieldSchema> unwritable() {
    return unwritable;
  }

  /** Returns the field with the given tag, or null if this version has no such tag. */
  public @Nullable FieldSchema tagged(int tag) {
    for (FieldSchema field : tagged) {
      if (field.tag() == tag) {
        return field;
      }
    }
    return null;
  }

  /**
   * Returns the smallest number of bytes that an encoded message or struct with this schema can
   * occupy.
   */
  public int leastBytes() {
    return leastBytes;
  }

  /**
   * Returns a new array with the default value of every field of the message, in declaration order.
   */
  public @Nullable Object[] defaults() {
    @Nullable Object[] values = new @Nullable Object[fields.size()];
    for (FieldSchema field : fields) {
      values[field.index()] = field.defaultValue();
    }
    return values;
  }

  /** Returns the canonical constructor of the message's Java record class. */
  Constructor<?> constructor() {
    return constructor;
  }

  /**
   * Creates an instance of the message's Java record class from the given field values, which are
   * in declaration order.
   */
  public Object construct(@Nullable Object[] values) {
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(this + ": failed to invoke the record constructor", e);
    }
  }

  /**
   * Returns the name of the message's Java record class, qualified by its enclosing classes, such
   * as {@code Fetch.Request}.
   */
  public String name() {
    Class<?> outer = type.getEnclosingClass();
    String prefix = "";
    while (outer != null) {
      prefix = outer.getSimpleName() + "." + prefix;
      outer = outer.getEnclosingClass();
    }
    return prefix + type.getSimpleName();
  }

  @Override
  public String toString() {
    return name() + " v" + version;
  }
}
