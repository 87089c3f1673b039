package io.castellan.server.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import io.castellan.server.schemas.InvalidSchemaException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kotlin.ranges.IntRange;
import org.jspecify.annotations.Nullable;

/** Turns a parsed .proto file into a descriptor, as protoc does. */
final class DescriptorBuilder {
  private static final Map<String, FieldDescriptorProto.Type> SCALARS =
      Stream.of(FieldDescriptor.Type.values())
          .filter(type ->
              type.getJavaType() != FieldDescriptor.JavaType.MESSAGE
                  && type != FieldDescriptor.Type.ENUM)
          .collect(
              Collectors.toMap(
                  type -> type.name().toLowerCase(Locale.ROOT), FieldDescriptor.Type::toProto));

  /** Each option is merged with a copy of those before it. */
  private static final int MAX_OPTIONS = 200;

  private final boolean proto3;

  /** Absent until the file has been linked. */
  private final @Nullable Symbols symbols;

  private DescriptorBuilder(ProtoFileElement file, @Nullable Symbols symbols) {
    proto3 = String.valueOf(file.getSyntax()).equals("proto3");
    this.symbols = symbols;
  }

  /** Returns a descriptor to link: its type names are as written, and it has no custom options. */
  static FileDescriptorProto unlinked(ProtoFileElement file, String path) {
    FileDescriptorProto.Builder proto = new DescriptorBuilder(file, null).file(file).setName(path);
    proto.addAllDependency(file.getImports()).addAllDependency(file.getWeakImports());
    file.getPublicImports()
        .forEach(name -> proto.addPublicDependency(proto.getDependencyCount()).addDependency(name));
    return proto.build();
  }

  /** Returns the descriptor for clients, whose runtimes need full names, types and JSON names. */
  static FileDescriptorProto complete(ProtoFileElement file, FileDescriptor linked) {
    return new DescriptorBuilder(file, new Symbols(linked))
        .file(file)
        .setName(linked.getName())
        .addAllDependency(linked.toProto().getDependencyList())
        .addAllPublicDependency(linked.toProto().getPublicDependencyList())
        .build();
  }

  static String camelCase(String name) {
    StringBuilder result = new StringBuilder();
    for (int i = 0; i < name.length(); i++) {
      if (name.charAt(i) != '_') {
        result.append(
            i > 0 && name.charAt(i - 1) == '_'
                ? Character.toUpperCase(name.charAt(i))
                : name.charAt(i));
      }
    }
    return result.toString();
  }

  static String entryName(String mapField) {
    return camelCase("_" + mapField) + "Entry";
  }

  private FileDescriptorProto.Builder file(ProtoFileElement file) {
    FileDescriptorProto.Builder proto = FileDescriptorProto.newBuilder();
    String scope = Objects.requireNonNullElse(file.getPackageName(), "");
    if (!scope.isEmpty()) {
      proto.setPackage(scope);
    }
    if (proto3) {
      proto.setSyntax("proto3");
    }
    options(scope, file.getOptions(), proto::getOptionsBuilder);
    types(scope, file.getTypes(), proto::addMessageType, proto::addEnumType);
    extensions(scope, file.getExtendDeclarations(), proto::addExtension);
    file.getServices().forEach(service -> service(scope, service, proto.addServiceBuilder()));
    return proto;
  }

  private void types(
      String scope,
      List<TypeElement> types,
      Consumer<DescriptorProto> messages,
      Consumer<EnumDescriptorProto> enums) {
    for (TypeElement type : types) {
      if (type instanceof MessageElement message) {
        messages.accept(message(Symbols.qualify(scope, message.getName()), message));
      } else {
        enums.accept(enumeration(scope, (EnumElement) type));
      }
    }
  }

  private DescriptorProto message(String scope, MessageElement message) {

    DescriptorProto.Builder proto = DescriptorProto.newBuilder().setName(message.getName());
    options(scope, message.getOptions(), proto::getOptionsBuilder);
    // The entries of maps come last, so that they do not shift the indexes of nested messages.
    types(scope, message.getNestedTypes(), proto::addNestedType, proto::addEnumType);
    message
        .getFields()
        .forEach(field ->
            proto.addField(
                field.getType().startsWith("map<")
                    ? mapField(scope, field, proto)
                    : field(scope, field)));
    message.getGroups().forEach(group -> proto.addField(group(scope, group, proto)));
    for (OneOfElement oneOf : message.getOneOfs()) {
      oneOf
          .getGroups()
          .forEach(group ->
              proto.addField(group(scope, group, proto).setOneofIndex(proto.getOneofDeclCount())));
      oneOf
          .getFields()
          .forEach(field ->
              proto.addField(field(scope, field).setOneofIndex(proto.getOneofDeclCount())));
      options(
          scope,
          oneOf.getOptions(),
          proto.addOneofDeclBuilder().setName(oneOf.getName())::getOptionsBuilder);
    }
    // In proto3, an optional field is alone in a oneof that follows the declared ones.
    for (FieldDescriptorProto.Builder field : proto.getFieldBuilderList()) {
      if (field.getProto3Optional()) {
        field.setOneofIndex(proto.getOneofDeclCount());
        proto
            .addOneofDeclBuilder()
            .setName((field.getName().startsWith("_") ? "X" : "_") + field.getName());
      }
    }
    message
        .getReserveds()
        .forEach(reserved ->
            ranges(
                reserved.getValues(),
                proto::addReservedName,
                (first, last) -> proto.addReservedRangeBuilder().setStart(first).setEnd(last + 1)));
    message
        .getExtensions()
        .forEach(range ->
            ranges(
                range.getValues(),
                name -> {},
                (first, last) ->
                    proto.addExtensionRangeBuilder().setStart(first).setEnd(last + 1)));
    extensions(scope, message.getExtendDeclarations(), proto::addExtension);
    return proto.build();
  }

  /** A group declares a message, and a field with that name in lower case. */
  private FieldDescriptorProto.Builder group(
      String scope, GroupElement group, DescriptorProto.Builder parent) {
    if (proto3) {
      throw new InvalidSchemaException("proto3 has no groups. Use a nested message");
    }
    String name = Symbols.qualify(scope, group.getName());
    DescriptorProto.Builder type = parent.addNestedTypeBuilder().setName(group.getName());
    group.getFields().forEach(field -> type.addField(field(name, field)));
    return label(
            field(scope, group.getName().toLowerCase(Locale.ROOT), group.getTag(), "." + name),
            group.getLabel())
        .setType(FieldDescriptorProto.Type.TYPE_GROUP);
  }

  private FieldDescriptorProto.Builder label(
      FieldDescriptorProto.Builder proto, Field.@Nullable Label label) {
    if (label == Field.Label.REPEATED) {
      proto.setLabel(FieldDescriptorProto.Label.LABEL_REPEATED);
    } else if (label == Field.Label.REQUIRED) {
      proto.setLabel(FieldDescriptorProto.Label.LABEL_REQUIRED);
    } else if (label == Field.Label.OPTIONAL && proto3) {
      proto.setProto3Optional(true);
    }
    return proto;
  }

  private FieldDescriptorProto.Builder mapField(
      String scope, FieldElement field, DescriptorProto.Builder parent) {
    String[] types =
        field.getType().substring("map<".length(), field.getType().length() - 1).split(", ", 2);
    if (!SCALARS.containsKey(types[0]) || List.of("float", "double", "bytes").contains(types[0])) {
      throw new InvalidSchemaException(
          "The keys of map " + field.getName() + " must be integers, booleans or strings");
    }
    String name = entryName(field.getName());
    DescriptorProto.Builder entry = parent.addNestedTypeBuilder().setName(name);
    entry.getOptionsBuilder().setMapEntry(true);
    entry.addField(field(scope + "." + name, "key", 1, types[0]));
    entry.addField(field(scope + "." + name, "value", 2, types[1]));
    return field(scope, field)
        .setLabel(FieldDescriptorProto.Label.LABEL_REPEATED)
        .setTypeName("." + scope + "." + name);
  }

  private FieldDescriptorProto.Builder field(String scope, FieldElement field) {
    FieldDescriptorProto.Builder proto =
        label(field(scope, field.getName(), field.getTag(), field.getType()), field.getLabel());
    String value = field.getDefaultValue();
    if (value != null) {
      proto.setDefaultValue(
          field.getType().equals("bytes")
              ? TextFormat.escapeBytes(value.getBytes(StandardCharsets.ISO_8859_1))
              : value);
    }
    if (field.getJsonName() != null) {
      proto.setJsonName(field.getJsonName());
    }
    options(scope, field.getOptions(), proto::getOptionsBuilder);
    return proto;
  }

  private FieldDescriptorProto.Builder field(String scope, String name, int number, String type) {
    FieldDescriptorProto.Builder proto =
        FieldDescriptorProto.newBuilder()
            .setName(name)
            .setNumber(number)
            .setJsonName(camelCase(name))
            .setLabel(FieldDescriptorProto.Label.LABEL_OPTIONAL);
    FieldDescriptorProto.Type scalar = SCALARS.get(type);
    if (scalar != null) {
      return proto.setType(scalar);
    }
    if (symbols == null) {
      return proto.setTypeName(type);
    }
    FieldDescriptor linked = symbols.field(scope, name);
    return proto.setType(linked.getType().toProto()).setTypeName(Symbols.typeName(linked));
  }

  private void extensions(
      String scope, List<ExtendElement> extendDeclarations, Consumer<FieldDescriptorProto> add) {
    for (ExtendElement extend : extendDeclarations) {
      for (FieldElement field : extend.getFields()) {
        String target =
            symbols == null
                ? extend.getName()
                : "." + symbols.field(scope, field.getName()).getContainingType().getFullName();
        add.accept(field(scope, field).setExtendee(target).build());
      }
    }
  }

  private EnumDescriptorProto enumeration(String scope, EnumElement element) {
    EnumDescriptorProto.Builder proto = EnumDescriptorProto.newBuilder().setName(element.getName());
    options(scope, element.getOptions(), proto::getOptionsBuilder);
    for (EnumConstantElement constant : element.getConstants()) {
      options(
          scope,
          constant.getOptions(),
          proto.addValueBuilder().setName(constant.getName()).setNumber(constant.getTag())
              ::getOptionsBuilder);
    }
    element
        .getReserveds()
        .forEach(reserved ->
            ranges(
                reserved.getValues(),
                proto::addReservedName,
                (first, last) -> proto.addReservedRangeBuilder().setStart(first).setEnd(last)));
    return proto.build();
  }

  private void service(String scope, ServiceElement service, ServiceDescriptorProto.Builder proto) {
    options(scope, service.getOptions(), proto.setName(service.getName())::getOptionsBuilder);
    for (RpcElement rpc : service.getRpcs()) {
      MethodDescriptor linked =
          symbols == null ? null : symbols.method(service.getName(), rpc.getName());
      MethodDescriptorProto.Builder method =
          proto
              .addMethodBuilder()
              .setName(rpc.getName())
              .setInputType(
                  linked == null ? rpc.getRequestType() : "." + linked.getInputType().getFullName())
              .setOutputType(
                  linked == null
                      ? rpc.getResponseType()
                      : "." + linked.getOutputType().getFullName())
              .setClientStreaming(rpc.getRequestStreaming())
              .setServerStreaming(rpc.getResponseStreaming());
      options(scope, rpc.getOptions(), method::getOptionsBuilder);
    }
  }

  private static void ranges(
      List<Object> values, Consumer<String> names, BiConsumer<Integer, Integer> ranges) {
    for (Object value : values) {
      if (value instanceof IntRange range) {
        ranges.accept(range.getFirst(), range.getLast());
      } else if (value instanceof Integer number) {
        ranges.accept(number, number);
      } else {
        names.accept(value.toString());
      }
    }
  }

  /** Sets the options that are declared and valid. The others stay in the schema's text only. */
  private void options(
      String scope, List<OptionElement> options, Supplier<Message.Builder> target) {
    if (options.size() > MAX_OPTIONS) {
      throw new InvalidSchemaException("A declaration has more than " + MAX_OPTIONS + " options");
    }
    for (OptionElement option : options) {
      if (symbols != null || !option.isParenthesized()) {
        ProtoOutput text = new ProtoOutput();
        textFormat(scope, option, text);
        parseOption(text.toString(), target.get()).ifPresent(target.get()::mergeFrom);
      }
    }
  }

  private Optional<Message> parseOption(String text, Message.Builder options) {
    Message.Builder parsed = options.getDefaultInstanceForType().newBuilderForType();
    try {
      TextFormat.merge(
          text,
          symbols == null ? ExtensionRegistry.getEmptyRegistry() : symbols.extensions(),
          parsed);
      return parsed.isInitialized() ? Optional.of(parsed.build()) : Optional.empty();
    } catch (TextFormat.ParseException e) {
      return Optional.empty();
    }
  }

  private void textFormat(String scope, OptionElement option, ProtoOutput text) {
    text.add(
        option.isParenthesized() && symbols != null
            ? "[" + symbols.optionName(scope, option.getName()) + "]: "
            : option.getName() + ": ");
    if (option.getValue() instanceof OptionElement inner) {
      textFormat(scope, inner, text.add("{"));
      text.add("}");
    } else {
      text.value(option, false);
    }
  }
}
