package io.castellan.server.schemas.json;

import io.castellan.server.regex.CostLimitedRegex;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * A schema's regular expressions, matched by RE2 in linear time. One that RE2 lacks the features
 * for, such as lookahead, or that is too large, has no result.
 */
final class Patterns {
  private static final int MAX_TOTAL_SIZE = 100_000;

  /** How many instructions RE2 runs on one character in the time of a step. */
  private static final int INSTRUCTIONS_PER_STEP = 200;

  private final Map<String, Optional<CostLimitedRegex>> compiled = new HashMap<>();
  private long totalSize;

  /** Returns whether the pattern matches a part of the text, after it reports the cost in steps. */
  Optional<Boolean> find(String pattern, String text, LongConsumer cost) {
    return compiled
        .computeIfAbsent(pattern, this::compile)
        .map(regex -> {
          cost.accept(1 + (long) regex.programSize() * text.length() / INSTRUCTIONS_PER_STEP);
          return regex.find(text);
        });
  }

  private Optional<CostLimitedRegex> compile(String pattern) {
    // JSON Schema's dialect has no inline flags.
    if (totalSize > MAX_TOTAL_SIZE || pattern.matches("(?s).*\\(\\?[^:<].*")) {
      return Optional.empty();
    }
    CostLimitedRegex regex =
        CostLimitedRegex.compile(pattern.replaceAll("\\\\u(\\p{XDigit}{4})", "\\\\x{$1}"));
    totalSize += regex == null ? INSTRUCTIONS_PER_STEP : regex.programSize();
    return Optional.ofNullable(regex);
  }
}
