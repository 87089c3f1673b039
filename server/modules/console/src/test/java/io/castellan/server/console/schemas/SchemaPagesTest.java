package io.castellan.server.console.schemas;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.ops.schemas.SchemaVerdict;
import java.util.List;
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
        SchemaVerdict.reasonsIn(
            List.of(
                "{errorType:'X', description:'The field 'a' has no default', additionalInfo:'a'}",
                "{oldSchemaVersion: 1}",
                "{oldSchema: '{\"doc\":\"description:'no'\"}'}")));
    assertEquals(List.of("reader lacks a"), SchemaVerdict.reasonsIn(List.of("reader lacks a")));
  }
}
