package io.castellan.server.schemas.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.ExtensionsElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import kotlin.ranges.IntRange;
import org.jspecify.annotations.Nullable;

/**
 * Prints a file in the layout of Confluent's registry, without comments. Messages keep their order,
 * because records name them by index.
 */
final class ProtoPrinter {
  private final ProtoOutput out = new ProtoOutput();

  /** Present when normalizing, which sorts what has no order and qualifies names. */
  private final @Nullable Symbols symbols;

  private final boolean extensions;

  /** The options that replace those of some messages and fields. */
  private final IdentityHashMap<Object, List<OptionElement>> replaced = new IdentityHashMap<>();

  private ProtoPrinter(@Nullable Symbols symbols, boolean extensions) {
    this.extensions = extensions;
    this.symbols = symbols;
  }

  static String canonical(ProtoFileElement file) {
    return new ProtoPrinter(null, true).file(file);
  }

  static String withOptions(
      ProtoFileElement file, IdentityHashMap<Object, List<OptionElement>> options) {
    ProtoPrinter printer = new ProtoPrinter(null, true);
    printer.replaced.putAll(options);
    return printer.file(file);
  }

  /** Leaves out the extensions, their ranges and the custom options, apart from Confluent's. */
  static String withoutExtensions(ProtoFileElement file) {
    return new ProtoPrinter(null, false).file(file);
  }

  static String normalized(ProtoFileElement file, Symbols symbols) {
    String text = new ProtoPrinter(symbols, true).file(file);
    // Joined options nest more deeply, and what is stored must parse again.
    return ProtoText.scan(text);
  }

  private String file(ProtoFileElement file) {
    String scope = Objects.requireNonNullElse(file.getPackageName(), "");
    // A descriptor does not say whether its file declared proto2, which is the default.
    if (file.getSyntax() != null
        && (symbols == null || file.getSyntax().toString().equals("proto3"))) {
      out.add("syntax = \"" + file.getSyntax() + "\";\n");
    }
    if (!scope.isEmpty()) {
      out.add("package " + scope + ";\n");
    }
    List<String> imports = new ArrayList<>();
    sorted(file.getImports(), path -> path).forEach(path -> imports.add(ProtoOutput.quote(path)));
    sorted(file.getPublicImports(), path -> path)
        .forEach(path -> imports.add("public " + ProtoOutput.quote(path)));
    sorted(file.getWeakImports(), path -> path)
        .forEach(path -> imports.add("weak " + ProtoOutput.quote(path)));
    out.section(imports, path -> out.add("import " + path + ";\n"));
    options(scope, file.getOptions());
    types(scope, file.getTypes());
    extend(scope, file.getExtendDeclarations());
    out.section(file.getServices(), service -> service(scope, service));
    return out.toString().isEmpty() ? "syntax = \"proto2\";\n" : out.toString();
  }

  private void types(String scope, List<TypeElement> types) {
    List<TypeElement> ordered = new ArrayList<>(types);
    ordered.sort(Comparator.comparing(type -> type instanceof EnumElement));
    out.section(
        ordered,
        type -> {
          if (type instanceof MessageElement message) {
            out.block(
                "message " + message.getName(),
                () -> message(Symbols.qualify(scope, message.getName()), message));
          } else {
            out.block("enum " + type.getName(), () -> enumeration(scope, (EnumElement) type));
          }
        });
  }

  private void message(String scope, MessageElement message) {
    reserved(message.getReserveds());
    options(scope, replaced.getOrDefault(message, message.getOptions()));
    fields(scope, message.getFields());
    out.section(
        sorted(message.getOneOfs(), ProtoPrinter::lowestNumber),
        oneOf ->
            out.block(
                "oneof " + oneOf.getName(),
                () -> {
                  options(scope, oneOf.getOptions());
                  fields(scope, oneOf.getFields());
                  groups(scope, oneOf.getGroups());
                }));
    groups(scope, message.getGroups());
    out.section(
        ranges(
            ifExtended(message.getExtensions()).stream()
                .map(ExtensionsElement::getValues)
                .toList()),
        ranges -> out.add("extensions " + ranges + ";\n"));
    extend(scope, message.getExtendDeclarations());
    Set<String> entries = new HashSet<>();
    for (FieldElement field : message.getFields()) {
      if (symbols != null && isOwnMap(symbols.field(scope, field.getName()))) {
        entries.add(symbols.field(scope, field.getName()).getMessageType().getName());
      }
    }
    types(
        scope,
        message.getNestedTypes().stream()
            .filter(type -> !entries.contains(type.getName()))
            .toList());
  }

  private static int lowestNumber(OneOfElement oneOf) {
    return IntStream.concat(
            oneOf.getFields().stream().mapToInt(FieldElement::getTag),
            oneOf.getGroups().stream().mapToInt(GroupElement::getTag))
        .min()
        .orElse(0);
  }

  private void groups(String scope, List<GroupElement> groups) {
    out.section(
        sorted(groups, GroupElement::getTag),
        group ->
            out.block(
                label(group.getLabel()) + "group " + group.getName() + " = " + group.getTag(),
                () -> fields(Symbols.qualify(scope, group.getName()), group.getFields())));
  }

  private static String label(Field.@Nullable Label label) {
    return label == null ? "" : label.name().toLowerCase(Locale.ROOT) + " ";
  }

  private <T> List<T> ifExtended(List<T> items) {
    return extensions ? items : List.of();
  }

  /** Whether {@code map<K, V>} declares exactly this field and its entry. */
  private static boolean isOwnMap(FieldDescriptor field) {
    return Symbols.isMap(field)
        && !field.isExtension()
        && field
            .getMessageType()
            .getFullName()
            .equals(
                field.getContainingType().getFullName()
                    + "."
                    + DescriptorBuilder.entryName(field.getName()));
  }

  private void enumeration(String scope, EnumElement element) {
    // Unlike a message, an enum has no blank lines.
    out.add("\n");
    ranges(element.getReserveds().stream().map(ReservedElement::getValues).toList())
        .forEach(ranges -> out.add("reserved " + ranges + ";\n"));
    arranged(scope, element.getOptions()).forEach(this::statement);
    // The first constant is the default, so it stays first.
    List<EnumConstantElement> constants = element.getConstants();
    for (EnumConstantElement constant :
        sorted(constants, each -> each.equals(constants.get(0)) ? Long.MIN_VALUE : each.getTag())) {
      out.add(constant.getName() + " = " + constant.getTag());
      inlineOptions(scope, constant.getOptions());
    }
  }

  /** Normalized, each extended message has one block. */
  private void extend(String scope, List<ExtendElement> declared) {
    List<Map.Entry<String, List<FieldElement>>> blocks = new ArrayList<>();
    Map<String, List<FieldElement>> byTarget = new LinkedHashMap<>();
    for (ExtendElement extend : ifExtended(declared)) {
      if (symbols == null) {
        blocks.add(Map.entry(extend.getName(), extend.getFields()));
      } else {
        for (FieldElement field : extend.getFields()) {
          Descriptor target = symbols.field(scope, field.getName()).getContainingType();
          byTarget.computeIfAbsent("." + target.getFullName(), k -> new ArrayList<>()).add(field);
        }
      }
    }
    blocks.addAll(byTarget.entrySet());
    out.section(
        blocks,
        block -> out.block("extend " + block.getKey(), () -> fields(scope, block.getValue())));
  }

  private void service(String scope, ServiceElement service) {
    out.block(
        "service " + service.getName(),
        () -> {
          options(scope, service.getOptions());
          out.section(
              service.getRpcs(),
              rpc -> {
                MethodDescriptor method =
                    symbols == null ? null : symbols.method(service.getName(), rpc.getName());
                String head =
                    "rpc %s (%s%s) returns (%s%s)"
                        .formatted(
                            rpc.getName(),
                            rpc.getRequestStreaming() ? "stream " : "",
                            method == null
                                ? rpc.getRequestType()
                                : "." + method.getInputType().getFullName(),
                            rpc.getResponseStreaming() ? "stream " : "",
                            method == null
                                ? rpc.getResponseType()
                                : "." + method.getOutputType().getFullName());
                if (rpc.getOptions().isEmpty()) {
                  out.add(head + ";\n");
                } else {
                  out.add(head + " {").indented(() -> options(scope, rpc.getOptions()));
                  out.add("};\n");
                }
              });
        });
  }

  private void fields(String scope, List<FieldElement> fields) {
    out.section(sorted(fields, FieldElement::getTag), field -> field(scope, field));
  }

  private void field(String scope, FieldElement field) {
    Field.Label label = field.getLabel();
    String type = field.getType();
    if (symbols != null) {
      FieldDescriptor linked = symbols.field(scope, field.getName());
      type = Symbols.typeName(linked);
      if (isOwnMap(linked)) {
        Descriptor entry = linked.getMessageType();
        label = null;
        type =
            "map<"
                + Symbols.typeName(entry.findFieldByNumber(1))
                + ", "
                + Symbols.typeName(entry.findFieldByNumber(2))
                + ">";
      }
    }
    out.add(label(label) + type + " " + field.getName() + " = " + field.getTag());
    List<OptionElement> options = new ArrayList<>(replaced.getOrDefault(field, field.getOptions()));
    if (field.getDefaultValue() != null) {
      boolean text =
          type.equals("string")
              || type.equals("bytes")
              || !field.getDefaultValue().matches("[\\w.+-]+");
      options.add(
          new OptionElement(
              "default",
              text ? OptionElement.Kind.STRING : OptionElement.Kind.ENUM,
              field.getDefaultValue(),
              false));
    }
    String jsonName = field.getJsonName();
    if (jsonName != null
        && (symbols == null || !jsonName.equals(DescriptorBuilder.camelCase(field.getName())))) {
      options.add(new OptionElement("json_name", OptionElement.Kind.STRING, jsonName, false));
    }
    inlineOptions(scope, options);
  }

  private void reserved(List<ReservedElement> reserved) {
    out.section(
        ranges(reserved.stream().map(ReservedElement::getValues).toList()),
        ranges -> out.add("reserved " + ranges + ";\n"));
  }

  /** Returns the text of each statement. Normalized, each has one number, range or name. */
  private List<String> ranges(List<List<Object>> statements) {
    if (symbols == null) {
      return statements.stream()
          .map(values -> values.stream().map(ProtoPrinter::range).collect(Collectors.joining(", ")))
          .toList();
    }
    return statements.stream()
        .flatMap(List::stream)
        .sorted(Comparator.comparingLong(ProtoPrinter::firstNumber).thenComparing(Object::toString))
        .map(ProtoPrinter::range)
        .toList();
  }

  /** Names follow all numbers. */
  private static long firstNumber(Object value) {
    if (value instanceof IntRange range) {
      return range.getFirst();
    }
    return value instanceof Integer number ? number : Long.MAX_VALUE;
  }

  private static String range(Object value) {
    if (value instanceof IntRange range) {
      int last = range.getLast();
      return range.getFirst()
          + (last == range.getFirst()
              ? ""
              : " to " + (last >= RawMessage.MAX_FIELD_NUMBER ? "max" : String.valueOf(last)));
    }
    return value instanceof String name ? ProtoOutput.quote(name) : value.toString();
  }

  private void options(String scope, List<OptionElement> options) {
    out.section(arranged(scope, options), this::statement);
  }

  private void statement(OptionElement option) {
    out.add("option ");
    option(option);
    out.add(";\n");
  }

  private void inlineOptions(String scope, List<OptionElement> declared) {
    List<OptionElement> options = arranged(scope, declared);
    if (options.size() == 1) {
      out.add(" [");
      option(options.get(0));
      out.add("]");
    } else if (!options.isEmpty()) {
      out.list(" [", options, this::option, "]");
    }
    out.add(";\n");
  }

  /** Returns the options to print, in order. */
  private List<OptionElement> arranged(String scope, List<OptionElement> options) {
    if (symbols != null) {
      return ProtoOptions.normalize(options, name -> symbols.optionName(scope, name));
    }
    return options.stream()
        .filter(option ->
            extensions
                || !option.isParenthesized()
                || option.getName().matches("\\.?confluent\\..*"))
        .toList();
  }

  private void option(OptionElement option) {
    out.add(option.isParenthesized() ? "(" + option.getName() + ")" : option.getName());
    if (option.getValue() instanceof OptionElement inner) {
      out.add(".");
      option(inner);
    } else {
      out.add(" = ").value(option, symbols != null);
    }
  }

  private <T, K extends Comparable<K>> List<T> sorted(List<T> items, Function<T, K> key) {
    if (symbols == null) {
      return items;
    }
    return items.stream()
        .map(item -> Map.entry(key.apply(item), item))
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .toList();
  }
}
