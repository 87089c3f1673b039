package io.castellan.server.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaLimits;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses a file and those that it imports, and resolves their names. */
final class ProtoLinker {
  /** protobuf-java looks for a type in each enclosing scope of each imported file. */
  private static final long MAX_LOOKUPS = 20L * SchemaLimits.MAX_STEPS;

  private static final Pattern META_OPTION = Pattern.compile("\\(\\s*\\.?confluent\\.\\w+_meta");

  private final Map<String, String> references;
  private final Map<String, FileDescriptor> linked = new HashMap<>();
  private final Set<String> inProgress = new HashSet<>();
  private long lookups;

  ProtoLinker(Map<String, String> references) {
    this.references = references;
  }

  ProtoFile link(String path, String text) {
    FileDescriptorProto sent = decodeBase64(text);
    String source = sent == null ? text : DescriptorPrinter.print(build(sent));
    ProtoFileElement element = ProtoText.parse(source);
    FileDescriptorProto proto = DescriptorBuilder.unlinked(element, path);
    FileDescriptor file = build(proto);
    // Confluent's registry adds tags without this import. Clients read them from the descriptor.
    if (META_OPTION.matcher(source).find() && !new Symbols(file).has("confluent.field_meta")) {
      file = build(proto.toBuilder().addDependency("confluent/meta.proto").build());
    }
    return new ProtoFile(element, file);
  }

  /** Any .proto text has a semicolon or a brace, so it is never valid base64. */
  private static @Nullable FileDescriptorProto decodeBase64(String text) {
    if (text.isBlank()) {
      throw new InvalidSchemaException("The schema is empty");
    }
    try {
      return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text.strip()));
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      return null;
    }
  }

  /** As in Confluent's registry, a missing import is an error only if a type is then missing. */
  private FileDescriptor build(FileDescriptorProto proto) {
    List<FileDescriptor> imports = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    FileDescriptorProto.Builder found =
        proto.toBuilder().clearDependency().clearPublicDependency().clearWeakDependency();
    if (proto.getDependencyCount() > SchemaLimits.MAX_REFERENCES) {
      throw new InvalidSchemaException(
          "The schema has more than " + SchemaLimits.MAX_REFERENCES + " imports");
    }
    Set<Integer> publicImports = Set.copyOf(proto.getPublicDependencyList());
    for (int i = 0; i < proto.getDependencyCount(); i++) {
      FileDescriptor imported = resolve(proto.getDependency(i));
      if (imported == null) {
        missing.add(proto.getDependency(i));
        continue;
      }
      if (publicImports.contains(i)) {
        found.addPublicDependency(imports.size());
      }
      found.addDependency(imported.getName());
      imports.add(imported);
    }
    checkScope(proto.getPackage(), proto.getExtensionList(), proto.getMessageTypeList());
    proto.getEnumTypeList().forEach(type -> checkName(proto.getPackage() + "." + type.getName()));
    proto
        .getServiceList()
        .forEach(service ->
            count(
                checkName(proto.getPackage() + "." + service.getName()),
                2 * service.getMethodCount()));
    try {
      return buildWithBuiltIns(found, imports);
    } catch (DescriptorValidationException | RuntimeException e) {
      throw new InvalidSchemaException(
          e.getMessage()
              + (missing.isEmpty()
                  ? ""
                  : " No reference is named " + String.join(" or ", missing)));
    }
  }

  /** Confluent's registry has stored files that use a built-in type without importing it. */
  private FileDescriptor buildWithBuiltIns(
      FileDescriptorProto.Builder proto, List<FileDescriptor> imports)
      throws DescriptorValidationException {
    try {
      return FileDescriptor.buildFrom(proto.build(), imports.toArray(FileDescriptor[]::new));
    } catch (DescriptorValidationException e) {
      List<String> paths =
          Stream.concat(
                  typeNames(proto.getExtensionList(), proto.getMessageTypeList()),
                  proto.getServiceList().stream()
                      .flatMap(service -> service.getMethodList().stream())
                      .flatMap(rpc -> Stream.of(rpc.getInputType(), rpc.getOutputType())))
              .map(BuiltInFiles::pathOf)
              .filter(path -> path != null && !proto.getDependencyList().contains(path))
              .distinct()
              .toList();
      if (paths.isEmpty()) {
        throw e;
      }
      paths.forEach(path -> imports.add(Objects.requireNonNull(resolve(path))));
      return FileDescriptor.buildFrom(
          proto.addAllDependency(paths).build(), imports.toArray(FileDescriptor[]::new));
    }
  }

  private static Stream<String> typeNames(
      List<FieldDescriptorProto> fields, List<DescriptorProto> messages) {
    return Stream.concat(
        fields.stream().flatMap(field -> Stream.of(field.getTypeName(), field.getExtendee())),
        messages.stream()
            .flatMap(message ->
                Stream.concat(
                    typeNames(message.getFieldList(), message.getNestedTypeList()),
                    typeNames(message.getExtensionList(), List.of()))));
  }

  private @Nullable FileDescriptor resolve(String path) {
    FileDescriptor file = BuiltInFiles.wellKnown(path);
    if (file != null) {
      return file;
    }
    String text = references.containsKey(path) ? references.get(path) : BuiltInFiles.text(path);
    if (text != null && !linked.containsKey(path)) {
      if (!inProgress.add(path)) {
        throw new InvalidSchemaException("The imports form a cycle through " + path);
      }
      linked.put(path, link(path, text).descriptor());
      inProgress.remove(path);
    }
    return linked.get(path);
  }

  private void checkScope(
      String scope, List<FieldDescriptorProto> fields, List<DescriptorProto> messages) {
    count(
        checkName(scope),
        (int) fields.stream().filter(field -> field.hasTypeName() || field.hasExtendee()).count());
    for (FieldDescriptorProto field : fields) {
      if (field.getNumber() > RawMessage.MAX_FIELD_NUMBER) {
        throw new InvalidSchemaException(
            "The number of field " + field.getName() + " is above " + RawMessage.MAX_FIELD_NUMBER);
      }
    }
    for (DescriptorProto message : messages) {
      String name = scope + "." + message.getName();
      checkScope(name, message.getFieldList(), message.getNestedTypeList());
      checkScope(name, message.getExtensionList(), List.of());
      message.getEnumTypeList().forEach(type -> checkName(name + "." + type.getName()));
    }
  }

  private static String checkName(String name) {
    if (name.length() > SchemaLimits.MAX_NAME_CHARS) {
      throw new InvalidSchemaException(
          "A full name has more than " + SchemaLimits.MAX_NAME_CHARS + " characters: " + name);
    }
    return name;
  }

  private void count(String scope, int typeNames) {
    lookups += (scope.chars().filter(c -> c == '.').count() + 1) * typeNames * (linked.size() + 1);
    if (lookups > MAX_LOOKUPS) {
      throw new InvalidSchemaException("The schema has too many fields and imports");
    }
  }
}
