package io.castellan.compat.harness;

import java.util.ArrayList;
import java.util.List;

/** Compares command-by-command transcripts from an Apache server and from Castellan. */
public final class Transcripts {
  private static final int SHOWN = 12;

  private Transcripts() {}

  /**
   * Asserts that two transcripts are equal.
   *
   * @param prompt the prefix of a command line; the text up to the next prompt is that command's
   *     output
   * @throws AssertionError listing the commands whose outputs differ, with both outputs
   */
  public static void assertEqual(String prompt, String expected, String actual) {
    if (expected.equals(actual)) {
      return;
    }
    List<String> wanted = blocks(prompt, expected);
    List<String> got = blocks(prompt, actual);
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < Math.max(wanted.size(), got.size()); i++) {
      String w = i < wanted.size() ? wanted.get(i) : "(nothing)";
      String g = i < got.size() ? got.get(i) : "(nothing)";
      if (!w.equals(g)) {
        differences.add("Apache:\n" + w.indent(2) + "Castellan:\n" + g.indent(2));
      }
    }
    throw new AssertionError(
        differences.size()
            + " of "
            + wanted.size()
            + " command outputs differ\n"
            + String.join("\n", differences.subList(0, Math.min(SHOWN, differences.size()))));
  }

  private static List<String> blocks(String prompt, String transcript) {
    List<String> blocks = new ArrayList<>();
    StringBuilder block = new StringBuilder();
    for (String line : transcript.lines().toList()) {
      if (line.startsWith(prompt)) {
        blocks.add(block.toString());
        block.setLength(0);
      }
      block.append(line).append('\n');
    }
    blocks.add(block.toString());
    return blocks;
  }
}
