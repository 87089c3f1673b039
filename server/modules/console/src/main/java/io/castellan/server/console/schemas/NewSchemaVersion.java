package io.castellan.server.console.schemas;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A request to register a schema as the next version of a subject that exists. */
record NewSchemaVersion(
    String subject,
    String schema,
    @OpenApiDescription("The default is the type of the latest version") @Nullable SchemaType type,
    List<SchemaReference> references,
    @OpenApiDescription(
            "The latestVersion of the check. The request fails with 409 if it is no longer the latest")
        @Nullable Integer latestVersion) {

  String register(RegistryAccess access, UserSession session) {
    RegistryClient registry = access.writer(session);
    RegistryClient.Version latest = registry.version(subject, null);
    if (latestVersion != null && latestVersion != latest.version()) {
      throw OperationException.conflict(
          "The latest version is now "
              + latest.version()
              + ". Check the schema again to see the difference.");
    }
    var text =
        new SchemaText(
            Objects.requireNonNullElse(type, latest.schema().type()), schema, references);
    RegistryClient.Version result = registry.register(subject, text, false);
    return result.version() > latest.version()
        ? "Registered version " + result.version() + ", with schema id " + result.id() + "."
        : "Nothing was registered, because version "
            + result.version()
            + " has this schema already.";
  }
}
