package io.castellan.server.schemas.json;

import static io.castellan.server.schemas.TestSchemas.quoted;
import static io.castellan.server.schemas.TestSchemas.repeat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TestSchemas;
import io.castellan.testing.Seeds;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Compact JSON is the same after it has been decoded and encoded again. */
class JsonRoundTripTest {
  private Random random = new Random(0);

  /** A schema, and the source of values that are valid under it. */
  private record Shape(String schema, Supplier<String> value) {}

  @Test
  void randomValuesKeepTheirBytes() {
    for (int seed = 0; seed < Seeds.count(100); seed++) {
      random = new Random(seed);
      Shape shape = shape(3);
      ParsedSchema schema = TestSchemas.parse(SchemaType.JSON, shape.schema);
      for (int i = 0; i < 10; i++) {
        String json = quoted(shape.value.get());
        String decoded = schema.decode(UTF_8.encode(json)).toString();
        assertEquals(json, new String(schema.encode(decoded, null), UTF_8), "seed " + seed);
      }
    }
  }

  private Shape shape(int depth) {
    if (depth == 0 || random.nextInt(4) == 0) {
      return switch (random.nextInt(4)) {
        case 0 ->
            scalar("'integer'", "0", "-1", "9007199254740993", "123456789012345678901234567890");
        case 1 ->
            scalar("'number'", "-0.0", "1.0", "1.10", "0.1234567890123456789012345", "1E+400", "7");
        case 2 -> scalar("'string'", "''", "'é'", "'a\\nb'", "'1'", "'\\uD800'");
        default -> scalar("['boolean','null']", "true", "null");
      };
    }
    Shape one = shape(depth - 1);
    Shape other = shape(depth - 1);
    return switch (random.nextInt(3)) {
      case 0 ->
          new Shape(
              "{'type':'array','items':" + one.schema + "}",
              () -> "[" + repeat(random.nextInt(3), ",", i -> one.value.get()) + "]");
      case 1 ->
          new Shape(
              "{'anyOf':[" + one.schema + "," + other.schema + "]}",
              () -> (random.nextBoolean() ? one : other).value.get());
      default ->
          new Shape(
              "{'type':'object','properties':{'a':%s,'omitted':{'default':1}},'additionalProperties':%s}"
                  .formatted(one.schema, other.schema),
              () -> "{'z':" + other.value.get() + ",'a':" + one.value.get() + "}");
    };
  }

  private Shape scalar(String type, String... values) {
    return new Shape("{'type':" + type + "}", () -> values[random.nextInt(values.length)]);
  }
}
