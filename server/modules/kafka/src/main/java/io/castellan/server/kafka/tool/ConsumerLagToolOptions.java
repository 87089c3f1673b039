package io.castellan.server.kafka.tool;

import io.castellan.server.config.KafkaClientSecurityConfig;
import java.nio.file.Path;
import java.util.Stack;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The command-line options of {@code castellan lag}. */
@Command(
    name = "castellan lag",
    description = "Shows consumer group lag by topic or by partition, largest first.",
    footer = "Exit codes: 0 success, 1 some or all of the lag is unavailable, 2 invalid arguments.")
final class ConsumerLagToolOptions {
  private static final int DEFAULT_WATCH_SECONDS = 2;

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT,…",
      description =
          "One or more brokers, Castellan or Apache Kafka 1.0 or later (default: localhost:9092)")
  String servers = "localhost:9092";

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          "Client properties, as for Apache Kafka's tools: security.protocol, ssl.* and sasl.*")
  @Nullable Path commandConfig;

  @Option(names = "--group", paramLabel = "GROUP", description = "Show only this group")
  @Nullable String group;

  @Option(names = "--partitions", arity = "0", description = "Show one line per partition")
  boolean partitions;

  @Option(
      names = "--watch",
      paramLabel = "SECONDS",
      arity = "0..1",
      parameterConsumer = OptionalSeconds.class,
      description =
          "Refresh every SECONDS (default: 2), and show the consumption rate and the time to catch up")
  int watchIntervalSeconds;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      hidden = true)
  boolean help;

  boolean isWatchMode() {
    return watchIntervalSeconds > 0;
  }

  KafkaClientSecurityConfig security(Consumer<String> warnings) {
    return commandConfig == null
        ? KafkaClientSecurityConfig.NONE
        : KafkaClientSecurityConfig.read(commandConfig, warnings);
  }

  /** Takes the next argument only if it is an interval. picocli would also take an option. */
  static final class OptionalSeconds implements IParameterConsumer {
    @SuppressWarnings("JdkObsolete") // Stack is in picocli's interface.
    @Override
    public void consumeParameters(Stack<String> remaining, ArgSpec option, CommandSpec command) {
      boolean hasInterval = !remaining.isEmpty() && remaining.peek().matches("[1-9]\\d{0,4}");
      option.setValue(hasInterval ? Integer.parseInt(remaining.pop()) : DEFAULT_WATCH_SECONDS);
    }
  }
}
