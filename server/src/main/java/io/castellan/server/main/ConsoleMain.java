package io.castellan.server.main;

import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.console.ConsoleOptions;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.logging.ProcessLog;
import io.castellan.server.logging.config.LogSetup;
import io.castellan.server.ops.LocalServerStatusProvider;
import java.io.IOException;
import java.util.List;
import org.slf4j.LoggerFactory;

/** The main class of {@code castellan console}, which runs the web console without a server. */
public final class ConsoleMain {
  private static final int EXIT_FAILED = 1;
  private static final int EXIT_USAGE = 2;

  private ConsoleMain() {}

  /**
   * Starts the web console. Its event loop thread keeps the process running after this method
   * returns.
   */
  public static void main(String[] arguments) {
    List<String> args = List.of(arguments);
    if (args.contains("--help") || args.contains("-h")) {
      System.out.print(ConsoleOptions.usage());
      return;
    }
    LogSetup.apply(LogSetup.systemProperties(), System.getenv(), true);
    Terminal terminal = Terminal.of(System.out, System.err);
    try (var call = new Invocation(terminal, System.getenv())) {
      ConsoleServer console =
          ConsoleServer.start(ConsoleOptions.parse(args, call), LocalServerStatusProvider.NONE);
      Runnable stop =
          () -> {
            console.close();
            ProcessLog.close();
          };
      Runtime.getRuntime().addShutdownHook(new Thread(stop, "console-shutdown-hook"));
      LoggerFactory.getLogger(ConsoleMain.class).info("The console is at {}", console.url());
    } catch (ConfigException | IOException e) {
      System.err.println("castellan: " + e.getMessage());
      System.exit(e instanceof ConfigException ? EXIT_USAGE : EXIT_FAILED);
    }
  }
}
