package io.castellan.server.kafka.tool;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The {@code castellan lag} command, which prints consumer group lag. With {@code --watch} it
 * refreshes until it is stopped, and survives broker restarts.
 */
public final class LagTool {
  private static final int FAILED = 1;
  private static final int WRONG = 2;
  private static final String CLEAR = "\u001b[H\u001b[2J";

  /** How long a single run retries transient errors, such as a coordinator that is loading. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final int RETRY_MS = 200;

  private LagTool() {}

  /**
   * Runs the command.
   *
   * @return the exit code: 0 on success, 1 if some lag could not be determined, 2 for invalid
   *     arguments
   */
  public static int run(List<String> words, PrintStream out, PrintStream err)
      throws InterruptedException {
    LagOptions options;
    try {
      options = LagOptions.parse(words, warning -> err.println("castellan: " + warning));
    } catch (ConfigException e) {
      err.println("castellan: " + e.getMessage());
      return WRONG;
    }
    try (Brokers brokers = new Brokers(options.security())) {
      LagSurvey survey = new LagSurvey(brokers, options.servers());
      return options.watches() ? watch(survey, options, out) : show(survey, options, out, err);
    } catch (IOException | ConfigException e) {
      err.println("castellan: " + e.getMessage());
      return FAILED;
    }
  }

  private static int show(LagSurvey survey, LagOptions options, PrintStream out, PrintStream err)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + PATIENCE_NANOS;
    LagSurvey.Findings found = survey.look(options.group());
    while (found.passing() && System.nanoTime() < deadline) {
      TimeUnit.MILLISECONDS.sleep(RETRY_MS);
      found = survey.look(options.group());
    }
    new LagTable(options, out).print(found.lags(), System.nanoTime());
    out.flush();
    found.gaps().forEach(gap -> err.println("castellan: lag unavailable for " + gap));
    return found.gaps().isEmpty() ? 0 : FAILED;
  }

  /** Refreshes the table until the thread is interrupted or the process exits. */
  private static int watch(LagSurvey survey, LagOptions options, PrintStream out)
      throws InterruptedException {
    LagTable table = new LagTable(options, out);
    while (!Thread.currentThread().isInterrupted()) {
      try {
        LagSurvey.Findings found = survey.look(options.group());
        out.print(CLEAR);
        table.print(found.lags(), System.nanoTime());
        found.gaps().forEach(gap -> out.println("lag unavailable for " + gap));
      } catch (IOException away) {
        out.println("Cannot reach any broker: " + away.getMessage());
      }
      out.flush();
      TimeUnit.SECONDS.sleep(options.pauseS());
    }
    return 0;
  }
}
