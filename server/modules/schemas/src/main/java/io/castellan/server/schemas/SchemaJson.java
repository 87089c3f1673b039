package io.castellan.server.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.ValueNode;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Reads users' JSON within the limits, and keeps its numbers exact. */
public final class SchemaJson {
  /** Arithmetic on a number such as 1e999999999 would fill the heap. */
  public static final int MAX_DIGITS = 1000;

  /** This instance stands for -0.0, which is a double's value but not a decimal's. */
  private static final BigDecimal NEGATIVE_ZERO = new BigDecimal("-0.0");

  private static final ObjectMapper DATA = mapper(SchemaLimits.MAX_DEPTH).build();

  // Avro's parser allows comments.
  private static final ObjectMapper SCHEMAS =
      mapper(SchemaLimits.MAX_SCHEMA_DEPTH).enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

  private static final DefaultPrettyPrinter PRETTY =
      JsonFactories.prettyPrinter().withArrayIndenter(new DefaultIndenter("  ", "\n"));

  private SchemaJson() {}

  /**
   * Parses a record's JSON.
   *
   * @throws InvalidDataException if it is not JSON or exceeds a limit
   */
  public static JsonNode parse(String text) {
    return parse(text, SignedZeroParser::new);
  }

  /** Like {@link #parse(String)} for JSON to encode, in which a repeated field would be lost. */
  public static JsonNode parseInput(String text) {
    return parse(
        text, in -> new SignedZeroParser(in.enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)));
  }

  private static JsonNode parse(String text, UnaryOperator<JsonParser> setUp) {
    return read(DATA, text, setUp, reason -> new InvalidDataException("The value " + reason));
  }

  /** Parses a record's JSON from UTF-8, and leaves the buffer's position alone. */
  public static JsonNode parse(ByteBuffer bytes) {
    return parse(new PayloadReader(bytes, new DataPath()).text(bytes.remaining()));
  }

  /**
   * Parses a schema's JSON.
   *
   * @throws InvalidSchemaException if it is not JSON or exceeds a limit
   */
  public static JsonNode parseSchema(String text) {
    return read(
        SCHEMAS, text, in -> in, reason -> new InvalidSchemaException("The schema " + reason));
  }

  /** Returns a copy with the properties of every object in alphabetical order. */
  public static JsonNode sorted(JsonNode node) {
    if (node.isArray()) {
      ArrayNode copy = JsonNodeFactory.instance.arrayNode();
      node.forEach(item -> copy.add(sorted(item)));
      return copy;
    }
    if (node.isObject()) {
      Map<String, JsonNode> properties = new TreeMap<>();
      node.forEachEntry((name, value) -> properties.put(name, sorted(value)));
      return new ObjectNode(JsonNodeFactory.instance, properties);
    }
    return node;
  }

  /** Returns a schema with one property or item on each line, unless that multiplies its size. */
  public static String pretty(String schema) {
    JsonNode node = parseSchema(schema);
    try {
      return indentChars(node, 0) > SchemaLimits.MAX_TOTAL_CHARS
          ? schema
          : SCHEMAS.writer(PRETTY).writeValueAsString(node);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long indentChars(JsonNode node, int indent) {
    long total = indent;
    for (JsonNode child : node) {
      total += indentChars(child, indent + 2);
    }
    return total;
  }

  private static JsonNode read(
      ObjectMapper mapper,
      String text,
      UnaryOperator<JsonParser> setUp,
      Function<String, RuntimeException> failure) {
    try (JsonParser in = setUp.apply(mapper.createParser(text))) {
      JsonNode node = mapper.readTree(in);
      if (node == null) {
        throw failure.apply("is empty");
      }
      return node;
    } catch (StreamConstraintsException e) {
      throw failure.apply(
          "exceeds a limit: " + e.getOriginalMessage().replaceFirst(", from `.*`", ""));
    } catch (JsonProcessingException e) {
      JsonLocation at = e.getLocation();
      String place =
          at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr();
      String reason =
          e.getOriginalMessage()
              .replaceFirst("(?s) \\((start marker|for \\w+ starting|bound as) .*", "");
      throw failure.apply("is not valid JSON" + place + ": " + reason);
    } catch (NumberFormatException e) {
      throw failure.apply("has a number with more than " + MAX_DIGITS + " digits");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static JsonMapper.Builder mapper(int maxDepth) {
    JsonFactory factory =
        JsonFactories.uncached(limits ->
            limits
                .maxNestingDepth(maxDepth)
                .maxNumberLength(MAX_DIGITS)
                // A value in an object comes with a name.
                .maxTokenCount(2L * SchemaLimits.MAX_VALUES));
    return JsonMappers.strict(factory)
        .nodeFactory(new BoundedNumbers())
        .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
        .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES);
  }

  private static final class SignedZeroParser extends JsonParserDelegate {
    SignedZeroParser(JsonParser in) {
      super(in);
    }

    @Override
    public BigDecimal getDecimalValue() throws IOException {
      BigDecimal value = super.getDecimalValue();
      return value.signum() == 0 && getText().startsWith("-") ? NEGATIVE_ZERO : value;
    }
  }

  private static final class BoundedNumbers extends JsonNodeFactory {
    private static final long serialVersionUID = 1L;

    @Override
    @SuppressWarnings("ReferenceEquality")
    public ValueNode numberNode(BigDecimal value) {
      if (value == NEGATIVE_ZERO) {
        return numberNode(-0.0);
      } else if (Math.abs((long) value.scale()) > MAX_DIGITS) {
        throw new NumberFormatException();
      }
      return super.numberNode(value);
    }
  }
}
