package io.castellan.server.console.schemas;

import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Whether the registry would accept a schema as a subject's next version. */
public record SchemaCheck(
    boolean compatible,
    List<String> reasons,
    int latestVersion,
    @OpenApiDescription("The difference from the latest version") List<LineDiff.Line> lines) {

  private static final String DESCRIPTION_START = "description:'";
  private static final String DESCRIPTION_END = "', additionalInfo:";

  record Proposal(
      String subject,
      String schema,
      @OpenApiDescription("The default is the type of the latest version")
          @Nullable SchemaType type,
      List<SchemaReference> references) {}

  static SchemaCheck fetch(RegistryClient registry, Proposal input) {
    RegistryClient.Version latest = registry.version(input.subject(), null);
    SchemaType type = Objects.requireNonNullElse(input.type(), latest.schema().type());
    SchemaText proposed = new SchemaText(type, input.schema(), input.references());
    RegistryClient.Verdict verdict = registry.check(input.subject(), proposed);
    return new SchemaCheck(
        verdict.compatible(),
        reasons(verdict.messages()),
        latest.version(),
        LineDiff.of(registry.pretty(latest.schema()), registry.pretty(proposed)));
  }

  /**
   * Takes the sentences out of messages in Confluent's format, which also repeat the old schema and
   * the config. Messages in another format are kept whole.
   */
  static List<String> reasons(List<String> messages) {
    List<String> descriptions = new ArrayList<>();
    for (String message : messages) {
      int start = message.indexOf(DESCRIPTION_START);
      if (start >= 0 && !message.startsWith("{oldSchema")) {
        String rest = message.substring(start + DESCRIPTION_START.length());
        int end = rest.lastIndexOf(DESCRIPTION_END);
        descriptions.add(end < 0 ? rest.replaceFirst("'?}$", "") : rest.substring(0, end));
      }
    }
    return (descriptions.isEmpty() ? messages : descriptions)
        .stream().distinct().limit(SchemaLimits.MAX_REASONS).map(SchemaLimits::abbreviate).toList();
  }
}
