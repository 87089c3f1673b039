package io.castellan.server.schemas.avro;

import static io.castellan.server.schemas.TestSchemas.assertInvalidData;
import static io.castellan.server.schemas.TestSchemas.hex;
import static io.castellan.server.schemas.TestSchemas.quoted;
import static io.castellan.server.schemas.TestSchemas.repeat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import io.castellan.server.schemas.UnionStyle;
import io.castellan.testing.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.avro.Schema;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What Avro's own encoder writes is the same after it has been decoded and encoded again. */
class AvroRoundTripTest {
  private static final String EVENTS =
      """
      [{'type':'record','name':'Paid','fields':[{'name':'order','type':'int'}]},
       {'type':'record','name':'shop.Cancelled','fields':[{'name':'order','type':'int'}]},
       {'type':'record','name':'Sent','fields':[{'name':'order','type':'int'},{'name':'by','type':'string','default':''}]}]\
      """;

  /** Each of these is also a name, a value of another type, or both. */
  private static final List<String> WORDS =
      List.of(
          "A",
          "B",
          "T1",
          "T2",
          "int",
          "string",
          "map",
          "null",
          "NaN",
          "",
          "AQI=",
          "1970-01-02",
          "00:00:01",
          "1970-01-01T00:00:00Z",
          "00000000-0000-0000-0000-000000000000",
          "é😀\n");

  private static final List<String> SCALARS =
      List.of(
          "'null'",
          "'boolean'",
          "'int'",
          "'long'",
          "'float'",
          "'double'",
          "'string'",
          "'bytes'",
          "{'type':'int','logicalType':'date'}",
          "{'type':'int','logicalType':'time-millis'}",
          "{'type':'long','logicalType':'time-micros'}",
          "{'type':'long','logicalType':'timestamp-millis'}",
          "{'type':'long','logicalType':'local-timestamp-nanos'}",
          "{'type':'bytes','logicalType':'decimal','precision':20,'scale':0}",
          "{'type':'bytes','logicalType':'decimal','precision':20,'scale':1}",
          "{'type':'fixed','name':'#','size':9,'logicalType':'decimal','precision':20,'scale':9}",
          "{'type':'fixed','name':'#','size':16,'logicalType':'uuid'}",
          "{'type':'fixed','name':'#','size':2}",
          "{'type':'enum','name':'#','symbols':['A','B']}",
          "{'type':'enum','name':'#','symbols':['NaN','A']}");

  private Random random = new Random(0);
  private int names;

  @Test
  void randomRecordsKeepTheirBytes() throws IOException {
    for (int seed = 0; seed < Seeds.count(600); seed++) {
      random = new Random(seed);
      names = 0;
      String text = union(3);
      ParsedSchema schema = avro(text);
      Schema type = new Schema.Parser().setValidateDefaults(false).parse(quoted(text));
      for (int i = 0; i < 20; i++) {
        var bytes = new ByteArrayOutputStream();
        write(type, EncoderFactory.get().directBinaryEncoder(bytes, null));
        String json = schema.decode(ByteBuffer.wrap(bytes.toByteArray())).toString();
        String context = "seed " + seed + ": " + json + " of " + text;
        assertEquals(
            HexFormat.of().formatHex(bytes.toByteArray()),
            HexFormat.of().formatHex(assertDoesNotThrow(() -> schema.encode(json, null), context)),
            context);
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          EVENTS                                    | {'Paid':{'order':7}}           | 000e
          EVENTS                                    | {'shop.Cancelled':{'order':7}} | 020e
          EVENTS                                    | {'order':7,'by':''}            | 040e00
          ['int','long']                            | 2                              | 0004
          ['int','long']                            | {'long':2}                     | 0204
          ['int','long']                            | 4294967296                     | 028080808020
          ['double','int']                          | 2                              | 0204
          ['int','double']                          | 2.0                            | 020000000000000040
          ['string','bytes']                        | 'AQI='                         | 00084151493d
          ['string','bytes']                        | {'bytes':'AQI='}               | 02040102
          ['null',{'type':'map','values':'string'}] | {'map':'a'}                    | 0202066d6170026100
          'double'                                  | -0.0                           | 0000000000000080
          'float'                                   | 7.038531E-26                   | fd43ae15
          """)
  void branchIsNamedOnlyIfTheValueHidesIt(String text, String json, String bytes) {
    ParsedSchema schema = avro(text.replace("EVENTS", EVENTS));
    assertEquals(quoted(json), schema.decode(hex(bytes)).toString());
    assertEquals(bytes, HexFormat.of().formatHex(schema.encode(quoted(json), null)));
  }

  @ParameterizedTest
  @CsvSource({"7", "7.0"})
  void recordThatFitsTwoTypesIsRefusedOrReported(String number) {
    String json = quoted("{'order':" + number + "}");
    assertInvalidData("fits both Paid and shop.Cancelled", () -> avro(EVENTS).encode(json, null));
    List<String> guesses = new ArrayList<>();
    assertEquals("000e", HexFormat.of().formatHex(avro(EVENTS).encode(json, null, guesses::add)));
    assertEquals(1, guesses.size());
  }

  @Test
  void inputThatWouldLoseDataIsRefused() {
    ParsedSchema map = avro("{'type':'map','values':'string'}");
    assertInvalidData("Duplicate field", () -> map.encode(quoted("{'a':'1','a':'2'}"), null));
    assertInvalidData("surrogate", () -> map.encode(quoted("{'a':'\\ud800'}"), null));
    assertInvalidData("surrogate", () -> map.encode(quoted("{'\\ud800':''}"), null));
  }

  @Test
  void filtersSeeARecordWithAndWithoutItsName() {
    assertEquals(
        quoted("{'Paid':{'order':7},'order':7}"),
        avro(EVENTS).decode(hex("000e"), UnionStyle.BOTH).toString());
    assertEquals("2", avro("['int','long']").decode(hex("0204"), UnionStyle.BOTH).toString());
  }

  @Test
  void nestedTwinsTakeNoExponentialTime() {
    ParsedSchema schema =
        avro(
            "{'type':'record','name':'A','fields':[{'name':'n','type':['null','A',"
                + "{'type':'record','name':'B','fields':[{'name':'n','type':['null','A','B']}]}]}]}");
    ByteBuffer bytes = hex(repeat(45, "", i -> i % 2 == 0 ? "04" : "02") + "00");
    assertEquals(bytes, ByteBuffer.wrap(schema.encode(schema.decode(bytes).toString(), null)));
    assertEquals(8, schema.decode(bytes, UnionStyle.BOTH).toString().split("null", -1).length - 1);
  }

  private static ParsedSchema avro(String text) {
    return TestSchemas.parse(SchemaType.AVRO, text);
  }

  private String union(int depth) {
    // A union has each unnamed type at most once.
    Map<String, String> branches = new LinkedHashMap<>();
    for (int i = random.nextInt(6); i >= 0; i--) {
      String branch = type(depth);
      String kind = branch.replaceFirst("^(\\{'type':)?'(\\w+)'.*", "$2");
      branches.putIfAbsent(kind.matches("record|enum|fixed") ? branch : kind, branch);
      if (kind.equals("record") && random.nextBoolean()) {
        String twin =
            branch.replaceAll("('(?:record|enum|fixed)','name':')", "$1twin" + ++names + ".");
        branches.put(twin, twin);
      }
    }
    return "[" + String.join(",", branches.values()) + "]";
  }

  private String type(int depth) {
    String name = "T" + ++names;
    return switch (depth == 0 ? -1 : random.nextInt(7)) {
      case 0 -> "{'type':'array','items':" + child(depth) + "}";
      case 1 -> "{'type':'map','values':" + child(depth) + "}";
      case 2, 3 -> {
        int first = random.nextInt(5);
        String fields =
            repeat(
                random.nextInt(3),
                ",",
                i ->
                    "{'name':'%s','type':%s%s}"
                        .formatted(
                            WORDS.get(first + i),
                            child(depth),
                            random.nextBoolean() ? "" : ",'default':null"));
        yield "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";
      }
      default -> pick(SCALARS).replace("#", name);
    };
  }

  private String child(int depth) {
    return random.nextBoolean() ? union(depth - 1) : type(depth - 1);
  }

  private void write(Schema type, Encoder out) throws IOException {
    boolean decimal = "decimal".equals(type.getProp("logicalType"));
    switch (type.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(random.nextBoolean());
      case INT -> out.writeInt((int) number());
      case LONG -> out.writeLong(number());
      case FLOAT -> out.writeFloat((float) real());
      case DOUBLE -> out.writeDouble(real());
      case STRING -> out.writeString(pick(WORDS));
      case BYTES ->
          out.writeBytes(
              decimal ? BigInteger.valueOf(number()).toByteArray() : bytes(random.nextInt(4)));
      case FIXED -> {
        byte[] bytes = bytes(type.getFixedSize());
        if (decimal) {
          Arrays.fill(bytes, 0, 2 + random.nextInt(7), (byte) -random.nextInt(2));
        }
        out.writeFixed(bytes);
      }
      case ENUM -> out.writeEnum(random.nextInt(2));
      case UNION -> {
        int index = random.nextInt(type.getTypes().size());
        out.writeIndex(index);
        write(type.getTypes().get(index), out);
      }
      case RECORD -> {
        for (Schema.Field field : type.getFields()) {
          write(field.schema(), out);
        }
      }
      case ARRAY, MAP -> {
        boolean isMap = type.getType() == Schema.Type.MAP;
        int count = random.nextInt(3);
        int first = random.nextInt(WORDS.size() - 1);
        out.setItemCount(count);
        for (int i = 0; i < count; i++) {
          if (isMap) {
            out.writeString(WORDS.get(first + i));
          }
          write(isMap ? type.getValueType() : type.getElementType(), out);
        }
        out.writeArrayEnd();
      }
    }
  }

  private long number() {
    return pick(
        List.of(0L, 1L, 1000L, 15L, -1L, Long.MIN_VALUE, Long.MAX_VALUE, random.nextLong()));
  }

  private double real() {
    double any = Double.longBitsToDouble(random.nextLong());
    return pick(
        List.of(
            0.0,
            -0.0,
            1.0,
            1.5,
            0.1,
            12345678.0,
            1e10,
            Double.NaN,
            Double.NEGATIVE_INFINITY,
            random.nextGaussian(),
            Double.isNaN(any) ? 0 : any));
  }

  private byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    if (random.nextBoolean()) {
      random.nextBytes(bytes);
    }
    return bytes;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
