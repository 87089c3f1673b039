package io.castellan.server.schemas.protobuf;

import static io.castellan.server.schemas.TestSchemas.hex;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What Protobuf's own library writes is the same after it has been decoded and encoded again. */
class ProtobufRoundTripTest {
  private static final List<String> KEYS =
      List.of(
          "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string"
              .split(" "));
  private static final List<String> OTHERS =
      List.of(
          ("float double bytes E M0 M1 google.protobuf.Timestamp google.protobuf.Duration google.protobuf.Struct"
                  + " google.protobuf.Value google.protobuf.DoubleValue google.protobuf.BytesValue google.protobuf.Any")
              .split(" "));

  private Random random = new Random(0);

  @Test
  void randomMessagesKeepTheirBytes() {
    for (int seed = 0; seed < Seeds.count(120); seed++) {
      random = new Random(seed);
      boolean proto3 = random.nextBoolean();
      String text =
          "syntax = \"proto%d\"; %s %s enum E { A = 0; B = 1; C = -1; }"
              .formatted(proto3 ? 3 : 2, messageType("M0", proto3), messageType("M1", proto3));
      ParsedSchema schema = TestSchemas.parse(SchemaType.PROTOBUF, text);
      Descriptor type =
          new ProtoLinker(Map.of()).link("default", text).descriptor().findMessageTypeByName("M0");
      for (int i = 0; i < 20; i++) {
        String bytes = "00" + HexFormat.of().formatHex(message(type, 3).toByteArray());
        String json = schema.decode(hex(bytes)).toString();
        String context = "seed " + seed + ": " + json + " of " + text;
        assertEquals(
            bytes,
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
          optional int32 a_b = 1; optional int32 aB = 2; | {'aB':1}                                     | 1001
          optional confluent.type.Decimal d = 1;         | {'d':12.5}                                   | 0a070a017d10031801
          optional confluent.type.Decimal d = 1;         | {'d':{'value':'fQ==','precision':2,'scale':1}} | 0a070a017d10021801
          """)
  void messageHasThisEncoding(String fields, String json, String bytes) {
    ParsedSchema schema = TestSchemas.parse(SchemaType.PROTOBUF, "message M { " + fields + " }");
    assertEquals(TestSchemas.quoted(json), schema.decode(hex("00" + bytes)).toString());
    assertEquals(
        "00" + bytes, HexFormat.of().formatHex(schema.encode(TestSchemas.quoted(json), null)));
  }

  private String messageType(String name, boolean proto3) {
    List<Integer> numbers = new ArrayList<>(List.of(1, 2, 3, 4, 15, 16, 300, 536_870_911));
    Collections.shuffle(numbers, random);
    StringBuilder text = new StringBuilder("message " + name + " { ");
    for (int number : numbers.subList(2, numbers.size())) {
      String type =
          switch (random.nextInt(4)) {
            case 0 -> "repeated " + type();
            case 1 -> "map<" + pick(KEYS) + ", " + type() + ">";
            default -> (proto3 && random.nextBoolean() ? "" : "optional ") + type();
          };
      text.append("%s field_%d = %d; ".formatted(type, number, number));
    }
    return text
        + "oneof o { %s x = %d; %s y = %d; } }"
            .formatted(type(), numbers.get(0), type(), numbers.get(1));
  }

  private String type() {
    return pick(random.nextInt(3) == 0 ? KEYS : OTHERS);
  }

  private DynamicMessage message(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    if (type.getFullName().equals(WellKnownTypes.VALUE)) {
      // Protobuf requires a kind, and a number that JSON has.
      FieldDescriptor kind = pick(type.getFields());
      return message
          .setField(
              kind,
              kind.getName().equals("number_value")
                  ? pick(List.of(-0.0, 1.0, 0.1))
                  : value(kind, depth))
          .build();
    }
    for (FieldDescriptor field : type.getFields()) {
      if (depth <= 0 || random.nextInt(4) == 0) {
        continue;
      }
      if (Symbols.isMap(field)) {
        DynamicMessage.Builder entry = DynamicMessage.newBuilder(field.getMessageType());
        field
            .getMessageType()
            .getFields()
            .forEach(part -> entry.setField(part, value(part, depth)));
        message.addRepeatedField(field, entry.build());
      } else if (field.isRepeated()) {
        message
            .addRepeatedField(field, value(field, depth))
            .addRepeatedField(field, value(field, depth));
      } else {
        message.setField(field, value(field, depth));
      }
    }
    return message.build();
  }

  private Object value(FieldDescriptor field, int depth) {
    long number =
        pick(List.of(0L, 1L, -1L, 500_000_000L, Long.MIN_VALUE, Long.MAX_VALUE, random.nextLong()));
    double real =
        pick(
            List.of(
                0.0, -0.0, 0.1, 1e30, Double.NaN, Double.POSITIVE_INFINITY, random.nextGaussian()));
    String word = pick(List.of("", "NaN", "1", "é😀\n"));
    return switch (field.getJavaType()) {
      case INT -> Integer.valueOf((int) number);
      case LONG -> Long.valueOf(number);
      case FLOAT -> Float.valueOf((float) real);
      case DOUBLE -> Double.valueOf(real);
      case BOOLEAN -> random.nextBoolean();
      case STRING -> word;
      case BYTE_STRING -> ByteString.copyFromUtf8(word);
      case ENUM -> pick(field.getEnumType().getValues());
      case MESSAGE -> message(field.getMessageType(), depth - 1);
    };
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
