package io.castellan.server.amqp.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Prints some fields of the management API's objects, as the {@code list_} commands do. */
final class CliTable {
  /** AMQP tables, which RabbitMQ prints as Erlang terms. */
  private static final Set<String> FIELD_TABLES = Set.of("arguments", "client_properties");

  /** Columns whose value is JSON text, even in JSON. */
  private static final Set<String> DOCUMENTS = Set.of("definition", "value", "limits");

  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

  private final CliContext session;
  private final PrintStream out;
  private final List<String> columns;

  /** Creates a table with fixed columns, given with spaces between them. */
  CliTable(CliContext session, String columns) {
    this(session, List.of(columns.split(" ")));
  }

  CliTable(CliContext session, List<String> columns) {
    this.session = session;
    this.out = session.out();
    this.columns = columns;
  }

  /** Returns a table of the columns that the command line names, or else of the default ones. */
  static CliTable choose(CliContext session, String defaults, String others) {
    List<String> chosen = new ArrayList<>();
    session.args().values().forEach(word -> chosen.addAll(List.of(word.split(",", -1))));
    chosen.removeIf(String::isEmpty);
    Set<String> unknown = new TreeSet<>(chosen);
    List<String> known = List.of((defaults + " " + others).split("\\s+"));
    known.forEach(unknown::remove);
    if (!unknown.isEmpty()) {
      throw CliFailure.usage(
          "Info key(s) %s are not supported. The keys are: %s"
              .formatted(String.join(",", unknown), String.join(", ", known)));
    }
    if (chosen.isEmpty() && session.args().has("verbose")) {
      return new CliTable(session, known);
    }
    return chosen.isEmpty()
        ? new CliTable(session, defaults)
        : new CliTable(session, chosen.stream().distinct().toList());
  }

  List<String> columns() {
    return columns;
  }

  void print(JsonNode rows) {
    CliArguments args = session.args();
    print(rows, !args.has("no-table-headers") && !args.has("silent"));
  }

  void print(JsonNode rows, boolean withHeader) {
    print(rows, withHeader, session.formatter());
  }

  /** Prints with borders, unless the command line names a formatter. */
  void printPretty(JsonNode rows) {
    print(rows, true, session.formatter().isEmpty() ? "pretty_table" : session.formatter());
  }

  private void print(JsonNode rows, boolean withHeader, String formatter) {
    if (session.isJson()) {
      printJson(rows);
      return;
    } else if (rows.isEmpty()) {
      return;
    }
    List<List<String>> lines = new ArrayList<>();
    if (withHeader || session.formatter().equals("csv")) {
      lines.add(columns);
    }
    for (JsonNode row : rows) {
      lines.add(columns.stream().map(column -> escape(cell(column, row.path(column)))).toList());
    }
    switch (formatter) {
      case "csv" -> lines.forEach(this::printCsv);
      case "pretty_table" -> printBoxed(lines);
      default -> lines.forEach(cells -> out.println(String.join("\t", cells)));
    }
  }

  /** A name that a client chose must not start another row, or command the terminal. */
  static String escape(String text) {
    return CONTROL.matcher(text).replaceAll(c -> "\\\\%03o".formatted((int) c.group().charAt(0)));
  }

  private static String cell(String column, JsonNode value) {
    if (value.isMissingNode() || value.isNull()) {
      return "";
    } else if (FIELD_TABLES.contains(column)) {
      return erlangTerm(value);
    } else if (DOCUMENTS.contains(column)) {
      return CliJson.write(value);
    } else if (!value.isContainerNode()) {
      return value.asText();
    }
    StringJoiner list = new StringJoiner(", ", "[", "]");
    if (value.isArray()) {
      value.forEach(element -> list.add(element.asText()));
    }
    String pair = column.equals("effective_policy_definition") ? "{<<\"%s\">>, %s}" : "{%s, %s}";
    value.properties().forEach(f -> list.add(pair.formatted(f.getKey(), cell("", f.getValue()))));
    return list.toString();
  }

  private static String erlangTerm(JsonNode value) {
    if (!value.isContainerNode()) {
      return value.isNull() ? "undefined" : CliJson.write(value);
    }
    StringJoiner list = new StringJoiner(",", "[", "]");
    if (value.isArray()) {
      value.forEach(element -> list.add(erlangTerm(element)));
    }
    value
        .properties()
        .forEach(
            f -> list.add("{" + CliJson.quote(f.getKey()) + "," + erlangTerm(f.getValue()) + "}"));
    return list.toString();
  }

  private void printJson(JsonNode rows) {
    out.println("[");
    String separator = "";
    for (JsonNode row : rows) {
      ObjectNode selected = JsonMappers.object();
      for (String column : columns) {
        JsonNode value = row.path(column);
        if (FIELD_TABLES.contains(column)) {
          selected.set(column, triples(value));
        } else if (DOCUMENTS.contains(column) || value.isMissingNode() || value.isNull()) {
          selected.put(column, cell(column, value));
        } else if (value.isObject()) {
          ArrayNode pairs = selected.putArray(column);
          value.properties().forEach(f -> pairs.addArray().add(f.getKey()).add(f.getValue()));
        } else {
          selected.set(column, value);
        }
      }
      out.println(separator + CliJson.write(selected));
      separator = ",";
    }
    out.println("]");
  }

  /** Returns an AMQP table as a list of name, type and value. */
  private static ArrayNode triples(JsonNode table) {
    ArrayNode triples = CliJson.array();
    for (var field : table.properties()) {
      JsonNode value = field.getValue();
      String type =
          switch (value.getNodeType()) {
            case OBJECT -> "table";
            case ARRAY -> "array";
            case BOOLEAN -> "bool";
            case NUMBER -> value.isIntegralNumber() ? "long" : "double";
            case STRING -> "longstr";
            default -> "void";
          };
      triples
          .addArray()
          .add(field.getKey())
          .add(type)
          .add(value.isObject() ? triples(value) : value);
    }
    return triples;
  }

  private void printCsv(List<String> cells) {
    StringJoiner line = new StringJoiner("\",\"", "\"", "\"");
    cells.forEach(cell -> line.add(cell.replace("\"", "\"\"")));
    out.println(line);
  }

  private void printBoxed(List<List<String>> lines) {
    int[] widths = new int[columns.size()];
    for (List<String> cells : lines) {
      for (int i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], cells.get(i).length());
      }
    }
    String rule = rule(widths, "┌", "┬", "┐");
    String innerRule = rule(widths, "├", "┼", "┤");
    for (List<String> cells : lines) {
      StringJoiner line = new StringJoiner(" │ ", "│ ", " │");
      for (int i = 0; i < widths.length; i++) {
        line.add(cells.get(i) + " ".repeat(widths[i] - cells.get(i).length()));
      }
      out.println(rule);
      out.println(line);
      rule = innerRule;
    }
    out.println(rule(widths, "└", "┴", "┘"));
  }

  private static String rule(int[] widths, String left, String between, String right) {
    StringJoiner rule = new StringJoiner(between, left, right);
    for (int width : widths) {
      rule.add("─".repeat(width + 2));
    }
    return rule.toString();
  }
}
