package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.backup.DefinitionsApi;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.store.BackupExtras.AmqpPart;
import io.castellan.server.copy.store.BackupExtras.RetainedPage;
import io.castellan.server.copy.store.BackupStore;
import java.io.IOException;
import java.util.List;

/** Restores MQTT's retained messages. A topic that has one in the target keeps it. */
record RetainedPages(AmqpPart part, DefinitionsApi api, BackupStore store, CopyReport report) {
  void preview(boolean isWhole) {
    if (!due(isWhole).isEmpty()) {
      report.line(
          "Would restore up to " + count(part.retainedCount(), "retained MQTT message") + ".");
    }
  }

  /** Returns what the target lacks afterwards. */
  List<Difference> restore(boolean isWhole) throws IOException {
    List<RetainedPage> pages = due(isWhole);
    if (pages.isEmpty()) {
      return List.of();
    }
    return api.copiesRetained()
        ? load(pages)
        : lacks(part.retainedCount(), "Importing them needs Castellan 0.6 or later.");
  }

  /**
   * Returns the pages to restore, or says why there are none. A cluster that gets only some topics
   * is in use, so a message that it lacks has been cleared on purpose.
   */
  private List<RetainedPage> due(boolean isWhole) {
    List<RetainedPage> pages = part.retained();
    if (pages == null) {
      report.line(
          "The backup has no retained MQTT messages. They need Castellan 0.6 as the command and as the server.");
    } else if (isWhole) {
      return pages;
    } else if (!pages.isEmpty()) {
      report.line("MQTT's retained messages are restored only without --topic and --as.");
    }
    return List.of();
  }

  private List<Difference> load(List<RetainedPage> pages) {
    long stored = 0;
    long kept = 0;
    long expired = 0;
    String cause = "";
    for (RetainedPage page : pages) {
      try {
        JsonNode counts =
            api.loadRetained(page.vhost(), store.read(page.content()).toString(UTF_8));
        stored += counts.path("stored").asLong();
        kept += counts.path("kept").asLong();
        expired += counts.path("expired").asLong();
        cause = counts.path("reason").asText(cause);
      } catch (IOException e) {
        cause = String.valueOf(e.getMessage());
      }
    }
    report.line(
        "Restored %s. The target had its own for %d, and %d had expired."
            .formatted(count(stored, "retained MQTT message"), kept, expired));
    long missing = part.retainedCount() - stored - kept - expired;
    return missing == 0 ? List.of() : lacks(missing, cause + ".");
  }

  private static List<Difference> lacks(long messages, String cause) {
    return List.of(
        Kind.AMQP.of(
            "retained",
            "The target lacks " + count(messages, "retained MQTT message") + ". " + cause));
  }
}
