package io.castellan.server.ops.records;

import com.fasterxml.jackson.databind.JsonNode;
import dev.cel.common.CelIssue;
import dev.cel.common.CelOptions;
import dev.cel.common.CelValidationException;
import dev.cel.common.types.MapType;
import dev.cel.common.types.SimpleType;
import dev.cel.common.values.NullValue;
import dev.cel.compiler.CelCompiler;
import dev.cel.compiler.CelCompilerFactory;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelFunctionBinding;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelRuntimeFactory;
import dev.cel.runtime.CelStandardFunctions;
import dev.cel.runtime.CelStandardFunctions.StandardFunction;
import dev.cel.runtime.CelVariableResolver;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.failure.OperationException;
import io.castellan.server.regex.CostLimitedRegex;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A condition on a record in the Common Expression Language (CEL), for one search.
 *
 * <p>CEL has no loops or recursion, but that alone bounds neither time nor memory. So nothing can
 * build a string or a list from a record's, the functions that are not linear in their input are
 * replaced, and the timer is checked at every step.
 */
final class FilterExpression {
  private static final int MAX_ARGUMENT_CHARS = 500;
  private static final int MAX_CACHED_REGEXES = 16;

  private static final CelOptions OPTIONS =
      CelOptions.current()
          .enablePrattParser(true)
          .maxParseRecursionDepth(32)
          .enableHeterogeneousNumericComparisons(true)
          .comprehensionMaxIterations(SchemaLimits.MAX_VALUES)
          .build();

  private static final CelCompiler COMPILER =
      CelCompilerFactory.standardCelCompilerBuilder()
          .setOptions(OPTIONS)
          .setStandardMacros(CelStandardMacro.HAS, CelStandardMacro.EXISTS, CelStandardMacro.ALL)
          .addVar("key", SimpleType.DYN)
          .addVar("value", SimpleType.DYN)
          .addVar("headers", MapType.create(SimpleType.STRING, SimpleType.DYN))
          .addVar("partition", SimpleType.INT)
          .addVar("offset", SimpleType.INT)
          .addVar("timestamp", SimpleType.INT)
          .setResultType(SimpleType.BOOL)
          .build();

  /** {@code duration} would need another library. */
  private static final CelStandardFunctions FUNCTIONS =
      CelStandardFunctions.newBuilder()
          .excludeFunctions(
              StandardFunction.ADD,
              StandardFunction.BYTES,
              StandardFunction.CONTAINS,
              StandardFunction.MATCHES,
              StandardFunction.DURATION)
          .build();

  private final WorkTimer timer;
  private final CelRuntime.Program program;
  private final Map<String, CostLimitedRegex> regexes = new HashMap<>();
  private boolean evaluatedAny;
  private @Nullable String firstError;

  /** Compiles an expression, and fails with 400 if it is invalid. */
  // CEL wants immutable functions so that threads can share a runtime. This one is not shared.
  @SuppressWarnings("Immutable")
  FilterExpression(String source, WorkTimer timer) {
    this.timer = timer;
    CelRuntime runtime =
        CelRuntimeFactory.plannerRuntimeBuilder()
            .setOptions(OPTIONS)
            .setStandardFunctions(FUNCTIONS)
            .addFunctionBindings(
                CelFunctionBinding.fromOverloads(
                    "_+_",
                    CelFunctionBinding.from("add_int64", Long.class, Long.class, Math::addExact),
                    CelFunctionBinding.from("add_double", Double.class, Double.class, Double::sum)))
            .addFunctionBindings(
                CelFunctionBinding.fromOverloads(
                    "contains",
                    CelFunctionBinding.from(
                        "contains_string",
                        String.class,
                        String.class,
                        (text, part) -> text.contains(limited(part)))))
            .addFunctionBindings(
                CelFunctionBinding.fromOverloads(
                    "matches",
                    CelFunctionBinding.from(
                        "matches_string", String.class, String.class, this::find)))
            .build();
    try {
      program = runtime.createProgram(COMPILER.compile(source).getAst());
    } catch (CelValidationException e) {
      CelIssue issue = e.getErrors().get(0);
      throw OperationException.badRequest(
          "The expression is not valid at character "
              + Math.max(1, issue.getSourceLocation().getColumn() + 1)
              + ": "
              + issue.getMessage().replace(" (in container '')", "")
              + ". An example is value.status == \"FAILED\" && value.total > 100.");
    } catch (CelEvaluationException e) {
      throw OperationException.badRequest("The expression is not supported: " + e.getMessage());
    }
  }

  /** Returns false also if the expression does not apply, as when the record lacks a field. */
  boolean matches(FilterCandidate record) {
    Map<String, Optional<Object>> variables = new HashMap<>();
    CelVariableResolver resolver =
        name -> variables.computeIfAbsent(name, n -> Optional.ofNullable(variable(n, record)));
    return timer.run(() -> {
      try {
        if (program.trace(resolver, (step, result) -> timer.check()) instanceof Boolean match) {
          evaluatedAny = true;
          return match;
        }
        onError("its result is not true or false");
      } catch (CelEvaluationException e) {
        timer.check(); // CEL wraps the timer's exception.
        onError(String.valueOf(e.getMessage()));
      }
      return false;
    });
  }

  private void onError(String message) {
    if (firstError == null) {
      firstError =
          SchemaLimits.abbreviate(message)
              .replaceFirst("^evaluation error[^ ]*( at \\S+)? ", "")
              .replaceFirst("(\\. Overload candidates.*|\\.)$", "");
    }
  }

  /** Returns why the expression applied to none of the records, or null if it did to some. */
  @Nullable String hint() {
    return evaluatedAny || firstError == null
        ? null
        : "The expression applies to none of the records that were just read: " + firstError + ".";
  }

  private boolean find(String text, String pattern) {
    if (regexes.size() > MAX_CACHED_REGEXES) {
      regexes.clear();
    }
    CostLimitedRegex regex = regexes.computeIfAbsent(limited(pattern), CostLimitedRegex::compile);
    if (regex == null) {
      throw new IllegalArgumentException("the regular expression is not valid");
    }
    return regex.find(timer.guard(text));
  }

  private static String limited(String argument) {
    if (argument.length() > MAX_ARGUMENT_CHARS) {
      throw new IllegalArgumentException(
          "the text to find has more than " + MAX_ARGUMENT_CHARS + " characters");
    }
    return argument;
  }

  private static @Nullable Object variable(String name, FilterCandidate record) {
    return switch (name) {
      case "key" -> toCel(record, record.key());
      case "value" -> toCel(record, record.value());
      case "headers" -> headers(record);
      case "partition" -> (long) record.partition();
      case "offset" -> record.record().offset();
      case "timestamp" -> record.record().timestamp();
      default -> null;
    };
  }

  /** As in Kafka's {@code lastHeader}, the last one of a name counts. */
  private static Map<String, Object> headers(FilterCandidate record) {
    Map<String, Object> headers = new HashMap<>();
    for (RecordHeader header : StoredFields.headersOf(record.record())) {
      byte[] bytes = header.value();
      headers.put(
          header.key(),
          bytes == null ? NullValue.NULL_VALUE : new String(bytes, StandardCharsets.UTF_8));
    }
    return headers;
  }

  /** Text is JSON only if it is an object or an array, so that the key {@code 42} is a string. */
  private static Object toCel(FilterCandidate record, FilterCandidate.Field field) {
    ByteBuf bytes = field.bytes();
    String text = field.text();
    if (bytes == null || text == null) {
      return NullValue.NULL_VALUE;
    }
    JsonNode avro = record.avro(field);
    if (avro != null) {
      return toCel(avro);
    }
    try {
      return field.decoded() != null || Substring.startsLikeJson(bytes)
          ? toCel(SchemaJson.parse(text))
          : text;
    } catch (InvalidDataException | InvalidSchemaException notJson) {
      return text;
    }
  }

  private static Object toCel(JsonNode json) {
    if (json.isObject()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      json.forEachEntry((name, value) -> fields.put(name, toCel(value)));
      return fields;
    } else if (json.isArray()) {
      return json.valueStream().map(FilterExpression::toCel).toList();
    } else if (json.isIntegralNumber() && json.canConvertToLong()) {
      return json.longValue();
    } else if (json.isNumber()) {
      // A float equals the digits that are printed for it.
      return json.isFloat() ? Double.parseDouble(json.asText()) : json.doubleValue();
    } else if (json.isBoolean()) {
      return json.booleanValue();
    }
    return json.isNull() ? NullValue.NULL_VALUE : json.asText();
  }
}
