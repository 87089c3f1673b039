package io.castellan.server.schemas.parser;

import static io.castellan.server.schemas.TestSchemas.assertInvalidSchema;
import static io.castellan.server.schemas.TestSchemas.hex;
import static io.castellan.server.schemas.TestSchemas.quoted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SchemaParserTest {
  private static SchemaText uses(int... versions) {
    return new SchemaText(
        SchemaType.JSON,
        "{}",
        IntStream.of(versions)
            .mapToObj(version -> new SchemaReference("v" + version, "s", version))
            .toList());
  }

  @Test
  void sharedReferenceIsResolvedOnceAndBeforeItsUsers() {
    List<SchemaReference> leaf = List.of(new SchemaReference("Leaf", "leaf", 1));
    String record = quoted("{'type':'record','name':'%s','fields':[{'name':'f','type':'Leaf'}]}");
    List<String> asked = new ArrayList<>();
    ParsedSchema schema =
        SchemaParser.parse(
            new SchemaText(
                SchemaType.AVRO,
                quoted("['A','B']"),
                List.of(new SchemaReference("A", "A", 1), new SchemaReference("B", "B", 1))),
            (subject, version) -> {
              asked.add(subject);
              return subject.equals("leaf")
                  ? new SchemaText(
                      SchemaType.AVRO,
                      quoted("{'type':'enum','name':'Leaf','symbols':['X']}"),
                      List.of())
                  : new SchemaText(SchemaType.AVRO, record.formatted(subject), leaf);
            });
    assertEquals(List.of("A", "leaf", "B"), asked);
    assertEquals(quoted("{'B':{'f':'X'}}"), schema.decode(hex("0200")).toString());
  }

  @Test
  void badReferencesAreNamed() {
    assertInvalidSchema(
        "version 1 of subject 's', which does not exist",
        () -> SchemaParser.parse(uses(1), (subject, version) -> null));
    assertInvalidSchema(
        "is AVRO and not JSON",
        () ->
            SchemaParser.parse(
                uses(1), (subject, version) -> new SchemaText(SchemaType.AVRO, "{}", List.of())));
    assertInvalidSchema(
        "cycle", () -> SchemaParser.parse(uses(1), (subject, version) -> uses(3 - version)));
  }

  @Test
  void sizeAndReferencesHaveLimits() {
    assertInvalidSchema(
        "nested more than 100",
        () -> SchemaParser.parse(uses(1), (subject, version) -> uses(version + 1)));
    assertInvalidSchema(
        "more than 500 schemas",
        () ->
            SchemaParser.parse(
                uses(IntStream.range(0, 501).toArray()), (subject, version) -> uses()));
    SchemaText large =
        new SchemaText(SchemaType.JSON, " ".repeat(SchemaLimits.MAX_SCHEMA_CHARS), List.of());
    assertInvalidSchema(
        "and its references have more than",
        () -> SchemaParser.parse(uses(1, 2, 3, 4), (subject, version) -> large));
    assertInvalidSchema(
        "more than 1048576 characters",
        () -> TestSchemas.parse(SchemaType.JSON, large.text() + "{}"));
  }
}
