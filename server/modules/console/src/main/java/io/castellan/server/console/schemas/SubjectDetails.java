package io.castellan.server.console.schemas;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One version of a subject, and which others it has. */
public record SubjectDetails(
    String subject,
    List<Integer> versions,
    @OpenApiDescription("Null if you may not read it") @Nullable String compatibility,
    int version,
    int id,
    SchemaType type,
    @OpenApiDescription("Formatted over several lines") String schema,
    List<SchemaReference> references) {

  /** Selects a version. */
  public record Selection(
      String subject, @OpenApiDescription("The default is the latest") @Nullable Integer version) {}

  static SubjectDetails fetch(RegistryClient registry, Selection input) {
    List<Integer> versions = registry.versions(input.subject());
    RegistryClient.Version shown = registry.version(input.subject(), input.version());
    String level;
    try {
      level = registry.compatibilityLevel(input.subject());
    } catch (OperationException e) {
      level = null; // It needs a permission of its own, and the page is of use without it.
    }
    return new SubjectDetails(
        input.subject(),
        versions,
        level,
        shown.version(),
        shown.id(),
        shown.schema().type(),
        registry.pretty(shown.schema()),
        shown.schema().references());
  }
}
