package io.castellan.server.kafka.tool;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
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
record ConsumerLagToolOptions(
    List<HostPort> servers,
    KafkaClientSecurityConfig security,
    @Nullable String group,
    boolean partitions,
    int watchIntervalSeconds) {
  private static final int DEFAULT_PORT = 9092;
  private static final int DEFAULT_WATCH_INTERVAL_SECONDS = 2;

  boolean isWatchMode() {
    return watchIntervalSeconds > 0;
  }

  /**
   * Parses the command line.
   *
   * @throws ConfigException with a message that names the option, or the file and key
   */
  static ConsumerLagToolOptions parse(List<String> args, Consumer<String> warnings) {
    String servers = "localhost:" + DEFAULT_PORT;
    KafkaClientSecurityConfig security = KafkaClientSecurityConfig.NONE;
    String group = null;
    boolean partitions = false;
    int watchIntervalSeconds = 0;
    for (int i = 0; i < args.size(); i++) {
      switch (args.get(i)) {
        case "--bootstrap-server" -> servers = value(args, i++);
        case "--command-config" ->
            security = KafkaClientSecurityConfig.read(Path.of(value(args, i++)), warnings);
        case "--group" -> group = value(args, i++);
        case "--partitions" -> partitions = true;
        case "--watch" -> {
          boolean hasInterval = i + 1 < args.size() && args.get(i + 1).matches("[1-9]\\d{0,4}");
          watchIntervalSeconds =
              hasInterval ? Integer.parseInt(args.get(++i)) : DEFAULT_WATCH_INTERVAL_SECONDS;
        }
        default ->
            throw new ConfigException(
                "Unknown option " + args.get(i) + ". Run castellan lag --help for the options");
      }
    }
    return new ConsumerLagToolOptions(
        Stream.of(servers.split(",", -1))
            .map(server -> HostPort.parse("--bootstrap-server", server.trim(), DEFAULT_PORT))
            .toList(),
        security,
        group,
        partitions,
        watchIntervalSeconds);
  }

  private static String value(List<String> args, int option) {
    if (option + 1 == args.size()) {
      throw new ConfigException(args.get(option) + " requires a value");
    }
    return args.get(option + 1);
  }
}
