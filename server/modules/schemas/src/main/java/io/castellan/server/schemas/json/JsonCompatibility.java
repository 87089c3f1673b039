package io.castellan.server.schemas.json;

import io.castellan.server.schemas.Comparison;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.SchemaLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Confluent's rules for JSON Schema: the reader must accept every value that the writer does. This
 * class takes combined schemas apart, and {@link KeywordRules} compares the pieces.
 */
final class JsonCompatibility {
  private final Comparison comparison;
  private final Direction direction;
  private final KeywordRules.Context context;

  private JsonCompatibility(Comparison comparison, Direction direction, boolean lenient) {
    this.comparison = comparison;
    this.direction = direction;
    context =
        new KeywordRules.Context(direction, lenient, comparison, new Patterns(), this::compare);
  }

  static List<Incompatibility> check(
      SchemaDocuments reader, SchemaDocuments writer, Direction direction, boolean lenient) {
    return Comparison.run(comparison ->
        new JsonCompatibility(comparison, direction, lenient)
            .compare(
                new Term.Factory(reader).of(reader.root()),
                new Term.Factory(writer).of(writer.root()),
                ""));
  }

  private List<Incompatibility> compare(Term reader, Term writer, String fullPath) {
    if (reader.is(true) || writer.is(false)) {
      comparison.count(1);
      return List.of();
    }
    String path = SchemaLimits.abbreviate(fullPath);
    return comparison.compare(
        reader,
        writer,
        reasons -> {
          if (writer instanceof Term.Sum sum) {
            // Branches usually keep their places, which spares trying each against each.
            for (int i = 0; i < sum.branches().size(); i++) {
              Term branch = sum.branches().get(i).get();
              if (!(reader instanceof Term.Sum other
                  && i < other.branches().size()
                  && compare(other.branches().get(i).get(), branch, path).isEmpty())) {
                reasons.addAll(compare(reader, branch, path));
              }
            }
          } else if (reader instanceof Term.Product product) {
            product.parts().forEach(part -> reasons.addAll(compare(part.get(), writer, path)));
          } else if (reader instanceof Term.Plain plain && writer instanceof Term.Plain written) {
            new KeywordRules(context, plain, written, path, reasons).check();
          } else {
            reasons.addAll(compareAny(reader, writer, path));
          }
        });
  }

  /**
   * One of the reader's branches must accept the writer, or the reader one of the writer's parts.
   */
  private List<Incompatibility> compareAny(Term reader, Term writer, String path) {
    List<Supplier<List<Incompatibility>>> attempts = new ArrayList<>();
    if (reader instanceof Term.Sum sum) {
      sum.branches().forEach(branch -> attempts.add(() -> compare(branch.get(), writer, path)));
    }
    if (writer instanceof Term.Product product) {
      product.parts().forEach(part -> attempts.add(() -> compare(reader, part.get(), path)));
    }
    comparison.count(attempts.size() / 10);
    List<Incompatibility> closest = null;
    for (Supplier<List<Incompatibility>> attempt : attempts) {
      List<Incompatibility> reasons = attempt.get();
      if (reasons.isEmpty()) {
        return reasons;
      }
      boolean otherType =
          reasons.get(0).type().equals(KeywordRules.TYPE_CHANGED)
              && reasons.get(0).path().equals(path);
      if (!otherType && (closest == null || reasons.size() < closest.size())) {
        closest = reasons;
      }
    }
    if (closest != null) {
      return closest;
    }
    String what =
        writer instanceof Term.Plain plain && plain.type() != null
            ? "the " + plain.type()
            : "a value";
    return List.of(
        KeywordRules.reason(
            reader instanceof Term.Sum ? "SUM_TYPE_NARROWED" : KeywordRules.TYPE_CHANGED,
            path,
            "has no type in "
                + direction.reader()
                + " for "
                + what
                + " that "
                + direction.writer()
                + " allows"));
  }
}
