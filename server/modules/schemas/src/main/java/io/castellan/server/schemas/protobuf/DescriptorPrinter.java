package io.castellan.server.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.castellan.server.schemas.InvalidSchemaException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Turns a descriptor that a client sent into .proto text, for {@link ProtoText} to parse. As in
 * Confluent's registry, types get their full names, and a map stays a repeated entry.
 */
final class DescriptorPrinter {
  private final ProtoOutput out = new ProtoOutput();
  private final ExtensionRegistry extensions;
  private final boolean proto3;

  private DescriptorPrinter(FileDescriptor file) {
    extensions = new Symbols(file).extensions();
    proto3 = file.toProto().getSyntax().equals("proto3");
  }

  static String print(FileDescriptor file) {
    if (file.toProto().hasEdition()) {
      throw new InvalidSchemaException("Protobuf editions are not supported. Use proto2 or proto3");
    }
    return new DescriptorPrinter(file).file(file);
  }

  private String file(FileDescriptor file) {
    FileDescriptorProto proto = file.toProto();
    if (!proto.getSyntax().isEmpty()) {
      out.add("syntax = " + ProtoOutput.quote(proto.getSyntax()) + ";\n");
    }
    if (!file.getPackage().isEmpty()) {
      out.add("package " + file.getPackage() + ";\n");
    }
    for (int i = 0; i < proto.getDependencyCount(); i++) {
      out.add(
          "import "
              + (proto.getPublicDependencyList().contains(i) ? "public " : "")
              + ProtoOutput.quote(proto.getDependency(i))
              + ";\n");
    }
    statements(proto.getOptions());
    declarations(file.getMessageTypes(), file.getEnumTypes(), file.getExtensions());
    file.getServices().forEach(this::service);
    return out.toString();
  }

  private void declarations(
      List<Descriptor> messages,
      List<EnumDescriptor> enums,
      List<FieldDescriptor> extensionFields) {
    messages.forEach(message -> out.block("message " + message.getName(), () -> message(message)));
    enums.forEach(type -> out.block("enum " + type.getName(), () -> enumeration(type.toProto())));
    extensionFields.stream()
        .collect(
            Collectors.groupingBy(
                FieldDescriptor::getContainingType, LinkedHashMap::new, Collectors.toList()))
        .forEach((target, fields) ->
            out.block("extend ." + target.getFullName(), () -> fields.forEach(this::field)));
  }

  private void message(Descriptor message) {
    DescriptorProto proto = message.toProto();
    statements(proto.getOptions());
    proto
        .getReservedRangeList()
        .forEach(range -> range("reserved", range.getStart(), range.getEnd() - 1));
    proto.getReservedNameList().forEach(this::reservedName);
    proto
        .getExtensionRangeList()
        .forEach(range -> range("extensions", range.getStart(), range.getEnd() - 1));
    message.getFields().stream()
        .filter(field -> field.getRealContainingOneof() == null)
        .forEach(this::field);
    for (OneofDescriptor oneOf : message.getRealOneofs()) {
      out.block(
          "oneof " + oneOf.getName(),
          () -> {
            statements(oneOf.toProto().getOptions());
            oneOf.getFields().forEach(this::field);
          });
    }
    List<Descriptor> nested = new ArrayList<>(message.getNestedTypes());
    message.getFields().stream()
        .filter(field -> field.getType() == FieldDescriptor.Type.GROUP)
        .forEach(field -> nested.remove(field.getMessageType()));
    declarations(nested, message.getEnumTypes(), message.getExtensions());
  }

  private void field(FieldDescriptor field) {
    FieldDescriptorProto proto = field.toProto();

    boolean optional = proto3 ? proto.getProto3Optional() : field.getRealContainingOneof() == null;
    out.add(
        field.isRepeated()
            ? "repeated "
            : field.isRequired() ? "required " : optional ? "optional " : "");
    if (field.getType() == FieldDescriptor.Type.GROUP) {
      Descriptor group = field.getMessageType();
      // Otherwise a group could contain itself.
      if (field.isExtension() || !field.getContainingType().equals(group.getContainingType())) {
        throw new InvalidSchemaException(
            "The group " + field.getName() + " must be declared in the message that has it");
      }
      out.block("group " + group.getName() + " = " + field.getNumber(), () -> message(group));
      return;
    }
    out.add(Symbols.typeName(field) + " " + field.getName() + " = " + field.getNumber());
    List<String> options = options(proto.getOptions());
    if (proto.hasDefaultValue()) {
      options.add(
          "default = "
              + switch (field.getType()) {
                case STRING -> ProtoOutput.quote(proto.getDefaultValue());
                case BYTES -> literal(field.getDefaultValue());
                default -> proto.getDefaultValue();
              });
    }
    if (proto.hasJsonName() && !field.isExtension()) {
      options.add("json_name = " + ProtoOutput.quote(proto.getJsonName()));
    }
    endWith(options);
  }

  private void enumeration(EnumDescriptorProto proto) {
    statements(proto.getOptions());
    proto
        .getReservedRangeList()
        .forEach(range -> range("reserved", range.getStart(), range.getEnd()));
    proto.getReservedNameList().forEach(this::reservedName);
    for (EnumValueDescriptorProto value : proto.getValueList()) {
      out.add(value.getName() + " = " + value.getNumber());
      endWith(options(value.getOptions()));
    }
  }

  private void service(ServiceDescriptor service) {
    out.block(
        "service " + service.getName(),
        () -> {
          statements(service.toProto().getOptions());
          for (MethodDescriptor method : service.getMethods()) {
            String head =
                "rpc %s (%s.%s) returns (%s.%s)"
                    .formatted(
                        method.getName(),
                        method.isClientStreaming() ? "stream " : "",
                        method.getInputType().getFullName(),
                        method.isServerStreaming() ? "stream " : "",
                        method.getOutputType().getFullName());
            out.block(head, () -> statements(method.toProto().getOptions()));
          }
        });
  }

  private void range(String keyword, int first, int last) {
    out.add(keyword + " " + first + (last == first ? "" : " to " + last) + ";\n");
  }

  private void reservedName(String name) {
    out.add("reserved " + ProtoOutput.quote(name) + ";\n");
  }

  private void statements(Message options) {
    options(options).forEach(option -> out.add("option " + option + ";\n"));
  }

  private void endWith(List<String> options) {
    out.add(options.isEmpty() ? ";\n" : " [" + String.join(", ", options) + "];\n");
  }

  /** Custom options are unknown fields until they are parsed again with their declarations. */
  private List<String> options(Message options) {
    List<String> result = new ArrayList<>();
    try {
      Message known =
          options.getParserForType().parsePartialFrom(options.toByteString(), extensions);
      forEachValue(
          known,
          (field, value) ->
              result.add(
                  (field.isExtension() ? "(" + field.getFullName() + ")" : field.getName())
                      + " = "
                      + literal(value)));
    } catch (InvalidProtocolBufferException e) {
      throw new InvalidSchemaException("An option is invalid: " + e.getMessage());
    }
    return result;
  }

  private static String literal(Object value) {
    return switch (value) {
      case Message message -> {
        ProtoOutput fields = new ProtoOutput();
        forEachValue(
            message,
            (field, item) ->
                fields.add(
                    (field.isExtension() ? "[" + field.getFullName() + "]" : field.getName())
                        + ": "
                        + literal(item)
                        + " "));
        yield "{" + fields + "}";
      }
      case ByteString bytes -> '"' + TextFormat.escapeBytes(bytes) + '"';
      case EnumValueDescriptor constant -> constant.getName();
      case String text -> ProtoOutput.quote(text);
      default -> value.toString();
    };
  }

  private static void forEachValue(Message message, BiConsumer<FieldDescriptor, Object> action) {
    message
        .getAllFields()
        .forEach((field, value) -> {
          for (Object item : value instanceof List<?> list ? list : List.of(value)) {
            action.accept(field, unsigned(field, item));
          }
        });
  }

  private static Object unsigned(FieldDescriptor field, Object value) {
    return switch (field.getType()) {
      case UINT32, FIXED32 -> Integer.toUnsignedLong((Integer) value);
      case UINT64, FIXED64 -> new BigInteger(Long.toUnsignedString((Long) value));
      default -> value;
    };
  }
}
