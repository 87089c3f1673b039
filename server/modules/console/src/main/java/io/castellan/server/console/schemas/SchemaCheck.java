package io.castellan.server.console.schemas;

import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.ops.schemas.SchemaVerdict;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Whether the registry would accept a schema as a subject's next version. */
public record SchemaCheck(
    boolean compatible,
    List<String> reasons,
    int latestVersion,
    @OpenApiDescription("The difference from the latest version") List<LineDiff.Line> lines) {

  /** The schema to check. */
  public record Proposal(
      String subject,
      String schema,
      @OpenApiDescription("The default is the type of the latest version")
          @Nullable SchemaType type,
      List<SchemaReference> references) {}

  static SchemaCheck fetch(RegistryClient registry, Proposal input) {
    RegistryClient.Version latest = registry.version(input.subject(), null);
    SchemaType type = Objects.requireNonNullElse(input.type(), latest.schema().type());
    SchemaText proposed = new SchemaText(type, input.schema(), input.references());
    SchemaVerdict verdict = registry.check(input.subject(), proposed);
    return new SchemaCheck(
        verdict.compatible(),
        verdict.reasons(),
        latest.version(),
        LineDiff.of(registry.pretty(latest.schema()), registry.pretty(proposed)));
  }
}
