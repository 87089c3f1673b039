package io.castellan.server.command;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.groups.LagReport;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Stack;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/**
 * {@code castellan lag}. With {@code --watch} it runs until it is stopped, and survives broker
 * restarts.
 */
@Command(
    name = "lag",
    description = "Shows consumer group lag by topic or by partition, largest first.",
    footer = "Exit codes: 0 success, 1 some or all of the lag is unavailable, 2 invalid arguments.")
public final class LagCommand implements CommandAction {
  private static final String CLEAR_SCREEN = "\u001b[H\u001b[2J";
  private static final BrokerClientConfig CLIENT =
      new BrokerClientConfig("castellan", 10_000, 10_000, 256 << 20);

  /** How long a single run waits for transient errors to pass, such as a loading coordinator. */
  private static final long RETRY_TIMEOUT_MS = 15_000;

  private static final int RETRY_MS = 200;
  private static final int DEFAULT_WATCH_SECONDS = 2;

  @Mixin ClusterOptions cluster = new ClusterOptions();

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

  @Mixin OutputOptions output = new OutputOptions();

  record JsonRow(String group, String topic, int partition, long lag) {}

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    ClusterTarget target = cluster.resolve(call);
    KafkaClusterClient kafka;
    try {
      kafka = new KafkaClusterClient(call.connect(target, CLIENT), 0);
    } catch (ConfigException unusableLogin) {
      throw new IOException(
          unusableLogin.getMessage(), unusableLogin); // Scripts expect exit code 1.
    }
    var table = new LagTable(partitions, watchIntervalSeconds > 0, call.terminal().out());
    return watchIntervalSeconds > 0
        ? watch(kafka, table, call.terminal())
        : printOnce(kafka, table, call.terminal());
  }

  private int printOnce(KafkaClusterClient kafka, LagTable table, Terminal terminal)
      throws InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + RETRY_TIMEOUT_MS;
    LagReport report = LagReport.fetch(kafka, group);
    while (report.isRetriable() && Clock.SYSTEM.monotonicMs() < deadlineMs) {
      TimeUnit.MILLISECONDS.sleep(RETRY_MS);
      report = LagReport.fetch(kafka, group);
    }
    print(report, table, terminal);
    errors(report).forEach(terminal::notice);
    return report.failures().isEmpty() ? 0 : 1;
  }

  private int watch(KafkaClusterClient kafka, LagTable table, Terminal terminal)
      throws InterruptedException {
    Consumer<String> problems = output.isJson() ? terminal::notice : terminal::print;
    while (!Thread.currentThread().isInterrupted()) {
      try {
        LagReport report = LagReport.fetch(kafka, group);
        terminal.out().print(output.isJson() ? "" : CLEAR_SCREEN);
        print(report, table, terminal);
        errors(report).forEach(problems);
      } catch (OperationException failure) {
        problems.accept("Cannot reach any broker: " + failure.getMessage());
      }
      if (terminal.out().checkError()) { // It flushes, and finds a reader that has gone.
        break;
      }
      TimeUnit.SECONDS.sleep(watchIntervalSeconds);
    }
    return 0;
  }

  private void print(LagReport report, LagTable table, Terminal terminal) {
    List<JsonRow> rows =
        report.entries().stream()
            .map(each ->
                new JsonRow(
                    each.group(),
                    each.partition().topic(),
                    each.partition().partition(),
                    each.position().lag(each.log())))
            .sorted(Comparator.comparingLong(JsonRow::lag).reversed())
            .toList();
    output.print(terminal, rows, () -> table.print(report.entries(), System.nanoTime()));
  }

  private static Stream<String> errors(LagReport report) {
    return report.failures().stream()
        .map(failure -> "lag unavailable for " + failure.subject() + ": " + failure.error())
        .distinct()
        .sorted();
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
