package io.castellan.server.console.schemas;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.util.List;

/** The schema that an id in a record names, and the subjects that have it. */
public record SchemaDetails(
    int id,
    SchemaType type,
    @OpenApiDescription("Formatted over several lines") String schema,
    List<SchemaReference> references,
    List<RegistryClient.Usage> usages,
    List<String> warnings) {

  record Selection(int id) {}

  static SchemaDetails fetch(RegistryClient registry, Selection input) {
    SchemaText text = registry.text(input.id());
    List<RegistryClient.Usage> usages = List.of();
    List<String> warnings = List.of();
    try {
      usages = registry.usages(input.id());
    } catch (OperationException e) {
      warnings = List.of(e.getMessage());
    }
    return new SchemaDetails(
        input.id(), text.type(), registry.pretty(text), text.references(), usages, warnings);
  }
}
