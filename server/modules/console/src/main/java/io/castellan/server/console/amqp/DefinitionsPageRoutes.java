package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ManagementClient;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes that export and import definitions files, which need the tag administrator. */
public final class DefinitionsPageRoutes {
  private static final String DEFINITIONS = "/amqp/admin/definitions";

  private DefinitionsPageRoutes() {}

  /** A definitions file to import. */
  public record DefinitionsFile(
      @OpenApiDescription("Where to put everything. Without it, the file names the vhosts")
          @Nullable String vhost,
      @OpenApiDescription("The text of the file") String definitions) {
    /** Leaves out the file, which has passwords. */
    @Override
    public String toString() {
      return "definitions" + (vhost == null ? "" : " into vhost " + vhost);
    }
  }

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            DEFINITIONS,
            "Show the forms for definitions files",
            VhostChoice.Query.class,
            VhostChoice.class,
            (session, input) -> VhostChoice.fetch(api.apply(session), input))
        .pageOnly("amqp/definitions.jte");
    routes.query(
        DEFINITIONS + "/export",
        "Download the definitions of the AMQP cluster or of a vhost",
        VhostChoice.Query.class,
        FileDownloadResponse.class,
        (session, input) ->
            new FileDownloadResponse(
                input.vhost() == null
                    ? "definitions.json"
                    : "definitions-" + input.vhost() + ".json",
                "application/json",
                api.apply(session)
                    .getText(target(input.vhost()))
                    .getBytes(StandardCharsets.UTF_8)));
    routes
        .action(
            "POST",
            DEFINITIONS,
            "Import a definitions file",
            DefinitionsFile.class,
            (session, file) -> {
              api.apply(session).postText(target(file.vhost()), file.definitions());
              return "Imported the " + file + ".";
            })
        .describedAs(file -> "Import " + file)
        .confirm(file ->
            "Users, permissions, policies and shovels of the same names are replaced. Nothing is deleted.")
        .thenShow(file -> DEFINITIONS);
  }

  private static String target(@Nullable String vhost) {
    return vhost == null ? "/definitions" : path("definitions", vhost);
  }
}
