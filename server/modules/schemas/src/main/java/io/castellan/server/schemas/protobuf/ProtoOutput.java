package io.castellan.server.schemas.protobuf;

import com.squareup.wire.schema.internal.parser.OptionElement;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaLimits;
import java.math.BigInteger;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Indented .proto text of bounded size. */
final class ProtoOutput {
  private final StringBuilder text = new StringBuilder();
  private int depth;

  ProtoOutput add(String more) {
    if (!text.isEmpty() && text.charAt(text.length() - 1) == '\n') {
      // A blank line is indented as the head of its block is. The GUID depends on that.
      text.append("  ".repeat(more.equals("\n") ? Math.max(0, depth - 1) : depth));
    }
    // What is stored must parse again.
    if (text.append(more).length() > SchemaLimits.MAX_SCHEMA_CHARS) {
      throw new InvalidSchemaException(
          "As .proto text, the schema has more than "
              + SchemaLimits.MAX_SCHEMA_CHARS
              + " characters");
    }
    return this;
  }

  void indented(Runnable body) {
    depth++;
    body.run();
    depth--;
  }

  /** Writes {@code head { body }} and ends the line. */
  void block(String head, Runnable body) {
    add(head + " {").indented(body);
    add("}\n");
  }

  /** Writes the items after a line break, if there are any. */
  <T> void section(List<T> items, Consumer<T> print) {
    if (!items.isEmpty()) {
      add("\n");
      items.forEach(print);
    }
  }

  /** Writes each item on a line of its own, with commas, between two brackets. */
  <T> void list(String open, Collection<T> items, Consumer<T> print, String close) {
    add(open)
        .indented(() -> {
          String separator = "\n";
          for (T item : items) {
            add(separator);
            print.accept(item);
            separator = ",\n";
          }
        });
    add("\n").add(close);
  }

  /**
   * Writes an option's value as Wire parsed it, in a form that Protobuf's text format also reads.
   */
  void value(Object value, boolean sorted) {
    if (value instanceof Map<?, ?> map) {
      Map<?, ?> entries = sorted ? new TreeMap<>(map) : map;
      if (sorted) {
        entries.values().removeIf(List.of()::equals);
      }
      list(
          "{",
          entries.entrySet(),
          entry -> add(entry.getKey() + ": ").value(entry.getValue(), sorted),
          "}");
    } else if (sorted && value instanceof List<?> items && items.size() == 1) {
      value(items.get(0), true);
    } else if (value instanceof List<?> items) {
      list("[", items, item -> value(item, sorted), "]");
    } else if (value instanceof OptionElement.OptionPrimitive primitive) {
      word(primitive.getValue().toString(), sorted);
    } else {
      add(quote(value.toString()));
    }
  }

  void value(OptionElement option, boolean sorted) {
    switch (option.getKind()) {
      case BOOLEAN, NUMBER, ENUM -> word(option.getValue().toString(), sorted);
      default -> value(option.getValue(), sorted);
    }
  }

  /** A descriptor does not say how a number was spelled. */
  private void word(String word, boolean normal) {
    if (normal && word.matches("-?0[xX]\\p{XDigit}+")) {
      add(new BigInteger(word.replaceFirst("0[xX]", ""), 16).toString());
    } else {
      add(normal && word.matches("-?\\d+\\.\\d*") ? word.replaceFirst("\\.?0*$", "") : word);
    }
  }

  static String quote(String value) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      int named = "\"'\\\n\r\t\7\b\f\13".indexOf(c);
      if (named >= 0) {
        quoted.append('\\').append("\"'\\nrtabfv".charAt(named));
      } else if (c < ' ') {
        quoted.append("\\%03o".formatted((int) c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
