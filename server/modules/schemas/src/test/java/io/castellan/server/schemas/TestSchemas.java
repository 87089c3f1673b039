package io.castellan.server.schemas;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.schemas.parser.SchemaParser;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;

/** Short ways to write schemas and records in tests. JSON is written with single quotes. */
public final class TestSchemas {
  private TestSchemas() {}

  /** Parses a schema whose references are given as pairs of a name and a text. */
  public static ParsedSchema parse(SchemaType type, String text, String... references) {
    List<SchemaReference> list = new ArrayList<>();
    for (int i = 0; i < references.length; i += 2) {
      list.add(new SchemaReference(references[i], "subject", i + 1));
    }
    return SchemaParser.parse(
        new SchemaText(type, quoted(text), list),
        (subject, version) -> new SchemaText(type, quoted(references[version]), List.of()));
  }

  public static String quoted(String text) {
    return text.replace('\'', '"');
  }

  public static ByteBuffer hex(String digits) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(digits.replace(" ", "")));
  }

  /** Returns what the schema decodes from its own encoding of the JSON. */
  public static String roundTrip(ParsedSchema schema, String json) {
    return schema
        .decode(ByteBuffer.wrap(schema.encode(quoted(json), null)))
        .toString()
        .replace('"', '\'');
  }

  /** Joins the texts for the numbers from 0 to {@code count - 1}. */
  public static String repeat(int count, String separator, IntFunction<String> text) {
    return IntStream.range(0, count).mapToObj(text).collect(Collectors.joining(separator));
  }

  public static void assertInvalidSchema(String reason, Executable action) {
    assertContains(reason, assertThrows(InvalidSchemaException.class, action));
  }

  public static void assertInvalidData(String reason, Executable action) {
    assertContains(reason, assertThrows(InvalidDataException.class, action));
  }

  private static void assertContains(String reason, Exception e) {
    assertTrue(String.valueOf(e.getMessage()).contains(quoted(reason)), e.getMessage());
  }
}
