package io.castellan.server.cli;

import io.castellan.server.logging.LogMessageEscaper;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Columns of text for people. Cells are escaped, so a user's text cannot start another row. */
public final class TextTable {
  /** A longer cell pushes the rest of its own row to the right, and widens no other. */
  private static final int MAX_WIDTH = 80;

  private final List<List<String>> rows = new ArrayList<>();
  private final int[] widths;

  public TextTable(String... headings) {
    widths = new int[headings.length];
    add((Object[]) headings);
  }

  /** Adds a row. A cell that is null or empty is shown as a hyphen. */
  public void add(@Nullable Object... cells) {
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      String text = LogMessageEscaper.escape(Objects.toString(cell, ""));
      if (text.length() <= MAX_WIDTH) {
        widths[row.size()] = Math.max(widths[row.size()], text.length());
      }
      row.add(text.isEmpty() ? "-" : text);
    }
    rows.add(row);
  }

  public void print(Terminal terminal) {
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < row.size(); i++) {
        line.append(row.get(i))
            .append(" ".repeat(Math.max(0, widths[i] - row.get(i).length()) + 2));
      }
      terminal.out().println(line.toString().stripTrailing());
    }
  }
}
