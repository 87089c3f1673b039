package io.castellan.server.console.schemas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.parser.SchemaParser;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SchemaPagesTest {
  @Test
  void diffShowsChangedLinesWithTheirContext() {
    String same = "x\n".repeat(10);
    assertEquals(
        List.of(
            "OMITTED 4 more lines",
            "REMOVED a",
            "ADDED A",
            "SAME b",
            "ADDED c",
            "OMITTED 5 more lines"),
        LineDiff.of(same + "a\nb\n" + same + "x", same + "A\nb\nc\n" + same + "x").stream()
            .filter(line -> !line.text().equals("x"))
            .map(line -> line.change() + " " + line.text())
            .toList());
    assertEquals(List.of(), LineDiff.of("a\r\nb", "a\nb\n"));
  }

  @Test
  void diffOfLongTextsIsBounded() {
    List<LineDiff.Line> lines = LineDiff.of("a\n".repeat(50_000), "b\n".repeat(50_000));
    assertEquals(
        new LineDiff.Line(LineDiff.Change.OMITTED, "90,000 more lines"),
        lines.get(lines.size() - 1));
  }

  @Test
  void reasonsAreTakenFromConfluentsMessagesAndKeptFromOthers() {
    assertEquals(
        List.of("The field 'a' has no default"),
        SchemaCheck.reasons(
            List.of(
                "{errorType:'X', description:'The field 'a' has no default', additionalInfo:'a'}",
                "{oldSchemaVersion: 1}",
                "{oldSchema: '{\"doc\":\"description:'no'\"}'}")));
    assertEquals(List.of("reader lacks a"), SchemaCheck.reasons(List.of("reader lacks a")));
  }

  @Test
  void cacheIsPerUserExpiresAndEvicts() {
    AtomicLong nanos = new AtomicLong();
    SchemaCache cache = new SchemaCache(nanos::get);
    ParsedSchema schema =
        SchemaParser.parse(
            new SchemaText(SchemaType.AVRO, "\"int\"", List.of()), (subject, version) -> null);
    var first = new SchemaCache.Key("alice", "1");
    var second = new SchemaCache.Key("alice", "2");
    cache.put(first, schema, 600_000);
    assertSame(schema, cache.get(first));
    assertNull(cache.get(new SchemaCache.Key("bob", "1")));

    cache.put(second, schema, 600_000);
    assertNull(cache.get(first));
    assertSame(schema, cache.get(second));
    nanos.set(TimeUnit.MINUTES.toNanos(2));
    assertNull(cache.get(second));
  }
}
