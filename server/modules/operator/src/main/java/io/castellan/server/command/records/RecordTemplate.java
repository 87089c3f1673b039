package io.castellan.server.command.records;

import static io.castellan.server.command.records.RecordOptions.refuseIf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.ConfigException;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** What {@code consume} prints for each record. The letters in {@code --format} are rpk's. */
record RecordTemplate(List<Part> parts) {
  private static final String FIELDS = "tpodkvhKVHi";
  private static final String HEADER_FIELDS = "kvKV";
  private static final Part KEY = new Placeholder('k', "");
  private static final Part VALUE = new Placeholder('v', "");

  sealed interface Part {}

  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Literal(byte[] bytes) implements Part {}

  /** A field by its letter, and its form: empty, {@code hex}, {@code base64} or {@code iso}. */
  record Placeholder(char letter, String form) implements Part {}

  /** Repeats a template for each header. */
  record EachHeader(RecordTemplate template) implements Part {}

  /** Returns the template for {@code --print} and {@code --key-separator}. */
  static RecordTemplate of(List<RecordPrinter.Column> columns, byte[] separator, byte[] delimiter) {
    List<Part> parts = new ArrayList<>();
    for (RecordPrinter.Column column : columns) {
      if (!parts.isEmpty()) {
        parts.add(new Literal(separator));
      }
      parts.add(
          switch (column) {
            case TOPIC -> new Placeholder('t', "");
            case PARTITION -> new Placeholder('p', "");
            case OFFSET -> new Placeholder('o', "");
            case TIMESTAMP -> new Placeholder('d', "iso");
            case HEADERS -> new Placeholder('h', "");
            case KEY -> KEY;
            case VALUE -> VALUE;
          });
    }
    parts.add(new Literal(delimiter));
    return new RecordTemplate(parts);
  }

  /** Parses the value of {@code --format}. */
  static RecordTemplate parse(String text) {
    RecordTemplate template = parse(text, FIELDS);
    refuseIf(
        template.parts.stream().allMatch(Literal.class::isInstance),
        "--format must be json, or a template such as '%k %v\\n'. For the data's format, use --value-format");
    return template;
  }

  private static RecordTemplate parse(String text, String letters) {
    List<Part> parts = new ArrayList<>();
    var literal = new ByteArrayOutputStream();
    for (int at = 0; at < text.length(); ) {
      int c = text.codePointAt(at);
      if (c != '%' && c != '\\') {
        literal.writeBytes(Character.toString(c).getBytes(UTF_8));
        at += Character.charCount(c);
        continue;
      }
      refuseIf(at + 1 == text.length(), "--format ends with a lone " + (char) c);
      char letter = text.charAt(at + 1);
      at += 2;
      if (c == '\\') {
        literal.write(escape(letter, text.substring(at, Math.min(text.length(), at + 2))));
        at += letter == 'x' ? 2 : 0;
      } else if ("%{}".indexOf(letter) >= 0) {
        literal.write(letter);
      } else {
        refuseIf(
            letters.indexOf(letter) < 0,
            "--format has no field %" + letter + " here. Use" + letters.replaceAll("\\w", " %$0"));
        int end = text.startsWith("{", at) ? closingBrace(text, at) : -1;
        parts.add(new Literal(literal.toByteArray()));
        literal.reset();
        parts.add(
            end < 0 ? new Placeholder(letter, "") : withForm(letter, text.substring(at + 1, end)));
        at = Math.max(at, end + 1);
      }
    }
    parts.add(new Literal(literal.toByteArray()));
    return new RecordTemplate(parts);
  }

  private static int escape(char letter, String next) {
    int simple = "ntr0\\".indexOf(letter);
    if (simple >= 0) {
      return "\n\t\r\0\\".charAt(simple);
    }
    refuseIf(
        letter != 'x' || !next.matches("\\p{XDigit}{2}"),
        "--format has the escapes \\n, \\t, \\r, \\0, \\\\ and \\xNN, but not \\" + letter);
    return HexFormat.fromHexDigits(next);
  }

  private static int closingBrace(String text, int opening) {
    int depth = 0;
    for (int at = opening; at < text.length(); at += text.charAt(at) == '%' ? 2 : 1) {
      depth += text.charAt(at) == '{' ? 1 : text.charAt(at) == '}' ? -1 : 0;
      if (depth == 0) {
        return at;
      }
    }
    throw new ConfigException("--format has a { without its }. After a field, write a brace as %{");
  }

  private static Part withForm(char letter, String form) {
    if (letter == 'h') {
      return new EachHeader(parse(form, HEADER_FIELDS));
    }
    refuseIf(
        !(letter + form).matches("[kv](hex|base64)|diso"),
        "--format has no %"
            + letter
            + "{"
            + form
            + "}. %k and %v take {hex} or {base64}, and %d takes {iso}");
    return new Placeholder(letter, form);
  }

  /** Returns whether the key or the value is printed in its decoded form. */
  boolean decodes(RecordPrinter.Column column) {
    return parts.contains(column == RecordPrinter.Column.KEY ? KEY : VALUE);
  }
}
