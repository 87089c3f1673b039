package io.castellan.server.ops.schemas;

import io.castellan.server.schemas.SchemaLimits;
import java.util.ArrayList;
import java.util.List;

/** The registry's verdict on a proposed schema. */
public record SchemaVerdict(boolean compatible, List<String> reasons) {
  private static final String DESCRIPTION_START = "description:'";
  private static final String DESCRIPTION_END = "', additionalInfo:";

  /**
   * Takes the sentences out of messages in Confluent's format, which also repeat the old schema and
   * the config. Messages in another format are kept whole.
   */
  public static List<String> reasonsIn(List<String> messages) {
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
