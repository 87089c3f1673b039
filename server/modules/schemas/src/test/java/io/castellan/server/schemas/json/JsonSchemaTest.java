package io.castellan.server.schemas.json;

import static io.castellan.server.schemas.TestSchemas.assertInvalidData;
import static io.castellan.server.schemas.TestSchemas.assertInvalidSchema;
import static io.castellan.server.schemas.TestSchemas.quoted;
import static io.castellan.server.schemas.TestSchemas.repeat;
import static io.castellan.server.schemas.TestSchemas.roundTrip;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.schemas.CompatibilityLevel;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class JsonSchemaTest {
  private static ParsedSchema json(String text, String... references) {
    return TestSchemas.parse(SchemaType.JSON, text, references);
  }

  @Test
  void canonicalTextKeepsOrderAndDigitsAndNormalizedTextSorts() {
    ParsedSchema schema = json("{ 'type': 'number',\n 'maximum': 1.50 }");
    assertEquals(quoted("{'type':'number','maximum':1.50}"), schema.canonical());
    assertEquals(quoted("{'maximum':1.50,'type':'number'}"), schema.normalized());
    assertEquals(quoted("{\n  'type': 'number',\n  'maximum': 1.50\n}"), schema.pretty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'properties':{'a':{'items':{'type':'integer'}}}}            | {'a':[1]} | {'a':[1,'x']} | Field a[1]: string found, integer expected
          {'required':['a']}                                           | {'a':1}   | {}            | 'a' not found
          {'$schema':'http://json-schema.org/draft-04/schema#','maximum':1,'exclusiveMaximum':true} | 0 | 1 | maximum
          {'$schema':'http://json-schema.org/draft-06/schema#','const':1}                           | 1 | 2 | constant
          {'$schema':'https://json-schema.org/draft/2019-09/schema','unevaluatedProperties':false}  | {} | {'a':1} | not evaluated
          {'$schema':'https://json-schema.org/draft/2020-12/schema','prefixItems':[{'type':'null'}]} | [null,1] | [1] | Field [0]
          {'$schema':'https://example.invalid/mine','type':'string','format':'date-time'}           | 'x' | 1 | string expected
          {'properties':{'n':{'$ref':'#'}},'type':'object'}            | {'n':{}}  | {'n':{'n':1}} | Field n.n
          {'$ref':'#/definitions/a%20b','definitions':{'a b':{'type':'null'}}} | null | 1          | null expected
          {'items':{'$ref':'#x'},'definitions':{'a':{'$id':'#x','type':'null'}}} | [null] | [1]    | null expected
          {'pattern':'^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$'} | '00000000-0000-0000-0000-000000000000' | '0' | pattern
          {'pattern':'^(a+)+$'}                      | 'aa' | 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!' | pattern
          {'pattern':'^(?!b)','maxLength':1}                           | 'a'       | 'aa'          | at most 1
          {'not':{'pattern':'((a{900}){900}){900}'},'maxLength':1}     | 'a'       | 1             | Must not be valid
          """)
  void recordsAreValidated(String text, String valid, String invalid, String reason) {
    ParsedSchema schema = json(text);
    assertEquals(valid, roundTrip(schema, valid));
    String message =
        assertThrows(
                InvalidDataException.class,
                () -> schema.decode(StandardCharsets.UTF_8.encode(quoted(invalid))))
            .getMessage();
    assertTrue(String.valueOf(message).contains(reason), message);
    assertThrows(InvalidDataException.class, () -> schema.encode(quoted(invalid), null));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                             | id.json                 | id.json
          ``                             | ./types/id.yaml         | ./types/id.yaml
          ``                             | shop.Id                 | shop.Id
          ``                             | https://a.invalid/id    | https://a.invalid/id
          '$id':'https://a.invalid/x/y', | id.json                 | id.json
          '$id':'https://a.invalid/x/y', | ../id.json              | https://a.invalid/id.json
          '$id':'urn:shop:order',        | id.json                 | id.json
          '$id':'Order',                 | Id                      | Id
          """)
  void refNamesAReference(String id, String ref, String name) {
    String text = "{" + id + "'properties':{'id':{'$ref':'" + ref + "#/definitions/id'}}}";
    ParsedSchema schema =
        json(
            text, name, "{'definitions':{'id':{'$ref':'#/definitions/n'},'n':{'type':'integer'}}}");
    assertEquals("{'id':1}", roundTrip(schema, "{'id':1}"));
    assertInvalidData("Field id: string found", () -> roundTrip(schema, "{'id':'x'}"));
    ParsedSchema changed = json(text, name, "{'definitions':{'id':{'type':'string'}}}");
    assertEquals("TYPE_CHANGED", CompatibilityLevel.BACKWARD.check(changed, schema).get(0).type());
  }

  @Test
  void nothingIsFetched(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("null.json"), quoted("{'type':'null'}"));
    try (ServerSocketChannel server = ServerSocketChannel.open()) {
      server
          .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .configureBlocking(false);
      for (String uri :
          List.of(
              "http://127.0.0.1:" + server.socket().getLocalPort() + "/a",
              file.toUri().toString(),
              "classpath:draft-07/schema")) {
        assertInvalidSchema("never fetched", () -> json("{'$ref':'" + uri + "'}"));
        assertEquals("1", roundTrip(json("{'$schema':'" + uri + "'}"), "1"));
        ParsedSchema dynamic =
            json(
                "{'$schema':'https://json-schema.org/draft/2020-12/schema','$dynamicRef':'"
                    + uri
                    + "'}");
        assertInvalidData("cannot validate", () -> roundTrip(dynamic, "null"));
      }
      assertNull(server.accept());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'object'                   | not valid JSON at line 1
          {} {}                              | not valid JSON
          []                                 | must be a schema
          {'type':'int'}                     | 'type' must be one or more of
          {'properties':{'a':'string'}}      | 'properties/a' must be a schema
          {'items':{'required':true}}        | 'required' must be an array of names
          {'multipleOf':1e-999999999}        | more than 1000 digits
          {'$ref':'#/definitions/a'}         | points to nothing
          """)
  void invalidSchemaIsRefusedWithTheReason(String text, String reason) {
    assertInvalidSchema(reason, () -> json(text));
  }

  @Test
  void workOnARecordIsBounded() {
    assertInvalidData("without end", () -> roundTrip(json("{'allOf':[{'$ref':'#'}]}"), "1"));
    assertInvalidData("nesting depth", () -> roundTrip(json("{}"), "[".repeat(100_000)));
    assertInvalidData(
        "Validating the record takes more than",
        () ->
            roundTrip(json("{'pattern':'[ab]{900}[ab]{900}c'}"), "'" + "a".repeat(500_000) + "'"));
    assertInvalidData(
        "same hash",
        () ->
            roundTrip(
                json("{'uniqueItems':true}"),
                "[" + repeat(200, ",", i -> "[" + i + "," + -31 * i + "]") + "]"));
  }

  @Test
  @Tag("slow")
  void schemaThatDoublesAtEachLevelIsBounded() {
    String text =
        "{'$ref':'#/definitions/40','definitions':{'0':{'type':'%s'},"
            + repeat(
                40,
                ",",
                i ->
                    "'%d':{'allOf':[{'$ref':'#/definitions/%d'},{'$ref':'#/definitions/%2$d'}]}"
                        .formatted(i + 1, i))
            + "}}";
    ParsedSchema strings = json(text.formatted("string"));
    assertInvalidData("Validating the record takes more than", () -> roundTrip(strings, "1"));
    assertEquals(List.of(), CompatibilityLevel.FULL.check(strings, json(text.formatted("string"))));
    assertEquals(
        "TYPE_CHANGED",
        CompatibilityLevel.BACKWARD.check(strings, json(text.formatted("null"))).get(0).type());
  }

  @Test
  @Tag("slow")
  void comparisonGivesUpAtItsLimit() {
    ParsedSchema ascending =
        json("{'oneOf':[" + repeat(2000, ",", i -> "{'const':" + i + "}") + "]}");
    ParsedSchema descending =
        json("{'oneOf':[" + repeat(2000, ",", i -> "{'const':" + (1999 - i) + "}") + "]}");
    assertEquals(
        List.of(), CompatibilityLevel.BACKWARD.check(ascending, json(ascending.canonical())));
    assertEquals(
        "TOO_COMPLEX", CompatibilityLevel.BACKWARD.check(ascending, descending).get(0).type());
  }
}
