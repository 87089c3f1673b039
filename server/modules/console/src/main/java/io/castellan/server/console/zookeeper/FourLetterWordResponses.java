package io.castellan.server.console.zookeeper;

import io.castellan.server.ops.client.FourLetterWordClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The responses of an ensemble's servers to one four-letter word.
 *
 * @param byServer the output of each server that ran the command, by the server's client address
 * @param inProcess the server whose output came from this process, past its whitelist; or null
 * @param disabled true if no server ran the command because it is not whitelisted
 * @param warnings which servers are missing from the output, and why
 */
record FourLetterWordResponses(
    Map<String, String> byServer,
    @Nullable String inProcess,
    boolean disabled,
    List<String> warnings) {

  /**
   * Collects the outputs, and adds a warning for each server that has none.
   *
   * @param earlier the warnings about servers that were not asked
   */
  static FourLetterWordResponses of(
      String word,
      Map<String, FourLetterWordClient.Response> responses,
      @Nullable String inProcess,
      List<String> earlier) {
    List<String> warnings = new ArrayList<>(earlier);
    Map<String, String> outputs = new LinkedHashMap<>();
    List<String> refusing = new ArrayList<>();
    responses.forEach((server, response) -> {
      if (response.isNotWhitelisted()) {
        refusing.add(server);
      } else if (response.failure() != null || response.isNotServing()) {
        String reason = Objects.requireNonNullElse(response.failure(), "not part of a quorum");
        warnings.add("Server " + server + " is left out: " + reason + ".");
      } else {
        outputs.put(server, response.text());
      }
      if (response.truncated()) {
        warnings.add(
            "Only the first "
                + NumberAndTimeFormatter.bytes((long) FourLetterWordClient.MAX_RESPONSE_BYTES)
                + " of the "
                + word
                + " output of "
                + server
                + " are used.");
      }
    });
    if (!refusing.isEmpty()) {
      warnings.add(
          "The command "
              + word
              + " is not enabled on "
              + NumberAndTimeFormatter.list(refusing)
              + ". Add it to 4lw.commands.whitelist in zoo.cfg, and restart the server. The console"
              + " of a Castellan node shows its own server without that.");
    }
    return new FourLetterWordResponses(
        outputs, inProcess, outputs.isEmpty() && !refusing.isEmpty(), warnings);
  }

  /**
   * Parses the output of {@code wchp} or {@code dump}, which consists of headings followed by
   * indented lines. Calls the consumer with the heading and the text of each indented line.
   */
  static void forEachIndentedLine(String output, BiConsumer<String, String> consumer) {
    String heading = "";
    for (String line : (Iterable<String>) output.lines()::iterator) {
      if (line.startsWith("\t")) {
        consumer.accept(heading, line.substring(1));
      } else {
        heading = line;
      }
    }
  }
}
