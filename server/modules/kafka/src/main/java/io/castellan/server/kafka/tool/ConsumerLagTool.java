package io.castellan.server.kafka.tool;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The {@code castellan lag} command, which prints consumer group lag. With {@code --watch} it
 * refreshes until it is stopped, and survives broker restarts.
 */
public final class ConsumerLagTool {
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;
  private static final String CLEAR_SCREEN = "\u001b[H\u001b[2J";

  /**
   * How long the command retries transient errors, such as a loading coordinator, when it runs
   * without {@code --watch}.
   */
  private static final long RETRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final int RETRY_MS = 200;
  private static final BrokerClientConfig CLIENT_CONFIG =
      new BrokerClientConfig("castellan", 10_000, 10_000, 256 << 20);

  private ConsumerLagTool() {}

  /**
   * Runs the command.
   *
   * @return the exit code: 0 on success, 1 if some lag could not be determined, 2 for invalid
   *     arguments
   */
  public static int run(List<String> args, PrintStream out, PrintStream err)
      throws InterruptedException {
    var options = new ConsumerLagToolOptions();
    List<HostPort> servers;
    KafkaClientSecurityConfig security;
    try {
      if (CommandLineParser.parse(options, args).isUsageHelpRequested()) {
        out.print(CommandLineParser.usage(options));
        return 0;
      }
      security = options.security(warning -> err.println("castellan: " + warning));
      servers = CommandLineParser.brokers(options.servers);
    } catch (ConfigException e) {
      err.println("castellan: " + e.getMessage());
      return EXIT_USAGE;
    }
    try (NettyTransport transport = NettyTransport.open("broker", 1)) {
      Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
      NettyTransport secured =
          transport.withSecurity(ClientSecurityInitializer.of(security, codecs));
      var fetcher =
          new ConsumerLagFetcher(
              broker -> new BlockingKafkaClient(secured, codecs, broker, CLIENT_CONFIG), servers);
      return options.isWatchMode()
          ? watch(fetcher, options, out)
          : printOnce(fetcher, options, out, err);
    } catch (IOException | ConfigException e) {
      err.println("castellan: " + e.getMessage());
      return EXIT_FAILURE;
    }
  }

  private static int printOnce(
      ConsumerLagFetcher fetcher, ConsumerLagToolOptions options, PrintStream out, PrintStream err)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + RETRY_TIMEOUT_NANOS;
    ConsumerLagFetcher.LagResult result = fetcher.collect(options.group);
    while (result.retriable() && System.nanoTime() < deadline) {
      TimeUnit.MILLISECONDS.sleep(RETRY_MS);
      result = fetcher.collect(options.group);
    }
    new ConsumerLagTablePrinter(options, out).print(result.lags(), System.nanoTime());
    out.flush();
    result.errors().forEach(error -> err.println("castellan: lag unavailable for " + error));
    return result.errors().isEmpty() ? 0 : EXIT_FAILURE;
  }

  /**
   * Reprints the consumer lag table periodically, until the thread is interrupted or the process
   * exits.
   */
  private static int watch(
      ConsumerLagFetcher fetcher, ConsumerLagToolOptions options, PrintStream out)
      throws InterruptedException {
    ConsumerLagTablePrinter table = new ConsumerLagTablePrinter(options, out);
    while (!Thread.currentThread().isInterrupted()) {
      try {
        ConsumerLagFetcher.LagResult result = fetcher.collect(options.group);
        out.print(CLEAR_SCREEN);
        table.print(result.lags(), System.nanoTime());
        result.errors().forEach(error -> out.println("lag unavailable for " + error));
      } catch (IOException failure) {
        out.println("Cannot reach any broker: " + failure.getMessage());
      }
      out.flush();
      TimeUnit.SECONDS.sleep(options.watchIntervalSeconds);
    }
    return 0;
  }
}
