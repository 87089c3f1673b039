package io.castellan.server.console.zookeeper;

import io.castellan.server.console.web.ListPage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The client connections of all servers and their sessions, from the {@code cons} command.
 *
 * @param disabled true if {@code cons} is missing from {@code 4lw.commands.whitelist}
 */
public record ZooKeeperSessionList(
    ListPage<Connection> connections, boolean disabled, List<String> warnings) {
  private static final Pattern LINE = Pattern.compile(" (\\S+)\\[(\\d+)]\\((.*)\\)");

  /**
   * One client connection.
   *
   * @param session the session id; null if the client has not opened a session yet
   * @param queued the number of requests in progress
   */
  public record Connection(
      String server,
      String client,
      @Nullable String session,
      @Nullable Long timeoutMs,
      @Nullable Long establishedMs,
      @Nullable String lastOperation,
      @Nullable Long received,
      @Nullable Long sent,
      @Nullable Long queued,
      @Nullable Long avgLatencyMs,
      @Nullable Long maxLatencyMs) {}

  static ZooKeeperSessionList fetch(ServerInspector servers, ZkSearchAndPagingParams search) {
    FourLetterWordResponses cons = servers.askAll("cons", Set.of());
    List<Connection> connections = new ArrayList<>();
    cons.byServer().forEach((server, output) -> connections.addAll(parse(server, output)));
    return new ZooKeeperSessionList(
        search.select(
            connections,
            row ->
                List.of(row.server(), row.client(), Objects.requireNonNullElse(row.session(), "")),
            Comparator.comparing(Connection::server).thenComparing(Connection::client)),
        cons.disabled(),
        cons.warnings());
  }

  static List<Connection> parse(String server, String output) {
    List<Connection> connections = new ArrayList<>();
    for (Matcher line : output.lines().map(LINE::matcher).filter(Matcher::matches).toList()) {
      Map<String, String> fields = new HashMap<>();
      for (String field : line.group(3).split(",", -1)) {
        String[] pair = field.split("=", 2);
        fields.put(pair[0], pair[pair.length - 1]);
      }
      // Skip connections that are only running a four-letter word. They have no session id, and
      // {@code cons} shows that the server has stopped reading from them.
      if (fields.containsKey("sid") || !line.group(2).equals("0")) {
        connections.add(
            new Connection(
                server,
                line.group(1).replaceFirst("^/", ""),
                fields.get("sid"),
                number(fields.get("to")),
                number(fields.get("est")),
                fields.get("lop"),
                number(fields.get("recved")),
                number(fields.get("sent")),
                number(fields.get("queued")),
                number(fields.get("avglat")),
                number(fields.get("maxlat"))));
      }
    }
    return connections;
  }

  private static @Nullable Long number(@Nullable String text) {
    return text != null && text.matches("\\d{1,18}") ? Long.valueOf(text) : null;
  }
}
