package io.castellan.server.schemas;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * One compatibility check of two graphs of types, which may have cycles. It compares each pair of
 * types once, and gives up at the limits.
 */
public final class Comparison {
  private static final int MAX_DEPTH = 400;

  /** A pair's result stays in memory, so it counts for more than a step that keeps nothing. */
  private static final int STEPS_PER_PAIR = 10;

  /** Compares by identity, since equality of types would walk the graph. */
  private record Pair(Object reader, Object writer) {
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean equals(Object other) {
      return other instanceof Pair pair && pair.reader == reader && pair.writer == writer;
    }

    @Override
    public int hashCode() {
      return 31 * System.identityHashCode(reader) + System.identityHashCode(writer);
    }
  }

  private static final class LimitReached extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private final Map<Pair, List<Incompatibility>> results = new HashMap<>();

  /** The pairs that count as compatible, in the order in which their checks began. */
  private final List<Pair> assumed = new ArrayList<>();

  private long steps;
  private int depth;

  private Comparison() {}

  /** Runs a check. Schemas that it cannot finish comparing are incompatible. */
  public static List<Incompatibility> run(Function<Comparison, List<Incompatibility>> check) {
    try {
      return check.apply(new Comparison());
    } catch (LimitReached | StackOverflowError e) {
      return List.of(
          new Incompatibility(
              "TOO_COMPLEX", "", "The schemas are too large or too deeply nested to compare"));
    }
  }

  /**
   * Returns the reasons that {@code rules} adds to its list, or those found earlier for the pair.
   */
  public List<Incompatibility> compare(
      Object reader, Object writer, Consumer<List<Incompatibility>> rules) {
    Pair pair = new Pair(reader, writer);
    List<Incompatibility> known = results.putIfAbsent(pair, List.of());
    if (known != null) {
      count(1 + known.size());
      return known;
    }
    count(STEPS_PER_PAIR);
    if (++depth > MAX_DEPTH) {
      throw new LimitReached();
    }
    int firstAssumed = assumed.size();
    assumed.add(pair);
    List<Incompatibility> reasons = new ArrayList<>();
    rules.accept(reasons);
    depth--;
    if (reasons.isEmpty()) {
      return List.of();
    }
    // What passed since may have relied on this pair, through a cycle.
    List<Pair> doubtful = assumed.subList(firstAssumed, assumed.size());
    doubtful.forEach(results::remove);
    doubtful.clear();
    count((long) STEPS_PER_PAIR * reasons.size());
    List<Incompatibility> result =
        reasons.stream().distinct().limit(SchemaLimits.MAX_REASONS).toList();
    results.put(pair, result);
    return result;
  }

  public void count(long more) {
    steps += more;
    if (steps > SchemaLimits.MAX_STEPS) {
      throw new LimitReached();
    }
  }
}
