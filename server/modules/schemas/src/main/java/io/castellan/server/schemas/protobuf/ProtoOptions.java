package io.castellan.server.schemas.protobuf;

import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.OptionElement.Kind;
import com.squareup.wire.schema.internal.parser.OptionElement.OptionPrimitive;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The normal form of a declaration's options, which text and descriptors spell differently. */
final class ProtoOptions {
  private ProtoOptions() {}

  /**
   * Sorts options by name, and joins the fields of one: {@code (a).b.c = 1, (a).d = 2} becomes
   * {@code (a) = {b: {c: 1}, d: 2}}.
   *
   * @param qualify returns the full name of a custom option
   */
  static List<OptionElement> normalize(List<OptionElement> options, UnaryOperator<String> qualify) {
    Map<String, List<OptionElement>> custom = new LinkedHashMap<>();
    List<OptionElement> result = new ArrayList<>();
    for (OptionElement option : options) {
      if (option.isParenthesized()) {
        custom.computeIfAbsent(qualify.apply(option.getName()), k -> new ArrayList<>()).add(option);
      } else {
        result.add(option);
      }
    }
    custom.forEach((name, parts) -> {
      // Only an option that does not repeat can be set field by field.
      if (parts.stream().anyMatch(part -> part.getKind() == Kind.OPTION)
          && parts.stream().allMatch(ProtoOptions::isMessage)) {
        result.add(new OptionElement(name, Kind.MAP, join(parts), true));
      } else {
        parts.forEach(
            part -> result.add(new OptionElement(name, part.getKind(), part.getValue(), true)));
      }
    });
    result.sort(Comparator.comparing(OptionElement::getName));
    return result;
  }

  static boolean isMessage(OptionElement option) {
    return option.getKind() == Kind.OPTION || option.getKind() == Kind.MAP;
  }

  /** Returns the fields that the parts of one option set. */
  static Map<Object, Object> join(List<OptionElement> parts) {
    Map<Object, Object> fields = new LinkedHashMap<>();
    for (OptionElement part : parts) {
      if (part.getValue() instanceof Map<?, ?> whole) {
        whole.forEach((name, value) -> fields.merge(name, value, ProtoOptions::concat));
      } else {
        set(fields, part);
      }
    }
    return fields;
  }

  private static void set(Map<Object, Object> root, OptionElement option) {
    List<String> path = new ArrayList<>();
    OptionElement leaf = option;
    while (leaf.getValue() instanceof OptionElement inner) {
      path.addAll(
          inner.isParenthesized()
              ? List.of("[" + inner.getName() + "]")
              : List.of(inner.getName().split("\\.", -1)));
      leaf = inner;
    }
    Map<Object, Object> fields = root;
    for (String name : path.subList(0, path.size() - 1)) {
      Map<Object, Object> nested =
          new LinkedHashMap<>(fields.get(name) instanceof Map<?, ?> known ? known : Map.of());
      fields.put(name, nested);
      fields = nested;
    }
    fields.merge(path.get(path.size() - 1), value(leaf), ProtoOptions::concat);
  }

  private static Object concat(Object first, Object second) {
    return Stream.concat(items(first), items(second)).toList();
  }

  /** Returns the values of a repeated field, of which a single one needs no brackets. */
  static Stream<?> items(Object value) {
    return value instanceof List<?> list ? list.stream() : Stream.of(value);
  }

  private static Object value(OptionElement option) {
    return switch (option.getKind()) {
      case BOOLEAN, NUMBER, ENUM -> new OptionPrimitive(option.getKind(), option.getValue());
      default -> option.getValue();
    };
  }
}
