package io.castellan.server.schemas.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.castellan.server.schemas.Comparison;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.SchemaLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Confluent's rules for Protobuf. Fields match by number, and messages by name. */
final class ProtobufCompatibility {
  private final Comparison comparison;
  private final Direction direction;
  private final List<Incompatibility> reasons = new ArrayList<>();

  /** Pairs of a reader's and a writer's message that are yet to be compared. */
  private final Deque<List<Descriptor>> pending = new ArrayDeque<>();

  private final Set<List<Descriptor>> seen = new HashSet<>();

  private ProtobufCompatibility(Comparison comparison, Direction direction) {
    this.comparison = comparison;
    this.direction = direction;
  }

  static List<Incompatibility> check(
      FileDescriptor reader, FileDescriptor writer, Direction direction) {
    return Comparison.run(
        comparison -> new ProtobufCompatibility(comparison, direction).compare(reader, writer));
  }

  private List<Incompatibility> compare(FileDescriptor reader, FileDescriptor writer) {
    if (!reader.getPackage().equals(writer.getPackage())) {
      add(
          "PACKAGE_CHANGED",
          "",
          "The package "
              + differs('"' + reader.getPackage() + '"', '"' + writer.getPackage() + '"'));
      return reasons;
    }
    Map<String, Descriptor> messages =
        Symbols.messages(reader).stream()
            .collect(Collectors.toMap(Descriptor::getFullName, message -> message));
    for (Descriptor written : Symbols.messages(writer)) {
      Descriptor read = messages.get(written.getFullName());
      if (read == null) {
        add(
            "MESSAGE_REMOVED",
            written.getFullName(),
            "The message " + written.getFullName() + " is missing in " + direction.reader());
      } else {
        enqueue(read, written);
      }
    }
    while (!pending.isEmpty()) {
      List<Descriptor> pair = pending.remove();
      compareFields(pair.get(0), pair.get(1));
      compareOneOfs(pair.get(0), pair.get(1));
    }
    return reasons;
  }

  private void enqueue(Descriptor reader, Descriptor writer) {
    if (seen.add(List.of(reader, writer))) {
      pending.add(List.of(reader, writer));
    }
  }

  private void compareFields(Descriptor reader, Descriptor writer) {
    comparison.count(1L + reader.getFields().size() + writer.getFields().size());
    for (FieldDescriptor written : writer.getFields()) {
      if (written.isRequired() && reader.findFieldByNumber(written.getNumber()) == null) {
        add(
            "REQUIRED_FIELD_REMOVED",
            written,
            "is required in " + direction.writer() + ", but missing in " + direction.reader());
      }
    }
    for (FieldDescriptor field : reader.getFields()) {
      FieldDescriptor written = writer.findFieldByNumber(field.getNumber());
      if (field.isRequired() && (written == null || !written.isRequired())) {
        add(
            "REQUIRED_FIELD_ADDED",
            field,
            "is required in " + direction.reader() + ", but not in " + direction.writer());
      }
      if (written != null) {
        compareTypes(field, written);
      }
    }
  }

  private void compareTypes(FieldDescriptor reader, FieldDescriptor writer) {
    String types = differs(describe(reader), describe(writer));
    boolean message = isMessage(reader);
    if (message ? reader.getType() != writer.getType() : isMessage(writer)) {
      add("FIELD_KIND_CHANGED", reader, types);
    } else if (!message && encoding(reader) != encoding(writer)) {
      add("FIELD_SCALAR_KIND_CHANGED", reader, types);
    } else if (!message
        && encoding(reader) != FieldDescriptor.Type.BYTES
        && reader.isRepeated() != writer.isRepeated()
        && hasLabel(reader)
        && hasLabel(writer)) {
      // Repeated numbers may be packed, which a single number cannot read.
      add("FIELD_NUMERIC_LABEL_CHANGED", reader, types);
    } else if (message
        && (Symbols.typeName(reader).equals(Symbols.typeName(writer))
            || (Symbols.isMap(reader) && Symbols.isMap(writer)))) {
      enqueue(reader.getMessageType(), writer.getMessageType());
    } else if (message) {
      add("FIELD_NAMED_TYPE_CHANGED", reader, types);
    }
  }

  private static boolean isMessage(FieldDescriptor field) {
    return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
  }

  /** As in Confluent's registry, only a label that the text spells out can conflict. */
  private static boolean hasLabel(FieldDescriptor field) {
    return field.isRepeated() || (field.hasPresence() && field.getRealContainingOneof() == null);
  }

  private void compareOneOfs(Descriptor reader, Descriptor writer) {
    Map<String, OneofDescriptor> writerOneOfs =
        writer.getRealOneofs().stream()
            .collect(
                Collectors.toMap(
                    OneofDescriptor::getName, oneOf -> oneOf, (first, second) -> first));
    for (OneofDescriptor oneOf : reader.getRealOneofs()) {
      OneofDescriptor written = writerOneOfs.get(oneOf.getName());
      for (FieldDescriptor field :
          written == null ? List.<FieldDescriptor>of() : written.getFields()) {
        FieldDescriptor kept = reader.findFieldByNumber(field.getNumber());
        if (kept == null || !oneOf.equals(kept.getRealContainingOneof())) {
          add(
              "ONEOF_FIELD_REMOVED",
              field,
              "is missing from the oneof " + oneOf.getName() + " in " + direction.reader());
        }
      }
      // The writer may set one field of each of these at once, and the reader would keep only the
      // last.
      long independent =
          oneOf.getFields().stream()
              .map(field -> writer.findFieldByNumber(field.getNumber()))
              .filter(Objects::nonNull)
              .map(field ->
                  field.getRealContainingOneof() == null
                      ? field.getName()
                      : field.getRealContainingOneof().getName())
              .distinct()
              .count();
      if (independent > 1) {
        add(
            written == null ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
            oneOf.getFullName(),
            "The oneof "
                + oneOf.getFullName()
                + " in "
                + direction.reader()
                + " has fields that "
                + direction.writer()
                + " can set together");
      }
    }
  }

  /** Returns one type for each set of types that can read each other. */
  private static FieldDescriptor.Type encoding(FieldDescriptor field) {
    return switch (field.getType()) {
      case INT32, UINT32, UINT64, BOOL, ENUM -> FieldDescriptor.Type.INT64;
      case SINT32 -> FieldDescriptor.Type.SINT64;
      case SFIXED32 -> FieldDescriptor.Type.FIXED32;
      case SFIXED64 -> FieldDescriptor.Type.FIXED64;
      case STRING -> FieldDescriptor.Type.BYTES;
      default -> field.getType();
    };
  }

  private static String describe(FieldDescriptor field) {
    String type = Symbols.typeName(field);
    return Symbols.isMap(field)
        ? "a map"
        : (field.isRepeated() ? "repeated " : "")
            + (type.startsWith(".") ? type.substring(1) : type);
  }

  private String differs(String inReader, String inWriter) {
    return "is "
        + inReader
        + " in "
        + direction.reader()
        + ", but "
        + inWriter
        + " in "
        + direction.writer();
  }

  private void add(String type, FieldDescriptor field, String predicate) {
    add(
        type,
        field.getFullName(),
        "The field " + field.getFullName() + " (number " + field.getNumber() + ") " + predicate);
  }

  private void add(String type, String path, String description) {
    if (reasons.size() < SchemaLimits.MAX_REASONS) {
      reasons.add(new Incompatibility(type, path, description));
    }
  }
}
