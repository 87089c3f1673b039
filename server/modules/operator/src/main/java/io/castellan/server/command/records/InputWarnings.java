package io.castellan.server.command.records;

import io.castellan.server.cli.Terminal;
import java.util.HashSet;
import java.util.Set;

/** Tells the user of {@code produce} of each kind of surprise, at the first line that has it. */
final class InputWarnings {
  private final Terminal terminal;
  private final Set<Object> given = new HashSet<>();
  private long line;

  InputWarnings(Terminal terminal) {
    this.terminal = terminal;
  }

  void onLine(long number) {
    line = number;
  }

  void warn(String text) {
    warn(text, text);
  }

  void warn(Object kind, String text) {
    if (given.add(kind)) {
      // Only a failure starts with "Line", because a script may resume at that number.
      terminal.notice("Warning for line " + line + ": " + text);
    }
  }
}
