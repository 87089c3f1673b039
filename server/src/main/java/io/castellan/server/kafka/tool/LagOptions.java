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
 * What {@code castellan lag} was asked for.
 *
 * @param servers some brokers of the cluster
 * @param group null for all
 * @param partitions whether each has a line of its own
 * @param pauseS between two looks; 0 for a single one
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
   * Reads the command line.
   *
   * @throws ConfigException in one line that names the option, or the file and its key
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
      throw new ConfigException(words.get(option) + ": without a value");
    }
    return words.get(option + 1);
  }
}
