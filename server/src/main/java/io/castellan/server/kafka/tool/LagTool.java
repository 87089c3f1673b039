package io.castellan.server.kafka.tool;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * {@code castellan lag}: how many records consumer groups have not read yet, once or, with {@code
 * --watch}, until it is ended, whichever brokers are restarted meanwhile.
 */
public final class LagTool {
  private static final int FAILED = 1;
  private static final int WRONG = 2;
  private static final String CLEAR = "\u001b[H\u001b[2J";

  /** How long a single look waits for groups that are being loaded. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final int RETRY_MS = 200;

  private LagTool() {}

  /**
   * Show it.
   *
   * @return the exit code: 0 done, 1 could not tell everything, 2 wrong arguments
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
    found.gaps().forEach(gap -> err.println("castellan: not told: " + gap));
    return found.gaps().isEmpty() ? 0 : FAILED;
  }

  /** Until the process ends, or the thread is interrupted. */
  private static int watch(LagSurvey survey, LagOptions options, PrintStream out)
      throws InterruptedException {
    LagTable table = new LagTable(options, out);
    while (!Thread.currentThread().isInterrupted()) {
      try {
        LagSurvey.Findings found = survey.look(options.group());
        out.print(CLEAR);
        table.print(found.lags(), System.nanoTime());
        found.gaps().forEach(gap -> out.println("not told: " + gap));
      } catch (IOException away) {
        out.println("no broker answers: " + away.getMessage());
      }
      out.flush();
      TimeUnit.SECONDS.sleep(options.pauseS());
    }
    return 0;
  }
}
