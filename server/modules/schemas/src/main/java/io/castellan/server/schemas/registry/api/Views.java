package io.castellan.server.schemas.registry.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.schemas.registry.core.Json;
import io.castellan.server.schemas.registry.core.Parser;
import io.castellan.server.schemas.registry.core.Version;
import java.util.List;

/** A version as the API shows it, with its schema in the {@code format} that a request asks for. */
final class Views {
  private Views() {}

  static ObjectNode version(Version version) {
    ObjectNode view = place(version).put("id", version.id()).put("guid", version.guid().toString());
    version.schema().writeTo(view);
    return version.deleted() ? view.put("deleted", true) : view;
  }

  static ObjectNode version(Request request, Version version) {
    return version(version).put("schema", format(request, version));
  }

  static ObjectNode place(Version version) {
    return Json.object().put("subject", version.subject()).put("version", version.number());
  }

  static ObjectNode schema(Request request, Version version) {
    return version(request, version).remove(List.of("subject", "version", "id", "deleted"));
  }

  static Reply text(Request request, Version version) {
    return Reply.of(200, format(request, version).getBytes(UTF_8));
  }

  private static String format(Request request, Version version) {
    return new Parser(request.state).format(version, request.parameter("format"));
  }
}
