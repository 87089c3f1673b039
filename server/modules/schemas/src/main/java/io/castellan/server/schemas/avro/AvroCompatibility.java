package io.castellan.server.schemas.avro;

import io.castellan.server.schemas.Comparison;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.SchemaLimits;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.avro.Schema;

/** The rules of schema resolution in Avro's specification. */
final class AvroCompatibility {
  /** The other types that each type can read. */
  private static final Map<Schema.Type, Set<Schema.Type>> PROMOTIONS =
      Map.of(
          Schema.Type.LONG, Set.of(Schema.Type.INT),
          Schema.Type.FLOAT, Set.of(Schema.Type.INT, Schema.Type.LONG),
          Schema.Type.DOUBLE, Set.of(Schema.Type.INT, Schema.Type.LONG, Schema.Type.FLOAT),
          Schema.Type.STRING, Set.of(Schema.Type.BYTES),
          Schema.Type.BYTES, Set.of(Schema.Type.STRING));

  private static final Set<Schema.Type> NAMED =
      Set.of(Schema.Type.RECORD, Schema.Type.ENUM, Schema.Type.FIXED);

  private static final Set<Schema.Type> COMPOUND =
      Set.of(Schema.Type.ARRAY, Schema.Type.MAP, Schema.Type.UNION);

  private final Comparison comparison;
  private final Direction direction;

  private AvroCompatibility(Comparison comparison, Direction direction) {
    this.comparison = comparison;
    this.direction = direction;
  }

  static List<Incompatibility> check(Schema reader, Schema writer, Direction direction) {
    return Comparison.run(
        comparison -> new AvroCompatibility(comparison, direction).compare(reader, writer, ""));
  }

  private List<Incompatibility> compare(Schema reader, Schema writer, String fullPath) {
    if (!COMPOUND.contains(reader.getType())
        && !NAMED.contains(reader.getType())
        && matches(reader, writer)) {
      comparison.count(1);
      return List.of();
    }
    String path = SchemaLimits.abbreviate(fullPath);
    return comparison.compare(
        reader,
        writer,
        reasons -> {
          if (writer.isUnion()) {
            writer.getTypes().forEach(branch -> reasons.addAll(compare(reader, branch, path)));
          } else if (reader.isUnion()) {
            reasons.addAll(compareBranches(reader, writer, path));
          } else if (!matches(reader, writer)) {
            String type = reader.getType() == writer.getType() ? "NAME_MISMATCH" : "TYPE_MISMATCH";
            reasons.add(
                reason(
                    type,
                    path,
                    "is "
                        + describe(reader)
                        + " in "
                        + direction.reader()
                        + ", which cannot read "
                        + describe(writer)
                        + " of "
                        + direction.writer()));
          } else {
            switch (reader.getType()) {
              case ARRAY ->
                  reasons.addAll(
                      compare(reader.getElementType(), writer.getElementType(), path + "[]"));
              case MAP ->
                  reasons.addAll(
                      compare(reader.getValueType(), writer.getValueType(), path + "[]"));
              case RECORD -> compareFields(reader, writer, path, reasons);
              case ENUM -> compareSymbols(reader, writer, path, reasons);
              case FIXED -> compareSizes(reader, writer, path, reasons);
              default -> {}
            }
          }
        });
  }

  private List<Incompatibility> compareBranches(Schema union, Schema writer, String path) {
    Integer sameName = union.getIndexNamed(writer.getFullName());
    List<Incompatibility> closest =
        sameName == null ? null : compare(union.getTypes().get(sameName), writer, path);
    for (Schema branch : union.getTypes()) {
      if (closest != null && closest.isEmpty()) {
        break;
      }
      comparison.count(1);
      if (matches(branch, writer)) {
        List<Incompatibility> reasons = compare(branch, writer, path);
        closest = closest == null || reasons.isEmpty() ? reasons : closest;
      }
    }
    return closest != null
        ? closest
        : List.of(
            reason(
                "MISSING_UNION_BRANCH",
                path,
                "has no branch in "
                    + direction.reader()
                    + " for "
                    + describe(writer)
                    + " of "
                    + direction.writer()));
  }

  private void compareFields(
      Schema reader, Schema writer, String path, List<Incompatibility> reasons) {
    for (Schema.Field field : reader.getFields()) {
      comparison.count(1 + field.aliases().size());
      String fieldPath = path.isEmpty() ? field.name() : path + "." + field.name();
      Schema.Field written =
          Stream.concat(Stream.of(field.name()), field.aliases().stream())
              .map(writer::getField)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
      if (written != null) {
        reasons.addAll(compare(field.schema(), written.schema(), fieldPath));
      } else if (!field.hasDefaultValue()) {
        reasons.add(
            reason(
                "READER_FIELD_MISSING_DEFAULT_VALUE",
                fieldPath,
                "has no default value in "
                    + direction.reader()
                    + ", and is missing in "
                    + direction.writer()));
      }
    }
  }

  private void compareSymbols(
      Schema reader, Schema writer, String path, List<Incompatibility> reasons) {
    comparison.count(writer.getEnumSymbols().size());
    List<String> missing =
        writer.getEnumSymbols().stream().filter(symbol -> !reader.hasEnumSymbol(symbol)).toList();
    if (!missing.isEmpty() && reader.getEnumDefault() == null) {
      reasons.add(
          reason(
              "MISSING_ENUM_SYMBOLS",
              path,
              "has no enum default in "
                  + direction.reader()
                  + ", and lacks symbols of "
                  + direction.writer()
                  + ": "
                  + String.join(", ", missing)));
    }
  }

  private void compareSizes(
      Schema reader, Schema writer, String path, List<Incompatibility> reasons) {
    if (reader.getFixedSize() != writer.getFixedSize()) {
      reasons.add(
          reason(
              "FIXED_SIZE_MISMATCH",
              path,
              "has "
                  + reader.getFixedSize()
                  + " bytes in "
                  + direction.reader()
                  + ", but "
                  + writer.getFixedSize()
                  + " in "
                  + direction.writer()));
    }
  }

  /** Whether the types match, without a look at what they contain. The namespaces may differ. */
  private boolean matches(Schema reader, Schema writer) {
    if (reader.getType() != writer.getType()) {
      return PROMOTIONS.getOrDefault(reader.getType(), Set.of()).contains(writer.getType());
    }
    if (!NAMED.contains(reader.getType()) || Objects.equals(reader.getName(), writer.getName())) {
      return true;
    }
    Set<String> aliases = reader.getAliases();
    comparison.count(aliases.size());
    return aliases.contains(writer.getFullName());
  }

  private static String describe(Schema schema) {
    return schema.getType().getName()
        + (NAMED.contains(schema.getType()) ? " " + schema.getFullName() : "");
  }

  private static Incompatibility reason(String type, String path, String predicate) {
    return new Incompatibility(
        type, path, (path.isEmpty() ? "The value " : "The field " + path + " ") + predicate);
  }
}
