package io.castellan.server.console.zookeeper;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import java.io.StringWriter;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A znode's data, formatted for a page.
 *
 * @param available the formats that suit the data, the default first
 */
public record ZnodeDataView(
    Format format, List<Format> available, String content, boolean truncated) {
  private static final int MAX_CHARS = 256 << 10;
  private static final int BYTES_PER_LINE = 16;

  /**
   * JSON that is nested deeper than this is shown as plain text, because indenting it would make
   * the output too large.
   */
  private static final int MAX_JSON_DEPTH = 32;

  private static final JsonFactory JSON =
      JsonFactories.limited(limits -> limits.maxNestingDepth(MAX_JSON_DEPTH));

  /** A format in which the console displays a znode's data. */
  public enum Format {
    JSON("JSON"),
    TEXT("Text"),
    HEX("Hex");

    private final String label;

    Format(String label) {
      this.label = label;
    }

    /** Returns the display name of this znode data format. */
    public String label() {
      return label;
    }
  }

  /**
   * Formats a znode's data in the requested format. If that format does not suit the data, such as
   * JSON for plain text, the best suitable format is used.
   */
  public static ZnodeDataView of(ZnodeData data, @Nullable Format requested) {
    String text = data.text();
    String json = text == null || text.length() > MAX_CHARS ? null : indentedJson(text);
    List<Format> available =
        json != null
            ? List.of(Format.values())
            : text != null ? List.of(Format.TEXT, Format.HEX) : List.of(Format.HEX, Format.TEXT);
    Format format =
        requested != null && available.contains(requested) ? requested : available.get(0);
    String content =
        switch (format) {
          case JSON -> Objects.requireNonNull(json);
          case TEXT ->
              text != null
                  ? text
                  : ZnodeDataEncoding.TEXT
                      .encode(data.bytes())
                      .replaceAll("[\\p{Cc}&&[^\t\r\n]]", "\uFFFD");
          case HEX -> hexDump(data.bytes());
        };
    boolean truncated = content.length() > MAX_CHARS;
    return new ZnodeDataView(
        format, available, truncated ? content.substring(0, MAX_CHARS) : content, truncated);
  }

  /**
   * Returns the text as indented JSON, or null if it is not a single JSON object or array. Numbers
   * are copied without rounding.
   */
  private static @Nullable String indentedJson(String text) {
    StringWriter out = new StringWriter();
    try (JsonParser parser = JSON.createParser(text);
        JsonGenerator generator = JSON.createGenerator(out)) {
      generator.setPrettyPrinter(JsonFactories.prettyPrinter());
      JsonToken token = parser.nextToken();
      if (token == null || !token.isStructStart()) {
        return null;
      }
      for (; !parser.getParsingContext().inRoot(); token = parser.nextToken()) {
        if (token.isNumeric()) {
          generator.writeNumber(parser.getText());
        } else {
          generator.copyCurrentEvent(parser);
        }
      }
      generator.copyCurrentEvent(parser);
      generator.flush();
      return parser.nextToken() == null ? out.toString() : null;
    } catch (IOException notJson) {
      return null;
    }
  }

  /**
   * Formats data as {@code hexdump -C} does. Stops once the output is longer than {@code
   * MAX_CHARS}.
   */
  private static String hexDump(byte[] data) {
    HexFormat hex = HexFormat.ofDelimiter(" ");
    StringBuilder dump = new StringBuilder();
    for (int from = 0; from < data.length && dump.length() <= MAX_CHARS; from += BYTES_PER_LINE) {
      int to = Math.min(data.length, from + BYTES_PER_LINE);
      dump.append(hex.toHexDigits(from)).append("  ").append(hex.formatHex(data, from, to));
      dump.append("   ".repeat(from + BYTES_PER_LINE - to)).append("  |");
      for (int i = from; i < to; i++) {
        dump.append(data[i] >= ' ' && data[i] <= '~' ? (char) data[i] : '.');
      }
      dump.append("|\n");
    }
    return dump.toString();
  }
}
