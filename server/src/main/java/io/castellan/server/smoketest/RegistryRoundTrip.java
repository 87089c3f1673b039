package io.castellan.server.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.io.IOException;
import java.util.List;

/** Registers a schema, and deletes it permanently. Its id is not used again. */
record RegistryRoundTrip(RegistryClient registry) implements RoundTrip {
  @Override
  @SuppressWarnings("try") // The resource only cleans up.
  public String run(String name) throws IOException {
    String schema =
        "{\"type\":\"record\",\"name\":\"SmokeTest\",\"doc\":\"" + name + "\",\"fields\":[]}";
    try (var unused = RoundTrip.deleting(() -> registry.delete(name, null, true))) {
      int id =
          registry.register(name, new SchemaText(SchemaType.AVRO, schema, List.of()), false).id();
      RoundTrip.requireMessage(name, registry.text(id).text().getBytes(UTF_8));
    }
    return "registered and read a schema";
  }
}
