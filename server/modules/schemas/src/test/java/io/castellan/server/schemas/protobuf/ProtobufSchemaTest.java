package io.castellan.server.schemas.protobuf;

import static io.castellan.server.schemas.TestSchemas.assertInvalidData;
import static io.castellan.server.schemas.TestSchemas.assertInvalidSchema;
import static io.castellan.server.schemas.TestSchemas.hex;
import static io.castellan.server.schemas.TestSchemas.quoted;
import static io.castellan.server.schemas.TestSchemas.repeat;
import static io.castellan.server.schemas.TestSchemas.roundTrip;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.StructProto;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeProto;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.PayloadWriter;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ProtobufSchemaTest {
  private static final String ORDER =
      """
      syntax = 'proto3'; package shop; // a comment with a { and a '
      import 'google/protobuf/timestamp.proto';
      enum State { NEW = 0; PAID = 1; }
      /* An order. */
      message Order {
        message Item { sint32 count = 1; }
        uint64 order_id = 1; optional string note = 2 [deprecated = true]; State state = 3;
        oneof payment { string card = 4; bytes token = 5; }
        repeated Item items = 6; map<int32, Item> by_id = 7; repeated fixed32 codes = 8;
        google.protobuf.Timestamp at = 9; double total = 10; Order parent = 11;
        reserved 20 to 30, 40;
      }
      message Refund { int32 cents = 1; }\
      """;

  private static ParsedSchema proto(String text, String... references) {
    return TestSchemas.parse(SchemaType.PROTOBUF, text, references);
  }

  private static FileDescriptorProto descriptor(ParsedSchema schema) throws IOException {
    return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serialized()));
  }

  private static String base64(FileDescriptorProto descriptor) {
    return Base64.getEncoder().encodeToString(descriptor.toByteArray());
  }

  @Test
  void canonicalTextHasConfluentsLayout() {
    String expected =
        """
        syntax = "proto3";
        package shop;

        import "google/protobuf/timestamp.proto";

        message Order {
          reserved 20 to 30, 40;

          uint64 order_id = 1;
          optional string note = 2 [deprecated = true];
          State state = 3;
          repeated Item items = 6;
          map<int32, Item> by_id = 7;
          repeated fixed32 codes = 8;
          google.protobuf.Timestamp at = 9;
          double total = 10;
          Order parent = 11;

          oneof payment {
            string card = 4;
            bytes token = 5;
          }

          message Item {
            sint32 count = 1;
          }
        }
        message Refund {
          int32 cents = 1;
        }
        enum State {
          NEW = 0;
          PAID = 1;
        }
        """;
    assertEquals(expected, proto(ORDER).canonical());
    assertEquals(expected, proto(expected).canonical());
  }

  @Test
  void descriptorAndTextNormalizeAlike() throws IOException {
    ParsedSchema sent = proto(proto(ORDER).serialized());
    assertTrue(
        sent.canonical().contains("repeated .shop.Order.ByIdEntry by_id = 7"), sent.canonical());
    assertEquals(proto(ORDER).normalized(), sent.normalized());
    assertEquals(sent.normalized(), proto(sent.normalized()).normalized());
    assertEquals(descriptor(proto(ORDER)), descriptor(sent));
  }

  @Test
  void normalizationIgnoresOrderAndQualification() {
    assertEquals(
        proto(
                "syntax='proto3'; package p; import 'a'; import 'b'; option java_package='x'; option go_package='y'; message M { M m = 1; bool b = 2; }")
            .normalized(),
        proto(
                "syntax='proto3'; package p; import 'b'; import 'a'; option go_package='y'; option java_package='x'; message M { bool b = 2; p.M m = 1; }")
            .normalized());
  }

  @Test
  void normalFormIsConfluents() {
    ParsedSchema schema =
        proto(
            """
            syntax = 'proto3'; import 'confluent/meta.proto';
            message M {
              reserved 'b', 100, 'a', 20 to 22, 9;
              oneof a { bool y = 3; } oneof b { bool z = 4; bool x = 2; }
              message N { bool n = 1 [(z) = {list: [1]}, deprecated = true,
                (confluent.field_meta).tags = 'T', (confluent.field_meta).doc = 'd']; message O {} }
            }\
            """);
    assertEquals(
        """
        syntax = "proto3";

        import "confluent/meta.proto";

        message M {
          reserved 9;
          reserved 20 to 22;
          reserved 100;
          reserved "a";
          reserved "b";

          oneof b {
            bool x = 2;
            bool z = 4;
          }
          oneof a {
            bool y = 3;
          }

          message N {
            bool n = 1 [
              (confluent.field_meta) = {
                doc: "d",
                tags: "T"
              },
              deprecated = true,
              (z) = {
                list: 1
              }
            ];
         \s
            message O {}
          }
        }
        """,
        schema.normalized());
    assertEquals(schema.normalized(), proto(schema.normalized()).normalized());
  }

  @Test
  void textAndDescriptorHaveOneNormalForm() {
    ParsedSchema schema =
        proto(
            """
            import 'google/protobuf/descriptor.proto';
            message Range { optional double min = 1; optional int32 max = 2; repeated int32 in = 3; }
            message Check { optional Range range = 1; optional bool required = 2; }
            extend google.protobuf.FieldOptions { optional Check check = 5001; }
            extend google.protobuf.FieldOptions { repeated Check more = 5000; }
            message M {
              optional float a = 1 [(check).range.min = 0, (check).range.max = 0x10, default = 1.50];
              optional bool b = 2 [(check) = {range: {in: []}}, (check).required = true];
              optional bool c = 3 [(more) = {required: true}, (more) = {required: false}];
            }\
            """);
    assertEquals(schema.normalized(), proto(schema.serialized()).normalized());
    assertTrue(
        schema.normalized().replaceAll("\\s+", " ").contains("{ range: { max: 16, min: 0 } }"),
        schema.normalized());
    ParsedSchema deep = proto("option (a)" + ".b".repeat(101) + " = 1;");
    assertThrows(InvalidSchemaException.class, deep::normalized);
  }

  @Test
  void layoutIsConfluents() {
    String text =
        """
        message M {}
        enum E {
          reserved 5;
          option deprecated = true;
          A = 0 [(note) = "it\\'s\\f"];
        }

        service S {
          rpc Ping (M) returns (google.protobuf.Empty) {
            option deprecated = true;
          };
        }
        """;
    assertEquals("\n" + text, ProtobufSchema.parse(text, Map.of()).canonical());
  }

  @Test
  void descriptorHasTagsThatLackTheirImport() throws IOException {
    ParsedSchema schema =
        proto(
            "message M { optional bool a = 1 [(confluent.field_meta) = {tags: 'PII', rules: {name: 'r'}}]; }");
    assertEquals(List.of("confluent/meta.proto"), descriptor(schema).getDependencyList());
    assertTrue(proto(schema.serialized()).canonical().contains("PII"));
  }

  @Test
  void extensionsCanBeLeftOut() {
    assertEquals(
        proto("message M { optional bool a = 1 [(confluent.field_meta).doc = 'd']; }").canonical(),
        proto(
                "option (o) = 1; message M { optional bool a = 1 [(x) = 1, (confluent.field_meta).doc = 'd']; extensions 5; } extend M { optional bool e = 5; }")
            .withoutExtensions());
  }

  @Test
  void builtInTypeNeedsNoImport() throws IOException {
    ParsedSchema schema =
        proto(
            """
            syntax = 'proto3'; message M { google.protobuf.Timestamp t = 1; .google.protobuf.BoolValue b = 2;
              message N { map<string, google.type.PostalAddress> a = 1; confluent.type.Variant v = 2; } }\
            """);
    assertFalse(schema.canonical().contains("import"));
    assertEquals(4, descriptor(schema).getDependencyCount());
  }

  @Test
  void groupsSurviveTheDescriptorAndAreEncodedAsProtobufDoes() throws Exception {
    ParsedSchema schema =
        proto(
            "message M { repeated group Hit = 1 { required string url = 2; optional M more = 3; } oneof o { group One = 4 { optional int32 n = 5; } } }");
    assertEquals(schema.canonical(), proto(schema.canonical()).canonical());
    assertEquals(schema.normalized(), proto(schema.serialized()).normalized());
    Descriptor type =
        FileDescriptor.buildFrom(descriptor(schema), new FileDescriptor[0])
            .findMessageTypeByName("M");
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    TextFormat.merge("Hit { url: 'a' more { One {} } } Hit { url: '' } One { n: 7 }", message);
    ByteBuffer bytes = hex("00" + HexFormat.of().formatHex(message.build().toByteArray()));
    String json =
        quoted("{'hit':[{'url':'a','more':{'hit':[],'one':{}}},{'url':''}],'one':{'n':7}}");
    assertEquals(json, schema.decode(bytes).toString());
    assertEquals(bytes, ByteBuffer.wrap(schema.encode(json, null)));
    assertInvalidData("ends too early", () -> schema.decode(hex("00 23 2807")));
    assertInvalidData("another number", () -> schema.decode(hex("00 23 0c")));
  }

  /** protobuf-java has both the text of these files and what protoc made of it. */
  @Test
  void descriptorsAreThoseOfProtoc() throws IOException {
    for (FileDescriptor file : List.of(StructProto.getDescriptor(), TypeProto.getDescriptor())) {
      try (InputStream in = StructProto.class.getResourceAsStream("/" + file.getName())) {
        ParsedSchema schema = proto(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        FileDescriptorProto.Builder actual = descriptor(schema).toBuilder().setName(file.getName());
        FileDescriptorProto.Builder expected = file.toProto().toBuilder();
        Stream.of(actual, expected)
            .forEach(proto ->
                proto.getMessageTypeBuilderList().forEach(ProtobufSchemaTest::clearJsonNames));
        assertEquals(expected.build(), actual.build());
        assertEquals(schema.normalized(), proto(base64(file.toProto())).normalized());
      }
    }
  }

  private static void clearJsonNames(DescriptorProto.Builder message) {
    message.getFieldBuilderList().forEach(FieldDescriptorProto.Builder::clearJsonName);
    message.getNestedTypeBuilderList().forEach(ProtobufSchemaTest::clearJsonNames);
  }

  @Test
  void proto2OptionsAndServicesSurviveTheDescriptor() {
    ParsedSchema schema =
        proto(
            """
            syntax = 'proto2'; package p;
            import 'confluent/meta.proto'; import 'google/protobuf/descriptor.proto';
            extend google.protobuf.MessageOptions { optional uint32 ttl = 50000; }
            message M {
              option (ttl) = 4000000000;
              required string s = 1 [default = 'a\\'b\\n', (confluent.field_meta) = { doc: 'é', tags: ['PII', 'x'] }];
              optional bytes b = 2 [default = '\\001\\377']; optional E e = 3 [default = B];
              repeated int32 n = 4 [packed = true, json_name = 'N'];
              extensions 100 to max;
            }
            enum E { A = 1; B = -2 [deprecated = true]; reserved 'C'; }
            service S { rpc Call (stream M) returns (M) { option deprecated = true; } }\
            """);
    assertTrue(schema.canonical().contains("tags: [\n"), schema.canonical());
    assertEquals(schema.canonical(), proto(schema.canonical()).canonical());
    assertEquals(schema.normalized(), proto(schema.serialized()).normalized());
    assertInvalidData("Field s: it is required", () -> schema.encode("{}", null));
    assertInvalidData("Field s: it is required", () -> schema.decode(hex("00")));
  }

  @Test
  void importsResolveToReferencesOfEitherForm() {
    String text = "syntax='proto3'; import 'order.proto'; message Box { shop.Refund refund = 1; }";
    for (String order : List.of(ORDER, proto(ORDER).serialized())) {
      assertEquals(
          "{'refund':{'cents':5}}",
          roundTrip(proto(text, "order.proto", order), "{'refund':{'cents':5}}"));
    }
    assertInvalidSchema("No reference is named order.proto", () -> proto(text));
    assertInvalidSchema(
        "cycle", () -> proto("import 'a';", "a", "import 'b';", "b", "import 'a';"));
  }

  @Test
  void everyBuiltInFileLinks() throws IOException {
    String imports =
        Stream.of(
                "calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text money month phone_number postal_address quaternion timeofday"
                    .split(" "))
            .map(name -> "import 'google/type/" + name + ".proto';")
            .collect(Collectors.joining());
    ParsedSchema schema =
        proto("syntax='proto3';" + imports + "message M { google.type.Money price = 1; }");
    assertEquals(17, descriptor(schema).getDependencyCount());
    assertEquals(
        "{'price':{'currency_code':'EUR','units':3,'nanos':0}}",
        schema.decode(hex("00 0a07 0a03455552 1003")).toString().replace('"', '\''));
  }

  @Test
  void protobufsOwnParserAndWriterAgree() throws Exception {
    ParsedSchema schema = proto(ORDER);
    Descriptor type =
        FileDescriptor.buildFrom(
                descriptor(schema), new FileDescriptor[] {TimestampProto.getDescriptor()})
            .findMessageTypeByName("Order");
    DynamicMessage.Builder expected = DynamicMessage.newBuilder(type);
    TextFormat.merge(
        "order_id: 18446744073709551615 note: '' state: PAID token: 'a' items { count: -2 } items {} by_id { key: -1 value { count: 1 } } codes: [1, 4294967295] at { seconds: 1 nanos: 5000000 }",
        expected);
    String json =
        quoted(
            "{'order_id':18446744073709551615,'note':'','state':'PAID','items':[{'count':-2},{'count':0}],'by_id':{'-1':{'count':1}},'codes':[1,4294967295],'at':'1970-01-01T00:00:01.005Z','total':0.0,'token':'YQ=='}");
    byte[] encoded = schema.encode(json, null);
    assertEquals(0, encoded[0]);
    assertEquals(
        expected.build(),
        DynamicMessage.parseFrom(type, Arrays.copyOfRange(encoded, 1, encoded.length)));
    assertEquals(
        json,
        schema
            .decode(hex("00" + HexFormat.of().formatHex(expected.build().toByteArray())))
            .toString());
  }

  @Test
  void indexesChooseTheMessage() {
    ParsedSchema schema = proto(ORDER);
    assertEquals(List.of("shop.Order", "shop.Order.Item", "shop.Refund"), schema.messageNames());
    assertEquals(
        hex("0202 0807"), ByteBuffer.wrap(schema.encode(quoted("{'cents':'7'}"), "shop.Refund")));
    assertEquals(
        hex("040000 0802"),
        ByteBuffer.wrap(schema.encode(quoted("{'count':1}"), "shop.Order.Item")));
    assertEquals(quoted("{'count':1,'9':3}"), schema.decode(hex("040000 0802 4803")).toString());
    assertEquals(
        7, schema.decode(hex("0807")).path("order_id").asInt(), "a record without indexes");
    assertEquals("shop.Refund", schema.messageName(hex("0202 0807")));
    assertInvalidData("no message shop.Nope", () -> schema.encode("{}", "shop.Nope"));
  }

  @Test
  void partsOfAMessageMergeAndTheLastOfAOneOfWins() {
    JsonNode order = proto(ORDER).decode(hex("00 5a020801 220161 5a021801 2a0162"));
    assertEquals(
        "1 PAID", order.at("/parent/order_id").asText() + " " + order.at("/parent/state").asText());
    assertFalse(order.has("card"));
    assertEquals("Yg==", order.path("token").asText());
  }

  @Test
  void wellKnownTypesAreSingleValues() {
    ParsedSchema schema =
        proto(
            """
            syntax = 'proto3'; import 'google/protobuf/struct.proto'; import 'google/protobuf/duration.proto';
            import 'google/protobuf/wrappers.proto'; import 'confluent/type/decimal.proto';
            message M { google.protobuf.Struct s = 1; google.protobuf.Duration d = 2;
              google.protobuf.Int32Value i = 3; confluent.type.Decimal n = 4; }\
            """);
    String json = "{'s':{'a':[1.5,null,'x',{'b':false}]},'d':'-1.5s','i':0,'n':12.30}";
    assertEquals(json, roundTrip(schema, json));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'orderId':-1}             | Field orderId: expected an unsigned 64-bit integer
          {'nope':1}                 | Field nope: shop.Order has no such field
          {'state':'X'}              | Field state: expected one of NEW, PAID
          {'card':'a','token':''}    | Field token: it is in a oneof with card
          {'items':[{'count':'x'}]}  | Field items[0].count: expected a 32-bit integer
          {'by_id':{'x':{}}}         | Field by_id.x: expected a 32-bit integer
          {'at':'noon'}              | Field at: expected a time
          """)
  void encodingErrorNamesTheField(String json, String reason) {
    assertInvalidData(reason, () -> proto(ORDER).encode(quoted(json), null));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          00 12ffffffff07 | Field note: the length is 2147483647
          00 1001         | Field note: the wire type is 0
          00 3201 08      | Field items[0].count: the record ends too early
          00 00           | 0 is not a valid field number
          0212            | indexes name no message
          feffffff0f      | indexes name no message
          """)
  void badRecordFailsWithTheReason(String bytes, String reason) {
    assertInvalidData(reason, () -> proto(ORDER).decode(hex(bytes)));
  }

  @Test
  void deepAndWideRecordsAreBounded() {
    byte[] nested = {};
    for (int i = 0; i < 200; i++) {
      PayloadWriter out = new PayloadWriter(new DataPath());
      out.varint(0x5a);
      out.varint(nested.length);
      out.bytes(nested);
      nested = out.toBytes();
    }
    ByteBuffer deep = hex("00" + HexFormat.of().formatHex(nested));
    assertInvalidData("nested more than 100 deep", () -> proto(ORDER).decode(deep));
    assertInvalidData(
        "more than 200000 values", () -> proto(ORDER).decode(hex("00" + "3200".repeat(100_000))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                                           | empty
          message M {                                                  | unexpected end of file
          /* message M {}                                              | not closed
          message M { optional N n = 1; }                              | 'N' is not defined
          message M { optional bool a = 1; optional bool b = 1; }      | number 1 has already been used
          message M { optional bool a = 536870912; }                   | above 536870911
          message M { map<double, M> m = 1; }                          | keys of map m
          syntax = 'proto3'; message M { optional group G = 1 {} }     | proto3 has no groups
          message M { optional google.protobuf.Nothing n = 1; }        | is not defined
          edition = '2023';                                            | edition
          """)
  void invalidSchemaIsRefusedWithTheReason(String text, String reason) {
    assertInvalidSchema(reason, () -> proto(text));
  }

  @Test
  void oversizedSchemasAreRefused() {
    assertInvalidSchema("more than 200 options", () -> proto("option (a) = 1;".repeat(201)));
    assertInvalidSchema("nested more than 100", () -> proto("message M {".repeat(5000)));
    assertInvalidSchema("more than 512", () -> proto("message " + "M".repeat(600) + " {}"));
    assertInvalidSchema(
        "more than 512",
        () -> proto(repeat(60, "", i -> "message Message" + i + " {") + "}".repeat(60)));
    assertEquals("\nmessage M {}\n", proto("//\n".repeat(300_000) + "message M {}").canonical());
  }
}
