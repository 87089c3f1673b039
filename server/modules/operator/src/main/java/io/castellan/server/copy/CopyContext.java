package io.castellan.server.copy;

import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What one run of a command works with: its output, and the connections that it must close. */
public record CopyContext(CopyReport report, NettyTransport transport, Closer resources) {
  public static final String EXIT_CODES =
      "Exit codes: 0 success, 1 refused, failed or incomplete, 2 invalid arguments.";
  public static final String CLIENT_CONFIG =
      "Client properties, as for Apache Kafka's tools: security.protocol, ssl.* and sasl.*";

  private static final BrokerClientConfig CLIENT =
      new BrokerClientConfig("castellan-copy", 5_000, 30_000, 128 << 20);
  private static final int MAX_EVENT_LOOPS = 4;
  private static final RetryBackoff BACKOFF = new RetryBackoff(100, 1_000);

  /** A command, with picocli's annotations. */
  public interface Action {
    /** Returns whether it has done all that was asked. */
    boolean run(CopyContext context) throws IOException, InterruptedException;
  }

  /** Parses the arguments into a command, runs it, and returns its exit code. */
  public static int run(Action command, List<String> args, PrintStream out, PrintStream err)
      throws InterruptedException {
    if (args.contains("--help") || args.contains("-h")) {
      out.print(CommandLineParser.usage(command));
      return 0;
    }
    try (Closer resources = new Closer()) {
      CommandLineParser.parse(command, args);
      NettyTransport transport =
          resources.add(
              NettyTransport.open(
                  "copy", Math.min(MAX_EVENT_LOOPS, Runtime.getRuntime().availableProcessors())));
      return command.run(new CopyContext(new CopyReport(out), transport, resources)) ? 0 : 1;
    } catch (ConfigException | IOException | ClusterException e) {
      err.println("castellan: " + LogMessageEscaper.escape(String.valueOf(e.getMessage())));
      return e instanceof ConfigException ? 2 : 1;
    }
  }

  /** Returns an unconnected client for the servers that an option names. */
  public ClusterClient connect(String option, String servers, @Nullable Path config)
      throws IOException {
    KafkaClientSecurityConfig security =
        config == null
            ? KafkaClientSecurityConfig.NONE
            : KafkaClientSecurityConfig.read(config, report::notice);
    return resources.add(
        ClusterClient.open(
            transport, CommandLineParser.brokers(option, servers), security, CLIENT));
  }

  /**
   * Repeats an attempt until it finds no problem or the time is up, and returns the last problems.
   */
  public static List<String> retry(long patienceMs, Supplier<List<String>> attempt)
      throws InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + patienceMs;
    for (int failures = 1; ; failures++) {
      List<String> problems;
      try {
        problems = attempt.get();
      } catch (ClusterException e) {
        problems = List.of(e.getMessage());
      }
      if (problems.isEmpty() || Clock.SYSTEM.monotonicMs() >= deadlineMs) {
        return problems;
      }
      TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(failures));
    }
  }
}
