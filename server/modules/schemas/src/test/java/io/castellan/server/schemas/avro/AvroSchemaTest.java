package io.castellan.server.schemas.avro;

import static io.castellan.server.schemas.TestSchemas.assertInvalidData;
import static io.castellan.server.schemas.TestSchemas.assertInvalidSchema;
import static io.castellan.server.schemas.TestSchemas.hex;
import static io.castellan.server.schemas.TestSchemas.quoted;
import static io.castellan.server.schemas.TestSchemas.repeat;
import static io.castellan.server.schemas.TestSchemas.roundTrip;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.schemas.CompatibilityLevel;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import org.apache.avro.AvroTypeException;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class AvroSchemaTest {
  private static final String ADDRESS =
      "{'type':'record','name':'Address','namespace':'shop','fields':[{'name':'city','type':'string'}]}";

  private static final String ORDER =
      """
      {'type':'record','name':'Order','fields':[
        {'name':'id','type':'long'},
        {'name':'note','type':['null','string'],'default':null},
        {'name':'state','type':{'type':'enum','name':'State','symbols':['NEW','PAID']},'default':'NEW'},
        {'name':'tag','type':'bytes','default':'\\u00ff'},
        {'name':'items','default':[],'type':{'type':'array','items':
          {'type':'record','name':'Item','fields':[{'name':'count','type':'int'}]}}},
        {'name':'rates','type':{'type':'map','values':['float','double','boolean']},'default':{}}]}\
      """;

  private static ParsedSchema avro(String text, String... references) {
    return TestSchemas.parse(SchemaType.AVRO, text, references);
  }

  @Test
  void canonicalTextKeepsDocsAndDefaultsButNotLayout() {
    assertEquals(quoted("'string'"), avro("{ 'type': 'string' }").canonical());
    assertEquals(
        quoted(
            "{'type':'record','name':'A','namespace':'x','doc':'d','fields':[{'name':'f','type':'int','default':1}]}"),
        avro("{'fields': [{'default': 1, 'type': {'type': 'int'}, 'name': 'f'}], 'doc': 'd', 'name': 'x.A', 'type': 'record'}")
            .canonical());
  }

  @Test
  void normalizationSortsPropertiesAndAliases() {
    ParsedSchema one =
        avro("{'type':'fixed','name':'F','size':1,'b':1,'a':{'y':1,'x':2},'aliases':['Q','P']}");
    ParsedSchema other =
        avro("{'type':'fixed','name':'F','size':1,'a':{'x':2,'y':1},'b':1,'aliases':['P','Q']}");
    assertNotEquals(one.canonical(), other.canonical());
    assertEquals(one.normalized(), other.normalized());
    assertEquals(one.normalized(), avro(one.normalized()).normalized());
  }

  @Test
  void normalFormHasAValidLogicalTypeFirstAndATypesAliasesLast() {
    Map.of(
            "{'type':'long','b':1,'a':2,'logicalType':'timestamp-millis'}",
            "{'type':'long','logicalType':'timestamp-millis','a':2,'b':1}",
            "{'type':'bytes','scale':2,'a':1,'precision':9,'logicalType':'decimal'}",
            "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2,'a':1}",
            "{'type':'fixed','name':'F','size':8,'aliases':['G'],'scale':0,'a':1,'precision':9,'logicalType':'decimal'}",
            "{'type':'fixed','name':'F','size':8,'logicalType':'decimal','precision':9,'a':1,'scale':0,'aliases':['G']}",
            "{'type':'string','logicalType':'date','a':1}",
            "{'type':'string','a':1,'logicalType':'date'}",
            "{'type':'record','name':'R','fields':[{'name':'f','type':'int','logicalType':'date','a':1,'aliases':['g']}]}",
            "{'type':'record','name':'R','fields':[{'name':'f','type':'int','aliases':['g'],'a':1,'logicalType':'date'}]}")
        .forEach((text, normal) -> {
          assertEquals(quoted(normal), avro(text).normalized());
          assertEquals(quoted(normal), avro(normal).canonical());
        });
  }

  @Test
  void referencedTypeStaysAName() {
    String text =
        "{'type':'record','name':'User','fields':[{'name':'home','type':'shop.Address'}]}";
    ParsedSchema schema = avro(text, "shop.Address", ADDRESS);
    assertEquals(quoted(text), schema.canonical());
    assertEquals("{'home':{'city':'Oslo'}}", roundTrip(schema, "{'home':{'city':'Oslo'}}"));
    assertEquals(
        quoted("['null','shop.Address']"),
        avro("['null','shop.Address']", "shop.Address", ADDRESS).canonical());
    assertEquals(
        "{'city':'Oslo'}",
        roundTrip(avro("'shop.Address'", "shop.Address", ADDRESS), "{'city':'Oslo'}"));
    assertInvalidSchema("shop.Address", () -> avro(text));
    assertInvalidSchema("shop.Address", () -> avro("'shop.Address'"));
  }

  @Test
  void whatOlderRegistriesStoredStillParses() {
    ParsedSchema schema =
        avro(
            "{'type':'record','name':'V','namespace':'db-1.t','fields':[{'name':'f','type':'int','default':null}]}");
    assertEquals("{'f':1}", roundTrip(schema, "{'f':1}"));
    assertInvalidSchema("db-1", schema::checkNew);
    avro(ORDER).checkNew();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'string'                       | null        | false
          ['string','null']              | null        | true
          'int'                          | 3000000000  | false
          'long'                         | 3000000000  | true
          'double'                       | 1           | true
          'boolean'                      | 'true'      | false
          {'type':'array','items':'int'} | [1,'a']     | false
          {'type':'map','values':'int'}  | {'a':1}     | true
          {'type':'record','name':'S','fields':[{'name':'a','type':'int'}]}              | {} | false
          {'type':'record','name':'S','fields':[{'name':'a','type':'int','default':1}]}  | {} | true
          {'type':'record','name':'S','fields':[{'name':'a','type':'int','default':''}]} | {'a':1} | false
          """)
  void newVersionNeedsDefaultsThatAvroAccepts(String type, String value, boolean valid) {
    String text =
        "{'type':'record','name':'R','fields':[{'name':'f','type':%s,'default':%s}]}"
            .formatted(type, value);
    if (valid) {
      new Schema.Parser().parse(quoted(text));
      avro(text).checkNew();
    } else {
      assertThrows(AvroTypeException.class, () -> new Schema.Parser().parse(quoted(text)));
      assertInvalidSchema("does not fit", avro(text)::checkNew);
    }
  }

  @Test
  void avrosOwnReaderAndWriterAgree() throws IOException {
    String json =
        "{'id':9007199254740993,'note':'é','state':'PAID','tag':'YQ==','items':[{'count':-1},{'count':300}],'rates':{'a':0.123456789012}}";
    Schema schema = new Schema.Parser().parse(quoted(ORDER));
    Object datum =
        new GenericDatumReader<>(schema)
            .read(
                null,
                DecoderFactory.get().binaryDecoder(avro(ORDER).encode(quoted(json), null), null));
    assertEquals(quoted(json.replace("YQ==", "a")), datum.toString().replace(" ", ""));

    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    // This encoder writes blocks with negative counts.
    BinaryEncoder encoder = EncoderFactory.get().blockingBinaryEncoder(bytes, null);
    new GenericDatumWriter<>(schema).write(datum, encoder);
    encoder.flush();
    assertEquals(quoted(json), avro(ORDER).decode(ByteBuffer.wrap(bytes.toByteArray())).toString());
  }

  @Test
  void encodingFillsDefaultsAndAcceptsNamedBranches() {
    assertEquals(
        "{'id':1,'note':'a','state':'NEW','tag':'/w==','items':[],'rates':{}}",
        roundTrip(avro(ORDER), "{'id':1,'note':{'string':'a'}}"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'bytes'                                                                         | 'AQI='                    | 0102
          'double'                                                                        | 'NaN'                     | 000000000000f87f
          {'type':'int','logicalType':'date'}                                             | '1970-01-03'              | 04
          {'type':'int','logicalType':'time-millis'}                                      | '00:00:00.002'            | 04
          {'type':'int','logicalType':'time-millis'}                                      | -1                        | 01
          {'type':'long','logicalType':'timestamp-millis'}                                | '1969-12-31T23:59:59.999Z' | 01
          {'type':'long','logicalType':'local-timestamp-micros'}                          | '1970-01-01T00:00:00.000001' | 02
          ['null',{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}]       | 2.50                      | 020400fa
          {'type':'fixed','name':'D','size':3,'logicalType':'decimal','precision':4,'scale':2} | -0.01                | ffffff
          {'type':'fixed','name':'U','size':16,'logicalType':'uuid'} | '00000000-0000-0001-0000-0000000000ff' | 000000000000000100000000000000ff
          {'type':'string','java-class':'javax.swing.JEditorPane'}                        | 'a'                       | 0261
          """)
  void valueHasThisEncoding(String schema, String json, String bytes) {
    assertEquals(quoted(json), avro(schema).decode(hex(bytes)).toString());
    assertEquals(bytes, HexFormat.of().formatHex(avro(schema).encode(quoted(json), null)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {}                                      | Field id: it is missing
          {'id':1,'nope':1}                       | Field nope: Order has no such field
          {'id':1.5}                              | Field id: expected a 64-bit integer, but found 1.5
          {'id':1,'note':3}                       | Field note: expected a string
          {'id':1,'state':'X'}                    | Field state: expected one of NEW, PAID, but found 'X'
          {'id':1,'items':[{'count':3000000000}]} | Field items[0].count: expected a 32-bit integer
          {'id':1,'rates':{'a':'x'}}              | Field rates.a: expected one of float, double, boolean
          {'id':1e999999999}                      | more than 1000 digits
          {'id':                                  | not valid JSON at line 1
          """)
  void encodingErrorNamesTheField(String json, String reason) {
    assertInvalidData(reason, () -> avro(ORDER).encode(quoted(json), null));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'string'                                      | feffffff0f61           | length is 2147483647, but 1 bytes are left
          'string'                                      | 01                     | length is -1
          'string'                                      | 02ff                   | not valid UTF-8
          'int'                                         | 0202                   | 1 bytes are left after the end
          'long'                                        | ffffffffffffffffffff01 | more than 10 bytes
          ['null','int']                                | 04                     | no union branch with index 2
          {'type':'fixed','name':'F','size':2000000000} | 00                     | length is 2000000000
          {'type':'array','items':'null'}               | feffffff0f00           | count is 2147483647
          {'type':'array','items':'null'}               | c09a0c c09a0c c09a0c 00 | more than 200000 values
          {'type':'map','values':'int'}                 | 020261                 | Field a: the record ends too early
          {'type':'record','name':'R','fields':[{'name':'r','type':'R'}]} | ``   | nested more than 100 deep
          """)
  void badRecordFailsWithTheReason(String schema, String bytes, String reason) {
    assertInvalidData(reason, () -> avro(schema).decode(hex(bytes)));
  }

  /** Each record has two fields of the one before it, so the last has 2^40 leaves. */
  private static String doubling(String leaf) {
    return "[{'type':'record','name':'R0','fields':["
        + leaf
        + "]},"
        + repeat(
            40,
            ",",
            i ->
                "{'type':'record','name':'R%d','fields':[{'name':'a','type':'R%d','default':{}},{'name':'b','type':'R%d','default':{}}]}"
                    .formatted(i + 1, i, i))
        + "]";
  }

  @Test
  void schemaThatDoublesAtEachLevelIsBounded() {
    ParsedSchema empty = avro(doubling(""));
    assertInvalidData("more than 200000 values", () -> empty.decode(hex("50")));
    assertInvalidData("more than 200000 values", () -> empty.encode(quoted("{'R40':{}}"), null));
    assertEquals(
        1,
        CompatibilityLevel.BACKWARD
            .check(avro(doubling("{'name':'f','type':'int'}")), empty)
            .size());
  }

  @Test
  void oversizedSchemasAreRefused() {
    assertInvalidSchema(
        "too many records",
        () ->
            avro(
                "["
                    + repeat(4000, ",", i -> "{'type':'record','name':'R" + i + "','fields':[]}")
                    + "]"));
    assertInvalidSchema(
        "nesting depth",
        () -> avro("{'type':'array','items':".repeat(300) + "'int'" + "}".repeat(300)));
    assertInvalidSchema(
        "full names",
        () ->
            avro(
                "{'type':'record','name':'R','namespace':'"
                    + "n".repeat(100_000)
                    + "','fields':["
                    + repeat(200, ",", i -> "{'name':'f" + i + "','type':'R'}")
                    + "]}"));
  }
}
