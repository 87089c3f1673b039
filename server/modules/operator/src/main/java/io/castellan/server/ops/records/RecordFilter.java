package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.failure.OperationException;
import io.castellan.server.regex.CostLimitedRegex;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The conditions of one search. A record must meet all of them. */
public final class RecordFilter {
  public static final RecordFilter ALL = new RecordFilter(List.of(), null);

  /** The cheapest first. */
  private final List<Predicate<FilterCandidate>> conditions;

  private final @Nullable FilterExpression expression;

  /**
   * The conditions as a user wrote them. Key, value and header are substrings.
   *
   * @param where an expression in CEL
   */
  public record Query(
      @Nullable String exactKey,
      @Nullable String key,
      @Nullable String value,
      @Nullable String header,
      @Nullable String regex,
      @Nullable String where) {}

  private RecordFilter(
      List<Predicate<FilterCandidate>> conditions, @Nullable FilterExpression expression) {
    this.conditions = conditions;
    this.expression = expression;
  }

  /** Compiles a query's filters, and fails with 400 if one is invalid. */
  public static RecordFilter of(Query query, RecordFormats formats, WorkTimer timer) {
    List<Predicate<FilterCandidate>> conditions = new ArrayList<>();

    if (query.exactKey() != null) {
      conditions.add(new ExactKey(query.exactKey(), formats.key())::matches);
    }
    if (query.key() != null) {
      Substring key = new Substring(query.key(), formats.key());
      conditions.add(record -> key.isIn(record.key()));
    }
    if (query.header() != null) {
      Substring header = new Substring(query.header(), KeyValueDisplayFormat.TEXT);
      conditions.add(record -> hasHeader(record, header));
    }
    if (query.value() != null) {
      Substring value = new Substring(query.value(), formats.value());
      conditions.add(record -> value.isIn(record.value()));
    }
    if (query.regex() != null) {
      Predicate<FilterCandidate.Field> regex = regex(query.regex(), timer);
      conditions.add(record -> regex.test(record.key()) || regex.test(record.value()));
    }
    return new RecordFilter(
        conditions, query.where() == null ? null : new FilterExpression(query.where(), timer));
  }

  public boolean isEmpty() {
    return conditions.isEmpty() && expression == null;
  }

  public boolean matches(FilterCandidate record) {
    for (Predicate<FilterCandidate> condition : conditions) {
      if (!condition.test(record)) {
        return false;
      }
    }
    return expression == null || expression.matches(record);
  }

  /** Returns a likely mistake in the filter that the records so far point to, or null. */
  public @Nullable String hint() {
    return expression == null ? null : expression.hint();
  }

  private static boolean hasHeader(FilterCandidate record, Substring substring) {
    for (RecordHeader header : StoredFields.headersOf(record.record())) {
      byte[] name = (header.key() + "=").getBytes(StandardCharsets.UTF_8);
      byte[] content = header.value();
      if (substring.isIn(
          content == null ? Unpooled.wrappedBuffer(name) : Unpooled.wrappedBuffer(name, content))) {
        return true;
      }
    }
    return false;
  }

  private static Predicate<FilterCandidate.Field> regex(String pattern, WorkTimer timer) {
    CostLimitedRegex regex = compile(pattern);
    // Such a pattern may have been written for JSON as the record page indents it.
    boolean expectsSpace =
        pattern.contains(" ") || pattern.contains("\\s") || pattern.contains("\\n");
    return field -> {
      String text = field.text();
      return text != null
          && timer.run(() -> {
            if (regex.find(timer.guard(text))) {
              return true;
            }
            String indented = expectsSpace ? JsonIndenter.indent(text) : null;
            return indented != null && regex.find(timer.guard(indented));
          });
    };
  }

  private static CostLimitedRegex compile(String pattern) {
    CostLimitedRegex regex = CostLimitedRegex.compile(pattern);
    if (regex == null) {
      throw OperationException.badRequest(
          "The regular expression is not valid, or repeats too much. Its syntax is RE2's, which has no lookaround and no backreferences.");
    }
    return regex;
  }
}
