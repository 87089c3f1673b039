package io.castellan.server.kafka.tool;

import io.castellan.server.config.ClientSecurity;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The command-line options of {@code castellan lag}.
 *
 * @param servers the bootstrap servers
 * @param group the group to show, or null for all
 * @param partitions whether to print one line per partition
 * @param watchIntervalSeconds the refresh interval, or 0 to print once
 */
record LagOptions(
    List<HostPort> servers,
    ClientSecurity security,
    @Nullable String group,
    boolean partitions,
    int pauseS) {
  private static final int DEFAULT_PORT = 9092;
  private static final int DEFAULT_PAUSE_S = 2;

  boolean watches() {
    return pauseS > 0;
  }

  /**
   * Parses the command line.
   *
   * @throws ConfigException with a message that names the option, or the file and key
   */
  static LagOptions parse(List<String> words, Consumer<String> warnings) {
    String servers = "localhost:" + DEFAULT_PORT;
    ClientSecurity security = ClientSecurity.NONE;
    String group = null;
    boolean partitions = false;
    int pauseS = 0;
    for (int i = 0; i < words.size(); i++) {
      switch (words.get(i)) {
        case "--bootstrap-server" -> servers = value(words, i++);
        case "--command-config" ->
            security = ClientSecurity.read(Path.of(value(words, i++)), warnings);
        case "--group" -> group = value(words, i++);
        case "--partitions" -> partitions = true;
        case "--watch" -> {
          boolean given = i + 1 < words.size() && words.get(i + 1).matches("[1-9]\\d{0,4}");
          pauseS = given ? Integer.parseInt(words.get(++i)) : DEFAULT_PAUSE_S;
        }
        default -> throw new ConfigException(words.get(i) + ": unknown option");
      }
    }
    return new LagOptions(
        Stream.of(servers.split(",", -1))
            .map(server -> HostPort.parse("--bootstrap-server", server.trim(), DEFAULT_PORT))
            .toList(),
        security,
        group,
        partitions,
        pauseS);
  }

  private static String value(List<String> words, int option) {
    if (option + 1 == words.size()) {
      throw new ConfigException(words.get(option) + " requires a value");
    }
    return words.get(option + 1);
  }
}
