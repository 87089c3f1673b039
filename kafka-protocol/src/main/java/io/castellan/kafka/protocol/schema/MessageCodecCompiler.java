package io.castellan.kafka.protocol.schema;

import static java.lang.invoke.MethodType.methodType;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.ArrayList;
import java.util.List;

/**
 * Compiles a message schema into one method handle for reading and one for writing. Each is a tree
 * whose leaves are {@link WireReader} and {@link WireWriter} methods, record accessors and
 * canonical constructors. The JIT can inline the whole tree, which makes it equivalent to
 * hand-written code.
 *
 * <p>The reading handle is built by wrapping the constructor in one {@code foldArguments} step per
 * field. The first field's step is the outermost, so the fields are read in wire order and the
 * constructor runs last. Tagged fields can arrive in any order, so they are read into one array and
 * then extracted from it.
 */
final class MessageCodecCompiler {

  private static final MethodHandles.Lookup LOOKUP = MethodHandles.lookup();
  private static final MethodType READ = methodType(Object.class, WireReader.class);
  private static final MethodType STEP = methodType(void.class, Object.class, WireWriter.class);

  private MessageCodecCompiler() {}

  /**
   * Returns a method handle that takes a {@link WireReader} and returns the decoded message. Its
   * type is {@code (WireReader)Object}.
   */
  static MethodHandle reader(MessageSchema schema) {
    try {
      return structReader(schema).asType(READ);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(schema + ": failed to compile the reader", e);
    }
  }

  /**
   * Returns a method handle that takes a message and a {@link WireWriter}, and writes the message.
   * Its type is {@code (Object, WireWriter)void}.
   */
  static MethodHandle writer(MessageSchema schema) {
    try {
      return structWriter(schema);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(schema + ": failed to compile the writer", e);
    }
  }

  /**
   * Returns a method handle that takes a {@link WireReader}, reads one struct and returns it as an
   * instance of the struct's Java record class.
   */
  private static MethodHandle structReader(MessageSchema schema)
      throws ReflectiveOperationException {
    MethodHandle build = LOOKUP.unreflectConstructor(schema.constructor());
    List<FieldSchema> fields = schema.fields();
    for (int i = fields.size() - 1; i >= 0; i--) {
      FieldSchema field = fields.get(i);
      if (!field.present()) {
        build = MethodHandles.insertArguments(build, i, field.defaultValue());
      }
    }
    // The constructor takes the fields in declaration order. Adapt it to take the non-tagged
    // fields, then an Object[] with the tagged field values, then the WireReader.
    build = extractTaggedFields(schema, build);
    int fixedCount = schema.fixed().size();
    if (!schema.tagged().isEmpty()) {
      build = MethodHandles.foldArguments(build, fixedCount, tagReader(schema));
    } else if (schema.flexible()) {
      build =
          MethodHandles.foldArguments(
              build, fixedCount, helperMethod("skipTags", void.class, WireReader.class));
    }
    for (int i = fixedCount - 1; i >= 0; i--) {
      build = MethodHandles.foldArguments(build, i, fieldReader(schema, schema.fixed().get(i)));
    }
    return build;
  }

  private static MethodHandle tagReader(MessageSchema schema) throws ReflectiveOperationException {
    MethodHandle[] readers = new MethodHandle[schema.fields().size()];
    for (FieldSchema field : schema.tagged()) {
      readers[field.index()] = fieldReader(schema, field).asType(READ);
    }
    MethodHandle tags =
        helperMethod(
            "readTags",
            Object[].class,
            MessageSchema.class,
            MethodHandle[].class,
            Object[].class,
            WireReader.class);
    return MethodHandles.insertArguments(tags, 0, schema, readers, schema.defaults());
  }

  private static MethodHandle extractTaggedFields(MessageSchema schema, MethodHandle build)
      throws ReflectiveOperationException {
    int fixedCount = schema.fixed().size();
    boolean anyTags = !schema.tagged().isEmpty();
    List<Class<?>> parameterTypes = new ArrayList<>();
    schema.fixed().forEach(field -> parameterTypes.add(field.accessor().getReturnType()));
    if (anyTags) {
      parameterTypes.add(Object[].class);
    }
    parameterTypes.add(WireReader.class);
    List<FieldSchema> present = schema.fields().stream().filter(FieldSchema::present).toList();
    int[] order = new int[present.size()];
    int nextFixed = 0;
    MethodHandle picked = build;
    for (int i = 0; i < present.size(); i++) {
      FieldSchema field = present.get(i);
      if (!field.isTagged()) {
        order[i] = nextFixed++;
        continue;
      }
      order[i] = fixedCount;
      MethodHandle pick = helperMethod("pick", Object.class, int.class, Object[].class);
      pick = MethodHandles.insertArguments(pick, 0, field.index());
      picked =
          MethodHandles.filterArguments(
              picked, i, pick.asType(methodType(field.accessor().getReturnType(), Object[].class)));
    }
    return MethodHandles.permuteArguments(picked, methodType(schema.type(), parameterTypes), order);
  }

  /**
   * Returns a method handle that takes a {@link WireReader}, reads one field and returns its value
   * as the field's declared Java type.
   */
  private static MethodHandle fieldReader(MessageSchema schema, FieldSchema field)
      throws ReflectiveOperationException {
    MethodHandle read = valueReader(field.type(), schema.flexible());
    if (field.nullable() && field.type() instanceof FieldType.Struct) {
      MethodHandle nullable =
          helperMethod(
              "readNullable", Object.class, MethodHandle.class, boolean.class, WireReader.class);
      read = MethodHandles.insertArguments(nullable, 0, read.asType(READ), field.isTagged());
    }
    Class<?> type = field.accessor().getReturnType();
    if (!type.isPrimitive() && !field.nullable()) {
      MethodHandle required = helperMethod("required", Object.class, Object.class);
      read =
          MethodHandles.filterReturnValue(
              read, required.asType(methodType(type, read.type().returnType())));
    }
    return read.asType(methodType(type, WireReader.class));
  }

  private static MethodHandle valueReader(FieldType type, boolean compact)
      throws ReflectiveOperationException {
    if (type instanceof FieldType.ArrayOf array) {
      if (array.element() == FieldType.Scalar.INT32) {
        MethodHandle ints = helperMethod("readInts", List.class, boolean.class, WireReader.class);
        return MethodHandles.insertArguments(ints, 0, compact);
      }
      MethodHandle element = valueReader(array.element(), compact).asType(READ);
      MethodHandle list =
          helperMethod(
              "readList",
              List.class,
              MethodHandle.class,
              int.class,
              boolean.class,
              WireReader.class);
      return MethodHandles.insertArguments(
          list, 0, element, array.element().leastBytes(compact), compact);
    }
    if (type instanceof FieldType.Struct struct) {
      return structReader(struct.schema());
    }
    return switch ((FieldType.Scalar) type) {
      case BOOLEAN -> readMethod("readBoolean", boolean.class);
      case INT8 -> readMethod("readByte", byte.class);
      case INT16 -> readMethod("readShort", short.class);
      case UINT16 -> readMethod("readUnsignedShort", int.class);
      case INT32 -> readMethod("readInt", int.class);
      case INT64 -> readMethod("readLong", long.class);
      case FLOAT64 -> readMethod("readDouble", double.class);
      case UUID -> readMethod("readUuid", Uuid.class);
      case STRING -> readMethod(compact ? "readCompactString" : "readString", String.class);
      case BYTES -> readMethod(compact ? "readCompactBytes" : "readBytes", Bytes.class);
      case RECORDS ->
          readMethod(compact ? "readCompactRecords" : "readRecords", RecordsPayload.class);
    };
  }

  /**
   * Returns a method handle of type {@code (Object, WireWriter)void} that writes a struct. The
   * handle first checks that non-ignorable fields absent from this version have their default
   * values. It then writes the regular fields, followed by the tagged fields.
   */
  private static MethodHandle structWriter(MessageSchema schema)
      throws ReflectiveOperationException {
    List<MethodHandle> steps = new ArrayList<>();
    for (FieldSchema field : schema.unwritable()) {
      MethodHandle check =
          helperMethod(
              "requireDefault", void.class, MessageSchema.class, FieldSchema.class, Object.class);
      check = MethodHandles.insertArguments(check, 0, schema, field);
      check = MethodHandles.filterArguments(check, 0, boxedAccessor(field));
      steps.add(MethodHandles.dropArguments(check, 1, WireWriter.class));
    }
    for (FieldSchema field : schema.fixed()) {
      steps.add(fieldWriter(schema, field));
    }
    if (schema.flexible()) {
      steps.add(tagWriter(schema));
    }
    return sequence(steps);
  }

  private static MethodHandle sequence(List<MethodHandle> steps) {
    MethodHandle combined = MethodHandles.empty(STEP);
    for (int i = steps.size() - 1; i >= 0; i--) {
      combined =
          i == steps.size() - 1
              ? steps.get(i)
              : MethodHandles.foldArguments(combined, steps.get(i));
    }
    return combined;
  }

  private static MethodHandle fieldWriter(MessageSchema schema, FieldSchema field)
      throws ReflectiveOperationException {
    MethodHandle write =
        field.isErrorCode()
            ? writeMethod("writeErrorCode", short.class)
            : valueWriter(field.type(), schema.flexible());
    if (field.nullable() && field.type() instanceof FieldType.Struct) {
      MethodHandle nullable =
          helperMethod(
              "writeNullable",
              void.class,
              MethodHandle.class,
              int.class,
              WireWriter.class,
              Object.class);
      write = MethodHandles.insertArguments(nullable, 0, write, field.isTagged() ? 0 : -1);
    }
    Class<?> valueType = write.type().parameterType(1);
    MethodHandle get =
        LOOKUP.unreflect(field.accessor()).asType(methodType(valueType, Object.class));
    if (!valueType.isPrimitive() && !field.nullable()) {
      MethodHandle required =
          helperMethod(
              "required", Object.class, MessageSchema.class, FieldSchema.class, Object.class);
      required = MethodHandles.insertArguments(required, 0, schema, field);
      get = MethodHandles.filterReturnValue(get, required.asType(methodType(valueType, valueType)));
    }
    return swapArguments(MethodHandles.filterArguments(write, 1, get));
  }

  /**
   * Returns a method handle that takes a {@link WireWriter} and a value of the given wire type, and
   * writes the value.
   */
  private static MethodHandle valueWriter(FieldType type, boolean compact)
      throws ReflectiveOperationException {
    if (type instanceof FieldType.ArrayOf array) {
      if (array.element() == FieldType.Scalar.INT32) {
        MethodHandle ints =
            helperMethod("writeInts", void.class, boolean.class, WireWriter.class, List.class);
        return MethodHandles.insertArguments(ints, 0, compact);
      }
      MethodHandle element = swapArguments(asObject(valueWriter(array.element(), compact)));
      MethodHandle list =
          helperMethod(
              "writeList",
              void.class,
              MethodHandle.class,
              boolean.class,
              WireWriter.class,
              List.class);
      return MethodHandles.insertArguments(list, 0, element, compact);
    }
    if (type instanceof FieldType.Struct struct) {
      return swapArguments(structWriter(struct.schema()));
    }
    return switch ((FieldType.Scalar) type) {
      case BOOLEAN -> writeMethod("writeBoolean", boolean.class);
      case INT8 -> writeMethod("writeByte", byte.class);
      case INT16 -> writeMethod("writeShort", short.class);
      case UINT16 -> writeMethod("writeUnsignedShort", int.class);
      case INT32 -> writeMethod("writeInt", int.class);
      case INT64 -> writeMethod("writeLong", long.class);
      case FLOAT64 -> writeMethod("writeDouble", double.class);
      case UUID -> writeMethod("writeUuid", Uuid.class);
      case STRING -> writeMethod(compact ? "writeCompactString" : "writeString", String.class);
      case BYTES -> writeMethod(compact ? "writeCompactBytes" : "writeBytes", Bytes.class);
      case RECORDS ->
          writeMethod(compact ? "writeCompactRecords" : "writeRecords", RecordsPayload.class);
    };
  }

  /**
   * Returns a method handle that writes the number of tagged fields with non-default values,
   * followed by those fields. Usually there are none, and only the count is written.
   */
  private static MethodHandle tagWriter(MessageSchema schema) throws ReflectiveOperationException {
    MethodHandle count =
        MethodHandles.dropArguments(MethodHandles.constant(int.class, 0), 0, Object.class);
    List<MethodHandle> steps = new ArrayList<>();
    for (FieldSchema field : schema.tagged()) {
      MethodHandle set = helperMethod("set", int.class, Object.class, Object.class);
      set = MethodHandles.insertArguments(set, 0, field.defaultValue());
      set = MethodHandles.filterArguments(set, 0, boxedAccessor(field));
      MethodHandle tag =
          helperMethod(
              "writeTag",
              void.class,
              int.class,
              MethodHandle.class,
              int.class,
              Object.class,
              WireWriter.class);
      steps.add(
          MethodHandles.foldArguments(
              MethodHandles.insertArguments(tag, 0, field.tag(), fieldWriter(schema, field)), set));
      // Extend the method handle that counts tagged fields, so that it adds 1 if this field has a
      // non-default value.
      MethodHandle sum =
          MethodHandles.filterArguments(
              helperMethod("sum", int.class, int.class, int.class), 1, set);
      count = MethodHandles.foldArguments(sum, count);
    }
    MethodHandle write =
        helperMethod(
            "writeTags", void.class, MethodHandle.class, int.class, Object.class, WireWriter.class);
    return MethodHandles.foldArguments(
        MethodHandles.insertArguments(write, 0, sequence(steps)), count);
  }

  private static MethodHandle boxedAccessor(FieldSchema field) throws ReflectiveOperationException {
    return LOOKUP.unreflect(field.accessor()).asType(methodType(Object.class, Object.class));
  }

  private static MethodHandle asObject(MethodHandle write) {
    return write.asType(methodType(void.class, WireWriter.class, Object.class));
  }

  /**
   * Swaps a method handle's two arguments, converting between the types {@code (WireWriter,
   * Object)void} and {@code (Object, WireWriter)void}.
   */
  private static MethodHandle swapArguments(MethodHandle write) {
    MethodType type = write.type();
    return MethodHandles.permuteArguments(
        write, methodType(void.class, type.parameterType(1), type.parameterType(0)), 1, 0);
  }

  private static MethodHandle readMethod(String name, Class<?> type)
      throws ReflectiveOperationException {
    return LOOKUP.findVirtual(WireReader.class, name, methodType(type));
  }

  private static MethodHandle writeMethod(String name, Class<?> type)
      throws ReflectiveOperationException {
    return LOOKUP.findVirtual(WireWriter.class, name, methodType(void.class, type));
  }

  private static MethodHandle helperMethod(String name, Class<?> result, Class<?>... parameters)
      throws ReflectiveOperationException {
    return LOOKUP.findStatic(
        MessageFieldReadWriteMethods.class, name, methodType(result, parameters));
  }
}
