package io.castellan.server.console.schemas;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.CompatibilityLevel;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The difference between two versions of a subject. The console works out the incompatibilities
 * itself, because a registry only reports those that the subject's level forbids.
 */
public record VersionComparison(
    List<Integer> versions,
    int from,
    int to,
    List<LineDiff.Line> lines,
    @OpenApiDescription("Why version `to` cannot read records of version `from`")
        List<String> backward,
    @OpenApiDescription("Why version `from` cannot read records of version `to`")
        List<String> forward,
    @OpenApiDescription("Why compatibility was not checked") @Nullable String problem) {

  /** Selects two versions. */
  public record Selection(
      String subject,
      @OpenApiDescription("The default is the version before `to`") @Nullable Integer from,
      @OpenApiDescription("The default is the latest") @Nullable Integer to) {}

  static VersionComparison fetch(RegistryClient registry, Selection input) {
    List<Integer> versions = registry.versions(input.subject());
    RegistryClient.Version to = registry.version(input.subject(), input.to());
    int previous =
        versions.stream().filter(v -> v < to.version()).reduce(to.version(), (a, b) -> b);
    RegistryClient.Version from =
        registry.version(input.subject(), Objects.requireNonNullElse(input.from(), previous));
    try {
      ParsedSchema earlier = registry.parse(from.schema());
      ParsedSchema later = registry.parse(to.schema());
      return new VersionComparison(
          versions,
          from.version(),
          to.version(),
          LineDiff.of(earlier.pretty(), later.pretty()),
          reasons(CompatibilityLevel.BACKWARD, later, earlier),
          reasons(CompatibilityLevel.FORWARD, later, earlier),
          null);
    } catch (OperationException | InvalidSchemaException e) {
      List<LineDiff.Line> lines = LineDiff.of(from.schema().text(), to.schema().text());
      return new VersionComparison(
          versions, from.version(), to.version(), lines, List.of(), List.of(), e.getMessage());
    }
  }

  private static List<String> reasons(
      CompatibilityLevel level, ParsedSchema later, ParsedSchema earlier) {
    return level.check(later, earlier).stream().map(Incompatibility::description).toList();
  }
}
