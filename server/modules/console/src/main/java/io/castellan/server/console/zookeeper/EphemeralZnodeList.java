package io.castellan.server.console.zookeeper;

import io.castellan.server.console.web.ListPage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The ephemeral znodes and their sessions, from the {@code dump} command.
 *
 * @param disabled true if {@code dump} is missing from {@code 4lw.commands.whitelist}
 */
public record EphemeralZnodeList(
    ListPage<Ephemeral> ephemerals, boolean disabled, List<String> warnings) {

  /** An ephemeral znode and the session that owns it. */
  public record Ephemeral(String path, String session) {}

  static EphemeralZnodeList fetch(ServerInspector servers, ZkSearchAndPagingParams search) {
    FourLetterWordResponses dump = servers.askAny("dump");
    List<Ephemeral> ephemerals =
        dump.byServer().entrySet().stream()
            .findFirst()
            .map(output ->
                servers.visible(dump, output.getKey(), parse(output.getValue()), Ephemeral::path))
            .orElse(List.of());
    return new EphemeralZnodeList(
        search.select(
            ephemerals,
            row -> List.of(row.path(), row.session()),
            Comparator.comparing(Ephemeral::path)),
        dump.disabled(),
        dump.warnings());
  }

  /**
   * Parses the output of {@code dump}. The ephemeral znodes are listed under headings that consist
   * of a session id, such as "0x1a:". No other heading has that form.
   */
  static List<Ephemeral> parse(String output) {
    List<Ephemeral> ephemerals = new ArrayList<>();
    FourLetterWordResponses.forEachIndentedLine(
        output,
        (heading, path) -> {
          if (heading.startsWith("0x") && heading.endsWith(":")) {
            ephemerals.add(new Ephemeral(path, heading.substring(0, heading.length() - 1)));
          }
        });
    return ephemerals;
  }
}
