package io.castellan.server.tool.smoketest;

import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.io.IOException;
import java.util.List;

/**
 * Registers nothing. Even a deleted schema stays in the registry's topic and uses up an id, after
 * which no restore or mirror could fill that topic.
 */
record RegistryRoundTrip(RegistryClient registry) implements RoundTrip {
  @Override
  public String run(String name) throws IOException {
    registry.subjects();
    if (!registry
        .check(name, new SchemaText(SchemaType.AVRO, "\"string\"", List.of()))
        .compatible()) {
      throw new IOException("The registry would refuse the first schema of a new subject.");
    }
    return "listed the subjects and checked a schema";
  }
}
