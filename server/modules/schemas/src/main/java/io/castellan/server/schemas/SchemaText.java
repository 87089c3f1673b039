package io.castellan.server.schemas;

import java.util.List;

/** A schema as a client sends it and the registry stores it. It may be invalid. */
public record SchemaText(SchemaType type, String text, List<SchemaReference> references) {
  public SchemaText {
    references = List.copyOf(references);
  }
}
