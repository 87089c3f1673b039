package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.logging.LogMessageEscaper;
import java.io.IOException;
import picocli.CommandLine.Option;

/** The question that a destructive command asks, and the option that answers it. */
public final class Confirmation {
  private static final int MAX_ANSWER_CHARS = 100;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask")
  boolean yes;

  /**
   * Returns only if the user agrees.
   *
   * @param change what would be done and where, such as {@code delete topic orders on h:9092}
   */
  public void require(Terminal terminal, String change) throws IOException {
    if (yes) {
      return;
    } else if (!terminal.interactive()) {
      throw new ConfigException("This would " + change + ". Add --yes to go on without a terminal");
    }
    terminal.out().flush();
    terminal.err().print(LogMessageEscaper.escape("This will " + change + ". Go on? [y/N] "));
    terminal.err().flush();
    StringBuilder answer = new StringBuilder();
    for (int c;
        answer.length() < MAX_ANSWER_CHARS && (c = terminal.in().read()) >= 0 && c != '\n'; ) {
      answer.append((char) c);
    }
    if (!answer.toString().strip().matches("(?i)y|yes")) {
      throw new IOException("Nothing was changed");
    }
  }
}
